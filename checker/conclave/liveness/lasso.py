"""Infinite runs as finite objects: a prefix, and a loop that is repeated for ever."""

from __future__ import annotations

from dataclasses import dataclass
from random import Random

from conclave.liveness.graph import STUTTER, Graph

Steps = tuple[tuple[int, int], ...]
"""Steps of a run: the label of each, and the state that it leads to."""


@dataclass(frozen=True)
class Path:
    """A finite run: where it starts and its steps."""

    initial: int
    steps: Steps


@dataclass(frozen=True)
class Lasso:
    """An infinite run: from ``initial`` the steps of ``prefix``, then those of ``loop`` again and again.

    The loop is never empty; in a terminal state it is one step with the label ``STUTTER`` to that state.
    """

    initial: int
    prefix: Steps
    loop: Steps

    @property
    def knot(self) -> int:
        """The state in which the loop begins and ends."""
        return self.prefix[-1][1] if self.prefix else self.initial

    @property
    def states(self) -> tuple[int, ...]:
        """The state at each position: those before every step of the prefix and of the loop."""
        return (self.initial, *(target for _, target in (*self.prefix, *self.loop)))[:-1]

    @property
    def labels(self) -> tuple[int, ...]:
        """The label of the step taken at each position."""
        return tuple(label for label, _ in (*self.prefix, *self.loop))

    @property
    def stutters(self) -> bool:
        """Whether the run ends in a terminal state."""
        return self.loop[0][0] == STUTTER


def random_lasso(graph: Graph, most: int = 200) -> Lasso | None:
    """A random run up to the first state that it repeats, always the same; None if that takes too many steps."""
    if not graph.initial.size:
        return None
    random, state = Random(0), int(graph.initial[0])
    places, steps = {state: 0}, list[tuple[int, int]]()
    while len(steps) < most:
        steps.append(random.choice(list(graph.successors(state)) or [(STUTTER, state)]))
        state = steps[-1][1]
        if state in places:
            return Lasso(int(graph.initial[0]), tuple(steps[: places[state]]), tuple(steps[places[state] :]))
        places[state] = len(steps)
    return None


def folded(lasso: Lasso) -> Lasso:
    """The same infinite run, written as short as possible."""
    prefix, loop = list(lasso.prefix), list(lasso.loop)
    for period in range(1, len(loop)):
        if len(loop) % period == 0 and loop == loop[:period] * (len(loop) // period):
            loop = loop[:period]
            break
    while prefix and prefix[-1] == loop[-1]:
        before = prefix[-2][1] if len(prefix) > 1 else lasso.initial
        if before != (loop[-2][1] if len(loop) > 1 else loop[-1][1]):
            break
        loop.insert(0, loop.pop())
        prefix.pop()
    return Lasso(lasso.initial, tuple(prefix), tuple(loop))
