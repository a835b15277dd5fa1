"""Wider limits find a standby that takes over only in a special state, however that state is reached."""

from itertools import product
from random import Random

import pytest

from tests.laws.question import VIOLATED, Question
from tests.laws.relations import assert_verdict
from tests.laws.subjects import case
from tests.laws.widening import factor_for
from tests.random_cases import large, middle, some

pytestmark = pytest.mark.soundness

STANDBY = """
from conclave import Election, Map, Network, Param, Var, receive, rule, timeout, when

N = Election.Node


class M(Election):
    n = Param(2)
    leads = Map(N, bool, initial=[True, False])
    stage = Var(int)
    missed = Var(int)
    net = Network(N, carries=bool)

    @timeout(i=N, after=100)
    def beat(self, i):
        when(i == 0)
        self.net.send(0, 1, True)

    @receive(net)
    def on_beat(self, i, sender, message):
        if self.missed == 2:  # only if two probes come between two heartbeats, by a race
            self.stage = min(self.stage + 1, {races})
        self.missed = 0

    @timeout(i=N, after=100)
    def probe(self, i):
        when(i == 1 and not self.leads[i])
        self.missed = min(self.missed + 1, {misses} if self.stage == {races} else 2)
        self.leads[i] = self.missed == {misses}

    def is_leader(self, i):
        return self.leads[i]
"""


FAULTS = {"stall": {}, "pause": {"pauses": 1, "slow_links": 0}}


@pytest.mark.parametrize("seed", some(range(4), 1))
@pytest.mark.parametrize("fault", ["stall", large("pause")])
def test_a_count_that_begins_after_some_races_is_reached(fault: str, seed: int) -> None:
    random = Random(f"{fault} {seed}")
    misses = random.randint(9, 12)
    question = Question(STANDBY.format(races=random.randint(2, 5), misses=misses)).given(**FAULTS[fault])
    assert_verdict(question.about("uniqueness").widened(factor_for(300, 100 * misses)), VIOLATED)


@pytest.mark.parametrize("age", [7, middle(23), large(40)])
def test_an_answer_that_matters_only_at_some_age_is_reached(age: int) -> None:
    question = case("stale_ack").edited(">= 10", f">= {age}").edited("spread=30", "spread=3").about("uniqueness")
    assert_verdict(question.widened(factor_for(200, 100 * age)), VIOLATED)


SENT_BY_A_PROMPT_RULE = """\
        self.is_due = True

    is_due = Var(bool)

    @rule(i=N, prompt=True)
    def send(self, i):
        when(i == 0 and self.is_due)
        self.is_due = False
        self.seq += 1
"""


@pytest.mark.parametrize(("fault", "sender", "spread"), some([*product(FAULTS, ["timeout", "rule"], [2, 6])], 3))
def test_a_bound_that_ends_the_heartbeats_in_a_fault_grows_with_it(fault: str, sender: str, spread: int) -> None:
    age = 7
    question = case("narrow_stale_ack").edited(">= 10", f">= {age}").edited("spread=6", f"spread={spread}")
    if sender == "rule":
        question = question.edited("        self.seq += 1\n", SENT_BY_A_PROMPT_RULE).edited(
            "receive, ", "receive, rule, "
        )
    factor = max(factor_for(spread, age), factor_for(200, 100 * age))
    assert_verdict(question.given(**FAULTS[fault]).about("uniqueness").widened(factor), VIOLATED)
