"""Lets a changed run go on without faults, to see whether it gets to the goal that its counterexample misses.

There are two schedules. In the *earliest* one, messages arrive at once and timers expire as soon as they may. If that
alone leads from a loop to the goal, it cannot test a cause, and the steps of the loop are repeated in its place.
"""

from collections.abc import Callable, Iterator
from functools import partial

from conclave.engines.counterexamples.confirm import Observer, goals_of
from conclave.explaining.why.rerun import RunExtension
from conclave.language.formulas.formula import (
    Formula,
    steps_of,
)
from conclave.language.model import Model, Rule, State
from conclave.language.properties import Property
from conclave.language.rules import Pace, RuleKind
from conclave.language.steps import Step
from conclave.semantics.interpreter.growth import loop_key
from conclave.semantics.interpreter.waiting import prolonged
from conclave.semantics.traces.trace import Trace

_MAX_STEPS = 300
_MIN_SETTLED_STEPS = 30
"""Timers with unrelated periods take long to close a loop. A goal that holds for so many steps counts as lasting."""


class Goal:
    """The conditions on a state that a counterexample lacks in the end. One of them would satisfy the property."""

    def __init__(self, trace: Trace, prop: Property | Formula) -> None:
        observer = Observer(trace.model)
        self.loop = trace.states[-1:] if trace.loop_start is None else trace.states[trace.loop_start :]
        if isinstance(prop, Property):
            wanted = [(partial(observer.interpreter.evaluate, prop.function), True)]
        else:
            wanted = [(partial(observer.holds, goal), lasts) for goal, lasts in goals_of(prop) if not steps_of(goal)]

        # Of a conjunction, the loop may satisfy some parts.
        missed = [(test, lasts) for test, lasts in wanted if not (all if lasts else any)(map(test, self.loop))]
        self.tests = [test for test, _ in missed]
        self.enough_once = {number for number, (_, lasts) in enumerate(missed) if not lasts}
        self.comes_and_goes = any(map(self.met_in, self.loop))

    def met_in(self, state: State) -> set[int]:
        return {number for number, test in enumerate(self.tests) if test(state)}


Schedule = Callable[[RunExtension], Iterator[None]]
"""Extends a run by one round, and yields after each step."""


def is_scheduled(rule: Rule) -> bool:
    """Return whether a rule's steps happen by themselves, unlike faults and optional steps."""
    return rule.kind is not RuleKind.FAULT and (rule.is_fair or rule.expiry is not None or rule.timing is not Pace.LATE)


def earliest_schedule(model: Model) -> Schedule:
    """In a round, each step is taken at most once, so that none starves another. Then time passes."""
    ticks = [rule for rule in model.rules if rule.timing is Pace.TICK and is_scheduled(rule)]
    rules = [rule for rule in model.rules if rule.timing is not Pace.TICK and is_scheduled(rule)]
    rules.sort(key=lambda rule: (rule.network is None, rule.expiry is not None))

    def take_round(run: RunExtension) -> Iterator[None]:
        interpreter = run.interpreter
        taken: set[Step | None] = set()
        while run.take(step for step in interpreter.steps(run.state, rules) if step not in taken):
            taken.add(run.points[-1].step)
            yield
        if run.take(prolonged(interpreter, run.state, step) for step in interpreter.steps(run.state, ticks)):
            yield

    return take_round


def loop_schedule(trace: Trace) -> Schedule:
    def take_round(run: RunExtension) -> Iterator[None]:
        for step in trace.steps[trace.loop_start :]:
            run.repeat(step, ())
            yield

    return take_round


def attains(goal: Goal, run: RunExtension, schedule: Schedule, normalize: Callable[[State], State]) -> bool:
    """Extend a run until it attains the goal, or closes a loop without it."""
    settled_steps = max(2 * len(goal.loop), _MIN_SETTLED_STEPS)
    met = [goal.met_in(run.state)]
    round_starts: dict[State, int] = {}
    while (start := loop_key(run.interpreter.model, normalize(run.state))) not in round_starts:
        round_starts[start] = len(met) - 1
        for _ in schedule(run):
            met.append(goal.met_in(run.state))
            is_settled = len(met) > settled_steps and set.intersection(*met[-settled_steps:])
            if is_settled or met[-1] & goal.enough_once:
                return True
            if len(met) > _MAX_STEPS:
                return False
    return bool(set.intersection(*met[round_starts[start] :]))
