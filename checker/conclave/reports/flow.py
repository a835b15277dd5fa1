"""The message flow of a trace: the lanes, arrows and spans of its sequence diagram, before layout."""

from __future__ import annotations

from dataclasses import dataclass, replace

from conclave.language.model import RuleAction, State
from conclave.language.rules import RuleKind
from conclave.language.types import Plain
from conclave.runs.absolute_counters import with_absolute_counters
from conclave.runs.arrows import Arrow, MessageOutcome, arrows_of
from conclave.runs.parties import is_party_of, is_same_party, node_type, parties
from conclave.runs.trace import Trace, TraceStep
from conclave.runs.trace_text import short_node_name

MAX_LANES_WITH_IDLE = 16
"""With more parties than this, idle parties get no lane."""


@dataclass(frozen=True)
class LaneSpan:
    """An interval of a lane, from state ``first`` to state ``last``, inclusive."""

    lane: int
    first: int
    last: int
    term: int | None = None
    """The leader's term, for a leadership span in a model with terms."""


@dataclass(frozen=True)
class MessageFlow:
    """The content of a sequence diagram.

    lanes: the parties in order, or ``(None,)`` for a model without parties.
    leading: the intervals in which a live node is leader.
    down, paused: the intervals in which a party is crashed or paused.
    """

    trace: Trace
    lanes: tuple[Plain | None, ...]
    arrows: tuple[Arrow, ...]
    leading: tuple[LaneSpan, ...]
    down: tuple[LaneSpan, ...]
    paused: tuple[LaneSpan, ...]

    def lane_of(self, step: TraceStep) -> int | None:
        """Return the lane of a step, or None for a global step or a step of a link, which is drawn on its arrow."""
        has_lane = step.rule.action is RuleAction.METHOD and not self.is_global(step)
        return self.lane(step_subject(step)) if has_lane else None

    def is_global(self, step: TraceStep) -> bool:
        """Return whether a step concerns no party and so spans all lanes, like a clock tick or a partition."""
        return step.rule.action is RuleAction.METHOD and step_subject(step) is None and self.lanes != (None,)

    def lane(self, party: object) -> int:
        """Return the index of a party's lane, or raise ``LookupError``."""
        for k, owner in enumerate(self.lanes):
            if is_same_party(owner, party):
                return k
        raise LookupError(f"{party!r} has no lane")

    def is_down(self, lane: int, position: int) -> bool:
        return any(span.lane == lane and span.first <= position <= span.last for span in self.down)


def drop_idle_lanes(flow: MessageFlow) -> MessageFlow:
    """Remove the lanes that have no step, message or span."""
    busy = {span.lane for span in (*flow.leading, *flow.down, *flow.paused)}
    busy |= {lane for lane in map(flow.lane_of, flow.trace) if lane is not None}
    busy |= {flow.lane(end) for arrow in flow.arrows for end in (arrow.message.source, arrow.message.target)}
    if not busy:
        return flow
    new_index = {lane: k for k, lane in enumerate(sorted(busy))}
    leading, down, paused = (
        tuple(replace(span, lane=new_index[span.lane]) for span in spans)
        for spans in (flow.leading, flow.down, flow.paused)
    )
    return replace(flow, lanes=tuple(flow.lanes[lane] for lane in new_index), leading=leading, down=down, paused=paused)


def step_subject(step: TraceStep) -> Plain | None:
    """Return the party that takes the step or that the step acts on, if any."""
    if step.actor is None and step.rule.subject is not None:
        return step.step.arguments[step.rule.subject].value
    return step.actor


def message_flow(trace: Trace) -> MessageFlow:
    """Build the flow of a trace. Counters are denormalized so that receives can be matched with sends by value."""
    trace = with_absolute_counters(trace)
    lanes = _lanes(trace)
    domain = node_type(trace.model)
    owners = {k: party for k, party in enumerate(lanes) if party is not None}
    nodes = {k: party for k, party in owners.items() if domain is None or is_party_of(domain, party)}
    leading = [_leader_terms(trace, state, nodes) for state in trace.states]
    down = [_lanes_where(trace, state, owners, "is_up", False) for state in trace.states]
    paused = [_lanes_where(trace, state, owners, "is_paused", True) for state in trace.states]
    return MessageFlow(trace, lanes, arrows_of(trace), _spans(leading), _spans(down), _spans(paused))


def _lanes_where(trace: Trace, state: State, owners: dict[int, Plain], view: str, value: bool) -> dict[int, int | None]:
    """Return the lanes for whose party the model's ``view`` returns ``value``."""
    return {lane: None for lane, party in owners.items() if query_view(trace, state, view, party) is value}


def _lanes(trace: Trace) -> tuple[Plain | None, ...]:
    candidates = parties(trace.model)
    if len(candidates) > MAX_LANES_WITH_IDLE:
        messages = [message for step in trace for message in (*step.sent, *filter(None, [step.received]))]
        busy = [end for message in messages for end in (message.source, message.target)]
        busy += [step_subject(step) for step in trace]
        candidates = tuple(party for party in candidates if any(is_same_party(party, listed) for listed in busy))
    lanes = list(candidates)
    for step in trace:  # A rule may name a party that is in neither ``Node`` nor any network.
        party = step_subject(step) if step.rule.action is RuleAction.METHOD else None
        if party is not None and not any(is_same_party(party, listed) for listed in lanes):
            lanes.append(party)
    return tuple(lanes) or (None,)


@dataclass(frozen=True)
class FinalStatus:
    """A node's status at the end of a trace: leader, down, or follower.

    is_wrong: whether the node follows one that is down or not a leader.
    """

    text: str
    leads: bool = False
    is_wrong: bool = False


def final_statuses(flow: MessageFlow) -> list[FinalStatus]:
    trace = flow.trace
    last = len(trace.states) - 1
    leaders = {span.lane for span in flow.leading if span.first <= last <= span.last}
    statuses = []
    for k, party in enumerate(flow.lanes):
        if party is None:
            statuses.append(FinalStatus(""))
        elif flow.is_down(k, last):
            statuses.append(FinalStatus("down"))
        elif k in leaders:
            statuses.append(FinalStatus("leads", leads=True))
        elif trace.nodes and not any(is_same_party(party, node) for node in trace.nodes):
            statuses.append(FinalStatus(""))
        else:
            followed = query_view(trace, trace.states[-1], "leader_of", party)
            if followed is None or not any(is_same_party(followed, owner) for owner in flow.lanes):
                statuses.append(FinalStatus(""))
            else:
                name = short_node_name(trace.model, followed)
                statuses.append(FinalStatus(f"follows {name}", is_wrong=flow.lane(followed) not in leaders))
    return statuses


def idle_steps(flow: MessageFlow) -> frozenset[int]:
    """Return the numbers of the steps that change and send nothing, excluding faults and the last step."""
    dropping = {arrow.end for arrow in flow.arrows if arrow.outcome is MessageOutcome.DROPPED}
    return frozenset(
        step.number
        for step in flow.trace.steps[:-1]
        if step.rule.kind is not RuleKind.FAULT and not step.changes and not step.sent and step.number not in dropping
    )


def query_view(trace: Trace, state: State, view: str, *arguments: Plain) -> object:
    """Evaluate a method of the model in a state. Return None if the method is missing or raises."""
    try:
        value: object = trace.view(state, view, *arguments)
    except Exception:
        return None  # A broken view must not prevent the trace from being shown.
    return value


def is_live_leader(trace: Trace, state: State, node: Plain) -> bool:
    is_leader = query_view(trace, state, "is_leader", node) is True
    return is_leader and query_view(trace, state, "is_alive", node) is not False


def _leader_terms(trace: Trace, state: State, nodes: dict[int, Plain]) -> dict[int, int | None]:
    """Map the lane of each live leader to its term."""
    terms: dict[int, int | None] = {}
    for lane, node in nodes.items():
        if is_live_leader(trace, state, node):
            term = query_view(trace, state, "term_of", node)
            terms[lane] = term if isinstance(term, int) else None
    return terms


def _spans(states: list[dict[int, int | None]]) -> tuple[LaneSpan, ...]:
    spans: list[LaneSpan] = []
    open_spans: dict[int, tuple[int, int | None]] = {}
    for number, terms in enumerate([*states, {}]):
        for lane, (first, term) in list(open_spans.items()):
            if lane not in terms or terms[lane] != term:
                spans.append(LaneSpan(lane, first, number - 1, term))
                del open_spans[lane]
        for lane, term in terms.items():
            open_spans.setdefault(lane, (number, term))
    return tuple(sorted(spans, key=lambda span: span.first))
