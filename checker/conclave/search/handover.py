"""What a search in memory has found, level by level: read from it, and put into a new one."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

import numpy as np

from conclave.search.disk.files import RowFile, Words, rows_of_block
from conclave.search.disk.level_start import LevelStart, Noted
from conclave.search.memory.memory_search import MemorySearch


def level_of(search: MemorySearch, level: int) -> Iterator[Words]:
    """The states of a complete level in the order of their numbers, in memory that is used again for the next ones."""
    room = np.empty((rows_of_block(search.words), search.words), np.uint64)
    starts = search.numbering().starts
    for shard, (start, end) in enumerate(zip(starts[level].tolist(), starts[level + 1].tolist(), strict=True)):
        for begin in range(start, end, len(room)):
            until = min(begin + len(room), end)
            states = np.arange(begin, until, dtype=np.int64)
            search.kernels.read_states(search.control, search.scratch.fields, shard, states, len(states), room)
            yield room[: len(states)]


def levels_of(search: MemorySearch) -> Iterator[Iterator[Words]]:
    """All complete levels."""
    return (level_of(search, level) for level in range(search.depth + 1))


def level_sizes(search: MemorySearch) -> list[int]:
    """States of each complete level."""
    return [int(size) for size in np.diff(search.numbering().starts.sum(axis=1))[: search.depth + 1]]


def put_back(search: MemorySearch, levels: Sequence[RowFile], progress: LevelStart) -> None:
    """Let a search that has just begun be where another one was that had these levels.

    Raises ``MemoryError`` where they do not fit, ``ValueError`` where they are not levels of the same search.
    """
    if search.states != levels[0].rows:
        raise ValueError("the initial states are not those of the checkpoint")
    known = search.states
    for level in levels[1:]:
        search.add_level(level.blocks())
        known += level.rows
        if search.states != known:
            raise ValueError("a level of the checkpoint has states that are known before")
    counts = progress.counts
    for k, shard in enumerate(search.shards):
        for own in (shard.taken, shard.enabled, shard.fresh, shard.mark):
            own[:] = 0
        shard.violations.clear()
        if k == 0:
            shard.taken[:], shard.enabled[:], shard.fresh[:] = counts.taken, counts.enabled, counts.fresh
            shard.fields.transitions = counts.transitions
            shard.fields.terminal, shard.fields.quiescent = counts.terminal, counts.quiescent
            shard.mark[:3] = counts.transitions, counts.terminal, counts.quiescent
            shard.mark[3:] = np.concatenate((counts.taken, counts.enabled, counts.fresh))
    for one, noted in progress.violations.items():
        index, state = search.numbering().place(
            sum(level.rows for level in levels[: noted.level]) + _row_of(level_of(search, noted.level), noted)
        )
        search.shards[index].violations.note(one, state)


def _row_of(blocks: Iterable[Words], noted: Noted) -> int:
    before = 0
    for block in blocks:
        rows = np.flatnonzero((block == np.array(noted.words, np.uint64)).all(axis=1))
        if rows.size:
            return before + int(rows[0])
        before += len(block)
    raise ValueError("a state that violates something is not in its level")
