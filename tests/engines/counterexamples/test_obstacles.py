"""An obstacle is taken from the iteration and the moment in which the missing effect was due."""

from typing import Literal

import pytest

from conclave import Election, Map, Optional, Set, Var, invariant, restart_timer, rule, timeout, when
from tests.engines.counterexamples.test_brief_slice import brief

pytestmark = pytest.mark.middle


class LateWatch(Election):
    """Node 1 starts to watch the key only after it has been deleted."""

    key = Var(Optional(Election.Node), initial=0)
    phase = Map(Election.Node, Literal["holding", "refused", "watching"], initial=["holding", "refused"])
    has_event = Map(Election.Node, bool)
    watchers = Var(Set(Election.Node), initial={0})

    @rule(i=Election.Node)
    def watch(self, i):
        when(self.phase[i] == "refused")
        self.phase[i] = "watching"

    @rule(i=Election.Node)
    def wake(self, i):
        when(self.phase[i] == "watching" and self.has_event[i])
        self.phase[i] = "holding"

    @rule(by=None)
    def delete(self):
        when(self.key is not None and not self.is_alive(self.key))
        self.key = None
        self.announce()

    def announce(self):
        for j in self.Node:
            if self.phase[j] == "watching":
                self.has_event[j] = True

    def is_leader(self, i):
        return self.phase[i] == "holding"


class InHelper(LateWatch):
    def announce(self):
        for j in self.Node:
            self.notify(j)

    def notify(self, watcher):
        if self.phase[watcher] == "watching":
            self.has_event[watcher] = True


class WithContinue(LateWatch):
    def announce(self):
        for j in self.Node:
            if self.phase[j] != "watching":
                continue
            self.has_event[j] = True


class WithBreak(LateWatch):
    def announce(self):
        for j in self.Node:
            if self.phase[j] == "holding":
                break
            self.has_event[j] = True


class Unregistered(LateWatch):
    def announce(self):
        for j in self.watchers:
            if self.phase[j] == "watching":
                self.has_event[j] = True


def obstacle_to_event(model):
    rows = brief(model, "recovery", n=2, crashes=1).splitlines()
    heading = next(k for k, row in enumerate(rows) if "delete() runs" in row)
    return rows[heading + 1]


@pytest.mark.parametrize("model", [LateWatch, InHelper, WithContinue])
def test_a_condition_in_a_loop_has_the_values_of_the_node_that_is_left_out(model):
    assert "phase[1] = refused" in obstacle_to_event(model)


def test_a_break_in_an_earlier_iteration_stops_the_later_ones():
    assert "phase[0] = holding" in obstacle_to_event(WithBreak)


def test_a_loop_that_does_not_reach_a_node_is_shown_instead_of_its_body():
    assert "for j in self.watchers" in obstacle_to_event(Unregistered)


class IdleLease(Election):
    """Only the leader keeps its lease alive, so its successor is elected without one."""

    has_lease = Map(Election.Node, bool, initial=True)
    elected = Var(Optional(Election.Node), initial=0)

    @timeout(i=Election.Node, after=3)
    def keep_alive(self, i):
        when(self.elected == i)
        restart_timer(self.expire, i)

    @timeout(i=Election.Node, after=5)
    def expire(self, i):
        when(self.has_lease[i])
        self.has_lease[i] = False

    @timeout(i=Election.Node, after=6)
    def take_over(self, i):
        when(self.elected is not None and not self.is_alive(self.elected))
        self.elected = i

    def is_leader(self, i):
        return self.elected == i and self.is_alive(i)

    @invariant
    def leader_has_lease(self):
        return all(self.has_lease[i] for i in self.Node if self.is_leader(i))


def test_a_missing_restart_is_explained_as_of_the_expiry():
    text = brief(IdleLease, "leader_has_lease", n=2, crashes=1)
    assert "when(self.elected == i)  → false" in text
    assert "has run for 0 of 3" not in text


class TwoCommands(Election):
    """The key gets its time to live by a second command."""

    key = Var(Optional(Election.Node))
    has_ttl = Var(bool)

    @rule(i=Election.Node)
    def set_key(self, i):
        when(self.key is None)
        self.key = i
        self.has_ttl = False

    @rule(i=Election.Node)
    def set_ttl(self, i):
        when(self.key == i and not self.has_ttl)
        self.has_ttl = True

    @rule(by=None)
    def expire(self):
        when(self.key is not None and self.has_ttl and not self.is_alive(self.key))
        self.key = None

    def is_leader(self, i):
        return self.key == i


def test_the_write_of_a_node_that_has_crashed_is_shown_although_it_changes_nothing():
    assert "self.has_ttl = False" in brief(TwoCommands, "recovery", n=2, crashes=1)


class SlowRefresh(Election):
    owner = Var(Optional(Election.Node))
    leads = Map(Election.Node, bool)

    @timeout(i=Election.Node, after=2)
    def acquire(self, i):
        when(not self.leads[i])
        if self.owner is None:
            self.owner = i
            self.leads[i] = True

    @timeout(i=Election.Node, after=20)
    def refresh(self, i):
        when(self.leads[i])
        self.leads[i] = self.owner == i

    @timeout(after=5)
    def expire(self):
        when(self.owner is not None)
        self.owner = None

    def is_leader(self, i):
        return self.leads[i]


def test_the_write_below_a_running_timer_says_why_it_is_there():
    assert "self.leads[i] = True   starts the timer" in brief(SlowRefresh, "uniqueness", n=2)


class Impatient(Election):
    leads = Map(Election.Node, bool)

    @timeout(i=Election.Node, after=5)
    def decide(self, i):
        self.leads[i] = True
        restart_timer(self.decide, i)

    def is_leader(self, i):
        return self.leads[i]


def test_a_step_is_not_offered_as_the_way_to_prevent_itself():
    assert "could restart" not in brief(Impatient, "uniqueness", n=2)
