"""``conclave failover`` on executable nodes, against times that are known without it."""

import json

import pytest

from conclave import Param, measure_failover
from conclave.command.main import main
from conclave.errors import ModelMistake, UsageError
from tests.systems.executables import running
from tests.systems.executables.running import Lease, Voter


def test_a_node_has_the_failover_of_the_model_of_its_algorithm():
    ours = measure_failover(Voter, n=3, latency=10, runs=250)
    model = measure_failover("raft-timed", n=3, latency=10, shortest=150, longest=300, period=50, runs=4000)
    assert ours.without_leader.median == pytest.approx(model.without_leader.median, rel=0.06)
    assert ours.until_all_follow.mean == pytest.approx(model.until_all_follow.mean, rel=0.08)
    assert ours.messages.median == model.messages.median
    assert ours.messages_per_second == pytest.approx(2 * 1000 / 50, rel=0.04)


def test_a_lock_is_free_when_its_lease_ends():
    """The last request was up to 300 ms before the crash, the lease lasts 1 s, and the rival asks every 300 ms."""
    times = measure_failover(Lease, n=2, latency=20, least_latency=20, runs=100)
    assert 1000 - 300 + 40 <= min(times.without_leader.values) < 900
    assert 1150 < max(times.without_leader.values) <= 1000 + 300 + 40
    assert times.until_all_follow.mean == times.without_leader.mean


def test_the_periods_of_the_nodes_are_not_in_step():
    """Both look at their clocks every 2 s. In step, the standby would lead 14 to 16 s after the crash."""
    times = measure_failover(running.Standby, n=2, latency=0, runs=100)
    assert times.never_had_leader == times.two_leaders < 15  # after a late start, the standby leads from the first
    outages = times.without_leader.values[: times.recovered]
    assert 13_000 < min(outages) < 14_000 < 16_000 < max(outages) <= 17_000


def test_a_cold_start_counts_from_the_start():
    times = measure_failover(Voter, n=2, cold=True, latency=5, least_latency=5, runs=48)
    assert 150 + 10 <= min(times.without_leader.values) < 200
    assert [*times.until_all_follow.values] == [*times.without_leader.values + 5]


def test_the_seed_decides_the_result_on_any_cores():
    one, other, third = (measure_failover(Voter, runs=12, seed=k // 3, threads=k) for k in (1, 2, 3))
    assert [*one.without_leader.values] == [*other.without_leader.values] != [*third.without_leader.values]


def test_runs_without_a_majority_never_recover(capsys):
    assert main(["failover", f"{running.__file__}:Voter", "crashes=2", "--runs", "4", "--json"]) == 1
    result = json.loads(capsys.readouterr().out)
    assert (result["never_recovered"], result["time_unit"]) == (4, "ms")


def test_nodes_that_elect_nobody_never_have_a_leader():
    times = measure_failover(running.Stream, runs=1)
    assert times.never_had_leader == 1 and times.passed  # they claim nothing


def test_two_leaders_are_counted_and_saved(capsys, tmp_path):
    """The standby takes over from a leader that it cannot hear, and that never steps down."""
    file = tmp_path / "run.json"
    times = measure_failover(running.Standby, n=2, partitions=1, runs=4, save=file)
    assert times.two_leaders == 4 and not times.passed
    assert main(["replay", str(file), f"{running.__file__}:Standby"]) == 1
    assert "uniqueness: still violated" in capsys.readouterr().out


def test_a_node_that_fails_is_an_error():
    class Mortal(Voter):
        command = "true"

    with pytest.raises(ModelMistake, match="a random run has a model error"):
        measure_failover(Mortal, runs=1, cold=True)


def test_a_leader_that_is_paused_for_good_need_not_follow_its_successor():
    paused, crashed = (measure_failover(Voter, n=3, runs=24, **{fault: 1}) for fault in ("pauses", "crashes"))
    assert paused.never_recovered == 0
    assert [*paused.until_all_follow.values] == [*crashed.until_all_follow.values]


def test_a_leader_that_is_cut_off_from_its_store_does_not_work():
    """As after a crash, the lease has at least 700 ms left."""
    assert min(measure_failover(Lease, n=2, party_cuts=1, latency=0, runs=12).without_leader.values) >= 1000 - 300


def test_a_leader_whose_links_all_stall_does_not_work():
    """A follower waits at least 150 ms after the last heartbeat, which comes every 50 ms."""
    times = measure_failover(Voter, n=3, slow_links=2, longest_stall=2000, latency=0, runs=12)
    assert max(times.without_leader.values) >= 150 - 50  # in other runs, both stalls hit the same link


@pytest.mark.parametrize(("seconds", "missed"), [(0.5, 6), (2, 0)])
def test_the_deadline_is_in_seconds(seconds, missed):
    """The lease has 700 to 1000 ms left, and the rival asks every 300 ms."""

    class Hurried(Lease):
        leader_within = Param(3)

    times = measure_failover(Hurried, n=2, leader_within=seconds, runs=6)
    assert (times.missed_deadline, times.passed) == (missed, not missed)
    assert times.experiment.unchecked == ("holds the lease",)


def test_a_limit_on_recovery_is_refused():
    with pytest.raises(UsageError, match="give recovery_within=0"):
        measure_failover(Voter, recovery_within=100, runs=1)
