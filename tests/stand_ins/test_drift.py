"""What is proved for drifting clocks is true at the extreme rates, and with each way to spend a budget."""

from collections import Counter
from fractions import Fraction
from itertools import product

import pytest

from conclave.checking.drift.budget import _TICKS
from conclave.checking.drift.searches import FIXED_RATES, WIDENED
from conclave.checking.run_engine import run_engine
from tests.generation.examples import batches
from tests.stand_ins.comparing import Case, limit_just_missed, proofs_by, verdicts_by
from tests.stand_ins.formulas import formula
from tests.stand_ins.models import Protocol, first_suitable, two_clocks
from tests.stand_ins.questions import claims_about_near_misses, liveness, never, only, simple_conditions, valuations
from tests.stand_ins.runs import all_runs, runs_at_rates

pytestmark = pytest.mark.soundness

SLOW, FAST = Fraction(1, 2), Fraction(3, 2)
"""At these rates, a multiple of 3 takes whole ticks."""
BUDGET = """
    drift = Param(1)

    @timeout(after=1)
    def pulse(self):
        pass
"""
"""Without the pulse, Conclave omits a missed tick that no other clock notices."""


def compare_rates(seed: int, has_instant: bool) -> Counter:
    def draw(rng):
        return rng, two_clocks(rng, [3, 6], has_instant)

    rng, source = first_suitable(seed, draw)
    pairs = product([SLOW, FAST], repeat=2)
    real = [runs_at_rates({0: (first, first), 1: (second, second)}, source, 500) for first, second in pairs]
    states = [valuations(runs) for runs in real]
    all_slow, *apart, _ = states
    extreme = [[state for state in own if state not in all_slow] for own in apart]
    claims = [never(state) for own in extreme for state in (own[0], own[len(own) // 2])]
    claims += [formula("AG EF", extreme[0][0]), formula("eventually", all_slow[-1]), only(["self.lead[0] < 6"])]
    widened = None if has_instant else runs_at_rates(dict.fromkeys((0, 1), (SLOW, FAST)), source, 5000)
    if widened is not None:
        claims += [only(valuations(widened)), *claims_about_near_misses(rng, widened, 1)]
    case = Case(source, claims, limit_just_missed(real[0]), scale=100)

    verdicts = run_engine(case.request(parameters={"drift_rate": 0.5})).verdicts
    for runs in real:
        case.compare_proofs(verdicts, runs)
    if widened is not None:
        case.compare_runs(verdicts, widened)
    return case.compared


@batches(1, middle=3, full=30)
def test_timeouts_with_a_rate(seeds: range, answers) -> None:
    compared = sum((compare_rates(seed, has_instant=False) for seed in seeds), Counter())
    assert proofs_by(WIDENED, answers) and verdicts_by(FIXED_RATES, answers)
    assert compared["✓"] and compared["○"] and compared["runs"], compared


@batches(1, middle=3, full=30)
def test_instants_with_a_rate(seeds: range, answers) -> None:
    compared = sum((compare_rates(seed, has_instant=True) for seed in seeds), Counter())
    assert proofs_by(WIDENED, answers) and compared["✓"], compared


def with_budget(rng, source: str):
    """Return a model with states that need the drift. Widened durations mostly have further ones."""
    runs = all_runs(source, 1000)
    exact = all_runs(source, 1000, drift=0)
    drifted = [state for state in valuations(runs) if not exact.where(state)]
    if not drifted or runs.graph.has_instant_loop():
        return None
    claims = [*map(never, drifted[:3]), only(valuations(runs)), liveness(rng, simple_conditions(runs))]
    return Case(source, claims, limit_just_missed(runs)), runs


def compare_budgets(seeds: range, write) -> Counter:
    compared = Counter()
    for seed in seeds:
        case, runs = first_suitable(seed, lambda rng: with_budget(rng, write(rng)))
        case.compare(run_engine(case.request()).verdicts, runs)
        compared += case.compared
    return compared


@batches(1, middle=3, full=30)
def test_two_clocks_with_a_budget(seeds: range, answers) -> None:
    compared = compare_budgets(seeds, lambda rng: two_clocks(rng, [2, 3, 4]) + BUDGET)
    assert proofs_by(WIDENED, answers) and proofs_by(_TICKS, answers) and compared["runs"], compared


@pytest.mark.middle
@batches(3, full=60)
def test_protocols_with_a_budget(seeds: range, answers) -> None:
    compared = compare_budgets(seeds, lambda rng: Protocol(rng, "drift", "no network").source())
    assert proofs_by(WIDENED, answers) and compared["runs"], compared
