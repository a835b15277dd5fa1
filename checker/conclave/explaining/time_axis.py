"""The time of each step of a run with durations, in the author's unit. Reports show ticks in a row as one."""

from functools import cached_property
from itertools import accumulate

from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import ticks_of
from conclave.semantics.traces.trace import Trace, TraceStep


class TimeAxis:
    """For a model without durations, the axis is empty.

    times: the time after each step, by number; that of the initial state is 0.
    ticks: the numbers of the steps in which only time passes.
    merged: those of them for which the next tick stands, too.
    """

    def __init__(self, trace: Trace) -> None:
        taken = [timing_of(trace.model).time_taken(step.rule) * ticks_of(step.step) for step in trace]
        self.times = tuple(accumulate(taken, initial=0)) if timing_of(trace.model).has_durations else ()

        ticks = [step for step, time in zip(trace, taken, strict=True) if time and not step.is_fault_of_environment]
        self.ticks = frozenset(step.number for step in ticks)
        self._trace = trace

    @cached_property
    def merged(self) -> frozenset[int]:
        in_a_row = {number for number in self.ticks if number + 1 in self.ticks}
        if in_a_row and self._trace.choice.expressions:
            in_a_row -= _steps_that_change_expressions(self._trace)
        return frozenset(number for number in in_a_row if not _is_notable(self._trace, self._trace[number - 1]))

    def label(self, step: TraceStep, text: str) -> str:
        """Return "time 150" for a tick. Any other step keeps its ``text``, with the time if that has passed."""
        if not self.times or self.times[step.number] == self.times[step.number - 1]:
            return text
        time = f"time {self.times[step.number]}"
        return time if step.number in self.ticks else f"{time}: {text}"


def _is_notable(trace: Trace, tick: TraceStep) -> bool:
    """A tick keeps its row if a loop follows, or if a ``Timer`` expires, changes who leads, or is to be shown."""
    changes = (trace.choice.shows(change.variable, by_default=change.after == "0") for change in tick.changes)
    return tick.number == trace.loop_start or any(changes) or _changes_leaders(trace, tick)


def _steps_that_change_expressions(trace: Trace) -> set[int]:
    from conclave.explaining.expressions.shown_values import shown_values

    columns = shown_values(trace, trace.choice.expressions).values()
    return {number for column in columns for number in range(1, len(column)) if column[number] != column[number - 1]}


def _changes_leaders(trace: Trace, tick: TraceStep) -> bool:
    assert tick.state is not None  # another tick follows
    try:
        return any(
            trace.view(tick.before, "is_leader", i) != trace.view(tick.state, "is_leader", i) for i in trace.nodes
        )
    except Exception:
        return False  # A broken view must not prevent the trace from being shown.
