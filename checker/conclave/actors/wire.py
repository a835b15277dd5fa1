"""JSON encoding of messages and disks. Decoding creates only plain data and known classes, and runs no user code.

Other types are objects with one key that begins with ``$``: ``{"$tuple": [1, 2]}``, ``{"$Vote": {"term": 3}}``.
"""

from __future__ import annotations

import base64
import dataclasses
import json
import sys
from collections import deque
from collections.abc import Iterable
from enum import Enum
from typing import Any

from conclave.actors.runtime import Reply, Request

_COLLECTIONS: dict[str, Any] = {cls.__name__: cls for cls in (tuple, set, frozenset, deque)}
_MAX_DEPTH = 50


class Malformed(ValueError):
    """The bytes do not encode a value."""


class Codec:
    """Encodes plain data, and the enums, dataclasses and named tuples in the modules of the given classes."""

    def __init__(self, classes: Iterable[type]) -> None:
        bases = [base for cls in classes for base in cls.__mro__[:-1]]
        modules = [sys.modules[base.__module__] for base in bases if base.__module__ in sys.modules]
        namespaces = [*map(vars, bases), *map(vars, modules)]
        candidates = [item for space in reversed(namespaces) for item in space.values() if isinstance(item, type)]
        known = [c for c in candidates if issubclass(c, Enum) or dataclasses.is_dataclass(c) or hasattr(c, "_fields")]
        self._classes = {c.__qualname__: c for c in known} | {"conclave.Request": Request, "conclave.Reply": Reply}
        self._names = {cls: name for name, cls in self._classes.items()}

    def encode(self, value: Any) -> bytes:
        """Return one line of JSON. Raise ``TypeError`` for an unsupported value."""
        return json.dumps(self._to_json(value), separators=(",", ":")).encode() + b"\n"

    def decode(self, line: bytes) -> Any:
        try:
            return self._from_json(json.loads(line), _MAX_DEPTH)
        except (ValueError, TypeError, KeyError, AttributeError, RecursionError) as error:
            raise Malformed(f"{type(error).__name__}: {str(error)[:100]!r}") from None

    def _to_json(self, value: Any) -> Any:
        cls = type(value)
        if value is None or cls in (bool, int, float, str):
            return value
        if cls is list:
            return list(map(self._to_json, value))
        if cls is dict and all(type(key) is str and not key.startswith("$") for key in value):
            return {key: self._to_json(item) for key, item in value.items()}
        if cls is dict:
            return {"$dict": [[self._to_json(key), self._to_json(item)] for key, item in value.items()]}
        if cls is bytes:
            return {"$bytes": base64.b64encode(value).decode()}
        if cls in _COLLECTIONS.values():
            return {f"${cls.__name__}": list(map(self._to_json, value))}
        if cls not in self._names:
            known = "an enum, a dataclass or a named tuple that the actor's module defines or imports"
            raise TypeError(f"a {cls.__name__} cannot be written as JSON: use plain data, or {known}")
        if isinstance(value, Enum):
            return {f"${self._names[cls]}": value.name}
        return {f"${self._names[cls]}": {name: self._to_json(getattr(value, name)) for name in _fields(cls)}}

    def _from_json(self, plain: Any, depth: int) -> Any:
        if depth == 0:
            raise ValueError("it is nested too deeply")
        if isinstance(plain, list):
            return [self._from_json(item, depth - 1) for item in plain]
        if not isinstance(plain, dict):
            return plain
        if not any(key.startswith("$") for key in plain):
            return {key: self._from_json(item, depth - 1) for key, item in plain.items()}
        [(tag, inner)] = plain.items()
        name, content = tag[1:], self._from_json(inner, depth - 1)
        if name == "bytes":
            return base64.b64decode(content, validate=True)
        if name == "dict" or name in _COLLECTIONS:
            if not isinstance(content, list):
                raise ValueError(f"{tag} takes a list")
            return _COLLECTIONS.get(name, dict)(content)
        cls: Any = self._classes[name]
        if issubclass(cls, Enum):
            return cls[content]
        if content.keys() != set(_fields(cls)):
            raise ValueError(f"{name} has other fields")
        if issubclass(cls, tuple):
            return tuple.__new__(cls, [content[field] for field in _fields(cls)])
        instance = object.__new__(cls)
        for field, item in content.items():
            object.__setattr__(instance, field, item)
        return instance


def _fields(cls: Any) -> list[str]:
    return [field.name for field in dataclasses.fields(cls)] if dataclasses.is_dataclass(cls) else list(cls._fields)
