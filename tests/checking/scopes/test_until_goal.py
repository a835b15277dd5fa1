"""A search up to the first leader answers beside a search that never ends."""

from unittest.mock import patch

import pytest

from conclave import check
from conclave.base.deadline import interruptible
from conclave.checking.agenda.table import ALL_UNTIL_GOAL, SOME_UNTIL_GOAL
from conclave.checking.dispatch import dispatch
from conclave.checking.run_engine import run_engine
from conclave.hints.easier_answers import describe_answers
from conclave.semantics.requests.request import Request
from tests.checking.agenda.pacing import only, work
from tests.checking.scopes.heartbeats import FOLDS
from tests.witnesses.models import Coin, Stages


def checked(model, *names, then=None, threads=2, is_interactive=True):
    """The user's question takes forever, or goes on with ``then`` once an answer is on the screen."""
    lines = []

    def ask(request, engine):
        if request.policy.ends_at_goal or request.question.is_follow_up or not request.question.is_single:
            return dispatch(request, engine)
        with interruptible(request.deadline):
            while not (lines and then):
                work(request)
        return then(request, engine)

    request = Request(model, properties=names, threads=threads, is_single=True, on_easier_answer=lines.append)
    request = request.with_policy(prefers_zones=True).with_tactics(widening_seconds=0.01)
    request = request.with_question(is_interactive=is_interactive)
    with (
        only(ALL_UNTIL_GOAL, SOME_UNTIL_GOAL),
        patch("conclave.checking.run_engine.dispatch", ask),
    ):
        return run_engine(request, "explorer"), lines


def decided(result) -> dict[str, str]:
    return {verdict.property: verdict.sign for verdict in result.verdicts if verdict.is_final}


@pytest.mark.parametrize("threads", [1, 2])
def test_a_proof_for_any_stall_ends_the_check(threads) -> None:
    result, lines = checked(FOLDS(crashes=1), "termination", threads=threads)
    assert result.holds and decided(result) == {"termination": "✓"}
    assert lines[-1] == "up to the first leader: ✓ termination holds"
    assert any("later model errors" in note for note in result.notes)


@pytest.mark.soundness
def test_each_goal_gets_its_answer() -> None:
    result, _ = checked(Stages(leads_at=9), "termination", "ends")
    assert decided(result) == {"termination": "✗", "ends": "✓"}


def test_a_proof_covers_drifting_clocks() -> None:
    result, _ = checked(FOLDS(slow_links=0, drift_rate=0.01), "termination")
    assert result.holds and decided(result) == {"termination": "✓"}


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize("ending", [KeyboardInterrupt, MemoryError])
def test_an_ending_keeps_the_proof_and_no_other(ending) -> None:
    def end(request, engine):
        raise ending

    result, _ = checked(FOLDS(slow_links=0), then=end)
    assert decided(result) == {"termination": "✓"}
    assert result.verdict("no model error").sign == "?" and not result.unreached


def test_a_later_model_error_keeps_the_proof() -> None:
    result, _ = checked(Stages(fails_at=3), "termination", "no model error", then=dispatch)
    assert result.verdict("termination").sign == "✓" and result.verdict("no model error").trace is not None


def test_a_later_bound_keeps_the_proof() -> None:
    result, _ = checked(Stages(bound=2), "termination", "no model error", then=dispatch)
    assert result.verdict("termination").sign == "✓"


def test_a_program_gets_its_verdict_on_model_errors() -> None:
    def end(request, engine):
        raise MemoryError

    result, _ = checked(FOLDS(slow_links=0), "termination", then=end, is_interactive=False)
    assert [result.verdict(name).sign for name in ("termination", "no model error")] == ["✓", "?"]


def test_an_early_answer_says_that_it_holds_only_with_probability_1() -> None:
    _, lines = checked(Coin(), "termination")
    assert lines[-1] == "up to the first leader: ✓ termination holds with probability 1"


def test_an_easier_scope_says_that_it_holds_only_with_probability_1() -> None:
    verdicts = check(Coin, properties=["uniqueness", "termination"]).verdicts
    assert describe_answers("n=1", verdicts) == "n=1: uniqueness holds; termination holds with probability 1"
