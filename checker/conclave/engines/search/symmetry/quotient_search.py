"""Search of the quotient under a symmetry group, which explores one representative per orbit.

Results are reported for the unreduced model: counts are weighted by orbit size, and paths consist of concrete states.
"""

from collections.abc import Sequence

import numpy as np
from numpy.typing import NDArray

from conclave.base.deadline import check_deadlines
from conclave.engines.search.memory.memory_search import SHARDS, MemorySearch, RandomAccessSearch
from conclave.engines.search.search import Counts, NoConcreteRun, SearchStatus
from conclave.engines.search.symmetry.native_symmetry import NativeSymmetry
from conclave.engines.search.symmetry.proof import SymmetryProver
from conclave.semantics.native.successors import Words, successors

PERMUTATIONS_PER_TRANSITION = 4
"""Trying this many permutations takes about as long as exploring one transition."""
FREE_PERMUTATIONS = 10_000_000
"""An allowance of about half a second for the first levels, where ties are most common and savings smallest."""

# The columns that ``weigh_orbits`` fills. The last is the start of two tables with a column for each rule.
_EXPANDED = 0
_QUIESCENT = 1
_TERMINAL = 2
_BY_RULE = 3


class QuotientSearch(RandomAccessSearch):
    """Presents ``quotient``, the search of representatives, as a search of all states.

    ``fresh`` counts representatives, since it depends on the search order anyway. So do all figures of a search that
    skips ignored messages: they are not those of the model, and to weigh them would take a quarter of the time.
    """

    def __init__(
        self,
        symmetry: NativeSymmetry,
        prover: SymmetryProver,
        quotient: MemorySearch,
        initial: NDArray[np.uint64],
        before: MemorySearch | None = None,
    ) -> None:
        """``initial`` holds the concrete initial states. ``before`` is an unreduced search that found violations."""
        self.symmetry = symmetry
        self.prover = prover
        self.quotient = quotient
        self.before = before

        self.runs = ConcreteRuns(symmetry, quotient, initial)
        self._paths: dict[tuple[int, int], tuple[NDArray[np.uint64], NDArray[np.uint32]]] = {}
        self._weighs = not prover.system.ignored
        self._rules = quotient.control.rules
        self._statistics = np.zeros((SHARDS, _BY_RULE + 2 * (self._rules + 1)), np.int64)
        """By shard, the counts of ``weigh_orbits``."""
        self._state_counts = np.zeros((SHARDS, 1), np.int64)
        self._weighed = [(0, 0)] * SHARDS
        """By shard, how many expanded and how many stored representatives have been counted."""
        self._scratches = [quotient.new_scratch() for _ in range(quotient.pool.size)]

    # Progress.

    @property
    def all_in_memory(self) -> MemorySearch:
        return self.quotient

    @property
    def unreduced(self) -> MemorySearch | None:
        return self.before

    def advance(self, seconds: float) -> SearchStatus:
        status = self.quotient.advance(seconds)
        if self._weighs and not self.is_resizing:
            self._weigh()
        return status

    @property
    def costs_more_than_it_saves(self) -> bool:
        """Whether canonicalization has taken longer than an unreduced search would to get this far."""
        unreduced = self.transitions if self._weighs else self.transitions * self.symmetry.group.size
        return self.symmetry.fields.tried > FREE_PERMUTATIONS + PERMUTATIONS_PER_TRANSITION * unreduced

    def replace_code(self, step: int, check: int) -> None:
        self.symmetry.fields.step = step
        self.quotient.replace_code(self.symmetry.step, check)

    def _weigh(self) -> None:
        """Add the orbits of the representatives that were stored or expanded since the last call."""
        search = self.quotient
        symmetry = self.symmetry.fields
        threads = search.useful_threads

        def weigh(thread: int) -> int:
            scratch = self._scratches[thread].fields
            kernels = search.kernels
            for k in range(thread, SHARDS, threads):
                expanded_from, stored_from = self._weighed[k]
                expanded = search.shards[k].fields.expanded
                stored = search.shards[k].states
                kernels.weigh_orbits(search.control, scratch, symmetry, k, expanded_from, expanded, self._statistics[k])
                kernels.count_orbits(search.control, scratch, symmetry, k, stored_from, stored, self._state_counts[k])
                self._weighed[k] = expanded, stored
            return 0

        search.pool.run(threads, weigh)

    @property
    def is_resizing(self) -> bool:
        return self.quotient.is_resizing

    @property
    def is_between_milestones(self) -> bool:
        return self.quotient.is_between_milestones

    @property
    def is_out_of_numbers(self) -> bool:
        return self.quotient.is_out_of_numbers

    @property
    def status(self) -> SearchStatus:
        return self.quotient.status

    @property
    def memory(self) -> int:
        return self.quotient.memory

    # Sizes.

    @property
    def representatives(self) -> int:
        return self.quotient.states

    @property
    def states(self) -> int:
        return int(self._state_counts.sum()) if self._weighs else self.quotient.states

    @property
    def frontier(self) -> int:
        return self.states - int(self._statistics[:, _EXPANDED].sum()) if self._weighs else self.quotient.frontier

    @property
    def transitions(self) -> int:
        return int(self.taken.sum())

    @property
    def depth(self) -> int:
        return self.quotient.depth

    @property
    def counts(self) -> Counts:
        counts = self.quotient.counts
        if not self._weighs:
            return counts
        totals = self._statistics.sum(axis=0)
        by_rule = totals[_BY_RULE : _BY_RULE + 2 * self._rules].reshape(2, -1)
        taken, enabled = np.pad(by_rule, ((0, 0), (0, 1)))  # no step leads to an initial state
        return Counts(int(taken.sum()), int(totals[_TERMINAL]), int(totals[_QUIESCENT]), taken, enabled, counts.fresh)

    # Paths. A state is identified by the number of its representative.

    @property
    def first_violation(self) -> list[int]:
        return self.quotient.first_violation

    @property
    def error_state(self) -> int:
        return self.quotient.error_state

    def level(self, index: int) -> int:
        return self.quotient.level(index)

    def state(self, index: int) -> NDArray[np.uint64]:
        """Return the concrete state at the end of ``path``."""
        last: NDArray[np.uint64] = self.path(index)[0][-1]
        return last

    def path(self, index: int) -> tuple[NDArray[np.uint64], NDArray[np.uint32]]:
        """Return a shortest path through concrete states."""
        location = self.quotient.numbering().locate(index)  # stable, unlike the number
        if location not in self._paths:
            representatives, _ = self.quotient.path(index)
            self._paths[location] = self.runs.lift(representatives)
        return self._paths[location]


class ConcreteRuns:
    """Lifts paths of representatives to runs of the model.

    No permutations are stored: every state of an orbit has a successor in the next orbit of the path.
    """

    def __init__(self, symmetry: NativeSymmetry, quotient: MemorySearch, initial: Words) -> None:
        self._symmetry = symmetry
        self._quotient = quotient
        self._initial = initial

    def lift(self, representatives: Words, rules: Sequence[range] = ()) -> tuple[Words, NDArray[np.uint32]]:
        """Return the states and labels of a concrete run through the orbits of ``representatives``.

        rules: for each step, the labels of the rule that it must take. Several rules may lead to the same orbit.
        """
        start = self._index_in_orbit(self._initial, representatives[0])
        states = [self._initial[start]]
        labels = []
        for k, representative in enumerate(representatives[1:]):
            check_deadlines()
            successors, edge_labels = self.successors(states[-1])
            if rules:
                fits = (rules[k].start <= edge_labels) & (edge_labels < rules[k].stop)
                successors = successors[fits]
                edge_labels = edge_labels[fits]
            index = self._index_in_orbit(successors, representative)
            states.append(successors[index].copy())
            labels.append(int(edge_labels[index]))
        return np.stack(states), np.array(labels, np.uint32)

    def successors(self, state: Words) -> tuple[Words, NDArray[np.uint32]]:
        """Return the concrete successors of a state and their labels."""
        control = self._quotient.control
        expansion = successors(self._symmetry.concrete_step, state, control.fanout, int(control.kind_of))
        assert expansion is not None, "a state that was searched has no step that goes wrong"
        return expansion

    def _index_in_orbit(self, states: Words, representative: Words) -> int:
        """Return the index of the first state that is in the orbit of ``representative``."""
        matches = np.flatnonzero((self._symmetry.canonicalize(states)[0] == representative).all(axis=1))
        if not matches.size:
            raise NoConcreteRun("a path of representatives stands for no run of the model")
        return int(matches[0])
