"""The terminal's diagram shows the message that a stalled link holds back."""

from typing import Literal

import pytest
from rich.cells import cell_len

from conclave import Election, Map, Network, receive, rule, timeout, when
from conclave.command.reports.sequence.text import diagram_text
from tests.command.reports.examples import run


class Asking(Election):
    leads = Map(Election.Node, bool)
    asked = Map(Election.Node, bool)
    net = Network(Election.Node, carries=Literal["ASK", "AGAIN"], capacity=2)

    @rule(i=Election.Node)
    def ask(self, i):
        when(not self.asked[i])
        self.asked[i] = True
        for j in self.Node:
            if j != i:
                self.net.send(i, j, "ASK")
                self.net.send(i, j, "AGAIN")

    @receive(net)
    def hear(self, i, sender, message):
        pass

    @timeout(i=Election.Node, after=100)
    def win(self, i):
        when(self.asked[i])
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]


def stall(source: int, target: int, arrived: int = 0) -> list[str]:
    """A link stalls only if it alone keeps time from passing, so the third node gets its messages first."""
    receipts = [f"hear(i={3 - source - target}"] * 2 + [f"hear(i={target}"] * arrived
    return [f"ask(i={source})", *receipts, "tick", f"slow_link(source={source}, target={target})"]


def delayed_lines(steps: list[str], width: int = 120) -> list[str]:
    lines = diagram_text(run(Asking(n=3, latency=50), *steps), width).splitlines()
    assert max(map(cell_len, lines)) <= width
    return [line for line in lines if "is delayed" in line]


@pytest.mark.parametrize("width", [60, 80, 120])
def test_the_oldest_message_of_the_stalled_link_is_drawn_once(width: int) -> None:
    (line,) = delayed_lines(stall(0, 1), width)
    assert "(1) ASK is delayed" in line


def test_the_arrow_points_to_the_target_and_is_no_loss() -> None:
    (rightward,) = delayed_lines(stall(1, 2))
    (leftward,) = delayed_lines(stall(1, 0))
    assert rightward.index("├") < rightward.index("▷") and leftward.index("◁") < leftward.index("┤")
    assert "✗" not in rightward + leftward


def test_a_message_that_arrives_is_drawn_only_there() -> None:
    (line,) = delayed_lines(stall(0, 2, arrived=1))
    assert "(1) AGAIN is delayed" in line
    assert not delayed_lines([*stall(0, 2), "tick", "hear(i=2"])
