"""Tells of a violation in a few sentences: its decisive steps, its faults, and what a replay without these shows.

For an invariant, the *events* are the steps whose writes make the last state bad. The causal graph (``causality.py``)
gives the steps that each event depends on. The candidate causes are the earlier faults (``blame.py``), and the
reordered messages among those steps; for actors, which have no slice, also resets and timeouts. Those without which a
replay avoids the violation (``counterfactual.py``) are stated as facts, followed by that result.

Other properties get the facts of their loop, and the faults that ``blame.py`` confirms.
Start with ``explain_violation``.
"""

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace

from conclave.base.errors import ConclaveError
from conclave.engines.counterexamples.wording import describe_random_choices, is_zeno
from conclave.explaining.why.blame import BlameAnalysis, FaultEvents, Hypothesis, deliver_in_order
from conclave.explaining.why.causality import Dependency
from conclave.explaining.why.counterfactual import Counterfactual, Intervention
from conclave.hints.recording.cells import StatePath, value_at, with_values
from conclave.language.classes.bound_rules import Expiry
from conclave.language.data.types import Plain
from conclave.language.properties import Property
from conclave.language.rules import Pace
from conclave.language.timeouts.expansion import slow_link
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.advisor import Advisor
from conclave.semantics.results.statements import Fact, FactForm, ReplayForm, Statement
from conclave.semantics.results.trial_results import TrialResult
from conclave.semantics.traces.replay import ReplayError
from conclave.semantics.traces.trace import Trace, TraceStep
from conclave.semantics.traces.trace_text import join_with_and

_STOPS = "stops leading"
_MAX_EVENTS = 3
_MAX_REASONS = 3


def explain_violation(counterfactual: Counterfactual) -> tuple[list[Statement], Trace]:
    """Return an explanation, and the trace with its irrelevant steps marked."""
    trace = counterfactual.trace
    explainer = _Explainer(counterfactual)
    critical: dict[int, list[StatePath]] = {}
    if isinstance(counterfactual.prop, Property):
        with suppress(ConclaveError):  # The property may fail in a state that no run reaches.
            critical = explainer.causes.critical_writes(counterfactual.is_bad)
        if counterfactual.prop.is_about_steps and len(trace):
            critical = {number: cells for number, cells in critical.items() if number == len(trace)}

    if critical:
        # Dependencies are found by experiment and may be incomplete, so a replay has to confirm the slice.
        irrelevant = frozenset(step.number for step in trace) - explainer.causes.backward_slice(critical)
        if irrelevant and counterfactual.is_violated_without(irrelevant):
            trace = replace(trace, aside=irrelevant)

    has_events = counterfactual.is_invariant and len(trace) in critical
    return explainer.explain_events(critical) if has_events else explainer.explain_run(), trace


def _event_fact(trace: Trace, event: str, repeats_rows: bool = False) -> Fact:
    return Fact.of(trace, FactForm.EVENT, repeats_rows, event=event)


class _Explainer:
    """Builds the explanation of one violation, mentioning each cause once."""

    def __init__(self, counterfactual: Counterfactual) -> None:
        self.trace = counterfactual.trace
        self.counterfactual = counterfactual
        self.faults = FaultEvents(self.trace)
        self.causes = self.faults.graph
        self.blame = BlameAnalysis(self.faults, counterfactual)
        self._blamed: set[int] = set()
        self._used: set[int] = set()
        """The backward slice of the events explained so far."""

    def explain_events(self, critical: dict[int, list[StatePath]]) -> list[Statement]:
        """Describe the steps in ``critical``, the result of ``critical_writes``, and their causes."""
        steps = [self.trace.steps[number - 1] for number in critical]
        events = [step for step in steps if self._leadership_change(step, critical[step.number])]
        if len(events) < 2:  # Two leaders explain a bad state. One needs the other writes, such as a lost entry.
            events = [step for step in steps if not step.is_fault_of_environment or step is steps[-1]]

        facts: list[Fact] = []
        causes: list[Hypothesis] = []
        for step in events[-_MAX_EVENTS:]:
            is_in_rows = not step.is_fault_of_environment or bool(self._new_leaders(step))
            facts.append(_event_fact(self.trace, self._describe_event(step, critical[step.number]), is_in_rows))
            facts += self._first_leader(step)
            causes += self._causes_of(step, critical[step.number])

        reported = self._blamed | {step.number for step in events if step.is_fault_of_environment}
        causes += self.blame.remaining_faults(reported) if reported else self.blame.explanations()
        return [*facts, *self._replayed(causes)]

    def _replayed(self, causes: list[Hypothesis]) -> list[Statement]:
        """State some events, and that replays without them avoid the violation."""
        early = [self._early_timeout_of(cause) for cause in causes]
        if all(early):  # none of them says more than another, so they are all told, in the order of the run
            shown = sorted(causes, key=self._early_timeout_of)
            texts = [cause.text for cause in shown]
            if len(shown) > _MAX_REASONS:
                texts = [f"timeouts expire early in steps {join_with_and(map(str, sorted(early)))}"]
        else:
            shown = causes[:_MAX_REASONS]
            texts = [cause.text for cause in shown]
        tests = [test for cause in shown for test in cause.tests]
        form = ReplayForm.WITHOUT_EACH if shown[1:] else ReplayForm.WITHOUT_ONE
        result = TrialResult.of_replay(form, lambda: self.counterfactual.is_prevented_by(*tests))
        return [*(_event_fact(self.trace, text) for text in texts), *result]

    def _early_timeout_of(self, cause: Hypothesis) -> int:
        """Return the number of the step if a cause is one early timeout, and else 0."""
        numbers = [number for test in cause.tests for number in test.without]
        is_early = len(numbers) == 1 and self.trace[numbers[0] - 1].rule.expiry is Expiry.EARLY
        return numbers[0] if is_early and self.faults.wording.names_rules else 0

    def _explain_loop(self) -> list[Statement]:
        """Say whether time stands still in a loop, its random choices repeat, or another order of steps ends it."""
        trace = self.trace
        counterfactual = self.counterfactual
        if trace.loop_start is None or not (loop := trace.steps[trace.loop_start :]):
            return []
        with suppress(ConclaveError, ReplayError):
            if is_zeno(trace, loop):
                return [Fact.of(trace, FactForm.NO_TIME)]
            if (luck := describe_random_choices(trace, loop)) and counterfactual.can_be_lucky():
                return [_event_fact(trace, luck)]
            if any(map(Advisor.of(trace.model).picks_random_number, loop)):
                return [Fact.of(trace, FactForm.SAME_NUMBERS)]
            if counterfactual.goal.tests and self.faults.wording.names_rules:
                return [*TrialResult.of_replay(ReplayForm.EARLIEST, lambda: not counterfactual.is_stuck_at_earliest)]
        return []

    def explain_run(self) -> list[Statement]:
        """Say what the loop of a run depends on or what it does last, and which faults it needs."""
        is_safety = self.counterfactual.is_safety
        loop = [] if is_safety else self._explain_loop()
        faults = self._replayed(self.blame.explanations())
        if not is_safety or self.trace.fault is not None or not self.faults.wording.names_rules:
            return [*loop, *faults]

        steps = [step for step in self.trace[::-1] if not step.is_fault_of_environment]
        events = (self._describe_event(step, cells) for step in steps if (cells := self._variables_changed(step)))
        last = next(events, "")
        return [_event_fact(self.trace, last, repeats_rows=True), *faults] if last else faults

    # Events

    def _new_leaders(self, step: TraceStep) -> list[Plain]:
        return [
            i for i in self.trace.nodes if self.faults.leads(step.state, i) and not self.faults.leads(step.before, i)
        ]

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
        elif step.rule.expiry is Expiry.EARLY:
            trigger = f", when {step.rule.method} expires early"
        elif step.received is not None and step.actor is not None:
            trigger = f", after {self.faults.describe_receipt(step.received)}{self._origin(step)}"
        elif step.rule.expiry is not None:
            trigger = f", when {step.rule.method} expires"
        elif step.rule.timing is Pace.TICK:
            trigger = ", as time passes"
        elif not Traits.of(self.trace.model).holds_objects:
            trigger = f", through {step.step}"

        if " stops " in change:
            event = f"{change} in step {step.number}"
        elif change:
            event = f"{change} from step {step.number} on"
        else:
            event = f"in step {step.number}, {self._describe_value(step, cells[0], 'becomes')}"
        return event + trigger

    def _origin(self, receipt: TraceStep) -> str:
        """Say when a message was sent, if a timeout has sent it, or its receiver has had a timeout or fault since."""
        sent = self.causes.sending_step(receipt)
        if sent and self.trace[sent - 1].rule.expiry:
            return f" (sent in step {sent}, when {self.trace[sent - 1].rule.method} expires)"
        if sent:
            for step in self.trace[sent : receipt.number - 1]:
                is_own = step.actor == receipt.actor and step.rule.function is not slow_link
                if is_own and (step.is_fault_of_environment or step.rule.expiry):
                    return f" (sent in step {sent}, before {step.step})"
        return ""

    def _variables_changed(self, step: TraceStep) -> list[StatePath]:
        return [cell for cell, _ in self.causes.writes[step.number] if cell[0] not in self.causes.links]

    def _leadership_change(self, step: TraceStep, cells: list[StatePath]) -> str:
        """Describe how the step's writes to ``cells`` change who leads or follows, or return "" if they do not."""
        assert step.state is not None
        query = self.faults.query
        name = self.faults.name
        undone = [with_values(step.state, {cell: value_at(step.before, cell)}) for cell in cells] or [step.before]

        for before in undone:
            for node in self.trace.nodes:
                leads = self.faults.leads(step.state, node)
                led = self.faults.leads(before, node)
                if leads and not led:
                    term = query(step.state, "term_of", node)
                    in_term = f" in term {term}" if term else ""
                    return f"{name(node)} leads{in_term}"
                if led and not leads:
                    return f"{name(node)} {_STOPS}"

        for before in undone:
            for node in self.trace.nodes:
                followed = query(step.state, "leader_of", node)
                former = query(before, "leader_of", node)
                if followed is None and former in self.trace.nodes:
                    return f"{name(node)} stops following {name(former)}"
                if followed in self.trace.nodes and followed != former:
                    return f"{name(node)} follows {name(followed)}"
        return ""

    def _describe_value(self, step: TraceStep, cell: StatePath, verb: str) -> str:
        return self.faults.describe_value(step.state or step.before, cell, verb)

    def _first_leader(self, step: TraceStep) -> list[Fact]:
        """Name a node that has always led, if a step makes another one lead."""
        if self._new_leaders(step):
            for node in self.trace.nodes:
                if all(self.faults.leads(state, node) for state in self.trace.states):
                    return [Fact.of(self.trace, FactForm.ALWAYS_LED, repeats_rows=True, node=self.faults.name(node))]
        return []

    # Causes

    def _causes_of(self, step: TraceStep, cells: list[StatePath]) -> list[Hypothesis]:
        """Return the confirmed causes of a step, faults first."""
        needed = self.causes.backward_slice([step.number])
        faults = [fault for fault in self.blame.fault_steps() if fault.number < step.number]
        candidates = [self.blame.fault_hypotheses(fault, step) for fault in faults]
        candidates += [self._hypotheses(dep, needed) for dep in self.causes.dependencies if dep.dependent in needed]

        confirmed: list[Hypothesis] = []
        for hypotheses in candidates:
            for text, tests in hypotheses:
                changed = {number for test in tests for number in (*test.without, *test.frozen, *test.deliver_before)}
                is_wanted = len(confirmed) < _MAX_REASONS and not changed <= self._blamed
                if is_wanted and all(self._is_confirmed(test, step, cells) for test in tests):
                    confirmed.append(Hypothesis(text, tests))
                    self._blamed |= changed
                    break
        self._used |= needed
        return confirmed

    def _is_confirmed(self, test: Intervention, step: TraceStep, cells: list[StatePath]) -> bool:
        """Return whether a change prevents the violation, and the step's effect both in its place and at the end."""
        run = self.counterfactual.replay_with(test)
        if run is None:
            return False
        states = [point.state for point in run if point.number == step.number or point is run[-1]]
        recurs = [all(value_at(state, cell) == value_at(step.state, cell) for cell in cells) for state in states]
        return not any(recurs) and self.counterfactual.is_prevented_by(test)

    def _hypotheses(self, dep: Dependency, needed: frozenset[int]) -> Iterator[Hypothesis]:
        """Yield a cause if a message is out of order, a timer runs out, or a cell is reset to its initial value."""
        if dep.arrow is not None:
            if text := self.faults.describe_reordering(dep.arrow):
                yield Hypothesis(text, (deliver_in_order(self.faults, dep.arrow),))
            return
        if not Traits.of(self.trace.model).holds_objects:
            return  # A correct algorithm resets values, too. The slice shows these writes without blaming them.

        step = self.trace[dep.source - 1]
        cell = dep.cells[0]
        value = value_at(step.state, cell)
        undo = (Intervention(frozen={step.number: (cell,)}),)
        if step.rule.timing is Pace.TICK:
            if value == 0:
                yield Hypothesis(f"{self.faults.resolve_path(cell)[0]} runs out in step {step.number}", undo)
        elif value == value_at(self.trace.initial, cell) and self._was_used(cell, step.number, needed):
            reset = self._describe_value(step, cell, "to")
            yield Hypothesis(f"{step.step.rule} resets {reset} in step {step.number}", undo)

    def _was_used(self, cell: StatePath, number: int, needed: frozenset[int]) -> bool:
        """Return whether step ``number``, by another actor, overwrites a value that an explained event relied on."""
        writers = [k for k in range(1, number) if cell in dict(self.causes.writes[k])]
        if cell[0] in self.causes.links or not writers or number in self._used or writers[-1] not in self._used:
            return False

        writer = self.trace.steps[writers[-1] - 1]
        overwriter = self.trace.steps[number - 1]
        last = self.trace.steps[max(needed) - 1]
        return not writer.is_fault_of_environment and not writer.actor == overwriter.actor == last.actor
