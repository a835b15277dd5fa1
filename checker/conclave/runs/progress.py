"""How far a search has come, for whoever watches it."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable
from dataclasses import dataclass

SPAN = 3.0
"""Seconds that a rate is taken over, or a little more."""


@dataclass(frozen=True)
class Progress:
    """How far a search has come. memory and limit: bytes; rate: transitions a second, over the last ones.

    makes_room: whether it has to make room before it can go on. violated: properties of which a violation is known.
    """

    title: str
    states: int
    transitions: int
    depth: int
    frontier: int
    memory: int
    limit: int
    rate: float
    seconds: float
    makes_room: bool = False
    violated: tuple[str, ...] = ()
    has_all_states: bool = False
    """Whether the search has ended, and this is about the graph of its states."""
    doing: str = ""
    """What an engine is at that counts no states."""
    left_out: frozenset[str] = frozenset()
    """The properties that it has found not to be asked of this configuration."""
    is_promising: bool = False
    """Whether it will probably end with a proof."""


Watcher = Callable[[Progress], None]


class Rate:
    """Transitions a second of a search that began at a time, by ``time.perf_counter``."""

    def __init__(self, begun: float) -> None:
        self._seen: deque[tuple[float, int]] = deque([(begun, 0)])

    def at(self, now: float, transitions: int) -> float:
        """The rate at this time, with so many transitions in all; times must not go back."""
        if transitions < self._seen[-1][1]:  # the search has gone back to where it was saved
            self._seen = deque([(self._seen[-1][0], transitions)])
        self._seen.append((now, transitions))
        while len(self._seen) > 2 and now - self._seen[1][0] >= SPAN:
            self._seen.popleft()
        then, before = self._seen[0]
        return (transitions - before) / max(now - then, 1e-6)
