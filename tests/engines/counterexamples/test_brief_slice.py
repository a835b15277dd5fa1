"""What the brief output of *Why* keeps and drops."""

from typing import Any, Literal

import pytest

from conclave import Election, Map, Network, Optional, Param, Party, Range, Set, Var, check, fault, receive, rule, when
from conclave.command.reports.why_text import SliceLayout

pytestmark = pytest.mark.middle


def brief(model: Any, prop: str, **parameters: Any) -> str:
    rows = SliceLayout(116).rows(check(model, properties=prop, **parameters).verdict(prop))
    assert len(rows) <= 15
    return "\n".join(rows)


def test_untouched_fault_variables_and_single_iterations_are_left_out():
    text = brief("bully", "uniqueness", n=3, crashes=1, restarts=1)
    assert "COORDINATOR from node 2 to node 1 is still in transit" in text
    assert not [noise for noise in ("alive[", "broken[", "j = ", "None from") if noise in text]


def test_a_result_stays_with_its_arrow_at_any_width():
    verdict = check("bully", properties="uniqueness", n=3, crashes=1, restarts=1).verdict("uniqueness")
    assert not [row for width in range(40, 120) for row in SliceLayout(width).rows(verdict) if row.endswith("→")]


@pytest.mark.parametrize(
    ("mistake", "prop", "faults", "line"),
    [
        ("latch-herd", "one wakes up", {"cuts": 1}, "return 0"),
        ("raft-log-log-read-too-early", "leader completeness", {}, "return self.length_read[j] == 0"),
    ],
)
def test_an_override_comes_before_inherited_lines(mistake, prop, faults, line):
    assert line in brief(mistake, prop, n=3, **faults)


class HalfUndone(Election):
    is_taken = Var(bool)
    works = Map(Election.Node, bool)
    leads = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def take(self, i):
        when(not self.is_taken)
        self.is_taken = True
        self.works[i] = True
        self.leads[i] = True

    @rule(i=Election.Node)
    def stop(self, i):
        self.works[i] = False

    @rule
    def free(self):
        when(not any(self.works[i] for i in self.Node))
        self.is_taken = False

    def is_leader(self, i):
        return self.leads[i]


def test_a_step_that_undoes_only_a_part_of_a_takeover_is_shown():
    assert "through stop(i=0), but leads[0] stays True" in brief(HalfUndone, "uniqueness", n=2)


class Unsubscribed(Election):
    listeners = Set(Election.Node, initial=lambda m: set(m.Node))
    is_announced = Var(bool)
    leads = Map(Election.Node, bool)
    net = Network(Election.Node, carries=None)

    @fault
    def drop(self):
        when(1 in self.listeners)
        self.listeners.discard(1)

    @rule
    def announce(self):
        when(not self.is_announced)
        self.is_announced = True
        for j in self.listeners:
            if j != 0:
                self.net.send(0, j, None)

    @receive(net)
    def on_news(self, i, sender, message):
        self.leads[i] = True

    def is_leader(self, i):
        return i == 1 and self.leads[i]


def test_a_loop_that_leaves_a_target_out_comes_before_the_disabled_step():
    text = brief(Unsubscribed, "termination", n=3)
    assert "listeners = {0, 2} since step 1" in text.partition("is disabled")[0]
    assert "self.is_announced = True" not in text


class Lonely(Election):
    """A node needs an answer to lead, even if nobody is left to ask."""

    peers = Map(Election.Node, Set(Election.Node), initial=lambda m: [{1}, {0}])
    has_asked = Map(Election.Node, bool)
    leads = Map(Election.Node, bool)
    net = Network(Election.Node, carries=Range(3))

    @rule(i=Election.Node)
    def ask(self, i):
        when(not self.has_asked[i])
        self.has_asked[i] = True
        for j in self.peers[i]:
            self.net.send(i, j, 2)

    @receive(net)
    def hear(self, i, sender, message):
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]


def test_a_slice_that_ends_at_a_dead_node_shows_the_last_step_of_the_survivor():
    assert "for j in self.peers[i]" in brief(Lonely, "termination", n=2, crashes=1)


def test_a_number_is_called_a_message():
    assert "on message 2 from node" in brief(Lonely, "uniqueness", n=2)


def test_shipped_files_of_one_name_are_told_apart():
    assert "plain/bully.py:53" in brief("bully", "uniqueness", n=3, crashes=1, restarts=1)


def test_a_restart_that_makes_a_leader_is_told_once():
    verdict = check("bully", properties="uniqueness", n=3, crashes=1, restarts=1).verdict("uniqueness")
    assert "when it restarts" in verdict.why
    assert "when it restarts" not in verdict.brief_why


def test_the_whole_slice_has_the_reset_that_an_override_allows():
    verdict = check("lock-deletes-the-lock-of-others", properties="uniqueness", n=2, cuts=1).verdict("uniqueness")
    assert "holder = none since step 11 (release" in "\n".join(SliceLayout(300, verbose=True).rows(verdict))


class Reentrant(Election):
    """Node 0 holds the lock twice, and releases it once."""

    resignations = Param(1)
    holder = Var(Optional(Election.Node), initial=0)
    depth = Var(Range(3), initial=2)
    has_resigned = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def lock(self, i):
        when(self.holder is None and not self.has_resigned[i])
        self.holder = i
        self.depth = 1

    @fault(i=Election.Node)
    def resignation(self, i):
        when(self.holder == i)
        self.has_resigned[i] = True
        self.depth -= 1
        self.holder = i if self.depth > 0 else None

    def is_leader(self, i):
        return self.holder == i and not self.has_resigned[i]


def test_a_fault_that_writes_the_blocking_value_again_is_shown():
    text = brief(Reentrant, "recovery", n=2)
    assert "resignation(i=0) runs in step 1, and leaves holder at 0" in text
    assert "depth = 1" in text


class Unguarded(Election):
    is_elected = Map(Election.Node, bool)
    has_session = Map(Election.Node, bool, initial=True)

    @rule(i=Election.Node)
    def claim(self, i):
        self.is_elected[i] = True

    def is_leader(self, i):
        return self.is_elected[i] and self.has_session[i]


def test_the_line_of_is_leader_does_not_replace_an_unconditional_write():
    assert "self.is_elected[i] = True" in brief(Unguarded, "uniqueness", n=2)


class EarlyRelease(Election):
    """A node that is told to stop frees the lock while it still works."""

    store = Party("store")
    holder = Var(Optional(Election.Node))
    phase = Map(Election.Node, Literal["idle", "asked", "granted", "stopping", "stopped"])
    works = Map(Election.Node, bool)
    requests = Network(Election.Node, store, carries=Literal["take", "free"])
    replies = Network(Election.Node, store, carries=bool)

    @rule(i=Election.Node)
    def acquire(self, i):
        when(self.phase[i] == "idle")
        self.phase[i] = "asked"
        self.requests.send(i, self.store, "take")

    @receive(requests, at=store)
    def serve(self, store, sender, request):
        if request == "take":
            is_free = self.holder is None
            if is_free:
                self.holder = sender
            self.replies.send(store, sender, is_free)
        elif self.holder == sender:
            self.holder = None

    @receive(replies)
    def on_reply(self, i, sender, is_granted):
        self.phase[i] = "granted" if is_granted else "idle"
        self.works[i] = is_granted

    @rule(i=Election.Node)
    def stop(self, i):
        when(self.phase[i] == "granted")
        self.phase[i] = "stopping"

    @rule(i=Election.Node)
    def release(self, i):
        when(self.phase[i] == "stopping")
        self.phase[i] = "stopped"
        self.requests.send(i, self.store, "free")

    def is_leader(self, i):
        return self.works[i]


def test_a_reset_on_request_leads_to_the_guard_of_the_request():
    assert 'when(self.phase[i] == "stopping")' in brief(EarlyRelease, "uniqueness", n=2)
