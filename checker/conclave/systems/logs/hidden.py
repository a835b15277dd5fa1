"""Excuses unexplained lines if the logs do not cover the same period."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from math import inf
from typing import Any

from conclave.systems.logs.event import SEEN, Logs, What
from conclave.systems.logs.told_steps import Stuck


def hidden_by_ends(logs: Logs, stuck: Sequence[Stuck]) -> str:
    """Describe a log that ends too early or begins too late to explain ``stuck``, with the remedy.

    Return "" if the lines contradict the model regardless.
    """
    return hidden_after_end(logs, stuck) or next((text for item in _first(stuck) for text in _too_late(logs, item)), "")


def hidden_after_end(logs: Logs, stuck: Sequence[Stuck]) -> str:
    """Like ``describe_coverage_gap``, but only for logs that end too early, and may still grow."""
    return next((text for blocked in _first(stuck) for text in _too_early(logs, blocked)), "")


def _first(stuck: Sequence[Stuck]) -> list[Stuck]:
    """Return the events to examine: the earliest, since others may be consequences, or all if all await messages."""
    ordered = sorted((blocked for blocked in stuck if blocked.event.time), key=lambda blocked: blocked.event.time)
    if all(blocked.obstacle.waits for blocked in ordered):
        return ordered
    return [blocked for blocked in ordered[:1] if blocked.obstacle.waits or blocked.obstacle.is_earlier]


def _about(logs: Logs, blocked: Stuck) -> tuple[Sequence[Any], str, str]:
    """Return the nodes whose logs may be incomplete, the location of the event, and how it depends on them."""
    line = blocked.event.lines[0]
    location = f"{line.file}:{line.number}"
    if blocked.obstacle.waits:
        return [blocked.event.sender], location, "tells of a message from it"
    return list(logs.ends), location, "may follow from what it did"


def _too_early(logs: Logs, blocked: Stuck) -> Iterator[str]:
    names, location, why = _about(logs, blocked)
    for name in names:
        if name != blocked.event.node and logs.ends.get(name, inf) < blocked.event.time:
            yield f"the log of {name} ends before {location}, which {why}: save the logs once more, or add the rest"


def _too_late(logs: Logs, blocked: Stuck) -> Iterator[str]:
    names, location, why = _about(logs, blocked)
    fresh = {fact.node for fact in logs.facts if fact.what is What.STARTS and not fact.why}
    for name in names:
        # SEEN events do not show the state in which a member takes its first step.
        is_first_step = next((event for event in logs.nodes.get(name, ()) if event.step != SEEN), None) is blocked.event
        if name not in fresh and (is_first_step or logs.begins.get(name, -inf) >= blocked.since):
            yield f"the log of {name} begins too late to explain {location}, which {why}: add its older part"
