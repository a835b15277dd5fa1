"""*Why* names the clock offsets of a run only if they decide it."""

import pytest

from conclave import Election, Instant, Map, Param, Var, check, timeout, when
from conclave.engines.counterexamples.counterfactual import Counterfactual
from conclave.engines.counterexamples.why_violated import explain_violation
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.traces.replay import replay


class Row(Election):
    """Node 0 holds the lease from 100 to 1100, and node 1 tries to take it at 1050."""

    n = Param(2)
    ignores_expiry = Param(False)
    expires_at = Var(Instant)
    until = Map(Election.Node, Instant)

    @timeout(i=Election.Node, after=lambda m, i: [100, 1050][i])
    def acquire(self, i):
        when(self.until[i] == 0)
        if self.now(i) >= self.expires_at or self.ignores_expiry:
            self.expires_at = self.now(i) + 1000
            self.until[i] = self.expires_at

    def is_leader(self, i):
        return self.now(i) < self.until[i]


@pytest.fixture(scope="module")
def violation():
    return check(Row, skew=50, properties=["uniqueness"]).verdict("uniqueness")


def test_an_offset_that_decides_the_run_is_named(violation) -> None:
    assert "Node 1's clock is 50 ahead of node 0's, so it sees expires_at pass" in violation.why
    assert "takes over 50 before node 0 steps down" in violation.why
    assert violation.why.count("ahead") == 1


def test_an_offset_without_which_the_run_fails_too_is_omitted(violation) -> None:
    careless = Row(skew=50, ignores_expiry=True)
    trace = replay(careless, violation.trace.initial, [step.step for step in violation.trace])
    uniqueness = select_properties(careless, ["uniqueness"]).states[0]
    why, _ = explain_violation(Counterfactual(trace, uniqueness))
    assert "Node 1 leads" in why
    assert "ahead" not in why


class RowOfThree(Row):
    """Node 2 never reads its clock."""

    n = Param(3)

    @timeout(i=Election.Node, after=lambda m, i: [100, 1050, 5000][i])
    def acquire(self, i):
        super().acquire(i)


def test_an_offset_that_no_step_needs_is_omitted_beside_one_that_decides() -> None:
    trace = check(RowOfThree, skew=50, properties=["uniqueness"]).verdict("uniqueness").trace
    offsets = list(trace.model.variables).index("_node_offsets")
    both_ahead = (*trace.initial[:offsets], (0, 1, 1), *trace.initial[offsets + 1 :])
    trace = replay(trace.model, both_ahead, [step.step for step in trace])
    uniqueness = select_properties(trace.model, ["uniqueness"]).states[0]
    why, _ = explain_violation(Counterfactual(trace, uniqueness))
    assert "At the start, node 1's clock is 50 ahead of real time." in why
