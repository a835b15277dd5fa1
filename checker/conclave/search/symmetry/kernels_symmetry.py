"""One state for all that differ in the names of nodes alone: its canonical form, and steps from one to the next.

Nodes that can be exchanged are sorted by a number for what is said of them, whatever their names. Those with equal
numbers are put in all orders, unless their exchanges change nothing, and a ring is turned all the way round: the least
state that is seen on the way is the canonical form.
"""

from __future__ import annotations

from conclave.native.kernels.fields import Struct, on_a_line
from conclave.native.kernels.kernel_language import Halves, Longs, Word, Words, address_of, export, kernel
from conclave.native.kernels.kernel_machine import add_shared, call_check, call_step, load
from conclave.native.kernels.structs import EVERY_STATE, GROUP_BITS, STUCK, Control, Scratch
from conclave.search.memory.kernels_look import bring_state
from conclave.search.memory.kernels_parts import copy_words

_LOW = 0xFFFFFFFF
_MANY = 8  # orders; to count fewer would cost threads more than to try them
SAME_NAMES = 0xFEDCBA9876543210


class Symmetry(Struct, lines=True):
    """A group of renamings of the nodes of a model."""

    step: int  # address of the steps of the model
    words: int  # of a state
    nodes: int
    orbits: Longs  # by number of renamings that leave a state as it is, how many states differ from it in names alone
    keys: int  # address of the function that writes a number for each node; 0 if no two can be exchanged
    following: Longs  # by node, the next one that it can be exchanged with, or -1
    exchanges: Longs  # by pair of such nodes, the address of the function that exchanges them
    rounds: Longs  # by number of nodes that are put in all orders, the first of the exchanges that do so, and their end
    moves: Longs  # of these rounds: which node of those is exchanged with the next one
    steps: Longs  # all the way round a ring: addresses of functions that rename; 0 at the end
    reached: Words  # by such step: what nodes were called at first that are called 0, 1, ... then
    orders: int = on_a_line()  # of nodes with equal numbers that were tried, where they were many


@kernel
def canonical(symmetry: Symmetry, state: int, room: int) -> tuple[int, Word]:
    """Rename the state at an address to its canonical form; how many renamings leave that as it is, and the old names.

    room: address of memory for a state and a number for each node. Names: those that the nodes 0, 1, ... had before, in
    four bits each.
    """
    words = symmetry.words
    nodes = symmetry.nodes
    names = Word(SAME_NAMES)
    same = 1
    if symmetry.keys != 0:
        keys = Words(room + 8 * words)
        following = symmetry.following
        call_check(symmetry.keys, state, int(keys))
        for i in range(nodes):
            least = i
            j = following[i]
            while j >= 0:
                if keys[j] < keys[least]:
                    least = j
                j = following[j]
            if least != i:
                call_check(symmetry.exchanges[i * nodes + least], state, state)
                key = keys[i]
                keys[i] = keys[least]
                keys[least] = key
                names = exchanged(names, i, least)
        same, names = in_all_orders(symmetry, state, room, names)
        return same, names
    best = -1
    at = 0
    copy_words(state, room, words)
    while symmetry.steps[at] != 0:
        call_check(symmetry.steps[at], room, room)
        order = compare(room, state, words)
        if order == 0:
            same += 1
        if order < 0:
            same = 1
            best = at
            copy_words(room, state, words)
        at += 1
    if best >= 0:
        names = symmetry.reached[best]
    return same, names


@kernel
def in_all_orders(symmetry: Symmetry, state: int, room: int, names: Word) -> tuple[int, Word]:
    """Bring nodes of which the same is said, and which are sorted already, into the order that gives the least state.

    Returns what ``canonical`` does; names: those that the nodes of the state had before.
    """
    words = symmetry.words
    nodes = symmetry.nodes
    following = symmetry.following
    keys = Words(room + 8 * words)
    first = 0  # masks of the nodes that begin a row of several alike, and of those that stand in one behind another
    behind = 0
    same = 1
    for i in range(nodes):
        if behind >> i & 1 == 0:
            count = 1
            changes = 0
            j = i
            while following[j] >= 0 and keys[max(following[j], 0)] == keys[j]:
                if changes == 0:
                    copy_words(state, room, words)
                    call_check(symmetry.exchanges[j * nodes + following[j]], room, room)
                    changes = compare(room, state, words)
                j = following[j]
                behind |= 1 << j
                count += 1
            if changes != 0:
                first |= 1 << i
            elif count > 1:
                same *= symmetry.rounds[count + 1] - symmetry.rounds[count]
    if first == 0:
        return same, names
    alike = 0
    for i in range(nodes):
        if following[i] >= 0 and keys[i] == keys[max(following[i], 0)]:
            alike |= 1 << i
    for i in range(nodes):
        keys[i] = Word(0)  # from here on, how far the round of a row has come that begins there
    copy_words(state, room, words)
    now = names
    fixed = 1
    tried = 0
    i = 0
    while i < nodes:
        if first >> i & 1 == 0:
            i += 1
            continue
        count = 1
        j = i
        while alike >> j & 1 == 1:
            j = following[j]
            count += 1
        at = int(keys[i])
        j = i
        for _ in range(symmetry.moves[symmetry.rounds[count] + at]):
            j = following[j]
        call_check(symmetry.exchanges[j * nodes + following[j]], room, room)
        tried += 1
        now = exchanged(now, j, following[j])
        if at + 1 == symmetry.rounds[count + 1] - symmetry.rounds[count]:
            keys[i] = Word(0)  # it is back where it began: the next row takes a step
            i += 1
            continue
        keys[i] = Word(at + 1)
        i = 0
        order = compare(room, state, words)
        if order == 0:
            fixed += 1
        if order < 0:
            fixed = 1
            names = now
            copy_words(room, state, words)
    if tried > _MANY:
        add_shared(address_of(symmetry.orders), tried)
    return same * fixed, names


@kernel
def exchanged(names: Word, i: int, j: int) -> Word:
    """The names with two of them in each other's place."""
    name = (names >> Word(4 * i) ^ names >> Word(4 * j)) & 15
    return names ^ (name << Word(4 * i) | name << Word(4 * j))


@kernel
def compare(one: int, other: int, words: int) -> int:
    """Whether the first of two states is the lesser one (-1), the same (0) or the greater one."""
    for k in range(words):
        a = load(one + 8 * k)
        b = load(other + 8 * k)
        if a != b:
            return -1 if a < b else 1
    return 0


@export
def bring_to_canonical(symmetry: Symmetry, states: int, count: int, names: Words, room: int) -> int:
    """Bring states at an address to their canonical form, and write the names that their nodes had before."""
    for k in range(count):
        _, before = canonical(symmetry, states + 8 * symmetry.words * k, room)
        names[k] = before
    return 0


@export
def names_step(symmetry: Symmetry, state: int, out: int, names: Halves, skip: Word, kinds: int) -> int:
    """As ``canonical_step``, but with the names before in place of labels; there may be eight nodes at most."""
    got = call_step(symmetry.step, state, out, int(names), 0, kinds)
    size = 8 * symmetry.words
    for k in range(got):
        _, before = canonical(symmetry, out + size * k, out + size * got)
        names[k] = int(before)
    return got


@export
def canonical_step(symmetry: Symmetry, state: int, out: int, labels: int, skip: Word, kinds: int) -> int:
    """What the model's own ``step`` does, with successors in canonical form; behind these, there must be room."""
    got = call_step(symmetry.step, state, out, labels, skip, kinds)
    if got >= 0:
        made = (got & _LOW) - (got >> 32)
        size = 8 * symmetry.words
        for k in range(made):
            canonical(symmetry, out + size * k, out + size * made)
    return got


@export
def weigh_orbits(
    control: Control, scratch: Scratch, symmetry: Symmetry, index: int, begin: int, end: int, counts: Longs
) -> int:
    """Add up how many states those of a shard from ``begin`` to ``end`` stand for, and what steps these have.

    counts: states; quiescent ones; terminal ones; then for each rule the transitions, and for each the states with any.
    """
    rules = control.rules
    kind_of = control.kind_of
    labels = scratch.labels
    for state in range(begin, end):
        here = bring_state(control, scratch, index, state)
        stabilizer, _ = canonical(symmetry, here, scratch.out)
        weight = symmetry.orbits[stabilizer]
        counts[0] += weight
        got = call_step(symmetry.step, here, scratch.out, int(labels), 0, int(kind_of))
        situation = STUCK
        last = -1
        for k in range(got):
            rule = kind_of[labels[k]] >> GROUP_BITS
            counts[3 + rule] += weight
            if rule != last:
                counts[3 + rules + rule] += weight
            last = rule
            situation = min(situation, control.situation_of[rule])
        if situation != EVERY_STATE and got >= 0:
            counts[1] += weight
            if situation == STUCK:
                counts[2] += weight
    return 0


@export
def count_orbits(
    control: Control, scratch: Scratch, symmetry: Symmetry, index: int, begin: int, end: int, counts: Longs
) -> int:
    """Add up how many states those of a shard from ``begin`` to ``end`` stand for."""
    for state in range(begin, end):
        here = bring_state(control, scratch, index, state)
        stabilizer, _ = canonical(symmetry, here, scratch.out)
        counts[0] += symmetry.orbits[stabilizer]
    return 0
