"""Turns a run with absolute counters back into steps of the model that normalizes them."""

from conclave.language.data.counters import counter_minima
from conclave.language.model import Model
from conclave.language.steps import Step
from conclave.language.timeouts.waits import is_wait
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.traces.absolute_counters import shift_step
from conclave.semantics.traces.trace import Trace


def normalized_step_names(model: Model, trace: Trace) -> list[str]:
    """Return the step names that a run with absolute counters has in the normalizing ``model``."""
    return [str(step) for step in normalized_steps(model, trace)]


def normalized_steps(model: Model, trace: Trace) -> list[Step]:
    """Return the steps that a run with absolute counters has in ``model``, up to the first that it cuts off."""
    if not model.counting:
        return [step.step for step in trace]

    interpreter = Interpreter(model)
    state = trace.initial
    steps = list[Step]()
    for step in trace:
        model.load(step.before)
        minima = counter_minima(model)
        # The types of the arguments may be those of the model with absolute counters.
        values = [argument.value for argument in step.step.arguments]
        candidates = interpreter.steps(state, [rule for rule in model.rules if rule.name == step.step.rule])
        same = (c for c in candidates if [a.value for a in shift_step(c, minima).arguments] == values)
        normalized = step.step if is_wait(step.step) else next(same)
        outcome = interpreter.perform(state, normalized)
        if outcome is None:
            break
        steps.append(normalized)
        if outcome.state is None:
            break
        state = outcome.state
    return steps
