"""First phase of a round: expand states of a shard, and queue their successors for the shards that own them."""

from __future__ import annotations

from conclave.native.kernels.kernel_language import Word, export, inline, kernel, outline
from conclave.native.kernels.kernel_machine import call_check, load
from conclave.native.kernels.structs import (
    AT_REST,
    BATCH,
    EVERY_STATE,
    GROUP_BITS,
    MOST_GROUPS,
    MOST_SHARDS,
    STOCK,
    STUCK,
    TO_ABSORB,
    TO_CHECK,
    Control,
    Queued,
    Record,
    Shard,
)
from conclave.search.memory.kernels_batch import (
    compress_batch,
    here_of,
    make_batch,
    mask_at,
    place_of_mask,
    record_size,
    rows_of_a_batch,
)
from conclave.search.memory.kernels_check import check_state
from conclave.search.memory.kernels_log import log_labels, log_owners
from conclave.search.memory.kernels_parts import send_others
from conclave.search.memory.kernels_rows import crowded
from conclave.search.memory.kernels_tree import compress_apart, owner_of, record_at

_KIND = (1 << TO_CHECK) - 1


@kernel
def expand(control: Control, index: int) -> None:
    """Expand the rest of a shard's states for this round, as long as the dictionaries have capacity."""
    shard = control.shards[index]
    tree = control.tree
    headroom = rows_of_a_batch(control)
    shards = control.shard_count
    parent = shard.expanded
    budget = control.queue
    end = min(shard.level_end, shard.begin + budget)
    for k in range(MOST_SHARDS):
        budget -= shard.lengths[k]
    if control.parts != 0:
        budget = min(budget, control.most_rows + control.most_queue - shard.row_count)  # size of the outgoing buffer
    shard.is_crowded = 0
    while parent < end and budget > 0:
        if crowded(tree, headroom):
            shard.is_crowded = 1
            break
        if is_late(control, shard):
            shard.expanded = parent
            return
        skips = place_of_mask(control, shard.skips, parent)
        count, edges, failed = make_batch(control, shard, shard.roots, parent, end, skips)
        if shard.log_room != 0:
            log_labels(shard, parent, count, edges)
        count_steps(control, shard, parent, count, skips)
        if control.parts != 0:
            budget -= send_others(control, shard, count)
        last = compress_batch(control, shard, count, index)
        if shard.log_room != 0:
            log_owners(control, shard, edges, last)
        for at in range(shard.successors, last, record_size(control)):
            record = Record(at)
            enqueue(shard, record.root, owner_of(record.share, shards), record.kind)
            budget -= 1
        shard.transitions += edges
        parent += count
        if failed:
            shard.error = parent
            parent += 1
            break
    shard.expanded = parent
    if shard.is_crowded == 0:
        shard.done = TO_ABSORB


@inline
def is_late(control: Control, shard: Shard) -> bool:
    if control.until == 0:
        return False
    now = shard.now
    call_check(control.clock, control.clock_id, int(now))
    return now[0] * 1_000_000_000 + now[1] > control.until


@inline
def enqueue(shard: Shard, root: Word, owner: int, kind: int) -> None:
    length = shard.lengths[owner]
    entry = Queued(shard.queues[owner] + Queued.bytes * length)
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
        skip = mask_at(control, skips, k)
        end = ends[k]
        situation = STUCK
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
                followed += ~int(skip >> Word(kind & (MOST_GROUPS - 1))) & 1
                kind = next_kind
            taken[rule] += edge - first
            enabled[rule] += 1
            situation = min(situation, int(situation_of[rule]))
        ends[k] = followed
        if situation != EVERY_STATE:
            check_quiescent(control, shard, parent + k, here_of(control, shard, k), situation == STUCK)


@outline
def check_quiescent(control: Control, shard: Shard, state: int, words: int, is_terminal: bool) -> None:
    """Count and check a quiescent or terminal state."""
    shard.quiescent += 1
    if is_terminal:
        shard.terminal += 1
    check_state(control.questions, STUCK if is_terminal else AT_REST, words, shard.violations, state)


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
        if crowded(tree, BATCH + STOCK):
            return first
        batch = min(BATCH, count - first)
        compress_apart(tree, shard, states + size * first, states + size * (first + 1), batch)
        for k in range(batch):
            record = record_at(tree, shard, k)
            kind = control.rules << GROUP_BITS
            if width > control.words:
                kind = int(load(states + size * (first + k + 1) - 8)) & _KIND
            enqueue(shard, record.root, owner_of(record.share, control.shard_count), kind | 1 << TO_CHECK)
    return count
