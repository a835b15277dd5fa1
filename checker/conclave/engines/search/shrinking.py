"""Shortens a counterexample that is not a shortest one, and replays it."""

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING

from conclave.base.deadline import GaveUp
from conclave.base.shrinking import shrink_by_halving
from conclave.engines.search.random_walk import Walker
from conclave.language.model import State
from conclave.language.properties import NO_MODEL_ERROR, Property
from conclave.language.steps import Step
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.traces.replay import ReplayError, replay
from conclave.semantics.traces.trace import Trace
from conclave.semantics.transitions.system import TransitionSystem

if TYPE_CHECKING:
    from conclave.engines.search.random_walk import Labels, Words
    from conclave.semantics.native.compiled import NativeSystem

_SHRINK_STEPS = 1_000_000
_SHRINK_FACTOR = 100
"""Shrinking a run may take about ``_SHRINK_STEPS + _SHRINK_FACTOR * length`` steps."""


def shrink(native: NativeSystem, properties: Sequence[Property], prop: Property, start: Words, path: Labels) -> Labels:
    """Shrink a run that violates ``prop``."""
    walker = Walker(native, properties, len(path))

    def violating_length(has_failed: bool) -> int:
        if prop is NO_MODEL_ERROR:
            return walker.length if has_failed else -1
        return int(walker.violations.first[properties.index(prop)])

    return delete_steps(walker, start, path, violating_length, _SHRINK_STEPS + _SHRINK_FACTOR * len(path))


def delete_steps(
    walker: Walker, start: Words, path: Labels, violating_length: Callable[[bool], int], budget: int
) -> Labels:
    """Delete chunks of steps of decreasing size, as in delta debugging, until ``budget`` steps have been tried.

    violating_length: gets whether the walker's last run had a model error. It returns the length of the prefix that is
        a counterexample, or -1.
    """
    import numpy as np

    def without(run: Labels, first: int, end: int) -> Labels | None:
        nonlocal budget
        if budget <= 0:
            return None
        budget -= len(run)
        try:
            length = violating_length(walker.follow(start, np.delete(run, slice(first, end))))
        except GaveUp:
            budget = 0
            return None
        return walker.path(length) if length >= 0 else None

    return shrink_by_halving(path, without, len)


def replay_labels(system: TransitionSystem, start: State, path: Labels, fails: bool) -> Trace:
    """Replay ``path`` in the interpreter. If ``fails`` is set, append a step that causes a model error."""
    interpreter = Interpreter(system.model)
    state = start
    steps = list[Step]()

    for label in path.tolist():
        steps.append(system.step(label, system.encode(state)))
        outcome = interpreter.perform(state, steps[-1])
        if outcome is None or outcome.state is None:
            raise ReplayError(f"step {len(steps)} of a compiled run, {steps[-1]}, is not possible")
        state = outcome.state

    if fails:
        failing = [outcome.step for outcome in interpreter.outcomes(state) if outcome.fault is not None]
        if not failing:
            raise ReplayError("a compiled run ends in a model error where the interpreter finds none")
        steps.append(failing[0])
    return replay(system.model, start, steps)
