"""Searches for cubes, or conjunctions of literals, that are true of an example and that no sampled step makes true.

Such a cube is a Boolean measure if a step makes it false. If it is never true, its negation is a candidate lemma.
"""

from collections.abc import Iterator, Sequence
from functools import reduce
from operator import and_, or_

import numpy as np
import z3

from conclave.base.deadline import check_deadlines
from conclave.engines.every_n.invariants.structures import Values
from conclave.engines.every_n.translation.signature import Term

MAX_BRANCHES = 30_000
"""Limit of one search. Unlike a time limit, it gives the same result on all machines."""

Cube = tuple[int, ...]
"""The indices of atoms. Each has the truth value that it has in the example."""


class CubeSearch:
    """``before`` and ``after`` say for each row whether each atom is as in the example.

    A cube that is true after a row has to be true before it. Without ``before``, it has to be false in all rows.
    The ``free`` atoms do not count toward the size of a cube, which has those that it needs.
    """

    def __init__(self, after: Values, before: Values | None, free: Sequence[int]) -> None:
        self._free = tuple(free)
        # The search branches on the atoms that differ in the first row that is left, so similar rows come first.
        order = np.argsort(-np.count_nonzero(after, axis=1), kind="stable")
        self._differs = ~after[order]
        self._all = (1 << len(after)) - 1
        self._after = _columns(after[order])
        self._before = [0] * len(self._after) if before is None else _columns(before[order])
        self._branches = 0

    def cubes(self, size: int, firsts: Sequence[int] | None = None) -> Iterator[Cube]:
        """Yield cubes with ``size`` atoms, of which one is among ``firsts``."""
        self._branches = 0
        before, after = self._rows_of(self._free)
        if firsts is None:
            forbidden = after & ~reduce(or_, self._before, 0)  # the rows in which each cube has to be false
            firsts = self._choices(forbidden) if forbidden else range(len(self._after))
        yield from map(self._with_needed, self._extend((), firsts, size, (before, after), set(self._free)))

    def _rows_of(self, cube: Cube) -> tuple[int, int]:
        """Return the set of the rows before which a cube is true, and that of the rows after which it is."""
        before = reduce(and_, (self._before[atom] for atom in cube), self._all)
        return before, reduce(and_, (self._after[atom] for atom in cube), self._all)

    def _with_needed(self, cube: Cube) -> Cube:
        cube += self._free
        for atom in self._free:
            rest = tuple(other for other in cube if other != atom)
            before, after = self._rows_of(rest)
            if not after & ~before:
                cube = rest
        return tuple(sorted(cube))

    def _choices(self, rows: int) -> list[int]:
        first = (rows & -rows).bit_length() - 1
        return list(self._differs[first].nonzero()[0].tolist())

    def _extend(
        self, cube: Cube, choices: Sequence[int], size: int, rows: tuple[int, int], tried: set[int]
    ) -> Iterator[Cube]:
        check_deadlines()
        tried = set(tried)
        for atom in choices:
            if atom in tried or self._branches > MAX_BRANCHES:
                continue
            self._branches += 1
            tried.add(atom)
            before = rows[0] & self._before[atom]
            after = rows[1] & self._after[atom]
            rising = after ^ (after & before)
            if not rising and len(cube) + 1 == size:
                yield (*cube, atom)
            elif rising and len(cube) + 1 < size:
                yield from self._extend((*cube, atom), self._choices(rising), size, (before, after), tried)


def _columns(rows: Values) -> list[int]:
    packed = np.packbits(np.ascontiguousarray(rows.T), axis=1, bitorder="little")
    return [int.from_bytes(column.tobytes(), "little") for column in packed]


def literal(atom: Term, is_true: bool) -> Term:
    return atom if is_true else z3.Not(atom)
