"""Converts runs over normalized states to runs with the absolute counter values that the nodes really hold."""

from __future__ import annotations

from dataclasses import replace

from conclave.language.counters import ENDLESS, forgotten, lost_in, lowest_form, lowest_numbers, moved
from conclave.language.model import Model
from conclave.language.steps import Step
from conclave.language.types import CounterType
from conclave.runs.interpreter import Interpreter
from conclave.runs.replay import ReplayError, trace_step
from conclave.runs.trace import Change, Trace, TraceStep

_REAL = "__with_real_numbers__"
"""Attribute in which a model caches its copy with absolute counters."""


def with_real_numbers(trace: Trace) -> Trace:
    """Replay a run with absolute counters; raise ``ReplayError`` unless its states have the same normal forms."""
    model = trace.model
    if not model.counting:
        return trace
    absolute = vars(model).get(_REAL) or vars(model).setdefault(_REAL, that_counts_on(model))
    interpreter, rules = Interpreter(absolute), {rule.name: rule for rule in absolute.rules}
    state, steps = trace.initial, list[TraceStep]()
    for step in trace:
        model.load(state)
        minima = lowest_numbers(model)
        outcome = interpreter.perform(state, raised(step.step, minima))
        if outcome is None or (outcome.state is None) != (step.state is None):
            raise ReplayError(f"step {step.number} of the run, {step.step}, is another one with real numbers")
        if outcome.state is not None:
            model.load(outcome.state)
            if lowest_form(model) != step.state:
                raise ReplayError(f"step {step.number} of the run, {step.step}, leads elsewhere with real numbers")
            outcome = replace(outcome, state=forgotten(model))
        replayed = trace_step(absolute, rules[step.step.rule], step.number, state, outcome)
        steps.append(replace(replayed, changes=tuple(c for c in replayed.changes if not _is_lost(model, c))))
        state = state if outcome.state is None else outcome.state
    result = replace(trace, model=absolute, steps=tuple(steps))
    grown = " and ".join(f"{name} grows by {amount}" for name, amount in _grown(model, result).items())
    return replace(result, remark=f"Each time round, {grown}. {trace.remark}".strip()) if grown else result


def names_with_distances(model: Model, trace: Trace) -> list[str]:
    """Return the step names that a run with absolute counters has in the normalizing ``model``."""
    if not model.counting:
        return trace.names
    interpreter, state, names = Interpreter(model), trace.initial, list[str]()
    for step in trace:
        model.load(step.before)
        minima = lowest_numbers(model)
        normalized = next(candidate for candidate in interpreter.steps(state) if raised(candidate, minima) == step.step)
        names.append(str(normalized))
        outcome = interpreter.perform(state, normalized)
        state = state if outcome is None or outcome.state is None else outcome.state
    return names


def growth(trace: Trace) -> dict[str, int]:
    """Return how much the minimum of each growing counter type increases in one iteration of a lasso's loop."""
    return (
        _grown(trace.model, with_real_numbers(trace)) if trace.model.counting and trace.loop_start is not None else {}
    )


def _grown(model: Model, absolute: Trace) -> dict[str, int]:
    """Like ``loop_growth``, for a run with absolute counters. ``model`` is the normalizing one."""
    if absolute.loop_start is None:
        return {}
    minima = []
    for state in (absolute.states[absolute.loop_start], absolute.states[-1]):
        model.load(state)
        minima.append(lowest_numbers(model))
    before, after = minima
    return {typ.name: number - before[typ] for typ, number in after.items() if number > before.get(typ, number)}


def that_counts_on(model: Model, limit: int = ENDLESS) -> Model:
    """Return a copy of the model that stores absolute counter values up to ``limit``."""
    cls = type(model)
    body = {"__counts_on__": limit, "__module__": cls.__module__, "__doc__": cls.__doc__}
    absolute: Model = type(cls.__name__, (cls,), body)(**model.parameters)
    return absolute


def _is_lost(model: Model, change: Change) -> bool:
    """Return whether the changed value is a counter of a permanently crashed node."""
    return any(
        var.name == change.variable and var.type.keys.index(change.keys[0]) in lost_in(model, var)
        for var in model.counting
        if var.is_by_node
    )


def raised(step: Step, offsets: dict[CounterType, int]) -> Step:
    """Add ``offsets`` to the counters in a step's arguments."""
    arguments = (
        replace(arg, value=moved(arg.type, arg.value, lambda counter, number: number + offsets.get(counter, 0)))
        for arg in step.arguments
    )
    return replace(step, arguments=tuple(arguments))
