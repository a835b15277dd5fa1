"""The generic log format: one JSON object per step, with ``node`` and whatever else is known about the step."""

from __future__ import annotations

import re
from datetime import datetime
from typing import Any

from conclave.base.errors import UsageError
from conclave.systems.logs.event import UNTOLD, Event, Line, Logs
from conclave.systems.logs.format import Format, Members, Told

KEYS = ("node", "step", "from", "message", "sent", "had", "has", "given", "time")
LOOKS = re.compile(r"^\s*\{|[\"']node[\"']\s*:", re.IGNORECASE)


def _find(line: Line) -> tuple[str, Told] | None:
    if not isinstance(line.fields.get("node"), str | int):
        return None
    if "@message" in line.fields or {"msg", "level"} <= line.fields.keys():  # the structured log of some program
        return None
    return "step", {"me": str(line.fields["node"]), "step": line.fields}


def _looks(line: Line) -> bool:
    """Return whether a line may be meant as a step. Objects without a node are other output."""
    if line.fields:
        return (
            "level" not in line.fields
            and "@level" not in line.fields
            and any(key.lower() == "node" for key in line.fields)
        )
    return bool(LOOKS.search(line.text))


def _read(members: Members) -> Logs:
    nodes: dict[Any, list[Event]] = {}
    for entry in (parsed for entries in members.found.values() for parsed in entries):
        fields, line = entry.told["step"], entry.line
        if unknown := [key for key in fields if key not in KEYS]:
            raise UsageError(f"{line.file}:{line.number}: {unknown[0]} is none of {', '.join(KEYS)}")
        for key in ("had", "has", "given"):
            if not isinstance(fields.get(key, {}), dict):
                raise UsageError(f'{line.file}:{line.number}: {key} names variables: {{"term": 3}}')
        nodes.setdefault(fields["node"], []).append(_event(fields, line))
    return Logs(dict(sorted(nodes.items(), key=lambda item: str(item[0]))))


def _event(fields: Told, line: Line) -> Event:
    message, sent = fields.get("message", UNTOLD), fields.get("sent", UNTOLD)
    had, has, given = (fields.get(key, {}) for key in ("had", "has", "given"))
    time = _time(fields.get("time", 0), line)
    return Event(fields["node"], fields.get("step"), fields.get("from"), message, sent, had, has, given, time, [line])


def _time(value: Any, line: Line) -> float:
    try:
        return datetime.fromisoformat(value).timestamp() if isinstance(value, str) else float(value)
    except (TypeError, ValueError):
        raise UsageError(f"{line.file}:{line.number}: time is a number, or such as 2026-12-17T07:04:03.159Z") from None


FORMAT = Format("JSON objects of steps", ("node", "Node", "NODE"), _find, _looks, _read)
