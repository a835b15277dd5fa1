"""A ✓ for all values of the growing numbers is true of many, and a ◐ of those up to the bound that it names."""

from collections import Counter
from functools import partial

import pytest

from conclave.checking.run_engine import run_engine
from conclave.language.data.lifted_bounds import is_saturated
from conclave.language.data.sizes import own_int_sizes
from conclave.questions.sizes.saturation import SATURATED_GAPS, WITHIN_BOUND
from conclave.semantics.results.cutoffs import CutoffKind
from tests.generation.examples import batches
from tests.stand_ins.comparing import Case, named_limit, proofs_by
from tests.stand_ins.formulas import formula
from tests.stand_ins.models import backoffs, counters, first_suitable
from tests.stand_ins.questions import never, usual_claims, valuations
from tests.stand_ins.runs import runs_up_to

pytestmark = pytest.mark.soundness

LARGE = 16


def draw(generate, rng):
    source = generate(rng)
    runs = runs_up_to(LARGE, source, 1500)
    states = valuations(runs, ignored=["x"])
    if len(states) < 8:
        return None
    claims = usual_claims(rng, runs, invariants=4, ignored=["x"])
    for state in rng.sample(states, 3):
        claims += [never(f"{state} and self.x[0] == self.x[1] + {gap}") for gap in (rng.choice([1, 3]), 2)]
    claims.append(formula("invariant", "self.x[1] <= self.x[0] + 1"))
    claims.append(never("self.x[0] == self.x[1] + 1"))  # a saturated gap has no parity, so this may need a bound
    return source, Case(source, claims), runs


@batches(2, middle=8, full=100, first=2)
def test_counters(seeds: range, answers) -> None:
    compared = compare(counters, seeds)
    assert proofs_by(SATURATED_GAPS, answers) and proofs_by(WITHIN_BOUND, answers)
    assert compared["✓"] and compared["◐"], compared


@batches(1, middle=6, full=100, first=3)
def test_counters_beside_small_numbers(seeds: range) -> None:
    compared = compare(backoffs, seeds)
    assert compared["own sizes"] and compared["✓"], compared


def compare(generate, seeds: range) -> Counter:
    compared = Counter()
    for seed in seeds:
        source, case, runs = first_suitable(seed, partial(draw, generate))
        result = run_engine(case.request(*case.claims, prefers_zones=None))
        compared["own sizes"] += is_saturated(result.model) and bool(own_int_sizes(result.model))
        for verdict in result.verdicts:
            bound = named_limit(verdict, CutoffKind.WITHIN)
            case.compare_proofs([verdict], runs if bound is None else runs_up_to(min(bound, LARGE), source, 1500))
        compared += case.compared
    return compared
