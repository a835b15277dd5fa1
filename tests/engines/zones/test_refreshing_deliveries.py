"""Each condition of refreshing deliveries has a model whose violation is lost without it.

At time 10, node 0 pings node 2, and sends it a message on another link, which may arrive first.
"""

import pytest

from conclave import Election, Map, Network, Param, check, receive, restart_timer, timeout, when
from tests.engines.zones.eager_searches import Searches

pytestmark = [pytest.mark.soundness, pytest.mark.filterwarnings("ignore::conclave.errors.ConclaveWarning")]

Node = Election.Node


class Watched(Election):
    """Node 0 leads. So does node 2 if its timer expires after the message and before ``end``."""

    n = Param(3)
    slow_links = Param(0)
    patience = 15
    end = 20

    has_started = Map(Node, bool)
    has_heard = Map(Node, bool)
    is_over = Map(Node, bool)
    leads = Map(Node, bool, initial=[True, False, False])
    pings = Network(Node, carries=None)
    net = Network(Node, carries=None)

    @timeout(i=Node, after=10)
    def start(self, i):
        when(i == 0 and not self.has_started[i])
        self.has_started[i] = True
        self.pings.send(i, 2, None)
        self.net.send(i, 2, None)

    @timeout(i=Node, after=lambda m, i: m.patience)
    def suspect(self, i):
        when(i == 2 and not self.is_over[i])
        self.is_over[i] = True
        self.leads[i] = self.has_heard[i]

    @timeout(i=Node, after=lambda m, i: m.end)
    def finish(self, i):
        when(not self.is_over[i])
        self.is_over[i] = True

    @receive(pings)
    def on_ping(self, i, sender, message):
        self.pinged(i)

    @receive(net)
    def on_message(self, i, sender, message):
        self.has_heard[i] = True

    def pinged(self, i):
        restart_timer(self.suspect, i)

    def is_leader(self, i):
        return self.leads[i]


class ExpiresNow(Watched):
    patience = 10
    end = 15


class GetsAnEffect(Watched):
    def pinged(self, i):
        restart_timer(self.suspect, i)
        self.leads[i] = self.leads[i] or self.has_heard[i]


class RestartsInOneRole(Watched):
    def pinged(self, i):
        if not self.has_heard[i]:
            restart_timer(self.suspect, i)


class RivalHandlers(Watched):
    @receive(Watched.pings)
    def overlook(self, i, sender, message):
        pass


class ReadsItsDuration(Watched):
    @timeout(i=Node, after=lambda m, i: 5 if m.has_heard[i] else 15)
    def suspect(self, i):
        when(i == 2 and not self.leads[i] and not self.is_over[i])
        self.leads[i] = True


WITNESSES = [ExpiresNow, GetsAnEffect, RestartsInOneRole, RivalHandlers, ReadsItsDuration]


@pytest.mark.parametrize("model", WITNESSES)
def test_no_false_property_is_proved(model):
    eager = Searches(model(), ["uniqueness"]).eager(only_refreshes=True)
    assert eager is None or eager.verdicts.get("uniqueness") is None or eager.verdicts["uniqueness"].sign == "✗"


@pytest.mark.middle
@pytest.mark.parametrize("model", WITNESSES)
def test_single_ticks_refute_it(model):
    assert check(model, properties="uniqueness", engine="explorer", resolution=1).verdict("uniqueness").sign == "✗"


def test_a_ping_is_taken_in_one_order():
    searches = Searches(Watched(), ["uniqueness"])
    eager = searches.eager(only_refreshes=True)
    assert eager.verdicts["uniqueness"].is_proof
    assert eager.search.fields.stored < searches.exact().search.fields.stored
