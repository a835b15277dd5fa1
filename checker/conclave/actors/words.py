"""Formats messages and attributes identically in every process: without addresses, and with sorted sets."""

from __future__ import annotations

import dataclasses
import re
from collections import deque
from collections.abc import Iterator
from enum import Enum
from typing import Any

from conclave.actors.actor import state_of
from conclave.actors.runtime import Reply, Request, Runtime
from conclave.actors.snapshot import attributes_of
from conclave.language.source_places import is_tool

_DEEPEST = 6


def message_words(message: Any) -> str:
    """Format a message or a timer name. Strings are not quoted."""
    if isinstance(message, Request | Reply):
        number = f" #{message.number}" if message.number else ""
        return f"{type(message).__name__.lower()}{number} {message_words(message.body)}"
    return message if type(message) is str and message else words(message)


def words(value: Any, depth: int = _DEEPEST) -> str:
    cls = type(value)
    if isinstance(value, Enum):
        return str(value.name)
    if callable(value) and hasattr(value, "__qualname__"):
        return str(value.__qualname__)
    is_record = _is_plain_object(value) or dataclasses.is_dataclass(cls)
    if not is_record and (
        hasattr(cls, "_fields") or not isinstance(value, tuple | list | deque | set | frozenset | dict)
    ):
        try:
            return re.sub(r" at 0x[0-9a-f]+", "", repr(value))
        except Exception:
            return f"<{cls.__name__}>"
    if depth == 0:
        return "..."
    if is_record:
        fields = (f"{_short(name)}={words(item, depth - 1)}" for name, item in _own(value).items())
        return f"{cls.__name__}({', '.join(fields)})"
    if isinstance(value, dict):
        return "{" + ", ".join(f"{words(key, depth - 1)}: {words(v, depth - 1)}" for key, v in value.items()) + "}"
    parts = [words(item, depth - 1) for item in value]
    if isinstance(value, set | frozenset):
        return "{" + ", ".join(sorted(parts, key=lambda text: (len(text), text))) + "}"
    return f"({', '.join(parts)}{',' * (len(parts) == 1)})" if isinstance(value, tuple) else f"[{', '.join(parts)}]"


def parts_of(runtime: Runtime) -> dict[str, str]:
    """Return by name an actor's attributes, the contents of its disk, and where its ``run`` is suspended."""
    parts: dict[str, str] = {}
    actor = runtime.actor
    if actor is not None:
        state = state_of(actor)
        is_named = isinstance(state, dict) and all(isinstance(name, str) for name in state)
        parts |= _flat("", state if is_named else _own(actor), 2, {id(actor)})
        parts |= {"leader": words(actor.leader)} if actor.leader is not None else {}
        parts |= {"term": words(actor.term)} if actor.term else {}
        parts |= _waiting(runtime)
    return parts | {f"disk[{words(key)}]": words(value) for key, value in runtime.disk.items()}


def whole_parts(runtime: Runtime) -> dict[str, str]:
    """Return an actor's attributes, ignoring ``state()``."""
    return dict(_flat("", _own(runtime.actor), 2, {id(runtime.actor)}))


def _flat(prefix: str, values: dict[str, Any], depth: int, seen: set[int]) -> Iterator[tuple[str, str]]:
    for name, value in values.items():
        if id(value) in seen:
            continue
        if depth and _is_plain_object(value):
            yield from _flat(f"{prefix}{_short(name)}.", _own(value), depth - 1, seen | {id(value)})
        else:
            yield f"{prefix}{_short(name)}", words(value, 3)


def _waiting(runtime: Runtime) -> Iterator[tuple[str, str]]:
    task: Any = runtime.task
    while getattr(task, "cr_frame", None) is not None and not is_tool(task.cr_code.co_filename):
        name = task.cr_code.co_name
        yield name, f"line {task.cr_frame.f_lineno}"
        yield from _flat(f"{name}.", dict(task.cr_frame.f_locals), 1, {id(runtime.actor)})
        task = task.cr_await
    if runtime.mailbox:
        yield "mailbox", words(runtime.mailbox)


def _is_plain_object(value: Any) -> bool:
    cls: Any = type(value)
    return cls.__repr__ is object.__repr__


def _own(value: Any) -> dict[str, Any]:
    return {name: item for name, item in attributes_of(value).items() if not isinstance(item, Runtime)}


def _short(name: str) -> str:
    return re.sub(r"^_[A-Z]\w*?__", "", name)
