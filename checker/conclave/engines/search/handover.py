"""Exports the levels of an in-memory search, and restores them into a new one."""

from collections.abc import Iterable, Iterator, Sequence

import numpy as np

from conclave.engines.search.disk.files import RowFile, Words, rows_per_block
from conclave.engines.search.disk.level_start import LevelStart, RecordedState
from conclave.engines.search.memory.memory_search import MemorySearch
from conclave.engines.search.search import Counts


def level_blocks(search: MemorySearch, level: int) -> Iterator[Words]:
    """Yield the states of a complete level in order, in blocks that share one buffer."""
    buffer = np.empty((rows_per_block(search.words), search.words), np.uint64)
    starts = search.numbering().starts
    for shard, (start, end) in enumerate(zip(starts[level].tolist(), starts[level + 1].tolist(), strict=True)):
        for begin in range(start, end, len(buffer)):
            stop = min(begin + len(buffer), end)
            states = np.arange(begin, stop, dtype=np.int64)
            search.kernels.read_states(search.control, search.scratch.fields, shard, states, len(states), buffer)
            yield buffer[: len(states)]


def complete_levels(search: MemorySearch) -> Iterator[Iterator[Words]]:
    return (level_blocks(search, level) for level in range(search.depth + 1))


def restore_levels(search: MemorySearch, levels: Sequence[RowFile], progress: LevelStart) -> None:
    """Advance a new search to the point at which ``levels`` and ``progress`` were saved.

    Raises ``MemoryError`` if the levels do not fit, and ``ValueError`` if they belong to another search.
    """
    if search.states != levels[0].rows:
        raise ValueError("the initial states are not those of the checkpoint")

    expected = search.states
    for level in levels[1:]:
        search.add_level(level.blocks())
        expected += level.rows
        if search.states != expected:
            raise ValueError("a level of the checkpoint has states that are known before")

    _restore_counts(search, progress.counts)

    for prop, recorded in progress.violations.items():
        # A violation is saved as the words of its state, because the numbers of states differ from search to search.
        level_start = sum(level.rows for level in levels[: recorded.level])
        position = _index_of(level_blocks(search, recorded.level), recorded)
        index, state = search.numbering().locate(level_start + position)
        search.shards[index].violations.record(prop, state)


def _restore_counts(search: MemorySearch, counts: Counts) -> None:
    """Replace what restoring the levels has counted and found by the saved counts."""
    for shard in search.shards:
        for counters in (shard.taken, shard.enabled, shard.fresh, shard.snapshot):
            counters[:] = 0
        shard.violations.clear()

    # Only the sums over all shards are reported, so one shard can hold everything.
    first = search.shards[0]
    first.taken[:] = counts.taken
    first.enabled[:] = counts.enabled
    first.fresh[:] = counts.fresh
    first.fields.set(transitions=counts.transitions, terminal=counts.terminal, quiescent=counts.quiescent)
    first.snapshot[:3] = counts.transitions, counts.terminal, counts.quiescent
    first.snapshot[3:] = np.concatenate((counts.taken, counts.enabled, counts.fresh))


def _index_of(blocks: Iterable[Words], state: RecordedState) -> int:
    offset = 0
    for block in blocks:
        rows = np.flatnonzero((block == np.array(state.words, np.uint64)).all(axis=1))
        if rows.size:
            return offset + int(rows[0])
        offset += len(block)
    raise ValueError("a state that violates something is not in its level")
