"""Budgets count work, so neither the speed of the clock nor the number of threads changes what a check finds."""

from collections.abc import Callable

import pytest

from conclave import Model, Var, invariant, rule, within
from conclave.base.work import Allowance, spending
from conclave.checking.run_engine import run_engine
from conclave.engines.search.exploration import explore
from conclave.engines.search.symmetry import symmetry_reduction
from conclave.models.chang_roberts import ChangRoberts
from conclave.semantics.requests.request import Request
from tests.checking.clocks import clock_speed


def on_all_machines[T](request: Callable[[], Request], observe: Callable[[Request], T]) -> T:
    """Return what a fast machine with two threads and a slow one with a single thread agree on."""
    with clock_speed(0.2):
        fast = observe(request().with_resources(threads=2))
    with clock_speed(100):
        slow = observe(request().with_resources(threads=1))
    assert fast == slow
    return fast


class Counting(Model):
    count = Var(int)

    @rule()
    def increment(self):
        within(self.count < 3)
        self.count += 1

    @invariant
    def squares_grow(self):
        return self.count * self.count >= self.count


@pytest.mark.parametrize(("seconds", "factor"), [(2.5, 64), (0.001, 1)])
def test_the_widest_limits_depend_only_on_the_budget(seconds, factor):
    def widening(request: Request) -> int:
        return run_engine(request).verdict("squares grow").widening

    assert on_all_machines(lambda: Request(Counting(), widening_seconds=seconds), widening) == factor


def test_a_limit_on_the_states_ends_a_search_at_the_same_state():
    def outcome(request: Request) -> tuple[bool, int]:
        exploration = explore(request)
        return exploration.is_complete, exploration.search.states

    is_complete, states = on_all_machines(lambda: Request(ChangRoberts(n=6), max_states=30_000), outcome)
    assert not is_complete and states > 30_000


@pytest.mark.parametrize(("seconds", "detect_after", "ends"), [(0.17, 10**9, False), (100, 50_000, True)])
def test_a_search_spends_the_same_work(seconds, detect_after, ends, monkeypatch):
    monkeypatch.setattr(symmetry_reduction, "DETECT_AFTER", detect_after)

    def outcome(request: Request) -> tuple[bool, bool, Allowance]:
        allowance = Allowance(seconds)
        with spending(allowance) as deadline:
            exploration = explore(request.until(deadline), may_reduce=True)
        return exploration.is_complete, exploration.is_reduced, allowance

    is_complete, is_reduced, _ = on_all_machines(lambda: Request(ChangRoberts(n=6)), outcome)
    assert is_complete == is_reduced == ends
