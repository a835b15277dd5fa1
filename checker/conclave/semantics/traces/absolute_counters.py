"""Converts runs over normalized states to runs with the absolute counter values that the nodes really hold."""

from dataclasses import replace

from conclave.language.data.counters import (
    ABSOLUTE_SPREAD,
    counter_minima,
    dead_indices,
    map_counters,
    normal_form,
    reset_dead_counters,
)
from conclave.language.data.types import CounterType
from conclave.language.data.variant import copy_model, variant_of
from conclave.language.model import Model, State
from conclave.language.steps import Step
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.traces.replay import ReplayError, trace_step
from conclave.semantics.traces.trace import Change, Trace, TraceStep

_ABSOLUTE_MODEL = "__with_real_numbers__"
"""Attribute in which a model caches its copy with absolute counters."""


class AbsoluteStepper:
    """Repeats the steps of a normalizing model in its copy with absolute counters."""

    def __init__(self, model: Model) -> None:
        self._model = model
        cache = vars(model)
        self.absolute: Model = cache.get(_ABSOLUTE_MODEL) or cache.setdefault(_ABSOLUTE_MODEL, absolute_model(model))
        self._interpreter = Interpreter(self.absolute)
        self._rules = {rule.name: rule for rule in self.absolute.rules}

    def take(self, state: State, step: TraceStep) -> TraceStep:
        """Take a step in ``state``, whose normal form is the state before the step."""
        model = self._model
        model.load(state)
        outcome = self._interpreter.perform(state, shift_step(step.step, counter_minima(model)))
        if outcome is None or (outcome.state is None) != (step.state is None):
            raise ReplayError(f"step {step.number} of the run, {step.step}, is another one with real numbers")
        if outcome.state is not None:
            model.load(outcome.state)
            if normal_form(model) != step.state:
                raise ReplayError(f"step {step.number} of the run, {step.step}, leads elsewhere with real numbers")
            outcome = replace(outcome, state=reset_dead_counters(model))

        replayed = trace_step(self.absolute, self._rules[step.step.rule], step.number, state, outcome)
        return replace(replayed, changes=tuple(c for c in replayed.changes if not _is_dead_counter(model, c)))


def with_absolute_counters(trace: Trace) -> Trace:
    """Replay a run with absolute counters; raise ``ReplayError`` unless its states have the same normal forms."""
    model = trace.model
    if not model.counting:
        return trace

    stepper = AbsoluteStepper(model)
    state = trace.initial
    steps = list[TraceStep]()
    for step in trace:
        steps.append(stepper.take(state, step))
        state = steps[-1].state or state

    result = replace(trace, model=stepper.absolute, steps=tuple(steps))
    grown = " and ".join(f"{typ} grows by {amount}" for typ, amount in _absolute_growth(model, result).items())
    if not grown:
        return result
    return replace(result, remark=f"Each time round, {grown}. {trace.remark}".strip())


def loop_growth(trace: Trace) -> dict[str, int]:
    """Return how much the minimum of each growing counter type increases in one iteration of a lasso's loop."""
    if not trace.model.counting or trace.loop_start is None:
        return {}
    return {typ.name: amount for typ, amount in _absolute_growth(trace.model, with_absolute_counters(trace)).items()}


def _absolute_growth(model: Model, absolute: Trace) -> dict[CounterType, int]:
    """Like ``loop_growth``, for a run with absolute counters. ``model`` is the normalizing one."""
    if absolute.loop_start is None:
        return {}
    minima = []
    for state in (absolute.states[absolute.loop_start], absolute.states[-1]):
        model.load(state)
        minima.append(counter_minima(model))
    before, after = minima
    return {typ: number - before[typ] for typ, number in after.items() if number > before.get(typ, number)}


def absolute_model(model: Model, limit: int = ABSOLUTE_SPREAD) -> Model:
    """Return a copy of the model that stores absolute counter values up to ``limit``."""
    return copy_model(model, variant=replace(variant_of(model), absolute_limit=limit), fixes_parameters=True)


def _is_dead_counter(model: Model, change: Change) -> bool:
    """Return whether the changed value is a counter of a permanently crashed node."""
    return any(
        var.name == change.variable and var.type.keys.index(change.keys[0]) in dead_indices(model, var)
        for var in model.counting
        if var.ignores_dead
    )


def shift_step(step: Step, offsets: dict[CounterType, int]) -> Step:
    """Add ``offsets`` to the counters in a step's arguments."""
    arguments = (
        replace(arg, value=map_counters(arg.type, arg.value, lambda counter, number: number + offsets.get(counter, 0)))
        for arg in step.arguments
    )
    return replace(step, arguments=tuple(arguments))
