"""Writes the time of a step as a sum of the waits that lead to it.

The time of an expiry is tied to the step that started its timer, and that of a receipt to the step that sent the
message. Following these constraints backwards gives a *chain* of waits. If a step of the chain reads what another
step wrote during such a wait, as a poll does, then the chain goes on from that writer.
"""

from bisect import bisect_left, bisect_right
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from itertools import accumulate
from typing import NamedTuple

from conclave.base.deadline import check_deadlines
from conclave.base.exact import Time, exact
from conclave.engines.search.remembering_interpreter import RememberingInterpreter
from conclave.explaining.time_axis import TimeAxis
from conclave.explaining.why.causality import CausalGraph
from conclave.language.faults.suspends import is_suspend
from conclave.language.model import State
from conclave.language.rules import RuleKind
from conclave.language.steps import Step
from conclave.language.timeouts.clock import RuleTimer
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import has_waits, ticks_of, wait
from conclave.language.timers import has_instants
from conclave.semantics.interpreter.clocked_steps import Moment
from conclave.semantics.interpreter.growth import loop_key
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.waiting import due_steps
from conclave.semantics.traces.replay import trace_step
from conclave.semantics.traces.trace import Trace, TraceStep, with_inner_states

LATENCY = "latency"
LATE_MESSAGE = "late message"
REST = "rest of"
DELAY = "delay of"
SUSPEND = "suspend"

_MAX_FURTHER_STEPS = 120
"""Bounds the time of an explanation. An event that comes later gets no sum."""
_MAX_TESTED_WAITS = 100
"""Finding a writer takes experiments. The earlier waits of a longer chain follow only timers and messages."""


class Wait(NamedTuple):
    """The time between two steps, given by number. ``timer`` is set if that ran for all of this time, and expired."""

    start: int
    end: int
    name: str
    length: Time
    timer: RuleTimer | None = None


def total(waits: Sequence[Wait]) -> Time:
    return exact(sum(one.length for one in waits))


def has_suspend(trace: Trace) -> bool:
    """Return whether timers stand still in a run, so that a wait may last longer than its timer."""
    return any(is_suspend(step.rule) for step in trace)


def format_sum(waits: Sequence[Wait]) -> str:
    """Such as "25 (latency 5 + 2 × retry 10)", or "10 (retry)"."""
    terms = format_terms(waits)
    return f"{total(waits)} ({terms})" if terms else "0"


def format_terms(waits: Sequence[Wait]) -> str:
    lasting = [one for one in waits if one.length]
    if len(lasting) == 1:
        return lasting[0].name
    counts = Counter(f"{one.name} {one.length}" for one in lasting)
    return " + ".join(term if count == 1 else f"{count} × {term}" for term, count in counts.items())


def moment_of(interpreter: Interpreter, state: State) -> Moment:
    assert interpreter.clocked is not None
    return interpreter.clocked.moment(state)


class Chains:
    """Works on a copy of a trace whose steps end where time starts a timer or enables a rule."""

    def __init__(self, given: Trace) -> None:
        taken = {step.rule.name: step.rule for step in given if not (step.received or step.is_fault_of_environment)}
        trace = with_inner_states(given, [], list(taken.values()))
        self._given_numbers = _given_numbers(given, trace)
        self._trace = trace
        self._timing = timing_of(trace.model)
        self._interpreter = Interpreter(trace.model)
        self._causes = CausalGraph(trace)
        self._sent = {arrow.end: arrow.sent for arrow in reversed(self._causes.arrows)}
        self.times = TimeAxis(trace).times

    def to(self, number: int, first: int = 0) -> list[Wait]:
        """Return the waits from step ``first`` to a step. The first of them may be only a part of one."""
        given = self._given_numbers
        chain = self._chain(bisect_right(given, number) - 1, bisect_right(given, first) - 1)
        return [one._replace(start=given[one.start], end=given[one.end]) for one in chain]

    def _chain(self, number: int, first: int) -> list[Wait]:
        chain: list[Wait] = []
        ends = set[int]()
        writers = {first}
        while number > first:
            check_deadlines()
            step = self._trace[number - 1]
            if len(chain) < _MAX_TESTED_WAITS:
                writers.update(self._writers_for(step))
            start, name, timer = self._anchor(step)
            ends.add(number)
            writers = writers - ends
            may_poll = timer is None or any(one.step == step.step for one in self._before(step))
            latest = max(writers) if may_poll or self._is_overdue(step, start, timer) else first
            is_shorter = self.times[start] < self.times[latest]
            if is_shorter or timer is not None:
                writers = {first}
            if self.times[start] < self.times[number]:
                start = max(start, latest)
            if is_shorter and timer is not None:
                name = f"{REST} {name}"
                timer = None
            suspended = self._suspended_time(timer, start, number)
            chain.append(Wait(start, number, name, exact(self.times[number] - self.times[start] - suspended), timer))
            if suspended:
                chain.append(Wait(start, start, SUSPEND, suspended))
            number = start
        return chain[::-1]

    def _suspended_time(self, timer: RuleTimer | None, start: int, end: int) -> Time:
        """Return for how long suspends have stopped a timer that runs between two steps."""
        if timer is None or not self._timing.stops_in_suspend(timer):
            return 0
        steps = self._trace.steps[start:end]
        stopped = (step.number for step in steps if not moment_of(self._interpreter, step.before).counts(timer))
        return exact(sum(self.times[number] - self.times[number - 1] for number in stopped))

    def _is_overdue(self, step: TraceStep, start: int, timer: RuleTimer | None) -> bool:
        """Return whether a timeout has waited for more than its timer, as for the end of a pause."""
        if timer is None or not timer.timeout.has_deadline:
            return False
        longest = moment_of(self._interpreter, step.before).duration(timer).longest
        return bool(self.times[step.number] - self.times[start] > longest * self._timing.resolution)

    def _before(self, step: TraceStep) -> Iterator[TraceStep]:
        """Yield the earlier steps, the latest first."""
        return (self._trace.steps[k] for k in reversed(range(step.number - 1)))

    def _writers_for(self, step: TraceStep) -> Iterator[int]:
        """Yield the steps of the algorithm that have written a variable which decides what this step does."""
        names = list(self._trace.model.variables)
        if self.times[step.number] > self.times[step.number - 1]:
            return
        for cause in self._causes.dependencies_of(step):
            written = {names[cell[0]] for cell in cause.cells} - {*self._timing.variables, *self._trace.model.networks}
            if written and not self._trace[cause.source - 1].is_fault_of_environment:
                yield cause.source

    def _anchor(self, step: TraceStep) -> tuple[int, str, RuleTimer | None]:
        """Return the step from which this one has waited, the name of that wait, and its timer."""
        earlier = self._before(step)
        if timer := self._timing.timer_of(step.rule, step.step.arguments):
            return next((one.number for one in earlier if self._starts(one, timer)), 0), step.rule.method, timer
        if step.rule.kind is RuleKind.RECEIVE:
            sent = self._sent.get(step.number, 0)
            is_late = self.times[step.number] - self.times[sent] > self._timing.latency * self._timing.resolution
            return sent, LATE_MESSAGE if is_late else LATENCY, None
        if self.times[step.number] > self.times[step.number - 1]:
            return self._start_of_lease(step, earlier)
        enabling = (one.number for one in earlier if self._interpreter.perform(one.before, step.step) is None)
        return next(enabling, 0), f"{DELAY} {step.rule.name}", None

    def _starts(self, step: TraceStep, timer: RuleTimer) -> bool:
        assert step.state is not None
        before, after = (moment_of(self._interpreter, state) for state in (step.before, step.state))
        return not after.waited(timer) and (before.waited(timer) > 0 or not before.runs(timer))

    def _start_of_lease(self, tick: TraceStep, earlier: Iterator[TraceStep]) -> tuple[int, str, None]:
        """A tick matters if a ``Timer`` runs out in it, or a clock passes an ``Instant``."""
        if has_instants(self._trace.model):
            from conclave.explaining.timing.passed_instants import origin_of_passed_instant

            if origin := origin_of_passed_instant(self._interpreter, self._trace, tick):
                return *origin, None
        changes = (change for change in tick.changes if change.variable not in self._timing.variables)
        ended = {change.place: change.variable for change in changes if change.after == "0"}
        for step in earlier:
            if step.rule.timing is not tick.rule.timing:
                for change in step.changes:
                    if change.place in ended:
                        return step.number, change.variable, None
        return 0, next(iter(ended.values()), "waiting"), None


def _given_numbers(given: Trace, split: Trace) -> list[int]:
    """Return for each step number of a split trace, and for 0, the number of the step of which it is a part."""
    ends, part_ends = ([*accumulate((ticks_of(one.step) for one in run), initial=0)] for run in (given, split))
    return [bisect_left(ends, end) for end in part_ends]


def continued(
    trace: Trace, is_goal: Callable[[State], bool], held: RuleTimer | None = None, max_steps: int = _MAX_FURTHER_STEPS
) -> Trace | None:
    """Go on to a goal, without a fault, and with each step as late as it may be.

    held: a timer that is set back to one tick before each step. The result is then no run of the model.
    """
    interpreter = RememberingInterpreter(trace.model)
    state = trace.states[-1]
    rules = {rule.name: rule for rule in trace.model.rules}
    steps = list(trace.steps)
    seen: set[State] = set()
    while not is_goal(state):
        check_deadlines()
        if (key := loop_key(trace.model, state)) in seen:
            return None
        seen.add(key)
        state = state if held is None else set_back(interpreter, state, held, ticks=1)
        outcomes = (interpreter.perform(state, step) for step in _latest_steps(interpreter, state, held))
        options = {one.state: one for one in outcomes if one is not None and one.state is not None}
        if not options or len(steps) == len(trace) + max_steps:
            return None
        after = max(options, key=is_goal)
        steps.append(trace_step(trace.model, rules[options[after].step.rule], len(steps) + 1, state, options[after]))
        state = after
    return replace(trace, steps=tuple(steps), loop_start=None)


def set_back(interpreter: Interpreter, state: State, timer: RuleTimer, ticks: int = 0) -> State:
    assert interpreter.clocked is not None
    moment = Moment(interpreter.clocked, state)
    moment.write(timer.timeout.waited, timer.indices, ticks)
    return tuple(moment.values.values())


def _latest_steps(interpreter: Interpreter, state: State, held: RuleTimer | None) -> Iterator[Step]:
    """Yield the steps that are due, and the wait for the next ones."""
    model = interpreter.model
    rules = {rule.name: rule for rule in model.rules}
    for step in due_steps(interpreter, state):
        if held is None or timing_of(model).timer_of(rules[step.rule], step.arguments) is not held:
            yield step
    ticks = interpreter.next_deadline(state) if has_waits(model) else None
    yield wait(model, ticks or 1)
