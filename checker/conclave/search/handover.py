"""Exports the levels of an in-memory search, and restores them into a new one."""

from collections.abc import Iterable, Iterator, Sequence

import numpy as np

from conclave.search.disk.files import RowFile, Words, rows_per_block
from conclave.search.disk.level_start import LevelStart, RecordedState
from conclave.search.memory.memory_search import MemorySearch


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
    counts = progress.counts
    for k, shard in enumerate(search.shards):
        for counters in (shard.taken, shard.enabled, shard.fresh, shard.snapshot):
            counters[:] = 0
        shard.violations.clear()
        if k == 0:
            shard.taken[:] = counts.taken
            shard.enabled[:] = counts.enabled
            shard.fresh[:] = counts.fresh
            shard.fields.transitions = counts.transitions
            shard.fields.terminal = counts.terminal
            shard.fields.quiescent = counts.quiescent
            shard.snapshot[:3] = counts.transitions, counts.terminal, counts.quiescent
            shard.snapshot[3:] = np.concatenate((counts.taken, counts.enabled, counts.fresh))
    for prop, recorded in progress.violations.items():
        level_start = sum(level.rows for level in levels[: recorded.level])
        position = _index_of(level_blocks(search, recorded.level), recorded)
        index, state = search.numbering().locate(level_start + position)
        search.shards[index].violations.record(prop, state)


def _index_of(blocks: Iterable[Words], state: RecordedState) -> int:
    offset = 0
    for block in blocks:
        rows = np.flatnonzero((block == np.array(state.words, np.uint64)).all(axis=1))
        if rows.size:
            return offset + int(rows[0])
        offset += len(block)
    raise ValueError("a state that violates something is not in its level")
