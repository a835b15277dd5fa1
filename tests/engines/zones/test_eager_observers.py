"""Three nodes act in one instant, in any order. Eager steps keep one order, so they prove nothing that sees another."""

import pytest

from conclave import Election, Map, Network, Param, invariant, receive, timeout, when
from tests.engines.zones.eager_searches import Searches

pytestmark = [pytest.mark.soundness, pytest.mark.filterwarnings("ignore::conclave.errors.ConclaveWarning")]


class Observed(Election):
    """Each property fails if the node ``last`` acts after both others."""

    n = Param(3)
    last = Param(0)
    slow_links = Param(0)
    has_acted = Map(Election.Node, bool)
    has_greeted = Map(Election.Node, bool)
    has_heard = Map(Election.Node, bool)
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=10)
    def greet(self, i):
        when(not self.has_greeted[i])
        self.has_greeted[i] = True
        self.net.send(i, (i + 1) % self.n, None)

    @receive(net)
    def on_greeting(self, i, sender, message):
        self.has_heard[i] = True

    def is_leader(self, i):
        return i == 0

    def is_in_order(self):
        return any(self.has_acted[i] == (i == self.last) for i in self.Node)

    def is_rightful(self, i):
        return self.is_in_order()

    @invariant
    def order(self):
        return self.is_in_order()

    @invariant
    def assertion(self):
        assert self.is_in_order()
        return True


class ByTimeout(Observed):
    @timeout(i=Election.Node, after=100)
    def act(self, i):
        when(not self.has_acted[i])
        self.has_acted[i] = True


class ByDelivery(Observed):
    @receive(Observed.net)
    def on_greeting(self, i, sender, message):
        self.has_acted[i] = True


@pytest.mark.parametrize("last", [0, 2])
@pytest.mark.parametrize("name", ["order", "assertion", "validity"])
@pytest.mark.parametrize("model", [ByTimeout, ByDelivery])
def test_a_property_that_sees_the_order_is_not_proved(model, name, last):
    eager = Searches(model(last=last), [name, "uniqueness"]).eager()
    assert eager.search.fields.eager_zones
    assert name not in {name for name, verdict in eager.verdicts.items() if verdict.is_proof}
