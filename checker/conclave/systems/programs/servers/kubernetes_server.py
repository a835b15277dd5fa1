"""``KubernetesServer``: the part of the Kubernetes API through which programs elect.

An election there relies on optimistic concurrency. Each write takes the next ``resourceVersion`` from one counter, and
an update that names another version than the stored one fails with 409 (``_update``). The server expires nothing:
clients judge a Lease by its times. Start with ``respond``, which routes a request; each is one atomic step. What the
real server rejects gets its error status, and what is not modeled, such as a watch, is refused.
"""

import json
import re
from collections.abc import Iterator, Mapping
from contextlib import suppress
from datetime import UTC, datetime
from typing import Any, ClassVar, cast

from conclave.systems.programs import departures
from conclave.systems.programs.machine.clock import WALL
from conclave.systems.programs.servers import kubernetes_objects as objects
from conclave.systems.programs.servers.choices import choose_among, in_any_order
from conclave.systems.programs.servers.http_server import HttpRequest, HttpServer
from conclave.systems.programs.servers.kubernetes_objects import Failure, Json, Resource, bad_request, invalid
from conclave.systems.programs.servers.kubernetes_queries import DISCOVERY, conditions_of
from conclave.systems.programs.servers.mentions import CREATION_TIME
from conclave.systems.programs.servers.wall_time import wall_time

_ROUTE = re.compile(r"(?P<group>.+?/v1)(?:/namespaces/(?P<namespace>[^/]+))?/(?P<plural>\w+)(?:/(?P<name>[^/]+))?/?")
_HOST = "10.96.0.1"
_HTTPS = 443
_ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount"
_WITHOUT_EFFECT = ("pretty", "fieldManager", "timeout", "gracePeriodSeconds")
_OF_LISTS = ("labelSelector", "fieldSelector", "limit", "timeoutSeconds")
_HEALTH = ("/healthz", "/livez", "/readyz")
_MERGE = "application/merge-patch+json"
_STRATEGIC = "application/strategic-merge-patch+json"
_OTHER_FORMATS = ("json-patch+json", "apply-patch+yaml", "yaml", "vnd.kubernetes.protobuf")
_COMMON_FIELDS = ("kind", "apiVersion", "name", "namespace", "uid", "creationTimestamp", "status", "code", "reason")
"""What all objects have in common would push the holder out of a counterexample's line."""
_SUPPORTED = "it has discovery, and get, list, create, replace, merge patch and delete of Leases and ConfigMaps"


class KubernetesServer(HttpServer):
    """The Leases and ConfigMaps of Kubernetes, on port 8001 and at the address that a pod finds. A restart keeps them.

    leases, config_maps: each object as JSON, by ``"namespace/name"``.

    Example::

        import json
        from http.client import HTTPConnection

        class Node(Program):
            store = Party("kubernetes", actor=KubernetesServer)
            claims = ("uniqueness",)

            def main(self):
                api = HTTPConnection("localhost", 8001)
                lock = json.dumps({"metadata": {"name": "leader"}})
                api.request("POST", "/api/v1/namespaces/default/configmaps", lock, {"Content-Type": "application/json"})
                if api.getresponse().status == 201:
                    self.leader = self.me
    """

    port = 8001
    is_replicated = True
    addresses = ((_HOST, _HTTPS),)
    client_files: ClassVar[Mapping[str, bytes]] = {
        f"{_ACCOUNT}/token": b"token",
        f"{_ACCOUNT}/ca.crt": b"certificate",
        f"{_ACCOUNT}/namespace": b"default",
    }

    _is_starting = False

    @classmethod
    def client_environment(cls, node: int) -> Mapping[str, str]:
        ports = dict.fromkeys(("KUBERNETES_SERVICE_PORT", "KUBERNETES_SERVICE_PORT_HTTPS"), str(_HTTPS))
        return {"KUBERNETES_SERVICE_HOST": _HOST, **ports, "HOSTNAME": f"node{node}"}

    @property
    def leases(self) -> dict[str, Json]:
        return cast(dict[str, Json], self.disk["_leases"])

    @property
    def config_maps(self) -> dict[str, Json]:
        return cast(dict[str, Json], self.disk["_config_maps"])

    def on_start(self) -> None:
        self.disk.setdefault("_leases", {})
        self.disk.setdefault("_config_maps", {})
        self._show()

    def on_restart(self) -> None:
        self.on_start()
        self._is_starting = True

    def _turns_away(self) -> bool:
        """The server listens before it has read the roles, and until then no service account has any right."""
        if not self._is_starting:
            return False
        del self._is_starting
        self.assume(departures.KUBERNETES_STARTING)
        return bool(choose_among(self, "", "to be still starting"))

    def _show(self) -> None:
        """Set the attribute by which a counterexample shows the objects."""
        self.content = {f"Lease {key}": lease["spec"] for key, lease in self.leases.items()}
        for key, value in self.config_maps.items():
            self.content[f"ConfigMap {key}"] = value["metadata"].get("annotations", {}) | value.get("data", {})

    def respond(self, request: HttpRequest) -> tuple[int, Any]:
        path = request.path.rstrip("/")
        if request.method == "GET" and path in _HEALTH:
            return 200, b"ok"
        if request.method == "GET" and path in DISCOVERY:
            self.assume(departures.KUBERNETES_DISCOVERY)
            return 200, DISCOVERY[path]

        route = _ROUTE.fullmatch(request.path)
        resource = route and objects.RESOURCES.get(f"{route['group']}/{route['plural']}")
        if not route or not resource or request.method not in _methods(route["namespace"], route["name"]):
            self.refuse(f"{request.method} {request.path}", _SUPPORTED)
        is_list = request.method == "GET" and not route["name"]
        for option, value in request.query.items():
            is_of_list = option in _OF_LISTS or (option, value.lower()) == ("watch", "false")
            if option not in _WITHOUT_EFFECT and not (is_list and is_of_list):
                self.refuse(f"the option {option} in {request.method} {request.path}", _SUPPORTED)

        self.assume(departures.KUBERNETES_ACCESS)
        try:
            if self._turns_away():
                raise Failure(403, "Forbidden", f"{resource.name} is forbidden")
            if is_list:
                return 200, self._list(request.query, resource, route["namespace"])
            return self._execute(request, resource, route["namespace"], route["name"])
        except objects.Unsupported as part:
            self.refuse(str(part), "leave it out")
        except Failure as failure:
            details = {"message": failure.message, "reason": failure.reason, "code": failure.code}
            return failure.code, _status("Failure") | details

    def _list(self, query: Mapping[str, str], resource: Resource, namespace: str | None) -> Json:
        conditions = conditions_of(query)
        items = [
            {field: part for field, part in value.items() if field not in ("kind", "apiVersion")}
            for _, value in sorted(self._table(resource).items())
            if namespace in (None, value["metadata"]["namespace"]) and all(c(value["metadata"]) for c in conditions)
        ]
        limit = query.get("limit", "0")
        if not limit.isdecimal() or 0 < int(limit) < len(items):
            self.refuse(f"a list in pages, as with limit={limit}", "leave the limit out")

        self.assume(departures.KUBERNETES_LISTS)
        metadata = {"resourceVersion": str(self.disk.get("_version", 0))}
        items = in_any_order(self, items, "objects of a list")
        return {"kind": f"{resource.kind}List", "apiVersion": resource.version, "metadata": metadata, "items": items}

    def _execute(self, request: HttpRequest, resource: Resource, namespace: str, name: str | None) -> tuple[int, Any]:
        table = self._table(resource)
        if name is None:
            new = _placed(objects.decode(resource, self._body(request)), namespace)
            objects.validate(new)
            if new["metadata"].get("resourceVersion", "0") != "0":
                raise Failure(500, "", "resourceVersion should not be set on objects to be created")
            if _key(new) in table:
                raise Failure(409, "AlreadyExists", f'{resource.name} "{new["metadata"]["name"]}" already exists')
            return 201, self._store(resource, new, None)

        body = self._body(request)
        old = table.get(f"{namespace}/{name}")
        if request.method == "PUT":
            return self._replace(resource, _placed(objects.decode(resource, body), namespace, name), old)
        if old is None:
            raise _not_found(resource, name)

        if request.method == "PATCH":
            try:
                new = objects.decode(resource, objects.merged(old, body))
            except Failure as failure:
                raise invalid(failure.message) from None
            return 200, self._update(resource, _placed(new, namespace, name), old)
        if request.method == "DELETE":
            return 200, self._delete(resource, old, body or {})
        return 200, old

    def _table(self, resource: Resource) -> dict[str, Json]:
        return self.leases if resource.is_lease else self.config_maps

    def _body(self, request: HttpRequest) -> Any:
        if request.method == "GET" or (request.method == "DELETE" and not request.body):
            return None

        media = request.headers.get("content-type", "").partition(";")[0].strip()
        if request.method != "PATCH":
            media = media.lower()
        accepted = (_MERGE, _STRATEGIC) if request.method == "PATCH" else ("application/json", "")
        if media.removeprefix("application/") in _OTHER_FORMATS:
            self.refuse(f"{request.method} with {media}", f"send {accepted[0]}")
        if media not in accepted:
            raise Failure(415, "UnsupportedMediaType", f"the body is in an unknown format; send {accepted[0]}")
        # Without directives and lists, a strategic merge patch is a merge patch.
        if media == _STRATEGIC and re.search(rb'"(\$[^"]*|ownerReferences)"\s*:', request.body):
            self.refuse("directives and ownerReferences in a strategic merge patch", f"send {_MERGE}")

        try:
            body = request.json()
        except ValueError:
            body = None
        if not isinstance(body, dict):
            raise bad_request("the body is no JSON object")
        return body

    def _replace(self, resource: Resource, new: Json, old: Json | None) -> tuple[int, Json]:
        metadata = new["metadata"]
        if old is None and not resource.is_lease:
            raise _not_found(resource, metadata["name"])
        if "uid" in metadata and (old is None or metadata["uid"] != old["metadata"]["uid"]):
            raise _conflict(resource, new, "Precondition failed: UID")
        if old is None:
            objects.validate(new)
            return 201, self._store(resource, new, None)
        return 200, self._update(resource, new, old)

    def _update(self, resource: Resource, new: Json, old: Json) -> Json:
        version = new["metadata"].get("resourceVersion", "0")
        if not version.isdecimal():
            raise Failure(500, "", f"resourceVersion {version!r} is no number")
        if int(version) == 0 and resource.is_lease:
            raise invalid("metadata.resourceVersion: Invalid value: 0: must be specified for an update")
        if int(version) not in (0, int(old["metadata"]["resourceVersion"])):
            advice = "please apply your changes to the latest version and try again"
            raise _conflict(resource, new, f"the object has been modified; {advice}")
        if new["metadata"].get("uid") not in (None, old["metadata"]["uid"]):
            raise invalid("metadata.uid: field is immutable")

        objects.validate(new)
        return self._store(resource, new, old)

    def _store(self, resource: Resource, new: Json, old: Json | None) -> Json:
        """Write an object. If that changes nothing, it keeps its version."""
        version = self.disk.get("_version", 0) + 1
        given = {"uid": f"00000000-0000-4000-8000-{version:012}", "creationTimestamp": self._timestamp()}
        if old is not None:
            given = {name: old["metadata"][name] for name in (*given, "resourceVersion")}
        new["metadata"] |= given
        if old is not None and new == old:
            return old

        self.disk["_version"] = version
        new["metadata"] = dict(sorted((new["metadata"] | {"resourceVersion": str(version)}).items()))
        self._table(resource)[_key(new)] = new
        self._show()
        return new

    def _timestamp(self) -> str:
        process: Any = self._runtime
        seconds = WALL
        if CREATION_TIME in process.world.features:
            seconds = wall_time(self) // 1_000_000
        else:
            self.assume(departures.KUBERNETES_CREATION)
        return datetime.fromtimestamp(seconds, UTC).isoformat().replace("+00:00", "Z")

    def _delete(self, resource: Resource, old: Json, options: Json) -> Json:
        if options.get("dryRun") or options.get("orphanDependents"):
            self.refuse("dryRun and orphanDependents in a DELETE", "leave them out")
        if options.get("propagationPolicy") not in (None, "Background"):
            self.refuse(f"the propagationPolicy {options['propagationPolicy']}", "leave it out")
        preconditions = options.get("preconditions") or {}
        for field in ("uid", "resourceVersion"):
            if preconditions.get(field) not in (None, old["metadata"][field]):
                raise _conflict(resource, old, f"Precondition failed: {field}")

        del self._table(resource)[_key(old)]
        self.disk["_version"] += 1
        self._show()
        return _status("Success") | {"details": {field: old["metadata"][field] for field in ("name", "uid")}}

    @staticmethod
    def describe(data: bytes, is_request: bool) -> str | None:
        text = HttpServer.describe(data, is_request)
        if text is None:
            return None
        head, brace, body = re.sub(r"/apis?/\S*?/namespaces/[^/]+/", "", text).partition(" {")
        try:
            fields = _fields("", json.loads(brace + body))
        except ValueError:
            return head + brace + body
        return head if head.startswith(("404", "409")) else " ".join([head, *fields])


def _methods(namespace: str | None, name: str | None) -> tuple[str, ...]:
    if name:
        return ("GET", "PUT", "PATCH", "DELETE") if namespace else ()
    return ("GET", "POST") if namespace else ("GET",)


def _fields(name: str, value: Any) -> Iterator[str]:
    """Yield ``name=value`` for the leaves of an object. An annotation or a value of a ConfigMap may be JSON itself."""
    if isinstance(value, str) and value.startswith("{"):
        with suppress(ValueError):
            value = json.loads(value)
    if isinstance(value, dict):
        for key, part in value.items():
            if key not in _COMMON_FIELDS or name == "data":
                yield from _fields(key, part)
    else:
        yield f"{name}={value if isinstance(value, str) else json.dumps(value)}"


def _key(value: Json) -> str:
    return "{namespace}/{name}".format_map(value["metadata"])


def _placed(value: Json, namespace: str, name: str | None = None) -> Json:
    """Return an object with the namespace of the URL, which it must not contradict."""
    metadata = value["metadata"]
    if metadata.setdefault("namespace", namespace) != namespace:
        raise bad_request("the namespace of the object does not match the namespace on the URL")
    if name is not None and metadata.get("name") != name:
        raise bad_request(f"the name of the object does not match the name on the URL ({name})")
    return value


def _status(outcome: str) -> Json:
    return {"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": outcome}


def _not_found(resource: Resource, name: str) -> Failure:
    return Failure(404, "NotFound", f'{resource.name} "{name}" not found')


def _conflict(resource: Resource, value: Json, why: str) -> Failure:
    name = value["metadata"]["name"]
    return Failure(409, "Conflict", f'Operation cannot be fulfilled on {resource.name} "{name}": {why}')
