"""A timed model that does something new in a far term gets no ✓, however it computes that term."""

from itertools import product
from random import Random

import pytest

from tests.laws.question import HOLDS, UNKNOWN, VIOLATED, Question, answer
from tests.laws.relations import require
from tests.random_cases import some

pytestmark = pytest.mark.soundness

CAMPAIGNS = """
from conclave import *

N = Election.Node
K = {threshold}


def is_far(t):
    return {formula}


def matches(t):
    match t:
        case {threshold}:
            return True
    return False


class M(Election):
    n = Param(2)
    Term = {term}
    term = Map(N, Term)
    seen = Var(Optional(Term))
    usurps = Var(bool)
    resets = Var(Range(4))
    net = Network(N, carries={carries})

    @timeout(i=N, after=100)
    def campaign(self, i):
        when(i == 0)
        {bound}
        self.term[i] += 1
        self.net.send(i, 1, {sent})

    @receive(net)
    def on_term(self, i, sender, message):
        if self.resets == 3 and self.seen is not None and is_far({number}):
            self.usurps = True
        self.seen = self.term[sender]

    @fault
    def reset(self):  # so that no timer alone leads to the test
        when(self.resets < 3)
        self.resets += 1

    def is_leader(self, i):
        return i == 0 or self.usurps
"""
PLAIN = {"carries": "Term", "sent": "self.term[i]", "number": "message"}
WITHIN = PLAIN | {"term": "int", "bound": "within(self.term[i] < 3)"}
NUMBERS = {
    "term": WITHIN | {"number": "self.term[0]"},
    "message": WITHIN,
    "wire format": WITHIN | {"carries": "Range(4000)"},
    "ballot": WITHIN | {"sent": "self.term[i] * 10 + 1", "number": "message // 10"},
    "pair": WITHIN
    | {"carries": "tuple[int, int]", "sent": "(self.term[i], 255)", "number": "message[0] + (message[1] != 255)"},
    "shared field": WITHIN
    | {
        "carries": "tuple[bool, int]",
        "sent": "(True, self.term[i]) if self.resets else (False, self.term[i] * 200)",
        "number": "message[1] if message[0] else 1",
    },
    "copy": WITHIN | {"number": "self.seen"},
    "distance": PLAIN | {"term": "Counter(spread=3)", "bound": "", "number": "message - self.term[i]"},
}
FAR = [
    "t == K",
    "t // K == 1",
    "t // K",
    "t % K == 0",
    "not t % K",
    "t * 7 % (7 * K - 1) == 1",
    "t >> (K.bit_length() - 1)",
    "t & (1 << K.bit_length() - 1)",
    "t / K >= 1",
    "t * 0.5 >= K / 2",
    "t >= K - 0.5",
    "t in (K, 2 * K)",
    "t not in range(K)",
    "max(0, t + 1 - K) > 0",
    "min(t, K - 1) != t",
    "not K - t",
    "(t, 0) >= (K, 0)",
    "{K: True}.get(t, False)",
    "matches(t)",
    "t in {K}",
    "t * t >= K * t",
    "not (K - 1) // t",
    "abs(t - K) < 1",
    "t == (K if t > 0 else 0)",
]
HARMLESS = ["t == 0", "t < -5", "t % 2 == (t + 1) % 2", "min(t, 4) > 4", "t // 2 > t", "2 ** min(abs(t), 3) > 8 * t"]


def campaigns(number: str, formula: str, threshold: int) -> Question:
    source = CAMPAIGNS.format(threshold=threshold, formula=formula, **NUMBERS[number])
    return Question(source).given(slow_links=0, latency=0).about("uniqueness")


def mixed(numbers: list[str], formulas: list[str], count: int) -> list:
    pairs = [*product(numbers, formulas)]
    return some(Random(0).sample(pairs, len(pairs)), count)


@pytest.mark.parametrize(("number", "formula"), mixed([*NUMBERS], FAR, 3))
def test_a_far_threshold_gets_no_proof(number: str, formula: str) -> None:
    assert answer(campaigns(number, formula, 2)).verdicts["uniqueness"] == VIOLATED
    question = campaigns(number, formula, Random(number + formula).randint(2_100, 3_900))
    require(answer(question).verdicts["uniqueness"] == UNKNOWN, "uniqueness is not unknown", question)


@pytest.mark.parametrize("test", some(["message % self.limit == 0", "message // self.limit"], 1))
def test_a_stored_threshold_gets_no_proof(test: str) -> None:
    source = campaigns("message", "False", 1000).source.replace("is_far(message)", test)
    source = source.replace("    usurps =", "    limit = Var(int, initial=1)\n    usurps =")
    source = source.replace("self.resets += 1", "self.resets += 1; self.limit = K")
    question = Question(source).given(slow_links=0, latency=0).about("uniqueness")
    require(answer(question).verdicts["uniqueness"] == UNKNOWN, "uniqueness is not unknown", question)


CHOSEN = {"message": "message // self.limit", "distance": "message > self.term[i] + (K if self.limit else 0)"}


@pytest.mark.parametrize("number", some([*CHOSEN], 1))
def test_a_threshold_that_is_chosen_at_the_start_gets_no_proof(number: str) -> None:
    for threshold, expected in (1, VIOLATED), (1000, UNKNOWN):
        source = campaigns(number, "False", threshold).source
        source = source.replace(f"is_far({NUMBERS[number]['number']})", CHOSEN[number])
        source = source.replace("    usurps =", "    limit = Var(int, initial=Among([K, K + 1]))\n    usurps =")
        question = Question(source).given(slow_links=0, latency=0).about("uniqueness")
        require(answer(question).verdicts["uniqueness"] == expected, f"uniqueness is not {expected}", question)


DEADLINES = {
    "constant": ("message", "int, initial=1", "K", "message >= self.limit"),
    "sum": ("message", "int", "self.term[0] + K", "message >= self.limit"),
    "absolute sum": ("message", "int, initial=1", "self.term[0] + K", "message >= self.limit and message > 0"),
    "sum of a counter": ("distance", "Term", "self.term[0] + K", "message >= self.limit"),
    "end of a type": ("message", "int, initial=1", "min(K, 255)", "message >= self.limit"),
    "long sum": ("distance", "Term", "self.term[0]" + " + K // 25" * 12, "message >= self.limit"),
    "chosen sum": ("distance", "bool", "True", "message >= (self.term[i] + K if self.limit else self.term[i])"),
    "bit of a quotient": ("message", "bool", "True", "message // min(K, 16) & min(K, 8)"),
}


@pytest.mark.parametrize("deadline", some([*DEADLINES], 1))
def test_a_threshold_that_is_computed_in_two_steps_gets_no_proof(deadline: str) -> None:
    number, declared, stored, test = DEADLINES[deadline]
    for threshold, allowed in (1, [VIOLATED]), (1000, [VIOLATED, UNKNOWN]):
        source = campaigns(number, "False", threshold).source
        source = source.replace(f"self.seen is not None and is_far({NUMBERS[number]['number']})", test)
        source = source.replace("self.seen = self.term[sender]", "")
        source = source.replace("    usurps =", f"    limit = Var({declared})\n    usurps =")
        source = source.replace("self.resets += 1", f"self.resets += 1; self.limit = {stored}")
        question = Question(source).given(slow_links=0, latency=0).about("uniqueness")
        require(answer(question).verdicts["uniqueness"] in allowed, f"uniqueness is none of {allowed}", question)


# A stated limit: a ballot in the field of a term counts as a threshold for that term.
UNSHARED = [number for number in NUMBERS if number != "shared field"]


@pytest.mark.parametrize(("number", "formula"), mixed(UNSHARED, HARMLESS, 2))
def test_a_formula_without_a_far_threshold_leaves_the_proof(number: str, formula: str) -> None:
    question = campaigns(number, formula, 0)
    require(answer(question).verdicts["uniqueness"] == HOLDS, "uniqueness does not hold", question)
