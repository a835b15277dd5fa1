"""The counterfactual test that every explanation must pass: without the alleged cause, the violation does not occur.

The trace is taken again without the blamed event (``rerun.py``). An invariant or a step property must then hold
throughout the new run. For any other property, the new run goes on (``continuation.py``) and must attain the goal that
the trace misses under the same schedule. An inconclusive test confirms nothing.
"""

from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cached_property
from itertools import islice, pairwise
from random import Random

from conclave.base.deadline import check_deadlines
from conclave.base.errors import ConclaveError
from conclave.base.work import TRIAL_STEP, spend
from conclave.explaining.why.arrows import Arrow
from conclave.explaining.why.causality import link_of
from conclave.explaining.why.continuation import Goal, Schedule, attains, earliest_schedule, loop_schedule
from conclave.explaining.why.rerun import RunExtension, RunPoint
from conclave.hints.recording.cells import StatePath
from conclave.language.data.counters import normal_form, reset_dead_counters
from conclave.language.data.types import Plain
from conclave.language.formulas.formula import Always, Formula, is_ctl, is_propositional
from conclave.language.model import Model, State
from conclave.language.properties import Property, Scope
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.interpreter.inside_waits import inner_states
from conclave.semantics.interpreter.interpreter import Interpreter, Message
from conclave.semantics.interpreter.swarm import run_without_faults
from conclave.semantics.results.refutation import holds_at_end
from conclave.semantics.traces.replay import ReplayError, replay
from conclave.semantics.traces.step_properties import EveryStep
from conclave.semantics.traces.trace import Trace

_LUCKY_RUNS = 4
_LUCKY_STEPS = 60


@dataclass(frozen=True)
class Intervention:
    """A modification of a trace.

    without: the numbers of the steps to omit.
    deliver_before: by step number, a message to deliver before that step.
    frozen: by step number, the locations that the step must leave unchanged.
    initial: a replacement for the initial state, or for the state after the ``skipped`` first steps.
    lost: the messages that stay lost, although the fault that loses them is omitted.
    """

    without: frozenset[int] = frozenset()
    deliver_before: Mapping[int, Message] = field(default_factory=dict)
    frozen: Mapping[int, tuple[StatePath, ...]] = field(default_factory=dict)
    initial: State | None = None
    skipped: int = 0
    lost: tuple[Arrow, ...] = ()

    def unchanged_steps(self, length: int) -> int:
        """Return how many steps at the beginning of a trace of this length stay as they are."""
        if self.initial is not None:
            return self.skipped
        changed = (*self.without, *self.deliver_before, *self.frozen, *(arrow.sent for arrow in self.lost))
        return max(min(changed, default=length + 1) - 1, 0)


def cells_in_transit(model: Model, message: Message) -> dict[StatePath, Plain]:
    """Return the cells that sending a message on an empty link changes, with their new values."""
    link = link_of(model, message)
    cells: dict[StatePath, Plain] = {link: (message.content,)}
    timed = timing_of(model).links.get(message.network)
    if timed is not None and timed.ages:
        cells[list(model.variables).index(timed.ages), *link[1:]] = (0,)
    return cells


class Counterfactual:
    """Evaluates a property on variations of its counterexample."""

    def __init__(
        self, trace: Trace, prop: Property | Formula, model: Model | None = None, is_spent: Callable[[], bool] = bool
    ) -> None:
        """Set up the analysis of one counterexample.

        prop: the violated property, or a formula with resolved predicates.
        model: the model with normalized counters, if the trace shows their actual values.
        is_spent: once it is true, all further trials are inconclusive.
        """
        self.trace = trace
        self.prop = prop
        self.model = model or trace.model
        self._interpreter = Interpreter(trace.model)
        self._is_spent = is_spent
        self._replays: dict[str, list[RunPoint] | None] = {}
        self._outcomes: dict[str, bool | None] = {}

    @property
    def is_invariant(self) -> bool:
        return isinstance(self.prop, Property) and self.prop.scope is Scope.ALWAYS

    @property
    def is_safety(self) -> bool:
        """Whether nothing that happens later makes up for the violation."""
        is_bad_prefix = isinstance(self.prop, Formula) and not is_ctl(self.prop) and self.trace.loop_start is None
        is_always = isinstance(self.prop, Always) and is_propositional(self.prop.operand)
        return self.is_invariant or is_bad_prefix or is_always

    def is_bad(self, state: State, before: State | None = None) -> bool:
        """A step property is asked of the step from ``before``, by default the state before the trace's last step."""
        assert isinstance(self.prop, Property)
        if isinstance(self.prop.function, EveryStep):
            return not self.prop.function.allows(self.trace.model, before or self.trace[-1].before, state)
        return not self._interpreter.evaluate(self.prop.function, state)

    @cached_property
    def goal(self) -> Goal:
        return Goal(self.trace, self.prop)

    @cached_property
    def is_stuck_at_earliest(self) -> bool:
        """Whether the trace misses its goal even if it goes on with the earliest schedule."""
        return not self.attains_goal(self.rerun_from(self.goal.loop[0]), earliest_schedule(self.trace.model))

    @property
    def schedule(self) -> Schedule:
        is_earliest = self.trace.loop_start is None or self.is_stuck_at_earliest
        return earliest_schedule(self.trace.model) if is_earliest else loop_schedule(self.trace)

    def rerun_from(self, state: State) -> RunExtension:
        return RunExtension(self._interpreter, [RunPoint(state)], self._stored_form)

    def attains_goal(self, run: RunExtension, schedule: Schedule) -> bool:
        return attains(self.goal, run, schedule, self._normalize)

    def can_be_lucky(self) -> bool:
        """Return whether one of a few random runs without faults leads from the loop to the goal."""
        runs = (run_without_faults(self._interpreter, self.goal.loop[0], Random(seed)) for seed in range(_LUCKY_RUNS))
        return any(self.goal.met_in(state) for run in runs for state, _ in islice(run, _LUCKY_STEPS))

    def is_prevented_by(self, *interventions: Intervention) -> bool:
        """Return whether each of the interventions prevents the violation."""
        return bool(interventions) and all(map(self._prevents, interventions))

    def persists_with(self, intervention: Intervention) -> bool:
        """Return whether the changed run violates the property, too."""
        return self._prevents(intervention) is False

    def _prevents(self, intervention: Intervention) -> bool | None:
        """Return whether the changed run satisfies the property, or None if the test is inconclusive."""
        if (key := repr(intervention)) not in self._outcomes:
            self._outcomes[key] = None
            with suppress(ConclaveError, ReplayError):
                if run := self.replay_with(intervention):
                    self._outcomes[key] = self._satisfies(run)
        return self._outcomes[key]

    def is_prevented_from(self, state: State, number: int) -> bool:
        """Return whether the violation, or the setback of this round, is avoided if a step leads to ``state``."""
        intervention = Intervention(initial=state, skipped=number)
        if not self.is_safety and self.goal.comes_and_goes:
            run = self.replay_with(intervention)
            is_kept = run is not None and all(self.goal.met_in(point.state) for point in run)
            if is_kept and not all(map(self.goal.met_in, self.trace.states[number:])):
                return True
        return self.is_prevented_by(intervention)

    def _points(self, length: int) -> list[RunPoint]:
        steps = zip(self.trace.states[1:], self.trace[:length], strict=False)
        return [RunPoint(self.trace.initial), *(RunPoint(state, step.step, step.number) for state, step in steps)]

    def is_violated_without(self, omitted: frozenset[int]) -> bool:
        """Return whether the remaining steps alone form a counterexample to the state property."""
        if not isinstance(self.prop, Property) or self.prop.is_about_steps or self.trace.loop_start is not None:
            return False
        kept = [step.step for step in self.trace if step.number not in omitted]
        with suppress(ConclaveError, ReplayError):
            return not holds_at_end(self.prop, replay(self.trace.model, self.trace.initial, kept))
        return False

    def replay_with(self, intervention: Intervention) -> list[RunPoint] | None:
        """Replay the trace under an intervention. Return None if that fails, as on a model error."""
        if (key := repr(intervention)) not in self._replays:
            self._replays[key] = self._replay(intervention)
        return self._replays[key]

    def _replay(self, intervention: Intervention) -> list[RunPoint] | None:
        known = intervention.unchanged_steps(len(self.trace.states) - 1)
        start = self._points(known) if intervention.initial is None else [RunPoint(intervention.initial)]
        run = RunExtension(self._interpreter, start, self._stored_form)
        with suppress(ReplayError):
            for step in self.trace[known:]:
                if early := intervention.deliver_before.get(step.number):
                    run.take(s for s in run.deliveries(early) if s.arguments[2].value == early.content)
                if step.number not in intervention.without:
                    lost = (arrow.message for arrow in intervention.lost if arrow.sent == step.number)
                    links = [cell for message in lost for cell in cells_in_transit(self.trace.model, message)]
                    run.repeat(step, (*intervention.frozen.get(step.number, ()), *links))
            while self.is_invariant and run.take(run.due_steps()):
                pass  # The violation may come later in the same instant.
            return run.points
        return None

    def _stored_form(self, state: State) -> State:
        """Every step of a replay comes by here, so this is where its work ends."""
        check_deadlines()
        spend(TRIAL_STEP)
        if self._is_spent():
            raise ReplayError("the work for trials is spent")
        return self._normalize(state, reset_dead_counters)

    def _satisfies(self, run: list[RunPoint]) -> bool:
        if self.is_invariant:
            return len(self.trace) > 0 and not any(self._is_violated_by(old.state, new) for old, new in pairwise(run))

        if not self.goal.tests:
            return False
        longer = self.rerun_from(run[-1].state)
        is_attained = self.attains_goal(longer, self.schedule)
        if isinstance(self.prop, Property):  # it says nothing about a run that does not end
            return is_attained or any(True for _ in self.schedule(longer))
        return is_attained and (not self.is_safety or all(self.goal.met_in(p.state) for p in (*run, *longer.points)))

    def _is_violated_by(self, before: State, point: RunPoint) -> bool:
        """Return whether a step violates the invariant. In a changed run, that may begin and end within a wait."""
        assert isinstance(self.prop, Property) and point.step is not None
        if self.is_bad(point.state, before):
            return True
        if self.prop.is_about_steps:
            return False
        inner = inner_states(self._interpreter, before, point.step, predicates=[self.prop.function])
        return any(self.is_bad(state) for _, state in inner)

    def _normalize(self, state: State, form: Callable[[Model], State] = normal_form) -> State:
        """Bring the counters of a state into ``form``, if the trace shows their actual values."""
        if self.model is self.trace.model:
            return state
        self.model.load(state)
        return form(self.model)
