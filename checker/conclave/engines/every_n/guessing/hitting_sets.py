"""Finds small sets of atoms that tell an example from all sampled rows of truth values.

Each sampled row has to differ from the example in some atom of the set, which makes it a *hitting set*. Its *cube* is
the conjunction of these atoms, with their values in the example. The cube is false in all samples, so its negation is a
candidate lemma. A Boolean measure needs less: its cube may be true after a sampled step, if it was true before.

A set of rows is an integer with one bit for each, so that trying an atom takes a single ``&``.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cache, cached_property, reduce
from operator import and_

import numpy as np

from conclave.base.deadline import check_deadlines
from conclave.engines.every_n.invariants.structures import Values

NEAR = 12
"""Rows that differ from the example in fewer atoms are hit in the order of that number, and the others in any order.

A lower value makes the search branch more widely. A higher one makes each search slower to start.
"""

MAX_BRANCHES = 30_000
"""One search tries this many atoms, and misses the sets that remain. A time limit would depend on the machine."""

AtomSet = tuple[int, ...]
"""The indices of some atoms."""


class TruthTable:
    """The distinct rows of truth values that some atoms have in the samples."""

    def __init__(self, atoms: int) -> None:
        self._known: set[bytes] = set()
        self._is_true = [0] * atoms

    @property
    def all(self) -> int:
        return (1 << len(self._known)) - 1

    def add(self, truths: Values) -> None:
        """Add the rows of a Boolean matrix in which ``truths[k]`` has the values of the atom k."""
        distinct = {row: k for k, row in enumerate(as_bytes(truths.T))}
        new = truths[:, [k for row, k in distinct.items() if row not in self._known]]
        for atom, bits in enumerate(np.packbits(new, axis=1, bitorder="little")):
            self._is_true[atom] |= int.from_bytes(bits.tobytes(), "little") << len(self._known)
        self._known.update(distinct)

    def rows_with(self, atom: int, truth: bool) -> int:
        return self._is_true[atom] if truth else self._is_true[atom] ^ self.all

    def has_row_with(self, atoms: AtomSet, truths: Sequence[bool]) -> bool:
        return bool(reduce(and_, map(self.rows_with, atoms, truths), self.all))


def as_bytes(rows: Values) -> list[bytes]:
    """Return a hashable key for each row of a Boolean matrix."""
    if not rows.size:
        return [b""] * len(rows)
    packed = np.packbits(np.ascontiguousarray(rows), axis=1)
    return list(packed.view(f"V{packed.shape[1]}").ravel().tolist())


class HittingSets:
    """The sets of atoms that tell ``example`` from the rows of ``table``.

    ``costs``: the atoms that may be used. A set gets those of cost 0 if it needs them.
    ``effort``: the number of atoms that were examined.
    """

    def __init__(self, table: TruthTable, example: Sequence[bool], costs: Mapping[int, int]) -> None:
        self.effort = len(costs)
        self._all = table.all
        self._costs = costs
        self._free = tuple(atom for atom, cost in costs.items() if cost == 0)
        self._agrees = {atom: table.rows_with(atom, example[atom]) for atom in sorted(costs, key=costs.__getitem__)}
        self._differing = cache(self._atoms_that_differ)
        self._branches = 0

    @property
    def exist(self) -> bool:
        return self._is_hitting(tuple(self._costs))

    def of_cost(self, cost: int) -> Iterator[AtomSet]:
        """Yield the minimal sets that cost exactly this much, and some that are not minimal."""
        self._branches = 0
        return map(self._without_needless, self._complete(self._free, self._matching(self._free), cost, set()))

    def support(self, atoms: AtomSet) -> float:
        """Return the least share of rows that one of the atoms alone hits. A small share suggests luck.

        It is 0 if the set is not minimal.
        """
        only_hit = (self._matching(other for other in atoms if other != atom) for atom in atoms)
        return min((rows.bit_count() / self._all.bit_length() for rows in only_hit), default=1)

    def _matching(self, atoms: Iterable[int]) -> int:
        """Return the rows in which the cube of ``atoms`` is true."""
        return reduce(and_, (self._agrees[atom] for atom in atoms), self._all)

    def _missed(self, atoms: AtomSet, matching: int) -> int:
        """Return those of the rows ``matching`` the cube of ``atoms`` that a further atom has to hit."""
        return matching

    def _is_hitting(self, atoms: AtomSet) -> bool:
        return not self._missed(atoms, self._matching(atoms))

    def _complete(self, chosen: AtomSet, matching: int, budget: int, tried: set[int]) -> Iterator[AtomSet]:
        missed = self._missed(chosen, matching)
        if not missed and not budget:
            yield chosen
        elif missed and budget:
            # Some atom has to hit each missed row, so the row with the fewest differences gives the fewest cases.
            nearest = next((rows for within in self._within if (rows := within & missed)), missed)
            yield from self._branch(chosen, matching, budget, tried, self._differing(nearest.bit_length() - 1))

    def _branch(
        self, chosen: AtomSet, matching: int, budget: int, tried: set[int], choices: Iterable[int]
    ) -> Iterator[AtomSet]:
        """Continue with each of the ``choices``, which are sorted by cost. The sets with a ``tried`` atom are known."""
        check_deadlines()
        tried = set(tried)
        for atom in choices:
            rest = budget - self._costs[atom]
            if rest < 0 or self._branches > MAX_BRANCHES:
                break
            if atom not in tried:
                self.effort += 1
                self._branches += 1
                yield from self._complete((*chosen, atom), matching & self._agrees[atom], rest, tried)
                tried.add(atom)

    def _without_needless(self, atoms: AtomSet) -> AtomSet:
        for free in self._free:
            rest = tuple(atom for atom in atoms if atom != free)
            if self._is_hitting(rest):
                atoms = rest
        return tuple(sorted(atoms))

    @cached_property
    def _within(self) -> list[int]:
        """The rows that differ in at most 0, 1, 2, ... atoms."""
        within = [self._all] * NEAR
        for agrees in self._agrees.values():
            within = [(rows & agrees) | fewer for rows, fewer in zip(within, [0, *within], strict=False)]
        return within

    def _atoms_that_differ(self, row: int) -> list[int]:
        self.effort += len(self._agrees)
        return [atom for atom, rows in self._agrees.items() if not rows >> row & 1]


class NeverRaised(HittingSets):
    """The cubes that no step makes true. A row of ``steps`` has all atoms after a step, and then all before it."""

    def __init__(self, steps: TruthTable, example: Sequence[bool], costs: Mapping[int, int]) -> None:
        super().__init__(steps, example, costs)
        self._agreed_before = {atom: steps.rows_with(len(example) + atom, example[atom]) for atom in costs}

    def with_one_of(self, atoms: Iterable[int], cost: int) -> Iterator[AtomSet]:
        """Like ``of_cost``, with one of ``atoms`` in each cube. The search would otherwise end at the empty cube."""
        self._branches = 0
        choices = sorted(atoms, key=self._costs.__getitem__)
        cubes = self._branch(self._free, self._matching(self._free), cost, set(self._free), choices)
        return map(self._without_needless, cubes)

    def _missed(self, atoms: AtomSet, matching: int) -> int:
        was_true = matching
        for atom in atoms:
            was_true &= self._agreed_before[atom]
        return matching ^ was_true
