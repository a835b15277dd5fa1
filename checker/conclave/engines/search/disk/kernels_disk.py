"""Kernels of the external-memory search: collecting successors, sorting and merging rows of words.

In files and in the table, a state is *scrambled*: its first word is replaced by an invertible hash of all its words, so
that first words are uniformly distributed. Rows are ordered lexicographically, as unsigned words. A row of the table or
of a spilled file has one extra word, its *tag*. The low half of the tag is 1 + the rule that first reached the state,
or 0 in an empty row. The high half is the sleep set, the union over all steps that reached the state: see
``memory/sleep_sets.py``.
"""

from __future__ import annotations

from conclave.engines.search.memory.kernels_check import check_state
from conclave.engines.search.memory.kernels_query import copy_words, same_words
from conclave.semantics.native.kernels.fields import Struct, Structs
from conclave.semantics.native.kernels.kernel_language import (
    Bytes,
    Halves,
    Longs,
    Word,
    Words,
    export,
    inline,
    kernel,
    outline,
)
from conclave.semantics.native.kernels.kernel_machine import call_step, folded_multiply, load, prefetch, store
from conclave.semantics.native.kernels.structs import (
    EVERY_STATE,
    GROUP_BITS,
    MAX_GROUPS,
    QUIESCENT,
    TERMINAL,
    Checks,
    Violations,
)


class DiskControl(Struct):
    """The state of an external-memory search."""

    # The model.
    step: int
    checks: Checks
    words: int
    situation_of: Bytes  # by rule: the situation of a state in which only this rule is enabled
    kind_of: Halves  # by label: its rule and its group
    sleep_sets: Words  # by group: the groups whose edges can be skipped after one of its steps

    # The table.
    table: int  # address of the rows
    slots: int  # number of home positions, below 2**32
    rows: int  # allocated rows, including an overflow area at the end
    count: int
    limit: int  # no batch is started once count exceeds it

    # Buffers.
    buffer: int  # address of a buffer for one state or row
    out: int  # address of the successors of a batch
    labels: Halves  # the labels of their transitions
    ends: Longs  # by state of the batch: the end of its range of labels
    kinds: Halves  # the kinds of the edges that are not skipped

    # Results.
    transitions: int
    terminal: int
    quiescent: int
    taken: Longs  # this and the next two: a count for each rule
    enabled: Longs
    fresh: Longs
    violations: Structs[Violations]  # by part; states are identified by their index in the kernel's input
    error: int  # index of the state whose expansion failed, or -1


BATCH = 64  # approximate number of successors per batch, and maximum number of states

STRIDE = 8  # rows skipped at once while scanning for a word

_LOW = 0xFFFFFFFF
_ODD = 0x9E3779B97F4A7C15
_FIRST_FACTOR = 0xBF58476D1CE4E5B9
_SECOND_FACTOR = 0x94D049BB133111EB
_FIRST_INVERSE = 0x96DE1B173F119089  # multiplicative inverses modulo 2**64
_SECOND_INVERSE = 0x319642B2D24D8EC3


@inline
def hash_of_rest(state: int, words: int) -> Word:
    """Hash all words of a state except the first."""
    rest = Word(0)
    for k in range(1, words):
        # the terms are independent, so they pipeline
        rest += folded_multiply(load(state + 8 * k) ^ Word(k) * _ODD, _SECOND_FACTOR)
    return rest


@inline
def scramble(state: int, words: int) -> None:
    """Scramble a state in place."""
    word = load(state) + hash_of_rest(state, words)
    word = (word ^ word >> 32) * _FIRST_FACTOR
    word = (word ^ word >> 29) * _SECOND_FACTOR
    store(state, word ^ word >> 32)


@inline
def unscramble(state: int, words: int, target: int) -> None:
    """Write the original words of a scrambled state to ``target``."""
    word = load(state)
    word = (word ^ word >> 32) * _SECOND_INVERSE
    word = (word ^ word >> 29 ^ word >> 58) * _FIRST_INVERSE
    store(target, (word ^ word >> 32) - hash_of_rest(state, words))
    for k in range(1, words):
        store(target + 8 * k, load(state + 8 * k))


@inline
def is_less(a: int, b: int, words: int) -> bool:
    """Compare the first ``words`` words of two rows lexicographically."""
    for k in range(words):
        if load(a + 8 * k) != load(b + 8 * k):
            return load(a + 8 * k) < load(b + 8 * k)
    return False


# The table.


@inline
def home_row(disk: DiskControl, state: int, size: int) -> int:
    """Return the address at which probing for a state starts. It is monotonic in the state's first word."""
    slot = ((load(state) >> 32) * Word(disk.slots)) >> 32
    return disk.table + size * int(slot)


@kernel
def collect(disk: DiskControl, state: int, tag: Word) -> bool:
    """Insert a scrambled state, or merge its sleep set if it is present. Return False if the table is full."""
    words = disk.words
    size = 8 * words + 8
    row = home_row(disk, state, size)
    end = disk.table + size * disk.rows

    while row < end:
        if load(row + 8 * words) == 0:
            copy_words(state, row, words)
            store(row + 8 * words, tag)
            disk.count += 1
            return True
        if load(row) == load(state) and same_words(row, state, words):
            merge_sleep_set(row + 8 * words, tag)
            return True
        row += size
    return False


@inline
def merge_sleep_set(address: int, tag: Word) -> None:
    store(address, load(address) | tag >> 32 << 32)


@export
def collect_rows(disk: DiskControl, rows: int, count: int) -> int:
    """Rehash the occupied rows of an old table. Return ``count``, or the index of the first row that did not fit."""
    words = disk.words
    size = 8 * words + 8
    for i in range(count):
        row = rows + size * i
        if load(row + 8 * words) != 0 and not collect(disk, row, load(row + 8 * words)):
            return i
    return count


@export
def collect_states(disk: DiskControl, states: int, count: int, tag: int) -> int:
    """Scramble and insert states while they fit, and return how many were inserted."""
    words = disk.words
    buffer = disk.buffer
    for i in range(count):
        copy_words(states + 8 * words * i, buffer, words)
        scramble(buffer, words)
        if disk.count > disk.limit or not collect(disk, buffer, Word(tag)):
            return i
    return count


@export
def clear_table(disk: DiskControl) -> int:
    words = disk.words
    table = disk.table
    size = 8 * words + 8
    for row in range(table, table + size * disk.rows, size):
        store(row + 8 * words, 0)
    disk.count = 0
    return 0


@export
def sort_table(disk: DiskControl) -> int:
    """Compact and sort the table in place, and return its number of rows. It must be cleared before reuse."""
    words = disk.words
    size = 8 * words + 8
    table = disk.table
    buffer = disk.buffer

    slot = table
    for row in range(table, table + size * disk.rows, size):
        if load(row + 8 * words) != 0:
            copy_words(row, buffer, words + 1)
            target = slot
            while target > table and is_less(buffer, target - size, words):  # insertion sort: rows are nearly in order
                copy_words(target - size, target, words + 1)
                target -= size
            copy_words(buffer, target, words + 1)
            slot += size
    return disk.count


# Expansion.


@export
def expand_states(disk: DiskControl, states: int, skips: int, begin: int, end: int) -> int:
    """Expand scrambled states while the table has capacity, and return the index of the first unexpanded one.

    skips: address of one sleep set per state, or 0.
    """
    words = disk.words
    current = disk.buffer
    out = disk.out
    labels = disk.labels
    kind_of = disk.kind_of
    kinds = disk.kinds
    size = 8 * words
    skip = Word(0)

    while begin < end:
        if disk.count > disk.limit:
            return begin

        generated = 0
        followed = 0
        count = 0
        failed = False
        while begin + count < end and generated < BATCH and count < BATCH:
            unscramble(states + size * (begin + count), words, current)
            if skips != 0:
                skip = load(skips + 8 * (begin + count))
            result = call_step(
                disk.step, current, out + size * followed, int(labels) + 4 * generated, skip, int(kind_of)
            )
            if result < 0:
                failed = True
                break
            for i in range(generated, generated + (result & _LOW)):
                kind = kind_of[labels[i]]
                kinds[followed] = kind
                followed += int(~(skip >> Word(kind & (MAX_GROUPS - 1))) & 1)  # branchless, since it is unpredictable
            generated += result & _LOW
            disk.ends[count] = generated
            count += 1

        # Prefetching for the whole batch first lets the cache misses of the lookups overlap.
        for i in range(followed):
            scramble(out + size * i, words)
            prefetch(home_row(disk, out + size * i, size + 8))
        for i in range(followed):
            if not collect(disk, out + size * i, tag_after(disk, kinds[i])):
                return begin  # nothing was counted, so the batch is repeated after a spill

        count_batch(disk, states, begin, count)
        begin += count
        if failed:
            disk.error = begin
            return begin
    return begin


@inline
def tag_after(disk: DiskControl, kind: int) -> Word:
    """Return the tag of a state reached by a step of ``kind``."""
    return disk.sleep_sets[kind & (MAX_GROUPS - 1)] << 32 | Word((kind >> GROUP_BITS) + 1)


@inline
def count_batch(disk: DiskControl, states: int, begin: int, count: int) -> None:
    """Update the statistics for a batch, and check its quiescent states."""
    edge = 0
    for k in range(count):
        end = disk.ends[k]
        situation = TERMINAL
        last = -1
        while edge < end:
            rule = disk.kind_of[disk.labels[edge]] >> GROUP_BITS
            disk.taken[rule] += 1
            if rule != last:  # labels ascend, so those of a rule are adjacent
                disk.enabled[rule] += 1
                situation = min(situation, int(disk.situation_of[rule]))
                last = rule
            edge += 1
        if situation != EVERY_STATE:
            check_quiescent_scrambled(disk, states, begin + k, situation == TERMINAL)
    disk.transitions += edge


@outline
def check_quiescent_scrambled(disk: DiskControl, states: int, state: int, is_terminal: bool) -> None:
    """Count and check a quiescent or terminal state."""
    disk.quiescent += 1
    if is_terminal:
        disk.terminal += 1
    check_scrambled(disk, states, state, TERMINAL if is_terminal else QUIESCENT)


@kernel
def check_scrambled(disk: DiskControl, states: int, state: int, situation: int) -> None:
    """Record the properties that a scrambled state is the first to violate."""
    words = disk.words
    current = disk.buffer
    unscramble(states + 8 * words * state, words, current)
    check_state(disk.checks, situation, current, disk.violations, state)


@export
def check_states(disk: DiskControl, states: int, count: int) -> int:
    """Check the invariants in scrambled states."""
    for i in range(count):
        check_scrambled(disk, states, i, EVERY_STATE)
    return 0


# Sorted rows.


@export
def drop_visited(rows: int, begin: int, count: int, states: int, state_count: int, words: int) -> int:
    """Clear the tags of the rows, from ``begin`` on, that occur in ``states``.

    Both inputs are sorted, and either may be far longer than the other. Return the address of the first row that is
    greater than all ``states``, or of the end.
    """
    size = 8 * words
    last = states + size * state_count
    row = rows + (size + 8) * begin
    end = rows + (size + 8) * count

    while row < end:
        states = first_not_less(states, last, size, load(row))
        if states == last:
            break
        row = first_not_less(row, end, size + 8, load(states))
        if row < end and load(row) == load(states):
            if is_less(states, row, words):
                states += size
            else:
                if same_words(row, states, words):
                    store(row + size, 0)
                row += size + 8
    return row


@inline
def first_not_less(row: int, end: int, size: int, key: Word) -> int:
    """Return the first row whose first word is at least ``key``, or ``end``."""
    stride = size * STRIDE
    while row + stride < end and load(row + stride) < key:
        row += stride
    while row < end and load(row) < key:
        row += size
    return row


@export
def keep_new(disk: DiskControl, rows: int, count: int, masks: Words) -> int:
    """Compact the rows with a nonzero tag into plain states, count them by rule, and return their number.

    Their sleep sets are written to ``masks``.
    """
    words = disk.words
    kept = 0
    for i in range(count):
        row = rows + (8 * words + 8) * i
        tag = load(row + 8 * words)
        if tag != 0:
            copy_words(row, rows + 8 * words * kept, words)
            masks[kept] = tag >> 32
            disk.fresh[int(tag & _LOW) - 1] += 1
            kept += 1
    return kept


@export
def merge_rows(ranges: Longs, count: int, size: int, words: int, out: int) -> int:
    """Merge sorted ranges of rows into ``out`` without duplicates, and return the number of bytes written.

    ranges: the start and end address of each range. Of equal rows, the one from the first range is kept.
    size: bytes per row. Rows are compared by ``words`` words; a further word is a tag, whose sleep sets are merged.
    """
    target = out
    while True:
        smallest = 0
        for k in range(count):
            row = ranges[2 * k]
            if row < ranges[2 * k + 1] and (smallest == 0 or is_less(row, smallest, words)):
                smallest = row
        if smallest == 0:
            return target - out

        copy_words(smallest, target, size >> 3)
        for k in range(count):
            row = ranges[2 * k]
            if row < ranges[2 * k + 1] and load(row) == load(target) and same_words(row, target, words):
                if size > 8 * words:
                    merge_sleep_set(target + 8 * words, load(row + 8 * words))
                ranges[2 * k] = row + size
        target += size


@export
def unscramble_states(states: int, count: int, words: int, out: int) -> int:
    for i in range(count):
        unscramble(states + 8 * words * i, words, out + 8 * words * i)
    return 0


@export
def find_scrambled_parent(disk: DiskControl, states: int, count: int, child: int, label: Longs) -> int:
    """Return the index of the first scrambled state with the successor ``child``, or -1, and write the ``label``."""
    words = disk.words
    current = disk.buffer
    labels = disk.labels
    for i in range(count):
        unscramble(states + 8 * words * i, words, current)
        successor = disk.out
        for k in range(call_step(disk.step, current, successor, int(labels), 0, int(disk.kind_of))):
            if same_words(successor, child, words):
                label[0] = labels[k]
                return i
            successor += 8 * words
    return -1
