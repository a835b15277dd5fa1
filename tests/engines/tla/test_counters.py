"""The module normalizes counters as the interpreter does, and spares TLC the places of a link that are empty."""

import re
from dataclasses import dataclass

import pytest

from conclave import ANY, FIFO, Counter, Crashes, Map, Model, Network, Optional, Param, Var, receive, rule, when
from conclave.command.export import checked_export
from conclave.errors import UsageError
from tests.engines.tla.tlc import confirmed, needs_tlc
from tests.semantics.compiler.counter_bags import Logs

pytestmark = pytest.mark.filterwarnings("ignore::conclave.errors.ConclaveWarning")

Term = Counter(spread=2)
Ticket = Counter(spread=1)


@dataclass(frozen=True)
class Claim:
    term: Term


@dataclass(frozen=True)
class Greeting:
    is_warm: bool


class Gossip(Crashes):
    """Two kinds of counters, in each kind of value. Those of a node that has crashed do not count."""

    order = Param(FIFO, "of the links")
    room = Param(1, "of a link")
    term = Map(Crashes.Node, Term)
    heard = Var(Optional(Term))
    tickets = Var(tuple[Ticket, Ticket])
    net = Network(Crashes.Node, carries=Claim | Greeting, order=order, capacity=room)

    @rule(i=Crashes.Node, is_claim=bool)
    def speak(self, i, is_claim):
        when(self.net.count(i, 1 - i) < (2 if self.order == ANY and i == 0 else 1))
        self.term[i] += 1
        self.net.send(i, 1 - i, Claim(self.term[i]) if is_claim else Greeting(True))

    @receive(net)
    def listen(self, i, sender, message):
        self.heard = message.term if isinstance(message, Claim) else None

    @rule
    def draw(self):
        first, second = self.tickets
        self.tickets = (second, first + 1)


class Alone(Model):
    """The only counter is the lowest, and so always 0."""

    term = Var(Term)
    is_odd = Var(bool)

    @rule
    def advance(self):
        self.term += 1
        self.is_odd = not self.is_odd


@needs_tlc
@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize(
    "model", [Gossip(n=2, crashes=1), Gossip(n=2, crashes=1, order=ANY, room=2), Alone()], ids=["fifo", "bag", "alone"]
)
def test_tlc_counts_our_states(tmp_path, model):
    result, exported = confirmed(model, tmp_path, ["no model error"])
    assert exported.configurations[0].states == result.figures.states > 1


def test_a_longer_link_makes_no_longer_module():
    exports = (checked_export(Gossip(n=2, room=room), "model", ["no model error"], None)[1] for room in (2, 4))
    short, long = (re.sub(r"\d+", "", one.text) for one in exports)
    assert short == long


def test_a_bag_that_a_crash_would_reorder_is_refused():
    with pytest.raises(UsageError, match="a crash changes the order of a bag in log"):
        checked_export(Logs(n=2, crashes=1), "model", ["no model error"], None)
    assert checked_export(Logs(n=2), "model", ["no model error"], None)[1].text
