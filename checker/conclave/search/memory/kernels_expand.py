"""The first half of a round: expand some states of a shard, and queue their successors for the shards that own them."""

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
    """Expand a shard's part in a round, or what is left of it, as long as the dictionaries have room."""
    shard = control.shards[index]
    tree = control.tree
    room = rows_of_a_batch(control)
    shards = control.shard_count
    parent = shard.expanded
    left = control.queue
    end = min(shard.level_end, shard.begin + left)
    for k in range(MOST_SHARDS):
        left -= shard.lengths[k]
    if control.parts != 0:
        left = min(left, control.most_rows + control.most_queue - shard.row_count)  # there is memory for that
    shard.is_crowded = 0
    while parent < end and left > 0:
        if crowded(tree, room):
            shard.is_crowded = 1
            break
        if is_late(control, shard):
            shard.expanded = parent
            return
        skips = place_of_mask(control, shard.skips, parent)
        count, made, failed = make_batch(control, shard, shard.roots, parent, end, skips)
        if shard.log_room != 0:
            log_labels(shard, parent, count, made)
        count_steps(control, shard, parent, count, skips)
        if control.parts != 0:
            left -= send_others(control, shard, count)
        last = compress_batch(control, shard, count, index)
        if shard.log_room != 0:
            log_owners(control, shard, made, last)
        for at in range(shard.successors, last, record_size(control)):
            record = Record(at)
            enqueue(shard, record.root, owner_of(record.share, shards), record.kind)
            left -= 1
        shard.transitions += made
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
    """Whether it is time to pause."""
    if control.until == 0:
        return False
    now = shard.now
    call_check(control.clock, control.clock_id, int(now))
    return now[0] * 1_000_000_000 + now[1] > control.until


@inline
def enqueue(shard: Shard, root: Word, owner: int, kind: int) -> None:
    """Put a successor into the queue to the shard that owns it."""
    length = shard.lengths[owner]
    entry = Queued(shard.queues[owner] + Queued.bytes * length)
    entry.root = root
    entry.kind = Word(kind)
    shard.lengths[owner] = length + 1


@inline
def count_steps(control: Control, shard: Shard, parent: int, count: int, skips: int) -> None:
    """Count the steps of the states of a batch, the first of them given.

    In the place of labels come the kinds of the edges that are followed, and the ends of each state's kinds.
    """
    kind_of = control.kind_of
    situation_of = control.situation_of
    taken = shard.taken
    enabled = shard.enabled
    parents = shard.parents
    labels = shard.labels
    seen = 0
    followed = 0
    for k in range(count):
        skip = mask_at(control, skips, k)
        end = parents[k]
        situation = STUCK
        while seen < end:
            # labels ascend, so that those of a rule stand together
            kind = kind_of[labels[seen]]
            rule = kind >> GROUP_BITS
            run = seen
            while kind >> GROUP_BITS == rule:
                seen += 1
                following = kind_of[labels[min(seen, end - 1)]]
                following = following if seen < end else -1
                labels[followed] = kind
                followed += ~int(skip >> Word(kind & (MOST_GROUPS - 1))) & 1
                kind = following
            taken[rule] += seen - run
            enabled[rule] += 1
            situation = min(situation, int(situation_of[rule]))
        parents[k] = followed
        if situation != EVERY_STATE:
            check_quiescent(control, shard, parent + k, here_of(control, shard, k), situation == STUCK)


@outline
def check_quiescent(control: Control, shard: Shard, state: int, here: int, terminal: bool) -> None:
    """Count and check a state without steps but faults; without any, if it is terminal. here: address of its words."""
    shard.quiescent += 1
    if terminal:
        shard.terminal += 1
    check_state(control.questions, STUCK if terminal else AT_REST, here, shard.violations, state)


@export
def seed(control: Control, states: int, count: int, width: int) -> int:
    """Queue states, ``count`` of them at an address, while the dictionaries have room; how many were queued.

    width: words from one to the next: where there is one more than a state has, it is the kind of the step that led
    there. All others are initial. Seven words behind the states must be readable.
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
