"""The shipped models that add real durations to another, to which an error about a time sends the user."""

from importlib import import_module
from importlib.util import find_spec
from typing import Any

_PACKAGE = "conclave.models"
_UNDER_OTHER_NAMES = {"kubernetes": ["client_go"], "raft": ["etcd"]}
"""The files of the variants that are not called ``NAME_timed``."""


def timed_variants(model: type) -> dict[str, Any]:
    """Return the variants by name, such as ``bully-timed`` for ``Bully``. A model that is not shipped has none."""
    package, _, file = model.__module__.rpartition(".")
    if package != _PACKAGE or model.__name__ != _class_in(file):
        return {}
    files = [one for one in (f"{file}_timed", *_UNDER_OTHER_NAMES.get(file, ())) if find_spec(f"{_PACKAGE}.{one}")]
    return {one.replace("_", "-"): getattr(import_module(f"{_PACKAGE}.{one}"), _class_in(one)) for one in files}


def _class_in(file: str) -> str:
    return file.title().replace("_", "")
