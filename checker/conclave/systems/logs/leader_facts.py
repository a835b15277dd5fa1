"""Facts for the table of leaders that no parser yields: they follow from acts, or from a run of the model."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from math import inf
from typing import Any

from conclave.semantics.traces.trace import Trace
from conclave.systems.logs.acts import Act, ActKind, Evidence
from conclave.systems.logs.event import Event, Fact, FactKind, Logs
from conclave.systems.logs.value_matching import NodeNames

CLOCK_SKEW_SECONDS = 2.0
"""How far a line that names a leader may precede that leader's own line."""


_ENDS_CANDIDACY = (ActKind.QUIT, ActKind.FAIL, ActKind.FOLLOW, ActKind.WIN, ActKind.START)
_NOT_BY_LEADER = (ActKind.STAND, ActKind.YIELD)


def facts_from_lines(logs: Logs) -> list[Fact]:
    """Return the facts of the parsers, and those that follow from the acts."""
    evidence = logs.evidence or Evidence()
    facts = [*logs.facts, *_leaders_named_by_followers(evidence, logs.facts)]
    return [*_implied_leaders(evidence, facts, logs.possible_owners), *facts, *_own_roles(evidence)]


def _own_roles(evidence: Evidence) -> Iterator[Fact]:
    for node, act in evidence.all_acts:
        acts_as_leader = act.kind is ActKind.IMPLY and act.other in (None, node) and not act.why
        if acts_as_leader or act.kind is ActKind.HOLD:
            yield Fact(FactKind.HOLDS, node, act.line)
        elif act.kind in _ENDS_CANDIDACY and not act.is_pre_vote:
            yield Fact(FactKind.LOSES, node, act.line)
        if evidence.has_votes and (act.kind in _NOT_BY_LEADER or (act.kind is ActKind.FOLLOW and act.other != node)):
            yield Fact(FactKind.YIELDS, node, act.line)


def _leaders_named_by_followers(evidence: Evidence, facts: Sequence[Fact]) -> list[Fact]:
    """Return the leaders that only followers mention, each with the first line that names it."""
    known = {fact.term for fact in facts if fact.kind is FactKind.LEADS}
    named = [act for _, act in evidence.all_acts if act.kind is ActKind.FOLLOW and act.other]
    first: dict[int, Fact] = {}
    for act in sorted(named, key=lambda act: act.line.time):
        if act.term is not None and act.term not in known:
            fact = Fact(FactKind.LEADS, act.other, act.line, act.term, is_late=True, is_hearsay=True)
            first.setdefault(act.term, fact)
    return list(first.values())


def _implied_leaders(evidence: Evidence, facts: Sequence[Fact], owners: Mapping[str, Sequence[str]]) -> list[Fact]:
    """Return the leaders whose election no line shows, and their ends, from the first line that implies each."""
    elected = [fact for fact in facts if fact.kind is FactKind.LEADS]
    first: dict[Any, Fact] = {}
    for fact in sorted(elected, key=lambda fact: fact.line.time):
        first.setdefault(fact.node, fact)
    acts = [(act.other or node, act) for node, act in evidence.all_acts if act.kind is ActKind.IMPLY]

    begins: dict[str, Fact] = {}
    ends: dict[str, Fact] = {}
    for leader, act in sorted(acts, key=lambda pair: pair[1].line.time):
        names = (leader, *owners.get(leader, ()))
        if any(_is_explained_by(act, first[name]) for name in names if name in first):
            continue
        if leader not in begins:
            # A member may learn late that a leader is gone, so the time of the line would misplace that leader.
            later = [fact.line.time for fact in elected if leader in evidence.acts or fact.term >= (act.term or inf)]
            time = min([act.line.time, *later])
            line = replace(act.line, time=time)
            begins[leader] = Fact(FactKind.LEADS, leader, line, is_implied=True, latest_term=act.term or 0)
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
    for before, state, event in zip(trace.states, trace.states[1:], events, strict=False):
        if event is None or not event.lines:
            continue

        node = names.nodes[event.node]
        is_leader = bool(trace.view(state, "is_leader", node))
        if is_leader != was_leader[node]:
            was_leader[node] = is_leader
            term = trace.view(state, "term_of", node) if hasattr(type(trace.model), "term_of") else 0
            kind = FactKind.LEADS if is_leader else FactKind.ENDS
            is_late = bool(trace.view(before, "is_leader", node)) == is_leader or bool(event.given)
            yield Fact(kind, event.node, event.lines[-1], int(term or 0), is_late=is_late)
