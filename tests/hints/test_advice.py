"""Advice may not hide a bug: it mends the model, and never proposes to check less."""

import re
from dataclasses import dataclass, field
from typing import Any

import pytest

from tests.editing import edited
from tests.hints.flawed_elections import HASTY, STALE, STANDBY, TIES, advice_of, explore

pytestmark = [pytest.mark.filterwarnings("ignore:no node leads"), pytest.mark.usefixtures("trials")]


@dataclass(frozen=True)
class Case:
    """``advice`` finds the advice, whose groups fill in the new text of each of the ``edits``."""

    body: str
    advice: str
    edits: dict[str, str]
    parameters: dict[str, Any] = field(default_factory=dict)

    def followed(self, texts):
        [advice] = {match[0]: match for text in texts if (match := re.search(self.advice, text))}.values()
        body = self.body
        for old, new in self.edits.items():
            body = edited(body, old, advice.expand(new))
        return explore(body, **self.parameters)


RESTLESS = """
    claims = all_but("agreement", "no stuck state", "no dead end")
    @rule(i=Node)
    def take(self, i):
        when(not self.leads[i])
        for j in self.Node:
            self.leads[j] = j == i
    def leader_of(self, i):
        return 0 if self.leads[0] else 1 if self.leads[1] else None
"""
RESIGNS = """
    claims = all_but("agreement", "no stuck state", "no dead end")
    is_over = Var(bool)
    @rule
    def go_on(self):
        when(not self.is_over)
        self.is_over = self.leads[0]
        self.leads[0] = not self.is_over
"""
SILENT = """
    claims = ("agreement",)
    @rule(i=Node)
    def take(self, i):
        when(not any(self.leads.values()))
        self.leads[i] = True
    def leader_of(self, i):
        return i if self.leads[i] else None
"""
GIVES_UP = """
    claims = ("termination",)
    tries = Var(Range(9))
    @rule
    def retry(self):
        when(self.tries < 2)
        self.tries += 1
    @rule
    def win(self):
        when(self.tries > 2 and not self.leads[0])
        self.leads[0] = True
"""
NEEDS_ALL = """
    claims = ("termination",)
    @rule(i=Node)
    def take(self, i):
        when(not any(self.leads.values()) and not self.suspects(i, 1 - i))
        self.leads[i] = True
"""
STARVED = """
    claims = ("termination",)
    is_open = Var(bool)
    @rule
    def flip(self):
        self.is_open = not self.is_open
    @rule(i=Node)
    def take(self, i):
        when(self.is_open and not self.leads[i])
        self.leads[i] = True
"""
LATE = """
    claims = ("recovery",)
    lease = Timer(most=2)
    @rule(by=None)
    def renew(self):
        when(self.lease < 2)
        self.lease = 2
        self.leads[0] = True
    @rule(by=None, prompt=True)
    def step_down(self):
        when(self.lease == 0 and self.leads[0])
        self.leads[0] = False
    def leader_of(self, i):
        return 0 if self.leads[0] else None
"""
TOSSES = """
    claims = ("termination",)
    tosses = Var(bool)
    @rule(wins=Uniform(bool))
    def toss(self, wins):
        when(not self.leads[0])
        self.tosses = not self.tosses
        self.leads[0] = wins
"""
BABBLED_AT = """
    claims = ("recovery",)
    latency = Param(5)
    slow_links = Param(0)
    stranger = Party("stranger")
    lan = Network(Node, carries=bool)
    noise = Network(Node, stranger, carries=bool)
    @timeout(i=Node, after=1000)
    def advertise(self, i):
        when(self.is_leader(i))
        self.lan.send(i, 1 - i, True)
    @timeout(s=stranger, after=1000)
    def babble(self, s):
        self.noise.send(s, 1, False)
    @timeout(i=Node, after=3610)
    def master_down(self, i):
        when(not self.is_leader(i))
        self.leads[i] = True
    @receive(lan)
    def on_valid(self, i, sender, message):
        restart_timer(self.master_down, i)
    @receive(noise)
    def on_invalid(self, i, sender, message):
        restart_timer(self.master_down, i)
    def is_leader(self, i):
        return i == 0 or self.leads[i]
"""
FISCHER = """
    claims = ("uniqueness",)
    write = Param(3)
    wait = Param(2)
    owner = Var(Optional(Node))
    phase = Map(Node, Range(3))
    @rule(i=Node)
    def look(self, i):
        when(self.phase[i] == 0 and self.owner is None)
        self.phase[i] = 1
    @timeout(i=Node, after=write)
    def claim(self, i):
        when(self.phase[i] == 1)
        self.owner = i
        self.phase[i] = 2
    @timeout(i=Node, after=wait)
    def enter(self, i):
        when(self.phase[i] == 2)
        self.phase[i] = 0
        self.leads[i] = self.owner == i
"""
HIDDEN_BY = {
    "a majority, vacuously": (BABBLED_AT, {"crashes": 1}),
    "a majority": (NEEDS_ALL, {"crashes": 1}),
    "prompt in Fischer's protocol": (FISCHER, {}),
    "prompt in a loop": (LATE, {}),
    "strong fairness": (STARVED, {}),
    "takes_turns": (RESTLESS, {}),
    "announces": (SILENT, {}),
    "all_but": (RESIGNS, {}),
    "within": (GIVES_UP, {}),
}


@pytest.mark.parametrize(("body", "parameters"), HIDDEN_BY.values(), ids=HIDDEN_BY)
def test_no_advice_is_given_and_no_worker_starts_if_only_a_weaker_check_would_pass(body, parameters, monkeypatch):
    monkeypatch.setattr("conclave.workers.runner.Runner.task", lambda *_: pytest.fail("a trial has started"))
    run = explore(body, **parameters)
    assert run.violated and advice_of(run) == []


def test_a_loop_of_probability_0_is_named_beside_its_run_and_without_a_way_to_pass():
    run = explore(TOSSES)
    assert advice_of(run) == [] and "the same random choices repeat" in run.verdict("termination").why.lower()


SPLITS = TIES.format(wins="True")
UNORDERED = """
    claims = ("uniqueness",)
    @timeout(i=Node)
    def win(self, i):
        when(i == 0 and not self.leads[0])
        self.leads[0] = True
    @timeout(i=Node, random=False)
    def step_in(self, i):
        when(i == 1 and not any(self.leads.values()))
        self.leads[1] = True
"""
TRUSTS = """
    claims = ("recovery",)
    net = Network(Node, carries=None)
    @receive(net)
    def on_beat(self, i, sender, message):
        pass
    def is_leader(self, i):
        return i == 0 or self.leads[i]
    def leader_of(self, i):
        return i if self.leads[i] else 0
"""
ASKS_ONCE = """
    claims = ("termination",)
    has_asked = Var(bool)
    net = Network(Node, carries=None)
    @rule
    def ask(self):
        when(not self.has_asked)
        self.has_asked = True
        self.net.send(0, 1, None)
    @receive(net)
    def on_ask(self, i, sender, message):
        self.leads[sender] = True
"""
ON_TIME = {"slow_links": 0}
MENDS = {
    "random": Case(SPLITS, r"@timeout\((random=True)\) for stand", {"@timeout(i=Node": r"@timeout(i=Node, \1"}),
    "a random range": Case(
        edited(SPLITS, "(i=Node)", "(i=Node, after=2)"), r"(after=.*?random=True)\) for stand", {"after=2": r"\1"}
    ),
    "a rule that is a timeout": Case(
        edited(SPLITS, "@timeout", "@rule"),
        r"(@timeout)\((random=True)\) in place of @rule",
        {"@rule(": r"\1(\2, "},
    ),
    "term_of": Case(STALE, r'"(def term_of.*?)"', {"@rule": r"\1\n    @rule"}),
    "a setting": Case(HASTY, r"With silence=(\d+),", {"Param(2)": r"Param(\1)"}, ON_TIME),
}


@pytest.mark.parametrize("case", MENDS.values(), ids=MENDS)
def test_following_advice_makes_the_property_hold_with_the_same_faults_and_not_vacuously(case):
    before = explore(case.body, **case.parameters)
    after = case.followed(before.notes)

    assert before.violated and not after.violated
    assert all(after.verdict(name).is_proof and not after.verdict(name).vacuous for name in before.violated)


NEEDS_NEW_CODE = {
    "durations": (UNORDERED, {}),
    "restart_timer": (edited(STANDBY, "restart_timer(self.take_over, i)", "pass"), ON_TIME),
    "heartbeats": (TRUSTS, {"crashes": 1}),
    "a missing timeout": (ASKS_ONCE, {"losses": 1}),
}


@pytest.mark.parametrize(("body", "parameters"), NEEDS_NEW_CODE.values(), ids=NEEDS_NEW_CODE)
def test_a_remedy_that_cannot_be_tried_is_not_printed(body, parameters):
    run = explore(body, **parameters)
    assert run.violated and advice_of(run) == []


FLOODS = """
    claims = ("uniqueness",)
    net = Network(Node, carries=bool)
    @rule(i=Node)
    def ping(self, i):
        when(i == 1)
        self.leads[0] = True
        self.leads[1] = self.net.count(1, 0) > 2
        self.net.send(1, 0, True)
    @receive(net)
    def on_ping(self, i, sender, message):
        pass
"""
COUNTS = """
    claims = ("uniqueness",)
    turns = Fifo(bool)
    @rule
    def turn(self):
        self.turns.append(True)
        self.leads[0] = True
        self.leads[1] = len(self.turns) > 5
"""
ENDLESS = {
    "timeout": Case(FLOODS, r"write (@timeout) in place of @rule", {"@rule": r"\1"}),
    "bound on a link": Case(
        FLOODS, r"write (within\(.*?)source, target(\) < 2\))", {"self.net.send": r"\g<1>1, 0\2; self.net.send"}
    ),
    "bound on a queue": Case(
        COUNTS, r"begin turn with (within\(len\()\.{3}(\) < 3\))", {"self.turns.": r"\1self.turns\2; self.turns."}
    ),
}


@pytest.mark.parametrize("case", ENDLESS.values(), ids=ENDLESS)
def test_a_remedy_for_endless_growth_hides_no_violation(case):
    before = explore(case.body)
    texts = [*before.notes, *(text for verdict in before.verdicts for text in (verdict.why, verdict.reason))]
    after = case.followed(texts)
    assert before.violated and before.violated.keys() <= after.violated.keys()
