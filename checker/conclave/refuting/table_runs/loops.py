"""Notices that a run has returned to a state, or to one that differs only in its growing numbers."""

from collections.abc import Hashable
from itertools import pairwise
from typing import NamedTuple

from conclave.engines.tables.tables import Letter, Local, NodeTables
from conclave.language.data.types import Plain, Type
from conclave.semantics.interpreter.growth import map_numbers

type Parts = tuple[Local | Letter, ...]
"""The local states, and the messages in transit."""


class Loop(NamedTuple):
    """The places of its ends among the steps. If it ``grows``, only a proof can show that it repeats forever."""

    start: int
    end: int
    grows: bool


class LoopFinder:
    """For one run at a time."""

    def __init__(self, tables: NodeTables) -> None:
        self._outlines = _Outlines(tables)
        self._rounds = 0
        self._states: dict[Hashable, int] = {}
        self._similar: dict[Hashable, list[int]] = {}

    def reset(self, rounds: int) -> None:
        """Begin a run, in which a loop with growing numbers counts after so many rounds of the same length."""
        self._rounds = rounds
        self._states.clear()
        self._similar.clear()

    def visit_at_random(self, place: int, clocks: Hashable, parts: Parts, last_change: int) -> Loop | None:
        """Return a loop only if the properties see a change in it. Runs with fixed choices find the others."""
        start = self._states.get((clocks, parts), place)
        self._states[clocks, parts] = place
        return Loop(start, place, grows=False) if start < last_change else None

    def visit(self, place: int, clocks: Hashable, parts: Parts) -> Loop | None:
        """Note a state of a run whose choices are fixed, and return the loop that it closes."""
        start = self._states.setdefault((clocks, parts), place)
        if start != place:
            return Loop(start, place, grows=False)

        places = self._similar.setdefault((clocks, *map(self._outlines.__getitem__, parts)), [])
        places.append(place)
        if len(places) <= self._rounds:
            return None
        last = places[-self._rounds - 1 :]
        is_regular = len({later - earlier for earlier, later in pairwise(last)}) == 1
        # The first round often differs from the others, as when a term of 0 meets one of 1.
        return Loop(last[1], last[2], grows=True) if is_regular else None


class _Outlines(dict[Local | Letter, int]):
    """Numbers the local states and the messages, apart from their growing numbers."""

    def __init__(self, tables: NodeTables) -> None:
        super().__init__()
        self._tables = tables
        self._numbers: dict[Hashable, int] = {}

    def __missing__(self, part: Local | Letter) -> int:
        place = (part.process, part.running) if isinstance(part, Local) else part.link
        outline = place, *(_without_numbers(typ, value) for typ, value in self._tables.typed_values(part))
        number = self[part] = self._numbers.setdefault(outline, len(self._numbers))
        return number


def _without_numbers(typ: Type, value: Plain) -> Plain:
    return map_numbers(typ, value, lambda _: 0)
