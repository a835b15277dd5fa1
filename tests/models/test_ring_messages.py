"""Message bounds of elections on a ring: those of the suites, and those in the documentation."""

from __future__ import annotations

from collections.abc import Callable
from itertools import permutations
from pathlib import Path

import pytest

from conclave.regression.suites.suite import find_suite, read_suite
from tests.models import ring_messages as count

PAGE = Path(__file__).parents[2] / "docs" / "quantities.md"
COLUMNS: list[Callable[[int], int]] = [
    count.chang_roberts,
    lambda n: count.dolev_klawe_rodeh(count.slowest(n)),
    lambda n: count.franklin(count.slowest(n)),
    count.hirschberg_sinclair,
]


def over_all_orders(messages: Callable[[tuple[int, ...]], int]) -> Callable[[int], int]:
    return lambda n: max(messages((n, *rest)) for rest in permutations(range(1, n)))


@pytest.mark.parametrize(
    ("suite", "name", "most"),
    [
        ("franklin", "every order of {}", over_all_orders(count.franklin)),
        ("peterson", "Peterson: every order of {}", over_all_orders(count.peterson)),
        ("peterson", "Dolev, Klawe and Rodeh: every order of {}", over_all_orders(count.dolev_klawe_rodeh)),
        ("hirschberg-sinclair", "every order of {}", count.hirschberg_sinclair),
    ],
)
def test_suites_expect_as_many_as_are_counted_without_conclave(
    suite: str, name: str, most: Callable[[int], int]
) -> None:
    expected = {one.name: one.bounds for one in read_suite(find_suite(suite)).configurations if one.bounds}
    sizes = [n for n in (3, 4, 5) if name.format(n) in expected]
    assert sizes[:2] == [3, 4]
    for n in sizes:
        assert expected[name.format(n)]["all messages"][1] == most(n)


@pytest.mark.parametrize("n", [2, 3, 5, 8])
def test_no_order_is_slower(n: int) -> None:
    assert count.phases(count.slowest(n)) == over_all_orders(count.phases)(n) == n.bit_length() - 1


def test_from_how_many_nodes_on_the_others_take_fewer() -> None:
    first = [max(n for n in range(3, 200) if other(n) >= count.chang_roberts(n)) + 1 for other in COLUMNS[1:]]
    assert first == [18, 20, 56]
    text = " ".join(PAGE.read_text().split())
    assert "Franklin's worst case is smaller only from 20 nodes on" in text
