"""A sentence on a contest is plain and confirmed by a trial, or absent. The expected times follow from the models."""

from typing import Literal

import pytest

from conclave import Election, Instant, Map, Network, Param, Var, check, invariant, receive, rule, timeout, when

pytestmark = pytest.mark.usefixtures("trials")

Node = Election.Node


def why(model, name="uniqueness", **parameters):
    result = check(model, properties=[name], **parameters)
    return " ".join([result.verdict(name).why, *result.notes])


class Row(Election):
    """Node 0 takes a row for 1000 at time 100, and node 1 looks at it once."""

    n = Param(2)
    hold = Param(1000)
    look = Param(1100)
    expires_at = Var(Instant)
    until = Map(Node, Instant)

    @timeout(i=Node, after=100)
    def begin(self, i):
        when(i == 0)
        self.acquire(i)

    @timeout(i=Node, after=look)
    def contend(self, i):
        when(i == 1)
        self.acquire(i)

    def acquire(self, i):
        when(self.until[i] == 0)
        if self.now(i) >= self.expires_at:
            self.expires_at = self.now(i) + 1000
            self.until[i] = self.now(i) + self.hold

    def is_leader(self, i):
        return self.now(i) < self.until[i]


def test_a_lease_that_is_held_too_long_names_both_leaders():
    assert "node 1 takes over after 1100 (contend), but node 0 can take 1130" in why(Row, hold=1030)


@pytest.mark.parametrize("skew", [20, 100])
def test_an_offset_is_no_cause_if_equal_clocks_only_delay_the_overlap(skew):
    """With equal clocks, node 1 would be refused at 1080, but not at 1100, when node 0 still leads."""
    text = why(Row, hold=1030, look=1080, skew=skew)
    assert "Node 1 leads" in text and "so it" not in text


class Standby(Election):
    """Node 0 leads for 1000 from the start by its monotonic clock, and node 1 takes over after ``silence``."""

    n = Param(2)
    silence = Param(1000)
    until = Var(Instant)
    has_taken_over = Var(bool)

    @rule(prompt=True)
    def begin(self):
        when(self.until == 0)
        self.until = self.monotonic(0) + 1000

    @timeout(i=Node, after=silence)
    def take_over(self, i):
        when(i == 1 and not self.has_taken_over)
        self.has_taken_over = True

    def is_leader(self, i):
        return self.has_taken_over if i else self.monotonic(0) < self.until


def test_drift_is_named_if_the_property_holds_without_it():
    assert "With drift_rate=0, uniqueness holds" in why(Standby, silence=1001, drift_rate="10%")
    assert "drift_rate=0" not in why(Standby, silence=900, drift_rate="10%")


def test_a_suspend_is_named_as_a_stopped_clock_and_has_no_sums():
    text = why(Standby, silence=1001, suspends=1, suspend_length=300)
    assert text.count("its monotonic clock and its timers stand still") == 1 and "ounted from" not in text


class Jump(Election):
    """Node 0 steps down if its clock shows a long silence. No period of reports outruns a step of that clock."""

    n = Param(2)
    leads = Var(bool, initial=True)
    heard = Var(Instant)
    net = Network(Node, carries=None)

    @timeout(i=Node, after=700)
    def report(self, i):
        when(i == 1)
        self.net.send(1, 0, None)

    @receive(net)
    def on_report(self, i, sender, message):
        self.heard = self.now(i)

    @timeout(i=Node, after=3000)
    def look(self, i):
        when(i == 0 and self.leads)
        self.leads = self.now(i) - self.heard < 3000

    def is_leader(self, i):
        return i == 0 and self.leads

    @invariant
    def keeps_leading(self):
        return self.leads


def test_a_clock_step_is_no_contest():
    text = why(Jump, "keeps leading", skew=5000, clock_steps=1, slow_links=0)
    assert "clock_step" in text and "Counted from" not in text


class Window(Election):
    """Node 0 leads unless node 1 answers within ``window``. Node 1 leads after ``last``."""

    n = Param(2)
    window = Param(80)
    last = Param(80)
    latency = Param(50)
    slow_links = Param(0)
    phase = Map(Node, Literal["idle", "collecting", "done"])
    answered = Map(Node, bool)
    leads = Map(Node, bool)
    net = Network(Node, carries=Literal["election", "ok"])

    @rule(i=Node, prompt=True)
    def start(self, i):
        when(self.phase[i] == "idle")
        self.phase[i] = "collecting"
        if i == 0:
            self.net.send(0, 1, "election")

    @timeout(i=Node, after=lambda m, i: [m.window, m.last][i])
    def decide(self, i):
        when(self.phase[i] == "collecting")
        self.phase[i] = "done"
        self.leads[i] = not self.answered[i]

    @receive(net)
    def on_message(self, i, sender, message):
        if message == "election":
            self.net.send(i, sender, "ok")
        else:
            self.answered[i] = True

    def is_leader(self, i):
        return self.leads[i]


@pytest.mark.parametrize("last", [80, 500])
def test_a_window_competes_with_a_round_trip(last, trials):
    result = check(Window, last=last, properties=["uniqueness"])
    text = " ".join(result.notes)
    assert "decide(i=0) expires after 80 (decide), but ok from node 1" in text
    assert "can take 100 (2 × latency 50)" in text
    assert any("With window=101, uniqueness holds" in note for note in result.notes)


def test_a_lease_that_polls_fill_is_lengthened():
    """The leader steps down after retry + deadline = 12 s."""
    text = why("client-go", n=2, party_cuts=1, lease="11s")
    assert "after 11000, but node 0 steps down only after 12000. With lease=12000, uniqueness holds." in text


class Resigns(Election):
    """Node 0 leads from 100 to 1300, and node 1 from the end of the lease, which it polls."""

    n = Param(2)
    lease = Param(1000)
    taken_at = Var(Instant)
    has_begun = Var(bool)
    leads = Map(Node, bool)

    @timeout(i=Node, after=100)
    def begin(self, i):
        when(i == 0 and not self.has_begun)
        self.has_begun = True
        self.taken_at = self.now(i)
        self.leads[i] = True

    @timeout(i=Node, after=1200)
    def resign(self, i):
        when(i == 0 and self.leads[i])
        self.leads[i] = False

    @timeout(i=Node, after=100)
    def poll(self, i):
        when(i == 1 and self.has_begun and not self.leads[i])
        self.leads[i] = self.now(i) >= self.taken_at + self.lease

    def is_leader(self, i):
        return self.leads[i]


def test_a_lease_has_to_outlast_a_deadline_that_takes_a_step():
    """At 1200, the poll may come before the resignation."""
    assert "With lease=1201, uniqueness holds." in why(Resigns)


class Appoints(Election):
    has_sent = Var(bool)
    leads = Var(bool)
    net = Network(Election.Node, carries=None, losses=1)

    @timeout(after=lambda m: 100 if m.has_sent else 10)
    def appoint(self):
        when(not self.leads)
        self.has_sent = True
        self.net.send(0, 1, None)

    @receive(net)
    def on_appointment(self, i, sender, message):
        self.leads = True

    def is_leader(self, i):
        return i == 1 and self.leads


def test_a_time_without_a_leader_counts_from_a_loss_and_not_from_the_name_of_its_step():
    result = check(Appoints, n=2, slow_links=0, properties="recovery")
    assert "after the loss of a message" in result.failover.explanation
