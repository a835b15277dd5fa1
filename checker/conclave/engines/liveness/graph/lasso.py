"""Finite paths and lassos. A lasso is an infinite run made of a prefix and a loop that repeats forever."""

from dataclasses import dataclass
from itertools import pairwise

from conclave.engines.liveness.graph.csr import STUTTER, Graph

Steps = tuple[tuple[int, int], ...]
"""The label and the target state of each step."""


@dataclass(frozen=True)
class Path:
    """A finite run."""

    initial: int
    steps: Steps


@dataclass(frozen=True)
class Lasso:
    """An infinite run. The loop is never empty: in a terminal state, it is one ``STUTTER`` step."""

    initial: int
    prefix: Steps
    loop: Steps

    @property
    def loop_state(self) -> int:
        """The state in which the loop begins and ends."""
        return self.prefix[-1][1] if self.prefix else self.initial

    @property
    def states(self) -> tuple[int, ...]:
        """The source state of each step of the prefix and the loop."""
        return (self.initial, *(target for _, target in (*self.prefix, *self.loop)))[:-1]

    @property
    def labels(self) -> tuple[int, ...]:
        return tuple(label for label, _ in (*self.prefix, *self.loop))

    @property
    def stutters(self) -> bool:
        """Whether the run ends in a terminal state."""
        return self.loop[0][0] == STUTTER


def path_along(graph: Graph, states: list[int]) -> Path:
    """Return the run that visits the given states in order."""
    steps = (next(step for step in graph.successors(a) if step[1] == b) for a, b in pairwise(states))
    return Path(states[0], tuple(steps))


def fold_lasso(lasso: Lasso) -> Lasso:
    """Return the shortest lasso that denotes the same infinite run."""
    prefix = list(lasso.prefix)
    loop = list(lasso.loop)

    # A loop that repeats a shorter one is cut to one period.
    for period in range(1, len(loop)):
        if len(loop) % period == 0 and loop == loop[:period] * (len(loop) // period):
            loop = loop[:period]
            break

    # While prefix and loop end with the same step from the same state, the loop can begin a step earlier.
    while prefix and prefix[-1] == loop[-1]:
        before = prefix[-2][1] if len(prefix) > 1 else lasso.initial
        if before != loop[-2 % len(loop)][1]:
            break
        loop.insert(0, loop.pop())
        prefix.pop()
    return Lasso(lasso.initial, tuple(prefix), tuple(loop))
