"""Folded links prove nothing that a long stall refutes. Each model needs the copies that folding removes."""

import pytest

from conclave import Election, Network, Param, Range, Var, invariant, receive, timeout, when
from conclave.checking.adapters.explorer.zones.check import check_folded
from conclave.checking.dispatch import dispatch
from conclave.semantics.requests.request import Request

pytestmark = pytest.mark.soundness

MANY = 5


class Jobs(Election):
    """Node 0 sends jobs, and one alarm among them. Node 1 counts the jobs that delay the alarm."""

    n = Param(2)
    latency = Param(1)

    has_sent_alarm = Var(bool)
    has_heard_alarm = Var(bool)
    is_busy = Var(bool)
    backlog = Var(Range(MANY + 1))
    net = Network(Election.Node, carries=bool)

    @timeout(i=Election.Node, after=10)
    def send_job(self, i):
        when(i == 0 and not self.has_sent_alarm)
        self.net.send(0, 1, False)

    @timeout(i=Election.Node, after=75)
    def send_alarm(self, i):
        when(i == 0 and not self.has_sent_alarm)
        self.has_sent_alarm = True
        self.net.send(0, 1, True)
        self.net.send(0, 1, False)

    @receive(net)
    def take(self, i, sender, is_alarm):
        when(self.accepts(is_alarm))
        self.is_busy = True
        if is_alarm:
            self.has_heard_alarm = True
        elif self.has_sent_alarm and not self.has_heard_alarm:
            self.backlog = min(self.new_backlog(), MANY)

    @timeout(i=Election.Node, after=3)
    def finish(self, i):
        when(i == 1 and self.is_busy)
        self.is_busy = False

    def accepts(self, is_alarm):
        return not self.is_busy

    def new_backlog(self):
        return self.backlog + 1

    def is_leader(self, i):
        return i == 0

    @invariant
    def keeps_up(self):
        return self.backlog < MANY


class UrgentAlarm(Jobs):
    """Jobs block the real link. On a folded one, the alarm would be at the head, and due."""

    def accepts(self, is_alarm):
        return is_alarm or not self.is_busy


class Measured(Jobs):
    def new_backlog(self):
        return self.net.count(0, 1)


def assert_no_false_proof(cls: type[Jobs]) -> None:
    exact = dispatch(Request(cls(longest_stall=70), properties=["keeps up"], prefers_zones=True), "explorer")
    assert "keeps up" in exact.violated
    folded = check_folded(Request(cls(), properties=["keeps up"]))
    assert not folded.verdict("keeps up").is_proof


def test_a_receiver_that_counts_the_copies() -> None:
    assert_no_false_proof(Jobs)


def test_a_guard_that_reads_the_message() -> None:
    assert_no_false_proof(UrgentAlarm)


def test_a_step_that_reads_the_length_of_the_link() -> None:
    assert_no_false_proof(Measured)
