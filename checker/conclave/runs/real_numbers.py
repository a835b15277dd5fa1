"""Runs told with the numbers that nodes really have, where states keep only the distances between them."""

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
"""Where a model keeps the one that all its runs are told in."""


def with_real_numbers(trace: Trace) -> Trace:
    """The same run with growing terms and the like, made once more by the model's own Python.

    Raises ``ReplayError`` where that does not lead to the same states, as far as distances go.
    """
    model = trace.model
    if not model.counting:
        return trace
    real = vars(model).get(_REAL) or vars(model).setdefault(_REAL, that_counts_on(model))
    interpreter, rules = Interpreter(real), {rule.name: rule for rule in real.rules}
    state, made = trace.initial, list[TraceStep]()
    for step in trace:
        model.load(state)
        lowest = lowest_numbers(model)
        outcome = interpreter.perform(state, raised(step.step, lowest))
        if outcome is None or (outcome.state is None) != (step.state is None):
            raise ReplayError(f"step {step.number} of the run, {step.step}, is another one with real numbers")
        if outcome.state is not None:
            model.load(outcome.state)
            if lowest_form(model) != step.state:
                raise ReplayError(f"step {step.number} of the run, {step.step}, leads elsewhere with real numbers")
            outcome = replace(outcome, state=forgotten(model))
        again = trace_step(real, rules[step.step.rule], step.number, state, outcome)
        made.append(replace(again, changes=tuple(one for one in again.changes if not _is_lost(model, one))))
        state = state if outcome.state is None else outcome.state
    told = replace(trace, model=real, steps=tuple(made))
    grown = " and ".join(f"{name} grows by {by}" for name, by in _grown(model, told).items())
    return replace(told, remark=f"Each time round, {grown}. {trace.remark}".strip()) if grown else told


def names_with_distances(model: Model, trace: Trace) -> list[str]:
    """The names of the steps of a run that is told with real numbers, as a model calls them that keeps distances."""
    if not model.counting:
        return trace.names
    interpreter, state, names = Interpreter(model), trace.initial, list[str]()
    for step in trace:
        model.load(step.before)
        lowest = lowest_numbers(model)
        same = next(one for one in interpreter.steps(state) if raised(one, lowest) == step.step)
        names.append(str(same))
        outcome = interpreter.perform(state, same)
        state = state if outcome is None or outcome.state is None else outcome.state
    return names


def growth(trace: Trace) -> dict[str, int]:
    """By how much the lowest number of each kind grows in the loop of a run, if it does."""
    return (
        _grown(trace.model, with_real_numbers(trace)) if trace.model.counting and trace.loop_start is not None else {}
    )


def _grown(model: Model, real: Trace) -> dict[str, int]:
    """The same of a run that is told with real numbers. model: the one that keeps distances."""
    if real.loop_start is None:
        return {}
    lowest = []
    for state in (real.states[real.loop_start], real.states[-1]):
        model.load(state)
        lowest.append(lowest_numbers(model))
    before, after = lowest
    return {of.name: number - before[of] for of, number in after.items() if number > before.get(of, number)}


def that_counts_on(model: Model, most: int = ENDLESS) -> Model:
    """The same model with the numbers themselves, up to ``most``."""
    kind = type(model)
    body = {"__counts_on__": most, "__module__": kind.__module__, "__doc__": kind.__doc__}
    found: Model = type(kind.__name__, (kind,), body)(**model.parameters)
    return found


def _is_lost(model: Model, change: Change) -> bool:
    """Whether what changes is a number of a node that is down for good: nobody reads it any more."""
    return any(
        one.name == change.variable and one.type.keys.index(change.keys[0]) in lost_in(model, one)
        for one in model.counting
        if one.is_by_node
    )


def raised(step: Step, by: dict[CounterType, int]) -> Step:
    """A step whose numbers are distances from the lowest, with the numbers themselves."""
    arguments = (
        replace(one, value=moved(one.type, one.value, lambda counter, number: number + by.get(counter, 0)))
        for one in step.arguments
    )
    return replace(step, arguments=tuple(arguments))
