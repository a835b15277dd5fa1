"""Attributes a violation to faults, broken links or message reordering.

``FaultEvents`` puts what befalls nodes and messages into words. ``BlameAnalysis`` makes hypotheses of these: each is a
clause, with the changes to the run that must prevent the violation if the clause is a cause. A fault has several, and
the most specific one that ``counterfactual.py`` confirms is reported. Start with ``BlameAnalysis.explanations``.
"""

import re
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import cache
from itertools import combinations, islice, product
from operator import attrgetter
from typing import NamedTuple

from conclave.base.deadline import GaveUp
from conclave.engines.counterexamples.wording import describe_parties
from conclave.explaining.why.arrows import Arrow, MessageOutcome
from conclave.explaining.why.causality import CausalGraph, link_of
from conclave.explaining.why.counterfactual import Counterfactual, Intervention
from conclave.hints.recording.cells import StatePath, value_at
from conclave.language.classes.bound_rules import Expiry
from conclave.language.data.data_types import ClassType, UnionType
from conclave.language.data.types import MapType, Plain, Type
from conclave.language.faults.partial_sends import unsent
from conclave.language.faults.upgrades import Upgrades
from conclave.language.model import RuleAction, State
from conclave.language.network import Order
from conclave.language.rules import Pace
from conclave.language.timeouts.expansion import slow_link
from conclave.language.timeouts.suspend_parameters import suspends_of
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import has_fine_ticks
from conclave.semantics.interpreter.interpreter import Message
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.traces.narrator import Narrator
from conclave.semantics.traces.trace import Trace, TraceStep
from conclave.semantics.traces.trace_text import (
    describe_failed_links,
    doc_summary,
    format_content,
    join_with_and,
    node_name,
    printable,
)

_FROM_THE_START = "from the start"
MAX_INITIAL_STATES = 2000
"""Number of alternative initial states to try."""

MAX_JOINT_FAULTS = 4
"""Number of faults that may be blamed jointly if no single fault is a cause."""

MAX_MESSAGES = 4
"""Number of lost messages, or of links with some, to test one by one."""


class FaultEvents:
    """Queries and English descriptions of the faults in one trace. Steps are identified by number."""

    def __init__(self, trace: Trace) -> None:
        self.trace = trace
        self.model = trace.model
        self.graph = CausalGraph(trace)
        self.arrows = self.graph.arrows
        self.wording = Narrator.of(trace.model).step_wording(trace)

    def query(self, state: State | None, view: str, *arguments: Plain) -> object:
        """Evaluate a method of the model in a state. Return None if the method is missing or raises."""
        try:
            return None if state is None else self.trace.view(state, view, *arguments)
        except GaveUp:
            raise
        except Exception:
            return None  # A broken view only costs an explanation.

    def name(self, party: Plain) -> str:
        return node_name(self.model, party, self.trace.initial)

    def resolve_path(self, cell: StatePath) -> tuple[str, Type]:
        """Return the name of a location, such as ``voted_for[1]``, and its type."""
        name, value_type = list(self.model.variables.items())[cell[0]]
        for index in cell[1:]:
            assert isinstance(value_type, MapType)
            name = f"{name}[{value_type.domain.show(value_type.keys[index])}]"
            value_type = value_type.element_type
        return printable(name), value_type

    def describe_value(self, state: State, cell: StatePath, verb: str) -> str:
        """Return text such as ``voted_for[1] becomes none``."""
        name, value_type = self.resolve_path(cell)
        value = value_type.show(value_at(state, cell))
        return printable(f"{name} {verb} {'empty' if value in ('<>', '{}') else value}")

    # Messages.

    def describe_content(self, message: Message) -> str:
        """Return text such as ``VOTE (term=1)``, or ``the message 3`` if the message has no name."""
        if message.content is None:
            return "the message"

        text = format_content(self.model, message)
        is_class = isinstance(self.model.networks[message.network].carries, ClassType | UnionType)
        if is_class or Traits.of(self.model).holds_objects:  # The text is the repr of a Python object.
            return text if text[:1].isalpha() else f"the message {text}"

        kind, _, rest = text.partition(", ")
        is_unnamed = "=" in kind or kind.lstrip("-").isdigit() or kind in ("True", "False")
        if is_unnamed:
            return f"the message ({text})" if rest else f"the message {text}"
        return f"{kind} ({rest})" if rest else kind

    def describe_receipt(self, message: Message) -> str:
        return f"{self.describe_content(message)} from {self.name(message.source)}"

    def describe_message(self, message: Message) -> str:
        return f"{self.describe_receipt(message)} to {self.name(message.target)}"

    def describe_loss(self, arrow: Arrow) -> str:
        assert arrow.end is not None
        source = arrow.message.source
        target = arrow.message.target
        state = self.trace.states[min(arrow.end, len(self.trace.states) - 1)]

        if self.trace.steps[arrow.end - 1].rule.function is unsent:
            return f"{self.describe_message(arrow.message)} never leaves, as {self.name(source)} crashes while sending"

        cause = ""
        if target is not None and self.crashed_or_restarted(self.trace.steps[arrow.end - 1]) == target:
            cause = f", when {self.name(target)} goes down"
        elif self.is_down(state, target):
            cause = f", as {self.describe_downtime(target, arrow.end)}"
        elif self.is_unreachable(state, source, target):
            cause = f", as {self.describe_partition(source, target, arrow.end)}"

        return f"{self.describe_message(arrow.message)} is lost {self.wording.during(arrow.end)}{cause}"

    def leads(self, state: State | None, node: Plain) -> bool:
        return self.query(state, "is_leader", node) is True and self.query(state, "is_alive", node) is not False

    def lost_by(self, fault: TraceStep) -> list[Arrow]:
        """Return the messages that a crash or a partition loses."""
        end = len(self.trace) + 1

        def is_cut(state: State | None, ends: tuple[Plain, ...]) -> bool:
            return self.is_down(state, ends[1]) or self.is_unreachable(state, *ends)

        @cache
        def cut_until(*ends: Plain) -> int:
            """Return the number of the first step after which the fault does not cut a link."""
            later = () if is_cut(fault.before, ends) else self.trace[fault.number - 1 :]
            return next((step.number for step in later if not is_cut(step.state, ends)), end if later else 0)

        gone = (arrow for arrow in self.arrows if arrow.outcome in (MessageOutcome.DROPPED, MessageOutcome.VANISHED))
        return [a for a in gone if fault.number <= (a.end or 0) < cut_until(a.message.source, a.message.target)]

    def describe_losses(self, arrows: Sequence[Arrow]) -> str:
        """Say that some messages of one link are lost."""
        first = arrows[0].message
        if len(arrows) == 1:
            return f"{self.describe_message(first)} is lost"
        return f"{len(arrows)} messages from {self.name(first.source)} to {self.name(first.target)} are lost"

    def describe_reordering(self, arrow: Arrow) -> str:
        """Describe that a message is duplicated or overtakes another, or return "" if neither is the case."""
        if arrow.duplicated_at is not None:
            return f"{self.describe_message(arrow.message)} is duplicated {self.wording.during(arrow.duplicated_at)}"
        earlier = self.overtaken(arrow)
        if earlier is None:
            return ""
        return f"{self.describe_message(arrow.message)} overtakes {self.describe_content(earlier.message)}"

    def overtaken(self, arrow: Arrow) -> Arrow | None:
        """Return an earlier message on the same link that has not arrived when this one does."""
        if arrow.end is None or arrow.outcome is not MessageOutcome.RECEIVED:
            return None
        links = self.model.networks[arrow.message.network]
        if links.is_monotonic or (links.order is Order.FIFO and links.duplicates == 0):
            return None

        link = attrgetter("message.network", "message.source", "message.target")
        older = (a for a in self.arrows[: self.arrows.index(arrow)] if link(a) == link(arrow))
        return next((a for a in older if a.duplicated_at is None and (a.end is None or a.end > arrow.end)), None)

    # Nodes and links.

    def is_down(self, state: State | None, party: Plain) -> bool:
        return self.query(state, "is_up", party) is False

    def is_paused(self, state: State | None, node: Plain) -> bool:
        return self.query(state, "is_paused", node) is True

    def is_suspended(self, state: State | None, node: Plain) -> bool:
        return bool(suspends_of(self.trace.model)) and self.query(state, "__is_suspended__", node) is True

    def is_unreachable(self, state: State | None, source: Plain, target: Plain) -> bool:
        return self.query(state, "reaches", source, target) is False

    def wrongly_suspects(self, state: State | None, observer: Plain, node: Plain) -> bool:
        """Return whether ``observer`` suspects a node that is up and reachable."""
        is_cut_off = self.is_unreachable(state, observer, node) or self.is_unreachable(state, node, observer)
        is_justified = is_cut_off or self.is_down(state, node)
        return not is_justified and self.query(state, "suspects", observer, node) is True

    def crashed_or_restarted(self, step: TraceStep) -> Plain | None:
        """Return the party that crashes or restarts in a step, if any."""
        if step.actor is None or step.state is None:
            return None
        if self.is_down(step.before, step.actor) == self.is_down(step.state, step.actor):
            return None
        return step.actor

    def describe_downtime(self, party: Plain, number: int) -> str:
        """Describe the interval around step ``number`` in which a party is down."""
        return f"{self.name(party)} is down {self._describe_interval(number, self.is_down, party)}"

    def describe_pause(self, node: Plain, number: int) -> str:
        if self.is_suspended(self.trace.states[number], node):
            when = self._describe_interval(number, self.is_suspended, node)
            return f"{self.name(node)} is suspended {when}: its monotonic clock and its timers stand still"
        return f"{self.name(node)} is paused {self._describe_interval(number, self.is_paused, node)}"

    def describe_partition(self, source: Plain, target: Plain, number: int) -> str:
        state = self.trace.states[min(number, len(self.trace.states) - 1)]
        when = self._describe_interval(number, self.is_unreachable, source, target)
        if self.is_unreachable(state, target, source):
            names = describe_parties(self.trace, (source, target))
            if when == _FROM_THE_START:
                return f"{names} never reach each other"
            return f"{names} do not reach each other {when}"
        return f"{self.name(source)} does not reach {self.name(target)} {when}"

    def describe_stall(self, step: TraceStep) -> str:
        source, target = (self.name(argument.value) for argument in step.step.arguments)
        return f"the link from {source} to {target} stalls {self.wording.during(step.number)}"

    def describe_suspicion(self, observer: Plain, node: Plain, number: int) -> str:
        when = self._describe_interval(number, self.wrongly_suspects, observer, node)
        return f"{self.name(observer)} wrongly suspects {self.name(node)} {when}"

    def _describe_interval(self, number: int, holds: Callable[..., bool], *parties: Plain) -> str:
        """Describe the maximal interval around step ``number`` in which a condition holds."""
        values = [holds(state, *parties) for state in self.trace.states]
        number = min(number, len(values) - 1)

        if self.trace.loop_start is not None:
            varies_in_loop = len(set(values[self.trace.loop_start :])) > 1
            if values[number] and varies_in_loop:
                return "again and again"

        first = next((k for k in range(number, 0, -1) if not values[k - 1]), 0)
        last = next((k for k in range(number, len(values)) if not values[k]), None)
        if last is None:
            return f"since {self.wording.name(first)}" if first else _FROM_THE_START
        return self.wording.interval(first, last) if first else f"up to {self.wording.name(last)}"

    def describe_new_faults(self, step: TraceStep, baseline: State | None) -> Iterator[str]:
        """Describe the partitions and wrong suspicions that hold after a step but not in ``baseline``."""
        nodes = self.trace.nodes
        cut = {pair for pair in product(nodes, nodes) if self.is_unreachable(step.state, *pair)}
        cut = {pair for pair in cut if not self.is_unreachable(baseline, *pair)}
        far = [j for j in nodes if (nodes[0], j) in cut]
        near = [i for i in nodes if i not in far]
        if len(cut) > 2 and cut == {*product(near, far), *product(far, near)}:
            sides = " from ".join(describe_parties(self.trace, side) for side in sorted((near, far), key=len))
            when = self._describe_interval(step.number, self.is_unreachable, near[0], far[0])
            yield f"a partition separates {sides} {when}"
            return
        if len(set(map(frozenset, cut))) > 1 and (failure := describe_failed_links(self.trace.model, step)):
            yield f"the {failure} {self.wording.during(step.number)}"
            return
        for i, j in product(self.trace.nodes, (*self.trace.nodes, *(self.trace.model.party_type or ()))):
            if i != j and self.is_unreachable(step.state, i, j) and not self.is_unreachable(baseline, i, j):
                yield self.describe_partition(i, j, step.number)
            elif self.wrongly_suspects(step.state, i, j) and not self.wrongly_suspects(baseline, i, j):
                yield self.describe_suspicion(i, j, step.number)


class Hypothesis(NamedTuple):
    """An explanation, and the interventions that must each prevent the violation for it to be true."""

    text: str
    tests: tuple[Intervention, ...]


class BlameAnalysis:
    """Finds the events of a trace without which the violation would not occur."""

    def __init__(self, faults: FaultEvents, counterfactual: Counterfactual) -> None:
        self.faults = faults
        self.counterfactual = counterfactual
        self.trace = faults.trace

    def explanations(self) -> list[Hypothesis]:
        """Return the confirmed explanations, most informative first."""
        causes: list[Iterable[Hypothesis]] = [[hypothesis] for hypothesis in self._link_hypotheses()]
        causes += map(self.fault_hypotheses, self.fault_steps())
        for arrow in filter(self.faults.overtaken, self.faults.arrows):
            in_order = deliver_in_order(self.faults, arrow)
            causes.append([Hypothesis(self.faults.describe_reordering(arrow), (in_order,))])

        return self._confirmed(causes) or self._joint_faults()

    def _joint_faults(self) -> list[Hypothesis]:
        """Handle overdetermination: find a minimal set of faults that must all be removed to prevent the violation."""
        blamed = {step.number: step for step in self.fault_steps()[:MAX_JOINT_FAULTS]}
        if len(blamed) < 2 or not self.counterfactual.is_prevented_by(Intervention(without=frozenset(blamed))):
            return []

        for number in [*blamed]:
            rest = frozenset(blamed) - {number}
            if self.counterfactual.is_prevented_by(Intervention(without=rest)):
                del blamed[number]

        phrases = [self.describe_fault(step) for step in blamed.values()]
        without_all = Intervention(without=frozenset(blamed))
        return [Hypothesis(" and ".join(phrases), (without_all,))] if all(phrases) else []

    def describe_fault(self, fault: TraceStep) -> str:
        party = self.faults.crashed_or_restarted(fault)
        if party is not None and self.faults.is_down(fault.state, party):
            return self.faults.describe_downtime(party, fault.number)
        return next((hypothesis.text for hypothesis in self.fault_hypotheses(fault)), "")

    def remaining_faults(self, reported: Collection[int]) -> list[Hypothesis]:
        """Explain the faults that are not in ``reported``."""
        remaining = [step for step in self.fault_steps() if step.number not in reported]
        return self._confirmed(map(self.fault_hypotheses, remaining))

    def _confirmed(self, causes: Iterable[Iterable[Hypothesis]]) -> list[Hypothesis]:
        """Return the first confirmed explanation of each cause, dropping those that another one contains."""
        prevents = self.counterfactual.is_prevented_by
        firsts = (next((one for one in cause if prevents(*one.tests)), None) for cause in causes)
        found = {one.text: one for one in firsts if one is not None and one.text}
        return [found[s] for s in found if not any(s != t and re.search(rf"{re.escape(s)}\b", t) for t in found)]

    def fault_steps(self) -> list[TraceStep]:
        """Return the faults, message losses first. A crash that is a cause stands for its restart."""
        faults = [step for step in self.trace if step.is_fault_of_environment and not self._ends_blamed_crash(step)]
        return sorted(faults, key=lambda step: step.rule.action is not RuleAction.LOSE)

    def _ends_blamed_crash(self, step: TraceStep) -> bool:
        party = self.faults.crashed_or_restarted(step)
        if party is None or self.faults.is_down(step.state, party):
            return False
        earlier = [s.number for s in self.trace[: step.number - 1] if self.faults.crashed_or_restarted(s) == party]
        return self.counterfactual.is_prevented_by(Intervention(without=frozenset(earlier[-1:])))

    def fault_hypotheses(self, step: TraceStep, event: TraceStep | None = None) -> Iterator[Hypothesis]:
        """Yield candidate explanations for a fault, most informative first. ``event`` is the step to explain."""
        faults = self.faults
        number = step.number
        without = Intervention(without=frozenset({number}))

        lost = [a for a in faults.arrows if a.outcome not in (MessageOutcome.RECEIVED, MessageOutcome.UNDERWAY)]
        action = (step.rule.at_head or step.rule).action
        if action is RuleAction.LOSE or step.rule.function is unsent:
            for arrow in lost:
                if arrow.end == number:
                    delivered = Intervention(frozenset({number}), {number: arrow.message})
                    yield Hypothesis(faults.describe_loss(arrow), (without, delivered))
        elif action is RuleAction.DUPLICATE:
            copies = (arrow for arrow in faults.arrows if arrow.duplicated_at == number)
            yield from (Hypothesis(faults.describe_reordering(copy), (without,)) for copy in copies)

        party = faults.crashed_or_restarted(step)
        if party is not None and faults.is_down(step.state, party):
            yield from self._erasures(step, party)
            if not self.counterfactual.is_invariant:
                yield from self._crash_hypotheses(step, party, lost)
            downtime = faults.describe_downtime(party, number)
            if not faults.is_down(self.trace.states[-1], party):  # else it could not have acted on a message anyway
                yield from self._loss_hypotheses(step, downtime, event)
            yield Hypothesis(downtime, (without,))
        elif party is not None:
            yield Hypothesis(f"{faults.name(party)} restarts {faults.wording.during(number)}", (without,))
        elif step.actor is not None and faults.is_paused(step.state, step.actor):
            yield Hypothesis(faults.describe_pause(step.actor, number), (without,))

        for text in faults.describe_new_faults(step, step.before):
            yield from self._loss_hypotheses(step, text, event)
            yield Hypothesis(text, (without,))
        if step.rule.expiry in (Expiry.EARLY, Expiry.TOGETHER) and step.actor is not None:
            how = "early" if step.rule.expiry is Expiry.EARLY else "together with another"
            text = f"{faults.name(step.actor)} times out {how} {faults.wording.during(number)}"
            yield Hypothesis(text, (without,))
        elif step.rule.function is slow_link:
            yield Hypothesis(faults.describe_stall(step), (without,))
        elif step.rule.timing is Pace.TICK and has_fine_ticks(self.trace.model):
            same = [other.number for other in self.trace if other.step == step.step]
            if number == same[0]:
                time = len(same) * timing_of(self.trace.model).resolution
                yield Hypothesis(f"clocks drift by {time} in {step.step}, from step {number} on", (without,))
        elif step.rule.network is None:
            summary = doc_summary(step.rule.function.__doc__ or "").partition(". ")[0].rstrip(".")
            meaning = f' ("{summary}")' if summary else ""
            yield Hypothesis(f"the fault {step.step} happens {faults.wording.during(number)}{meaning}", (without,))

    def _loss_hypotheses(self, fault: TraceStep, text: str, event: TraceStep | None) -> Iterator[Hypothesis]:
        """Yield the fault with the losses on one link, if delivering only those messages prevents the violation.

        A node that is down cannot receive, so each test omits the fault and loses the other messages anyway.
        If the violation also needs the fault for something else, the messages must prevent ``event``.
        """
        without = Intervention(without=frozenset({fault.number}))
        lost = self.faults.lost_by(fault)
        if not lost or not self.counterfactual.is_prevented_by(without):
            return
        event = event or self.trace[-1]
        lost_anyway = replace(without, lost=tuple(lost))
        is_violated = self.counterfactual.persists_with(lost_anyway)
        if not is_violated and not (self.counterfactual.is_invariant and self._recurs(event, lost_anyway)):
            return  # the fault does its harm in another way

        by_link: dict[StatePath, list[Arrow]] = {}
        for arrow in lost:
            if arrow.sent < event.number:
                by_link.setdefault(link_of(self.trace.model, arrow.message), []).append(arrow)
        groups = sorted(by_link.values(), key=lambda arrows: arrows[0].message.target != event.actor)
        for arrows in groups[:MAX_MESSAGES]:
            delivered = replace(without, lost=tuple(arrow for arrow in lost if arrow not in arrows))
            if self.counterfactual.is_prevented_by(delivered) and (is_violated or not self._recurs(event, delivered)):
                yield Hypothesis(f"{text}, so {self.faults.describe_losses(arrows)}", (without, delivered))

    def _recurs(self, event: TraceStep, intervention: Intervention) -> bool:
        """Return whether the changed run takes that step, too."""
        run = self.counterfactual.replay_with(intervention) or ()
        return any(point.number == event.number and point.step == event.step for point in run)

    def _erasures(self, crash: TraceStep, party: Plain) -> Iterator[Hypothesis]:
        """Yield the variables that a party has lost when it is up again: those that matter alone, or else all."""
        faults = self.faults
        restart = next((s for s in self.trace[crash.number :] if faults.crashed_or_restarted(s) == party), None)
        if restart is None or restart.state is None or crash.state is None:
            return

        is_actor = Traits.of(self.trace.model).holds_objects  # its state is one variable
        erased: dict[str, list[StatePath]] = {}
        for step, blank in ((crash, crash.state), (restart, self.trace.initial)):
            for cell, _ in faults.graph.writes[step.number]:
                value = value_at(restart.state, cell)
                is_blank = is_actor or value == value_at(blank, cell)
                if is_blank and value != value_at(crash.before, cell) and cell[0] not in faults.graph.links:
                    erased.setdefault(faults.resolve_path(cell[:1])[0], []).append(cell)

        def keeping(*names: str) -> Intervention:
            cells = tuple(cell for name in names for cell in erased[name])
            return Intervention(frozen={crash.number: cells, restart.number: cells})

        if erased:
            vital = [name for name in erased if self.counterfactual.is_prevented_by(keeping(name))] or list(erased)
            cells = (cell for name in vital for cell in erased[name])
            is_reset = all(value_at(restart.state, cell) == value_at(self.trace.initial, cell) for cell in cells)
            verb = "forgets" if is_reset else "comes back with another value of"
            loss = "loses its volatile state" if is_actor else f"{verb} {join_with_and(vital)}"
            text = f"{faults.name(party)} crashes {faults.wording.during(crash.number)} and {loss}"
            if crash.rule.function is not None and crash.rule.function in (Upgrades.upgrade, Upgrades.rollback):
                release = crash.step.arguments[1].value
                text = f"{faults.name(party)} gets the {release} version {faults.wording.during(crash.number)}"
            yield Hypothesis(text, (Intervention(without=frozenset({crash.number})), keeping(*vital)))

    def _crash_hypotheses(self, crash: TraceStep, party: Plain, lost: Sequence[Arrow]) -> Iterator[Hypothesis]:
        """Yield the messages that a crash loses."""
        faults = self.faults
        number = crash.number
        without = Intervention(without=frozenset({number}))

        missed = [arrow for arrow in reversed(lost) if arrow.message.target == party]
        if len(missed) > MAX_MESSAGES:
            return
        for arrow in missed:
            if arrow.end == number:
                delivered = Intervention(deliver_before={number: arrow.message})
                yield Hypothesis(faults.describe_loss(arrow), (without, delivered))
            elif self._is_loss_sufficient(crash, party, arrow):
                yield Hypothesis(faults.describe_loss(arrow), (without,))

    def _is_loss_sufficient(self, crash: TraceStep, party: Plain, arrow: Arrow) -> bool:
        """Return whether the party stays down until the message is lost, and that loss alone causes the violation."""
        assert arrow.end is not None
        states = self.trace.states[crash.number : arrow.end + 1]
        is_still_down = crash.number < arrow.end and all(self.faults.is_down(state, party) for state in states)
        lost_anyway = Intervention(without=frozenset({crash.number}), lost=(arrow,))
        return is_still_down and self.counterfactual.persists_with(lost_anyway)

    def _link_hypotheses(self) -> Iterator[Hypothesis]:
        """Yield a hypothesis for each pair of nodes that is never connected but could have been."""
        faults = self.faults
        trace = self.trace
        for i, j in combinations(trace.nodes, 2):
            if not all(faults.is_unreachable(state, i, j) for state in trace.states):
                continue

            # Look for an initial state in which this link is the only one that differs.
            other_pairs = [pair for pair in combinations(trace.nodes, 2) if pair != (i, j)]
            cuts = [faults.is_unreachable(trace.initial, *pair) for pair in other_pairs]
            for state in islice(trace.model.initial_states(), MAX_INITIAL_STATES):
                linked = not faults.is_unreachable(state, i, j)
                if linked and [faults.is_unreachable(state, *pair) for pair in other_pairs] == cuts:
                    yield Hypothesis(faults.describe_partition(i, j, 0), (Intervention(initial=state),))
                    break


def deliver_in_order(faults: FaultEvents, arrow: Arrow) -> Intervention:
    """Return an intervention that undoes the duplication or reordering of a message."""
    if arrow.duplicated_at is not None:
        return Intervention(without=frozenset({arrow.duplicated_at}))
    earlier = faults.overtaken(arrow)
    if earlier is None or arrow.end is None:
        return Intervention()
    return Intervention(deliver_before={arrow.end: earlier.message})
