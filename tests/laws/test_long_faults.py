"""Wider limits show what a node does after more attempts to reach a store than the bound on its terms allows."""

from random import Random

import pytest

from tests.laws.question import HOLDS, MODEL_ERROR, UNKNOWN, VIOLATED, Question
from tests.laws.relations import assert_verdict
from tests.laws.subjects import case
from tests.laws.widening import factor_for
from tests.random_cases import large, middle, some

pytestmark = pytest.mark.soundness

RETRIES = """
from conclave import Counter, Election, Map, Optional, Param, Party, Range, Var, timeout, when, within

N = Election.Node


class M(Election):
    n = Param(2)
    store = Party("store", crashes=1, restarts=1)
    Term = {term}
    term = Map(N, Term)
    epoch = Var(Term)
    tries = Map(N, int)
    holder = Var(Optional(N))

    @timeout(i=N, after=(1000, {longest}))
    def campaign(self, i):
        when(self.holder is None and self.tries[i] < {attempts})
        {bound}
        self.term[i] += 1
        if self.is_up(self.store) and {is_ahead}:
            self.holder = i
            self.epoch = self.term[i]
        else:
            self.tries[i] += 1

    def is_leader(self, i):
        return self.holder == i or ({promotes} and self.tries[i] == {attempts})

    def can_elect(self):
        return self.is_up(self.store)
"""
AHEAD = "self.term[i] > self.epoch"
BOUNDS = {
    "spread": {"term": "Counter(spread=3)", "bound": "", "is_ahead": AHEAD},
    "within": {"term": "int", "bound": "within(self.term[i] < 3)", "is_ahead": AHEAD},
    "absolute": {"term": "int", "bound": "within(self.term[i] < 3)", "is_ahead": "self.term[i] > 0"},
    "range": {"term": "Range(0, 4)", "bound": "within(self.term[i] < 3)", "is_ahead": "self.term[i] > 0"},
    "two bounds": {"term": "int", "bound": "within(self.term[i] < 3 and self.tries[i] < 99)", "is_ahead": AHEAD},
}


LAST_TERM = 3
"""The limit of each bound in this file."""


@pytest.mark.parametrize("seed", some(range(6), 1))
@pytest.mark.parametrize("bound", ["spread", "within", middle("range"), large("absolute"), large("two bounds")])
def test_the_last_attempt_counts_if_it_fits_into_the_outage(bound: str, seed: int) -> None:
    random = Random(f"{bound} {seed}")
    attempts = random.randint(6, 11) if seed < 3 else random.randint(13, 30)
    promotes = random.random() < 0.5
    longest = random.choice([1000, 1210])
    source = RETRIES.format(attempts=attempts, promotes=promotes, longest=longest, **BOUNDS[bound])
    question = Question(source).about("uniqueness" if promotes else "termination")
    question = question.widened(factor_for(LAST_TERM, attempts))

    # The attempts are at least 1000 apart, and the outage may begin and end at one.
    assert_verdict(question.given(longest_outage=1000 * (attempts - 1)), VIOLATED)
    # Terms that are no counters get a ceiling, and a wider check in which no run reaches it has no proof (bounds.md).
    unrefuted = (HOLDS, UNKNOWN) if bound in ("absolute", "range") else (HOLDS,)
    assert_verdict(question.given(longest_outage=1000 * (attempts - 2)), *unrefuted)


@pytest.mark.parametrize("seed", some(range(8), 1))
def test_rounds_that_fail_after_a_long_outage_do_not_hold_with_room_for_it(seed: int) -> None:
    random = Random(seed)
    failures = random.randint(3, 6)
    question = case("outage_catch_up").given(hi=random.choice([600, 610])).about("recovery")
    for use in ("min({}, ", "[i] < {}", "[i] == {}"):
        question = question.edited(use.format(2), use.format(failures))
    assert_verdict(question.widened(factor_for(2, failures + 2)), VIOLATED, UNKNOWN)


@pytest.mark.parametrize("bound", some(["spread", "within", "range", "absolute"], 2))
def test_a_distance_beyond_the_bound_is_reached(bound: str) -> None:
    distance = Random(bound).randint(13, 40)
    promotes = f"self.term[i] > self.epoch + {distance} or False"
    source = RETRIES.format(attempts=1, promotes=promotes, longest=1000, **BOUNDS[bound])
    question = Question(source).edited("self.tries[i] += 1", "pass").about("uniqueness")
    assert_verdict(question.widened(factor_for(LAST_TERM, distance + 1)), VIOLATED)


def test_a_count_that_leaves_its_range_beyond_the_bound_does_not_hold() -> None:
    """The range may have been chosen for the bound, so the answer may be unknown."""
    source = RETRIES.format(attempts=20, promotes=True, longest=1000, **BOUNDS["range"])
    question = Question(source).edited("N, int", "N, Range(0, 9)").about("no model error")
    assert_verdict(question.widened(factor_for(LAST_TERM, 9)), MODEL_ERROR, UNKNOWN)


PHASES = """
from typing import Literal

from conclave import Counter, Election, Map, Param, Party, timeout, when

N = Election.Node


class M(Election):
    n = Param(2)
    store = Party("store", crashes=1, restarts=1)
    term = Map(N, Counter(spread={spread}))
    role = Map(N, Literal["calm", "worried", "desperate", "leader"])
    retried = Map(N, bool)

    @timeout(i=N, after=(1000, 2000))
    def campaign(self, i):
        when(i == 1 and self.role[i] != "leader" and not (self.role[i] == "desperate" and self.retried[i]))
        self.term[i] += 1
        if self.is_up(self.store):
            self.role[i] = "leader"
        elif self.retried[i]:
            self.role[i] = "worried" if self.role[i] == "calm" else "desperate"
        self.retried[i] = not self.retried[i] and self.role[i] != "leader"

    @timeout(i=N, after=(100, 1900))
    def poll(self, i):  # makes the search large
        pass

    def is_leader(self, i):
        return self.role[i] == "leader"

    def can_elect(self):
        return self.is_up(self.store)
"""


@pytest.mark.full
@pytest.mark.parametrize("spread", [3, 2, 4])
def test_a_large_model_that_counts_in_a_role_and_a_flag_gives_up(spread: int) -> None:
    question = Question(PHASES.format(spread=spread)).about("termination")
    assert_verdict(question.widened(factor_for(spread, 5)), VIOLATED)


WITHOUT_DURATIONS = """
from conclave import Counter, Election, Map, Param, Party, Timer, rule, timeout, when

N = Election.Node


class M(Election):
    n = Param(2)
    store = Party("store", crashes=1, restarts=1)
    term = Map(N, Counter(spread=3))
    tries = Map(N, int)
    leads = Map(N, bool)
    wait = {wait}

    @{mark}
    def campaign(self, i):
        when(i == 1 and self.wait[i] == 0 and not self.leads[i] and self.tries[i] < {attempts})
        self.wait[i] = {ticks}
        self.term[i] += 1
        self.tries[i] += 1
        self.leads[i] = self.is_up(self.store)

    def is_leader(self, i):
        return self.leads[i]

    def can_elect(self):
        return self.is_up(self.store)
"""
WAITS = {
    "timer": {"wait": "Timer(N, most=2)", "ticks": 2, "mark": "rule(i=N, prompt=True)"},
    "timeout": {"wait": "Map(N, int)", "ticks": 0, "mark": "timeout(i=N)"},
    "both": {"wait": "Timer(N, most=2)", "ticks": 2, "mark": "timeout(i=N)"},
}


@pytest.mark.parametrize("seed", some(range(3), 1))
@pytest.mark.parametrize("wait", ["timer", "timeout", large("both")])
def test_the_last_attempt_counts_however_a_node_waits(wait: str, seed: int) -> None:
    attempts = Random(f"{wait} {seed}").randint(30, 45)
    question = Question(WITHOUT_DURATIONS.format(attempts=attempts, **WAITS[wait])).about("termination")
    assert_verdict(question.widened(factor_for(LAST_TERM, attempts)), VIOLATED)
