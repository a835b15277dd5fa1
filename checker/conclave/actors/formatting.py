"""Formats messages and attributes identically in every process: without addresses, and with sorted sets."""

import dataclasses
import linecache
import os
import re
import textwrap
from collections import defaultdict, deque
from collections.abc import Callable, Iterator
from functools import partial
from typing import Any

from conclave.actors.actor import state_of
from conclave.actors.runtime import Reply, Request, Runtime
from conclave.actors.snapshot import attributes_of
from conclave.language.diagnostics.source_positions import is_checker_file
from conclave.programs.machine.packets import Datagram, Reset, Segment
from conclave.programs.servers.server import Server

_MAX_DEPTH, _MAX_WORD, _MAX_PAYLOAD = 6, 36, 160
_RESP = re.compile(rb"([*$%>:]-?\d+|_|[+-][A-Z].*?)\r\n(.*\r\n)?", re.DOTALL)
_DATA = (type(None), int, float, str, bytes, bytearray, tuple, list, deque, set, frozenset, dict)
_Filter = Callable[[Any], bool]


def _every(value: Any) -> bool:
    return True


def format_message(message: Any) -> str:
    """Format a message or a timer name. Strings are not quoted."""
    if isinstance(message, Request | Reply):
        number = f" #{message.number}" if message.number else ""
        return f"{type(message).__name__.lower()}{number} {format_message(message.body)}"
    if isinstance(message, Datagram):
        return format_bytes(message.data)
    if isinstance(message, Segment):
        data = format_bytes(message.data) if message.data else ""
        end = "[close]" if message.closes else "[end of data]" if message.ends else ""
        return " ".join(filter(None, [f"[connect to {message.opens}]" * bool(message.opens), data, end]))
    if isinstance(message, Reset):
        return "[connection reset]"
    return message if type(message) is str and message else format_value(message)


def format_bytes(data: bytes) -> str:
    """Format text, which includes JSON, as it is; Redis's protocol without its framing; and the rest as a literal."""
    text = next((data[k:] for k in (2, 4, 8) if data[k:] and int.from_bytes(data[:k]) == len(data) - k), data)
    if _RESP.fullmatch(text):
        lines = (re.sub(rb"^[+:-]", b"", re.sub(rb"^(_|[$*]-1)$", b"nil", line)) for line in text.split(b"\r\n"))
        words = [b" ".join(line.split()) for line in lines if line and not re.fullmatch(rb"[*$%>~]\d+", line)]
        text = b" ".join(word if len(word) <= _MAX_WORD else word[: _MAX_WORD // 2] + b"..." for word in words)
    decoded = text.decode(errors="replace").rstrip("\r\n").replace("\r\n", "\n").replace("\n", " ⏎ ")
    shown = decoded if decoded.strip() and decoded.isprintable() and "\ufffd" not in decoded else repr(data)
    return shown if len(shown) <= _MAX_PAYLOAD else f"{shown[:_MAX_PAYLOAD]}..."


def format_value(value: Any, depth: int = _MAX_DEPTH, is_own: _Filter = _every) -> str:
    """Format a value. An object of a library, for which ``is_own`` is false, is shown by its class."""
    cls = type(value)
    if hasattr(cls, "_member_map_"):  # a program has its own copy of Enum
        return str(value.name)
    if not _is_data(value, is_own):
        return f"<{cls.__name__}>"
    if callable(value) and hasattr(value, "__qualname__"):
        return str(value.__qualname__)
    is_record = _is_record(value)
    is_collection = isinstance(value, tuple | list | deque | set | frozenset | dict) and not hasattr(cls, "_fields")
    if not is_record and not is_collection:
        try:
            return re.sub(r" at 0x[0-9a-f]+", "", repr(value))
        except Exception:
            return f"<{cls.__name__}>"
    if depth == 0:
        return "..."
    inner = partial(format_value, depth=depth - 1, is_own=is_own)
    if is_record:
        fields = (f"{_unmangle(name)}={inner(v)}" for name, v in user_attributes(value).items())
        return f"{cls.__name__}({', '.join(fields)})"
    if isinstance(value, dict):
        return "{" + ", ".join(f"{inner(key)}: {inner(v)}" for key, v in value.items()) + "}"
    parts = list(map(inner, value))
    if isinstance(value, set | frozenset):
        return "{" + ", ".join(sorted(parts, key=lambda text: (len(text), text))) + "}"
    return f"({', '.join(parts)}{',' * (len(parts) == 1)})" if isinstance(value, tuple) else f"[{', '.join(parts)}]"


def format_state(runtime: Runtime) -> dict[str, str]:
    """Return by name an actor's attributes, the contents of its disk, and where its ``run`` is suspended."""
    parts: dict[str, str] = {}
    actor = runtime.actor
    if actor is not None:
        state = state_of(actor)
        is_named = isinstance(state, dict) and all(isinstance(name, str) for name in state)
        parts |= _flatten("", state if is_named else user_attributes(actor), 2, {id(actor)})
        if isinstance(actor, Server):  # its private attributes serve the protocol
            parts = {name: text for name, text in parts.items() if not name.startswith("_")}
        parts |= _election_parts(actor)
        parts |= _suspended_frames(runtime)
    return parts | {f"disk[{format_value(key)}]": format_value(value) for key, value in runtime.disk.items()}


def format_program(process: Any) -> dict[str, str]:
    """Return by name the variables and files of a program, and the line at which each thread or task waits."""
    parts = dict(_flatten("", process.variables(), 2, {id(process.actor)}, process.is_own))
    if process.actor is not None:
        parts |= _election_parts(process.actor)
    places = defaultdict[str, list[str]](list)
    for name, position in process.waits():
        source = textwrap.shorten(linecache.getline(position.file, position.line).partition("  #")[0], 60)
        places[f"{name} waits at"].append(f"{os.path.basename(position.file)}:{position.line} `{source}`")
    parts |= {name: " and ".join(sorted(lines)) for name, lines in places.items()}
    files = {key: format_bytes(v) if type(v) is bytes else format_value(v) for key, v in process.disk.items()}
    return parts | {f"disk[{format_value(key)}]": text for key, text in files.items()}


def format_all_attributes(runtime: Runtime) -> dict[str, str]:
    """Return an actor's attributes, ignoring ``state()``."""
    return dict(_flatten("", user_attributes(runtime.actor), 2, {id(runtime.actor)}))


def _election_parts(actor: Any) -> dict[str, str]:
    leader = {"leader": format_value(actor.leader)} if actor.leader is not None else {}
    return leader | ({"term": format_value(actor.term)} if actor.term else {})


def _is_data(value: Any, is_own: _Filter) -> bool:
    cls = type(value)
    return isinstance(value, _DATA) or hasattr(cls, "_member_map_") or cls.__name__ == "Instant" or is_own(value)


def _flatten(
    prefix: str, values: dict[str, Any], depth: int, seen: set[int], is_own: _Filter = _every
) -> Iterator[tuple[str, str]]:
    for name, value in values.items():
        if id(value) in seen or not _is_data(value, is_own):
            continue
        path, inner = f"{prefix}{_unmangle(name)}", seen | {id(value)}
        if depth and (_is_plain_object(value) or (name.startswith("[") and _is_record(value))):
            yield from _flatten(f"{path}.", user_attributes(value), depth - 1, inner, is_own)
        elif depth and _is_table(value):
            entries = {f"[{format_value(key)}]": item for key, item in value.items()}
            yield from _flatten(path, entries, depth, inner, is_own)
        else:
            yield path, format_value(value, 3, is_own)


def _is_record(value: Any) -> bool:
    return _is_plain_object(value) or dataclasses.is_dataclass(type(value))


def _is_table(value: Any) -> bool:
    """Return whether a value is a dict of records or dicts, which is too long for one line."""
    items = value.values() if isinstance(value, dict) else ()
    return bool(items) and all(isinstance(item, dict) or (_is_record(item) and user_attributes(item)) for item in items)


def _suspended_frames(runtime: Runtime) -> Iterator[tuple[str, str]]:
    task: Any = runtime.task
    while getattr(task, "cr_frame", None) is not None and not is_checker_file(task.cr_code.co_filename):
        name = task.cr_code.co_name
        yield name, f"line {task.cr_frame.f_lineno}"
        variables = {key: value for key, value in task.cr_frame.f_locals.items() if key.isidentifier()}
        yield from _flatten(f"{name}.", variables, 1, {id(runtime.actor)})
        task = task.cr_await
    if runtime.mailbox:
        yield "mailbox", format_value(runtime.mailbox)


def _is_plain_object(value: Any) -> bool:
    cls: Any = type(value)
    return cls.__repr__ is object.__repr__


def user_attributes(value: Any) -> dict[str, Any]:
    return {name: item for name, item in attributes_of(value).items() if not isinstance(item, Runtime)}


def _unmangle(name: str) -> str:
    return re.sub(r"^_[A-Z]\w*?__", "", name)
