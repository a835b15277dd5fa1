"""Sampled failovers of Raft agree with figures from outside."""

from math import comb, sqrt

import pytest

from conclave import measure_failover, when
from conclave.models.raft_timed import RaftTimed
from tests.random_cases import middle

WAN = {"shortest": 300, "longest": 600, "latency": 40, "least_latency": 30}


def exactly(latency):
    return {"shortest": 100, "longest": 200, "period": 20, "latency": latency, "least_latency": latency}


@pytest.mark.parametrize(
    ("settings", "until_one_leads", "until_all_follow"),
    [
        ({"n": 5, "period": 150, **WAN}, (427, 394, 973), (465, 431, 1008)),
        ({"n": 5, "cold": True, "crashes": 1, **WAN}, (467, 422, 994), (505, 460, 1031)),
        ({"n": 5, "cold": True, "crashes": 2, **WAN}, (624, 466, 1838), (661, 503, 1872)),
        ({"n": 5, "cold": True, "crashes": 1, **exactly(1)}, (122, 118, 171), (123, 119, 172)),
        ({"n": 5, "cold": True, "crashes": 1, **exactly(10)}, (147, 137, 304), (157, 147, 314)),
        ({"n": 5, "cold": True, "crashes": 1, **exactly(20)}, (189, 159, 465), (209, 179, 485)),
        ({"n": 3, "shortest": 1000, "longest": 2000, "latency": 5}, (1299, 1251, 1901), (1301, 1254, 1902)),
        middle(
            {"n": 9, "shortest": 150, "longest": 300, "period": 50, "latency": 20}, (188, 173, 424), (206, 190, 442)
        ),
    ],
)
def test_against_a_simulation_of_events(settings, until_one_leads, until_all_follow):
    """The mean, the median and 99 % are from 20 000 elections of a simulation that shares no code with Conclave."""
    times = measure_failover("raft-timed", **settings)
    for found, (mean, median, p99) in (
        (times.without_leader, until_one_leads),
        (times.until_all_follow, until_all_follow),
    ):
        assert (found.mean, found.median) == pytest.approx((mean, median), rel=0.03)
        assert found.p99 == pytest.approx(p99, rel=0.08)


class OneTerm(RaftTimed):
    """Nobody stands in a second term, so a run recovers unless the first vote is split."""

    def advance(self, i):
        when(not self.has_voted[i] or self.role[i].name != "PRE_CANDIDATE")
        super().advance(i)


@pytest.mark.parametrize(
    ("up", "latency", "published"), [(4, 10, 0.052), (4, 20, 0.181), (4, 1, 0.0006), (3, 10, None)]
)
def test_the_chance_of_a_split_vote(up, latency, published):
    """Ongaro, Consensus: bridging theory and practice, chapter 9: a binomial tail, whose values he gives for 4 up."""
    share = latency / 100
    exact = sum(comb(up, k) * share**k * (1 - share) ** (up - k) for k in range(up - 5 // 2, up + 1))
    assert published is None or exact == pytest.approx(published, rel=0.02)

    runs = 40_000
    times = measure_failover(OneTerm, n=5, cold=True, crashes=5 - up, runs=runs, **exactly(latency))
    assert times.never_recovered / runs == pytest.approx(exact, abs=3 * sqrt(exact * (1 - exact) / runs))


def test_a_leader_without_a_majority_does_not_count():
    """With PreVote alone, the heartbeats of the old leader keep the only connected node from standing."""
    scenario = {"n": 5, "latency": 5, "cut_links": "all-but-follower", "pre_vote": True, "runs": 200}
    assert measure_failover("raft-timed", **scenario).without_leader.median == float("inf")
    recovering = measure_failover("raft-timed", check_quorum=True, **scenario)
    assert recovering.never_recovered == 0 and recovering.without_leader.values[0] > 200


def test_a_partition_leaves_the_leader_in_the_minority():
    times = measure_failover("raft-timed", n=5, latency=5, partitions=1, runs=500)
    assert times.never_recovered == 0 and times.without_leader.values[0] > 200 - 100


def test_stalls_that_overflow_a_link():
    times = measure_failover("raft-timed", slow_links=4, longest_stall=2000, runs=100)
    assert times.recovered == 100 and times.until_all_follow.values[0] >= 2000


def test_leaders_that_depose_each_other_never_recover():
    times = measure_failover("raft-timed", latency=5, cut_links="leader-follower", runs=100)
    assert times.never_recovered == 100 and times.without_leader.mean < 10
