"""A type that ends with a bound refutes nothing when that bound is widened. With ``LAST = 4``, all properties hold."""

import pytest

from conclave import check
from conclave.semantics.requests.widening import WIDENING_SECONDS
from tests.language.snippets import load_class

BALLOTS = """
from conclave import *

LAST = {last}

class Ballots(Model):
    Ballot = Record(round=Range(LAST + 1), is_urgent=bool)
    round = Var(int)
    has_won = Var(bool)

    @rule(fair=None)
    def time_out(self):
        when(self.round < 4 and not self.has_won)
        within(self.round < LAST)
        self.round += 1
{win}
        when(not self.has_won)
        self.has_won = True

    def is_over(self):
        return self.has_won

    @temporal
    def ends(self):
        return eventually(self.is_over)

    @temporal
    def can_end(self):
        return AG(EF(self.is_over))
"""
WINS = {
    "record": """
    @rule(ballot=Ballot)
    def win(self, ballot):
        when(ballot.round == self.round)""",
    "inline": """
    @rule(ballot=Optional(Range(LAST + 1)))
    def win(self, ballot):
        when(ballot == self.round)""",
    "loop": """
    @rule
    def win(self):
        when(any(ballot.round == self.round for ballot in self.Ballot))""",
    "stored": """
    winner = Var(Optional(Ballot))

    @rule(rival=Ballot)
    def win(self, rival):
        when(not self.has_won)
        self.winner = self.Ballot(round=self.round, is_urgent=rival.is_urgent)""",
    "key": """
    is_used = Map(Range(LAST + 1), bool)

    @rule
    def win(self):
        when(any(ballot == self.round for ballot in self.is_used))""",
}


@pytest.fixture(autouse=True)
def ample_time(monkeypatch):
    monkeypatch.setenv(WIDENING_SECONDS, "600")


def signs(win, last):
    result = check(load_class(BALLOTS.format(win=win, last=last)), engine="explorer")
    return {verdict.property: verdict.sign for verdict in result.verdicts}


@pytest.mark.parametrize("kind", WINS)
def test_the_end_of_a_type_refutes_nothing(kind):
    assert {*signs(WINS[kind], last=4).values()} == {"✓"}
    assert {*signs(WINS[kind], last=2).values()} <= {"✓", "◐", "?"}


def test_a_guard_refutes_beside_such_a_type():
    found = signs(WINS["record"] + "\n        when(self.round != 4)", last=2)
    assert found["ends"] == "✗"
