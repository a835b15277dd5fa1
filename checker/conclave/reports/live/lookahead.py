"""Breadth-first lookahead from a state, limited in time and number of states."""

from __future__ import annotations

import time
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass

from conclave.base.errors import ModelFault
from conclave.language.model import State
from conclave.language.properties import Property, is_checked_if_enabled
from conclave.reports.flow import is_live_leader
from conclave.reports.live.simulator import StepSimulator
from conclave.runs.trace import Trace


@dataclass(frozen=True)
class LookaheadResult:
    """The result of a lookahead.

    steps: the step names of a shortest path to a goal state, or None if none was found.
    explored: the number of states seen.
    is_exhaustive: whether all reachable states were seen.
    depth: the distance up to which all states were seen.
    """

    steps: list[str] | None
    explored: int
    is_exhaustive: bool
    depth: int


def look_ahead(
    simulator: StepSimulator, start: State, is_goal: Callable[[State], bool], seconds: float, max_states: int = 50_000
) -> LookaheadResult:
    """Search for the nearest goal state other than ``start``."""
    deadline = time.monotonic() + seconds
    parents: dict[State, tuple[State, str] | None] = {start: None}
    queue = deque([(start, 0)])
    depth = 0
    while queue:
        state, depth = queue.popleft()
        if time.monotonic() > deadline or len(parents) > max_states:
            return LookaheadResult(None, len(parents), False, depth)
        for enabled in simulator.enabled_steps(state):
            successor = enabled.details.state
            if successor is None or successor in parents:
                continue
            parents[successor] = (state, str(enabled.step))
            if is_goal(successor):
                return LookaheadResult(_path_to(parents, successor), len(parents), False, depth)
            queue.append((successor, depth + 1))
    return LookaheadResult(None, len(parents), True, depth)


def _path_to(parents: dict[State, tuple[State, str] | None], state: State) -> list[str]:
    steps = []
    while (parent := parents[state]) is not None:
        state, name = parent
        steps.append(name)
    return steps[::-1]


def new_leader_goal(simulator: StepSimulator, start: State) -> Callable[[State], bool]:
    """Return a predicate for states with a live leader that is not a leader in ``start``."""
    before = live_leaders(simulator, start)
    return lambda state: bool(live_leaders(simulator, state) - before)


def live_leaders(simulator: StepSimulator, state: State) -> frozenset[object]:
    view = Trace(simulator.model, state, ())
    return frozenset(node for node in view.nodes if is_live_leader(view, state, node))


def is_in_scope(simulator: StepSimulator, prop: Property, state: State) -> bool:
    """Return whether a property applies to a state. Agreement, for example, applies only to quiescent states."""
    return all(is_checked_if_enabled(enabled.details.rule, prop.scope) for enabled in simulator.enabled_steps(state))


def predicate_goal(simulator: StepSimulator, predicate: Callable[..., object], value: bool) -> Callable[[State], bool]:
    """Return a test for states in which ``predicate`` has the given value. A model error matches neither value."""

    def holds(state: State) -> bool:
        try:
            return bool(simulator.interpreter.evaluate(predicate, state)) is value
        except ModelFault:
            return False

    return holds
