"""Echo waves: messages by hand, and shapes of networks."""

from __future__ import annotations

from typing import Any

import pytest

from conclave import ANY
from conclave.base.errors import UsageError
from conclave.language.partitions import Topology
from conclave.models.echo import Echo
from tests.models.messages import fewest_and_most
from tests.models.verdicts import refuted, run_of
from tests.random_cases import large

LINE = (0, 1, 1, 2)
TRIANGLE = (0, 1, 1, 2, 2, 0)


@pytest.mark.parametrize("edges", [LINE, large(TRIANGLE)])
def test_one_wave_and_the_news_take_two_messages_an_edge_each(edges: tuple[int, ...]) -> None:
    """Every other wave takes two more at most."""
    number = len(edges) // 2
    fewest, most = fewest_and_most(Echo(n=3, edges=edges, identities=(1, 2, 3)))
    assert fewest == 4 * number
    assert fewest < most <= 4 * number + 2 * number * 2


def test_the_most_on_a_line_of_two() -> None:
    """Both stand: the smaller wave takes one message, the larger one two, and the news two."""
    assert fewest_and_most(Echo(n=2, edges=(0, 1))) == (4, 5)


@pytest.mark.middle
def test_every_network_of_three_nodes() -> None:
    """A triangle, which is the ring, or one of three lines."""

    def states(**given: Any) -> int:
        figures = run_of(Echo(n=3, **given), "uniqueness").figures
        assert figures is not None
        return figures.states

    assert states() == states(edges=TRIANGLE)
    assert states(links=Topology.ANY) == states() + 3 * states(edges=LINE)


@pytest.mark.parametrize(
    "given",
    [
        {"n": 1},
        {"n": 3, "edges": LINE, "order": ANY},
        {"n": 4, "edges": (0, 1, 1, 2, 2, 0, 2, 3), "identities": (2, 3, 1, 4)},
    ],
)
def test_all_holds_in_any_shape(given: dict[str, Any]) -> None:
    assert not refuted(Echo(**given))


@pytest.mark.parametrize(
    ("edges", "words"),
    [
        ((0, 1, 2), "pairs of different nodes"),
        ((0, 3), "from 0 to 2"),
        ((1, 1), "pairs of different nodes"),
        ((0, 1), "no way leads from node 0 to all others"),
    ],
)
def test_edges_that_make_no_network(edges: tuple[int, ...], words: str) -> None:
    with pytest.raises(UsageError, match=words):
        Echo(n=3, edges=edges)
