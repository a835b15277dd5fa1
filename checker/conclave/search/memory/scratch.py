"""Memory that a thread needs to expand states: some states, their successors, and what is known of these."""

from __future__ import annotations

import numpy as np
from numpy.typing import NDArray

from conclave.native.kernels import structs
from conclave.search.memory.memory import reserve_words


class Scratch:
    """Arrays, with their addresses in ``fields``.

    words: of a state. nodes: of its tree, at most. fanout: the most successors of a state. queue: entries in each
    queue, about.
    """

    def __init__(self, fields: structs.Scratch, words: int, nodes: int, fanout: int, queue: int) -> None:
        self.fields = fields
        batch = fanout + structs.LOOK_UPS
        lengths = {
            "here": structs.BATCH * (words + structs.EIGHT),
            "numbers": structs.BATCH * 2 * nodes + structs.EIGHT,
            "out": (batch + 1) * words + structs.EIGHT,
            "gathered": batch * words + structs.EIGHT,
            "labels": fanout + 4 * structs.LOOK_UPS,
            "successors": batch * (nodes + structs.Record.size) + structs.EIGHT,
            "stocks": structs.Stock.size * nodes,
            "parents": structs.BATCH + 1,
            "jobs": (batch * nodes + 1) * structs.Job.size,
        }
        arrays = reserve_words([*lengths.values(), *[(batch + queue) * structs.Queued.size] * structs.MOST_SHARDS])
        self._arrays, self._queues = dict(zip(lengths, arrays, strict=False)), arrays[len(lengths) :]
        fields.set(**self._arrays)
        for k, entries in enumerate(self._queues):
            fields.queues[k] = entries.ctypes.data

    @classmethod
    def alone(cls, words: int, nodes: int, fanout: int) -> Scratch:
        """Scratch memory that belongs to no shard, with room in its queues for no more than a batch."""
        return cls(structs.Scratch.new(), words, nodes, fanout, 0)

    def queue(self, k: int) -> NDArray[np.uint64]:
        """The queue to a shard: a root and a kind for each entry."""
        return self._queues[k]

    def forget(self) -> None:
        """Forget what was restored before: the states are going over to another tree."""
        self._arrays["numbers"][:] = 0
        self._arrays["stocks"][:] = 0


def bytes_of_queues(entries: int) -> int:
    """Memory of so many entries in queues."""
    return structs.Queued.bytes * entries


def bytes_of_scratch(words: int, nodes: int, fanout: int) -> int:
    """Memory of one beside its queues, about."""
    per_successor = 8 * (2 * words + nodes) + structs.Record.bytes + structs.Job.bytes * nodes
    per_state = 8 * (words + structs.EIGHT + 2 * nodes)
    return (fanout + structs.LOOK_UPS) * per_successor + structs.BATCH * per_state
