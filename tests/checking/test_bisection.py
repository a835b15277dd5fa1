"""The choice of samples, on verdicts that are plain functions of the value."""

from collections.abc import Callable
from itertools import pairwise
from random import Random

import pytest

from conclave.checking.settings.bisection import Bisection, Mark


def visited(start: int, end: int, mark_at: Callable[[int], Mark], guesses: list[int]) -> dict[int, Mark]:
    walk = Bisection(start, end, [guesses], lambda value: mark_at(value) is not Mark.REJECTED).walk(mark_at)
    assert walk.wanted is None
    assert all(min(start, end) <= value <= max(start, end) for value in walk.marks)
    return {value: walk.marks[value] for value in walk.up_to_border}


def bands(start: int, *changes: tuple[int, Mark]) -> Callable[[int], Mark]:
    """Each mark begins at its distance from the start."""
    return lambda value: next((mark for at, mark in reversed(changes) if abs(value - start) >= at), Mark.SAME)


@pytest.mark.parametrize("between", [Mark.OTHER, Mark.UNDECIDED, Mark.REJECTED])
@pytest.mark.parametrize("end", [0, 40_000])
def test_each_change_is_narrowed_down_whatever_the_guesses(between: Mark, end: int) -> None:
    random = Random(0)
    for _ in range(200):
        first, second = sorted(random.sample(range(1, 15_000), 2))
        guesses = sorted(random.sample(range(40_000), random.randrange(9)))
        marks = visited(15_000, end, bands(15_000, (first, between), (second, Mark.OTHER)), guesses)
        near, far = ([abs(value - 15_000) for value in side] for side in zip(*changes_in(marks), strict=True))
        assert (near[0], far[0]) == (first - 1, first)
        if between is not Mark.OTHER:
            assert near[1] < second <= far[1] <= near[1] + (30 if between is Mark.UNDECIDED else 1)


def changes_in(marks: dict[int, Mark]) -> list[tuple[int, int]]:
    return [(near, far) for near, far in pairwise(marks) if marks[near] is not marks[far]]


def test_the_other_verdict_is_found_between_undecided_and_rejected_values() -> None:
    mark_at = bands(2000, (2702, Mark.UNDECIDED), (2705, Mark.OTHER), (7801, Mark.REJECTED))
    marks = visited(2000, 42_000, mark_at, [4702, 25_000])
    assert [*marks.items()][-3:] == [(4701, Mark.SAME), (4702, Mark.UNDECIDED), (4706, Mark.OTHER)]


def test_any_verdicts_end_the_walk() -> None:
    random = Random(0)
    for _ in range(300):
        table = [random.choice([*Mark]) for _ in range(60)]
        table[30] = Mark.SAME
        for end in (0, 59):
            assert all(table[value] is mark for value, mark in visited(30, end, table.__getitem__, [7, 45]).items())


def test_a_border_before_the_rejected_values_is_found_with_few_checks() -> None:
    checked = []
    mark_at = bands(15_000, (3001, Mark.OTHER), (5000, Mark.REJECTED))

    def check(value: int) -> Mark:
        checked.append(value)
        return mark_at(value)

    walk = Bisection(15_000, 3750, [[8000, 10_000, 12_000]], lambda value: value > 10_000).walk(check)
    assert walk.up_to_border[-2:] == [12_000, 11_999]
    assert len(checked) <= 3


def test_nothing_is_tried_beyond_a_check_that_lacks_time() -> None:
    marks = visited(10, 1000, bands(10, (5, Mark.TOO_LARGE)), [20, 40, 80])
    assert marks == {10: Mark.SAME, 20: Mark.TOO_LARGE}
