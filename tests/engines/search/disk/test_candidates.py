"""The table that successors are collected in, emptied again and again."""

from __future__ import annotations

import numpy as np

from conclave.engines.search.disk.kernels_disk import DiskControl
from conclave.engines.search.disk.sorted_files import Candidates
from conclave.semantics.native.kernels.load_kernels import load_kernels

BATCH = 64
PLENTY = 1 << 20


class Table:
    """Candidates of one word, with what a search describes beside them."""

    def __init__(self) -> None:
        self.fields = DiskControl.new()
        self._here = np.zeros(16, np.uint64)
        self.fields.set(words=1, buffer=self._here)
        self.candidates = Candidates(load_kernels(), self.fields, 1, BATCH, PLENTY)

    def collect(self, states: range) -> None:
        words = np.array(states, np.uint64)
        assert load_kernels().collect_states(self.fields, words, len(words), 1) == len(words)

    def collected(self) -> list[int]:
        """What is in the table, as it was."""
        rows = self.candidates.sorted_rows()
        assert (rows[1:, 0] > rows[:-1, 0]).all()
        states, plain = np.ascontiguousarray(rows[:, 0]), np.empty(len(rows), np.uint64)
        load_kernels().unscramble_states(states, len(states), 1, plain)
        return sorted(int(state) for state in plain)


def test_a_reset_table_is_empty() -> None:
    table = Table()
    table.candidates.reset(1000)
    address = table.fields.table
    for states in (range(700), range(500, 900), range(0), range(3)):
        table.collect(states)
        table.collect(states)
        assert table.candidates.count == len(states)
        assert table.collected() == list(states)
        table.candidates.reset(1000)
        assert table.candidates.count == 0
        assert table.fields.table == address


def test_a_table_has_the_requested_capacity() -> None:
    table = Table()
    table.candidates.reset(1000)
    small = table.candidates.memory
    table.collect(range(700))
    table.candidates.reset(10_000)
    assert table.candidates.memory > 5 * small
    table.collect(range(9000))
    assert table.collected() == list(range(9000))
    table.candidates.reset(1000)
    assert table.candidates.memory == small
    assert table.collected() == []
    table.candidates.free()
    assert table.candidates.memory == table.candidates.count == 0
