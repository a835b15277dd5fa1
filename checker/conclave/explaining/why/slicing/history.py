"""Links the steps of a run: which one wrote a cell, sent a message, or started a timer.

A place in the run, ``at``, is the number of steps taken so far. So step 5 reads the state at 4.
Time may enable a rule and disable it again within a wait, so what is said of a rule over a period needs its ``points``.
"""

from collections.abc import Iterator
from enum import Enum, auto
from functools import cached_property
from itertools import accumulate, pairwise, takewhile
from math import floor
from types import FunctionType
from typing import NamedTuple

from conclave.base.deadline import check_deadlines
from conclave.base.exact import Time
from conclave.explaining.time_axis import TimeAxis
from conclave.explaining.why.arrows import Arrow, arrows_of
from conclave.hints.recording.cells import cell_value
from conclave.hints.recording.events import Cell, Effect, Recording, Send, Value, Write, inputs_of
from conclave.hints.recording.recorder import Recorder
from conclave.language.classes.marks import mark_value
from conclave.language.model import Rule, State
from conclave.language.rules import Pace
from conclave.language.steps import Step
from conclave.language.timeouts.clock import RuleTimer
from conclave.language.timeouts.stretching import fixed_rates
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import has_drifting_timers, has_phases, ticks_of
from conclave.semantics.interpreter.inside_waits import inner_states
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.traces.trace import Trace

LOOK_BACK = 1_000
"""So many steps are searched for a write that has left a value as it was. Twice as many would cost a whole *Why*."""


class Writer(NamedTuple):
    """The step that wrote a cell, or 0 for its initial value. Without ``write``, Conclave's own code wrote it."""

    number: int
    write: Write | None


class Sender(NamedTuple):
    number: int
    send: Send | None


class Point(NamedTuple):
    """The state after step ``at``, or one within it if that is a wait. ``time`` is in the author's unit."""

    at: int
    time: Time
    state: State
    is_inner: bool = False


class StartCause(Enum):
    INITIAL = auto()
    RESTART = auto()
    EXPIRY = auto()
    ENABLED = auto()


class TimerStart(NamedTuple):
    """``effect`` is the call of ``restart_timer``, or the write that enabled the timeout. Times are the author's.

    time: when the passing of time has enabled the timeout, in step ``number``; None for any other start.
    """

    number: int
    cause: StartCause
    effect: Effect | None
    shortest: int
    longest: int
    waited: int
    time: Time | None = None

    @property
    def duration(self) -> str:
        return str(self.longest) if self.shortest == self.longest else f"{self.shortest} to {self.longest}"

    @property
    def origin(self) -> str:
        """The words that follow "since"."""
        if self.time is not None:
            return f"time {self.time}"
        return f"step {self.number}" if self.number else "the start"


class History:
    """Records each step when it is first asked about."""

    def __init__(self, trace: Trace, look_back: int = LOOK_BACK) -> None:
        self.trace = trace
        self._look_back = look_back
        self.model = trace.model
        self.recorder = Recorder(trace.model)
        self._recordings: dict[int, Recording] = {}
        self._changed_in: dict[tuple[Cell, int], int] = {}
        self._runs: dict[tuple[RuleTimer, int, Time], bool] = {}
        self._inner_points: dict[tuple[str, int], list[Point]] = {}
        self._has_phases = has_phases(trace.model)

    @cached_property
    def arrows(self) -> tuple[Arrow, ...]:
        return arrows_of(self.trace)

    @cached_property
    def arrows_by_step(self) -> dict[int | None, list[Arrow]]:
        """The arrows that each step sends, ends or duplicates."""
        arrows: dict[int | None, list[Arrow]] = {}
        for arrow in self.arrows:
            for number in {arrow.sent, arrow.end, arrow.duplicated_at}:
                arrows.setdefault(number, []).append(arrow)
        return arrows

    @cached_property
    def _times(self) -> tuple[Time, ...]:
        """The time after each step. Without durations, it is the number of ticks."""
        ticks = (ticks_of(step.step) * self._is_tick(step.number) for step in self.trace)
        return TimeAxis(self.trace).times or tuple(accumulate(ticks, initial=0))

    def recording(self, number: int) -> Recording:
        if number not in self._recordings:
            step = self.trace[number - 1]
            is_authored = self.recorder.records(step.rule)
            is_plain_tick = self._is_tick(number) and not is_authored
            self._recordings[number] = Recording() if is_plain_tick else self.recorder.step(step.before, step.step)
        return self._recordings[number]

    # Points.

    def point(self, at: int) -> Point:
        return Point(at, self._times[at], self.trace.states[at])

    def points(self, rule: Rule, period: range) -> Iterator[Point]:
        """Yield the states of a period, and those within its waits around which the guards of a rule change."""
        for at in period:
            if at > period.start:
                yield from self._points_within(rule, at)
            yield self.point(at)

    def points_back(self, rule: Rule, last: Point) -> Iterator[Point]:
        """Yield the points of a rule from one of them back to the start."""
        yield last
        for at in range(last.at, 0, -1):
            yield from (point for point in reversed(self._points_within(rule, at)) if point.time < last.time)
            yield self.point(at - 1)

    def is_reached_by_time(self, point: Point) -> bool:
        """Return whether only time has passed before a point, in a model whose guards may read it."""
        return self._has_phases and self._is_tick(point.at)

    def _points_within(self, rule: Rule, number: int) -> list[Point]:
        if not self._has_phases:
            return []
        if (rule.name, number) not in self._inner_points:
            step = self.trace[number - 1]
            start = self._times[number - 1]
            tick = timing_of(self.model).time_taken(step.rule) or 1
            inner = inner_states(self._interpreter, step.before, step.step, [rule])
            points = [Point(number, start + ticks * tick, state, is_inner=True) for ticks, state in inner]
            self._inner_points[rule.name, number] = points
        return self._inner_points[rule.name, number]

    @cached_property
    def _interpreter(self) -> Interpreter:
        return Interpreter(self.model)

    # Cells.

    def writers(self, cell: Cell, at: int, after: int = 0) -> Iterator[Writer]:
        """Yield the writes of a cell or its parts, also of unchanged values, from the last to the initial value.

        after: the writes up to this step are passed over.
        """
        for number in range(at, after, -1):
            writes = [write for write in self.recording(number).writes if write.cell.overlaps(cell)]
            if not writes and self._changes(number, cell):
                yield Writer(number, None)
            yield from (Writer(number, write) for write in reversed(writes))
        yield Writer(0, None)

    def last_write(self, cell: Cell, at: int) -> Writer:
        return next(self.writers(cell, at))

    def last_assignment(self, cell: Cell, at: int, after: int = 0) -> Writer:
        """Return the last write other than by passing time."""
        return next(
            writer for writer in self.writers(cell, at, after) if writer.write or not self._is_tick(writer.number)
        )

    def recent_assignment(self, cell: Cell, at: int) -> Writer:
        """Like ``last_assignment``, within the look-back: finding a write that changes nothing records every step."""
        return self.last_assignment(cell, at, max(at - self._look_back, 0))

    def last_change(self, cell: Cell, at: int) -> Writer:
        """Return the write since which a cell has had its value."""
        if (cell, at) not in self._changed_in:
            self._changed_in[cell, at] = next((k for k in range(at, 0, -1) if self._changes(k, cell)), 0)
        number = self._changed_in[cell, at]
        writes = reversed(self.recording(number).writes if number else [])
        changes = (write for write in writes if write.cell.overlaps(cell) and write.before != write.after)
        return Writer(number, next(changes, None))

    def _changes(self, number: int, cell: Cell) -> bool:
        step = self.trace[number - 1]
        before = cell_value(self.model, cell, step.before)
        after = cell_value(self.model, cell, step.state or step.before)
        return bool(before != after)

    def _is_tick(self, number: int) -> bool:
        return number > 0 and self.trace[number - 1].rule.timing is Pace.TICK

    # Messages.

    def sender(self, number: int) -> Sender | None:
        """Return the origin of the message that a step receives, loses or duplicates."""
        step = self.trace[number - 1]
        for arrow in self.arrows_by_step.get(number, ()):
            is_taken = step.rule.at_head is not None or arrow.message == step.received
            if is_taken and number in (arrow.end, arrow.duplicated_at):
                return Sender(arrow.sent, self.send_of(arrow))
        return None

    def send_of(self, arrow: Arrow) -> Send | None:
        sends = self.recording(arrow.sent).sends if arrow.sent else []
        equal = [send for send in sends if send.message == arrow.message]
        others = self.arrows_by_step.get(arrow.sent, ())
        twins = (other for other in others if (other.sent, other.message) == (arrow.sent, arrow.message))
        own = (send for send, twin in zip(equal, twins, strict=False) if twin == arrow)
        return next(own, equal[0] if equal else None)

    # Timers.

    def timer_of(self, step: Step) -> RuleTimer | None:
        """Return the timer that expires in a step."""
        rule = next(rule for rule in self.model.rules if rule.name == step.rule)
        return timing_of(self.model).timer_of(rule, step.arguments)

    def timer_start(self, timer: RuleTimer, at: int) -> TimerStart | None:
        """Return since when a timer has run; None if it is stopped, or has no duration."""
        return self.timer_start_at(timer, self.point(at))

    def timer_start_at(self, timer: RuleTimer, point: Point) -> TimerStart | None:
        """Like ``timer_start``, also within a wait."""
        clocked = self.recorder.clocked
        if clocked is None or not timer.timeout.has_deadline or not self._is_running(timer, point):
            return None
        moment = clocked.moment(point.state)
        shortest, longest = moment.duration(timer)
        unit = clocked.clock.resolution
        first, cause, effect = self._start(timer, point)
        waited = moment.waited(timer) * unit
        if moment.waited(timer) == longest:  # The state counts no further, though a pause may delay the timeout.
            passed = point.time - first.time
            if clocked.clock.stops_in_suspend(timer):
                passed -= self._time_suspended(timer, first, point)
            if has_drifting_timers(self.model):  # only then does a duration count the time of its own clock
                passed = floor(passed // unit * fixed_rates(self.model).get(timer.clock, 1)) * unit
            waited = max(waited, passed)
        time = first.time if self.is_reached_by_time(first) else None
        return TimerStart(first.at, cause, effect, shortest * unit, longest * unit, waited, time)

    def _time_suspended(self, timer: RuleTimer, first: Point, last: Point) -> Time:
        clocked = self.recorder.clocked
        assert clocked is not None
        points = takewhile(lambda point: point.time >= first.time, self.points_back(self.rule_of(timer), last))
        passing = ((later, earlier) for later, earlier in pairwise(points) if later.time > earlier.time)
        stopped = ((later, earlier) for later, earlier in passing if not clocked.moment(earlier.state).counts(timer))
        return sum(later.time - earlier.time for later, earlier in stopped)

    def rule_of(self, timer: RuleTimer) -> Rule:
        """Return the rule by which a timer expires on time."""
        return next(rule for rule in self.model.rules if rule.name == timer.timeout.rule.name)

    def duration_sources(self, timer: RuleTimer, at: int) -> tuple[Value, ...]:
        """Return what the function in ``after=`` reads for a timer that starts at ``at``; nothing without one."""
        function = getattr(mark_value(type(self.model), timer.timeout.rule.method), "after", None)
        if not isinstance(function, FunctionType):
            return ()
        keys = [argument.value for argument in timer.arguments]
        return self.recorder.call(function, self.trace.states[at], *keys).values

    def _start(self, timer: RuleTimer, last: Point) -> tuple[Point, StartCause, Effect | None]:
        for point, earlier in pairwise(self.points_back(self.rule_of(timer), last)):
            number = point.at
            for restart in reversed(self.recording(number).restarts):
                if restart.timer is timer:
                    return point, StartCause.RESTART, restart
            if self.timer_of(self.trace[number - 1].step) is timer:
                return point, StartCause.EXPIRY, None
            if not self._is_running(timer, earlier):
                return point, StartCause.ENABLED, self._enabling_write(timer, number)
        return self.point(0), StartCause.INITIAL, None

    def _is_running(self, timer: RuleTimer, point: Point) -> bool:
        assert self.recorder.clocked is not None
        key = timer, point.at, point.time
        if key not in self._runs:
            check_deadlines()
            self._runs[key] = self.recorder.clocked.moment(point.state).runs(timer)
        return self._runs[key]

    def _enabling_write(self, timer: RuleTimer, number: int) -> Write | None:
        expiry = Step(timer.timeout.rule.name, timer.draws[0])
        guard = self.recorder.step(self.trace.states[number - 1], expiry).false_guard
        cells = [value.cell for value in inputs_of(guard.deciding_values if guard else ()) if value.cell]
        changes = (write for write in reversed(self.recording(number).writes) if write.before != write.after)
        return next((write for write in changes if any(map(write.cell.overlaps, cells))), None)
