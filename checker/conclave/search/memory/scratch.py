"""The buffers in which a thread expands a batch of states."""

from __future__ import annotations

import numpy as np
from numpy.typing import NDArray

from conclave.native.kernels import structs
from conclave.search.memory.allocation import reserve_words


class ScratchBuffers:
    """Owns the arrays whose addresses are in ``fields``.

    nodes: maximum number of tree nodes.
    queue: approximate number of entries per queue.
    """

    def __init__(self, fields: structs.Scratch, words: int, nodes: int, fanout: int, queue: int) -> None:
        self.fields = fields
        batch = fanout + structs.LOOKUPS
        lengths = {
            "batch": structs.BATCH * (words + structs.LANES),
            "numbers": structs.BATCH * 2 * nodes + structs.LANES,
            "out": (batch + 1) * words + structs.LANES,
            "gathered": batch * words + structs.LANES,
            "labels": fanout + 4 * structs.LOOKUPS,
            "successors": batch * (nodes + structs.SuccessorRecord.size) + structs.LANES,
            "free_ids": structs.IdRange.size * nodes,
            "parents": structs.BATCH + 1,
            "jobs": (batch * nodes + 1) * structs.Lookup.size,
        }
        arrays = reserve_words([*lengths.values(), *[(batch + queue) * structs.QueueEntry.size] * structs.MAX_SHARDS])
        self._arrays, self._queues = dict(zip(lengths, arrays, strict=False)), arrays[len(lengths) :]
        fields.set(**self._arrays)
        for k, entries in enumerate(self._queues):
            fields.queues[k] = entries.ctypes.data

    @classmethod
    def standalone(cls, words: int, nodes: int, fanout: int) -> ScratchBuffers:
        """Allocate buffers outside any shard, whose queues hold only one batch."""
        return cls(structs.Scratch.new(), words, nodes, fanout, 0)

    def queue(self, k: int) -> NDArray[np.uint64]:
        """Return the queue to shard ``k``: a root and a kind per entry."""
        return self._queues[k]

    def invalidate(self) -> None:
        """Discard cached and reserved row IDs when the tree is replaced."""
        self._arrays["numbers"][:] = 0
        self._arrays["free_ids"][:] = 0


def queue_bytes(entries: int) -> int:
    return structs.QueueEntry.bytes * entries


def scratch_bytes(words: int, nodes: int, fanout: int) -> int:
    """Estimate the size of the buffers, excluding queues."""
    per_successor = 8 * (2 * words + nodes) + structs.SuccessorRecord.bytes + structs.Lookup.bytes * nodes
    per_state = 8 * (words + structs.LANES + 2 * nodes)
    return (fanout + structs.LOOKUPS) * per_successor + structs.BATCH * per_state
