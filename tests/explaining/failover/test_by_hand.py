"""Sampled failovers of models whose distribution can be computed by hand."""

from math import inf

import numpy as np
import pytest

from conclave import Map, Range, Timer, Var, fault, measure_failover, rule, timeout, when
from conclave.errors import ModelMistake, UsageError
from tests.explaining.failover.standby import Counting, Gambler, Jamming, Resigning, Standby, Yielding


def distance_from_uniform(values, low, high):
    """Return the statistic of Kolmogorov and Smirnov."""
    return np.abs((values - low) / (high - low) - np.linspace(0, 1, values.size)).max()


@pytest.mark.quick
@pytest.mark.parametrize("period", [100, 220, 329])
def test_the_leader_crashes_at_a_uniform_moment_between_two_heartbeats(period):
    times = measure_failover(Standby, period=period, runs=10_000)
    assert times.runs == 10_000 and times.never_recovered == 0
    assert distance_from_uniform(times.without_leader.values, 330 - period, 330) < 0.02
    assert times.messages_per_second == pytest.approx(1000 / period, rel=0.02)
    assert np.unique(times.without_leader.values).size > 9000  # not rounded to ticks


def test_the_runs_stop_once_their_figures_stand():
    times = measure_failover(Standby, period=100)
    assert 5000 < times.runs < 7000 and times.passed
    figures = times.without_leader
    assert [figures.mean, figures.median, figures.p99, figures.p999] == pytest.approx([280, 280, 329, 329.9], rel=0.01)


def test_long_runs_do_not_wait_for_the_rarest_quantile():
    times = measure_failover(Standby, period=5)
    assert times.runs == 1000 and times.without_leader.p999 is None
    assert times.without_leader.p99 == pytest.approx(330 - 5 / 100, abs=0.1)


def test_a_latency_is_uniform_from_the_least_one():
    times = measure_failover(Standby, latency=60, least_latency="40ms")
    assert times.without_leader.mean == pytest.approx(330 - 100 / 2 + 50, abs=1)
    assert times.without_leader.values[0] >= 330 - 100 + 40 and times.without_leader.values[-1] <= 330 + 60


def test_a_cold_start_counts_from_the_start():
    class Leaderless(Standby):
        leads = Map(Standby.Node, bool)

    times = measure_failover(Leaderless, cold=True, runs=100)
    assert set(times.without_leader.values) == {330} and times.messages_per_second is None


def test_a_run_waits_for_a_node_that_counts_short_timeouts():
    times = measure_failover(Counting, cut_links="0to1", silence=110, runs=200)
    assert times.never_recovered == 0
    assert times.until_all_follow.mean == pytest.approx(30 * 110 - 50 + 100, abs=10)


def test_chances_are_weighted_and_no_bound_cuts_off_slow_runs():
    times = measure_failover(Gambler)
    tries = np.round((times.without_leader.values + 50) / 330)
    assert [np.mean(tries == k) for k in (1, 2, 3)] == pytest.approx([1 / 4, 3 / 16, 9 / 64], abs=0.015)
    assert times.steps_at_once == ("gamble",)
    assert times.runs == 10_000  # the tail of a geometric distribution is too uncertain to stop


def test_a_long_tail_is_awaited():
    times = measure_failover(Gambler, odds=7, runs=20_000, seed=1)
    assert times.never_recovered == 0 and times.without_leader.values[-1] > 60 * 330
    assert times.without_leader.mean == pytest.approx(8 * 330 - 50, rel=0.03)


def test_a_run_that_never_recovers_leaves_no_mean():
    times = measure_failover(Standby, n=3, crashes=2)  # the standby is the second one to crash in half of the runs
    assert times.runs == 10_000 and times.never_recovered == pytest.approx(5000, abs=200)
    assert times.without_leader.mean == times.without_leader.p99 == inf
    assert times.as_dict()["without_leader"]["mean"] is None


def test_a_fault_of_the_model_strikes_only_if_it_is_named():
    assert measure_failover(Resigning, runs=50).steps_left_out == ("resign",)
    times = measure_failover(Resigning, faults=["resign"])
    assert "crashes" not in times.experiment.strikes and times.without_leader.mean == pytest.approx(280, abs=1)


def test_lost_messages_are_the_next_ones():
    class Yielding(Standby):
        def on_beat(self, i, sender):
            super().on_beat(i, sender)
            self.leads[i] = self.leads[i] and sender > i

    assert measure_failover(Yielding, losses=2, runs=50).until_all_follow.mean == 0
    # The third loss makes the standby lead beside node 0, until the fourth heartbeat arrives.
    assert measure_failover(Yielding, losses=3).until_all_follow.mean == pytest.approx(300)


def test_a_pause_lasts_as_long_as_it_may():
    times = measure_failover(Yielding, pauses=1, longest_stall=2000)
    assert times.without_leader.mean == pytest.approx(280, abs=1)
    assert set(times.until_all_follow.values) == {2000}


@pytest.mark.parametrize("fault", [{"partitions": 1}, {"broken_links": 2}])
def test_a_run_goes_on_until_the_network_has_healed(fault):
    """The outage is longer than all the patience. After it, node 0 steps down within a heartbeat."""
    times = measure_failover(Yielding, longest_outage=100_000, runs=20, **fault)
    assert times.never_recovered == 0
    assert 100_000 <= times.until_all_follow.values[-1] <= 100_100


@pytest.mark.parametrize("ticks", [10, 70])
def test_a_period_that_is_counted_in_a_variable(ticks):
    class Slow(Standby):
        sent_ago = Var(Range(ticks))
        heard_ago = Var(Range(2 * ticks + 1))

        @timeout(i=Standby.Node, after=100)
        def beat(self, i):
            when(i == 0)
            self.sent_ago = (self.sent_ago + 1) % ticks
            if self.sent_ago == 0:
                self.net.send(0, 1, None)

        def on_beat(self, i, sender):
            super().on_beat(i, sender)
            self.heard_ago = 0

        def take_over(self, i):
            self.heard_ago += 1
            self.leads[i] = self.heard_ago == 2 * ticks

    times = measure_failover(Slow, silence=100, runs=2000)
    assert distance_from_uniform(times.without_leader.values, 100 * ticks, 200 * ticks) < 0.04
    assert times.messages_per_second == pytest.approx(10 / ticks, rel=0.05)


def test_a_model_with_a_timer_takes_its_steps_between_whole_units():
    class Ticking(Standby):
        waited = Timer(Standby.Node, most=9, initial=9)

        def on_beat(self, i, sender):
            super().on_beat(i, sender)
            self.waited[i] = 9

        @rule(by=None, prompt=True)
        def expire(self):
            when(self.waited[1] == 0 and not self.leads[1])
            self.leads[1] = True

    times = measure_failover(Ticking, period=4, silence=12)
    assert distance_from_uniform(times.without_leader.values, 9 - 4, 9) < 0.02
    assert times.without_leader.mean == pytest.approx(9 - 4 / 2, abs=0.05)


def test_the_seed_determines_the_result_on_any_number_of_threads():
    one, same, other = (
        measure_failover("raft-timed", latency=30, runs=500, seed=seed, threads=threads).until_all_follow.values
        for seed, threads in ((5, 1), (5, 3), (6, 1))
    )
    assert np.array_equal(one, same) and not np.array_equal(one, other)


def test_a_cache_that_is_emptied_changes_no_run():
    small, large = (measure_failover("raft-timed", n=5, latency=30, runs=600, memory=size) for size in ("8M", "1G"))
    assert np.array_equal(small.messages.values, large.messages.values)


def test_a_link_gets_the_room_that_a_run_needs():
    times = measure_failover(Standby, period=10, latency=200, least_latency=200, runs=100)
    assert 330 - 10 + 200 <= times.without_leader.median <= 330 + 200


def test_a_model_error_is_reported_with_its_line():
    class Wrong(Standby):
        takeovers = Var(Range(1))

        def take_over(self, i):
            self.takeovers += 1

    with pytest.raises(ModelMistake, match=r"test_by_hand.py:\d+.*a random run has a model error: 1 is outside"):
        measure_failover(Wrong)


def test_a_step_that_takes_no_time_and_never_ends_is_named():
    class Busy(Standby):
        is_odd = Var(bool)

        @rule(by=None)
        def spin(self):
            self.is_odd = not self.is_odd

    with pytest.raises(UsageError, match="most of them spin"):
        measure_failover(Busy)


def test_leaders_that_take_turns_are_refused():
    class Rotating(Standby):
        def take_over(self, i):
            pass

        @timeout(after=100, by=None)
        def rotate(self):
            self.leads[1] = self.leads[0]
            self.leads[0] = not self.leads[1]

    with pytest.raises(UsageError, match=r"does not settle.*no leader that all follow lasts"):
        measure_failover(Rotating)


def test_a_run_without_any_leader_is_counted():
    times = measure_failover(Jamming, runs=400)
    assert times.never_had_leader == pytest.approx(200, abs=35)
    assert times.recovered + times.never_had_leader == times.runs == 400
    assert times.without_leader.mean == inf and not times.passed


def test_two_leaders_are_counted_also_before_the_fault():
    times = measure_failover(Standby, silence=90, runs=20)
    assert (times.two_leaders, times.never_had_leader, times.recovered) == (20, 20, 0)


def test_two_leaders_fail_only_if_uniqueness_is_claimed():
    """The standby takes over if the two lost heartbeats are followed by a latency that is 30 ms above the last one, L.

    The losses follow that one with the weight (130 - L) / 100, which makes the chance 1.2 / 8.
    """

    class Modest(Yielding):
        claims = ("recovery",)

    for model in (Yielding, Modest):
        times = measure_failover(model, losses=2, latency=60, runs=2000)
        assert times.two_leaders == pytest.approx(2000 * 1.2 / 8, abs=50)
        assert times.recovered == 2000 - times.two_leaders and times.passed is (model is Modest)


@pytest.mark.parametrize("beats", [5, 40])
def test_a_fault_that_has_to_wait_counts_from_when_it_strikes(beats):
    class Reluctant(Standby):
        phase = Var(Range(beats))

        @timeout(i=Standby.Node, after=100)
        def count(self, i):
            when(i == 0)
            self.phase = (self.phase + 1) % beats

        @fault()
        def resign(self):
            when(self.leads[0] and self.phase == 0)
            self.leads[0] = False

    times = measure_failover(Reluctant, faults=["resign"], runs=300)
    assert times.runs == 300 and set(times.messages.values) == {0}
    assert np.array_equal(times.until_all_follow.values, times.without_leader.values)


def test_a_run_in_which_no_fault_strikes_has_no_times():
    # Each node is as likely to lead, and node 0 has no link to itself.
    times = measure_failover("raft-timed", n=3, cut_links="leader-0", runs=300)
    assert times.never_recovered == times.without_leader.values.size == pytest.approx(200, abs=30)
    assert times.as_dict()["without_fault"] == times.runs - times.never_recovered and times.runs == 300


@pytest.mark.parametrize("faults", [{"cut_links": "leader-0"}, {"restarts": 1}])
def test_a_fault_that_never_strikes_is_refused(faults):
    with pytest.raises(UsageError, match=f"{next(iter(faults))} cannot strike"):
        measure_failover(Standby, runs=50, **faults)


def test_json_names_a_fault_that_strikes_too_seldom():
    assert measure_failover(Standby, crashes=3, runs=20).as_dict()["missed"] == {"crashes": 20}


def test_a_parameter_without_effect_gets_a_warning():
    (warning,) = measure_failover(Standby, wrong_suspicions=1, runs=20).warnings
    assert "wrong_suspicions=1 has no effect" in warning.words
