"""Finds the *features* of a state: small sets of its facts that no sampled reachable state has together."""

from collections.abc import Iterator, Sequence
from functools import cache, reduce
from itertools import combinations, islice
from operator import and_

import numpy as np
from numpy.typing import NDArray

from conclave.base.deadline import check_deadlines
from conclave.engines.every_n.diagnosis.facts import Fact, MapEntry, labels_of
from conclave.engines.every_n.diagnosis.samples import StateSample
from conclave.engines.every_n.invariants.structures import map_entries
from conclave.language.data.types import Plain
from conclave.language.model import Model
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.transitions.batch import BatchEvaluator

NEAREST_STATES = 20_000
WALKERS = 1000
WALK_LENGTH = 30
"""The sample has the states that breadth-first search finds first, and those of random walks from them."""

MAX_COMBINATIONS = 300_000
"""Number of sets of one size that are tried."""

Feature = tuple[Fact, ...]

ValueColumn = tuple[Sequence[Plain], NDArray[np.int64]]
"""The distinct values of an entry, and for each state the index of its value."""


class ReachableFacts:
    """For each fact, the sampled states of ``models`` in which it is true, as the bits of an integer."""

    def __init__(self, models: Sequence[Model]) -> None:
        self._samples = [_InstanceSample(model) for model in models]
        self.states_with = cache(self._states_with)

    def __len__(self) -> int:
        return sum(map(len, self._samples))

    def features(self, facts: Sequence[Fact], size: int) -> Iterator[Feature]:
        """Yield the features of ``size`` facts. Those that use only early ``facts`` come first."""
        telling = [fact for fact in facts if self.states_with(fact).bit_count() < len(self)]
        sets = ((*others, last) for k, last in enumerate(telling) for others in combinations(telling[:k], size - 1))
        for feature in islice(sets, MAX_COMBINATIONS):
            if not reduce(and_, map(self.states_with, feature)):
                yield feature

    def _states_with(self, fact: Fact) -> int:
        check_deadlines()
        is_true = np.concatenate([sample.truth(fact) for sample in self._samples])
        return int.from_bytes(np.packbits(is_true).tobytes())


class _InstanceSample:
    """Reachable states of one instance. It may be larger than the instance of the facts."""

    def __init__(self, model: Model) -> None:
        self._batches = BatchEvaluator(compile_model(model, []))
        sample = StateSample(self._batches, NEAREST_STATES)
        rows = sample.rows[:: 1 + len(sample) // WALKERS]
        for _ in range(0 if sample.complete else WALK_LENGTH):
            rows, _ = sample.random_step(rows)
            sample.add(rows)
        self._rows = sample.rows
        self._column = cache(self._read_column)

    def __len__(self) -> int:
        return len(self._rows)

    def truth(self, fact: Fact) -> NDArray[np.bool_]:
        values, indices = self._column(fact.part.entry)
        return np.array([fact.part.read(value) == fact.value for value in values])[indices]

    def _read_column(self, entry: MapEntry) -> ValueColumn:
        batches = self._batches
        typ, all_cells = batches.system.places[entry.variable]
        labels = labels_of(typ)
        if entry.labels not in labels:
            return [entry.initial], np.zeros(len(self), np.int64)
        _, entry_type, _ = next(map_entries(typ, typ.first))
        width = len(entry_type.leaves)
        start = labels.index(entry.labels) * width
        cells = all_cells[start : start + width]

        # Numbering the values column by column is much faster than sorting whole rows.
        first = np.zeros(1, np.int64)
        indices = np.zeros(len(self), np.int64)
        for cell in (cell for cell in cells if cell in batches.columns):
            for column in self._rows[:, batches.columns[cell]].T:
                _, first, indices = np.unique(column * len(first) + indices, return_index=True, return_inverse=True)
        states = [batches.cells(self._rows[k]) for k in first]
        return [entry_type.join([state[cell] for cell in cells]) for state in states], indices
