"""The buffers in which a thread expands a batch of states."""

from __future__ import annotations

import numpy as np
from numpy.typing import NDArray

from conclave.native.kernels import structs
from conclave.search.memory.memory import reserve_words


class Scratch:
    """Owns the arrays whose addresses are in ``fields``.

    nodes: maximum number of tree nodes.
    queue: approximate number of entries per queue.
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
        """Allocate buffers outside any shard, whose queues hold only one batch."""
        return cls(structs.Scratch.new(), words, nodes, fanout, 0)

    def queue(self, k: int) -> NDArray[np.uint64]:
        """Return the queue to shard ``k``: a root and a kind per entry."""
        return self._queues[k]

    def forget(self) -> None:
        """Discard cached and reserved row IDs when the tree is replaced."""
        self._arrays["numbers"][:] = 0
        self._arrays["stocks"][:] = 0


def bytes_of_queues(entries: int) -> int:
    return structs.Queued.bytes * entries


def bytes_of_scratch(words: int, nodes: int, fanout: int) -> int:
    """Estimate the size of the buffers, excluding queues."""
    per_successor = 8 * (2 * words + nodes) + structs.Record.bytes + structs.Job.bytes * nodes
    per_state = 8 * (words + structs.EIGHT + 2 * nodes)
    return (fanout + structs.LOOK_UPS) * per_successor + structs.BATCH * per_state
