"""What clients of Kubernetes ask besides single objects: discovery, and the selectors of lists."""

import re
from collections.abc import Callable, Mapping

from conclave.systems.programs.servers.kubernetes_objects import Json, Unsupported

_GROUP = "coordination.k8s.io"
_GROUP_VERSION = {"groupVersion": f"{_GROUP}/v1", "version": "v1"}
_COORDINATION = {"name": _GROUP, "versions": [_GROUP_VERSION], "preferredVersion": _GROUP_VERSION}
_VERBS = ["create", "delete", "deletecollection", "get", "list", "patch", "update", "watch"]
_VERSION = {
    "major": "1",
    "minor": "34",
    "gitVersion": "v1.34.0",
    "compiler": "gc",
    "platform": "linux/amd64",
    **dict.fromkeys(("gitCommit", "gitTreeState", "buildDate", "goVersion"), ""),
}
_WORD = r"[A-Za-z0-9](?:[-\w.]*[A-Za-z0-9])?"
_KEY = rf"(?:{_WORD}/)?{_WORD}"
_EXISTENCE = re.compile(rf"(!?)\s*({_KEY})")
_EQUALITY = re.compile(rf"({_KEY})\s*(==?|!=)\s*({_WORD}|)")
_MEMBERSHIP = re.compile(rf"({_KEY})\s+(in|notin)\s*\(\s*({_WORD}(?:\s*,\s*{_WORD})*)\s*\)")
_FIELD = re.compile(r"metadata\.(name|namespace)(==?|!=)([-\w.]*)")


def _resource_list(version: str, kind: str, **more: list[str]) -> Json:
    names = {"name": f"{kind.lower()}s", "singularName": kind.lower(), "kind": kind}
    resource = {**names, "namespaced": True, "verbs": _VERBS, **more}
    return {"kind": "APIResourceList", "groupVersion": version, "resources": [resource]}


DISCOVERY: dict[str, Json] = {
    "/version": _VERSION,
    "/api": {"kind": "APIVersions", "versions": ["v1"], "serverAddressByClientCIDRs": []},
    "/api/v1": _resource_list("v1", "ConfigMap", shortNames=["cm"]),
    "/apis": {"kind": "APIGroupList", "apiVersion": "v1", "groups": [_COORDINATION]},
    f"/apis/{_GROUP}": {"kind": "APIGroup", "apiVersion": "v1", **_COORDINATION},
    f"/apis/{_GROUP}/v1": {"apiVersion": "v1", **_resource_list(f"{_GROUP}/v1", "Lease")},
}

Condition = Callable[[Json], bool]
"""Takes the metadata of an object."""


def conditions_of(query: Mapping[str, str]) -> list[Condition]:
    """Return what the objects of a list must meet. Raise ``Unsupported`` for a selector of an unknown form."""
    labels = query.get("labelSelector", "")
    terms = re.split(r",(?![^(]*\))", labels) if labels else []
    fields = filter(None, query.get("fieldSelector", "").split(","))
    return [*(_label_condition(term.strip()) for term in terms), *map(_field_condition, fields)]


def _label_condition(term: str) -> Condition:
    if existence := _EXISTENCE.fullmatch(term):
        return lambda metadata: (existence[2] in metadata.get("labels", {})) != bool(existence[1])

    comparison = _EQUALITY.fullmatch(term) or _MEMBERSHIP.fullmatch(term)
    if comparison is None:
        raise Unsupported(f"the labelSelector {term!r}")
    key, operator, listed = comparison.groups()
    values = [value.strip() for value in listed.split(",")]
    return lambda metadata: (metadata.get("labels", {}).get(key) in values) != (operator in ("!=", "notin"))


def _field_condition(term: str) -> Condition:
    comparison = _FIELD.fullmatch(term)
    if comparison is None:
        raise Unsupported(f"the fieldSelector {term!r}")
    name, operator, value = comparison.groups()
    return lambda metadata: bool(metadata[name] == value) != (operator == "!=")
