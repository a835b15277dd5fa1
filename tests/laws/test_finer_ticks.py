"""Giving the limit that a ◐ names, or a finer ``resolution=``, changes no verdict and no list of counterexamples.

Whole ticks are exact only while ties count. So each model here has a run that needs timers to miss a tie narrowly.
"""

from dataclasses import replace

import pytest

from conclave import check
from conclave.semantics.results.cutoffs import CutoffKind
from conclave.semantics.results.verdict import Others
from tests.laws.question import BOUNDED, HOLDS, VIOLATED, Question, answer
from tests.laws.relations import assert_verdict, require
from tests.laws.subjects import TIMED, chosen, subject
from tests.random_cases import some

pytestmark = [pytest.mark.soundness, pytest.mark.filterwarnings("ignore::conclave.errors.ConclaveWarning")]

ROUNDS = """
from conclave import Election, Map, Network, Param, Range, Var, receive, rule, timeout, when

N = Election.Node


class M(Election):
    needed = Param(1)
    count = Var(Range(needed + 1))
    has_begun = Var(bool)
    stands = Map(N, bool)
    is_elected = Var(bool)
{prelude}
    @timeout(i=N, after=(100, 400), random=True)
    def stand(self, i):
        when(self.has_begun and not self.is_elected and not self.stands[i])
        self.stands[i] = True

    @timeout(by=None, after=200)
    def decide(self):
        when(self.has_begun and not self.is_elected)
        self.is_elected = self.count < self.needed or not all(self.stands[j] for j in self.Node)
        for j in self.Node:
            self.stands[j] = False

    def is_leader(self, i):
        return self.is_elected and i == 0
"""
"""Once the prelude has counted to ``needed``, a round fails if three nodes stand between 100 and 200."""

SILENCE = """
    has_greeted = Var(bool)
    net = Network(N, carries=None)

    @rule(prompt=True)
    def greet(self):
        when(not self.has_greeted)
        self.has_greeted = True
        self.net.send(0, 1, None)

    @timeout(by=None, after=100)
    def watch(self):
        when(not self.has_begun and self.count < self.needed)
        self.count += 1

    @receive(net)
    def hear(self, i, sender, message):
        self.has_begun = True
"""

HASTE = """
    @timeout(by=None, after=200)
    def watch(self):
        when(not self.has_begun and self.count < self.needed)
        self.count += 1

    @timeout(by=None, after=100)
    def begin(self):
        when(not self.has_begun)
        self.has_begun = True
"""

ALL_STAND = """
from conclave import Election, Map, timeout, when


class M(Election):
    stands = Map(Election.Node, bool)

    @timeout(i=Election.Node, after=(100, 200), random=True)
    def stand(self, i):
        when(not self.stands[i])
        self.stands[i] = True

    def is_leader(self, i):
        return all(self.stands[j] for j in self.Node)
"""

STALL = 800
"""The default one of ``SILENCE``: the sum of its timeouts, and one tick."""


def after_silence(ticks: int) -> Question:
    question = Question(ROUNDS.format(prelude=SILENCE), is_bounded=True)
    return question.given(needed=ticks).about("termination")


def assert_ticks_change_nothing(question: Question, parts: int = 2) -> None:
    """The default stall ends with one tick, so the finer question is given the stall of the first."""
    first = answer(question)
    has_stall = bool(first.bounded_by([CutoffKind.STALL]))
    named = question.given(longest_stall=first.longest_stall) if has_stall else question
    decided = first.having(HOLDS) | first.having(VIOLATED)
    for other in named, named.given(resolution=first.tick / parts):
        found = answer(other)
        changed = [name for name in decided - found.unfinished if found.verdicts[name] != first.verdicts[name]]
        require(not changed, f"the verdict changes: {changed}", question, other)


def counterexamples(question: Question):
    (name,) = question.properties
    with question.as_file() as path:
        run = check(f"{path}:M", properties=name, counterexamples=9, **dict(question.parameters))
    several = run.verdict(name).counterexamples
    return {frozenset(one.uses) for one in several.found}, several.others


def test_near_ties_are_searched_after_the_whole_stall() -> None:
    assert_verdict(after_silence(STALL // 100), VIOLATED)


@pytest.mark.middle
@pytest.mark.parametrize("ticks", [7, 8, 9])
def test_the_named_stall_and_a_finer_tick_change_no_verdict(ticks: int) -> None:
    question = after_silence(ticks)
    assert_verdict(question, VIOLATED if 100 * ticks <= STALL else BOUNDED)
    if answer(question).having(VIOLATED):
        assert_verdict(question.given(longest_stall=STALL, resolution=50), VIOLATED)
    else:
        assert_ticks_change_nothing(question)


@pytest.mark.middle
def test_near_ties_are_searched_after_the_whole_of_a_wider_stall() -> None:
    assert_verdict(replace(after_silence(2 * STALL // 100), is_bounded=False).widened(2), VIOLATED)


@pytest.mark.middle
@pytest.mark.parametrize("name", chosen(TIMED, "Vote-0 Lock-6"))
def test_they_change_no_verdict_of_any_timed_model(name: str) -> None:
    assert_ticks_change_nothing(subject(name))


@pytest.mark.parametrize("budget", some(["auto", 2, "unlimited"], 1))
def test_near_ties_are_searched_with_all_early_timeouts_that_a_proof_covers(budget: int | str) -> None:
    question = Question(ROUNDS.format(prelude=HASTE)).given(needed=2, early_timeouts=budget)
    assert_verdict(question.about("termination"), VIOLATED)


@pytest.mark.parametrize("parameters", some([{}, {"resolution": 10}, {"n": 6}, {"n": 4, "resolution": 50}], 1), ids=str)
def test_no_counterexample_needs_a_tie_for_lack_of_ticks(parameters: dict[str, int]) -> None:
    question = Question(ALL_STAND).given(**parameters).about("uniqueness")
    assert counterexamples(question) == ({frozenset(["stand"])}, Others.NONE)


@pytest.mark.middle
@pytest.mark.parametrize("parameters", [{}, {"resolution": 50}], ids=str)
def test_no_lasso_needs_a_tie_for_lack_of_ticks(parameters: dict[str, int]) -> None:
    question = Question(ROUNDS.format(prelude=HASTE)).given(needed=0, **parameters).about("termination")
    assert counterexamples(question) == ({frozenset(["begin", "stand", "decide"])}, Others.NONE)
