"""Who takes part in a run, what each is called, and whose a step is."""

from __future__ import annotations

from enum import Enum, IntEnum

import pytest

from conclave import Bool, Map, Model, Network, Range, fault, receive, rule
from conclave.semantics.interpreter.parties import parties
from conclave.semantics.traces.trace_text import node_name, short_node_name


class Side(Enum):
    LEFT = 0
    RIGHT = 1


class Other(Enum):
    LEFT = 0
    MIDDLE = 1


class Color(IntEnum):
    RED = 0


class LockServer(Model):
    """Two clients that are nodes, and a server that is none."""

    Node = Range(2)
    LockServer = Range(-1, 2)
    net = Network(LockServer, carries=Bool)
    busy = Map(Range(2), Bool)

    @rule(i=Node)
    def ask(self, i: int) -> None:
        self.net.send(i, -1, True)

    @receive(net)
    def on_ask(self, i: int, sender: int, message: bool) -> None:
        self.net.send(i, sender, message)

    @rule(s=LockServer)
    def serve(self, s: int) -> None:
        self.busy[0] = False

    @fault(i=Node)
    def forget(self, i: int) -> None:
        self.busy[i] = False

    @rule(slot=Range(2))
    def free(self, slot: int) -> None:
        self.busy[slot] = False


class Unnamed(Model):
    """The ends of its network have no name of their own, and no model says who is a node."""

    net = Network(Range(2), carries=Bool)


class Apart(Model):
    """Members of two enums, one of which has the same name, beside numbers that Python takes for the same."""

    Node = Range(1)
    one = Network(Side, carries=Bool)
    two = Network(Other, carries=Bool)
    three = Network(Color, carries=Bool)
    four = Network(Range(2), carries=Bool)


class Mistaken(Model):
    """``Node`` is no type here."""

    Node = 3
    x = Map(Bool, Bool)


class Countless(Model):
    """More nodes than anybody could look at."""

    Node = Range(10**9)
    x = Map(Bool, Bool)


class TwoKinds(Model):
    """The same numbers under two names."""

    Client = Range(3)
    Server = Range(2)
    one = Network(Client, carries=Bool)
    two = Network(Server, carries=Bool)


@pytest.mark.parametrize(
    ("model", "names"),
    [
        (LockServer(), ["node 0", "node 1", "lock server -1"]),
        (Unnamed(), ["node 0", "node 1"]),
        (Apart(), ["node 0", "side LEFT", "RIGHT", "other LEFT", "MIDDLE", "RED", "party 1"]),
        (TwoKinds(), ["client / server 0", "client / server 1", "client 2"]),
        (Mistaken(), []),
        (Countless(), []),
    ],
)
def test_every_party_has_a_name(model: Model, names: list[str]) -> None:
    assert [node_name(model, party) for party in parties(model)] == names


def test_short_names() -> None:
    model = Apart()
    assert [short_node_name(model, party) for party in parties(model)] == [
        "0", "side LEFT", "RIGHT", "other LEFT", "MIDDLE", "RED", "1",
    ]  # fmt: skip


def test_the_actor_of_a_step() -> None:
    """A rule over the type of the nodes or of a network's ends; not one over numbers that happen to be the same."""
    model = LockServer()
    found = {rule.name: rule.actor is not None for rule in model.rules}
    assert found == {"ask": True, "on_ask": True, "serve": True, "forget": True, "free": False}
