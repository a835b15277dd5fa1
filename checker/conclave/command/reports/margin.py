"""The left margin of a run in the terminal: the time and the number of each step.

Since the margin tells the time, a wait gets a row only if something can be seen to happen in it, or if the run ends
with it.
"""

from functools import cached_property
from itertools import accumulate

from conclave.command.reports.flow import MessageFlow
from conclave.language.data.variant import GAIN_TICK
from conclave.language.rules import Pace
from conclave.language.timeouts.waits import ticks_of
from conclave.language.timers import bound_timers
from conclave.language.units import time_unit_of
from conclave.semantics.traces.trace import TraceStep
from conclave.semantics.traces.trace_text import budget_names


class Margin:
    """Knows which steps have a row, and at what time.

    times: the time after each step, by number. A model without durations counts its ticks.
    heading: the name of the column of times; empty if no time passes in the run.
    width: the columns that the times take, with the space after them.
    """

    def __init__(self, flow: MessageFlow) -> None:
        self._flow = flow
        self.times = flow.axis.times or tuple(accumulate(map(_ticks_in, flow.trace), initial=0))
        unit = time_unit_of(type(flow.trace.model))
        name = "tick"
        if flow.axis.times:
            name = f"time ({unit})" if unit else "time"
        self.heading = name if self.times[-1] else ""
        self.width = max(len(name), *(len(f"{time}") for time in self.times)) + 1 if self.heading else 0

    @cached_property
    def rows(self) -> list[int]:
        """The numbers of the steps that have a row."""
        visible = self._visible_steps()
        return [step.number for step in self._flow.trace if step.number in visible or not self.is_wait(step)]

    @cached_property
    def timers(self) -> frozenset[str]:
        """The variables that only count time or faults."""
        model = self._flow.trace.model
        return budget_names(model) | {timer.variable for timer in bound_timers(model)}

    def is_wait(self, step: TraceStep) -> bool:
        """Return whether a step only lets time pass."""
        if self._flow.axis.times:
            return step.number in self._flow.axis.ticks
        if step.rule.timing is not Pace.TICK or step.is_fault_of_environment:
            return False
        return all(change.variable in self.timers for change in step.changes)

    def time_text(self, number: int, previous: int | None) -> str:
        """Return the time of a step, or blanks if the row above, that of step ``previous``, has the same."""
        is_new = self.heading and (previous is None or self.times[previous] != self.times[number])
        return (f"{self.times[number]} " if is_new else "").rjust(self.width)

    def _visible_steps(self) -> set[int]:
        flow = self._flow
        numbers = {len(flow.trace)}
        for span in (*flow.leading, *flow.down, *flow.paused):
            numbers |= {span.first, span.last + 1}
        for partition in flow.partitions:
            numbers |= {partition.first, partition.last + 1}
        for arrow in flow.arrows:
            numbers |= {arrow.sent, arrow.end or 0}
        for column in flow.values.values():
            numbers |= {number for number in range(1, len(column)) if column[number] != column[number - 1]}
        return numbers | {step.number for step in flow.trace if step.output}


def _ticks_in(step: TraceStep) -> int:
    """Return how many ticks of real time a step takes. One step of a live run may take many."""
    if step.rule.timing is not Pace.TICK or step.rule.name == GAIN_TICK:
        return 0
    return next((one.value for one in step.step.arguments if one.name == "count"), ticks_of(step.step))
