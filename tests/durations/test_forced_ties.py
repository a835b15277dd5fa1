"""Ties that an outage cannot avoid."""

import pytest

from conclave import Election, Map, Param, Var, check, timeout, when
from conclave.base.thresholds import LOW_THRESHOLDS
from tests.random_cases import middle


class Pollers(Election):
    """Standbys poll at random times. If two claim the lock together, it is blocked for a while."""

    unit = Param(1)
    soonest = Param(1)
    latest = Param(50)

    leads = Map(Election.Node, bool, initial=lambda m: [i == 0 for i in m.Node])
    claims_lock = Map(Election.Node, bool)
    is_blocked = Var(bool)

    @timeout(i=Election.Node, after=lambda m, i: (10 * m.unit, 22 * m.unit), random=True)
    def poll(self, i):
        when(i > 0 and not self.claims_lock[i] and not self.is_blocked)
        when(not any(self.leads[j] for j in self.Node if j > 0))
        self.claims_lock[i] = self.suspects(i, 0)

    @timeout(i=Election.Node, after=unit)
    def decide(self, i):
        when(self.claims_lock[i])
        self.is_blocked = sum(self.claims_lock.values()) > 1
        self.leads[i] = not self.is_blocked
        for j in self.Node:
            self.claims_lock[j] = False

    @timeout(by=None, after=(soonest, latest))
    def unblock(self):
        when(self.is_blocked)
        self.is_blocked = False

    def is_leader(self, i):
        return self.leads[i]


@pytest.mark.soundness
@pytest.mark.parametrize("n", [3, middle(4)])
@pytest.mark.parametrize("latest", [middle(10), 11, middle(12), middle(50)])
def test_zones_and_ticks_agree_on_forced_ties(n, latest, monkeypatch) -> None:
    settings = {"n": n, "crashes": 1, "latency": 1, "latest": latest, "leader_within": 23}
    ticks = check(Pollers, resolution=1, **settings)
    if n == 4:  # with symmetry
        monkeypatch.setenv(LOW_THRESHOLDS, "1")
    zones = check(Pollers, **settings)
    assert zones.figures.has_zones and zones.failover == ticks.failover
    assert zones.verdict("leader within").outcome is ticks.verdict("leader within").outcome
    assert zones.failover.has_forced_ties == (latest > 10)


@pytest.mark.parametrize("latest", [9_001, 13_001])
def test_forced_ties_need_no_ticks(latest) -> None:
    result = check(Pollers, n=3, crashes=1, unit=1000, latency=1000, latest=latest, properties="recovery")
    assert result.holds and result.failover.has_forced_ties == (latest == 13_001)
