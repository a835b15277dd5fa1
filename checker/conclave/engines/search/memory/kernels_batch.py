"""Works on a batch of states from one shard: generates and compresses successors, or converts to another tree.

Stored states are roots, so ``make_batch`` decompresses several into a thread's ``Scratch``, and calls the model's step
function on each. ``compress_batch`` turns the successors into roots again. Each starts with the row IDs of its parent,
and only the leaves that differ are looked up. These lookups are queued for the whole batch, so that their cache misses
overlap. ``kernels_phases.py`` then passes each root to the shard that owns it.

``repack`` and ``recompress`` rewrite stored roots when the layout of the root or the shape of the tree changes.
"""

from __future__ import annotations

from conclave.engines.search.memory.kernels_rows import hash_of_word, lacks_capacity
from conclave.engines.search.memory.kernels_tree import (
    changed_leaves,
    compress_unrelated,
    decompress,
    intern_leaves,
    intern_pairs,
    pack_root,
    queue_leaf_lookups,
    record_at,
    replace_root,
    root_at,
    row_ids_bytes,
    row_ids_of,
    store_root,
    unpack_roots,
)
from conclave.semantics.native.kernels.fields import Structs
from conclave.semantics.native.kernels.kernel_language import Longs, Word, export, inline, kernel
from conclave.semantics.native.kernels.kernel_machine import (
    call_step,
    compare_eight_masked,
    copy_eight,
    load,
    load_unaligned,
    store,
)
from conclave.semantics.native.kernels.structs import (
    BATCH,
    ID_BLOCK,
    LANES,
    LOOKUPS,
    NEEDS_CHECK_BIT,
    BitMove,
    Control,
    Scratch,
    SuccessorRecord,
    Tree,
)

_LOW = 0xFFFFFFFF
MAX_LABELS = 4 * LOOKUPS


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
    last = out + LOOKUPS * size
    labels = int(scratch.labels)

    # The buffers may fill up before all loaded states are expanded, so load only a little more than the last batch
    # took.
    previous = scratch.last_batch
    loaded = min(min(end - begin, BATCH), previous + (previous >> 2) + 2)
    load_batch(control, scratch, roots, begin, loaded)

    edges = 0
    count = 0
    skip = Word(0)
    while count < loaded and edges < MAX_LABELS and out < last:
        if skips != 0:
            skip = sleep_set_at(control, skips, count) | control.skip_options
        result = call_step(
            control.step, batch_state(control, scratch, count), out, labels + 4 * edges, skip, int(control.kind_of)
        )
        if result < 0:
            return count, edges, True
        # The low half of the result counts the labels, the high half the successors that were skipped.
        edges += result & _LOW
        out += ((result & _LOW) - (result >> 32)) * size
        scratch.parents[count] = edges
        count += 1

    scratch.last_batch = count
    return count, edges, False


@inline
def batch_headroom(control: Control) -> int:
    """Return how many rows the active threads may add to a dictionary with one batch each."""
    return (control.fanout + LOOKUPS + ID_BLOCK) * control.threads


@inline
def sleep_set_address(control: Control, skips: int, k: int) -> int:
    return skips + control.skip_bytes * k


@inline
def sleep_set_at(control: Control, skips: int, k: int) -> Word:
    """Load the ``k``-th sleep set. Seven bytes after the last one must be readable."""
    return load_unaligned(sleep_set_address(control, skips, k)) & ((1 << Word(8 * control.skip_bytes)) - 1)


@kernel
def load_batch(control: Control, scratch: Scratch, roots: int, begin: int, count: int) -> None:
    """Decompress ``count`` states, from index ``begin`` of ``roots``, into the batch buffer."""
    tree = control.tree
    if tree.leaves == 0:
        for k in range(count):
            store(batch_state(control, scratch, k), root_at(roots, tree.root_nibbles, begin + k))
    else:
        unpack_roots(tree, roots, begin, count, scratch.numbers)
        for k in range(count):
            decompress(tree, batch_row_ids(control, scratch, k), batch_state(control, scratch, k))


@inline
def batch_state(control: Control, scratch: Scratch, k: int) -> int:
    """Return the address of the ``k``-th state of the batch."""
    return scratch.batch + 8 * k * (control.words + LANES)


@inline
def batch_row_ids(control: Control, scratch: Scratch, k: int) -> Longs:
    """Return the row IDs of the tree nodes of the ``k``-th state of the batch."""
    return Longs(scratch.numbers + k * row_ids_bytes(control.tree))


@inline
def successor_bytes(control: Control) -> int:
    return SuccessorRecord.bytes + 8 * control.tree.node_count


@inline
def needs_check(control: Control, state: int, parent: int) -> int:
    """Return 1 if a state differs from its parent in a bit that an invariant depends on, else 0."""
    relevant = control.relevant
    difference = Word(0)
    for k in range(0, control.checked_words, 8):
        difference |= compare_eight_masked(state + 8 * k, parent + 8 * k, relevant + 8 * k)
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
    stride = successor_bytes(control)

    at = scratch.successors
    state = scratch.out
    gathered = scratch.gathered
    end = scratch.jobs
    kinds = scratch.labels
    edge = 0

    for k in range(count):
        parent = batch_state(control, scratch, k)
        parent_ids = int(batch_row_ids(control, scratch, k))
        last_edge = scratch.parents[k]
        while edge < last_edge:
            record = SuccessorRecord(at)
            record.kind = kinds[edge] | needs_check(control, state, parent) << NEEDS_CHECK_BIT
            if leaves == 0:
                record.root = load(state)
                record.hash_sum = int(hash_of_word(load(state)))
            else:
                changed = changed_leaves(tree, words, state, parent)
                # Only the low bits of the sum matter, and those of the parent are the index of its shard.
                record.hash_sum = index
                record.changed = changed
                row_ids = int(row_ids_of(record))
                for j in range(0, nodes, 8):
                    copy_eight(row_ids + 8 * j, parent_ids + 8 * j)
                end, gathered = queue_leaf_lookups(tree, changed, state, record, gathered, end)
            at += stride
            state += 8 * words
            edge += 1

    if leaves > 0:
        intern_leaves(scratch.jobs, end, scratch.free_ids)
        intern_pairs(tree, scratch.successors, at, stride, scratch.jobs, scratch.free_ids)
        for address in range(scratch.successors, at, stride):
            SuccessorRecord(address).root = pack_root(tree, row_ids_of(SuccessorRecord(address)))
    return at


@export
def repack(roots: int, old_nibbles: int, count: int, moves: Structs[BitMove], move_count: int, new_nibbles: int) -> int:
    """Rearrange the bits of ``count`` packed roots in place, and change their size."""
    for i in range(count):
        k = i if new_nibbles <= old_nibbles else count - 1 - i  # never overwrite a root before it is read
        root = root_at(roots, old_nibbles, k)
        repacked = Word(0)
        for j in range(move_count):
            repacked |= (root >> moves[j].begin & moves[j].mask) << moves[j].target
        replace_root(roots, new_nibbles, k, repacked)
    return 0


@export
def recompress(control: Control, scratch: Scratch, roots: int, begin: int, end: int, tree: Tree, target: int) -> int:
    """Compress states in another ``tree`` while it has capacity, and write their new roots to ``target``.

    Return the first state that was not converted.
    """
    headroom = (BATCH + ID_BLOCK) * control.threads
    for first in range(begin, end, BATCH):
        if lacks_capacity(tree, headroom):
            return first
        count = min(BATCH, end - first)
        load_batch(control, scratch, roots, first, count)
        compress_unrelated(tree, scratch, batch_state(control, scratch, 0), batch_state(control, scratch, 1), count)
        for k in range(count):
            store_root(target, tree.root_nibbles, first + k, record_at(tree, scratch, k).root)
    return end
