"""Breadth-first lookahead from a state, limited in time and number of states."""

from __future__ import annotations

import time
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass

from conclave.base.errors import ModelFault
from conclave.language.model import State
from conclave.language.properties import Property, is_asked_beside
from conclave.reports.flow import ask
from conclave.reports.live.walk import Walk
from conclave.runs.trace import Trace


@dataclass(frozen=True)
class Found:
    """The result of a lookahead.

    steps: the step names of a shortest path to a goal state, or None if none was found.
    explored: the number of states seen.
    is_exhaustive: whether all reachable states were seen.
    depth: the distance up to which all states were seen.
    """

    steps: list[str] | None
    looked: int
    whole: bool
    depth: int


def look(simulator: Walk, start: State, is_goal: Callable[[State], bool], seconds: float, most: int = 50_000) -> Found:
    """Search for the nearest goal state other than ``start``."""
    deadline = time.monotonic() + seconds
    parents: dict[State, tuple[State, str] | None] = {start: None}
    queue = deque([(start, 0)])
    depth = 0
    while queue:
        state, depth = queue.popleft()
        if time.monotonic() > deadline or len(parents) > most:
            return Found(None, len(parents), False, depth)
        for enabled in simulator.possible(state):
            successor = enabled.told.state
            if successor is None or successor in parents:
                continue
            parents[successor] = (state, str(enabled.step))
            if is_goal(successor):
                return Found(_way(parents, successor), len(parents), False, depth)
            queue.append((successor, depth + 1))
    return Found(None, len(parents), True, depth)


def _way(parents: dict[State, tuple[State, str] | None], state: State) -> list[str]:
    steps = []
    parent = parents[state]
    while parent is not None:
        state, name = parent
        steps.append(name)
        parent = parents[state]
    return steps[::-1]


def elected(simulator: Walk, start: State) -> Callable[[State], bool]:
    """Return a predicate for states with a live leader that is not a leader in ``start``."""
    before = leaders(simulator, start)
    return lambda state: bool(leaders(simulator, state) - before)


def leaders(simulator: Walk, state: State) -> frozenset[object]:
    view = Trace(simulator.model, state, ())
    return frozenset(
        node
        for node in view.nodes
        if ask(view, state, "is_leader", node) is True and ask(view, state, "is_alive", node) is not False
    )


def is_asked_in(simulator: Walk, prop: Property, state: State) -> bool:
    """Return whether a property applies to a state. Agreement, for example, applies only to quiescent states."""
    return all(is_asked_beside(enabled.told.rule, prop.scope) for enabled in simulator.possible(state))


def satisfies(simulator: Walk, predicate: Callable[..., object], value: bool) -> Callable[[State], bool]:
    """Return a test for states in which ``predicate`` has the given value. A model error matches neither value."""

    def holds(state: State) -> bool:
        try:
            return bool(simulator.interpreter.evaluate(predicate, state)) is value
        except ModelFault:
            return False

    return holds
