"""Only a stall of 350 or more gives two leaders. What a slow machine proves of shorter stalls is at most a ◐."""

import pytest

from conclave import Election, Network, Param, Range, Var, check, receive, restart_timer, timeout, when
from conclave.semantics.requests.widening import WIDENING_SECONDS
from tests.checking.scopes.slow_machine import checked

pytestmark = pytest.mark.soundness


class Confirms(Election):
    """Node 1 takes over after 300 + 150 without a beat. Beats leave every 100."""

    n = Param(2)
    latency = Param(7)
    stage = Var(Range(3))
    net = Network(Election.Node, carries=bool)
    claims = ("uniqueness",)

    @timeout(after=100, by=None)
    def beat(self):
        when(self.stage < 2)
        self.net.send(0, 1, True)

    @timeout(after=300, by=None)
    def suspect(self):
        when(self.stage == 0)
        self.stage = 1

    @timeout(after=150, by=None)
    def confirm(self):
        when(self.stage == 1)
        self.stage = 2

    @receive(net)
    def on_beat(self, i, sender, message):
        when(message or i == 0)  # a guard that reads the message keeps the link from folding
        if self.stage < 2:
            self.stage = 0
            restart_timer(self.suspect)

    def is_leader(self, i):
        return i == 0 or self.stage == 2


def test_the_whole_search_finds_two_leaders():
    assert check(Confirms, threads=1).verdict("uniqueness").sign == "✗"


@pytest.mark.parametrize(("longest", "sign"), [(301, "◐"), (101, "?")])
def test_shorter_stalls_give_no_proof(monkeypatch, longest, sign):
    """A stall of 301 outlasts the longest timeout, which is enough for a ◐."""
    monkeypatch.setenv(WIDENING_SECONDS, "0.01")
    result, _ = checked(Confirms(), longest, is_endless=False, threads=1)
    assert result.verdict("uniqueness").sign == sign


class Counts(Confirms):
    """Node 1 takes over after 12 timeouts without a beat, which no stall of the first limits allows."""

    missed = Var(Range(13))

    @timeout(after=300, by=None)
    def suspect(self):
        when(self.stage == 0)
        self.stage = int(self.missed == 12)
        self.missed = min(self.missed + 1, 12)

    @receive(Confirms.net)
    def on_beat(self, i, sender, message):
        super().on_beat(i, sender, message)
        self.missed = 0


def test_a_silent_link_follows_the_stall_that_is_enough(monkeypatch):
    monkeypatch.delenv(WIDENING_SECONDS)
    result, _ = checked(Counts(), longest=301, threads=1)
    assert result.verdict("uniqueness").sign == "✗"
