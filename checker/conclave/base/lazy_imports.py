"""Reads globals. From Python 3.15 on, ``lazy import`` leaves a placeholder among them until code uses the name."""

import types
from contextlib import suppress
from typing import Any, NamedTuple

from conclave.base.errors import Position


class LazyChange(NamedTuple):
    """The lazy import of ``name`` has changed a variable of another module, or of the environment."""

    name: str
    variable: str
    position: Position | None


LAZY_CHANGES: dict[str, list[LazyChange]] = {}
"""For each module of a model, what all lazy imports of that model have changed, when the loader performed them."""


def is_placeholder(value: object) -> bool:
    return is_placeholder_type(type(value))


def is_placeholder_type(cls: type) -> bool:
    return cls is getattr(types, "LazyImportType", None)


def global_value(namespace: dict[str, Any], name: str, default: Any = None) -> Any:
    """Return a global as code would see it. If its lazy import fails, return the placeholder."""
    value = namespace.get(name, default)
    if is_placeholder(value):
        with suppress(Exception):  # code that uses the name gets the error again
            value = value.resolve()
            namespace[name] = value
    return value
