"""Excuses unexplained lines if the logs do not cover the same period."""

from collections.abc import Iterator, Sequence
from math import inf
from typing import Any

from conclave.systems.logs.event import SEEN, FactKind, Logs
from conclave.systems.logs.step_matcher import StuckEvent


def describe_coverage_gap(logs: Logs, stuck: Sequence[StuckEvent]) -> str:
    """Describe a log that ends too early or begins too late to explain ``stuck``, with the remedy.

    Return "" if the lines contradict the model regardless.
    """
    late_starts = (text for blocked in _root_causes(stuck) for text in _late_starts(logs, blocked))
    return describe_early_end(logs, stuck) or next(late_starts, "")


def describe_early_end(logs: Logs, stuck: Sequence[StuckEvent]) -> str:
    """Like ``describe_coverage_gap``, but only for logs that end too early, and may still grow."""
    return next((text for blocked in _root_causes(stuck) for text in _early_ends(logs, blocked)), "")


def _root_causes(stuck: Sequence[StuckEvent]) -> list[StuckEvent]:
    """Return the events to examine: the earliest, since others may be consequences, or all if all await messages."""
    ordered = sorted((blocked for blocked in stuck if blocked.event.time), key=lambda blocked: blocked.event.time)
    if all(blocked.obstacle.awaits_message for blocked in ordered):
        return ordered
    return [blocked for blocked in ordered[:1] if blocked.obstacle.awaits_message or blocked.obstacle.is_earlier]


def _suspect_logs(logs: Logs, blocked: StuckEvent) -> tuple[Sequence[Any], str, str]:
    """Return the nodes whose logs may be incomplete, the location of the event, and how it depends on them."""
    location = blocked.event.lines[0].location
    if blocked.obstacle.awaits_message:
        return [blocked.event.sender], location, "shows a message from it"
    return list(logs.ends), location, "may follow from what it did"


def _early_ends(logs: Logs, blocked: StuckEvent) -> Iterator[str]:
    names, location, why = _suspect_logs(logs, blocked)
    for name in names:
        if name != blocked.event.node and logs.ends.get(name, inf) < blocked.event.time:
            yield f"the log of {name} ends before {location}, which {why}: save the logs once more, or add the rest"


def _late_starts(logs: Logs, blocked: StuckEvent) -> Iterator[str]:
    names, location, why = _suspect_logs(logs, blocked)
    fresh = {fact.node for fact in logs.facts if fact.kind is FactKind.STARTS and not fact.why}
    for name in names:
        # SEEN events do not show the state in which a member takes its first step.
        is_first_step = next((event for event in logs.nodes.get(name, ()) if event.step != SEEN), None) is blocked.event
        if name not in fresh and (is_first_step or logs.begins.get(name, -inf) >= blocked.since):
            yield f"the log of {name} begins too late to explain {location}, which {why}: add its older part"
