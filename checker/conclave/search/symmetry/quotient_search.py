"""All states of a model whose nodes are alike, of which one is looked at for all that differ in names alone.

Everything is told as if all had been looked at: representatives are weighed, and runs go through states of the model.
"""

from __future__ import annotations

import numpy as np
from numpy.typing import NDArray

from conclave.base.deadline import keep_going
from conclave.native.successors import Words, successors
from conclave.search.memory.memory_search import SHARDS, MemorySearch
from conclave.search.search import Search, Status
from conclave.search.symmetry.native_symmetry import NativeSymmetry
from conclave.search.symmetry.proof import Prover

ORDERS_PER_TRANSITION = 4
"""To try so many orders of nodes takes about as long as a transition of a search."""
FREE_ORDERS = 10_000_000
"""About half a second: the first levels have the most symmetric states, and pay least."""


class QuotientSearch(Search):
    """Answers as the ``MemorySearch`` of all states does; ``quotient`` is that of the representatives.

    Only ``fresh`` counts representatives: which rule leads to a state first depends on the order of the search.
    """

    def __init__(
        self,
        symmetry: NativeSymmetry,
        prover: Prover,
        quotient: MemorySearch,
        initial: NDArray[np.uint64],
        before: MemorySearch | None = None,
    ) -> None:
        """prover: has proved the symmetry. initial: the initial states of the model.

        before: a search of all states that has come to some violations.
        """
        self.symmetry, self.prover, self.quotient, self.before = symmetry, prover, quotient, before
        self.runs = ConcreteRuns(symmetry, quotient, initial)
        self._paths: dict[tuple[int, int], tuple[NDArray[np.uint64], NDArray[np.uint32]]] = {}
        self._rules = quotient.control.rules
        self._expanded = np.zeros((SHARDS, 3 + 2 * (self._rules + 1)), np.int64)
        """By shard, what ``weigh_orbits`` counts."""
        self._found = np.zeros((SHARDS, 1), np.int64)
        self._weighed = [(0, 0)] * SHARDS
        """By shard, how many of the states expanded and found have been counted."""
        self._scratches = [quotient.new_scratch() for _ in range(quotient.team.size)]

    # Progress.

    @property
    def all_in_memory(self) -> MemorySearch:
        return self.quotient

    @property
    def nearest(self) -> MemorySearch | None:
        return self.before

    def advance(self, seconds: float) -> Status:
        status = self.quotient.advance(seconds)
        if not self.is_making_room:
            self._weigh()
        return status

    @property
    def costs_more_than_it_saves(self) -> bool:
        """Whether to try orders of nodes has taken longer than a search of all states takes to come as far."""
        return self.symmetry.fields.orders > FREE_ORDERS + ORDERS_PER_TRANSITION * self.transitions

    def go_over_to(self, step: int, check: int) -> None:
        self.symmetry.fields.step = step
        self.quotient.go_over_to(self.symmetry.step, check)

    def _weigh(self) -> None:
        """Count what the representatives stand for that are new, or have been expanded since."""
        search, symmetry = self.quotient, self.symmetry.fields
        threads = search.workers

        def weigh(thread: int) -> int:
            scratch, kernels = self._scratches[thread].fields, search.kernels
            for k in range(thread, SHARDS, threads):
                (expanded, found), shard = self._weighed[k], search.shards[k]
                now = shard.fields.expanded, shard.states
                kernels.weigh_orbits(search.control, scratch, symmetry, k, expanded, now[0], self._expanded[k])
                kernels.count_orbits(search.control, scratch, symmetry, k, found, now[1], self._found[k])
                self._weighed[k] = now
            return 0

        search.team.run(threads, weigh)

    @property
    def is_making_room(self) -> bool:
        """Whether it has to make room before it can go on."""
        return self.quotient.is_making_room

    @property
    def is_out_of_numbers(self) -> bool:
        """Whether there are more representatives than can be numbered."""
        return self.quotient.is_out_of_numbers

    @property
    def status(self) -> Status:
        return self.quotient.status

    @property
    def memory(self) -> int:
        return self.quotient.memory

    # Sizes.

    @property
    def representatives(self) -> int:
        """States that have been looked at."""
        return self.quotient.states

    @property
    def states(self) -> int:
        """States that these stand for."""
        return int(self._found.sum())

    @property
    def frontier(self) -> int:
        return self.states - self._total(0)

    @property
    def transitions(self) -> int:
        """Steps of all states expanded so far."""
        return int(self.taken.sum())

    @property
    def depth(self) -> int:
        """Steps from the initial states to the level being expanded: names make no difference to that."""
        return self.quotient.depth

    @property
    def quiescent_states(self) -> int:
        return self._total(1)

    @property
    def terminal_states(self) -> int:
        return self._total(2)

    @property
    def taken(self) -> NDArray[np.int64]:
        return self._by_rule(0)

    @property
    def enabled(self) -> NDArray[np.int64]:
        return self._by_rule(1)

    @property
    def fresh(self) -> NDArray[np.int64]:
        """For each rule, how many representatives it was the first to lead to."""
        return self.quotient.fresh

    def _total(self, place: int) -> int:
        return int(self._expanded[:, place].sum())

    def _by_rule(self, table: int) -> NDArray[np.int64]:
        totals = self._expanded.sum(axis=0)[3:]
        found: NDArray[np.int64] = totals[table * self._rules : (table + 1) * self._rules]
        return found

    # Looking back. States are known by the numbers of their representatives.

    @property
    def first_violation(self) -> list[int]:
        """For each property, and each that there might be: the first state that violates it, or -1."""
        return self.quotient.first_violation

    @property
    def error_state(self) -> int:
        return self.quotient.error_state

    def level(self, index: int) -> int:
        return self.quotient.level(index)

    def state(self, index: int) -> NDArray[np.uint64]:
        """The words of the state that ``path`` leads to."""
        states, _ = self.path(index)
        last: NDArray[np.uint64] = states[-1]
        return last

    def path(self, index: int) -> tuple[NDArray[np.uint64], NDArray[np.uint32]]:
        """A shortest path of the model itself: (length + 1, words) states from an initial one on, (length) labels."""
        place = self.quotient.numbering().place(index)  # which stays, while numbers may change
        if place not in self._paths:
            representatives, _ = self.quotient.path(index)
            self._paths[place] = self.runs.through(representatives)
        return self._paths[place]


class ConcreteRuns:
    """Runs through representatives as runs of the model itself.

    No renaming is kept: whatever names a state has, one of its steps leads to one that the next stands for.
    """

    def __init__(self, symmetry: NativeSymmetry, quotient: MemorySearch, initial: Words) -> None:
        self._symmetry, self._quotient, self._initial = symmetry, quotient, initial

    def through(self, representatives: Words) -> tuple[Words, NDArray[np.uint32]]:
        """The states, from an initial one on, and the labels of the steps between them."""
        start = self._place(self._initial, representatives[0])
        states, labels = [self._initial[start]], []
        for representative in representatives[1:]:
            keep_going()
            successors, their_labels = self.successors(states[-1])
            place = self._place(successors, representative)
            states.append(successors[place].copy())
            labels.append(int(their_labels[place]))
        return np.stack(states), np.array(labels, np.uint32)

    def successors(self, state: Words) -> tuple[Words, NDArray[np.uint32]]:
        """Where the steps of a state lead, and their labels."""
        control = self._quotient.control
        found = successors(self._symmetry.fields.step, state, control.fanout, int(control.kind_of))
        assert found is not None, "a state that was searched has no step that goes wrong"
        return found

    def _place(self, states: Words, representative: Words) -> int:
        """The first of some states that a representative stands for."""
        return int(np.flatnonzero((self._symmetry.canonical(states)[0] == representative).all(axis=1))[0])
