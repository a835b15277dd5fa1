"""Reads globals. From Python 3.15 on, ``lazy import`` leaves a placeholder among them until code uses the name."""

from contextlib import suppress
from typing import Any


def global_value(namespace: dict[str, Any], name: str, default: Any = None) -> Any:
    """Return a global as code would see it. If its lazy import fails, return the placeholder."""
    value = namespace.get(name, default)
    if type(value).__name__ == "lazy_import":
        with suppress(ImportError):
            value = value.resolve()
            namespace[name] = value
    return value
