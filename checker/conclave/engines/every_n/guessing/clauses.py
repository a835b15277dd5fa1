"""Finds the clauses that hold in all sampled rows of a scope, but not in a given row.

Such a clause is a hitting set: each sampled row differs from the given one in some atom of the clause. A set of rows is
an integer with one bit for each.
"""

from collections.abc import Iterator, Mapping, Sequence
from functools import cache, cached_property, reduce
from operator import and_

import numpy as np

from conclave.engines.every_n.invariants.structures import Values

NEAR = 12
"""Rows that differ in up to this many atoms are examined in the order of that number."""


class SampledRows:
    """The distinct rows of truth values that the atoms of one scope have in the samples."""

    def __init__(self, atoms: int) -> None:
        self._known: set[bytes] = set()
        self._is_true = [0] * atoms

    @property
    def all(self) -> int:
        return (1 << len(self._known)) - 1

    def add(self, truths: Values) -> None:
        """Add the rows of a Boolean matrix that has a line for each atom."""
        rows = np.packbits(np.ascontiguousarray(truths.T), axis=1)
        distinct = {row: k for k, row in enumerate(rows.view(f"V{rows.shape[1]}").ravel().tolist())}
        new = truths[:, [k for row, k in distinct.items() if row not in self._known]]
        for atom, bits in enumerate(np.packbits(new, axis=1, bitorder="little")):
            self._is_true[atom] |= int.from_bytes(bits.tobytes(), "little") << len(self._known)
        self._known.update(distinct)

    def other_than(self, atom: int, truth: bool) -> int:
        """Return the rows in which ``atom`` does not have the value ``truth``."""
        return self._is_true[atom] ^ self.all if truth else self._is_true[atom]

    def uncovered(self, atoms: Sequence[int], truths: Sequence[bool]) -> int:
        """Return the rows in which all ``atoms`` have these ``truths``."""
        rows = self.all
        for atom, truth in zip(atoms, truths, strict=True):
            rows &= ~self.other_than(atom, truth)
        return rows


class HittingSets:
    """The sets of atoms that tell ``row`` from all sampled rows. Only the atoms in ``costs`` are used.

    ``effort``: the number of atoms that were tried.
    """

    def __init__(self, samples: SampledRows, row: Sequence[bool], costs: Mapping[int, int]) -> None:
        self.effort = len(costs)
        self._all = samples.all
        self._costs = costs
        self._differs = {atom: samples.other_than(atom, row[atom]) for atom in sorted(costs, key=costs.__getitem__)}
        self._agrees = {atom: rows ^ self._all for atom, rows in self._differs.items()}
        self._differing = cache(self._atoms_that_differ)

        self.exist = not reduce(and_, self._agrees.values(), self._all)

    @cached_property
    def _within(self) -> list[int]:
        """The rows that differ in at most 0, 1, 2, ... atoms."""
        within = [self._all] * NEAR
        for agrees in self._agrees.values():
            within = [(rows & agrees) | fewer for rows, fewer in zip(within, [0, *within], strict=False)]
        return within

    def of_cost(self, cost: int) -> Iterator[tuple[int, ...]]:
        return self._complete((), self._all, cost, set())

    def _complete(self, chosen: tuple[int, ...], left: int, budget: int, tried: set[int]) -> Iterator[tuple[int, ...]]:
        if not left or not budget:
            if not left and not budget:
                yield tuple(sorted(chosen))
            return

        # Each set has an atom in which some row that is left differs, so a row with few of these gives few cases.
        nearest = next((rows for within in self._within if (rows := within & left)), left)
        tried = set(tried)
        for atom in self._differing(nearest.bit_length() - 1):
            cost = self._costs[atom]
            if cost > budget:
                break
            if atom not in tried:
                self.effort += 1
                rest = left & self._agrees[atom]
                if bool(rest) == (cost < budget):
                    yield from self._complete((*chosen, atom), rest, budget - cost, tried)
                tried.add(atom)

    def _atoms_that_differ(self, row: int) -> list[int]:
        self.effort += len(self._differs)
        return [atom for atom, rows in self._differs.items() if rows >> row & 1]

    def support(self, atoms: Sequence[int]) -> float:
        """Return the least share of rows in which one of the atoms alone differs. A small one suggests luck."""
        shares = []
        for atom in atoms:
            alone = self._differs[atom]
            for other in atoms:
                if other != atom:
                    alone &= self._agrees[other]
            shares.append(alone.bit_count() / self._all.bit_length())
        return min(shares, default=1)
