"""Canonicalization: maps each state to the representative of its orbit.

Interchangeable nodes are first sorted by a permutation-invariant key. Nodes with equal keys are then tried in all
orders, unless swapping them changes nothing. On a ring, all elements of the group are tried. The lexicographically
least state encountered is the representative.
"""

from __future__ import annotations

from conclave.engines.search.memory.kernels_query import copy_words, load_state
from conclave.semantics.native.kernels.fields import Struct, cache_padded
from conclave.semantics.native.kernels.kernel_language import Halves, Longs, Word, Words, address_of, export, kernel
from conclave.semantics.native.kernels.kernel_machine import call_check, call_step, fetch_add, load
from conclave.semantics.native.kernels.structs import EVERY_STATE, GROUP_BITS, TERMINAL, Control, Scratch

_LOW = 0xFFFFFFFF
_MIN_COUNTED = 8  # for fewer permutations, the atomic counter would cost more than trying them
_LABELS_ONLY = 1 << 62  # as ``skip``, this skips no group, and spares a reduced search its confluent steps
IDENTITY = 0xFEDCBA9876543210


class Symmetry(Struct, lines=True):
    """A permutation group on the nodes, with native functions that apply its generators."""

    step: int  # address of the model's step function
    words: int  # words per state
    nodes: int
    orbits: Longs  # by size of a state's stabilizer: the size of its orbit
    keys: int  # address of the function that writes each node's key; 0 if no nodes are interchangeable
    following: Longs  # by node: the next node of its class, or -1
    exchanges: Longs  # by pair of interchangeable nodes: address of the function that swaps them
    rounds: Longs  # by number of tied nodes: where their cycle of swaps starts in ``moves``
    moves: Longs  # the concatenated cycles of adjacent swaps
    steps: Longs  # for a ring: addresses of the functions that walk through the group, then 0
    reached: Words  # by step of that walk: the original names of the nodes
    tried: int = cache_padded()  # permutations tried to break large ties


@kernel
def canonicalize(symmetry: Symmetry, state: int, buffer: int) -> tuple[int, Word]:
    """Canonicalize a state in place. Return the size of its stabilizer and the nodes' old names, four bits each.

    buffer: space for one state and one word per node.
    """
    words = symmetry.words
    nodes = symmetry.nodes
    names = Word(IDENTITY)
    stabilizer = 1

    if symmetry.keys != 0:
        keys = Words(buffer + 8 * words)
        following = symmetry.following
        call_check(symmetry.keys, state, int(keys))

        # A selection sort within each class. It swaps the fewest times, and each swap rewrites the state.
        for i in range(nodes):
            smallest = i
            j = following[i]
            while j >= 0:
                if keys[j] < keys[smallest]:
                    smallest = j
                j = following[j]
            if smallest != i:
                call_check(symmetry.exchanges[i * nodes + smallest], state, state)
                key = keys[i]
                keys[i] = keys[smallest]
                keys[smallest] = key
                names = swap_names(names, i, smallest)
        stabilizer, names = break_ties(symmetry, state, buffer, names)
        return stabilizer, names

    # A ring has no keys, so all elements of its group are tried.
    best = -1
    step = 0
    copy_words(state, buffer, words)
    while symmetry.steps[step] != 0:
        call_check(symmetry.steps[step], buffer, buffer)
        order = compare(buffer, state, words)
        if order == 0:
            stabilizer += 1
        if order < 0:
            stabilizer = 1
            best = step
            copy_words(buffer, state, words)
        step += 1

    if best >= 0:
        names = symmetry.reached[best]
    return stabilizer, names


@kernel
def break_ties(symmetry: Symmetry, state: int, buffer: int, names: Word) -> tuple[int, Word]:
    """Permute each run of sorted nodes with equal keys to minimize the state. Return as ``canonicalize`` does."""
    words = symmetry.words
    nodes = symmetry.nodes
    following = symmetry.following
    keys = Words(buffer + 8 * words)

    # A run whose swaps leave the state unchanged needs no trying: all of its orders belong to the stabilizer.
    run_starts = 0  # masks of the nodes that start a run worth permuting, and that continue a run
    in_run = 0
    stabilizer = 1
    for i in range(nodes):
        if in_run >> i & 1 == 0:
            count = 1
            changes = 0
            j = i
            while following[j] >= 0 and keys[max(following[j], 0)] == keys[j]:
                if changes == 0:
                    copy_words(state, buffer, words)
                    call_check(symmetry.exchanges[j * nodes + following[j]], buffer, buffer)
                    changes = compare(buffer, state, words)
                j = following[j]
                in_run |= 1 << j
                count += 1
            if changes != 0:
                run_starts |= 1 << i
            elif count > 1:
                stabilizer *= symmetry.rounds[count + 1] - symmetry.rounds[count]

    if run_starts == 0:
        return stabilizer, names

    tied = 0
    for i in range(nodes):
        if following[i] >= 0 and keys[i] == keys[max(following[i], 0)]:
            tied |= 1 << i
    for i in range(nodes):
        keys[i] = Word(0)  # from here on: the position of the run starting at i in its cycle of swaps
    copy_words(state, buffer, words)

    # Count through the orders of all runs like an odometer, one swap at a time.
    current = names
    matches = 1
    tried = 0
    i = 0
    while i < nodes:
        if run_starts >> i & 1 == 0:
            i += 1
            continue

        count = 1
        j = i
        while tied >> j & 1 == 1:
            j = following[j]
            count += 1

        position = int(keys[i])
        j = i
        for _ in range(symmetry.moves[symmetry.rounds[count] + position]):
            j = following[j]
        call_check(symmetry.exchanges[j * nodes + following[j]], buffer, buffer)
        tried += 1
        current = swap_names(current, j, following[j])

        if position + 1 == symmetry.rounds[count + 1] - symmetry.rounds[count]:
            keys[i] = Word(0)  # the cycle is complete: carry into the next run
            i += 1
            continue
        keys[i] = Word(position + 1)
        i = 0

        order = compare(buffer, state, words)
        if order == 0:
            matches += 1
        if order < 0:
            matches = 1
            names = current
            copy_words(buffer, state, words)

    if tried > _MIN_COUNTED:
        fetch_add(address_of(symmetry.tried), tried)
    return stabilizer * matches, names


@kernel
def swap_names(names: Word, i: int, j: int) -> Word:
    difference = (names >> Word(4 * i) ^ names >> Word(4 * j)) & 15
    return names ^ (difference << Word(4 * i) | difference << Word(4 * j))


@kernel
def compare(lhs: int, rhs: int, words: int) -> int:
    """Compare two states lexicographically, and return -1, 0 or 1."""
    for k in range(words):
        a = load(lhs + 8 * k)
        b = load(rhs + 8 * k)
        if a != b:
            return -1 if a < b else 1
    return 0


@export
def canonicalize_states(symmetry: Symmetry, states: int, count: int, names: Words, buffer: int) -> int:
    """Canonicalize states in place, and write the old names of their nodes."""
    for k in range(count):
        _, old_names = canonicalize(symmetry, states + 8 * symmetry.words * k, buffer)
        names[k] = old_names
    return 0


@export
def names_step(symmetry: Symmetry, state: int, out: int, names: Halves, skip: Word, kinds: int) -> int:
    """Like ``canonical_step``, but write the old names instead of labels. Supports at most eight nodes."""
    count = call_step(symmetry.step, state, out, int(names), 0, kinds)
    size = 8 * symmetry.words
    for k in range(count):
        _, old_names = canonicalize(symmetry, out + size * k, out + size * count)
        names[k] = int(old_names)
    return count


@export
def canonical_step(symmetry: Symmetry, state: int, out: int, labels: int, skip: Word, kinds: int) -> int:
    """Call the model's step function and canonicalize the successors. Uses the space after them as a buffer."""
    result = call_step(symmetry.step, state, out, labels, skip, kinds)
    if result >= 0:
        count = (result & _LOW) - (result >> 32)
        size = 8 * symmetry.words
        for k in range(count):
            canonicalize(symmetry, out + size * k, out + size * count)
    return result


@export
def weigh_orbits(
    control: Control, scratch: Scratch, symmetry: Symmetry, index: int, begin: int, end: int, counts: Longs
) -> int:
    """Add the statistics of a range of representatives to ``counts``, weighted by the sizes of their orbits.

    counts: states, quiescent states, terminal states, then transitions by rule, then enabling states by rule.
    """
    rules = control.rules
    kind_of = control.kind_of
    labels = scratch.labels
    for state in range(begin, end):
        current = load_state(control, scratch, index, state)
        stabilizer, _ = canonicalize(symmetry, current, scratch.out)
        weight = symmetry.orbits[stabilizer]
        counts[0] += weight

        edges = call_step(symmetry.step, current, scratch.out, int(labels), _LABELS_ONLY, int(kind_of))
        situation = TERMINAL
        last = -1
        for k in range(edges):
            rule = kind_of[labels[k]] >> GROUP_BITS
            counts[3 + rule] += weight
            if rule != last:
                counts[3 + rules + rule] += weight
            last = rule
            situation = min(situation, control.situation_of[rule])

        if situation != EVERY_STATE and edges >= 0:
            counts[1] += weight
            if situation == TERMINAL:
                counts[2] += weight
    return 0


@export
def count_orbits(
    control: Control, scratch: Scratch, symmetry: Symmetry, index: int, begin: int, end: int, counts: Longs
) -> int:
    """Add the orbit sizes of a range of representatives to ``counts[0]``."""
    for state in range(begin, end):
        current = load_state(control, scratch, index, state)
        stabilizer, _ = canonicalize(symmetry, current, scratch.out)
        counts[0] += symmetry.orbits[stabilizer]
    return 0
