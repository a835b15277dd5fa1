"""The model ``etcd`` has the waits and the refusals of etcd 3.7.1 (``embed/config.go``, ``raft.go``)."""

import pytest

from conclave import Param, Var, check, invariant, timeout, when
from conclave.errors import UsageError
from conclave.models.etcd import Etcd


@pytest.mark.parametrize(
    ("heartbeat", "accepted", "refused"), [(100, 500, 499), (100, 50_000, 50_001), (100, 1000, 1000.5), (1, 5, 4)]
)
def test_it_refuses_what_etcd_refuses(heartbeat: int, accepted: int, refused: float) -> None:
    Etcd(heartbeat_interval=heartbeat, election_timeout=accepted)
    with pytest.raises(UsageError, match="etcd"):
        Etcd(heartbeat_interval=heartbeat, election_timeout=refused)


@pytest.mark.parametrize(("heartbeat", "election", "longest"), [(100, 1000, 1900), (200, 1190, 1800)])
def test_a_member_waits_at_most_one_tick_less_than_twice_the_whole_ticks(
    heartbeat: int, election: int, longest: int
) -> None:
    run = check(Etcd, properties="recovery", n=1, heartbeat_interval=heartbeat, election_timeout=election)
    assert run.failover.time == longest


@pytest.mark.parametrize(("latency", "holds"), [(19, True), (20, False)])
def test_a_round_trip_must_fit_into_one_tick_less_than_the_timeout(latency: int, holds: bool) -> None:
    settings = {"heartbeat_interval": 10, "election_timeout": 59, "latency": latency}
    assert check(Etcd, properties="stability", n=2, **settings).holds == holds


class Watched(Etcd):
    limit = Param(899)
    is_over = Var(bool)

    @timeout(after=limit)
    def end_watch(self):
        when(not self.is_over)
        self.is_over = True

    @invariant
    def nobody_leads_early(self):
        return self.is_over or not self.is_leader(0)


@pytest.mark.parametrize(("limit", "holds"), [(899, True), (901, False)])
def test_a_member_may_campaign_one_tick_before_the_election_timeout(limit: int, holds: bool) -> None:
    assert check(Watched, properties="nobody leads early", n=1, limit=limit).holds == holds
