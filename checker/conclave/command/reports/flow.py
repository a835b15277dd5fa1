"""The content of a sequence diagram, before layout: lanes, arrows, spans and partitions.

``message_flow`` reads a trace for both renderers, ``sequence/svg.py`` and ``sequence/text.py``. Each party gets a lane,
and each message an arrow from its send to its end. Who leads, is down, is paused or is cut off comes from asking the
model's own methods, such as ``is_leader`` and ``reaches``, in every state; consecutive states with the same answer form
a span. A model that lacks such a method just has no such spans. Positions are numbers of steps and states, never
pixels.
"""

import textwrap
from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, replace
from functools import cached_property
from itertools import combinations, groupby, permutations
from math import inf

from conclave.base.extras import extra
from conclave.command.reports.run_words import lane_name
from conclave.command.reports.value_columns import value_columns
from conclave.explaining.node_versions import release_of
from conclave.explaining.time_axis import TimeAxis
from conclave.explaining.why.arrows import Arrow, MessageOutcome, arrows_of
from conclave.language.data.types import Plain
from conclave.language.model import Model, RuleAction, State
from conclave.language.partitions import Partitions
from conclave.language.rules import RuleKind
from conclave.language.timeouts.expansion import slow_link
from conclave.language.timeouts.suspend_parameters import suspends_of
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.interpreter.parties import is_party_of, is_same_party, node_type, parties
from conclave.semantics.traces.absolute_counters import with_absolute_counters
from conclave.semantics.traces.trace import Trace, TraceStep
from conclave.semantics.traces.trace_text import node_name, short_node_name

MAX_LANES_WITH_IDLE = 16
"""With more parties than this, idle parties get no lane."""
LONG_RUN = 1000
"""In steps. A page spends less on each step of a longer run, as that of a log may be."""
_MIN_LINE_WIDTH = 12
_MAX_UNBROKEN = 14
"""The sides of five nodes fit on one line."""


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
    refuted: the name of the property to which the run is a counterexample, if any.
    """

    trace: Trace
    lanes: tuple[Plain | None, ...]
    arrows: tuple[Arrow, ...]
    leading: tuple[LaneSpan, ...]
    down: tuple[LaneSpan, ...]
    paused: tuple[LaneSpan, ...]
    refuted: str = ""

    @cached_property
    def decisive(self) -> frozenset[int]:
        """The steps that change a variable on which the verdict depends, in a model of rules."""
        from conclave.explaining.shrinking.deciding_lines import target_of
        from conclave.explaining.why.decisive_steps import decisive_steps

        model = self.trace.model
        if self.refuted:
            with extra("the choice of the steps that no fold hides"):
                return decisive_steps(self.trace, None if self.trace.fault else target_of(model, self.refuted))
        return frozenset()

    @cached_property
    def axis(self) -> TimeAxis:
        return TimeAxis(self.trace)

    @cached_property
    def values(self) -> dict[str, list[str]]:
        return value_columns(self.trace)

    @cached_property
    def partitions(self) -> tuple[PartitionSpan, ...]:
        return partition_spans(self.trace)

    @cached_property
    def releases(self) -> list[tuple[LaneSpan, str]]:
        """In a rolling upgrade, the intervals in which a node has one version, with its name."""
        spans = []
        for lane, party in enumerate(self.lanes):
            names = [release_of(self.trace.model, state, party) for state in self.trace.states]
            stretches = ((name, [*states]) for name, states in groupby(range(len(names)), names.__getitem__) if name)
            spans += [(LaneSpan(lane, states[0], states[-1]), name) for name, states in stretches]
        return spans

    def releases_at(self, position: int) -> dict[int, str]:
        """Return the version of each lane that has one, in a state."""
        return {span.lane: name for span, name in self.releases if span.first <= position <= span.last}

    @cached_property
    def arrow_numbers(self) -> dict[Arrow, int]:
        """The position of each arrow in ``arrows``; for equal ones, that of the first."""
        return {arrow: k for k, arrow in reversed(list(enumerate(self.arrows)))}

    @cached_property
    def arrows_by_start(self) -> dict[int, list[Arrow]]:
        return _grouped(self.arrows, lambda arrow: arrow.sent)

    @cached_property
    def arrows_by_end(self) -> dict[int | None, list[Arrow]]:
        return _grouped(self.arrows, lambda arrow: arrow.end)

    @cached_property
    def delayed(self) -> dict[int, Arrow]:
        """By the step of each stall, the oldest message on its link, if that is still in transit when the run ends."""
        delayed = {}
        for step in (step for step in self.trace if step.rule.function is slow_link):
            link = (timing_of(self.trace.model).stalled_by(step.rule), *(one.value for one in step.step.arguments))
            waiting = (one for one in self.arrows if one.sent < step.number and (one.end or inf) > step.number)
            on_link = (one for one in waiting if (one.message.network, one.message.source, one.message.target) == link)
            oldest = min(on_link, key=lambda one: one.sent, default=None)
            if oldest is not None and oldest.outcome is MessageOutcome.UNDERWAY:
                delayed[step.number] = oldest
        return delayed

    @cached_property
    def _leading_by_lane(self) -> dict[int, list[LaneSpan]]:
        return _grouped(self.leading, lambda span: span.lane)

    @cached_property
    def _down_by_lane(self) -> dict[int, list[LaneSpan]]:
        return _grouped(self.down, lambda span: span.lane)

    @cached_property
    def new_leaders(self) -> dict[int, list[int]]:
        """The lanes that begin to lead, by the number of the step."""
        by_step = _grouped(self.leading, lambda span: span.first)
        return {number: [span.lane for span in spans] for number, spans in by_step.items()}

    @cached_property
    def crashes(self) -> set[tuple[int, int]]:
        """The number of each step in which a party goes down, with its lane."""
        return {(span.first, span.lane) for span in self.down}

    @cached_property
    def lane_names(self) -> list[str]:
        return ["the system" if party is None else self.name(party) for party in self.lanes]

    @property
    def lane_headings(self) -> list[str]:
        trace = self.trace
        return ["the system" if party is None else lane_name(trace.model, party, trace.initial) for party in self.lanes]

    def name(self, party: Plain) -> str:
        return node_name(self.trace.model, party, self.trace.initial)

    def short_name(self, party: Plain) -> str:
        return short_node_name(self.trace.model, party, self.trace.initial)

    def lane_of(self, step: TraceStep) -> int | None:
        """Return the lane of a step, or None for a global step or a step of a link, which is drawn on its arrow."""
        has_lane = step.rule.action is RuleAction.METHOD and not self.is_global(step)
        return self.lane(step_subject(step)) if has_lane else None

    def is_global(self, step: TraceStep) -> bool:
        """Return whether a step concerns no party and so spans all lanes, like a clock tick or a partition."""
        if step.number in self.axis.ticks:
            return True
        return step.rule.action is RuleAction.METHOD and step_subject(step) is None and self.lanes != (None,)

    def lane(self, party: object) -> int:
        """Return the index of a party's lane, or raise ``LookupError``."""
        for k, owner in enumerate(self.lanes):
            if is_same_party(owner, party):
                return k
        raise LookupError(f"{party!r} has no lane")

    def rivalries(self, span: LaneSpan) -> list[tuple[int, int]]:
        """Return the intervals of a leadership in which another node leads in the same term."""
        others = (spans for lane, spans in self._leading_by_lane.items() if lane != span.lane)
        rivals = [
            one for spans in others for one in _overlapping(spans, span.first, span.last) if one.term == span.term
        ]
        rivals.sort(key=lambda rival: (rival.first, rival.last))
        return [(max(span.first, rival.first), min(span.last, rival.last)) for rival in rivals]

    def leadership(self, lane: int, position: int) -> LaneSpan | None:
        """Return the span in which a lane leads in a state, if it does."""
        return next(iter(_overlapping(self._leading_by_lane.get(lane, []), position, position)), None)

    def is_down(self, lane: int, position: int) -> bool:
        return bool(_overlapping(self._down_by_lane.get(lane, []), position, position))

    def is_suspended(self, lane: int, position: int) -> bool:
        trace = self.trace
        if not suspends_of(trace.model) or self.lanes[lane] is None:
            return False
        return query_view(trace, trace.states[position], "__is_suspended__", self.lanes[lane]) is True


def _grouped[Item, Key](items: Iterable[Item], key: Callable[[Item], Key]) -> dict[Key, list[Item]]:
    groups = defaultdict[Key, list[Item]](list)
    for item in items:
        groups[key(item)].append(item)
    return dict(groups)


def _overlapping(spans: list[LaneSpan], first: int, last: int) -> list[LaneSpan]:
    """Return the spans of one lane that have a state from ``first`` to ``last``."""
    start = bisect_left(spans, first, key=lambda span: span.last)
    return spans[start : bisect_right(spans, last, key=lambda span: span.first)]


def drop_idle_lanes(flow: MessageFlow) -> MessageFlow:
    """Remove the lanes that have no step, message or span."""
    busy = {span.lane for span in (*flow.leading, *flow.down, *flow.paused)}
    busy |= {lane for lane in map(flow.lane_of, flow.trace) if lane is not None}
    busy |= {flow.lane(end) for arrow in flow.arrows for end in (arrow.message.source, arrow.message.target)}

    new_index = {lane: k for k, lane in enumerate(sorted(busy) or range(len(flow.lanes)))}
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


def message_flow(trace: Trace, refuted: str = "") -> MessageFlow:
    """Build the flow of a trace. Counters are denormalized so that receives can be matched with sends by value."""
    trace = with_absolute_counters(trace)
    lanes = _lanes(trace)
    domain = node_type(trace.model)
    owners = {k: party for k, party in enumerate(lanes) if party is not None}
    nodes = {k: party for k, party in owners.items() if domain is None or is_party_of(domain, party)}

    def spans_where(view: str, value: bool) -> tuple[LaneSpan, ...]:
        return _spans(
            [{k: None for k in owners if query_view(trace, state, view, owners[k]) is value} for state in trace.states]
        )

    leading = _spans([_leader_terms(trace, state, nodes) for state in trace.states])
    down = spans_where("is_up", False)
    paused = spans_where("is_paused", True)
    return MessageFlow(trace, lanes, arrows_of(trace), leading=leading, down=down, paused=paused, refuted=refuted)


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
    short: the text for a narrow lane, if there is a shorter one.
    """

    text: str
    leads: bool = False
    is_wrong: bool = False
    short: str = ""


def final_statuses(flow: MessageFlow) -> Iterator[FinalStatus]:
    trace = flow.trace
    last = len(trace.states) - 1
    leaders = {span.lane for span in flow.leading if span.first <= last <= span.last}
    for k, party in enumerate(flow.lanes):
        is_node = party is not None and (not trace.nodes or any(is_same_party(party, node) for node in trace.nodes))
        followed = query_view(trace, trace.states[-1], "leader_of", party) if is_node else None

        if flow.is_down(k, last):
            yield FinalStatus("down")
        elif flow.is_suspended(k, last):
            yield FinalStatus("suspended")
        elif k in leaders:
            yield FinalStatus("leads", leads=True)
        elif followed is not None and any(is_same_party(followed, owner) for owner in flow.lanes):
            name = flow.short_name(followed)
            yield FinalStatus(f"follows {name}", is_wrong=flow.lane(followed) not in leaders, short=f"→ {name}")
        else:
            yield FinalStatus("")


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
        return trace.view(state, view, *arguments)
    except Exception:
        return None  # A broken view must not prevent the trace from being shown.


def live_leaders(model: Model, state: State) -> list[Plain]:
    view = Trace(model, state, ())
    return [node for node in view.nodes if _is_live_leader(view, state, node)]


def _is_live_leader(trace: Trace, state: State, node: Plain) -> bool:
    is_leader = query_view(trace, state, "is_leader", node) is True
    return is_leader and query_view(trace, state, "is_alive", node) is not False


def _leader_terms(trace: Trace, state: State, nodes: dict[int, Plain]) -> dict[int, int | None]:
    leaders = {lane: node for lane, node in nodes.items() if _is_live_leader(trace, state, node)}
    terms = {lane: query_view(trace, state, "term_of", node) for lane, node in leaders.items()}
    return {lane: term if isinstance(term, int) else None for lane, term in terms.items()}


def _spans(states: list[dict[int, int | None]]) -> tuple[LaneSpan, ...]:
    spans: list[LaneSpan] = []
    open_spans: dict[int, tuple[int, int | None]] = {}

    # The empty state at the end closes the spans that are still open.
    for number, terms in enumerate([*states, {}]):
        for lane, (first, term) in list(open_spans.items()):
            if lane not in terms or terms[lane] != term:
                spans.append(LaneSpan(lane, first, number - 1, term))
                del open_spans[lane]
        for lane, term in terms.items():
            open_spans.setdefault(lane, (number, term))
    return tuple(sorted(spans, key=lambda span: span.first))


@dataclass(frozen=True)
class PartitionSpan:
    """A loss of connectivity that is constant from state ``first`` to state ``last``, inclusive.

    label: ``0 | 1, 2`` for a partition, ``0–2`` for a link that is down in both directions, ``0→2`` for one direction.
    """

    label: str
    first: int
    last: int


def partition_spans(trace: Trace) -> tuple[PartitionSpan, ...]:
    """Return the spans in order, or none if the model does not define ``reaches``."""
    if not hasattr(type(trace.model), "reaches"):
        return ()
    labels = [_connectivity_label(trace, state) for state in trace.states]
    stretches = ((label, list(numbers)) for label, numbers in groupby(range(len(labels)), labels.__getitem__) if label)
    return tuple(PartitionSpan(label, numbers[0], numbers[-1]) for label, numbers in stretches)


def wrap_partition_labels(
    spans: tuple[PartitionSpan, ...], max_width: int, lines_per_state: int = 1
) -> dict[PartitionSpan, list[str]]:
    """Wrap the labels as narrowly as possible, using at most ``lines_per_state`` lines for each state of a span."""
    narrowest: dict[PartitionSpan, list[str]] = {}
    for width in range(max_width, _MIN_LINE_WIDTH - 1, -1):
        wrapped = {span: _wrap_label(span.label, width, max_width) for span in spans}
        overflows = any(len(lines) > lines_per_state * (span.last - span.first + 1) for span, lines in wrapped.items())
        if narrowest and overflows:
            break
        narrowest = wrapped
    return narrowest


def _wrap_label(label: str, width: int, max_width: int) -> list[str]:
    """Break a partition between its sides, since half of a side would read as a whole one."""
    sides = label.replace(" | ", " |\n").split("\n")
    if len(sides) != 2:
        return textwrap.wrap(label, width, break_long_words=False)
    if len(label) <= max(width, _MAX_UNBROKEN):
        return [label]
    return [line for side in sides for line in textwrap.wrap(side, max_width, break_long_words=False)]


def partition_variables(model: Model) -> frozenset[str]:
    """Return the variables whose information the partition labels already show."""
    names = ("broken", "broken_for_good", "cut_for_good", "party_is_cut")
    return frozenset(names) if isinstance(model, Partitions) else frozenset()


def _connectivity_label(trace: Trace, state: State) -> str:
    processes = (*trace.nodes, *(trace.model.party_type or ()))
    pairs = permutations(processes, 2)
    unreachable = {(i, j) for i, j in pairs if query_view(trace, state, "reaches", i, j) is False}
    has_parties = any(end not in trace.nodes for pair in unreachable for end in pair)
    nodes = processes if has_parties else trace.nodes
    if not unreachable:
        return ""

    names = {node: short_node_name(trace.model, node, state) for node in nodes}
    groups = dict.fromkeys(tuple(j for j in nodes if (i, j) not in unreachable) for i in nodes)
    if sum(map(len, groups)) == len(nodes):  # no two overlap, so this is a partition
        return " | ".join(", ".join(names[node] for node in group) for group in groups)

    links = []
    for i, j in combinations(nodes, 2):
        if (i, j) in unreachable:
            links.append(f"{names[i]}{'–' if (j, i) in unreachable else '→'}{names[j]}")
        elif (j, i) in unreachable:
            links.append(f"{names[j]}→{names[i]}")
    return ", ".join(links)
