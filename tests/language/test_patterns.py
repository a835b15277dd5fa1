"""Patterns and shapes against the definitions of the temporal operators, on random lassos."""

from __future__ import annotations

from collections import Counter
from functools import reduce
from random import Random

import pytest
from hypothesis import given
from hypothesis import strategies as st

from conclave.engines.liveness.graph.lasso import Lasso
from conclave.engines.liveness.ltl.shapes import FormulaShape, conjunction, shape_of
from conclave.language.formulas import formula as f
from conclave.language.formulas.negation_normal_form import to_nnf
from conclave.language.formulas.patterns import Pattern, patterns_of
from tests.engines.liveness.generate import ATOMS, STEPS, common_formula, random_formula
from tests.engines.liveness.oracle import Case, satisfies
from tests.generation.drawing import seeded, strategy_of
from tests.random_cases import cases

P, Q, R = map(f.Atom, ATOMS)


def random_run(rng: Random):
    """The function that says whether a formula is true of one random lasso."""
    length = rng.randint(1, 5)
    start = rng.randrange(length)
    atoms = {name: [rng.random() < 0.5 for _ in range(length)] for name in ATOMS}
    steps = {name: [rng.random() < 0.3 for _ in range(length)] for name in STEPS}
    moves = [(state, state + 1 if state + 1 < length else start) for state in range(length)]
    case = Case([[move] for move in moves], [0], atoms, steps, [-1] * length)
    return lambda claim: satisfies(case, Lasso(0, tuple(moves[:start]), tuple(moves[start:])), claim)


def meaning(first, trigger, hold, later) -> f.Formula:
    forever = reduce(f.And, later, f.always(hold))
    return first & (forever if trigger is None else f.eventually(trigger & forever))


def of_pattern(pattern: Pattern) -> f.Formula:
    later = [f.eventually_always(conjunction(pattern.persistent))]
    later += [f.always_eventually(conjunction([part])) for part in pattern.recurring]
    later += [f.eventually_always(~f.step(name)) for name in pattern.finite_steps]
    trigger = conjunction(pattern.trigger) if pattern.trigger else None
    return meaning(conjunction(pattern.first), trigger, conjunction(pattern.invariant), later)


def of_shape(shape: FormulaShape) -> f.Formula:
    first = shape.first if shape.trigger is None else f.TRUE  # as the search reads it
    in_the_end = map(f.eventually_always, [shape.lasting, *(~step for step in shape.ceasing)])
    never = (f.always(~step) for step in shape.forbidden)
    return meaning(first, shape.trigger, shape.hold, [*map(f.always_eventually, shape.recur), *in_the_end, *never])


def random_claim(rng: Random):
    if rng.random() < 1 / 3:
        return common_formula(rng) | common_formula(rng)
    return random_formula(rng, rng.randint(1, 4))


def test_patterns_cover_all_violations_and_shapes_are_exactly_these() -> None:
    seen = Counter()

    @seeded(cases(800))
    @given(st.integers(0, 2**16), strategy_of(random_claim))
    def agree(seed_of_runs: int, claim) -> None:
        rng = Random(seed_of_runs)
        patterns, shape = patterns_of(to_nnf(claim, positive=False)), shape_of(claim)
        for _ in range(8):
            is_true = random_run(rng)
            is_violated, matches = not is_true(claim), any(is_true(of_pattern(pattern)) for pattern in patterns)
            assert matches or not is_violated, str(claim)
            assert shape is None or is_true(of_shape(shape)) == is_violated, str(claim)
            seen[shape is None, matches, is_violated] += 1

    agree()
    del seen[False, True, False]  # rare: the shape is exact where the patterns only cover the violations
    assert len(seen) == 5 and min(seen.values()) > 100, seen


@pytest.mark.parametrize(
    "claim",
    [
        P | Q,
        f.always(P),
        f.eventually(P & Q),
        f.always_eventually(P),
        f.eventually_always(P) | f.eventually_always(Q | R),
        f.eventually(P) | f.eventually_always(Q),
        f.leads_to(P, Q),
        f.always(f.implies(P, f.eventually(Q))),
        f.always(f.eventually(Q) | ~P),
        f.eventually(True),
    ],
    ids=str,
)
def test_common_formulas_need_no_automaton(claim: f.Formula) -> None:
    assert shape_of(claim) is not None
