"""Difference bound matrices over whole ticks. Entry (i, j) is the most by which clock i exceeds clock j.

Clock 0 is always 0. Each matrix is closed: no bound follows from others that is tighter than its entry. A clock without
a deadline has no lower bounds, since a lower value allows no further step.
"""

from __future__ import annotations

from conclave.semantics.native.kernels.fields import Struct
from conclave.semantics.native.kernels.kernel_language import LANES, Bytes, Ints, Lanes, Longs, Word, inline, kernel
from conclave.semantics.native.kernels.kernel_machine import (
    add_lanes,
    equal_lanes,
    higher_lanes,
    load_lanes,
    max_lanes,
    min_lanes,
    store_lanes,
)

UNBOUNDED = (1 << 31) - 1
MAX_CLOCKS = 128


class Location(Struct):
    """A state without its times."""

    clocks: int  # their number, with clock 0
    shortest: Ints  # by clock: the highest lower bound of any guard
    longest: Ints  # by clock: its deadline
    first: Bytes  # by slot: its first clock
    binds: Bytes  # by clock
    is_urgent: int  # whether no time can pass
    number: int
    state: int
    violated: Word  # the predicates that are false
    collision: int  # the next location of its hash bucket
    symmetries: int  # the number of renamings that leave it unchanged, without the identity
    renamed: int  # for each of these, the origin of each clock
    fanout: int  # -1 until it is expanded
    labels: Ints
    edges: Longs  # by successor, without and with symmetry; 0 until a zone takes it
    enabled: Word  # the fairness groups of its steps


@inline
def entries(matrix: Ints, first: int, count: int) -> Lanes:
    return load_lanes(int(matrix) + 4 * first, count)


@inline
def copy_matrix(source: Ints, target: Ints, size: int) -> None:
    for k in range(0, size * size, LANES):
        store_lanes(int(target) + 4 * k, size * size - k, entries(source, k, size * size - k))


@inline
def is_within(matrix: Ints, other: Ints, size: int) -> bool:
    for k in range(0, size * size, LANES):
        if higher_lanes(entries(matrix, k, size * size - k), entries(other, k, size * size - k)) != 0:
            return False
    return True


@kernel
def tighten(matrix: Ints, size: int, i: int, j: int, bound: int) -> None:
    for column in range(0, size, LANES):
        rest = entries(matrix, j * size + column, size - column)
        for row in range(size):
            through = matrix[row * size + i] + bound
            if matrix[row * size + i] != UNBOUNDED and through < UNBOUNDED:
                first = row * size + column
                known = entries(matrix, first, size - column)
                implied = add_lanes(rest, equal_lanes(through))
                # A store would stall the loads that follow it, and most rows stay as they are.
                if higher_lanes(known, implied) & (1 << min(size - column, LANES)) - 1 != 0:
                    store_lanes(int(matrix) + 4 * first, size - column, min_lanes(known, implied))


@inline
def constrain(matrix: Ints, size: int, i: int, j: int, bound: int) -> bool:
    """Let clock i exceed clock j by at most ``bound``. Return False if nothing is left."""
    if bound >= matrix[i * size + j]:
        return True
    if matrix[j * size + i] + bound < 0:
        return False
    tighten(matrix, size, i, j, bound)
    return True


@kernel
def close_matrix(matrix: Ints, size: int) -> bool:
    """Tighten each entry as far as the others imply. Return False if they contradict each other."""
    for k in range(size):
        if matrix[k * size + k] < 0:
            return False
        tighten(matrix, size, k, k, 0)
    return True


@kernel
def intersect(matrix: Ints, other: Ints, size: int) -> bool:
    for i in range(size):
        for j in range(size):
            if not constrain(matrix, size, i, j, other[i * size + j]):
                return False
    return True


@kernel
def gather_clocks(source: Ints, source_size: int, origins: Bytes, target: Ints, size: int) -> None:
    """Give each clock the value of its origin. One that begins has the origin 0."""
    for i in range(size):
        row = origins[i] * source_size
        for j in range(size):
            target[i * size + j] = source[row + origins[j]]


@kernel
def let_time_pass(matrix: Ints, location: Location) -> None:
    size = location.clocks
    longest = location.longest
    for i in range(1, size):
        if location.is_urgent == 0:
            latest = UNBOUNDED
            for j in range(1, size):
                if longest[j] != UNBOUNDED:
                    latest = min(latest, matrix[i * size + j] + longest[j])
            matrix[i * size] = latest
        if longest[i] == UNBOUNDED:
            for j in range(size):
                if longest[j] != UNBOUNDED:
                    matrix[i * size + j] = min(matrix[i * size + j], location.shortest[i] + matrix[j])
                matrix[j * size + i] = UNBOUNDED
            matrix[i * size + i] = 0


@inline
def relevant_bounds(matrix: Ints, location: Location, i: int, j: int) -> Lanes:
    """Return row i from column j on, without what lies beyond the ``shortest`` of clock i."""
    size = location.clocks
    enough = add_lanes(entries(matrix, j, size - j), equal_lanes(location.shortest[i]))
    return min_lanes(entries(matrix, i * size + j, size - j), enough)


@inline
def is_simulated(small: Ints, large: Ints, location: Location) -> bool:
    """Return whether ``large`` has, for each valuation of ``small``, one that allows the same steps at the same times.

    A clock that has reached its ``shortest`` may be younger in it. This is the LU simulation of Behrmann et al., with
    the test of Herbreteau, Srivathsan and Walukiewicz.
    """
    size = location.clocks
    for i in range(size):
        if i == 0 or location.shortest[i] > 0:
            for j in range(0, size, LANES):
                if higher_lanes(relevant_bounds(small, location, i, j), entries(large, i * size + j, size - j)) != 0:
                    return False
    return True


@inline
def summary_of(matrix: Ints, location: Location) -> Lanes:
    """Add up the relevant bounds of each column. No sum of a zone exceeds that of a zone that simulates it."""
    sums = equal_lanes(0)
    for i in range(location.clocks):
        if i == 0 or location.shortest[i] > 0:
            for j in range(0, location.clocks, LANES):
                sums = add_lanes(relevant_bounds(matrix, location, i, j), sums)
    return sums


@inline
def hull_row(matrix: Ints, other: Ints, size: int, i: int, j: int) -> Lanes:
    return max_lanes(entries(matrix, i * size + j, size - j), entries(other, i * size + j, size - j))


@inline
def row_beyond(matrix: Ints, other: Ints, size: int, i: int, j: int, row: int, column: int) -> Lanes:
    """Return a row of that part of the convex hull which exceeds the bound (i, j) of ``matrix``."""
    whole = hull_row(matrix, other, size, row, column)
    to_j = max(matrix[row * size + j], other[row * size + j])
    through = to_j - matrix[i * size + j] - 1
    if to_j == UNBOUNDED or through >= UNBOUNDED:
        return whole
    return min_lanes(whole, add_lanes(hull_row(matrix, other, size, i, column), equal_lanes(through)))


@inline
def simulates_beyond(matrix: Ints, other: Ints, location: Location, i: int, j: int) -> bool:
    """Like ``is_simulated`` for such a part and ``other``. Most fail in their first rows, so it is never stored."""
    size = location.clocks
    for column in range(0, size, LANES):
        first_row = row_beyond(matrix, other, size, i, j, 0, column)
        for row in range(size):
            enough = add_lanes(first_row, equal_lanes(location.shortest[row]))
            relevant = min_lanes(row_beyond(matrix, other, size, i, j, row, column), enough)
            if higher_lanes(relevant, entries(other, row * size + column, size - column)) != 0:
                return False
    return True


@kernel
def absorb_zone(matrix: Ints, other: Ints, location: Location) -> bool:
    """Widen ``matrix`` to the convex hull of both, if ``other`` simulates all that this adds."""
    size = location.clocks
    for i in range(size):
        for j in range(size):
            bound = matrix[i * size + j]
            has_gap = bound + other[j * size + i] < -1
            if other[i * size + j] > bound and (has_gap or not simulates_beyond(matrix, other, location, i, j)):
                return False

    for k in range(0, size * size, LANES):
        count = size * size - k
        store_lanes(int(matrix) + 4 * k, count, max_lanes(entries(matrix, k, count), entries(other, k, count)))
    return True
