"""The two phases of a round: ``expand`` queues successors for the shards that own them, and ``absorb`` stores new ones.

A new state is checked only if it differs from its parent in bits that an invariant depends on. Otherwise it violates
the same invariants as its parent, which is shallower, so it cannot be the first violation.
"""

from __future__ import annotations

from conclave.engines.search.memory.kernels_batch import (
    batch_headroom,
    batch_state,
    compress_batch,
    load_batch,
    make_batch,
    sleep_set_address,
    sleep_set_at,
    successor_bytes,
)
from conclave.engines.search.memory.kernels_buckets import bucket_of, find_state, insert, key_of, prefetch_root
from conclave.engines.search.memory.kernels_check import check_state
from conclave.engines.search.memory.kernels_partitions import route_successors
from conclave.engines.search.memory.kernels_query import log_labels, log_owners
from conclave.engines.search.memory.kernels_rows import lacks_capacity
from conclave.engines.search.memory.kernels_tree import compress_unrelated, owner_shard, record_at, store_root
from conclave.semantics.native.kernels.kernel_language import Word, export, inline, kernel, outline
from conclave.semantics.native.kernels.kernel_machine import call_check, load, load_unaligned, prefetch, store_unaligned
from conclave.semantics.native.kernels.structs import (
    ABSORBED,
    BATCH,
    EVERY_STATE,
    GROUP_BITS,
    ID_BLOCK,
    KIND_BITS,
    MAX_GROUPS,
    MAX_SHARDS,
    NEEDS_CHECK_BIT,
    SLOTS_24,
    SLOTS_28,
    TERMINAL,
    TO_ABSORB,
    Control,
    QueueEntry,
    Shard,
    SuccessorRecord,
)

BUCKET_PREFETCH = 24  # prefetch distances, in queue entries
ROOT_PREFETCH = 12

_KIND = (1 << NEEDS_CHECK_BIT) - 1
_UPPER = (1 << 64) - (1 << KIND_BITS)


@kernel
def expand(control: Control, index: int) -> None:
    """Expand the rest of a shard's states for this round, as long as the dictionaries have capacity."""
    shard = control.shards[index]
    tree = control.tree
    headroom = batch_headroom(control)
    shards = control.shard_count
    parent = shard.expanded

    budget = control.queue
    end = min(shard.level_end, shard.begin + budget)
    for k in range(MAX_SHARDS):
        budget -= shard.lengths[k]
    if control.partitions != 0:
        budget = min(budget, control.max_rows + control.max_queue - shard.row_count)  # size of the outgoing buffer

    shard.needs_capacity = 0
    while parent < end and budget > 0:
        if lacks_capacity(tree, headroom):
            shard.needs_capacity = 1
            break
        if should_pause(control, shard):
            shard.expanded = parent
            return

        skips = sleep_set_address(control, shard.skips, parent)
        count, edges, failed = make_batch(control, shard, shard.roots, parent, end, skips)
        if shard.log_capacity != 0:
            log_labels(shard, parent, count, edges)
        count_steps(control, shard, parent, count, skips)

        if control.partitions != 0:
            budget -= route_successors(control, shard, count)
        last = compress_batch(control, shard, count, index)
        if shard.log_capacity != 0:
            log_owners(control, shard, edges, last)

        for at in range(shard.successors, last, successor_bytes(control)):
            record = SuccessorRecord(at)
            enqueue(shard, record.root, owner_shard(record.hash_sum, shards), record.kind)
            budget -= 1

        shard.transitions += edges
        parent += count
        if failed:
            shard.error = parent
            parent += 1
            break

    shard.expanded = parent
    if shard.needs_capacity == 0:
        shard.stage = TO_ABSORB


@inline
def should_pause(control: Control, shard: Shard) -> bool:
    if control.pause_at == 0:
        return False
    now = shard.now
    call_check(control.clock, control.clock_id, int(now))
    return now[0] * 1_000_000_000 + now[1] > control.pause_at


@inline
def enqueue(shard: Shard, root: Word, owner: int, kind: int) -> None:
    length = shard.lengths[owner]
    entry = QueueEntry(shard.queues[owner] + QueueEntry.bytes * length)
    entry.root = root
    entry.kind = Word(kind)
    shard.lengths[owner] = length + 1


@inline
def count_steps(control: Control, shard: Shard, parent: int, count: int, skips: int) -> None:
    """Update the statistics for a batch that starts at ``parent``, and check its quiescent states.

    The labels are overwritten with the kinds of the edges that are not skipped, and ``parents`` is adjusted to match.
    """
    kind_of = control.kind_of
    situation_of = control.situation_of
    taken = shard.taken
    enabled = shard.enabled
    ends = shard.parents
    labels = shard.labels

    edge = 0
    followed = 0
    for k in range(count):
        skip = sleep_set_at(control, skips, k)
        end = ends[k]
        situation = TERMINAL
        while edge < end:
            # Labels ascend, so those of a rule are adjacent.
            kind = kind_of[labels[edge]]
            rule = kind >> GROUP_BITS
            first = edge
            while kind >> GROUP_BITS == rule:
                edge += 1
                next_kind = kind_of[labels[min(edge, end - 1)]]
                next_kind = next_kind if edge < end else -1
                labels[followed] = kind
                # Without a branch: the kind of a skipped edge is overwritten by the next one.
                followed += ~int(skip >> Word(kind & (MAX_GROUPS - 1))) & 1
                kind = next_kind
            taken[rule] += edge - first
            enabled[rule] += 1
            situation = min(situation, int(situation_of[rule]))

        ends[k] = followed
        if situation != EVERY_STATE:
            check_quiescent(control, shard, parent + k, batch_state(control, shard, k), situation)


@outline
def check_quiescent(control: Control, shard: Shard, state: int, words: int, situation: int) -> None:
    """Count and check a quiescent or terminal state."""
    shard.quiescent += 1
    if situation == TERMINAL:
        shard.terminal += 1
    check_state(control.checks, situation, words, shard.violations, state)


@export
def seed(control: Control, states: int, count: int, width: int) -> int:
    """Queue states while the dictionaries have capacity, and return how many were queued.

    ``width`` is the distance between states, in words. If it includes an extra word, that word is the kind of the
    incoming step; otherwise the states are initial. Seven words after the last state must be readable.
    """
    shard = control.shards[0]
    tree = control.tree
    size = 8 * width

    for first in range(0, count, BATCH):
        if lacks_capacity(tree, BATCH + ID_BLOCK):
            return first
        batch = min(BATCH, count - first)
        compress_unrelated(tree, shard, states + size * first, states + size * (first + 1), batch)
        for k in range(batch):
            record = record_at(tree, shard, k)
            kind = control.rules << GROUP_BITS
            if width > control.words:
                kind = int(load(states + size * (first + k + 1) - 8)) & _KIND
            enqueue(shard, record.root, owner_shard(record.hash_sum, control.shard_count), kind | 1 << NEEDS_CHECK_BIT)
    return count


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
        # A pipeline that hides cache misses: prefetch an entry's bucket, later its root, and still later look it up.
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
                # ``log_targets`` reads the ID from here.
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
                    # The state is in the next level already. An edge may be skipped if any step that leads to it
                    # allows that.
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
