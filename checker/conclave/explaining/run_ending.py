"""Says how an infinite run goes on: by a loop, or by staying in its last state."""

from conclave.explaining.time_axis import TimeAxis
from conclave.semantics.traces.replay import steps_enabled_at_end
from conclave.semantics.traces.trace import Trace


def describe_loop(trace: Trace) -> str:
    """Describe how a lasso ends; empty for a finite run."""
    if trace.loop_start is None:
        return ""
    if trace.loop_start == len(trace):
        if not steps_enabled_at_end(trace):
            return "the run ends here: no step is enabled"
        return "the run may end here: all enabled steps are optional"

    first = trace.loop_start + 1
    last = len(trace)
    times = TimeAxis(trace).times
    period = f", with a period of {times[last] - times[trace.loop_start]}" if times else ""
    if first == last:
        return f"end of the loop: step {first} repeats forever{period}"
    return f"end of the loop: steps {first} to {last} repeat forever{period}"
