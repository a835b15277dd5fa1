"""Only real runs put a property to the test, and all real runs within the scope of its proof do."""

import pytest

from conclave import Election, Network, Param, Range, Var, atom, leads_to, receive, temporal, timeout, when
from tests.witnesses.marks import marks

pytestmark = pytest.mark.soundness


@pytest.fixture(autouse=True)
def folding(monkeypatch):
    """Links are folded only with work for widening. Each test demands its limits, so the amount does not matter."""
    monkeypatch.setenv("CONCLAVE_WIDENING_SECONDS", "1")


class Pings(Election):
    """Node 0 sends a ping every 100, ``pings`` times in all. A folded link may deliver more of them."""

    n = Param(2)
    latency = Param(10)
    slow_links = Param(1)
    pings = Param(3)
    sent = Var(Range(8))
    received = Var(Range(8))
    net = Network(Election.Node, carries=bool)

    @timeout(i=Election.Node, after=100)
    def ping(self, i):
        when(i == 0 and self.sent < self.pings)
        self.sent += 1
        self.net.send(0, 1, True)

    @receive(net)
    def count(self, i, sender, message):
        self.received = min(self.received + 1, 7)

    def is_leader(self, i):
        return i == 0 and self.received > 0

    @temporal
    def survives_surplus(self):
        return leads_to(atom(lambda m: m.received > m.sent, "surplus"), atom(lambda m: m.received > 0, "heard"))

    @temporal
    def survives_backlog(self):
        return leads_to(atom(lambda m: m.sent - m.received > 4, "backlog"), atom(lambda m: m.received > 0, "heard"))


def test_folded_links_hide_no_vacuity():
    assert marks(Pings, "survives surplus", wider=2) == "○"


@pytest.mark.parametrize("drift_rate", [0, "1%"])
def test_a_longer_stall_puts_a_proof_for_any_stall_to_the_test(drift_rate):
    """Five pings wait only in a stall of about 400, which is longer than the first that is searched."""
    assert marks(Pings, "survives backlog", pings=5, wider=4, drift_rate=drift_rate) == "✓"
