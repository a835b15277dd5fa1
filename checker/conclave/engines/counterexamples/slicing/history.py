"""Links the steps of a run: which one wrote a cell, sent a message, or started a timer.

A place in the run, ``at``, is the number of steps taken so far. So step 5 reads the state at 4.
"""

from collections.abc import Iterator
from enum import Enum, auto
from functools import cached_property
from math import floor
from types import FunctionType
from typing import NamedTuple

from conclave.base.deadline import check_deadlines
from conclave.engines.counterexamples.slicing.cells import cell_value
from conclave.engines.counterexamples.slicing.events import Cell, Effect, Recording, Send, Value, Write, inputs_of
from conclave.engines.counterexamples.slicing.recorder import Recorder
from conclave.language.classes.marks import mark_value
from conclave.language.rules import Pace
from conclave.language.steps import Step
from conclave.language.timeouts.clock import RuleTimer
from conclave.language.timeouts.stretching import fixed_rates
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import has_drifting_timers
from conclave.semantics.traces.arrows import Arrow, arrows_of
from conclave.semantics.traces.time_axis import TimeAxis
from conclave.semantics.traces.trace import Trace


class Writer(NamedTuple):
    """The step that wrote a cell, or 0 for its initial value. Without ``write``, Conclave's own code wrote it."""

    number: int
    write: Write | None


class Sender(NamedTuple):
    number: int
    send: Send | None


class StartCause(Enum):
    INITIAL = auto()
    RESTART = auto()
    EXPIRY = auto()
    ENABLED = auto()


class TimerStart(NamedTuple):
    """``effect`` is the call of ``restart_timer``, or the write that enabled the timeout. Times are the author's."""

    number: int
    cause: StartCause
    effect: Effect | None
    shortest: int
    longest: int
    waited: int


class History:
    """Records each step when it is first asked about."""

    def __init__(self, trace: Trace) -> None:
        self.trace = trace
        self.model = trace.model
        self.recorder = Recorder(trace.model)
        self._recordings: dict[int, Recording] = {}
        self._changed_in: dict[tuple[Cell, int], int] = {}
        self._runs: dict[tuple[RuleTimer, int], bool] = {}

    @cached_property
    def arrows(self) -> tuple[Arrow, ...]:
        return arrows_of(self.trace)

    @cached_property
    def _times(self) -> tuple[int, ...]:
        return TimeAxis(self.trace).times

    def recording(self, number: int) -> Recording:
        if number not in self._recordings:
            step = self.trace[number - 1]
            is_authored = step.rule.function is not None and self.recorder.records(step.rule.function)
            is_plain_tick = self._is_tick(number) and not is_authored
            self._recordings[number] = Recording() if is_plain_tick else self.recorder.step(step.before, step.step)
        return self._recordings[number]

    # Cells.

    def writers(self, cell: Cell, at: int) -> Iterator[Writer]:
        """Yield the writes of a cell or its parts, also of unchanged values, from the last to the initial value."""
        for number in range(at, 0, -1):
            writes = [write for write in self.recording(number).writes if write.cell.overlaps(cell)]
            if not writes and self._changes(number, cell):
                yield Writer(number, None)
            yield from (Writer(number, write) for write in reversed(writes))
        yield Writer(0, None)

    def last_write(self, cell: Cell, at: int) -> Writer:
        return next(self.writers(cell, at))

    def last_assignment(self, cell: Cell, at: int) -> Writer:
        """Return the last write other than by passing time."""
        return next(writer for writer in self.writers(cell, at) if writer.write or not self._is_tick(writer.number))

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
        for arrow in self.arrows:
            is_taken = step.rule.at_head is not None or arrow.message == step.received
            if is_taken and number in (arrow.end, arrow.duplicated_at):
                return Sender(arrow.sent, self.send_of(arrow))
        return None

    def send_of(self, arrow: Arrow) -> Send | None:
        sends = self.recording(arrow.sent).sends if arrow.sent else []
        equal = [send for send in sends if send.message == arrow.message]
        twins = (other for other in self.arrows if (other.sent, other.message) == (arrow.sent, arrow.message))
        own = (send for send, twin in zip(equal, twins, strict=False) if twin == arrow)
        return next(own, equal[0] if equal else None)

    # Timers.

    def timer_of(self, step: Step) -> RuleTimer | None:
        """Return the timer that expires in a step."""
        rule = next(rule for rule in self.model.rules if rule.name == step.rule)
        return timing_of(self.model).timer_of(rule, step.arguments)

    def timer_start(self, timer: RuleTimer, at: int) -> TimerStart | None:
        """Return since when a timer has run; None if it is stopped, or has no duration."""
        clocked = self.recorder.clocked
        if clocked is None or not timer.timeout.has_deadline or not self._is_running(timer, at):
            return None
        moment = clocked.moment(self.trace.states[at])
        shortest, longest = moment.duration(timer)
        unit = clocked.clock.resolution
        number, cause, effect = self._start(timer, at)
        waited = moment.waited(timer) * unit
        if moment.waited(timer) == longest:  # The state counts no further, though a pause may delay the timeout.
            passed = self._times[at] - self._times[number]
            if clocked.clock.stops_in_suspend(timer):
                stopped = (k for k in range(number, at) if not clocked.moment(self.trace.states[k]).counts(timer))
                passed -= sum(self._times[k + 1] - self._times[k] for k in stopped)
            if has_drifting_timers(self.model):  # only then does a duration count the time of its own clock
                passed = floor(passed // unit * fixed_rates(self.model).get(timer.clock, 1)) * unit
            waited = max(waited, passed)
        return TimerStart(number, cause, effect, shortest * unit, longest * unit, waited)

    def duration_sources(self, timer: RuleTimer, at: int) -> tuple[Value, ...]:
        """Return what the function in ``after=`` reads for a timer that starts at ``at``; nothing without one."""
        function = getattr(mark_value(type(self.model), timer.timeout.rule.method), "after", None)
        if not isinstance(function, FunctionType):
            return ()
        keys = [argument.value for argument in timer.arguments]
        return self.recorder.call(function, self.trace.states[at], *keys).values

    def _start(self, timer: RuleTimer, at: int) -> tuple[int, StartCause, Effect | None]:
        for number in range(at, 0, -1):
            for restart in reversed(self.recording(number).restarts):
                if restart.timer is timer:
                    return number, StartCause.RESTART, restart
            if self.timer_of(self.trace[number - 1].step) is timer:
                return number, StartCause.EXPIRY, None
            if not self._is_running(timer, number - 1):
                return number, StartCause.ENABLED, self._enabling_write(timer, number)
        return 0, StartCause.INITIAL, None

    def _is_running(self, timer: RuleTimer, at: int) -> bool:
        assert self.recorder.clocked is not None
        if (timer, at) not in self._runs:
            check_deadlines()
            self._runs[timer, at] = self.recorder.clocked.moment(self.trace.states[at]).runs(timer)
        return self._runs[timer, at]

    def _enabling_write(self, timer: RuleTimer, number: int) -> Write | None:
        expiry = Step(timer.timeout.rule.name, timer.draws[0])
        guard = self.recorder.step(self.trace.states[number - 1], expiry).false_guard
        cells = [value.cell for value in inputs_of(guard.deciding_values if guard else ()) if value.cell]
        changes = (write for write in reversed(self.recording(number).writes) if write.before != write.after)
        return next((write for write in changes if any(map(write.cell.overlaps, cells))), None)
