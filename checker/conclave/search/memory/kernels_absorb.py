"""Second phase of a round: look up the queued successors and store the new ones in the shards that own them.

A new state is checked only if it differs from its parent in bits that an invariant depends on. Otherwise it violates
the same invariants as its parent, which is shallower, so it cannot be the first violation.
"""

from __future__ import annotations

from conclave.native.kernels.kernel_language import Word, inline, kernel, outline
from conclave.native.kernels.kernel_machine import load_unaligned, prefetch, store_unaligned
from conclave.native.kernels.structs import (
    ABSORBED,
    BATCH,
    EVERY_STATE,
    GROUP_BITS,
    KIND_BITS,
    MAX_GROUPS,
    NEEDS_CHECK_BIT,
    SLOTS_24,
    SLOTS_28,
    Control,
    QueueEntry,
    Shard,
)
from conclave.search.memory.kernels_batch import batch_state, load_batch, sleep_set_address
from conclave.search.memory.kernels_buckets import bucket_of, find_state, insert, key_of, prefetch_root
from conclave.search.memory.kernels_check import check_state
from conclave.search.memory.kernels_tree import store_root

BUCKET_PREFETCH = 24  # prefetch distances, in queue entries
ROOT_PREFETCH = 12

_KIND = (1 << NEEDS_CHECK_BIT) - 1
_UPPER = (1 << 64) - (1 << KIND_BITS)


@kernel
def absorb(control: Control, index: int) -> None:
    """Drain the queues to shard ``index``, and write its record of the round."""
    shard = control.shards[index]
    if shard.slots == SLOTS_24:  # specializing on the slot count gains a few percent
        absorb_into(control, index, SLOTS_24)
    else:
        absorb_into(control, index, SLOTS_28)


@inline
def absorb_into(control: Control, index: int, slots: int) -> None:
    """Implement ``absorb`` for a constant number of slots.

    The record holds the first state that the shard expanded and, for each source shard, the number of states before its
    queue was drained. Paths are reconstructed from these records.
    """
    shards = control.shard_count
    shard = control.shards[index]
    root_size = control.tree.root_nibbles
    roots = shard.roots
    fresh = shard.fresh
    skips = shard.skips
    level_end = shard.level_end
    states = shard.states
    roots_to_check = shard.out  # reused as a buffer
    to_check = shard.parents
    unchecked = 0
    record = (control.rounds * shards + index) * (shards + 1)
    control.records[record] = shard.begin
    for k in range(shards):
        control.records[record + 1 + k] = states
        source = control.shards[k]
        queue = source.queues[index]
        count = source.lengths[index]
        for ahead in range(count + BUCKET_PREFETCH):
            if ahead < count:
                entry = QueueEntry(queue + QueueEntry.bytes * ahead)
                key = key_of(entry.root)
                entry.kind |= key & _UPPER
                prefetch(bucket_of(key, shard))
            near = ahead - ROOT_PREFETCH
            if near >= 0 and near < count:
                key = QueueEntry(queue + QueueEntry.bytes * near).kind
                prefetch_root(key, bucket_of(key, shard), shard, root_size, slots)
            if ahead >= BUCKET_PREFETCH:
                entry = QueueEntry(queue + QueueEntry.bytes * (ahead - BUCKET_PREFETCH))
                root = entry.root
                key = entry.kind
                state, bucket = find_state(root, key, bucket_of(key, shard), shard, root_size, slots)
                kind = int(key & _KIND)
                entry.kind = Word(states if state < 0 else state)
                if state < 0:
                    store_root(roots, root_size, states, root)
                    insert(bucket, key, states, slots)
                    store_unaligned(sleep_set_address(control, skips, states), sleep_set_after(control, kind))
                    fresh[kind >> GROUP_BITS] += 1
                    store_root(roots_to_check, root_size, unchecked, root)
                    to_check[unchecked] = states
                    unchecked += int(key >> NEEDS_CHECK_BIT & 1)
                    states += 1
                    if unchecked == BATCH:
                        check_batch(control, shard, unchecked)
                        unchecked = 0
                elif state >= level_end:
                    address = sleep_set_address(control, skips, state)
                    store_unaligned(address, load_unaligned(address) | sleep_set_after(control, kind))
    check_batch(control, shard, unchecked)
    shard.states = states
    shard.stage = ABSORBED


@inline
def sleep_set_after(control: Control, kind: int) -> Word:
    """Return the mask of the groups whose edges can be skipped after a step of ``kind``."""
    return control.sleep_sets[kind & (MAX_GROUPS - 1)]


@outline
def check_batch(control: Control, shard: Shard, count: int) -> None:
    """Check new states together, which hides memory latency. Their IDs ascend."""
    load_batch(control, shard, shard.out, 0, count)
    for k in range(count):
        current = batch_state(control, shard, k)
        check_state(control.checks, EVERY_STATE, current, shard.violations, shard.parents[k])
