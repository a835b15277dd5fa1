"""What would have come of a run without one of its events: the test that every sentence of explanation has to pass.

"Because this message is lost" is a claim about runs: where it is not lost, the violation does not come. So the run is
made once more by the reference interpreter, without what is blamed, with all other steps as far as they are enabled.
A property of every state is then asked in each state of that run. Any other property depends on how the run goes on:
there every continuation without further faults has to satisfy it. What cannot be shown is not said.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field

from conclave.base.deadline import keep_going
from conclave.base.errors import ConclaveError
from conclave.counterexamples.causes import Cell, value_at, with_values
from conclave.counterexamples.continuations import Continuations, Moment
from conclave.language.counters import forgotten, lowest_form
from conclave.language.formula import Formula, is_branching
from conclave.language.model import Action, Model, State
from conclave.language.properties import Property, Scope
from conclave.language.steps import Step
from conclave.runs.interpreter import Interpreter, Message, StepOutcome
from conclave.runs.refutation import holds_at_end
from conclave.runs.replay import ReplayError, replay
from conclave.runs.trace import Trace, TraceStep


@dataclass(frozen=True)
class Intervention:
    """What is changed in a run.

    without: numbers of steps that are not taken. first: by the number of a step, a message that is taken before it.
    kept: by the number of a step, parts of the state that it leaves as they are. initial: another initial state.
    """

    without: frozenset[int] = frozenset()
    first: Mapping[int, Message] = field(default_factory=dict)
    kept: Mapping[int, tuple[Cell, ...]] = field(default_factory=dict)
    initial: State | None = None


class Counterfactual:
    """A run that refutes a property, and runs that differ from it by little."""

    def __init__(
        self,
        trace: Trace,
        asked: Property | Formula,
        model: Model | None = None,
        known: dict[State, list[StepOutcome]] | None = None,
    ) -> None:
        """asked: a formula has its predicates resolved. model: as that of the run, but one that keeps only the
        distances between endless numbers, if the run is told with the numbers themselves. known: see ``Continuations``.
        """
        self.trace, self.asked, self.model = trace, asked, model or trace.model
        self._interpreter = Interpreter(trace.model)
        self._rules = {rule.name: rule for rule in trace.model.rules}
        known = {} if known is None else known
        self._continuations = Continuations(self.model, known)
        self._chances = Continuations(self.model, known)
        """For questions that one good way on answers, which few states may tell where there are too many in all."""

    @property
    def is_about_every_state(self) -> bool:
        """Whether the property is asked in each state, however the run goes on."""
        return isinstance(self.asked, Property) and self.asked.scope is Scope.ALWAYS

    def is_bad(self, state: State) -> bool:
        """Whether a state violates a property of states."""
        assert isinstance(self.asked, Property)
        return not self._interpreter.evaluate(self.asked.function, state)

    def avoided_by(self, *interventions: Intervention) -> bool:
        """Whether the violation comes after none of these; False also where that cannot be shown."""
        try:
            return bool(interventions) and all(self._is_avoided(self.run(one)) for one in interventions)
        except ConclaveError:
            return False

    def can_end_well(self, number: int) -> bool:
        """Whether the run can go on after so many steps in a way that satisfies the property."""
        state = self.trace.states[number]
        try:
            assert isinstance(self.asked, Formula)
            return self._continuations.can_satisfy(self._lowest(state), self.asked)
        except ConclaveError:
            return False

    def ends_without(self, step: Step) -> bool:
        """Whether a formula of linear time holds of every fair run that has no such step from the loop on."""
        assert self.trace.loop_start is not None and isinstance(self.asked, Formula)
        try:
            return self._continuations.always_satisfy(self._begun(self.trace.loop_start), self.asked, never=step)
        except ConclaveError:
            return False

    def may_hold(self, *interventions: Intervention) -> bool:
        """Whether the run can go on after each of these so that the property holds; False where that is not shown."""
        try:
            return all(self._can_hold(self._distances(self.run(one))) for one in interventions)
        except ConclaveError:
            return False

    def settled_by(self) -> int | None:
        """The number of the step before which the run could still go on well, and after which it no longer can."""
        try:
            for number in range(len(self.trace), 0, -1):
                if self._can_hold(self._begun(number - 1)):
                    return number if self._continuations.always_fail(self._begun(number), self.asked) else None
        except ConclaveError:
            pass
        return None

    def _can_hold(self, run: list[Moment]) -> bool:
        if isinstance(self.asked, Property):
            return self._chances.can_end_well(run[-1].state, self.asked)
        is_soon = self._chances.can_satisfy(run[-1].state, self.asked)
        return is_soon or self._chances.can_be_satisfied(run, self.asked)

    def _begun(self, steps: int) -> list[Moment]:
        """The first steps of the run."""
        return self._distances(self.run(Intervention(without=frozenset(range(steps + 1, len(self.trace) + 1)))))

    def _distances(self, run: list[Moment] | None) -> list[Moment]:
        """A run with the distances between endless numbers; ``ReplayError`` if it ends in a fault of the model."""
        if run is None:
            raise ReplayError("the run ends in a fault of the model")
        return [Moment(self._lowest(moment.state), moment.step, moment.number) for moment in run]

    def is_shown_without(self, aside: frozenset[int]) -> bool:
        """Whether the other steps alone are a run that refutes a property of states."""
        if not isinstance(self.asked, Property) or self.trace.loop_start is not None:
            return False
        kept = [step.step for step in self.trace if step.number not in aside]
        try:
            return not holds_at_end(self.asked, replay(self.trace.model, self.trace.initial, kept))
        except ConclaveError:
            return False

    def run(self, change: Intervention) -> list[Moment] | None:
        """The run after an intervention; None if it ends in a fault of the model."""
        state = self.trace.initial if change.initial is None else change.initial
        moments = [Moment(state)]
        for step in self.trace:
            keep_going()
            if step.number in change.first:
                taken = self._delivery(state, change.first[step.number])
                if taken is not None:
                    if taken.state is None:
                        return None
                    state = self._told(taken.state)
                    moments.append(Moment(state, taken.step))
            if step.number in change.without:
                continue
            outcome = self._interpreter.perform(state, step.step) or self._similar(state, step)
            if outcome is None:
                continue
            if outcome.state is None:
                return None
            held = {cell: value_at(state, cell) for cell in change.kept.get(step.number, ())}
            state = self._told(with_values(outcome.state, held))
            moments.append(Moment(state, outcome.step, step.number))
        return moments

    def _told(self, state: State) -> State:
        """A state as runs tell it."""
        if self.model is self.trace.model:
            return state
        self.model.load(state)
        return forgotten(self.model)

    def _delivery(self, state: State, message: Message) -> StepOutcome | None:
        """The step by which a message arrives."""
        rules = [rule for rule in self._rules.values() if rule.network == message.network]
        ends = (message.target, message.source, message.content)
        for step in self._interpreter.steps(state, [rule for rule in rules if rule.action is Action.METHOD]):
            if tuple(argument.value for argument in step.arguments[:3]) == ends:
                return self._interpreter.perform(state, step)
        return None

    def _similar(self, state: State, step: TraceStep) -> StepOutcome | None:
        """The same step on another message of its link, where that of the run is not there."""
        if step.received is None:
            return None
        wanted = step.step.arguments[:2], step.step.arguments[3:]
        for other in self._interpreter.steps(state, [step.rule]):
            if (other.arguments[:2], other.arguments[3:]) == wanted:
                return self._interpreter.perform(state, other)
        return None

    def _is_avoided(self, run: list[Moment] | None) -> bool:
        if run is None:
            return False
        if isinstance(self.asked, Property) and self.asked.scope is Scope.ALWAYS:
            return all(self._interpreter.evaluate(self.asked.function, moment.state) for moment in run)
        run = self._distances(run)
        if isinstance(self.asked, Property):
            return self._continuations.always_ends_well(run[-1].state, self.asked)
        if is_branching(self.asked):
            return self._continuations.can_reach(run[-1].state, self.asked)
        return self._continuations.always_satisfy(run, self.asked)

    def _lowest(self, state: State) -> State:
        if self.model is self.trace.model:
            return state
        self.model.load(state)
        return lowest_form(self.model)
