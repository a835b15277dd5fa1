"""A run that ends badly refutes liveness, also if the state graph is out of reach."""

import pytest

from conclave import Election, Network, Param, Range, Var, check, fault, receive, rule, timeout, when
from conclave.semantics.results.verdict import Outcome


class Flooding(Election):
    """Node 0 leads, and fills a link. If it resigns before that, the run ends, unless it ``returns``."""

    n = Param(2)
    returns = Param(False)
    leads = Var(bool, initial=True)
    net = Network(Election.Node, carries=bool)

    @rule
    def beat(self):
        when(self.leads)
        self.net.send(0, 1, True)

    @receive(net)
    def on_beat(self, i, sender, message):
        pass

    @fault
    def resign(self):
        when(self.leads)
        self.leads = False

    @rule
    def come_back(self):
        when(self.returns and not self.leads)
        self.leads = True

    def is_leader(self, i):
        return i == 0 and self.leads

    def leader_of(self, i):
        return 0

    def is_rightful(self, i):
        return self.net.count(0, 1) == 0  # a violation that is no end of a run


@pytest.mark.parametrize(("returns", "outcome"), [(False, Outcome.VIOLATED), (True, Outcome.UNKNOWN)])
def test_only_a_run_that_may_end_refutes_recovery(returns, outcome):
    run = check(Flooding, engine="explorer", returns=returns, bounded=True)  # no random runs look for loops
    assert "validity" in run.violated
    assert run.verdict("recovery").outcome is outcome
    assert run.verdict("termination").outcome is not Outcome.VIOLATED


class Quits(Election):
    """The leader gives up after two timeouts while its message is in transit."""

    n = Param(1)
    missed = Var(Range(3))
    waits = Var(bool)

    @timeout(i=Election.Node)
    def ask(self, i):
        when(self.missed < 2)
        self.missed += self.waits
        self.waits = True

    @rule
    def answer(self):
        when(self.waits)
        self.waits = False

    def is_leader(self, i):
        return self.missed < 2

    def leader_of(self, i):
        return 0


def test_a_run_with_more_early_timeouts_refutes_a_tick_for_one(monkeypatch):
    monkeypatch.setattr("conclave.base.budgets.EARLY_TIMEOUTS_GRAPH_STATES", 0)
    assert check(Quits, early_timeouts=1).holds
    assert {"agreement", "recovery"} <= check(Quits).violated.keys()
