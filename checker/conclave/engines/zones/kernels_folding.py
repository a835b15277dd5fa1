"""Keeps only the first and the last copy of each message on a link. ``folding.py`` says why no run is lost.

A location has a word of marks for each link, after the words of its state. Bit k belongs to the k-th message.
"""

from __future__ import annotations

from conclave.engines.search.memory.kernels_query import copy_words
from conclave.engines.zones.kernels_matrix import MAX_CLOCKS
from conclave.semantics.native.kernels.fields import Struct, Structs
from conclave.semantics.native.kernels.kernel_language import Bytes, Ints, Longs, Word, Words, inline, kernel
from conclave.semantics.native.kernels.kernel_machine import call_step, udiv


class PackedField(Struct):
    """The position of a bit field in a packed state."""

    word: int
    shift: int
    mask: Word


class PackedLink(Struct):
    """The position of a link in a packed state.

    ``old`` and ``ripe`` are those of ``LinkCells``, and the rest is as in ``QueueShape``.
    """

    slot: int
    old: PackedField
    ripe: PackedField
    parts: Structs[PackedField]
    bits: int
    capacity: int
    is_short: int
    dropped: int  # how many of its messages the step in hand has taken away


class Folding(Struct):
    """The links of an automaton, and the scratch space to fold them. ``FoldedLinks`` fills it in."""

    step: int
    kinds: int
    words: int
    links: Structs[PackedLink]
    count: int
    stalls_left: PackedField
    link_of: Longs  # by label: the link from which it receives, or -1

    repeated: Words  # by successor: the further copy that it receives
    is_folded: Bytes  # by slot and clock: whether the last folding has removed that message
    state: Words  # scratch space
    messages: Words


@inline
def read_field(field: PackedField, state: Words) -> Word:
    return state[field.word] >> Word(field.shift) & field.mask


@inline
def write_field(field: PackedField, state: Words, value: Word) -> None:
    state[field.word] = state[field.word] & ~(field.mask << Word(field.shift)) | value << Word(field.shift)


@inline
def bit_of_message(link: int, message: Word) -> Word:
    """Hash a message on a link to one bit of a word.

    Two messages may share a bit, which only keeps a cycle that no run follows.
    """
    return Word(1) << ((message + Word(64 * link)) * Word(0x9E3779B97F4A7C15) >> 58)


@kernel
def read_messages(link: PackedLink, state: Words, messages: Words) -> int:
    """Unpack the messages of a link into ``messages``, and return their number."""
    count = int(read_field(link.old, state))
    per_word = udiv(64, link.bits)
    for k in range(count):
        part = udiv(k, per_word)
        packed = read_field(link.parts[1 - link.is_short + part], state)
        messages[k] = packed >> Word((k - part * per_word) * link.bits) & Word((1 << link.bits) - 1)
    return count


@kernel
def write_messages(link: PackedLink, state: Words, messages: Words, count: int) -> None:
    """Replace the contents of a link by the first ``count`` messages."""
    write_field(link.old, state, Word(count))
    write_field(link.parts[0], state, Word(count))
    per_word = udiv(64, link.bits)
    for first in range(0, link.capacity, per_word):
        packed = Word(0)
        for k in range(first, min(first + per_word, count)):
            packed |= messages[k] << Word((k - first) * link.bits)
        if link.is_short != 0:
            packed |= Word(1 << count * link.bits)
        write_field(link.parts[1 - link.is_short + udiv(first, per_word)], state, packed)


@inline
def last_copy(messages: Words, count: int, message: Word) -> int:
    """Return the last index of a message among the first ``count`` messages, or -1."""
    place = count - 1
    while place >= 0 and messages[place] != message:
        place -= 1
    return place


@kernel
def add_further_copies(folding: Folding, state: Words, successors: int, labels: Ints, count: int) -> int:
    """Append the receipts of further copies to ``count`` successors. Return their new number, or -1 if one fails."""
    width = 8 * folding.words
    for number in range(folding.count):
        link = folding.links[number]
        marks = state[folding.words + number]
        messages = Words(int(folding.messages) + 8)  # the copy goes before them
        length = read_messages(link, state, messages)
        for place in range(length):
            if marks >> Word(place) & 1 == 0 or last_copy(messages, place, messages[place]) >= 0:
                continue
            if length == link.capacity:
                return -1

            # The copy has no clock, so the step leaves the link with its clocks as they are.
            folding.messages[0] = messages[place]
            copy_words(int(state), int(folding.state), folding.words)
            write_messages(link, folding.state, folding.messages, length + 1)
            write_field(link.ripe, folding.state, read_field(link.ripe, state) + 1)
            end = successors + width * count
            found = call_step(folding.step, int(folding.state), end, int(labels) + 4 * count, 0, folding.kinds)
            if found < 0:
                return -1
            for k in range(count, count + found):
                if folding.link_of[labels[k]] == number:
                    copy_words(successors + width * k, successors + width * count, folding.words)
                    labels[count] = labels[k]
                    folding.repeated[count] = messages[place]
                    count += 1
    return count


@kernel
def count_dropped(folding: Folding, source: Words, successor: Words) -> None:
    """Store in each link how many messages a step has removed from it.

    Call this before the marks of the step are cleared. A step takes messages away only at the head.
    """
    for number in range(folding.count):
        link = folding.links[number]
        link.dropped = int(read_field(link.old, source) - read_field(link.old, successor))


@kernel
def fold_links(folding: Folding, source: Words, state: Words) -> Word:
    """Fold a successor in place, once its link has stalled. Return the bits of the messages that lose a copy."""
    folded = Word(0)
    has_stalled = read_field(folding.stalls_left, state) == 0
    messages = folding.messages
    for number in range(folding.count):
        link = folding.links[number]
        length = read_messages(link, state, messages)
        ripe = int(read_field(link.ripe, state))
        marks = source[folding.words + number] >> Word(link.dropped)
        removed = Word(0)
        for place in range(length * int(has_stalled)):
            last = last_copy(messages, place, messages[place])
            if last >= 0 and (marks >> Word(last) & 1 == 1 or last_copy(messages, last, messages[place]) >= 0):
                removed |= Word(1 << last)
                marks |= Word(1 << place)
                folded |= bit_of_message(number, messages[place])

        count = 0
        kept_marks = Word(0)
        kept_ripe = 0
        for place in range(length):
            is_removed = removed >> Word(place) & 1 == 1
            if place >= ripe:
                folding.is_folded[link.slot * MAX_CLOCKS + place - ripe] = int(is_removed)
            if not is_removed:
                messages[count] = messages[place]
                kept_marks |= (marks >> Word(place) & 1) << Word(count)
                kept_ripe += int(place < ripe)
                count += 1
        write_messages(link, state, messages, count)
        write_field(link.ripe, state, Word(kept_ripe))
        state[folding.words + number] = kept_marks
    return folded
