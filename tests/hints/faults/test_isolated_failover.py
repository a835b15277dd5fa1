"""The time without a working leader while a node is isolated, against arithmetic and against a stopwatch."""

import json
from pathlib import Path

import pytest

from conclave import (
    Election,
    Map,
    Network,
    Param,
    Var,
    check,
    check_faults,
    invariant,
    receive,
    restart_timer,
    timeout,
    when,
)
from conclave.base import budgets
from conclave.checking.isolated_failover import isolated_failover
from conclave.command.as_json import isolated_failover_as_dict
from conclave.models.client_go import ClientGo
from conclave.semantics.requests.request import Request
from tests.hints.faults.renewed_lock import Lock

BOTH_METHODS = pytest.mark.parametrize("has_zones", [False, True], ids=["ticks", "zones"])


class Heartbeat(Election):
    """Node 0 leads from the start and never steps down. Node i takes over after i times ``patience`` of silence."""

    patience = Param(4)
    takes_over = Param(True)
    needs_majority = Param(False)
    latency = Param(1)
    slow_links = Param(0)

    has_taken_over = Map(Election.Node, bool)
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=2)
    def beat(self, i):
        when(self.is_leader(i))
        for j in self.Node:
            if j > i:
                self.net.send(i, j, None)

    @receive(net)
    def on_beat(self, i, sender, message):
        restart_timer(self.take_over, i)

    @timeout(i=Election.Node, after=lambda m, i: m.patience * max(i, 1))
    def take_over(self, i):
        when(self.takes_over and not self.is_leader(i))
        self.has_taken_over[i] = True

    def is_leader(self, i):
        return i == 0 or self.has_taken_over[i]

    def can_elect(self):
        return not self.needs_majority or self.majority_is_up()


class Stopwatch(ClientGo):
    """With two nodes and one fault, the other node can always lead."""

    gap = Param(1000)
    is_too_long = Var(bool)

    @timeout(after=gap)
    def stopwatch(self):
        when(any(self.is_paused(i) or not self.reaches(i, self.server) for i in self.Node))
        when(not any(self.is_leader(i) and not self.is_paused(i) and self.reaches(i, self.server) for i in self.Node))
        when(not self.is_too_long)
        self.is_too_long = True

    @invariant
    def short_gap(self):
        return not self.is_too_long


def figure(model, has_zones=None):
    return isolated_failover(Request(model, prefers_zones=has_zones))


def length(model, has_zones=None):
    return figure(model, has_zones).text_in(None).partition("working leader: ")[2]


# Polls come at the multiples of 3 and renewals at all odd times, so a poll can just miss the expiry.
@BOTH_METHODS
@pytest.mark.parametrize(
    ("parameters", "expected"),
    [
        ({"party_cuts": 1}, 9 + 3),
        ({"pauses": 1}, 9 + 3),
        ({"party_cuts": 1, "hiccups": 1}, 9 + 3 + 3),  # a further fault does not restart the count
        ({"party_cuts": 1, "longest_outage": 6}, 6),  # the cut ends before the lock expires
        ({"party_cuts": 1, "expires": False}, "unbounded"),
    ],
    ids=str,
)
def test_a_lock(parameters, expected, has_zones):
    assert length(Lock(**parameters), has_zones) == str(expected)


@BOTH_METHODS
@pytest.mark.parametrize(
    ("parameters", "expected"),
    [
        ({"partitions": 1}, "4"),  # the heartbeat in transit is lost
        ({"partitions": 1, "needs_majority": True}, "4"),
        ({"partitions": 1, "n": 2}, "0"),  # neither side outnumbers the other
        ({"partitions": 1, "takes_over": False}, "unbounded"),
        ({"partitions": 1, "slow_links": 1}, "4, with no stall"),
        ({"broken_links": "0-all"}, "4"),
        ({"broken_links": 2, "needs_majority": True, "takes_over": False}, "unbounded"),
        ({"broken_links": 1, "needs_majority": True}, "0"),  # one follower is enough
        ({"broken_links": "allto0"}, "0"),  # the heartbeats still arrive
        ({"pauses": 1, "n": 2, "longest_stall": 8}, "5"),  # it arrives
        ({"pauses": 1, "n": 2, "longest_stall": 3}, "3"),
    ],
    ids=str,
)
def test_heartbeats(parameters, expected, has_zones):
    assert length(Heartbeat(**parameters), has_zones) == expected


@BOTH_METHODS
def test_a_default_limit_of_pauses_is_named_and_caps_no_exact_figure(has_zones):
    within_limit = figure(Heartbeat(n=2, pauses=1), has_zones)
    assert (
        "leader: 5, for pauses up to " in within_limit.text_in(None)
        and not isolated_failover_as_dict(within_limit)["exact"]
    )
    capped = length(Heartbeat(n=2, pauses=1, takes_over=False), has_zones)
    assert capped.startswith("at least ") and "longest_stall=" in capped


def test_no_figure_if_an_election_needs_every_node():
    found = figure(Heartbeat(n=2, pauses=1, needs_majority=True))
    assert found.text_in(None) == "while a node is paused, no other can be elected"
    assert "time" not in isolated_failover_as_dict(found)


def test_can_elect_may_read_the_state():
    class Warming(Lock):
        is_warm = Var(bool)

        @timeout(after=1)
        def warm_up(self):
            self.is_warm = True

        def can_elect(self):
            return self.is_warm and super().can_elect()

    assert length(Warming(party_cuts=1)) == str(9 + 3)  # it is warm before the first poll


def test_only_an_isolating_fault_has_a_figure():
    assert figure(Lock(crashes=1)) is None
    assert isolated_failover(Request(Lock(pauses=1), properties=["uniqueness"])) is None


@pytest.mark.middle
@pytest.mark.parametrize("fault_name", ["party_cuts", "pauses"])
def test_a_stopwatch_agrees_on_client_go(fault_name):
    faults = {"n": 2, fault_name: 1}
    time = figure(ClientGo(**faults)).failover.time
    assert time == 23799
    assert not check(Stopwatch, properties="short gap", gap=time, **faults).holds
    assert check(Stopwatch, properties="short gap", gap=time + 1, **faults).holds


def test_the_command_prints_it_and_keeps_its_verdict_without_it(conclave, monkeypatch):
    command = "run client-go n=2 party_cuts=1 --property recovery"
    status, output = conclave(f"{command} --all --report report.html")
    line = "a node is cut off, longest time without a working leader: 23799 ms"
    assert status == 0 and "while a node is cut off: no working leader for up to 23799 ms\n" in output
    assert output.count(f"while {line}\n") == 1  # above its run
    assert line in Path("report.html").read_text()

    monkeypatch.setattr(budgets, "ISOLATION_WORK", 0.001)
    status, output = conclave(f"{command} --json")
    printed = json.loads(output)
    assert status == 0 and printed["without_leader"] == {"time": 4400, "exact": True}
    assert not printed["without_working_leader"]["decided"] and "time" not in printed["without_working_leader"]


@pytest.mark.middle
def test_the_table_of_faults_has_it_for_each_isolating_fault():
    table = check_faults(Lock, properties=["recovery"], seconds=300)
    times = {row.fault: row.isolated_failover.failover.time for row in table.rows if row.isolated_failover}
    assert times["pause"] == 12 and times["cut from a party"] == 12 and "crash" not in times
