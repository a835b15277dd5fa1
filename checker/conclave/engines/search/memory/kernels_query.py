"""Queries on the stored states: their words, their parents, the values of predicates, and their transitions.

Transitions are found by a second expansion, unless the search has logged them. Each shard logs the transitions out of
its states, one word each. The high half is the label. The low half is the target: its ID, with the index of its shard
in the lowest bits. The ID is filled in at the end of the round, from the queue in which the target was looked up.
"""

from __future__ import annotations

from conclave.engines.search.memory.kernels_batch import (
    batch_headroom,
    batch_state,
    compress_batch,
    load_batch,
    make_batch,
    successor_bytes,
)
from conclave.engines.search.memory.kernels_buckets import bucket_of, find_state, key_of, prefetch_root
from conclave.engines.search.memory.kernels_rows import lacks_capacity
from conclave.engines.search.memory.kernels_tree import owner_shard
from conclave.semantics.native.kernels.kernel_language import (
    Halves,
    Longs,
    Word,
    Words,
    export,
    inline,
    kernel,
    outline,
)
from conclave.semantics.native.kernels.kernel_machine import call_check, call_step, load, prefetch, store, store_byte
from conclave.semantics.native.kernels.structs import (
    BATCH,
    MAX_SHARDS,
    Control,
    Graph,
    QueueEntry,
    Scratch,
    Shard,
    SuccessorRecord,
)

_SHARD_BITS = MAX_SHARDS.bit_length() - 1
_LOW = 0xFFFFFFFF


@kernel
def load_state(control: Control, scratch: Scratch, index: int, state: int) -> int:
    """Decompress a state of shard ``index`` and return the address of its words."""
    load_batch(control, scratch, control.shards[index].roots, state, 1)
    return batch_state(control, scratch, 0)


@export
def read_states(control: Control, scratch: Scratch, index: int, states: Longs, count: int, out: int) -> int:
    """Copy the words of the given states of shard ``index`` to ``out``."""
    size = 8 * control.words
    for k in range(count):
        copy_words(load_state(control, scratch, index, states[k]), out + size * k, control.words)
    return 0


@export
def find_parent(control: Control, scratch: Scratch, index: int, begin: int, end: int, child: int, label: Longs) -> int:
    """Return the first state in a range that has the successor ``child``, or -1, and write the ``label``."""
    words = control.words
    labels = scratch.labels
    for parent in range(begin, end):
        current = load_state(control, scratch, index, parent)
        successor = scratch.out
        for i in range(call_step(control.step, current, successor, int(labels), 0, int(control.kind_of))):
            if same_words(successor, child, words):
                label[0] = labels[i]
                return parent
            successor += 8 * words
    return -1


@kernel
def same_words(a: int, b: int, words: int) -> bool:
    difference = Word(0)
    for k in range(words):
        difference |= load(a + 8 * k) ^ load(b + 8 * k)
    return difference == 0


@export
def evaluate_states(
    control: Control, scratch: Scratch, check: int, part: int, index: int, begin: int, end: int, masks: Words
) -> int:
    """Evaluate one part of the function ``check`` on a range of states, and write the results to ``masks``."""
    roots = control.shards[index].roots
    for first in range(begin, end, BATCH):
        count = min(BATCH, end - first)
        load_batch(control, scratch, roots, first, count)
        for k in range(count):
            masks[first - begin + k] = call_check(check, batch_state(control, scratch, k), part)
    return 0


@export
def weigh_states(
    control: Control,
    scratch: Scratch,
    weigh: int,
    index: int,
    begin: int,
    end: int,
    offsets: Longs,
    weights: int,
    size: int,
) -> int:
    """Write a ``size``-byte weight for each transition of a range of states.

    ``weigh`` is a step function that writes weights instead of labels. ``offsets`` starts at the state ``begin``.
    Return the first state whose number of transitions differs from the graph's, or -1.
    """
    values = scratch.labels

    position = BATCH
    for state in range(begin, end):
        if position == BATCH:
            load_batch(control, scratch, control.shards[index].roots, state, min(BATCH, end - state))
            position = 0
        current = batch_state(control, scratch, position)
        position += 1

        count = call_step(weigh, current, scratch.out, int(values), 0, int(control.kind_of))
        first = offsets[state - begin]
        if first + count != offsets[state - begin + 1]:
            return state
        for i in range(count):
            for k in range(size):
                store_byte(weights + size * (first + i) + k, values[i] >> 8 * k)
    return -1


@export
def link(control: Control, scratch: Scratch, graph: Graph, level: int, index: int, begin: int, end: int) -> int:
    """Append the transitions of a range of states from one level to ``graph``, with offsets starting at 0.

    Return 0, or 1 if the steps differ from those that the search took.
    """
    shards = control.shard_count
    root_size = control.tree.root_nibbles
    keys = Words(scratch.queues[0])
    records = scratch.successors
    stride = successor_bytes(control)

    offsets = graph.offsets
    targets = graph.targets
    labels = graph.labels

    states = 0
    total = 0
    offsets[0] = 0

    while begin < end:
        if lacks_capacity(control.tree, batch_headroom(control)):
            return 1
        count, edges, failed = make_batch(control, scratch, control.shards[index].roots, begin, end, 0)
        if failed or total + edges > graph.capacity:
            return 1

        for i in range(edges):
            labels[total + i] = scratch.labels[i]
        compress_batch(control, scratch, count, index)
        for k in range(count):
            offsets[states + k + 1] = total + scratch.parents[k]

        # Three passes over the batch let the cache misses overlap: those of the buckets, then of the roots.
        for i in range(edges):
            record = SuccessorRecord(records + i * stride)
            keys[i] = key_of(record.root)
            prefetch(bucket_of(keys[i], control.shards[owner_shard(record.hash_sum, shards)]))
        for i in range(edges):
            owner = control.shards[owner_shard(SuccessorRecord(records + i * stride).hash_sum, shards)]
            prefetch_root(keys[i], bucket_of(keys[i], owner), owner, root_size, owner.slots)

        for i in range(edges):
            record = SuccessorRecord(records + i * stride)
            owner_index = owner_shard(record.hash_sum, shards)
            owner = control.shards[owner_index]
            state, _ = find_state(record.root, keys[i], bucket_of(keys[i], owner), owner, root_size, owner.slots)
            if state < 0:
                return 1
            targets[total + i] = state + number_offset(graph, level, owner_index, state, shards)

        begin += count
        states += count
        total += edges
    advance_graph(graph, states, total)
    return 0


@kernel
def advance_graph(graph: Graph, states: int, transitions: int) -> None:
    """Move the array pointers of ``graph`` past the entries just written."""
    graph.offsets = Longs(int(graph.offsets) + 8 * (states + 1))
    graph.targets = Halves(int(graph.targets) + 4 * transitions)
    graph.labels = Halves(int(graph.labels) + 4 * transitions)
    graph.capacity -= transitions


@kernel
def number_offset(graph: Graph, level: int, index: int, state: int, shards: int) -> int:
    """Return the offset from a state's ID to its global number. Levels near ``level`` are tried first."""
    starts = graph.starts

    # Most transitions lead to the next level or stay in this one. The others need a binary search.
    low = 0
    high = level + 1
    if state >= starts[shards * high + index]:
        low = high
    elif state >= starts[shards * level + index]:
        low = level
        high = level
    else:
        high = level - 1

    while low < high:
        middle = (low + high + 1) >> 1
        if state >= starts[shards * middle + index]:
            low = middle
        else:
            high = middle - 1
    return graph.shifts[low * shards + index]


@inline
def copy_words(source: int, target: int, words: int) -> None:
    for k in range(words):
        store(target + 8 * k, load(source + 8 * k))


@outline
def log_labels(shard: Shard, parent: int, count: int, edges: int) -> None:
    """Log the labels of a batch that starts at ``parent``. Logging stops if the log is full."""
    first = shard.transitions
    if max(first + edges, parent + count) > shard.log_capacity:
        shard.log_capacity = 0
        return

    for k in range(count):
        shard.log_ends[parent + k] = first + shard.parents[k]
    for k in range(edges):
        shard.log[first + k] = Word(shard.labels[k]) << 32


@outline
def log_owners(control: Control, shard: Shard, edges: int, records_end: int) -> None:
    """Log the shard of each successor of a batch. Logging stops if an edge was skipped."""
    stride = successor_bytes(control)
    if records_end != shard.successors + edges * stride:
        shard.log_capacity = 0
        return
    for k in range(edges):
        owner = owner_shard(SuccessorRecord(shard.successors + k * stride).hash_sum, control.shard_count)
        shard.log[shard.transitions + k] |= Word(owner)


@outline
def log_targets(shard: Shard) -> None:
    """Log the IDs of this round's successors. Overwrites the queue lengths."""
    log = shard.log
    for owner in range(MAX_SHARDS):
        shard.lengths[owner] = 0

    for edge in range(shard.logged, shard.transitions):
        owner = int(log[edge]) & (MAX_SHARDS - 1)
        log[edge] |= QueueEntry(shard.queues[owner] + QueueEntry.bytes * shard.lengths[owner]).kind << _SHARD_BITS
        shard.lengths[owner] += 1
    shard.logged = shard.transitions


@export
def link_from_log(control: Control, graph: Graph, level: int, index: int, begin: int, end: int) -> int:
    """Do the work of ``link`` from a complete log."""
    shard = control.shards[index]
    first = 0
    if begin > 0:
        first = shard.log_ends[begin - 1]

    graph.offsets[0] = 0
    for state in range(begin, end):
        graph.offsets[state - begin + 1] = shard.log_ends[state] - first
    if graph.offsets[end - begin] > graph.capacity:
        return 1

    for k in range(graph.offsets[end - begin]):
        entry = shard.log[first + k]
        owner = int(entry) & (MAX_SHARDS - 1)
        state = int(entry & _LOW) >> _SHARD_BITS
        graph.labels[k] = int(entry >> 32)
        graph.targets[k] = state + number_offset(graph, level, owner, state, control.shard_count)
    advance_graph(graph, end - begin, graph.offsets[end - begin])
    return 0
