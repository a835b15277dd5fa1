"""The counterfactual test that every explanation must pass: without the alleged cause, the violation does not occur.

The reference interpreter replays the trace without the blamed event, taking each other step if it is still enabled. An
invariant must then hold in every state of the new run. Any other property must hold on every fault-free continuation.
If the test is inconclusive, the explanation is dropped.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field

from conclave.base.deadline import check_deadlines
from conclave.base.errors import ConclaveError
from conclave.counterexamples.causality import StatePath, value_at, with_values
from conclave.counterexamples.continuations import Continuations, RunPoint
from conclave.language.counters import normal_form, reset_dead_counters
from conclave.language.formula import Formula, is_ctl
from conclave.language.model import Model, RuleAction, State
from conclave.language.properties import Property, Scope
from conclave.language.steps import Step
from conclave.runs.interpreter import Interpreter, Message, StepOutcome
from conclave.runs.refutation import holds_at_end
from conclave.runs.replay import ReplayError, replay
from conclave.runs.trace import Trace, TraceStep


@dataclass(frozen=True)
class Intervention:
    """A modification of a trace.

    without: the numbers of the steps to omit.
    deliver_before: by step number, a message to deliver before that step.
    frozen: by step number, the locations that the step must leave unchanged.
    initial: a replacement for the initial state.
    """

    without: frozenset[int] = frozenset()
    deliver_before: Mapping[int, Message] = field(default_factory=dict)
    frozen: Mapping[int, tuple[StatePath, ...]] = field(default_factory=dict)
    initial: State | None = None


class Counterfactual:
    """Evaluates a property on variations of its counterexample."""

    def __init__(
        self,
        trace: Trace,
        prop: Property | Formula,
        model: Model | None = None,
        cache: dict[State, list[StepOutcome]] | None = None,
    ) -> None:
        """Set up the analysis of one counterexample.

        prop: the violated property, or a formula with resolved predicates.
        model: the model with normalized counters, if the trace shows their actual values.
        cache: see ``Continuations``.
        """
        self.trace, self.prop, self.model = trace, prop, model or trace.model
        self._interpreter = Interpreter(trace.model)
        self._rules = {rule.name: rule for rule in trace.model.rules}
        cache = {} if cache is None else cache
        self._continuations = Continuations(self.model, cache)
        self._witness_search = Continuations(self.model, cache)
        """A separate budget for existential queries, which may succeed early even if the state space is too large."""

    @property
    def is_invariant(self) -> bool:
        return isinstance(self.prop, Property) and self.prop.scope is Scope.ALWAYS

    def is_bad(self, state: State) -> bool:
        assert isinstance(self.prop, Property)
        return not self._interpreter.evaluate(self.prop.function, state)

    def is_prevented_by(self, *interventions: Intervention) -> bool:
        """Return whether each of the interventions provably prevents the violation."""
        try:
            return bool(interventions) and all(self._satisfies(self.replay_with(i)) for i in interventions)
        except ConclaveError:
            return False

    def can_recover_after(self, number: int) -> bool:
        """Return whether the formula can still be satisfied after step ``number``."""
        state = self.trace.states[number]
        try:
            assert isinstance(self.prop, Formula)
            return self._continuations.can_satisfy(self._normalize(state), self.prop)
        except ConclaveError:
            return False

    def holds_without(self, step: Step) -> bool:
        """Return whether the LTL formula holds on every fair run that avoids ``step`` from the start of the loop on."""
        assert self.trace.loop_start is not None and isinstance(self.prop, Formula)
        try:
            return self._continuations.always_satisfy(self._prefix(self.trace.loop_start), self.prop, excluded=step)
        except ConclaveError:
            return False

    def may_hold(self, *interventions: Intervention) -> bool:
        """Return whether, after each of the interventions, some continuation provably satisfies the property."""
        try:
            return all(self._can_hold(self._normalized_run(self.replay_with(i))) for i in interventions)
        except ConclaveError:
            return False

    def decisive_step(self) -> int | None:
        """Return the number of the step that makes the violation inevitable, if one is found."""
        try:
            for number in range(len(self.trace), 0, -1):
                if self._can_hold(self._prefix(number - 1)):
                    return number if self._continuations.always_fail(self._prefix(number), self.prop) else None
        except ConclaveError:
            pass
        return None

    def _can_hold(self, run: list[RunPoint]) -> bool:
        if isinstance(self.prop, Property):
            return self._witness_search.holds_in_some_end(run[-1].state, self.prop)
        reaches_goal = self._witness_search.can_satisfy(run[-1].state, self.prop)
        return reaches_goal or self._witness_search.can_be_satisfied(run, self.prop)

    def _prefix(self, length: int) -> list[RunPoint]:
        later = frozenset(range(length + 1, len(self.trace) + 1))
        return self._normalized_run(self.replay_with(Intervention(without=later)))

    def _normalized_run(self, run: list[RunPoint] | None) -> list[RunPoint]:
        """Normalize the counters of a run. Raises ``ReplayError`` if the run ended in a model error."""
        if run is None:
            raise ReplayError("the run ends in a fault of the model")
        return [RunPoint(self._normalize(point.state), point.step, point.number) for point in run]

    def is_violated_without(self, omitted: frozenset[int]) -> bool:
        """Return whether the remaining steps alone form a counterexample to the state property."""
        if not isinstance(self.prop, Property) or self.trace.loop_start is not None:
            return False
        kept = [step.step for step in self.trace if step.number not in omitted]
        try:
            return not holds_at_end(self.prop, replay(self.trace.model, self.trace.initial, kept))
        except ConclaveError:
            return False

    def replay_with(self, intervention: Intervention) -> list[RunPoint] | None:
        """Replay the trace under an intervention. Return None on a model error."""
        state = self.trace.initial if intervention.initial is None else intervention.initial
        points = [RunPoint(state)]
        for step in self.trace:
            check_deadlines()
            if step.number in intervention.deliver_before:
                taken = self._delivery(state, intervention.deliver_before[step.number])
                if taken is not None:
                    if taken.state is None:
                        return None
                    state = self._clear_dead_counters(taken.state)
                    points.append(RunPoint(state, taken.step))
            if step.number in intervention.without:
                continue
            outcome = self._interpreter.perform(state, step.step) or self._receive_other(state, step)
            if outcome is None:
                continue
            if outcome.state is None:
                return None
            frozen_values = {cell: value_at(state, cell) for cell in intervention.frozen.get(step.number, ())}
            state = self._clear_dead_counters(with_values(outcome.state, frozen_values))
            points.append(RunPoint(state, outcome.step, step.number))
        return points

    def _clear_dead_counters(self, state: State) -> State:
        if self.model is self.trace.model:
            return state
        self.model.load(state)
        return reset_dead_counters(self.model)

    def _delivery(self, state: State, message: Message) -> StepOutcome | None:
        rules = [rule for rule in self._rules.values() if rule.network == message.network]
        ends = (message.target, message.source, message.content)
        for step in self._interpreter.steps(state, [rule for rule in rules if rule.action is RuleAction.METHOD]):
            if tuple(argument.value for argument in step.arguments[:3]) == ends:
                return self._interpreter.perform(state, step)
        return None

    def _receive_other(self, state: State, step: TraceStep) -> StepOutcome | None:
        """Take a receive step with another message on the same link, because the original message is missing."""
        if step.received is None:
            return None
        key = step.step.arguments[:2], step.step.arguments[3:]
        for candidate in self._interpreter.steps(state, [step.rule]):
            if (candidate.arguments[:2], candidate.arguments[3:]) == key:
                return self._interpreter.perform(state, candidate)
        return None

    def _satisfies(self, run: list[RunPoint] | None) -> bool:
        if run is None:
            return False
        if isinstance(self.prop, Property) and self.prop.scope is Scope.ALWAYS:
            return all(self._interpreter.evaluate(self.prop.function, point.state) for point in run)
        run = self._normalized_run(run)
        if isinstance(self.prop, Property):
            return self._continuations.holds_in_all_ends(run[-1].state, self.prop)
        if is_ctl(self.prop):
            return self._continuations.can_reach(run[-1].state, self.prop)
        return self._continuations.always_satisfy(run, self.prop)

    def _normalize(self, state: State) -> State:
        if self.model is self.trace.model:
            return state
        self.model.load(state)
        return normal_form(self.model)
