"""The two forms of the rows of *Why*. Each expected step and value follows from its model's shortest run."""

import re
import shlex
from pathlib import Path

import pytest

from conclave import (
    Election,
    Map,
    Model,
    Network,
    Optional,
    Range,
    Var,
    invariant,
    receive,
    rule,
    step_property,
    timeout,
    when,
)
from conclave.command.main import main
from conclave.command.reports.why_text import SliceLayout
from conclave.explaining.why.questions import rule_table
from tests.explaining.why import known_bugs as bugs
from tests.explaining.why.asking import ask, rows_of, text_of, violation

pytestmark = [pytest.mark.middle, pytest.mark.filterwarnings("ignore:no node leads")]
Node = Election.Node


def rows(model, prop, **parameters) -> list[str]:
    """Return the rows without places, and with single spaces."""
    text = re.sub(r" ?\(\w+\.py:\d+\)|(, )?\w+\.py:\d+|, line \d+", "", rows_of(violation(model, prop, **parameters)))
    return [" ".join(row.split()) for row in text.splitlines()]


def test_an_invariant_has_its_lines_for_the_nodes_that_break_it():
    assert rows(bugs.TwoVotes, "uniqueness") == [
        'return self.role[i] == "leader" → true',
        "node 0 role[0] = leader since step 4 (on_message)",
        "node 1 role[1] = leader since step 7 (on_message)",
        "return self.term[i]",
        "node 0 term[0] = 1 since step 1 (campaign)",
        "node 1 term[1] = 1 since step 2 (campaign)",
    ]


class OldTerm(Election):
    """Node 0 leads in an earlier term, which is allowed."""

    is_open = Var(bool)

    @rule
    def open(self):
        self.is_open = True

    def is_leader(self, i):
        return i == 0 or self.is_open

    def term_of(self, i):
        return min(i, 1)


def test_nodes_with_the_same_values_share_a_row_and_an_innocent_leader_has_none():
    text = "\n".join(rows(OldTerm, "uniqueness", n=3))
    assert "nodes 1, 2 is_open = True since step 1 (open)" in text
    assert "node 0" not in text


@pytest.mark.parametrize("prop", ["filled", "lasts"])
def test_an_own_invariant_has_its_own_line(prop):
    assert rows(bugs.Tank, prop) == ["return self.level > 0 → false", "level = 0 since step 2 (drain)"]


class Conjunctions(Model):
    x = Var(Range(2))
    y = Var(Range(2))

    @rule
    def up(self):
        self.x = 1

    @invariant
    def on_several_lines(self):
        return (
            self.y == 0  # true
            and self.x == 0
        )

    @invariant
    def nested(self):
        return self.y == 0 and (self.x == 0 or self.y == 1) and self.y < 2

    @step_property
    def keeps(self, after):
        return after.y == self.y and after.x == self.x


@pytest.mark.parametrize(
    ("prop", "part"),
    [("on_several_lines", "self.x == 0"), ("nested", "self.x == 0 or self.y == 1"), ("keeps", "after.x == self.x")],
)
def test_a_false_conjunction_stands_once_with_its_false_part(prop, part):
    line, *values = rows(Conjunctions, prop)
    assert line.endswith(f"→ false (the false part: {part})")
    assert "x = 1 since step 1 (up)" in " ".join(values) and "return" not in " ".join(values)


def test_a_step_property_has_the_values_before_and_after():
    assert rows(bugs.Tank, "rises") == [
        "return after.level >= self.level → false",
        "before level = 3 from the start",
        "after level = 0 since step 2 (drain)",
    ]


@pytest.mark.parametrize(
    ("model", "line"),
    [(bugs.Asserts, "assert self.level < 2 → false"), (bugs.Overflows, "self.level = self.level + 1")],
)
def test_a_model_error_has_its_line_and_asks_about_its_step(model, line):
    assert rows(model, "filled") == [line, "level = 3 from the start"]
    assert violation(model, "filled").next_question == "@2"


def test_a_choice_that_the_run_only_reads_takes_no_row():
    assert "initial choice" not in rows_of(violation(bugs.Drawn, "closed"))


def test_a_run_that_ends_has_the_guard_of_each_timeout_of_the_live_nodes():
    assert rows(bugs.Waits, "termination", n=2, crashes=1, slow_links=0) == [
        "At the end, the timeouts and rules of the live nodes:",
        "boot node 0 stopped: self.status[i] == 'new' is false",
        "nobody_higher node 0 stopped: self.status[i] == 'probing' is false",
        "all_halted node 0 stopped: self.status[i] == 'halting' is false",
        "give_up node 0 stopped: self.status[i] == 'follows' is false",
    ]


def test_a_loop_has_the_line_that_restarts_a_timer():
    assert rows(bugs.Futile, "termination", n=2) == [
        "In the loop, the timeouts and rules of the live nodes:",
        "poll nodes 0, 1 runs once",
        "promote nodes 0, 1 restarted after 20 of 60, by poll",
    ]


def test_a_rule_that_the_budget_does_not_reach_keeps_its_row(monkeypatch):
    monkeypatch.setattr(rule_table, "portion", lambda share: lambda: True)
    assert "promote nodes 0, 1 is not taken; --why promote says why" in rows(bugs.Futile, "termination", n=2)


class Flickers(Election):
    is_calm = Var(bool)
    leads = Map(Node, bool)

    @timeout(after=20)
    def flip(self):
        self.is_calm = not self.is_calm

    @timeout(i=Node, after=60)
    def win(self, i):
        when(not self.leads[i] and self.is_calm)
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]


def test_a_timer_that_a_guard_stops_says_how_far_it_gets():
    assert "win nodes 0, 1 stopped after 20 of 60: self.is_calm is false" in rows(Flickers, "termination", n=2)


class Stuck(Election):
    """A message waits for a guard, a rule has no fairness, and a rule has a second argument."""

    has_sent = Var(bool)
    is_ready = Map(Range(2), bool, initial=[False, True])
    leads = Map(Node, bool)
    net = Network(Node, carries=None)

    @rule
    def send(self):
        when(not self.has_sent)
        self.has_sent = True
        self.net.send(0, 1, None)

    @rule(i=Node, k=Range(2))
    def pick(self, i, k):
        when(i == 0)
        when(self.is_ready[k])
        when(self.leads[1])

    @rule(i=Node, fair=None)
    def volunteer(self, i):
        when(i == 0 and self.has_sent)
        self.leads[i] = True

    @receive(net)
    def hear(self, i, sender, message):
        when(self.is_ready[0])

    def is_leader(self, i):
        return self.leads[i]


def test_the_table_has_handlers_that_wait_optional_steps_and_further_arguments():
    table = rows(Stuck, "termination", n=2)
    assert "pick node 0 (k=0) stopped: self.is_ready[k] is false" in table
    assert "pick node 0 (k=1) stopped: self.leads[1] is false" in table
    assert "volunteer node 0 could run, but need not: it has no fairness" in table
    assert any(re.fullmatch(r"hear node 1 \(sender=0.*\) stopped: self.is_ready\[0\] is false", r) for r in table)


@pytest.mark.parametrize(("model", "prop"), [(bugs.Unguarded, "uniqueness"), (bugs.Futile, "termination")])
def test_the_name_of_the_property_asks_for_the_same_rows(model, prop):
    verdict = violation(model, prop, n=2)
    same, other = ask(verdict, prop, "no_stuck_state")
    assert rows_of(verdict) in text_of(same)
    assert same.answer.further[0] == verdict.next_question
    assert "there is no counterexample to no stuck state" in text_of(other)


def test_a_result_stays_with_its_arrow_at_any_width():
    verdict = violation(bugs.LongLease, "uniqueness", n=2)
    assert not [row for width in range(40, 120) for row in SliceLayout(width).rows(verdict) if row.endswith("→")]


def test_the_proposed_commands_can_be_pasted(tmp_path: Path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    main(["run", f"{bugs.__file__}:TwoVotes", "--property", "uniqueness"])
    for _ in range(2):
        command = re.findall(r"conclave (replay --why .*)", capsys.readouterr().out)[-1]
        assert main(shlex.split(command)) == 1
    assert "self.voted[i] = None" in capsys.readouterr().out


class Negations(Election):
    leader = Var(Optional(Node))
    is_open = Var(bool, initial=True)

    @rule
    def negated(self):
        when(not self.is_open)

    @rule
    def unequal(self):
        when(self.n != 2)

    @rule
    def absent(self):
        when(self.is_open and self.leader not in (None, 0))

    @rule
    def present(self):
        when(self.leader is not None)

    @rule
    def neither(self):
        when(not (self.is_open and self.n == 2))

    def is_leader(self, i):
        return self.leader == i


@pytest.mark.filterwarnings("ignore:the model has only one state")
def test_a_guard_is_quoted_without_when_and_without_a_double_negation():
    assert rows(Negations, "termination", n=2)[1:] == [
        "negated stopped: self.is_open is true",
        "unequal stopped: self.n == 2 is true",
        "absent stopped: self.leader in (None, 0) is true",
        "present stopped: (self.leader is None) is true",
        "neither stopped: (self.is_open and self.n == 2) is true",
    ]
