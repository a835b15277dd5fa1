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
    return describe_early_end(logs, stuck) or next(_late_starts(logs, stuck), "")


def describe_early_end(logs: Logs, stuck: Sequence[StuckEvent]) -> str:
    """Like ``describe_coverage_gap``, but only for logs that end too early, and may still grow."""
    for name, blocked, reason in _suspects(logs, stuck):
        if name != blocked.event.node and logs.ends.get(name, inf) < blocked.event.time:
            return f"the log of {name} ends before {reason}: save the logs once more, or add the rest"
    return ""


def _late_starts(logs: Logs, stuck: Sequence[StuckEvent]) -> Iterator[str]:
    fresh = {fact.node for fact in logs.facts if fact.kind is FactKind.STARTS and not fact.why}
    for name, blocked, reason in _suspects(logs, stuck):
        # SEEN events do not show the state in which a member takes its first step.
        is_first_step = next((event for event in logs.nodes.get(name, ()) if event.step != SEEN), None) is blocked.event
        if name not in fresh and (is_first_step or logs.begins.get(name, -inf) >= blocked.since):
            yield f"the log of {name} begins too late to explain {reason}: add its older part"


def _suspects(logs: Logs, stuck: Sequence[StuckEvent]) -> Iterator[tuple[Any, StuckEvent, str]]:
    """Yield each node whose log may be incomplete, an event, and a phrase on how the event depends on that node.

    Only the earliest event counts, since the others may be consequences, unless all of them await messages.
    """
    ordered = sorted((blocked for blocked in stuck if blocked.event.time), key=lambda blocked: blocked.event.time)
    if not all(blocked.obstacle.awaits_message for blocked in ordered):
        ordered = ordered[:1]

    for blocked in ordered:
        location = blocked.event.lines[0].location
        if blocked.obstacle.awaits_message:
            yield blocked.event.sender, blocked, f"{location}, which shows a message from it"
        elif blocked.obstacle.is_earlier:
            yield from ((name, blocked, f"{location}, which may follow from what it did") for name in logs.ends)
