"""The table of leaders: who led when, how long there was no leader, and why each election began.

The input is a list of facts, such as that a node seeks the leadership, leads, or stops leading. Most come from the
parser of a format; the functions at the end derive more from acts, or from a run of the model. ``leader_periods`` sorts
the facts by time, and makes a period of each election. A leader that crashes logs nothing, so its period ends when the
next election begins. The table trusts the clocks of all members, and no verdict uses it.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from math import inf
from typing import Any

from conclave.semantics.traces.trace import Trace
from conclave.systems.logs.acts import Act, ActKind, Evidence
from conclave.systems.logs.event import RESTARTED, Event, Fact, FactKind
from conclave.systems.logs.log_line import Line
from conclave.systems.logs.value_matching import NodeNames

HEARSAY = "only a follower names this leader"
IMPLIED = "no line shows its election"

CLOCK_SKEW_SECONDS = 2.0
"""How far a line that names a leader may precede that leader's own line."""


@dataclass(frozen=True)
class LeaderPeriod:
    """A period in which one node was the leader.

    term: 0 if the system has no terms.
    line: the line that shows the new leader.
    seconds: the duration; None for the last period.
    gap: the preceding time without a leader; None if unknown.
    why: the cause of the election.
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


def _ends_of_leadership(ordered: Sequence[Fact]) -> dict[int, Fact | None]:
    """Return for the index of each election the next fact that ends that node's leadership."""
    ends = {}
    following: dict[Any, Fact] = {}
    for k in reversed(range(len(ordered))):
        if ordered[k].kind is FactKind.ENDS:
            following[ordered[k].node] = ordered[k]
        elif ordered[k].kind is FactKind.LEADS:
            ends[k] = following.get(ordered[k].node)
    return ends


def _implied_period(fact: Fact, stop: Fact | None) -> LeaderPeriod:
    if stop and stop.why == RESTARTED:
        stop = None  # a restart does not show when the node went down

    why = f"{IMPLIED}; it {stop.why}" if stop and stop.why else IMPLIED
    end = stop.line if stop else None
    return LeaderPeriod(fact.node, fact.term, fact.line, seconds=None, gap=None, why=why, is_implied=True, end=end)


def leader_periods(facts: Sequence[Fact]) -> list[LeaderPeriod]:
    ordered = sorted(facts, key=lambda fact: fact.line.time)
    elections = [k for k, fact in enumerate(ordered) if fact.kind is FactKind.LEADS]
    candidacies = {(fact.node, fact.term): fact for fact in ordered if fact.kind is FactKind.SEEKS}
    ends = _ends_of_leadership(ordered)

    periods = []
    for before, index, after in zip([None, *elections], elections, [*elections[1:], None], strict=False):
        fact = ordered[index]
        if fact.is_implied:
            periods.append(_implied_period(fact, ends[index]))
            continue

        candidacy = candidacies.get((fact.node, fact.term))
        if candidacy is not None and candidacy.line.time > fact.line.time:
            candidacy = None  # it belongs to a later election
        previous_end = None if before is None else ends[before]
        gap, why = _gap_and_cause(ordered, before, index, candidacy=candidacy, previous_end=previous_end)

        end = _end_time(ordered, index, after)
        seconds = None
        if end is not None and fact.line.time:
            seconds = max(end - fact.line.time, 0)
        periods.append(LeaderPeriod(fact.node, fact.term, fact.line, seconds=seconds, gap=gap, why=fact.why or why))
    return periods


def _end_time(ordered: Sequence[Fact], index: int, after: int | None) -> float | None:
    """Return when the leadership at ``index`` ended, if known.

    The leader's own line decides. If it crashed, the end is the start of the first election that was not abandoned.
    """
    seeking: set[Any] = set()
    since: float | None = None
    for fact in ordered[index + 1 : after]:
        if fact.kind is FactKind.ENDS and fact.node == ordered[index].node:
            has_crashed = fact.why == RESTARTED
            return since if has_crashed and since is not None else fact.line.time

        if fact.kind is FactKind.SEEKS:
            if since is None:
                since = fact.line.time
            seeking.add(fact.node)
        elif fact.kind is FactKind.GIVES_UP:
            seeking.discard(fact.node)
            if not seeking:
                since = None

    if since is None and after is not None:
        return ordered[after].line.time
    return since


def _gap_and_cause(
    ordered: Sequence[Fact], before: int | None, index: int, candidacy: Fact | None, previous_end: Fact | None
) -> tuple[float | None, str]:
    """Return the leaderless time before the election at ``index``, and the cause of that election.

    ``candidacy`` starts the winner's campaign; ``previous_end`` ends the previous leadership.
    """
    fact = ordered[index]
    start = 0 if before is None else before + 1
    candidacies = [f for f in ordered[start:index] if f.kind is FactKind.SEEKS]
    fallback = candidacies[-1] if candidacies else None
    candidacy = candidacy or next((f for f in reversed(candidacies) if f.node == fact.node), fallback)

    if before is None:
        starts = [earlier for earlier in ordered[:index] if earlier.kind is FactKind.STARTS]
        cause = candidacy.why if candidacy else ""
        if starts:
            return fact.line.time - starts[0].line.time, cause or "start"
        if candidacy:
            return None, cause or f"{candidacy.node} had no leader"
        return None, ""

    end = _end_time(ordered, before, index)
    gap = None if end is None else max(fact.line.time - end, 0)
    if candidacy is not None and candidacy.why:
        return gap, candidacy.why

    old = ordered[before]
    if previous_end is not None and previous_end.why == RESTARTED and previous_end.line.time > fact.line.time:
        return gap, f"{old.node} was down, until {previous_end.line.clock[:8]}"
    if previous_end is not None and previous_end.why and previous_end.line.time <= fact.line.time:
        return gap, f"{old.node} {previous_end.why}"
    candidate = candidacy.node if candidacy else fact.node
    if candidate == old.node:  # no line says why it has stopped leading, or that it has
        return gap if candidacy or not old.is_implied else None, ""
    return gap, f"{candidate} heard nothing from {old.node}"


def leaders_named_by_followers(evidence: Evidence, facts: Sequence[Fact]) -> list[Fact]:
    """Return the leaders that only followers mention, each with the first line that names it."""
    known = {fact.term for fact in facts if fact.kind is FactKind.LEADS}
    named = [act for _, act in evidence.all_acts if act.kind is ActKind.FOLLOW and act.other]
    first: dict[int, Fact] = {}
    for act in sorted(named, key=lambda act: act.line.time):
        if act.term is not None and act.term not in known:
            first.setdefault(act.term, Fact(FactKind.LEADS, act.other, act.line, act.term, HEARSAY))
    return list(first.values())


def implied_leaders(evidence: Evidence, facts: Sequence[Fact]) -> list[Fact]:
    """Return the leaders whose election no line shows, and their ends, from the first line that implies each."""
    elected = [fact for fact in facts if fact.kind is FactKind.LEADS]
    first: dict[Any, Fact] = {}
    for fact in sorted(elected, key=lambda fact: fact.line.time):
        first.setdefault(fact.node, fact)
    acts = [
        (act.other or node, act)
        for node, act in evidence.all_acts
        if act.kind is ActKind.IMPLY and not (act.other == node and node in evidence.ambiguous)  # that name is a guess
    ]

    begins: dict[str, Fact] = {}
    ends: dict[str, Fact] = {}
    for leader, act in sorted(acts, key=lambda pair: pair[1].line.time):
        known = first.get(leader)
        if known is not None and _is_explained_by(act, known):
            continue
        if leader not in begins:
            # A member may learn late that a leader is gone, so the time of the line would misplace that leader.
            later = [fact.line.time for fact in elected if leader in evidence.acts or fact.term >= (act.term or inf)]
            time = min([act.line.time, *later])
            begins[leader] = Fact(FactKind.LEADS, leader, replace(act.line, time=time), is_implied=True)
        if act.why:
            ends.setdefault(leader, Fact(FactKind.ENDS, leader, act.line, why=act.why))

    return [*begins.values(), *ends.values()]


def _is_explained_by(act: Act, election: Fact) -> bool:
    """Return whether ``election`` precedes the act. Terms decide if both have one, since clocks may be skewed."""
    if election.term and act.term:
        return election.term <= act.term
    skew = 0 if act.why else CLOCK_SKEW_SECONDS
    return election.line.time <= act.line.time + skew


def facts_from_trace(trace: Trace, events: Sequence[Event | None], names: NodeNames) -> Iterator[Fact]:
    """Derive leadership facts from a run of the model, for formats that yield none."""
    if not hasattr(type(trace.model), "is_leader"):
        return

    was_leader = dict.fromkeys(names.nodes.values(), False)
    for state, event in zip(trace.states[1:], events, strict=False):
        if event is None or not event.lines:
            continue

        node = names.nodes[event.node]
        is_leader = bool(trace.view(state, "is_leader", node))
        if is_leader != was_leader[node]:
            was_leader[node] = is_leader
            term = trace.view(state, "term_of", node) if hasattr(type(trace.model), "term_of") else 0
            yield Fact(FactKind.LEADS if is_leader else FactKind.ENDS, event.node, event.lines[-1], int(term or 0))
