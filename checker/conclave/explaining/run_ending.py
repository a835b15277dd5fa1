"""Says how an infinite run goes on: by a loop, or by staying in its last state."""

from conclave.explaining.time_axis import TimeAxis
from conclave.language.rules import Pace
from conclave.language.steps import Step
from conclave.language.timers import has_instants
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.traces.trace import Trace


def steps_enabled_at_end(trace: Trace) -> list[Step]:
    """Return the steps that could go on with a run that ends, apart from those that change nothing."""
    rules = {rule.name: rule for rule in trace.model.rules}
    enabled = Interpreter(trace.model).enabled_steps(trace.states[-1])
    steps = [step for step in enabled if not rules[step.rule].is_delivery_optional]
    if has_instants(trace.model):  # time still passes
        return [step for step in steps if rules[step.rule].timing is not Pace.TICK]
    return steps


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
