"""What the brief output of *Why* keeps and drops."""

from typing import Any

import pytest

from conclave import Election, Map, Network, Range, Set, Var, check, fault, receive, rule, when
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
    assert "plain/bully.py:49" in brief("bully", "uniqueness", n=3, crashes=1, restarts=1)


def test_a_restart_that_makes_a_leader_is_told_once():
    verdict = check("bully", properties="uniqueness", n=3, crashes=1, restarts=1).verdict("uniqueness")
    assert "when it restarts" in verdict.why
    assert "when it restarts" not in verdict.brief_why


def test_the_whole_slice_has_the_reset_that_an_override_allows():
    verdict = check("lock-deletes-the-lock-of-others", properties="uniqueness", n=2, cuts=1).verdict("uniqueness")
    assert "holder = none since step 11 (release" in "\n".join(SliceLayout(300, verbose=True).rows(verdict))
