"""What counts of the reports of attempts, whichever rule ends the check."""

import os
import signal
import time
from collections import Counter
from math import sqrt
from unittest.mock import patch

import pytest

from conclave import Model, Range, Var, invariant, rule
from conclave.base.deadline import interruptible
from conclave.checking.agenda.standing import Standing
from conclave.checking.agenda.table import FEWER_NODES, SMALLER_SCOPES
from conclave.checking.run_engine import run_engine
from conclave.checking.scopes.report import Report, StandInAnswer
from conclave.checking.scopes.until_goal import RUNS_UNTIL_GOAL
from conclave.deciding import budgets
from conclave.deciding.asking.ledger import Ledger
from conclave.deciding.evidence import THE_MODEL
from conclave.refuting.first_runs.first_runs import FirstRuns
from conclave.semantics.requests.request import Request
from conclave.semantics.results.cutoffs import Cutoff, CutoffKind
from tests.checking.agenda.pacing import guess, only, work
from tests.checking.scopes.small_models import Rounds

GOAL = ["termination"]


class Overflowing(Model):
    x = Var(Range(4))

    @rule
    def up(self):
        self.x += 1

    @invariant
    def small(self):
        return self.x < 2


@pytest.fixture(autouse=True)
def early_start(monkeypatch):
    monkeypatch.setattr(budgets, "WORK_ALONE", 0.0)
    monkeypatch.setattr(budgets, "HEAD_START_WORK", 0.0)


@pytest.fixture(scope="module")
def proof():
    return run_engine(Request(Rounds(), properties=GOAL)).verdict("termination")


def narrow(proof):
    return proof.revise_proof(bounded_by=(Cutoff(CutoffKind.STALL, "for stalls up to 9"),))


def check(model, properties, *attempts, threads=1, pause=0.05):
    """The user's question is slow, and never ends."""

    def endless(question, engine):
        with interruptible(question.deadline):
            while True:
                work(question, 0.3)
                time.sleep(pause)

    request = Request(model, properties=properties, threads=threads, is_single=True, is_interactive=True)
    with (
        only(*attempts),
        patch("conclave.checking.run_engine.dispatch", endless),
        patch("conclave.checking.run_engine.take_first_runs", lambda *_: FirstRuns()),
    ):
        return run_engine(request.with_tactics(widening_seconds=0.01))


def test_a_wider_proof_stands_when_a_narrow_one_ends_the_check(proof):
    def wide(question, check):
        yield Report(answers=[StandInAnswer(THE_MODEL, proof)])

    def until_goal(question, check):
        work(question, 1.0)
        yield Report(answers=[StandInAnswer(RUNS_UNTIL_GOAL, narrow(proof))], finished=GOAL)

    result = check(Rounds(), GOAL, guess(wide), guess(until_goal, name="goal", stand_in=RUNS_UNTIL_GOAL))
    assert result.verdict("termination").sign == "✓"


def test_a_model_error_that_a_worker_finds_ahead_does_not_count():
    found = run_engine(Request(Overflowing(), options={"exhaustive": True}))

    def search(question, check):
        work(question, 0.5)
        yield Report(answers=[StandInAnswer(THE_MODEL, found.verdict("small"))], finished=["small"])
        work(question, 2.0)
        yield Report(answers=[StandInAnswer(THE_MODEL, found.verdict("no model error"))])

    alone, ahead = (check(Overflowing(), ["small"], guess(search), threads=threads) for threads in (1, 2))
    assert [one.outcome for one in alone.verdicts] == [one.outcome for one in ahead.verdicts]


def test_ctrl_c_during_the_last_wait_interrupts_the_check(proof, monkeypatch):
    monkeypatch.setattr(budgets, "ENOUGH_WORK", 0.1)

    def search(question, check):
        yield Report(answers=[StandInAnswer(THE_MODEL, narrow(proof))], suffices_for=GOAL)
        work(question, 1.0)  # the question has decided to stop, and waits for the rest of the lead
        os.kill(os.getpid(), signal.SIGINT)
        while True:
            work(question, 0.001)

    assert check(Rounds(), GOAL, guess(search)).interrupted


@pytest.mark.parametrize("attempt", [FEWER_NODES, SMALLER_SCOPES], ids=lambda attempt: attempt.name)
def test_one_violation_does_not_hide_another_of_a_smaller_configuration(attempt):
    standing = Standing(Ledger(Request(Rounds())), sampled={"uniqueness"}, is_hopeless=True)
    assert attempt.share(standing) > 0


def test_an_attempt_without_reports_yields_to_one_that_has_them(proof):
    """Both have a share of 1. With the square root of the work, the silent one gets a third of 60 seconds."""
    done = Counter()

    def silent(question, check):
        yield Report()
        while True:
            done["silent"] += 1
            work(question, 1.0)

    def reporting(question, check):
        for _ in range(60):
            work(question, 1.0)
            yield Report()
        yield Report(answers=[StandInAnswer(THE_MODEL, proof)], finished=GOAL)

    assert check(Rounds(), GOAL, guess(silent), guess(reporting, name="other"), pause=0).holds
    assert abs(done["silent"] - sqrt(2 * 4 * 60 - 4 * 4)) < 2
