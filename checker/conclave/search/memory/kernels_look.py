"""Looking back at what a search has found: states, where they came from, what holds in them, all their steps."""

from __future__ import annotations

from conclave.native.kernels.kernel_language import Halves, Longs, Word, Words, export, kernel
from conclave.native.kernels.kernel_machine import call_check, call_step, load, prefetch, store, store_byte, store_half
from conclave.native.kernels.structs import BATCH, Control, Graph, Record, Scratch
from conclave.search.memory.kernels_batch import (
    bring,
    compress_batch,
    here_of,
    make_batch,
    record_size,
    rows_of_a_batch,
)
from conclave.search.memory.kernels_buckets import bucket_of, find, key_of, prefetch_root
from conclave.search.memory.kernels_rows import crowded
from conclave.search.memory.kernels_tree import owner_of


@kernel
def bring_state(control: Control, scratch: Scratch, index: int, state: int) -> int:
    """Restore a state of a shard; the address of its words."""
    bring(control, scratch, control.shards[index].roots, state, 1)
    return here_of(control, scratch, 0)


@export
def read_state(control: Control, scratch: Scratch, index: int, state: int, words: int) -> int:
    """Write the words of a state of a shard to an address."""
    here = bring_state(control, scratch, index, state)
    for k in range(control.words):
        store(words + 8 * k, load(here + 8 * k))
    return 0


@export
def read_states(control: Control, scratch: Scratch, index: int, states: Longs, count: int, words: int) -> int:
    """Write the words of states of a shard, ``count`` of them with these numbers, to an address."""
    size = 8 * control.words
    for k in range(count):
        read_state(control, scratch, index, states[k], words + size * k)
    return 0


@export
def find_parent(control: Control, scratch: Scratch, index: int, begin: int, end: int, child: int, label: Longs) -> int:
    """The first state of a shard from ``begin`` to ``end`` that leads to the words at an address; or -1.

    The label of its first step there is written to ``label``.
    """
    words = control.words
    labels = scratch.labels
    for parent in range(begin, end):
        here = bring_state(control, scratch, index, parent)
        successor = scratch.out
        for i in range(call_step(control.step, here, successor, int(labels), 0, int(control.kind_of))):
            if same_words(successor, child, words):
                label[0] = labels[i]
                return parent
            successor += 8 * words
    return -1


@kernel
def same_words(one: int, other: int, words: int) -> bool:
    """Whether the words at two addresses are equal."""
    difference = Word(0)
    for k in range(words):
        difference |= load(one + 8 * k) ^ load(other + 8 * k)
    return difference == 0


@export
def evaluate_states(
    control: Control, scratch: Scratch, check: int, part: int, index: int, begin: int, end: int, masks: Words
) -> int:
    """Write what a part of a check at an address says of the states of a shard from ``begin`` to ``end``."""
    roots = control.shards[index].roots
    for first in range(begin, end, BATCH):
        count = min(BATCH, end - first)
        bring(control, scratch, roots, first, count)
        for k in range(count):
            masks[first - begin + k] = call_check(check, here_of(control, scratch, k), part)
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
    """Write, for each transition of the states of a shard, the number that a function like a step gives to it.

    offsets: from that of the first of these states on. size: bytes of a weight. The state where the number of
    transitions is not that of the graph is returned, or -1.
    """
    numbers = scratch.labels
    brought = BATCH
    for state in range(begin, end):
        if brought == BATCH:
            bring(control, scratch, control.shards[index].roots, state, min(BATCH, end - state))
            brought = 0
        here = here_of(control, scratch, brought)
        brought += 1
        got = call_step(weigh, here, scratch.out, int(numbers), 0, int(control.kind_of))
        first = offsets[state - begin]
        if first + got != offsets[state - begin + 1]:
            return state
        for i in range(got):
            value = numbers[i]
            target = weights + size * (first + i)
            if size == 1:
                store_byte(target, value)
            elif size == 2:
                store_byte(target, value)
                store_byte(target + 1, value >> 8)
            else:
                store_half(target, value)
                if size == 8:
                    store_half(target + 4, 0)
    return -1


@export
def link(control: Control, scratch: Scratch, graph: Graph, level: int, index: int, begin: int, end: int) -> int:
    """Write the transitions of the states of a shard from ``begin`` to ``end``, which are of one level.

    They are written at the start of the arrays of ``graph``, from where offsets count, and which begin behind them
    afterwards. 0 is returned, or 1 where the steps are not those of the search.
    """
    shards = control.shard_count
    root_size = control.tree.root_nibbles
    keys = Words(scratch.queues[0])
    records = scratch.successors
    stride = record_size(control)
    offsets = graph.offsets
    targets = graph.targets
    labels = graph.labels
    states = 0
    total = 0
    offsets[0] = 0
    while begin < end:
        if crowded(control.tree, rows_of_a_batch(control)):
            return 1
        count, made, failed = make_batch(control, scratch, control.shards[index].roots, begin, end, 0)
        if failed or total + made > graph.room:
            return 1
        for i in range(made):
            labels[total + i] = scratch.labels[i]
        compress_batch(control, scratch, count, index)
        for k in range(count):
            offsets[states + k + 1] = total + scratch.parents[k]
        for i in range(made):
            record = Record(records + i * stride)
            keys[i] = key_of(record.root)
            prefetch(bucket_of(keys[i], control.shards[owner_of(record.share, shards)]))
        for i in range(made):
            owner = control.shards[owner_of(Record(records + i * stride).share, shards)]
            prefetch_root(keys[i], bucket_of(keys[i], owner), owner, root_size, owner.slots)
        for i in range(made):
            record = Record(records + i * stride)
            home = owner_of(record.share, shards)
            owner = control.shards[home]
            state, _ = find(record.root, keys[i], bucket_of(keys[i], owner), owner, root_size, owner.slots)
            if state < 0:
                return 1
            targets[total + i] = state + shift_of(graph, level, home, state, shards)
        begin += count
        states += count
        total += made
    go_behind(graph, states, total)
    return 0


@kernel
def go_behind(graph: Graph, states: int, transitions: int) -> None:
    """Let the arrays of a graph begin behind what has been written."""
    graph.offsets = Longs(int(graph.offsets) + 8 * (states + 1))
    graph.targets = Halves(int(graph.targets) + 4 * transitions)
    graph.labels = Halves(int(graph.labels) + 4 * transitions)
    graph.room -= transitions


@kernel
def shift_of(graph: Graph, level: int, index: int, state: int, shards: int) -> int:
    """What is added to a state of a shard for its number in the graph; most likely it is near a level."""
    starts = graph.starts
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
