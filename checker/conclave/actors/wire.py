"""Messages and disks as JSON. Decoding makes only plain data and objects of known classes, without running their code.

What JSON lacks is an object with one key that begins with ``$``: ``{"$tuple": [1, 2]}``, ``{"$Vote": {"term": 3}}``.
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

_COLLECTIONS: dict[str, Any] = {kind.__name__: kind for kind in (tuple, set, frozenset, deque)}
_DEEPEST = 50


class Malformed(ValueError):
    """Bytes that are no encoded value."""


class Codec:
    """Encodes plain data, and the enums, dataclasses and named tuples that the modules of some classes name."""

    def __init__(self, kinds: Iterable[type]) -> None:
        bases = [base for kind in kinds for base in kind.__mro__[:-1]]
        spaces = [
            *map(vars, bases),
            *(vars(sys.modules[one.__module__]) for one in bases if one.__module__ in sys.modules),
        ]
        found = [one for space in reversed(spaces) for one in space.values() if isinstance(one, type)]
        self._classes: dict[str, type] = {
            kind.__qualname__: kind
            for kind in found
            if issubclass(kind, Enum) or dataclasses.is_dataclass(kind) or hasattr(kind, "_fields")
        } | {"conclave.Request": Request, "conclave.Reply": Reply}
        self._names = {kind: name for name, kind in self._classes.items()}

    def encode(self, value: Any) -> bytes:
        """One line of JSON; raises ``TypeError`` for a value that cannot be encoded."""
        return json.dumps(self._plain(value), separators=(",", ":")).encode() + b"\n"

    def decode(self, line: bytes) -> Any:
        """The value of a line; raises ``Malformed``."""
        try:
            return self._value(json.loads(line), _DEEPEST)
        except (ValueError, TypeError, KeyError, AttributeError, RecursionError) as problem:
            raise Malformed(f"{type(problem).__name__}: {str(problem)[:100]!r}") from None

    def _plain(self, value: Any) -> Any:
        kind = type(value)
        if value is None or kind in (bool, int, float, str):
            return value
        if kind is list:
            return list(map(self._plain, value))
        if kind is dict and all(type(key) is str and not key.startswith("$") for key in value):
            return {key: self._plain(one) for key, one in value.items()}
        if kind is dict:
            return {"$dict": [[self._plain(key), self._plain(one)] for key, one in value.items()]}
        if kind is bytes:
            return {"$bytes": base64.b64encode(value).decode()}
        if kind in _COLLECTIONS.values():
            return {f"${kind.__name__}": list(map(self._plain, value))}
        if kind not in self._names:
            raise TypeError(
                f"a {kind.__name__} cannot be written as JSON: use plain data, or an enum, a dataclass or a named "
                "tuple that the actor's module defines or imports"
            )
        if isinstance(value, Enum):
            return {f"${self._names[kind]}": value.name}
        return {f"${self._names[kind]}": {name: self._plain(getattr(value, name)) for name in _fields(kind)}}

    def _value(self, plain: Any, depth: int) -> Any:
        if depth == 0:
            raise ValueError("it is nested too deeply")
        if isinstance(plain, list):
            return [self._value(one, depth - 1) for one in plain]
        if not isinstance(plain, dict):
            return plain
        if not any(key.startswith("$") for key in plain):
            return {key: self._value(one, depth - 1) for key, one in plain.items()}
        [(tag, inner)] = plain.items()
        name, content = tag[1:], self._value(inner, depth - 1)
        if name == "bytes":
            return base64.b64decode(content, validate=True)
        if name == "dict" or name in _COLLECTIONS:
            if not isinstance(content, list):
                raise ValueError(f"{tag} takes a list")
            return _COLLECTIONS.get(name, dict)(content)
        kind: Any = self._classes[name]
        if issubclass(kind, Enum):
            return kind[content]
        if content.keys() != set(_fields(kind)):
            raise ValueError(f"{name} has other fields")
        if issubclass(kind, tuple):
            return tuple.__new__(kind, [content[field] for field in _fields(kind)])
        made = object.__new__(kind)
        for field, one in content.items():
            object.__setattr__(made, field, one)
        return made


def _fields(kind: Any) -> list[str]:
    return [one.name for one in dataclasses.fields(kind)] if dataclasses.is_dataclass(kind) else list(kind._fields)
