"""The visited set of a shard: a hash table of cache-line buckets that maps roots to state IDs.

A bucket holds one-byte tags (0 for a free slot), followed by the packed IDs. It has 16 slots with 24-bit IDs, or 14
slots with 28-bit IDs in larger shards. A full bucket overflows into the next. The *key* of a state is the upper 40 bits
of the hash of its root, so the roots suffice to rebuild the table, as is necessary whenever they change.
"""

from __future__ import annotations

from conclave.engines.search.memory.kernels_rows import hash_of_word
from conclave.engines.search.memory.kernels_tree import root_at, root_position
from conclave.semantics.native.kernels.kernel_language import Word, Words, export, inline, kernel
from conclave.semantics.native.kernels.kernel_machine import (
    folded_multiply,
    load_half,
    match_bytes,
    prefetch,
    store,
    store_byte,
    store_half,
    trailing_zeros,
)
from conclave.semantics.native.kernels.structs import BATCH, CACHE_LINE, Control, Shard

_MIX = 0xD6E8FEB86659FD93


@inline
def key_of(root: Word) -> Word:
    """Hash a root. Only the upper 40 bits of the result are used."""
    return folded_multiply(hash_of_word(root), _MIX)


@inline
def bucket_of(key: Word, shard: Shard) -> int:
    """Return the address of the home bucket of a key."""
    index = (key >> 32) * Word(shard.bucket_count) >> 32
    return shard.buckets + int(index) * CACHE_LINE


@inline
def tag_of(key: Word) -> Word:
    """Return a tag from 1 to 255."""
    return ((key >> 24 & 255) * 255 >> 8) + 1


@inline
def slots_with_tag(bucket: int, tag: Word, slots: int) -> Word:
    """Return a bit mask of the slots that hold ``tag``."""
    return match_bytes(bucket, tag) & Word((1 << slots) - 1)


@inline
def id_bits(slots: int) -> int:
    """Return the width of a state ID: 24 or 28 bits."""
    return 56 - 2 * slots


@inline
def slot_position(bucket: int, slot: int, slots: int) -> tuple[int, int]:
    """Return the address of the 32 bits that contain a slot's ID, and the bit offset of the ID in them."""
    bits = id_bits(slots)
    end = bits * (slot + 1)
    return bucket + slots + (end + 7 >> 3) - 4, 32 - bits - (-end & 7)


@inline
def state_in_slot(bucket: int, slot: int, slots: int) -> int:
    address, shift = slot_position(bucket, slot, slots)
    return load_half(address) >> shift & ((1 << id_bits(slots)) - 1)


@inline
def prefetch_root(key: Word, bucket: int, shard: Shard, root_size: int, slots: int) -> None:
    """Prefetch the root that a lookup will probably compare, or else the overflow bucket."""
    matches = slots_with_tag(bucket, tag_of(key), slots)
    if matches == 0:
        if slots_with_tag(bucket, 0, slots) == 0:
            prefetch(next_bucket(bucket, shard))
    else:
        state = state_in_slot(bucket, trailing_zeros(matches), slots)
        address, _ = root_position(shard.roots, root_size, state)
        prefetch(address)
        prefetch(address + 7)  # the root may straddle two cache lines


@inline
def find_state(root: Word, key: Word, bucket: int, shard: Shard, root_size: int, slots: int) -> tuple[int, int]:
    """Probe from ``bucket`` on. Return the state's ID and its bucket, or -1 and a bucket with a free slot."""
    tag = tag_of(key)
    roots = shard.roots
    while True:
        matches = slots_with_tag(bucket, tag, slots)
        while matches != 0:
            state = state_in_slot(bucket, trailing_zeros(matches), slots)
            if root_at(roots, root_size, state) == root:
                return state, bucket
            matches &= matches - 1
        # States are never removed, so a bucket with a free slot has never overflowed.
        if slots_with_tag(bucket, 0, slots) != 0:
            return -1, bucket
        bucket = next_bucket(bucket, shard)


@inline
def next_bucket(bucket: int, shard: Shard) -> int:
    first = shard.buckets
    return first if bucket == first + (shard.bucket_count - 1) * CACHE_LINE else bucket + CACHE_LINE


@kernel
def insert(bucket: int, key: Word, state: int, slots: int) -> None:
    """Put a state into the first free slot of a bucket that is not full."""
    slot = trailing_zeros(slots_with_tag(bucket, 0, slots))
    store_byte(bucket + slot, int(tag_of(key)))
    address, shift = slot_position(bucket, slot, slots)
    store_half(address, load_half(address) | state << shift)  # a free slot holds zeros


@export
def clear_buckets(control: Control, index: int) -> int:
    """Zero those buckets of a shard that may hold stale data."""
    shard = control.shards[index]
    buckets = shard.buckets
    for address in range(buckets, min(buckets + shard.bucket_count * CACHE_LINE, shard.dirty_end), 8):
        store(address, 0)
    return 0


@export
def rehash_states(control: Control, index: int, begin: int, end: int) -> int:
    """Insert the states from ``begin`` to ``end`` into the buckets of their shard."""
    shard = control.shards[index]
    keys = Words(int(shard.parents))  # reused as a buffer
    root_size = control.tree.root_nibbles
    slots = shard.slots

    for first in range(begin, end, BATCH):
        stop = min(first + BATCH, end)
        for state in range(first, stop):
            key = key_of(root_at(shard.roots, root_size, state))
            keys[state - first] = key
            prefetch(bucket_of(key, shard))

        for state in range(first, stop):
            key = keys[state - first]
            bucket = bucket_of(key, shard)
            while slots_with_tag(bucket, 0, slots) == 0:
                bucket = next_bucket(bucket, shard)
            insert(bucket, key, state, slots)
    return 0
