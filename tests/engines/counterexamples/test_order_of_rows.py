"""The rules by which *Why* chooses its rows, as ``slicing/entries.py`` states them."""

from typing import Literal

import pytest

from conclave import (
    Among,
    Election,
    Instant,
    Map,
    Model,
    Network,
    Param,
    Permutations,
    Range,
    Var,
    invariant,
    receive,
    restart_timer,
    rule,
    timeout,
    when,
)
from tests.engines.counterexamples.test_brief_slice import brief

pytestmark = [pytest.mark.middle, pytest.mark.filterwarnings("ignore:no node leads")]
Node = Election.Node


class Retries(Election):
    """Node 0 asks again and again in the same round, which node 1 has seen. Node 1 notes each request."""

    slow_links = Param(0)
    round = Var(Range(3), initial=1)
    seen = Var(Range(3), initial=1)
    parity = Var(bool)
    leads = Map(Node, bool)
    net = Network(Node, carries=Range(3))

    @timeout(i=Node, after=100)
    def retry(self, i):
        when(i == 0)
        self.ask(self.round)

    def ask(self, number):
        self.net.send(0, 1, number)

    @receive(net)
    def on_message(self, i, sender, number):
        if i == 0:
            self.leads[i] = True
            return
        self.parity = not self.parity
        if number > self.seen:
            self.net.send(i, sender, number)

    def is_leader(self, i):
        return self.leads[i]


def test_a_loop_shows_its_timeout_and_its_refusal_first():
    rows = brief(Retries, "termination", n=2).splitlines()
    assert "if number > self.seen  → false" in "".join(rows[:3])
    assert "retry(i=0) repeats in the loop" in "".join(rows[:6])
    assert "self.ask(self.round)" in "".join(rows[:8])


class Tally(Election):
    """Node 0 needs the votes of both others. Node 1 grants its vote, so that the counting handler runs."""

    slow_links = Param(0)
    votes = Var(Range(3))
    bar = Map(Node, Range(3), initial=[0, 0, 2])
    parity = Map(Node, bool)
    net = Network(Node, carries=Range(3))

    @timeout(i=Node, after=100)
    def ask(self, i):
        when(i == 0)
        self.votes = 0
        self.net.send(0, 1, 1)
        self.net.send(0, 2, 1)

    @receive(net)
    def on_message(self, i, sender, offer):
        if i == 0:
            self.votes += 1
            return
        self.parity[i] = not self.parity[i]
        if offer >= self.bar[i]:
            self.net.send(i, sender, 0)

    def is_leader(self, i):
        return i == 0 and self.votes == 2


def test_a_refusal_in_the_loop_is_shown_although_another_node_answers():
    assert "bar[2] = 2" in brief(Tally, "termination", n=3)


class Futile(Election):
    """The timer of ``promote`` is starved, but its expiry would promote nobody either."""

    is_allowed = Var(bool)
    leads = Map(Node, bool)

    @timeout(i=Node, after=20)
    def poll(self, i):
        restart_timer(self.promote, i)

    @timeout(i=Node, after=60)
    def promote(self, i):
        if self.is_allowed:
            self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]


def test_a_timer_whose_expiry_would_not_help_does_not_come_first():
    assert "if self.is_allowed  → false" in brief(Futile, "termination", n=2).partition("its timer")[0]


class LongLease(Election):
    free_at = Var(Instant)
    has_lease = Map(Node, bool)
    got_at = Map(Node, Instant)

    @timeout(i=Node, after=lambda m, i: 2 - i)
    def acquire(self, i):
        when(not self.has_lease[i])
        if self.now(i) >= self.free_at:
            self.free_at = self.now(i) + 3
            self.got_at[i] = self.now(i)
            self.has_lease[i] = True

    def is_fresh(self, i):
        return self.now(i) < self.got_at[i] + 30

    def is_leader(self, i):
        return self.has_lease[i] and self.is_fresh(i)


def test_both_leaders_get_their_condition_and_the_older_one_is_first():
    older, _, newer = brief(LongLease, "uniqueness", n=2).partition("node 0 leads since")
    assert older.startswith("node 1 leads since")
    assert all("self.got_at[i] + 30  → true" in rows for rows in (older, newer))


class Tie(Election):
    """A candidate notes a rival's claim, but gives way only to a better one."""

    slow_links = Param(0)
    is_polite = Param(False)
    role = Map(Node, Literal["follower", "candidate", "leader"])
    merit = Map(Node, Range(2))
    has_rival = Map(Node, bool)
    net = Network(Node, carries=Range(2))

    @timeout(i=Node, after=2000)
    def stand(self, i):
        when(self.role[i] == "follower")
        self.role[i] = "candidate"
        self.net.send(i, 1 - i, self.merit[i])

    @timeout(i=Node, after=300)
    def win(self, i):
        when(self.role[i] == "candidate")
        if not self.is_polite:
            self.role[i] = "leader"

    @receive(net)
    def on_claim(self, i, sender, merit):
        self.has_rival[i] = True
        if merit > self.merit[i]:
            self.role[i] = "follower"
        if self.is_polite:
            self.role[i] = "follower"

    def is_leader(self, i):
        return self.role[i] == "leader"


def test_a_skipped_branch_is_shown_although_its_handler_changes_something_else():
    assert "if merit > self.merit[i]  → false" in brief(Tie, "uniqueness", n=2)


def test_a_condition_on_parameters_takes_no_row():
    assert "is_polite" not in brief(Tie, "uniqueness", n=2)


class Drawn(Model):
    limit = Var(Range(3), initial=Among([1, 2]))
    color = Var(Range(3), initial=Among([0, 1]))
    order = Map(Range(2), Range(2), initial=Permutations)
    is_open = Var(bool)

    @rule
    def open(self):
        when(self.color < 2)
        self.is_open = True

    @invariant
    def roomy(self):
        return not self.is_open or self.limit > 1

    @invariant
    def ordered(self):
        return not self.is_open or self.order[0] < self.order[1]

    @invariant
    def closed(self):
        return not self.is_open


@pytest.mark.parametrize(
    ("prop", "choice", "other"),
    [
        ("roomy", "limit = 1", "limit = 2"),
        ("ordered", "order[0] = 1 and order[1] = 0", "order[0] = 0 and order[1] = 1"),
    ],
)
def test_a_choice_of_initial_values_that_the_run_needs_takes_a_row(prop, choice, other):
    first = " ".join(brief(Drawn, prop).split())
    assert first.startswith(f"the run needs the initial choice {choice}, and does not fail with {other} ")


def test_a_choice_that_the_run_only_reads_takes_none():
    assert "initial choice" not in brief(Drawn, "closed")


class Lockstep(Election):
    """Nodes that wait equally long outbid each other forever."""

    slow_links = Param(0)
    wait = Map(Node, Var(Range(201), initial=Among([100, 200])))
    bid = Map(Node, int)
    leads = Map(Node, bool)
    net = Network(Node, carries=int)

    @timeout(i=Node, after=lambda m, i: m.wait[i])
    def offer(self, i):
        when(not any(self.leads[j] for j in self.Node))
        self.bid[i] += 1
        self.net.send(i, 1 - i, self.bid[i])

    @receive(net)
    def on_bid(self, i, sender, bid):
        if bid > self.bid[i]:
            self.leads[sender] = True

    def is_leader(self, i):
        return self.leads[i]


def test_a_loop_with_growing_numbers_gets_its_choice_too():
    assert "needs the initial choice wait[0] = 100 and wait[1] = 100" in brief(Lockstep, "termination", n=2)
