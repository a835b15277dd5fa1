"""Generates and compresses the successors of a batch of states from one shard."""

from __future__ import annotations

from conclave.native.kernels.kernel_language import Longs, Word, inline, kernel
from conclave.native.kernels.kernel_machine import (
    call_step,
    copy_eight,
    differ_within,
    load,
    load_packed,
    store,
)
from conclave.native.kernels.structs import BATCH, EIGHT, LOOK_UPS, STOCK, TO_CHECK, Control, Record, Scratch
from conclave.search.memory.kernels_rows import hash_of_word
from conclave.search.memory.kernels_tree import (
    changed_leaves,
    do_leaf_jobs,
    do_pair_jobs,
    leaf_jobs,
    name_nodes,
    numbers_in,
    restore,
    root_at,
    root_of,
    size_of_numbers,
)

_LOW = 0xFFFFFFFF
MOST_LABELS = 4 * LOOK_UPS


@kernel
def make_batch(
    control: Control, scratch: Scratch, roots: int, begin: int, end: int, skips: int
) -> tuple[int, int, bool]:
    """Expand at least one state from ``begin`` on, and none from ``end`` on.

    Return the number of states expanded, the number of their transitions, and whether the next state has a model error.
    ``skips`` is the address of the sleep sets from ``begin`` on, or 0.
    """
    size = 8 * control.words
    out = scratch.out
    last = out + LOOK_UPS * size
    labels = int(scratch.labels)
    previous = scratch.usual
    loaded = min(min(end - begin, BATCH), previous + (previous >> 2) + 2)
    bring(control, scratch, roots, begin, loaded)
    edges = 0
    count = 0
    skip = Word(0)
    while count < loaded and edges < MOST_LABELS and out < last:
        if skips != 0:
            skip = mask_at(control, skips, count)
        result = call_step(
            control.step, here_of(control, scratch, count), out, labels + 4 * edges, skip, int(control.kind_of)
        )
        if result < 0:
            return count, edges, True
        edges += result & _LOW
        out += ((result & _LOW) - (result >> 32)) * size
        scratch.parents[count] = edges
        count += 1
    scratch.usual = count
    return count, edges, False


@inline
def rows_of_a_batch(control: Control) -> int:
    """Return how many rows the active threads may add to a dictionary with one batch each."""
    return (control.fanout + LOOK_UPS + STOCK) * control.threads


@inline
def place_of_mask(control: Control, skips: int, k: int) -> int:
    return skips + control.skip_bytes * k


@inline
def mask_at(control: Control, skips: int, k: int) -> Word:
    """Load the ``k``-th sleep set. Seven bytes after the last one must be readable."""
    return load_packed(place_of_mask(control, skips, k)) & ((1 << Word(8 * control.skip_bytes)) - 1)


@kernel
def bring(control: Control, scratch: Scratch, roots: int, begin: int, count: int) -> None:
    """Decompress ``count`` states, from index ``begin`` of ``roots``, into the batch buffer."""
    tree = control.tree
    if tree.leaves == 0:
        for k in range(count):
            store(here_of(control, scratch, k), root_at(roots, tree.root_nibbles, begin + k))
    else:
        name_nodes(tree, roots, begin, count, scratch.numbers)
        for k in range(count):
            restore(tree, numbers_of(control, scratch, k), here_of(control, scratch, k))


@inline
def here_of(control: Control, scratch: Scratch, k: int) -> int:
    """Return the address of the ``k``-th state of the batch."""
    return scratch.here + 8 * k * (control.words + EIGHT)


@inline
def numbers_of(control: Control, scratch: Scratch, k: int) -> Longs:
    """Return the row IDs of the tree nodes of the ``k``-th state of the batch."""
    return Longs(scratch.numbers + k * size_of_numbers(control.tree))


@inline
def record_size(control: Control) -> int:
    return Record.bytes + 8 * control.tree.node_count


@inline
def is_to_be_checked(control: Control, state: int, parent: int) -> int:
    """Return 1 if a state differs from its parent in a bit that an invariant depends on, else 0."""
    relevant = control.relevant
    difference = Word(0)
    for k in range(0, control.checked_words, 8):
        difference |= differ_within(state + 8 * k, parent + 8 * k, relevant + 8 * k)
    return int(difference != 0)


@kernel
def compress_batch(control: Control, scratch: Scratch, count: int, index: int) -> int:
    """Compress the successors of a batch from shard ``index``, and return the end of their records.

    The labels must have been replaced by kinds, and the dictionaries must have enough capacity.
    """
    tree = control.tree
    leaves = tree.leaves
    nodes = tree.node_count
    words = control.words
    stride = record_size(control)
    at = scratch.successors
    state = scratch.out
    gathered = scratch.gathered
    end = scratch.jobs
    kinds = scratch.labels
    edge = 0
    for k in range(count):
        parent = here_of(control, scratch, k)
        parent_ids = int(numbers_of(control, scratch, k))
        last_edge = scratch.parents[k]
        while edge < last_edge:
            record = Record(at)
            record.kind = kinds[edge] | is_to_be_checked(control, state, parent) << TO_CHECK
            if leaves == 0:
                record.root = load(state)
                record.share = int(hash_of_word(load(state)))
            else:
                changed = changed_leaves(tree, words, state, parent)
                record.share = index
                record.changed = changed
                row_ids = int(numbers_in(record))
                for j in range(0, nodes, 8):
                    copy_eight(row_ids + 8 * j, parent_ids + 8 * j)
                end, gathered = leaf_jobs(tree, changed, state, record, gathered, end)
            at += stride
            state += 8 * words
            edge += 1
    if leaves > 0:
        do_leaf_jobs(scratch.jobs, end, scratch.stocks)
        do_pair_jobs(tree, scratch.successors, at, stride, scratch.jobs, scratch.stocks)
        for address in range(scratch.successors, at, stride):
            Record(address).root = root_of(tree, numbers_in(Record(address)))
    return at
