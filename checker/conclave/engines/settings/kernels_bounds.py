"""Bounds that are linear forms in the open parameters, and difference bound matrices (DBMs) of them, in dense time.

A table stores each bound once, and a DBM holds indices into it. Bounds are compared by their *values* at one setting:
2c for "<= c", and 2c - 1 for "< c". Only a sum that enters a DBM gets a form, so the number of parameters costs little.
``engines/zones/kernels_matrix.py`` has the notation.
"""

from __future__ import annotations

from conclave.semantics.native.kernels.fields import Struct
from conclave.semantics.native.kernels.kernel_language import Ints, Longs, Word, export, inline, kernel
from conclave.semantics.native.kernels.kernel_machine import folded_multiply

# The first bounds of every table.
ZERO = 0
BELOW_ZERO = 1
NO_BOUND = 2

INFINITY = 1 << 61
MAX_NUMBER = 1 << 57
"""No stored value or factor is larger, so a sum of eight neither wraps around nor counts as infinite."""
BOUND_BUCKETS = 1 << 16


class BoundTable(Struct):
    """The bounds of one search."""

    width: int  # of a form: its constant, and a factor for each parameter
    count: int
    capacity: int
    has_overflowed: int  # whether a number or the table has grown too large; all results are then void
    values: Longs
    forms: Longs
    slopes: Longs  # a hash of the factors, such that the slope of a sum is the sum of the slopes
    collisions: Ints  # by bound: the next of its bucket, or -1
    buckets: Ints


@inline
def form_at(table: BoundTable, bound: int) -> Longs:
    return Longs(int(table.forms) + 8 * table.width * bound)


@kernel
def intern_bound(table: BoundTable, value: int) -> int:
    """Return the bound with this value and the form that has been written behind the last one."""
    new = table.count
    form = form_at(table, new)
    slope = 0
    for k in range(1, table.width):
        slope = (slope + form[k]) * 0x1E3779B97F4A7C15
    bucket = int(folded_multiply(Word(slope + value), Word(0x9E3779B97F4A7C15))) & BOUND_BUCKETS - 1
    known = table.buckets[bucket]
    while known >= 0:
        difference = table.values[known] ^ value
        for k in range(table.width):
            difference |= form_at(table, known)[k] ^ form[k]
        if difference == 0:
            return known
        known = table.collisions[known]

    largest = max(value, -value)
    for k in range(table.width):
        largest = max(largest, max(form[k], -form[k]))
    if largest > MAX_NUMBER or new + 1 == table.capacity:
        table.has_overflowed = 1
        return ZERO
    table.values[new] = value
    table.slopes[new] = slope
    table.collisions[new] = table.buckets[bucket]
    table.buckets[bucket] = new
    table.count += 1
    return new


@export
def reset_bounds(table: BoundTable, forms: Longs, values: Longs, count: int, bounds: Ints) -> int:
    """Empty the table, and write the bound "<= form" for each of the forms to ``bounds``."""
    for bucket in range(BOUND_BUCKETS):
        table.buckets[bucket] = -1
    table.count = 0
    table.has_overflowed = 0
    intern_bound(table, 0)
    intern_bound(table, -1)
    table.values[NO_BOUND] = INFINITY
    table.count += 1
    for number in range(count):
        for k in range(table.width):
            form_at(table, table.count)[k] = forms[number * table.width + k]
        bounds[number] = intern_bound(table, 2 * values[number])
    return count


@inline
def value_sum(one: int, other: int) -> int:
    """Return the value of the sum of two bounds, which is strict if either is."""
    total = one + other + (one & other & 1)
    return INFINITY if total > 8 * MAX_NUMBER else total


@kernel
def combined_bound(table: BoundTable, one: int, factor: int, other: int, value: int) -> int:
    """Return the bound with the form ``one + factor * other`` and this value. The product must fit in 62 bits."""
    form = form_at(table, table.count)
    for k in range(table.width):
        form[k] = form_at(table, one)[k] + factor * form_at(table, other)[k]
    return intern_bound(table, value)


@kernel
def bound_sum(table: BoundTable, one: int, other: int) -> int:
    if one == ZERO or other == NO_BOUND:
        return other
    if other == ZERO or one == NO_BOUND:
        return one
    return combined_bound(table, one, 1, other, value_sum(table.values[one], table.values[other]))


@inline
def bound_multiple(table: BoundTable, factor: int, bound: int) -> int:
    """Return a multiple of a bound that is neither strict nor infinite."""
    return combined_bound(table, ZERO, factor, bound, factor * table.values[bound])


@inline
def tighter_bound(table: BoundTable, known: int, one: int, other: int) -> int:
    """Return min(known, one + other)."""
    if value_sum(table.values[one], table.values[other]) < table.values[known]:
        return bound_sum(table, one, other)
    return known


@kernel
def close_bounds(table: BoundTable, dbm: Ints, size: int) -> bool:
    """Make a DBM canonical by the Floyd-Warshall algorithm, and return whether it has any valuation."""
    for k in range(size):
        for i in range(size):
            for j in range(size):
                dbm[i * size + j] = tighter_bound(table, dbm[i * size + j], dbm[i * size + k], dbm[k * size + j])
            if table.values[dbm[i * size + i]] < 0:
                return False
    return True


@inline
def are_within(values: Longs, dbm: Ints, other: Ints, size: int) -> bool:
    """Return whether D[i,j] <= other[i,j] for all i, j."""
    k = 0
    while k < size * size and values[dbm[k]] <= values[other[k]]:
        k += 1
    return k == size * size


@kernel
def join_bounds(values: Longs, dbm: Ints, other: Ints, size: int) -> None:
    """Replace a DBM by its convex hull with another. Of equal bounds, the other's form stays."""
    for k in range(size * size):
        if values[other[k]] >= values[dbm[k]]:
            dbm[k] = other[k]


@kernel
def has_gap(values: Longs, dbm: Ints, other: Ints, size: int) -> bool:
    """Return whether some difference of clocks keeps two DBMs apart, so that they do not even touch."""
    for i in range(size):
        for j in range(size):
            if value_sum(values[dbm[i * size + j]], values[other[j * size + i]]) < -1:
                return True
    return False


@inline
def includes_beyond(values: Longs, dbm: Ints, other: Ints, size: int, i: int, j: int) -> bool:
    """Return whether ``other`` includes the part of the convex hull that violates the entry (i, j) of D."""
    beyond = -values[dbm[i * size + j]] - 1
    for row in range(size):
        through = value_sum(max(values[dbm[row * size + j]], values[other[row * size + j]]), beyond)
        for column in range(size):
            allowed = values[other[row * size + column]]
            if values[dbm[row * size + column]] > allowed:
                rest = max(values[dbm[i * size + column]], values[other[i * size + column]])
                if value_sum(through, rest) > allowed:
                    return False
    return True


@kernel
def is_union_convex(values: Longs, dbm: Ints, other: Ints, size: int) -> bool:
    """Return whether the convex hull of two canonical DBMs has no further valuation."""
    if has_gap(values, dbm, other, size):
        return False
    for i in range(size):
        for j in range(size):
            is_exceeded = values[other[i * size + j]] > values[dbm[i * size + j]]
            if is_exceeded and not includes_beyond(values, dbm, other, size, i, j):
                return False
    return True
