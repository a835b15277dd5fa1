"""Saturates the gaps in the successors of a state; ``semantics/interpreter/gaps.py`` has the argument."""

from __future__ import annotations

from conclave.engines.search.memory.kernels_query import copy_words
from conclave.semantics.native.kernels.kernel_language import Halves, Ints, Word, Words, export, inline, kernel
from conclave.semantics.native.kernels.kernel_machine import udiv
from conclave.semantics.native.kernels.structs import NumberPlace, SaturatedClass, Saturation


@inline
def visit_numbers(numbers: SaturatedClass, state: Words, table: Ints, is_writing: bool) -> int:
    """Mark the numbers above the anchor in a table, or replace them by its entries. Return the highest."""
    highest = numbers.anchor
    address = numbers.first
    while address < numbers.end:
        place = NumberPlace(address)
        address += NumberPlace.bytes
        if place.presence != 0 and state[place.presence_word] & place.presence <= place.absent:
            address += NumberPlace.bytes * place.behind
            continue
        value = int(state[place.word] - place.bias >> place.shift & place.mask) - place.offset
        if value > numbers.anchor and is_writing:
            state[place.word] += Word(table[value] - value) << place.shift
        elif value > numbers.anchor:
            for unseen in range(highest + 1, value):
                table[unseen] = 0
            table[value] = 1
            highest = max(highest, value)
    return highest


@kernel
def mark_saturated_gaps(work: Saturation, numbers: SaturatedClass, state: Words, is_above_gap: Ints) -> int:
    """Mark the upper end of each. Return the last entry that is valid."""
    highest = visit_numbers(numbers, state, is_above_gap, False)
    lower = numbers.anchor
    for value in range(numbers.anchor + 1, highest + 1):
        if is_above_gap[value] != 0:
            is_above_gap[value] = int(lower >= 0 and value - lower >= work.limit)
            lower = value
    return highest


@kernel
def choose_images(work: Saturation, numbers: SaturatedClass, state: Words, tables: Ints, last: int, choice: int) -> int:
    """Fill the first table, from the marks in the second up to ``last``. Return the number of choices."""
    choices = 1
    lower = numbers.anchor
    image = lower
    was_saturated = False
    for value in range(lower + 1, visit_numbers(numbers, state, tables, False) + 1):
        was_saturated = was_saturated or (value <= last and tables[work.room + value] != 0)
        if tables[value] == 0:
            continue
        gap = min(value - lower, work.limit)
        if lower < 0:
            gap = 1
        elif was_saturated:
            widths = work.limit - gap + 1
            rest = udiv(choice, widths)
            gap += choice - rest * widths
            choice = rest
            choices = min(choices * widths, work.fanout + 1)
        image += gap
        tables[value] = image
        lower = value
        was_saturated = False
    if image > numbers.highest:
        work.lacks_room[0] = 1
        return 0
    return choices


@inline
def has_same_numbers(work: Saturation, numbers: SaturatedClass, before: Words, after: Words) -> bool:
    difference = Word(0)
    for k in range(work.words):
        difference |= (before[k] ^ after[k]) & numbers.bits[k]
    return difference == 0


@export
def saturate_successors(work: Saturation, state: Words, out: int, labels: Halves, count: int, tables: Ints) -> int:
    """Return their new number, or -1 as for a model error. The labels keep their order."""
    width = 8 * work.words
    for address in range(work.first, work.end, SaturatedClass.bytes):
        numbers = SaturatedClass(address)
        last = mark_saturated_gaps(work, numbers, state, Ints(int(tables) + 4 * work.room))
        k = 0
        choice = 0
        while k < count:
            successor = Words(out + width * k)
            k += 1
            if has_same_numbers(work, numbers, state, successor):
                continue
            choices = choose_images(work, numbers, successor, tables, last, choice)
            if choices == 0:
                return -1
            choice = choice + 1 if choice + 1 < choices else 0
            if choice != 0:  # a copy gets the next choice
                work.has_choice[0] = 1
                if count == work.fanout:
                    work.has_too_many_choices[0] = 1
                    return -1
                for back in range(count - k + 1):
                    copy_words(out + width * (count - back - 1), out + width * (count - back), work.words)
                    labels[count - back] = labels[count - back - 1]
                count += 1
            visit_numbers(numbers, successor, tables, True)
    return count
