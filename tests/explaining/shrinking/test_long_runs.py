"""The work on a counterexample grows no faster than its length, and ends with the deadline."""

from dataclasses import replace

import pytest

from conclave import Election, Map, Param, Range, Var, check, timeout
from conclave.base.deadline import Cause, Deadline, OutOfTime, under_deadline
from conclave.checking.answers.states import exploration_result, violation_verdict
from conclave.engines.search.exploration import explore
from conclave.explaining.shrinking.simplification import simplify_traces
from conclave.explaining.timing.sums import Chains
from conclave.explaining.why.reordering import reorder_trace
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome


class Countdown(Election):
    """Node 1 takes over after so many periods."""

    n = Param(2)
    periods = Param(5)

    leads = Map(Election.Node, bool, initial=[True, False])
    missed = Var(Range(1000))

    @timeout(i=Election.Node, after=1)
    def period(self, i):
        if i == 1 and not self.leads[i]:
            self.missed += 1
            self.leads[i] = self.missed == self.periods

    def is_leader(self, i):
        return self.leads[i]


@pytest.fixture
def performed(monkeypatch):
    """The steps that the interpreter executes."""
    steps = []
    perform = Interpreter.perform

    def counting(self, state, step):
        steps.append(step)
        return perform(self, state, step)

    monkeypatch.setattr(Interpreter, "perform", counting)
    return steps


def explored(periods):
    request = Request(Countdown(periods=periods), "countdown", properties=("uniqueness",))
    return explore(request, request.selection.states)


def test_a_long_run_is_prepared_with_fewer_steps_than_it_has(performed):
    result = check(Countdown(periods=5), properties=["uniqueness"])
    exploration = explored(700)
    verdict = violation_verdict(exploration, 0)
    performed.clear()
    simplify_traces(replace(result, model=exploration.model, verdicts=(verdict,)))
    assert len(performed) < len(verdict.trace)


def test_sums_and_reordering_end_with_the_deadline():
    trace = violation_verdict(explored(5), 0).trace
    with under_deadline(Deadline(is_cancelled=True)):
        with pytest.raises(OutOfTime):
            Chains(trace).to(len(trace))
        with pytest.raises(OutOfTime):
            reorder_trace(trace, lambda _: True)


def test_a_long_run_is_replayed_once_and_not_after_the_deadline(performed):
    early = explored(700)
    violation_verdict(early, 0)
    late, short = explored(700), explored(5)
    for exploration in (early, late, short):
        exploration.request.deadline.is_cancelled = True

    performed.clear()
    assert violation_verdict(early, 0).outcome is Outcome.VIOLATED
    assert violation_verdict(late, 0).cause is Cause.TIME
    assert not performed
    assert violation_verdict(short, 0).outcome is Outcome.VIOLATED


class Failing(Countdown):
    def is_leader(self, i):
        return i == 0

    @timeout(i=Election.Node, after=1)
    def period(self, i):
        if i == 1:
            self.missed += 1
            assert self.missed < self.periods


def test_a_long_run_to_a_model_error_is_unknown_after_the_deadline():
    request = Request(Failing(periods=700), "failing", properties=("uniqueness",))
    exploration = explore(request, request.selection.states)
    request.deadline.is_cancelled = True
    assert exploration_result(exploration).verdict("no model error").cause is Cause.TIME
