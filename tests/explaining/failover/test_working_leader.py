"""Which leader works under stalls, broken links and the loss of a store, against times computed by hand."""

import pytest

from conclave import Network, Param, Party, Var, measure_failover, receive, restart_timer, timeout, when
from conclave.language.isolation import describe_working_leader, is_working_leader
from conclave.models.kubernetes import Kubernetes
from tests.explaining.failover.standby import Standby
from tests.hints.faults.renewed_lock import Lock


class Trio(Standby):
    """Node 0 sends a heartbeat every 100, and steps down for node 1, which takes over after 330 of silence."""

    n = Param(3)
    needs_majority = Param(True)

    def on_beat(self, i, sender):
        restart_timer(self.watch, i)
        self.leads[i] = self.leads[i] and sender < i

    def can_elect(self):
        return not self.needs_majority or self.majority_is_up()


class Watched(Lock):
    """The leader also reports to a monitor, which decides nothing."""

    monitor = Party("monitor")
    has_report = Var(bool)

    @timeout(monitor=monitor, after=4)
    def look(self, monitor):
        self.has_report = any(self.leads[i] and self.reaches(i, monitor) for i in self.Node)


class Replicated(Lock):
    """Two replicas of the store may depose the leader, too."""

    Replica = Party("replica", count=2)

    @timeout(replica=Replica, after=2)
    def confirm(self, replica):
        for i in self.Node:
            if self.leads[i] and self.reaches(i, replica):
                self.leads[i] = self.holder == i


class Remote(Standby):
    """The leader sends its heartbeats to a store, which hands over to node 1 after 330 without one."""

    store = Party("store")
    net = Network(Standby.Node, store, carries=None)
    watch = None

    @timeout(i=Standby.Node, after=100)
    def beat(self, i):
        when(self.leads[i])
        self.net.send(i, self.store, None)

    @receive(net, at=store)
    def hear(self, store, sender, message):
        restart_timer(self.expire, store)

    @timeout(store=store, after=330)
    def expire(self, store):
        self.leads[0] = False
        self.leads[1] = True


def outages(cls, **parameters):
    return measure_failover(cls, runs=200, **parameters).without_leader.values


@pytest.mark.parametrize("needs_majority", [True, False])
def test_a_leader_whose_links_all_stall_does_not_work(needs_majority):
    """The stalls begin with the next heartbeat, 100 after the last one."""
    assert set(outages(Trio, slow_links=2, longest_stall=2000, needs_majority=needs_majority)) == {330 - 100}


@pytest.mark.parametrize(("stalls", "expected"), [(1, 0), (2, 150)])
def test_a_short_stall_counts_only_if_it_takes_the_majority(stalls, expected):
    assert set(outages(Trio, slow_links=stalls, longest_stall=150)) == {expected}


def test_broken_links_count_without_a_quorum_too():
    times = outages(Trio, broken_links="0toall", needs_majority=False)
    assert 330 - 100 <= min(times) < 240 and 320 < max(times) <= 330


def test_a_stall_on_the_way_to_the_store_counts():
    assert set(outages(Remote, slow_links=1, longest_stall=2000)) == {330 - 100}


def test_the_time_runs_until_a_leader_reaches_the_store_again():
    """The lock expires 7 to 9 after the cut, and the rival polls every 3."""
    times = outages(Lock, party_cuts=1)
    assert 7 <= min(times) < 9 < max(times) <= 9 + 3


def test_an_outage_of_the_api_server_lasts_until_another_node_takes_over():
    """The lease of 4 counts from the last renewal, which was at most 1 before the outage."""
    times = outages(Kubernetes, party_cuts=1)
    assert 4 - 1 <= min(times) < 3.5 < max(times) <= 4


@pytest.mark.parametrize(
    ("cls", "lost", "works", "words"),
    [
        (Lock, [2], False, "that reaches its store"),
        (Watched, [2], False, "that reaches its store"),
        (Watched, [3], True, "that reaches its store"),
        (Replicated, [2], True, "that reaches at least half of its stores"),
        (Replicated, [2, 4], False, "that reaches at least half of its stores"),
    ],
)
def test_only_the_loss_of_most_stores_stops_a_leader(cls, lost, works, words):
    model = cls(party_cuts=2)
    model.load(next(model.initial_states()))
    model.leads[0] = True
    assert is_working_leader(model, 0)
    for party in lost:
        model.party_is_cut[0][party] = True
    assert is_working_leader(model, 0) == works
    assert describe_working_leader(model) == words
