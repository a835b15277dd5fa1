"""Explains a violation in one sentence: the decisive steps, their causes, and what a node did not yet know.

For an invariant, the *events* are the steps whose writes make the last state bad. The causal graph (``causality.py``)
gives the steps that each event depends on. Among them, the candidate causes are pauses, lost state, reordered messages,
faults and timeouts, and the most surprising ones are tried first. A cause is named only if a replay without it avoids
both the event and the violation (``counterfactual.py``).

Other properties, and long traces, are left to ``blame.py``. Start with ``explain_violation``.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from conclave.engines.counterexamples.blame import BlameAnalysis, FaultEvents, deliver_in_order
from conclave.engines.counterexamples.causality import CausalGraph, Dependency, StatePath, value_at, with_values
from conclave.engines.counterexamples.counterfactual import Counterfactual, Intervention
from conclave.language.classes.bound_rules import Expiry
from conclave.language.data.types import MapType, Plain, Type
from conclave.language.formulas.formula import Formula
from conclave.language.model import Model, State
from conclave.language.properties import Property
from conclave.language.rules import Pace
from conclave.semantics.interpreter.interpreter import StepOutcome
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.traces.arrows import MessageOutcome
from conclave.semantics.traces.trace import Trace, TraceStep
from conclave.semantics.traces.trace_text import join_with_and, printable, short_node_name

MAX_ANALYZED_STEPS = 120
"""Longer traces get no causal analysis, which re-executes each step once for every earlier write."""

_MAX_EVENTS = 3
_MAX_REASONS = 2

# The ranks of causes, from the most surprising to the least.
_RANK_HIDDEN_CHANGE = 0  # a pause, or state that is lost or reset
_RANK_REORDERING = 1
_RANK_FAULT = 2
_RANK_TIMEOUT = 3


def explain_violation(
    trace: Trace,
    prop: Property | Formula,
    model: Model | None = None,
    cache: dict[State, list[StepOutcome]] | None = None,
    needless: frozenset[int] = frozenset(),
) -> tuple[str, Trace]:
    """Return an explanation, and the trace with its irrelevant steps marked. For the arguments, see ``Counterfactual``.

    Only causes that a replay confirms are mentioned, so the explanation may be empty.
    """
    if trace.fault is not None:
        return "", trace

    counterfactual = Counterfactual(trace, prop, model, cache, needless)
    causes = CausalGraph(trace) if len(trace) <= MAX_ANALYZED_STEPS else None
    critical: dict[int, list[StatePath]] = {}
    if causes and isinstance(prop, Property):
        critical = causes.critical_writes(counterfactual.is_bad)

    if causes and critical:
        # Dependencies are found by experiment and may be incomplete, so a replay has to confirm the slice.
        irrelevant = frozenset(step.number for step in trace) - causes.backward_slice(critical)
        if irrelevant and counterfactual.is_violated_without(irrelevant):
            trace = replace(trace, aside=irrelevant)
        if counterfactual.is_invariant:
            return _InvariantExplainer(trace, causes, counterfactual).explain(critical), trace

    return _sentence(BlameAnalysis(FaultEvents(trace), counterfactual).explanations()[:_MAX_REASONS]), trace


@dataclass(frozen=True)
class _CandidateCause:
    """A possible cause: how surprising it is (0 is highest), its description, and the intervention that removes it."""

    rank: int
    text: str
    intervention: Intervention


class _InvariantExplainer:
    """Builds the explanation of an invariant violation, mentioning each cause once."""

    def __init__(self, trace: Trace, causes: CausalGraph, counterfactual: Counterfactual) -> None:
        self.trace = trace
        self.causes = causes
        self.counterfactual = counterfactual
        self.faults = FaultEvents(trace)
        self._mentioned: set[str] = set()
        self._blamed: set[int] = set()
        self._used: set[int] = set()
        """The backward slice of the events explained so far."""

    def explain(self, critical: dict[int, list[StatePath]]) -> str:
        """Describe the necessary steps among ``critical``, the result of ``critical_writes``, and their causes."""
        needed = [n for n in critical if self.counterfactual.is_prevented_by(Intervention(without=frozenset({n})))]
        steps = [self.trace.steps[number - 1] for number in needed]
        events = [step for step in steps if self._leadership_change(step, critical[step.number])] or steps

        clauses = []
        for step in events[:_MAX_EVENTS]:
            cells = critical[step.number]
            event = self._describe_event(step, cells)
            clauses.append(event + self._because_clause(step, cells, event) + self._unknown_leaders(step, events))

        reported = {*self._blamed, *(step.number for step in events)}
        faults = BlameAnalysis(self.faults, self.counterfactual).remaining_faults(reported)
        return _sentence([*faults[:_MAX_REASONS], *clauses])

    # Events

    def _leads(self, state: State | None, node: Plain) -> bool:
        query = self.faults.query
        return query(state, "is_leader", node) is True and query(state, "is_alive", node) is not False

    def _new_leaders(self, step: TraceStep) -> list[Plain]:
        return [i for i in self.trace.nodes if self._leads(step.state, i) and not self._leads(step.before, i)]

    def _describe_event(self, step: TraceStep, cells: list[StatePath]) -> str:
        party = self.faults.crashed_or_restarted(step)
        change = self._leadership_change(step, cells)
        if party is not None and self.faults.is_down(step.state, party):
            return self.faults.describe_downtime(party, step.number)

        trigger = ""
        if party is not None:
            if not change:
                return f"{self.faults.name(party)} restarts in step {step.number}"
            trigger = ", when it restarts"
        elif step.rule.expiry is Expiry.EARLY and step.number not in self.counterfactual.needless:
            trigger = f", when {step.rule.method} expires early"
        elif step.received is not None and step.actor is not None:
            trigger = f", after {self.faults.describe_receipt(step.received)}"

        if change:
            return f"{change} from step {step.number} on{trigger}"
        return f"in step {step.number}, {self._describe_value(step, cells[0], 'becomes')}{trigger}"

    def _leadership_change(self, step: TraceStep, cells: list[StatePath]) -> str:
        """Describe how the step's writes to ``cells`` change who leads or follows, or return "" if they do not."""
        assert step.state is not None
        query = self.faults.query
        name = self.faults.name
        undone = [with_values(step.state, {cell: value_at(step.before, cell)}) for cell in cells] or [step.before]

        for before in undone:
            for node in self.trace.nodes:
                leads = self._leads(step.state, node)
                led = self._leads(before, node)
                if leads and not led:
                    term = query(step.state, "term_of", node)
                    in_term = f" in term {term}" if term else ""
                    return f"{name(node)} leads{in_term}"
                if led and not leads:
                    return f"{name(node)} leads no more"

        for before in undone:
            for node in self.trace.nodes:
                followed = query(step.state, "leader_of", node)
                if followed in self.trace.nodes and followed != query(before, "leader_of", node):
                    return f"{name(node)} follows {name(followed)}"
        return ""

    def _resolve_path(self, cell: StatePath) -> tuple[str, Type]:
        """Return the name of a location, such as ``voted_for[1]``, and its type."""
        name, value_type = list(self.trace.model.variables.items())[cell[0]]
        for index in cell[1:]:
            assert isinstance(value_type, MapType)
            name = f"{name}[{value_type.domain.show(value_type.keys[index])}]"
            value_type = value_type.element_type
        return printable(name), value_type

    def _describe_value(self, step: TraceStep, cell: StatePath, verb: str = "is") -> str:
        """Return text such as ``voted_for[1] is none``."""
        name, value_type = self._resolve_path(cell)
        assert step.state is not None
        value = value_type.show(value_at(step.state, cell))
        if value in ("<>", "{}"):
            value = "empty"
        return printable(f"{name} {verb} {value}")

    def _unknown_leaders(self, step: TraceStep, events: list[TraceStep]) -> str:
        """Name the earlier leaders whose election is not in the new leader's causal past."""
        if not self._new_leaders(step):
            return ""
        actor_steps = [event.number for event in self.trace.steps[: step.number] if event.actor == step.actor]
        past = self.causes.causal_past(step.number) | self.causes.backward_slice(actor_steps)
        earlier = [event for event in events if event.number < step.number and event.number not in past]
        leaders = [i for event in earlier for i in self._new_leaders(event) if self._leads(step.state, i)]
        names = [self.faults.name(i) for i in leaders]
        if not names:
            return ""
        return f", and has not heard that {' and '.join(names)} leads"

    # Causes

    def _because_clause(self, step: TraceStep, cells: list[StatePath], event: str) -> str:
        """Return a clause with the most surprising confirmed causes of a step, to follow the text ``event``."""
        needed = self.causes.backward_slice([step.number])
        dependencies = (dep for dep in self.causes.dependencies if dep.dependent in needed)
        candidates = [cause for dep in dependencies for cause in self._candidate_causes(dep, needed)]

        texts: list[str] = []
        for reason in sorted(candidates, key=lambda c: c.rank):
            is_new = reason.text not in texts and reason.text not in self._mentioned
            if is_new and len(texts) < _MAX_REASONS and self._is_confirmed(reason, step, cells):
                texts.append(reason.text)
                self._blamed |= reason.intervention.without | reason.intervention.frozen.keys()

        self._mentioned.update(texts)
        self._used |= needed

        return self._join_causes(texts, step, event)

    def _join_causes(self, texts: Sequence[str], step: TraceStep, event: str) -> str:
        """Join causes into a clause, with a pronoun for the node that ``event`` begins with."""
        subjects = (f"{self.faults.name(i)} " for i in self.trace.nodes)
        subject = next(filter(event.startswith, subjects), "")
        use_pronoun = subject and step.received is None  # With a message, "it" could mean the sender.

        phrases = []
        for text in texts:
            if use_pronoun and text.startswith(subject):
                phrases.append(f"it {text.removeprefix(subject)}")
            else:
                phrases.append(text)
        if not phrases:
            return ""

        separator = ", and " if "," in phrases[0] else " and "
        return ", because " + separator.join(phrases)

    def _is_confirmed(self, reason: _CandidateCause, step: TraceStep, cells: list[StatePath]) -> bool:
        """Return whether removing the cause prevents both the step's effect and the violation."""
        run = self.counterfactual.replay_with(reason.intervention)
        if run is None or step.state is None:
            return False
        states = [point.state for point in run if point.number == step.number]
        recurs = [all(value_at(state, cell) == value_at(step.state, cell) for cell in cells) for state in states]
        return not any(recurs) and self.counterfactual.is_prevented_by(reason.intervention)

    def _candidate_causes(self, dep: Dependency, needed: frozenset[int]) -> Iterator[_CandidateCause]:
        faults = self.faults
        source = self.trace.steps[dep.source - 1]
        dependent = self.trace.steps[dep.dependent - 1]
        if dep.arrow is not None:
            if text := faults.describe_reordering(dep.arrow):
                yield _CandidateCause(_RANK_REORDERING, text, deliver_in_order(faults, dep.arrow))
            return

        assert source.state is not None
        party = faults.crashed_or_restarted(source)
        without = Intervention(without=frozenset({source.number}))
        undone = with_values(source.state, {cell: value_at(source.before, cell) for cell in dep.cells})

        if dep.cells[0][0] in self.causes.links:
            ended = (arrow for arrow in faults.arrows if arrow.end == source.number)
            failed = [arrow for arrow in ended if arrow.outcome in (MessageOutcome.LOST, MessageOutcome.DROPPED)]
            yield from (_CandidateCause(_RANK_FAULT, faults.describe_loss(arrow), without) for arrow in failed)
        elif party is not None and faults.is_down(source.state, party) != faults.is_down(undone, party):
            if dependent.actor != party and faults.is_down(source.state, party):
                yield _CandidateCause(_RANK_FAULT, faults.describe_downtime(party, source.number), without)
        elif resumed := [i for i in self.trace.nodes if self._is_resumed(source, i)]:
            node = resumed[0]
            pauses = frozenset(step.number for step in self.trace if self._is_resumed(step, node, resumed=False))
            text = faults.describe_pause(node, source.number - 1)
            yield _CandidateCause(_RANK_HIDDEN_CHANGE, text, Intervention(without=pauses))
        elif new_faults := list(faults.describe_new_faults(source, undone)):
            yield _CandidateCause(_RANK_FAULT, new_faults[0], without)
        else:
            yield from self._reset_causes(source, dep.cells[0], needed)

    def _reset_causes(self, step: TraceStep, cell: StatePath, needed: frozenset[int]) -> Iterator[_CandidateCause]:
        """Yield a cause if the step expires a timer or resets a cell to its initial value."""
        assert step.state is not None
        party = self.faults.crashed_or_restarted(step)
        value = value_at(step.state, cell)
        undo = Intervention(frozen={step.number: (cell,)})

        if step.rule.timing is Pace.TICK:
            if value == 0:
                text = f"{self._resolve_path(cell)[0]} runs out in step {step.number}"
                yield _CandidateCause(_RANK_TIMEOUT, text, undo)
        elif value != value_at(self.trace.initial, cell):
            return
        elif party is not None:
            yield self._volatile_state_cause(step, party, needed)
        elif step.is_fault_of_environment or self._was_used(cell, step.number, needed):
            text = f"{self._describe_value(step, cell)} again since step {step.number}"
            yield _CandidateCause(_RANK_HIDDEN_CHANGE, text, undo)

    def _volatile_state_cause(self, crash: TraceStep, party: Plain, needed: frozenset[int]) -> _CandidateCause:
        """Describe the state that a party loses in a crash and that the needed steps depend on."""
        assert crash.state is not None
        cells = [d.cells[0] for d in self.causes.dependencies if d.source == crash.number and d.dependent in needed]
        lost = [cell for cell in cells if value_at(crash.state, cell) == value_at(self.trace.initial, cell)]

        index = f"[{short_node_name(self.trace.model, party)}]"
        variables = join_with_and(dict.fromkeys(self._resolve_path(cell)[0].removesuffix(index) for cell in lost))
        text = f"{self.faults.name(party)} forgets {variables} in step {crash.number}, when it goes down"
        if Traits.of(self.trace.model).holds_objects:  # an actor's state is one variable
            event = "crashes" if self.faults.is_down(crash.state, party) else "restarts"
            text = f"{self.faults.name(party)} {event} in step {crash.number} and loses its volatile state"
        return _CandidateCause(_RANK_HIDDEN_CHANGE, text, Intervention(frozen={crash.number: tuple(lost)}))

    def _was_used(self, cell: StatePath, number: int, needed: frozenset[int]) -> bool:
        """Return whether step ``number``, by another actor, overwrites a value that an explained event relied on."""
        writers = [
            step.number
            for step in self.trace.steps[: number - 1]
            if step.state is not None and value_at(step.before, cell) != value_at(step.state, cell)
        ]
        if not writers or number in self._used or writers[-1] not in self._used:
            return False

        writer = self.trace.steps[writers[-1] - 1]
        overwriter = self.trace.steps[number - 1]
        last = self.trace.steps[max(needed) - 1]
        return not writer.is_fault_of_environment and overwriter.actor != last.actor

    def _is_resumed(self, step: TraceStep, node: Plain, resumed: bool = True) -> bool:
        """Return whether the step ends a node's pause or, if ``resumed`` is false, starts it."""
        before = self.faults.is_paused(step.before, node)
        after = self.faults.is_paused(step.state, node)
        return before != after and before is resumed


def _sentence(clauses: Sequence[str]) -> str:
    text = "; ".join(clauses)
    return f"{text[0].upper()}{text[1:]}." if text else ""
