"""A bound on the terms does not hide what a node does after many attempts to reach a store."""

from itertools import product
from random import Random

import pytest

from tests.laws.question import HOLDS, UNKNOWN, VIOLATED, Question, answer
from tests.laws.relations import require
from tests.laws.test_cases import case
from tests.random_cases import cases, some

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


@pytest.mark.parametrize("seed", some(range(6), 1))
@pytest.mark.parametrize("bound", BOUNDS)
def test_the_last_attempt_counts_if_it_fits_into_the_outage(bound: str, seed: int) -> None:
    random = Random(f"{bound} {seed}")
    attempts = random.randint(25, 40)
    promotes = random.random() < 0.5
    longest = random.choice([1000, 1210])
    source = RETRIES.format(attempts=attempts, promotes=promotes, longest=longest, **BOUNDS[bound])
    name = "uniqueness" if promotes else "termination"
    question = Question(source).about(name)

    # The attempts are at least 1000 apart, and the outage may begin and end at one.
    fitting = question.given(longest_outage=1000 * (attempts - 1))
    shorter = question.given(longest_outage=1000 * (attempts - 2))
    # Zones do not decide liveness at a bound on numbers that are compared with a constant.
    may_be_open = longest == 1210 and not promotes and BOUNDS[bound]["is_ahead"] != AHEAD
    for asked, right in (fitting, VIOLATED), (shorter, HOLDS):
        verdict = answer(asked).verdicts[name]
        require(verdict == right or (may_be_open and verdict == UNKNOWN), f"{name}: {verdict}", asked)


@pytest.mark.parametrize("seed", some(range(8), 1))
def test_rounds_that_fail_after_a_long_outage_get_no_proof(seed: int) -> None:
    random = Random(seed)
    failures = random.randint(3, 12)
    source = case("outage_catch_up").source
    for use in ("min({}, ", "[i] < {}", "[i] == {}"):
        source = source.replace(use.format(2), use.format(failures))
    question = Question(source).given(hi=random.choice([600, 610]), leader_within=100 * random.randint(20, 50))
    proved = answer(question).having(HOLDS) & {"termination", "recovery", "leader within"}
    require(not proved, f"{proved} hold", question)


DISTANCES = ["{a} > {b} + {k}", "{k} <= {a} - {b}", "{k} - ({a} - {b}) < 0", "({a} - {b}) * 1000 > {k}000"]


@pytest.mark.parametrize(("bound", "form"), some([*product(["spread", "within", "absolute", "range"], DISTANCES)], 2))
def test_a_distance_beyond_the_bound_gets_no_proof(bound: str, form: str) -> None:
    distance = Random(bound + form).randint(60, 90)  # more than a small model gets in any case
    is_far = form.format(a="self.term[i]", b="self.epoch", k=distance)
    source = RETRIES.format(attempts=1, promotes=f"{is_far} or False", longest=1000, **BOUNDS[bound])
    question = Question(source.replace("self.tries[i] += 1", "pass")).about("uniqueness")
    require(answer(question).verdicts["uniqueness"] == VIOLATED, "uniqueness is not violated", question)


RENEWALS = """
    @timeout(i=N, after=1000)
    def renew(self, i):
        when(self.holder == i)
        self.tries[i] = (self.tries[i] + 1) % {attempts}
"""


@pytest.mark.parametrize("seed", range(cases(4)))
def test_a_count_whose_values_a_leader_takes_harmlessly_gets_no_proof(seed: int) -> None:
    attempts = Random(seed).randint(55, 70)
    source = (RETRIES + RENEWALS).format(attempts=attempts, promotes=True, longest=1000, **BOUNDS["spread"])
    question = Question(source).about("uniqueness")
    require(answer(question).verdicts["uniqueness"] == VIOLATED, "uniqueness is not violated", question)


@pytest.mark.parametrize("spread", some([7, *range(1, 7), *range(8, 18)], 1))
def test_no_spread_hides_a_count_that_needs_a_longer_stall(spread: int) -> None:
    question = case("token_leaky").given(s=spread).about("uniqueness")
    require(answer(question).verdicts["uniqueness"] != HOLDS, "uniqueness holds", question)


@pytest.mark.parametrize("spread", some([7, 4], 1))
def test_an_idle_timer_hides_no_count_that_needs_a_longer_stall(spread: int) -> None:
    idle = "\n    @timeout(i=N, after=(100, 400))\n    def poll(self, i):\n        pass\n"
    question = Question(case("token_leaky").source + idle).given(s=spread).about("uniqueness")
    require(answer(question).verdicts["uniqueness"] != HOLDS, "uniqueness holds", question)


@pytest.mark.parametrize("attempts", some(range(60, 100, 10), 1))
def test_a_count_in_a_range_is_not_taken_for_a_term(attempts: int) -> None:
    source = RETRIES.format(attempts=attempts, promotes=True, longest=1000, **BOUNDS["range"])
    shared = Question(source.replace("Range(0, 4)", "Range(0, 256)").replace("N, int", "N, Term")).about("uniqueness")
    require(answer(shared).verdicts["uniqueness"] != HOLDS, "uniqueness holds", shared)
    too_small = Question(source.replace("N, int", f"N, Range(0, {attempts // 2})")).about("no model error")
    require(answer(too_small).verdicts["no model error"] != HOLDS, "no model error holds", too_small)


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


@pytest.mark.parametrize("spread", some([3, 2, 4], 1))
def test_a_large_model_that_counts_in_a_role_and_a_flag_gets_no_proof(spread: int) -> None:
    question = Question(PHASES.format(spread=spread)).about("termination")
    require(answer(question).verdicts["termination"] != HOLDS, "termination holds", question)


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
@pytest.mark.parametrize("wait", WAITS)
def test_the_last_attempt_counts_however_a_node_waits(wait: str, seed: int) -> None:
    attempts = Random(f"{wait} {seed}").randint(30, 45)
    question = Question(WITHOUT_DURATIONS.format(attempts=attempts, **WAITS[wait])).about("termination")
    require(answer(question).verdicts["termination"] == VIOLATED, "termination is not violated", question)
