"""With numbers that ticks cannot search, the verdicts and figures are those of arithmetic."""

from dataclasses import replace
from random import Random

import pytest

from conclave import Election, Map, Network, Param, Party, check, receive, restart_timer, timeout, when
from conclave.base.thresholds import LOW_THRESHOLDS
from conclave.engines.audit.discrepancy import AuditError
from conclave.engines.zones.clocks import Clocks
from conclave.semantics.results.verdict import Outcome
from tests.durations.elections.vrrp import Routers
from tests.random_cases import cases, middle

pytestmark = pytest.mark.soundness

ETCD = {"crashes": 1, "period": 100, "shortest": 1000, "longest": 2000, "latency": 5, "slow_links": 0}


@pytest.mark.parametrize("seed", range(cases(4)))
def test_routers_need_a_skew_of_more_than_two_latencies(seed: int) -> None:
    random = Random(seed)
    latency = random.randrange(2_000, 50_000)
    interval = random.randrange(10**6, 10**7)
    settings = {"n": 3, "crashes": 1, "latency": latency, "interval": interval}

    safe = check(Routers, skew=2 * latency + 1, **settings)
    assert safe.holds and safe.failover.time == latency + 3 * interval + 2 * latency + 1
    assert len(check(Routers, skew=2 * latency, properties="uniqueness", **settings).violated["uniqueness"].trace) < 20


@pytest.mark.parametrize("changes", [{"n": 3}, middle({"n": 4}), middle({"n": 3, "slow_links": 1})])
def test_raft_fails_over_within_its_longest_timeout_and_two_latencies(changes) -> None:
    result = check("raft-timed", **ETCD | changes)
    assert result.holds and result.failover.time == 2010 and result.failover.excludes_ties


@pytest.mark.quick
@pytest.mark.middle
def test_odd_microseconds_have_no_more_zones() -> None:
    odd = {"period": 100_003, "shortest": 1_000_003, "longest": 2_000_003, "latency": 5_003}
    coarse, fine = (check("raft-timed", n=3, properties="uniqueness", **ETCD | times) for times in ({}, odd))
    assert fine.holds and fine.figures.states == coarse.figures.states


@pytest.mark.middle
def test_a_loop_is_replayed_with_its_times() -> None:
    settings = {"n": 2, "period": 100_000, "latency": 5_001, "answer": 50_000, "result": 200_000}
    trace = check("bully-timed", silence=105_001, properties="recovery", **settings).violated["recovery"].trace
    assert len(trace) < 50 and trace.depth > 105_001 and trace.states[trace.loop_start] == trace.states[-1]
    assert check("bully-timed", silence=105_002, properties="recovery", **settings).holds


class Watchdog(Election):
    n = Param(2)
    latency = Param(7)
    slow_links = Param(0)
    patience = Param(1008, per=Election.Node)
    leads = Map(Election.Node, bool)
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=1000)
    def beat(self, i):
        for j in self.Node:
            if j != i:
                self.net.send(i, j, None)

    @receive(net)
    def on_beat(self, i, sender, message):
        self.leads[i] = True
        restart_timer(self.bark, i)

    @timeout(i=Election.Node, after=patience)
    def bark(self, i):
        when(self.leads[i])
        assert not self.leads[i], "a heartbeat is missing"

    def is_leader(self, i):
        return i == 0


@pytest.mark.parametrize("patience", [(1008, 1008), (1007, 1008), (1008, 1007)])
@pytest.mark.middle
def test_a_timeout_fails_only_if_it_can_expire_on_some_node(patience, monkeypatch) -> None:
    monkeypatch.setenv(LOW_THRESHOLDS, "1")
    outcome = check(Watchdog, patience=patience, properties="uniqueness").verdict("no model error").outcome
    assert outcome is (Outcome.MODEL_ERROR if 1007 in patience else Outcome.HOLDS)


def test_no_proof_if_messages_go_round_in_no_time() -> None:
    class Echoes(Watchdog):
        @receive(Watchdog.net)
        def on_beat(self, i, sender, message):
            self.net.send(i, sender, None)

    assert "time cannot pass" in check(Echoes, latency=0, properties="uniqueness").verdict("uniqueness").reason


def test_the_audit_notices_zones_that_miss_late_messages(monkeypatch) -> None:
    def hasty(clocks, link, links, usual=Clocks._link_slot):
        return replace(usual(clocks, link, links), invariant=clocks._terms.int(6))

    monkeypatch.setattr(Clocks, "_link_slot", hasty)
    with pytest.raises(AuditError, match="ticks can pass"):
        check(Watchdog, patience=1007, properties="uniqueness")


@pytest.mark.middle
def test_too_many_zones_leave_a_partial_answer() -> None:
    result = check("raft-timed", n=3, properties="recovery", memory="40M", **ETCD | {"slow_links": 1})
    recovery = result.verdict("recovery")
    assert not result.holds and "out of memory" in recovery.reason
    assert any(one.holds and "2010" in one.qualifier for one in recovery.weaker)


@pytest.mark.parametrize("resolution", [0, 1])
def test_a_restart_that_is_due_keeps_the_time(resolution: int) -> None:
    class Polls(Election):
        store = Party("store", crashes=1, restarts=1)
        leads = Map(Election.Node, bool)

        @timeout(s=store, after=25)
        def grant(self, s):
            self.leads[0] = True

        def is_leader(self, i):
            return self.leads[i]

    assert check(Polls, n=2, longest_outage=19, resolution=resolution).failover.time == 19 + 25
