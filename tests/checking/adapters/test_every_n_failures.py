"""What the engine for every n says about a proof that it has not found is true, and names the next step."""

import pytest

from conclave import Election, Map, check, measure, rule, when
from conclave.base.deadline import Cause, OutOfTime
from conclave.engines.every_n.invariants.lemma_selection import LemmaSelector
from conclave.engines.every_n.prover import InvariantProver
from conclave.semantics.results.verdict import Outcome


class Highest(Election):
    """The highest node never withdraws, but no lemma says so."""

    claims = ("uniqueness",)

    out = Map(Election.Node, bool)
    leads = Map(Election.Node, bool)

    @rule(i=Election.Node, j=Election.Node)
    def withdraw(self, i: int, j: int) -> None:
        when(not self.out[i] and not self.leads[i] and j > i)
        self.out[i] = True

    @rule(i=Election.Node)
    def win(self, i: int) -> None:
        when(not self.out[i] and not self.leads[i] and self.is_last(i))
        self.leads[i] = True

    def is_last(self, i: int) -> bool:
        return all(self.out[j] for j in self.Node if j != i)

    def is_leader(self, i: int) -> bool:
        return self.leads[i]

    @measure
    def still_in(self, i: int) -> bool:
        return not self.out[i] and not self.leads[i]


class Counting(Highest):
    def is_last(self, i: int) -> bool:
        return sum(self.out[j] for j in self.Node if j != i) == self.n - 1


def reason_for(model: type[Election]) -> str:
    return check(model, engine="every-n", properties="termination").verdict("termination").reason


def run_out_of_time(*_: object) -> None:
    raise OutOfTime


def test_a_state_without_steps_is_not_called_reachable() -> None:
    assert "with n=2, which need not be reachable: out[0] is True, out[1] is True;" in reason_for(Highest)


def test_a_state_with_a_step_is_not_called_an_end() -> None:
    reason = reason_for(Counting)
    assert "does not know when step win is enabled" in reason
    assert "test_every_n_failures.py:" in reason
    assert "all else is as it begins" not in reason


def test_a_search_that_runs_out_of_time_shows_the_step_and_the_state(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(InvariantProver, "prove", run_out_of_time)
    verdict = check(Highest, engine="every-n").verdict("uniqueness")
    assert verdict.cause is Cause.TIME
    assert "step win preserves uniqueness" in verdict.reason
    assert verdict.failed_proof.example.is_confirmed


def test_a_proof_of_termination_that_runs_out_of_time_names_its_condition(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(LemmaSelector, "refute", run_out_of_time)
    assert "while ruling out that step withdraw may raise" in reason_for(Highest)


def test_all_is_checked_if_all_claims_are_proved() -> None:
    run = check(Highest, engine="every-n")
    assert run.holds
    assert "no model error" in run.left_out


def test_a_request_for_no_model_error_stays_unanswered() -> None:
    run = check(Highest, engine="every-n", properties=["uniqueness", "no model error"])
    assert run.verdict("no model error").outcome is Outcome.UNKNOWN
    assert not run.holds
