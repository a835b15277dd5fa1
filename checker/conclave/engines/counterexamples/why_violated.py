"""Explains a violation in a few sentences: the decisive steps, their causes, and what a node did not yet know.

For an invariant, the *events* are the steps whose writes make the last state bad. The causal graph (``causality.py``)
gives the steps that each event depends on. The candidate causes are the earlier faults (``blame.py``), and the
reordered messages among those steps; for actors, which have no slice, also resets and timeouts. A cause follows
"because" only if a replay without it avoids both the event and the violation (``counterfactual.py``).

Other properties get what their loop depends on, and the faults that ``blame.py`` confirms.
Start with ``explain_violation``.
"""

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace

from conclave.base.errors import ConclaveError
from conclave.base.text import Context, Phrase, Text, join_explanations, render
from conclave.engines.counterexamples.blame import BlameAnalysis, FaultEvents, Hypothesis, deliver_in_order
from conclave.engines.counterexamples.causality import Dependency, StatePath, value_at, with_values
from conclave.engines.counterexamples.counterfactual import Counterfactual, Intervention
from conclave.engines.counterexamples.why_temporal import describe_random_choices, describe_zeno
from conclave.language.classes.bound_rules import Expiry
from conclave.language.data.types import Plain
from conclave.language.faults.skew import clocks_ahead
from conclave.language.properties import Property
from conclave.language.rules import Pace
from conclave.language.timeouts.expansion import slow_link
from conclave.language.timers import has_instants
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.traces.clock_readings import describe_offsets
from conclave.semantics.traces.replay import ReplayError
from conclave.semantics.traces.trace import Trace, TraceStep

UNCONFIRMED = "In this run, "
"""Introduces faults of which no trial has shown that they matter."""

_STOPS = "stops leading"
_MAX_EVENTS = 3
_MAX_REASONS = 3


def explain_violation(counterfactual: Counterfactual, names_offsets: bool = True) -> tuple[str, Trace]:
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
    clauses = explainer.explain_events(critical) if has_events else explainer.explain_run()
    offsets = _decisive_offsets(counterfactual) if names_offsets else ""
    return join_explanations(*map(_sentence, clauses), offsets), trace


def _decisive_offsets(counterfactual: Counterfactual) -> str:
    """State the clock offsets that the violation needs, if the run keeps its invariant without any.

    They are not called a cause, since the same bug may only take longer with equal clocks.
    """
    trace = counterfactual.trace
    offsets: list[StatePath] = [*clocks_ahead(trace.model, trace.initial)]
    if not offsets or not counterfactual.is_invariant:
        return ""
    equal_clocks = with_values(trace.initial, dict.fromkeys(offsets, 0))
    if not counterfactual.is_prevented_by(Intervention(initial=equal_clocks)):
        return ""

    needed = trace.initial
    for offset in offsets:
        fewer = with_values(needed, {offset: 0})
        if counterfactual.persists_with(Intervention(initial=fewer)):
            needed = fewer
    return describe_offsets(replace(trace, initial=needed))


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

    def explain_events(self, critical: dict[int, list[StatePath]]) -> list[str]:
        """Describe the steps in ``critical``, the result of ``critical_writes``, and their causes."""
        steps = [self.trace.steps[number - 1] for number in critical]
        events = [step for step in steps if self._leadership_change(step, critical[step.number])]
        if len(events) < 2:  # Two leaders explain a bad state. One needs the other writes, such as a lost entry.
            events = [step for step in steps if not step.is_fault_of_environment or step is steps[-1]]

        clauses = []
        for step in events[-_MAX_EVENTS:]:
            clauses.append(self._explain_event(step, critical[step.number]))
            clauses.append(self._stale_read(step) or _unless_sliced(self._other_leaders(step, events)))

        reported = self._blamed | {step.number for step in events if step.is_fault_of_environment}
        others = self.blame.remaining_faults(reported) if reported else self.blame.explanations() or self._all_faults()
        return [*others[:_MAX_REASONS], *clauses]

    def _explain_loop(self) -> str:
        """Say whether a loop needs time to stand still, bad luck, or a certain order of steps."""
        trace = self.trace
        counterfactual = self.counterfactual
        if trace.loop_start is None or not (loop := trace.steps[trace.loop_start :]):
            return ""
        with suppress(ConclaveError, ReplayError):
            if zeno := describe_zeno(trace, loop):
                return zeno
            if (luck := describe_random_choices(trace, loop)) and counterfactual.can_be_lucky():
                return luck
            if counterfactual.goal.tests and self.faults.wording.names_rules and not counterfactual.is_eagerly_stuck:
                return "the loop depends on its order of steps: it ends if each step is taken as soon as it can be"
        return ""

    def explain_run(self) -> list[str]:
        """Say which faults the run needs, and what its loop depends on or what it does last."""
        is_safety = self.counterfactual.is_safety
        loop = "" if is_safety else self._explain_loop()
        faults = self.blame.explanations()[:_MAX_REASONS] or self._all_faults()
        if not is_safety or self.trace.fault is not None or not self.faults.wording.names_rules:
            return [loop, *faults]

        steps = [step for step in self.trace[::-1] if not step.is_fault_of_environment]
        events = (self._describe_event(step, cells) for step in steps if (cells := self._variables_changed(step)))
        return [*faults, _unless_sliced(next(events, ""))]

    def _all_faults(self) -> list[str]:
        texts = list(dict.fromkeys(filter(None, map(self.blame.describe_fault, self.blame.fault_steps()))))
        return [UNCONFIRMED + "; ".join(texts[:_MAX_REASONS])] if texts else []

    # Events

    def _new_leaders(self, step: TraceStep) -> list[Plain]:
        return [
            i for i in self.trace.nodes if self.faults.leads(step.state, i) and not self.faults.leads(step.before, i)
        ]

    def _explain_event(self, step: TraceStep, cells: list[StatePath]) -> str:
        event = self._describe_event(step, cells)
        causes = self._because_clause(step, cells)
        if step.is_fault_of_environment and not self._new_leaders(step):
            return event + causes
        return Text(event, causes) if causes else _unless_sliced(event)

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
        return Text(event, _unless_sliced(trigger))

    def _origin(self, receipt: TraceStep) -> str:
        """Say when a message was sent, if a timeout has sent it, or its receiver has had a timeout or fault since."""
        sent = self.causes.sending_step(receipt)
        if sent and self.trace[sent - 1].rule.expiry:
            return f" (sent in step {sent}, when {self.trace[sent - 1].rule.method} expires)"
        for step in self.trace[sent : receipt.number - 1] if sent else ():
            is_own = step.actor == receipt.actor and step.rule.function is not slow_link
            if is_own and (step.is_fault_of_environment or step.rule.expiry):
                return f" (sent in step {sent}, before {step.step})"
        return ""

    def _stale_read(self, event: TraceStep) -> str:
        """Describe the node's previous step, if the event needs it and another node has changed what it read."""
        sources = {dep.source for dep in self.causes.dependencies if dep.dependent == event.number}
        own = [step for step in self.trace[: event.number - 1] if step.actor == event.actor]
        for read in (step for step in own[-1:] if step.number in sources and not step.is_fault_of_environment):
            others = (s for s in self.trace[read.number : event.number] if s.actor not in (None, event.actor))
            for write in (step for step in others if not step.is_fault_of_environment):
                for cell in self._variables_changed(write):
                    if self.causes.behaves_differently(read, {cell: value_at(write.state, cell)}):
                        change = f"{self._describe_value(write, cell, 'becomes')} in step {write.number}"
                        return f"step {event.number} relies on {read.step} in step {read.number}, but {change}"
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

    def _other_leaders(self, step: TraceStep, events: list[TraceStep]) -> str:
        """Name a node that has always led, or the leaders whose election is not in the new leader's causal past."""
        if not self._new_leaders(step):
            return ""
        for node in self.trace.nodes:
            if all(self.faults.leads(state, node) for state in self.trace.states):
                may_expire = has_instants(self.trace.model)
                return f"{self.faults.name(node)} {'has led from the start' if may_expire else 'never stops leading'}"
        actor_steps = [event.number for event in self.trace.steps[: step.number] if event.actor == step.actor]
        past = self.causes.causal_past(step.number) | self.causes.backward_slice(actor_steps)
        earlier = [event for event in events if event.number < step.number and event.number not in past]
        leaders = [i for event in earlier for i in self._new_leaders(event) if self.faults.leads(step.state, i)]
        names = [self.faults.name(i) for i in leaders]
        if not names or not self.causes.dependencies:
            return ""
        return f"{self.faults.name(self._new_leaders(step)[0])} has not heard that {' and '.join(names)} leads"

    # Causes

    def _because_clause(self, step: TraceStep, cells: list[StatePath]) -> str:
        """Return a clause with the confirmed causes of a step, faults first."""
        needed = self.causes.backward_slice([step.number])
        faults = [fault for fault in self.blame.fault_steps() if fault.number < step.number]
        candidates = [self.blame.fault_hypotheses(fault, step) for fault in faults]
        candidates += [self._hypotheses(dep, needed) for dep in self.causes.dependencies if dep.dependent in needed]

        texts: list[str] = []
        for hypotheses in candidates:
            for text, tests in hypotheses:
                changed = {number for test in tests for number in (*test.without, *test.frozen, *test.deliver_before)}
                is_wanted = len(texts) < _MAX_REASONS and not changed <= self._blamed
                if is_wanted and all(self._is_confirmed(test, step, cells) for test in tests):
                    texts.append(text)
                    self._blamed |= changed
                    break
        self._used |= needed
        return ", because " + ", and because ".join(texts) if texts else ""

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


def _unless_sliced(fact: str) -> str:
    """Mark a fact that reports omit beside the deciding lines. Actors have no such lines, and JSON keeps it."""
    return Phrase(fact, {Context.WITH_LINES: ""})


def _sentence(clause: str) -> str:
    brief = render(clause, Context.WITH_LINES)
    return Phrase(_punctuated(clause), {Context.WITH_LINES: _punctuated(brief)})


def _punctuated(clause: str) -> str:
    if not clause:
        return ""
    first, _, rest = clause.partition(" ")
    is_name_in_code = not first.isalpha() or rest.startswith(("from ", "("))  # as in "ask (term=1) from node 0"
    return f"{clause}." if is_name_in_code else f"{clause[0].upper()}{clause[1:]}."
