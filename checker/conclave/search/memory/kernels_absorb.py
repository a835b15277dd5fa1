"""The second half of a round: look the queued successors up, and store the new ones in the shard that owns them.

Of the new states, those are checked that differ from the state that led to them in what a check depends on. In all
others the same properties are violated as in that state, which is nearer to the initial ones, so that none of them is
the first to violate a property.
"""

from __future__ import annotations

from conclave.native.kernels.kernel_language import Word, inline, kernel, outline
from conclave.native.kernels.kernel_machine import load_packed, prefetch, store_packed
from conclave.native.kernels.structs import (
    ABSORBED,
    BATCH,
    EVERY_STATE,
    FEW_SLOTS,
    GROUP_BITS,
    KIND_BITS,
    MANY_SLOTS,
    MOST_GROUPS,
    TO_CHECK,
    Control,
    Queued,
    Shard,
)
from conclave.search.memory.kernels_batch import bring, here_of, place_of_mask
from conclave.search.memory.kernels_buckets import bucket_of, find, insert, key_of, prefetch_root
from conclave.search.memory.kernels_check import check_state
from conclave.search.memory.kernels_tree import store_root

FAR = 24  # how many entries ahead buckets are asked for
NEAR = 12  # and roots

_KIND = (1 << TO_CHECK) - 1
_UPPER = (1 << 64) - (1 << KIND_BITS)


@kernel
def absorb(control: Control, index: int) -> None:
    """Empty the queues to a shard, given by its index, and write its record of the round."""
    shard = control.shards[index]
    if shard.slots == MANY_SLOTS:  # code for a known number of slots is a few percent faster
        absorb_into(control, index, MANY_SLOTS)
    else:
        absorb_into(control, index, FEW_SLOTS)


@inline
def absorb_into(control: Control, index: int, slots: int) -> None:
    """The same, where the buckets have so many slots.

    The record is the first state that the shard expanded, and for each source how many states there were before.
    """
    shards = control.shard_count
    shard = control.shards[index]
    root_size = control.tree.root_nibbles
    roots = shard.roots
    fresh = shard.fresh
    skips = shard.skips
    level_end = shard.level_end
    states = shard.states
    roots_to_check = shard.out  # which has room for them
    to_check = shard.parents
    waiting = 0
    record = (control.rounds * shards + index) * (shards + 1)
    control.records[record] = shard.begin
    for k in range(shards):
        control.records[record + 1 + k] = states
        source = control.shards[k]
        queue = source.queues[index]
        count = source.lengths[index]
        for ahead in range(count + FAR):
            if ahead < count:
                entry = Queued(queue + Queued.bytes * ahead)
                key = key_of(entry.root)
                entry.kind |= key & _UPPER
                prefetch(bucket_of(key, shard))
            soon = ahead - NEAR
            if soon >= 0 and soon < count:
                key = Queued(queue + Queued.bytes * soon).kind
                prefetch_root(key, bucket_of(key, shard), shard, root_size, slots)
            if ahead >= FAR:
                entry = Queued(queue + Queued.bytes * (ahead - FAR))
                root = entry.root
                key = entry.kind
                state, bucket = find(root, key, bucket_of(key, shard), shard, root_size, slots)
                kind = int(key & _KIND)
                entry.kind = Word(states if state < 0 else state)
                if state < 0:
                    store_root(roots, root_size, states, root)
                    insert(bucket, key, states, slots)
                    store_packed(place_of_mask(control, skips, states), below_of(control, kind))
                    fresh[kind >> GROUP_BITS] += 1
                    store_root(roots_to_check, root_size, waiting, root)
                    to_check[waiting] = states
                    waiting += int(key >> TO_CHECK & 1)
                    states += 1
                    if waiting == BATCH:
                        check_some(control, shard, waiting)
                        waiting = 0
                elif state >= level_end:
                    place = place_of_mask(control, skips, state)
                    store_packed(place, load_packed(place) | below_of(control, kind))
    check_some(control, shard, waiting)
    shard.states = states
    shard.done = ABSORBED


@inline
def below_of(control: Control, kind: int) -> Word:
    """A mask of the groups whose edges need not be followed from a state that an edge of this kind has led to."""
    return control.below[kind & (MOST_GROUPS - 1)]


@outline
def check_some(control: Control, shard: Shard, count: int) -> None:
    """Check new states together, so that memory is waited for seldom; the numbers of those to be checked ascend."""
    bring(control, shard, shard.out, 0, count)
    for k in range(count):
        here = here_of(control, shard, k)
        check_state(control.questions, EVERY_STATE, here, shard.violations, shard.parents[k])
