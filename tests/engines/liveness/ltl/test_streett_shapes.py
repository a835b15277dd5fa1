"""Streett pairs mean what the formula meant, however it combines *infinitely often* and *permanently*."""

from functools import reduce
from operator import and_, or_
from random import Random
from types import SimpleNamespace

import pytest

from conclave import Model, Var, always_eventually, check, eventually, implies, rule, temporal, when
from conclave.engines.liveness.ltl.streett import split_negation
from conclave.language.formulas.formula import Always, Atom, Eventually, Formula, Implies, LeadsTo
from tests.engines.liveness import oracle
from tests.engines.liveness.against_oracle import compare_linear
from tests.engines.liveness.generate import ATOMS, random_case
from tests.random_cases import cases

pytestmark = pytest.mark.soundness


class Blinker(Model):
    """In the run that only blinks, no request comes. So the premise holds, and the work is never done."""

    has_begun = Var(bool)
    is_on = Var(bool)
    has_request = Var(bool)
    is_done = Var(bool)

    @rule
    def finish(self):
        when(not self.has_begun)
        self.is_done = True

    @rule
    def blink(self):
        self.has_begun = True
        self.is_on = not self.is_on

    def on(self):
        return self.is_on

    def asked(self):
        return self.has_request

    def done(self):
        return self.is_done

    @temporal
    def finishes(self):
        both = always_eventually(self.on) & always_eventually(self.asked)
        return implies(implies(both, always_eventually(self.done)), eventually(self.done))


def test_a_premise_with_two_requests_needs_both():
    assert check(Blinker, properties="finishes").verdict("finishes").sign == "✗"


def often(formula: Formula) -> Formula:
    return Always(Eventually(formula))


def operand(rng: Random) -> Formula:
    """Mostly a literal. A temporal operand must keep a formula from becoming a pair."""
    atom = Atom(rng.choice(ATOMS))
    return rng.choice([atom, ~atom] * 4 + [Eventually(atom), Always(atom)])


def recurrence(rng: Random) -> Formula:
    p, q = operand(rng), operand(rng)
    if rng.random() < 0.8:
        return rng.choice([often(p), Eventually(Always(p)), ~often(p), ~Eventually(Always(p))])
    premise = rng.choice([often(p), Always(p), Eventually(p), p])
    return rng.choice([LeadsTo(premise, q), Always(Implies(premise, Eventually(q))), Always(p & q), Always(p | q)])


def combination(rng: Random, size: int) -> Formula:
    if size == 1:
        return recurrence(rng)
    left = rng.randrange(1, size)
    combined = rng.choice([and_, or_, or_, Implies])(combination(rng, left), combination(rng, size - left))
    return ~combined if rng.random() < 0.2 else combined


def satisfies_on_word(rng: Random, formulas: list[Formula]) -> list[bool]:
    """Evaluate formulas by their definitions on one random word: a prefix, and a loop that repeats forever."""
    prefix = [*range(rng.randrange(3))]
    states = [*range(len(prefix) + rng.randint(1, 3))]
    atoms = {name: [rng.random() < 0.5 for _ in states] for name in ATOMS}
    word = SimpleNamespace(prefix=prefix, states=states, labels=[-1] * len(states))
    return [oracle.satisfies(oracle.Case([], [], atoms, {}, []), word, formula) for formula in formulas]


def test_the_pairs_and_the_rest_are_the_negation():
    with_pairs = 0
    for rng in map(Random, range(cases(2000))):
        formula = ~combination(rng, rng.randint(1, 4))
        pairs, rest = split_negation(formula)
        negation = reduce(and_, (Implies(often(pair.request), often(pair.response)) for pair in pairs), rest)
        with_pairs += bool(pairs)
        for _ in range(8):
            original, negated = satisfies_on_word(rng, [formula, negation])
            assert original != negated, formula
    assert with_pairs > 100


def test_the_verdicts_agree_with_the_oracle():
    seeds = map(Random, range(cases(120)))
    verdicts = [compare_linear(random_case(rng), Implies(combination(rng, 2), often(operand(rng)))) for rng in seeds]
    assert 0.15 < sum(verdicts) / len(verdicts) < 0.9
