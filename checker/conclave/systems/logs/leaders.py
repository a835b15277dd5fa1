"""Who led when, how long nobody did, and why each election began: what an operator asks logs first."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import pairwise
from math import inf
from typing import Any

from conclave.runs.trace import Trace
from conclave.systems.logs.acts import Does, Evidence
from conclave.systems.logs.event import RESTARTED, Event, Fact, Line, What
from conclave.systems.logs.fits import Names

HEARSAY = "only a follower tells of this leader"
IMPLIED = "no line shows its election"

LATE = 2.0
"""The seconds by which a line may name a leader before that leader's own line, because clocks differ."""


@dataclass(frozen=True)
class Lead:
    """A time in which a node led.

    term: 0 if the system has none. seconds: how long it led; None for the last one. gap: how long nobody had led
    before; None if that is not known. why: what began the election. line: the one that tells of the new leader.
    """

    leader: Any
    term: int
    line: Line
    seconds: float | None
    gap: float | None
    why: str
    is_implied: bool = False
    """Whether ``line`` only implies the leader, which was elected at an unknown time before it."""
    end: Line | None = None
    """The line in which an implied leader stops leading."""


def leads(facts: Sequence[Fact]) -> list[Lead]:
    """All leaders that the logs tell of, in order."""
    ordered = sorted(facts, key=lambda one: one.line.time)
    places = [k for k, one in enumerate(ordered) if one.what is What.LEADS]
    sought = {(one.node, one.term): one for one in ordered if one.what is What.SEEKS}
    ends = {}
    """For each leader, the next line that tells of its end."""
    following: dict[Any, Fact] = {}
    for k in reversed(range(len(ordered))):
        if ordered[k].what is What.ENDS:
            following[ordered[k].node] = ordered[k]
        elif ordered[k].what is What.LEADS:
            ends[k] = following.get(ordered[k].node)
    found = []
    for before, place, after in zip([None, *places], places, [*places[1:], None], strict=False):
        fact = ordered[place]
        if fact.is_implied:
            stop = ends[place] if (ends[place] or fact).why != RESTARTED else None
            why = f"{IMPLIED}; it {stop.why}" if stop and stop.why else IMPLIED
            found.append(Lead(fact.node, fact.term, fact.line, None, None, why, True, stop.line if stop else None))
            continue
        end = _end(ordered, place, after)
        own = sought.get((fact.node, fact.term))
        own = own if own is not None and own.line.time <= fact.line.time else None
        gap, why = _beginning(ordered, before, place, own, None if before is None else ends[before])
        seconds = None if end is None or not fact.line.time else max(end - fact.line.time, 0)
        found.append(Lead(fact.node, fact.term, fact.line, seconds, gap, fact.why or why))
    return found


def _end(ordered: Sequence[Fact], place: int, after: int | None) -> float | None:
    """When a leader was the leader no more, as far as the logs tell.

    Its own word counts. If it died, it is when others began an election and did not give up.
    """
    seeking: set[Any] = set()
    since: float | None = None
    for one in ordered[place + 1 : after]:
        if one.what is What.ENDS and one.node == ordered[place].node:
            return one.line.time if since is None or one.why != RESTARTED else since
        if one.what is What.SEEKS:
            since = one.line.time if since is None else since
            seeking.add(one.node)
        elif one.what is What.GIVES_UP:
            seeking.discard(one.node)
            since = since if seeking else None
    return since if since is not None or after is None else ordered[after].line.time


def _beginning(
    ordered: Sequence[Fact], before: int | None, place: int, own: Fact | None, ends: Fact | None
) -> tuple[float | None, str]:
    """How long nobody had led before a leader, and why the election had begun.

    own: where the leader began to seek its term. ends: where the leader before tells of its end.
    """
    fact = ordered[place]
    sought = [one for one in ordered[0 if before is None else before + 1 : place] if one.what is What.SEEKS]
    own = own or next((one for one in reversed(sought) if one.node == fact.node), sought[-1] if sought else None)
    if before is None:
        starts = [one for one in ordered[:place] if one.what is What.STARTS]
        if starts:
            return fact.line.time - starts[0].line.time, (own.why if own else "") or "start"
        return None, (own.why or f"{own.node} had no leader") if own else ""
    end = _end(ordered, before, place)
    gap = None if end is None else max(fact.line.time - end, 0)
    if own is not None and own.why:
        return gap, own.why
    old = ordered[before]
    if ends is not None and ends.why == RESTARTED and ends.line.time > fact.line.time:
        return gap, f"{old.node} was down, until {ends.line.clock[:8]}"
    if ends is not None and ends.why and ends.line.time <= fact.line.time:
        return gap, f"{old.node} {ends.why}"
    return gap, f"{own.node if own else fact.node} heard nothing from {old.node}"


def hearsay(evidence: Evidence, facts: Sequence[Fact]) -> list[Fact]:
    """The leaders that only their followers tell of, each with the first line that names it."""
    known = {one.term for one in facts if one.what is What.LEADS}
    named = [one for acts in evidence.acts.values() for one in acts if one.does is Does.FOLLOW and one.other]
    first: dict[int, Fact] = {}
    for one in sorted(named, key=lambda one: one.line.time):
        if one.term is not None and one.term not in known:
            first.setdefault(one.term, Fact(What.LEADS, one.other, one.line, one.term, HEARSAY))
    return list(first.values())


def implied(evidence: Evidence, facts: Sequence[Fact]) -> list[Fact]:
    """Return the leaders whose election no line shows, and their ends, from the first line that implies each."""
    elected = [fact for fact in facts if fact.what is What.LEADS]
    first: dict[Any, Fact] = {}
    for fact in sorted(elected, key=lambda fact: fact.line.time):
        first.setdefault(fact.node, fact)
    acts = [
        (act.other or node, act)
        for node, own in evidence.acts.items()
        for act in own
        if act.does is Does.IMPLY and not (act.other == node and node in evidence.unsure)  # that name is a guess
    ]
    begins: dict[str, Fact] = {}
    ends: dict[str, Fact] = {}
    for leader, act in sorted(acts, key=lambda pair: pair[1].line.time):
        if (known := first.get(leader)) is not None:
            is_older = known.line.time <= act.line.time + (0 if act.why else LATE)
            if known.term <= act.term if known.term and act.term else is_older:
                continue
        if leader not in begins:
            # A member may learn late that a leader is gone, so the time of the line would misplace that leader.
            later = [fact.line.time for fact in elected if leader in evidence.acts or fact.term >= (act.term or inf)]
            time = min([act.line.time, *later])
            begins[leader] = Fact(What.LEADS, leader, replace(act.line, time=time), is_implied=True)
        if act.why:
            ends.setdefault(leader, Fact(What.ENDS, leader, act.line, why=act.why))
    return [*begins.values(), *ends.values()]


def told_by(trace: Trace, told: Sequence[Event | None], names: Names) -> Iterator[Fact]:
    """The same facts of a run of the model, for logs whose format tells none."""
    if not hasattr(type(trace.model), "is_leader"):
        return
    led = dict.fromkeys(names.nodes.values(), False)
    for (_, state), event in zip(pairwise(trace.states), told, strict=False):
        if event is None or not event.lines:
            continue
        node = names.nodes[event.node]
        leads_now = bool(trace.view(state, "is_leader", node))
        if leads_now != led[node]:
            led[node] = leads_now
            term = trace.view(state, "term_of", node) if hasattr(type(trace.model), "term_of") else 0
            yield Fact(What.LEADS if leads_now else What.ENDS, event.node, event.lines[-1], int(term or 0))
