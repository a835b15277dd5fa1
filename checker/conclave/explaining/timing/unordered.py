"""Says which part of a run comes from the way in which timeouts without a duration expire."""

from collections import Counter
from collections.abc import Iterable

from conclave.deciding.timing.without_durations import declared_timeouts
from conclave.language.classes.bound_rules import Expiry
from conclave.language.classes.marks import mark_value
from conclave.language.model import Model, Rule
from conclave.language.steps import Step
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.traces.trace import Trace, TraceStep
from conclave.semantics.traces.trace_text import budget_names


def is_users(rule: Rule) -> bool:
    return rule.function is not None and not rule.function.__module__.startswith("conclave.")


def is_heartbeat(model: Model, step: TraceStep) -> bool:
    """Return whether a step only sends. The timer of such a timeout runs on, so it is periodic."""
    return bool(step.sent) and {change.variable for change in step.changes} <= budget_names(model)


def find_overtaking(trace: Trace) -> tuple[str, str] | None:
    """Return the timeout that most often expires while another one runs, and that other one."""
    model = trace.model
    timeouts = declared_timeouts(model)
    unordered = {rule.name for rule in timeouts if is_users(rule) and mark_value(type(model), rule.name).after is None}
    if not unordered:
        return None

    names = {rule.name for rule in timeouts}
    expiries = [step for step in trace if step.rule.method in names and not is_heartbeat(model, step)]
    expiries = [step for step in expiries if step.rule.expiry is not Expiry.EARLY]
    interpreter = Interpreter(model)

    pairs = Counter[tuple[str, str]]()
    for step in expiries:
        for other in _running(interpreter, timeouts, step):
            if other.rule != step.rule.method and not unordered.isdisjoint((step.rule.method, other.rule)):
                pairs[step.rule.method, other.rule] += 1

    return next((pair for pair, _ in pairs.most_common(1)), None)


def _running(interpreter: Interpreter, timeouts: list[Rule], step: TraceStep) -> Iterable[Step]:
    if interpreter.clocked is not None:
        timers = filter(interpreter.clocked.moment(step.before).runs, interpreter.clocked.clock.timers.values())
        steps = (Step(timer.timeout.rule.name, timer.draws[0]) for timer in timers)
        return [other for other in steps if any(other.rule == rule.name for rule in timeouts)]
    if interpreter.timing is not None:
        return interpreter.timing.running_timeouts(step.before)
    return [other for other in interpreter.steps(step.before, timeouts) if interpreter.is_enabled(step.before, other)]
