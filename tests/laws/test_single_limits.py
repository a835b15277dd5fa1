"""A bug that lies beyond a single limit gets no ✓. With two limits, the ◐ for one would hide that the other is lost."""

import pytest

from tests.laws.question import BOUNDED, VIOLATED, Question
from tests.laws.relations import assert_verdict
from tests.laws.subjects import case

pytestmark = pytest.mark.soundness

IMPATIENT = """
from conclave import *

class Impatient(Election):
    n = Param(2)
    has_answer = Var(bool)
    retries = Var(Range(7))

    @rule(i=Election.Node)
    def answer(self, i):
        when(i == 0 and not self.has_answer)
        self.has_answer = True

    @timeout(i=Election.Node)
    def retry(self, i):
        when(i == 1 and not self.has_answer and self.retries < 6)
        self.retries += 1

    def is_leader(self, i):
        return i == 0 and self.has_answer and self.retries < 6
"""

CHASE = """
from conclave import *

class Chase(Model):
    ahead = Var(int)
    behind = Var(int)
    steps = Var(Range(13))

    @rule()
    def advance(self):
        when(self.steps == 0)
        self.ahead += 1

    @rule()
    def follow(self):
        when(self.behind < self.ahead and self.steps < 12)
        self.behind += 1
        self.steps += 1

    @invariant
    def is_short(self):
        return self.steps < 12
"""


def assert_no_false_proof(question: Question, **wider_limit: int) -> None:
    assert_verdict(question.given(**wider_limit), VIOLATED)
    assert_verdict(question, BOUNDED, VIOLATED)


def test_a_long_pause() -> None:
    question = case("counted_probes").given(pauses=1, slow_links=0).about("uniqueness")
    assert_no_false_proof(question, longest_stall=80)


def test_a_long_stall() -> None:
    question = case("counted_probes").given(pauses=0, slow_links=1).about("uniqueness")
    assert_no_false_proof(question, longest_stall=80)


def test_many_early_timeouts() -> None:
    assert_no_false_proof(Question(IMPATIENT, is_bounded=True).about("termination"), early_timeouts=6)


def test_a_wide_gap_that_closes_step_by_step() -> None:
    assert_verdict(Question(CHASE).about("is short"), VIOLATED)
