"""What arrives is what the system sent, as it sent it: also where it was doubled, overtaken or sent anew."""

from __future__ import annotations

import json
from typing import Any

import pytest

from conclave import conformance
from conclave.language.network import Order
from tests.systems.conformance.bully_system import Node, System, with_nodes


class Wire(System):
    """Messages are bytes, each with a number of its own."""

    def __init__(self, model: Any, send: Any) -> None:
        self.sent = 0
        self.on_wire: dict[bytes, tuple[int, int]] = {}
        self.last: dict[tuple[int, int], int] = {}
        self.is_fifo = model.order is Order.FIFO

        def write(source: int, target: int, kind: str) -> None:
            self.sent += 1
            line = json.dumps([self.sent, kind]).encode()
            self.on_wire[line] = source, target
            send(source, target, line, meaning=kind)

        super().__init__(model, write)

    def deliver(self, i: int, sender: int, message: Any) -> None:
        """Take a line off the wire."""
        assert self.on_wire[message] == (sender, i)
        number, kind = json.loads(message)
        assert not self.is_fifo or number >= self.last.get((sender, i), 0)
        self.last[sender, i] = number
        super().deliver(i, sender, kind)


@pytest.mark.parametrize(
    "faults",
    [{"losses": 1, "duplicates": 1}, {"crashes": 1, "restarts": 1, "order": "any"}, {"duplicates": "unlimited"}],
)
def test_messages_that_the_model_could_not_read(faults: dict[str, Any]) -> None:
    conformance("bully", Wire, n=2, runs=10, **faults)


def test_a_link_duplicates_the_next_message() -> None:
    run = [
        "notice(i=1)",
        "notice(i=0)",
        "on_message(i=1, sender=0, kind=ELECTION)",
        "duplicate(target=0, source=1, message=COORDINATOR)",  # the first of two, with an answer between them
        "on_message(i=0, sender=1, kind=COORDINATOR)",
        "lose(target=0, source=1, message=COORDINATOR)",
        "on_message(i=0, sender=1, kind=ANSWER)",
    ]
    conformance("bully", Wire, losses=1, duplicates=1, n=2, run=run)


class AnswersLast(Node):
    """A node has its own election first."""

    def on_message(self, sender: int, kind: str) -> None:
        if kind == "ELECTION" and self.phase == "IDLE":
            self.hold_election()
            self.send(self.i, sender, "ANSWER")
        else:
            super().on_message(sender, kind)


def test_message_order_matters_on_fifo_links() -> None:
    conformance("bully", with_nodes(AnswersLast), n=2, order="any")
    with pytest.raises(AssertionError, match="sends 'COORDINATOR' from 1 to 0; the model sends ANSWER and COORDINATOR"):
        conformance("bully", with_nodes(AnswersLast), n=2)


class Late(System):
    """Something is said while somebody only looks."""

    def view(self, i: int) -> dict[str, Any]:
        if self.nodes[i].leader == 1 and i == 0:
            self.send(0, 1, "ELECTION")
        return super().view(i)


def test_messages_sent_outside_of_a_step() -> None:
    with pytest.raises(AssertionError, match="the system sends 'ELECTION' from 0 to 1; the model sends nothing"):
        conformance("bully", Late, n=2)


class Belated(System):
    """Sends only when it is asked how it looks, after a step has returned."""

    def __init__(self, model: Any, send: Any) -> None:
        self.unsent: list[tuple[Any, ...]] = []
        self.really_send = send
        super().__init__(model, lambda *message: self.unsent.append(message))

    def view(self, i: int) -> Any:
        """What the node has."""
        while self.unsent:
            self.really_send(*self.unsent.pop(0))
        return super().view(i)


def test_a_late_message_is_reported_once() -> None:
    with pytest.raises(AssertionError, match="too late, after the call had returned") as failure:
        conformance("bully", Belated, n=2, runs=10)
    assert "the system does not" not in str(failure.value)
    assert "the model sends nothing" not in str(failure.value)
