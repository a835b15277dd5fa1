"""The random runs that look for a leader, if no search has told whether a proof of uniqueness is vacuous."""

import pytest

from conclave import Election, Param, Range, Var, check, rule, when
from conclave.base import budgets
from conclave.checking.further import empty_uniqueness
from conclave.checking.further.empty_uniqueness import has_leader_in_random_runs
from conclave.semantics.interpreter.interpreter import Interpreter


class Slow(Election):
    leads_at = Param(0)
    last = Param(1000)
    count = Var(Range(last + 1))

    @rule()
    def advance(self):
        when(self.count < self.last)
        self.count += 1

    def is_leader(self, i):
        return i == 0 and self.count == self.leads_at


class Heir(Election):
    def is_leader(self, i):
        return i == 0 and not self.alive[1]


@pytest.mark.parametrize("crashes", [0, 1])
def test_only_the_allowed_faults_are_tried(monkeypatch, crashes):
    tried = set()
    perform = Interpreter.perform

    def recording(interpreter, state, step):
        tried.add(step.rule)
        return perform(interpreter, state, step)

    monkeypatch.setattr(Interpreter, "perform", recording)
    assert has_leader_in_random_runs(Heir(n=2, crashes=crashes, restarts=0)) is bool(crashes)
    assert tried == ({"crash"} if crashes else set())


@pytest.mark.middle
@pytest.mark.parametrize(("step", "is_found"), [(1000, True), (1001, False)])
def test_a_late_leader_is_found(step, is_found):
    assert has_leader_in_random_runs(Slow(n=2, leads_at=step)) is is_found


@pytest.mark.middle
def test_a_leader_that_random_runs_miss_makes_no_proof_vacuous(monkeypatch):
    monkeypatch.setattr(budgets, "SECOND_OPINION_STATES", 5)
    monkeypatch.setattr(empty_uniqueness, "_LONG_STEPS", 200)
    verdict = check(Slow, n=2, leads_at=10**7, last=10**7, properties="uniqueness", engine="induction").verdict(
        "uniqueness"
    )
    assert verdict.sign == "?" and not verdict.vacuous and "perhaps vacuously" in verdict.reason
