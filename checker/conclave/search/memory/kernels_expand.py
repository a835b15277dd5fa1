"""First phase of a round: expand states of a shard, and queue their successors for the shards that own them."""

from __future__ import annotations

from conclave.native.kernels.kernel_language import Word, export, inline, kernel, outline
from conclave.native.kernels.kernel_machine import call_check, load
from conclave.native.kernels.structs import (
    BATCH,
    EVERY_STATE,
    GROUP_BITS,
    ID_BLOCK,
    MAX_GROUPS,
    MAX_SHARDS,
    NEEDS_CHECK_BIT,
    QUIESCENT,
    TERMINAL,
    TO_ABSORB,
    Control,
    QueueEntry,
    Shard,
    SuccessorRecord,
)
from conclave.search.memory.kernels_batch import (
    batch_headroom,
    batch_state,
    compress_batch,
    make_batch,
    sleep_set_address,
    sleep_set_at,
    successor_bytes,
)
from conclave.search.memory.kernels_check import check_state
from conclave.search.memory.kernels_log import log_labels, log_owners
from conclave.search.memory.kernels_partitions import route_successors
from conclave.search.memory.kernels_rows import lacks_capacity
from conclave.search.memory.kernels_tree import compress_unrelated, owner_shard, record_at

_KIND = (1 << NEEDS_CHECK_BIT) - 1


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
                followed += ~int(skip >> Word(kind & (MAX_GROUPS - 1))) & 1
                kind = next_kind
            taken[rule] += edge - first
            enabled[rule] += 1
            situation = min(situation, int(situation_of[rule]))
        ends[k] = followed
        if situation != EVERY_STATE:
            check_quiescent(control, shard, parent + k, batch_state(control, shard, k), situation == TERMINAL)


@outline
def check_quiescent(control: Control, shard: Shard, state: int, words: int, is_terminal: bool) -> None:
    """Count and check a quiescent or terminal state."""
    shard.quiescent += 1
    if is_terminal:
        shard.terminal += 1
    check_state(control.checks, TERMINAL if is_terminal else QUIESCENT, words, shard.violations, state)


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
