"""A system's own log of steps: one JSON object for each, with ``node`` and whatever else is known of the step."""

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
    """Whether a line may be meant as a step. An object that has no key of one is other output."""
    if line.fields:
        return (
            "level" not in line.fields
            and "@level" not in line.fields
            and any(key.lower() == "node" for key in line.fields)
        )
    return bool(LOOKS.search(line.text))


def _read(members: Members) -> Logs:
    nodes: dict[Any, list[Event]] = {}
    for found in (one for lines in members.found.values() for one in lines):
        told, line = found.told["step"], found.line
        if unknown := [key for key in told if key not in KEYS]:
            raise UsageError(f"{line.file}:{line.number}: {unknown[0]} is none of {', '.join(KEYS)}")
        for key in ("had", "has", "given"):
            if not isinstance(told.get(key, {}), dict):
                raise UsageError(f'{line.file}:{line.number}: {key} names variables: {{"term": 3}}')
        nodes.setdefault(told["node"], []).append(_event(told, line))
    return Logs(dict(sorted(nodes.items(), key=lambda one: str(one[0]))))


def _event(told: Told, line: Line) -> Event:
    message, sent = told.get("message", UNTOLD), told.get("sent", UNTOLD)
    had, has, given = (told.get(key, {}) for key in ("had", "has", "given"))
    time = _time(told.get("time", 0), line)
    return Event(told["node"], told.get("step"), told.get("from"), message, sent, had, has, given, time, [line])


def _time(told: Any, line: Line) -> float:
    try:
        return datetime.fromisoformat(told).timestamp() if isinstance(told, str) else float(told)
    except (TypeError, ValueError):
        raise UsageError(f"{line.file}:{line.number}: time is a number, or such as 2026-12-17T07:04:03.159Z") from None


FORMAT = Format("JSON objects of steps", ("node", "Node", "NODE"), _find, _looks, _read)
