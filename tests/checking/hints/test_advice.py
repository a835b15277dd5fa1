"""Advice may not hide a bug. Each case follows a piece of advice to the letter, and compares the violations.

A violation may vanish only if the advice has said what it stops checking, or the new result names what it leaves out.
"""

import re
from dataclasses import dataclass

import pytest

from conclave import check
from conclave.semantics.results.verdict import Outcome
from tests.language.snippets import load_class

pytestmark = [pytest.mark.filterwarnings("ignore:no node leads"), pytest.mark.usefixtures("trials")]

HEAD = """
from conclave import *
Node = Election.Node

class Draft(Election):
    n = Param(2)
    leads = Map(Node, bool)
    def is_leader(self, i):
        return self.leads[i]
"""
WARNS = re.compile("stops checking|accepts this run|assum")


@dataclass(frozen=True)
class Case:
    """``advice`` finds the advice, whose groups fill in ``new``. That replaces ``old``, or else ends the class."""

    body: str
    advice: str
    new: str
    old: str = ""
    vanishes: tuple[str, ...] = ()
    crashes: int = 0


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
STALE = """
    claims = ("uniqueness",)
    term = Map(Node, Range(3))
    @rule(i=Node)
    def take(self, i):
        when(not self.leads[i])
        self.term[i] = max(self.term.values()) + 1
        self.leads[i] = True
"""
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
CASES = {
    "not meant to recover": Case(RESIGNS, r"write (claims = all_but\(.*?\))", r"\1  #", "claims =", ("recovery",)),
    "takes turns": Case(RESTLESS, r"let (takes_turns)\(\) return (\w+)", r"def \1(self): return \2", "", ("recovery",)),
    "announces": Case(SILENT, r"let (announces)\(\) return (\w+)", r"def \1(self): return \2", "", ("agreement",)),
    "bound as guard": Case(GIVES_UP, r"into (within\(.*?\))", r"\1", "when(self.tries < 2)", ("termination",)),
    "majority": Case(NEEDS_ALL, r"write (def can_elect.*?up\(\))", r"\1", vanishes=("termination",), crashes=1),
    "strong": Case(STARVED, r'(fair="strong") on take', r"@rule(i=Node, \1)", "@rule(i=Node)", ("termination",)),
    "prompt": Case(LATE, r"(prompt=True) would", r"@rule(by=None, \1)", "@rule(by=None)", ("recovery",)),
    "probability 1": Case(
        TOSSES,
        r"write (claims = .*besides=)<the present claims>",
        r'\1("termination",))  #',
        "claims =",
        ("termination",),
    ),
    "term_of": Case(STALE, r"write (def term_of.*?);", r"\1", vanishes=("uniqueness",)),
    "timeout": Case(FLOODS, r"write (@timeout) in place of @rule", r"\1", "@rule"),
    "bound on a link": Case(FLOODS, r"write (within\(.*? < 2\))", r"\1; self.net.send", "self.net.send"),
    "bound on a queue": Case(COUNTS, r"begin turn with (within\(.*? < 3\))", r"\1; self.turns.", "self.turns."),
}


@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_no_violation_vanishes_unannounced(case):
    before = check(load_class(HEAD + case.body), engine="explorer", crashes=case.crashes)
    texts = [*before.notes, *(text for verdict in before.verdicts for text in (verdict.why, verdict.reason))]
    sentences = [sentence for text in texts for sentence in text.split(". ")]
    advice = next(match for sentence in sentences if (match := re.search(case.advice, sentence)))

    new = advice.expand(case.new)
    body = case.body.replace(case.old, new) if case.old else f"{case.body}    {new}\n"
    after = check(load_class(HEAD + body), engine="explorer", crashes=case.crashes)

    assert before.violated
    assert before.violated.keys() - after.violated.keys() == set(case.vanishes)
    for note in before.notes:
        if advice[0] in note and "Tried:" in note:
            assert all(name in note and after.verdict(name).is_proof for name in case.vanishes)
    assert not any("gave no verdict" in note for note in before.notes)
    has_warned = WARNS.search(advice.string)
    for name in case.vanishes:
        assert has_warned or after.verdict(name).outcome is Outcome.UNKNOWN or after.verdict(name).limit_qualifier


def test_taking_turns_is_no_advice_for_a_loop_without_a_leader():
    body = """
    claims = ("termination", "recovery")
    is_over = Var(bool)
    spins = Var(bool)
    @rule
    def go_on(self):
        self.is_over = self.is_over or self.leads[0]
        self.leads[0] = not self.is_over
        self.spins = not self.spins
    def leader_of(self, i):
        return 0 if self.leads[0] else None
"""
    run = check(load_class(HEAD + body))
    assert list(run.violated) == ["recovery"] and not any("takes_turns" in note for note in run.notes)
