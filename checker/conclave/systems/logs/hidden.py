"""What logs do not tell because they do not cover the same time: nobody is accused of that."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from math import inf
from typing import Any

from conclave.systems.logs.event import SEEN, Logs, What
from conclave.systems.logs.told_steps import Stuck


def hidden_by_ends(logs: Logs, stuck: Sequence[Stuck]) -> str:
    """Why lines that are not explained may follow from what a log would tell if it were longer, and the remedy.

    Empty if they contradict the model all the same.
    """
    return hidden_after_end(logs, stuck) or next((words for one in _first(stuck) for words in _too_late(logs, one)), "")


def hidden_after_end(logs: Logs, stuck: Sequence[Stuck]) -> str:
    """The same for logs that end too early: more may come."""
    return next((words for one in _first(stuck) for words in _too_early(logs, one)), "")


def _first(stuck: Sequence[Stuck]) -> list[Stuck]:
    """The lines that count: of several, the first one, since others may be consequences."""
    ordered = sorted((one for one in stuck if one.event.time), key=lambda one: one.event.time)
    if all(one.obstacle.waits for one in ordered):
        return ordered
    return [one for one in ordered[:1] if one.obstacle.waits or one.obstacle.is_earlier]


def _about(logs: Logs, one: Stuck) -> tuple[Sequence[Any], str, str]:
    """Whose logs may lack something, where it is missed, and why."""
    line = one.event.lines[0]
    place = f"{line.file}:{line.number}"
    if one.obstacle.waits:
        return [one.event.sender], place, "tells of a message from it"
    return list(logs.ends), place, "may follow from what it did"


def _too_early(logs: Logs, one: Stuck) -> Iterator[str]:
    names, place, why = _about(logs, one)
    for name in names:
        if name != one.event.node and logs.ends.get(name, inf) < one.event.time:
            yield f"the log of {name} ends before {place}, which {why}: save the logs once more, or add the rest"


def _too_late(logs: Logs, one: Stuck) -> Iterator[str]:
    names, place, why = _about(logs, one)
    new = {fact.node for fact in logs.facts if fact.what is What.STARTS and not fact.why}
    for name in names:
        # Lines that are no step tell nothing of the state in which a member takes its first step.
        is_first_step = next((event for event in logs.nodes.get(name, ()) if event.step != SEEN), None) is one.event
        if name not in new and (is_first_step or logs.begins.get(name, -inf) >= one.since):
            yield f"the log of {name} begins too late to explain {place}, which {why}: add its older part"
