"""What counts of the reports of attempts, whichever rule ends the check."""

import os
import signal
import time
from collections import Counter
from math import inf, sqrt
from unittest.mock import patch

import pytest

from conclave import Model, Range, Var, invariant, rule
from conclave.base import budgets
from conclave.base.deadline import Deadline, interruptible
from conclave.checking.agenda.standing import Standing
from conclave.checking.agenda.table import SMALLER_SCOPES
from conclave.checking.run_engine import run_engine
from conclave.checking.scopes.report import Report, StandInAnswer
from conclave.checking.scopes.until_goal import RUNS_UNTIL_GOAL
from conclave.questions.ledger import Ledger
from conclave.refuting.first_runs.first_runs import FirstRuns
from conclave.semantics.requests.request import Request
from conclave.semantics.results.cutoffs import Cutoff, CutoffKind
from conclave.verdicts.evidence import THE_MODEL
from tests.checking.agenda.pacing import guess, only, work
from tests.checking.agenda.pacing import work as pace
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


def check(model, properties, *attempts, threads=1, pause=0.05, **fields):
    """The user's question is slow, and never ends."""

    def endless(question, engine):
        with interruptible(question.deadline):
            while True:
                work(question, 0.3)
                time.sleep(pause)

    request = Request(model, properties=properties, threads=threads, is_single=True, is_interactive=True, **fields)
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
    monkeypatch.setattr(budgets, "LEAST_WORK_AFTER_ANSWERS", 0.0)
    monkeypatch.setattr(budgets, "LEAD_WORK", 3.0)

    def search(question, check):
        yield Report(answers=[StandInAnswer(THE_MODEL, narrow(proof))], suffices_for=GOAL)
        work(question, 1.0)  # the question has decided to stop, and waits for the rest of the lead
        os.kill(os.getpid(), signal.SIGINT)
        while True:
            work(question, 0.001)

    assert check(Rounds(), GOAL, guess(search)).interrupted


def test_one_violation_does_not_hide_another_of_a_smaller_configuration():
    standing = Standing(Ledger(Request(Rounds())), sampled={"uniqueness"}, is_hopeless=True)
    assert SMALLER_SCOPES.share(standing) > 0


def test_an_attempt_without_reports_yields_to_one_that_has_them(proof):
    """Both have a share of a half. With the square root of the work, the silent one gets a third of 60 seconds."""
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

    attempts = guess(silent, share=lambda _: 0.5), guess(reporting, name="other", share=lambda _: 0.5)
    assert check(Rounds(), GOAL, *attempts, pause=0).holds
    assert abs(done["silent"] - sqrt(2 * 4 * 60 - 4 * 4)) < 2


def counting(name, done, seconds=1000, last=(), **fields):
    """Return a row that appends its name to ``done`` for each tenth of a second."""

    def search(question, check):
        for _ in range(round(10 * seconds)):
            done.append(name)
            work(question, 0.1)
        yield from last

    return guess(search, name=name, patience=inf, **fields)


def test_all_attempts_together_get_the_work_of_the_question(proof):
    done = []
    answer = Report(answers=[StandInAnswer(THE_MODEL, proof)], finished=GOAL)
    attempts = counting("a", done, 3, [answer], share=lambda _: 2.0), counting("b", done, share=lambda _: 6.0)
    with patch("tests.checking.agenda.test_turns.work", lambda *given: (done.append(given[1]), pace(*given))):
        assert check(Rounds(), GOAL, *attempts, pause=0).holds
    own = 3 * done.count(0.3)
    assert abs(done.count("a") + done.count("b") - own) < 10 and abs(done.count("b") - 3 * done.count("a")) < 10


def test_no_later_question_delays_an_earlier_one(proof):
    done = []
    answer = Report(answers=[StandInAnswer(THE_MODEL, proof)], suffices_for=GOAL)
    rows = [
        counting(name, done, 2, last, is_question=True, share=lambda _: 0.0)
        for name, last in (("a", ()), ("b", [answer]), ("c", ()))
    ]
    result = check(Rounds(), GOAL, *rows, counting("runs", done, share=lambda _: 0.25), pause=0)
    assert result.verdict("termination").sign == "✓"
    assert [name for name in done if name != "runs"] == ["a"] * 20 + ["b"] * 20
    assert abs(done.count("runs") - 10) < 3


@pytest.mark.parametrize(("before", "after"), [(0.5, 2.0), (6.0, 6.3)])
@pytest.mark.parametrize("seconds", [None, 1000])
def test_what_can_only_widen_gets_as_much_as_the_check_has_had(proof, before, after, seconds):
    done = []
    answer = Report(answers=[StandInAnswer(THE_MODEL, narrow(proof))], suffices_for=GOAL)
    rows = counting("enough", done, before, [answer]), counting("wider", done)
    questions = (row._replace(is_question=True, share=lambda _: 0.0) for row in rows)
    result = check(Rounds(), GOAL, *questions, pause=0, deadline=Deadline(seconds))
    assert result.verdict("termination").sign == "◐" and abs(done.count("wider") / 10 - after) < 0.5


def test_a_required_proof_gets_more(proof):
    done = []
    answer = Report(answers=[StandInAnswer(THE_MODEL, narrow(proof))], suffices_for=GOAL)
    rows = (
        counting("enough", done, 1, [answer]),
        counting("wider", done, 20, [Report(answers=[StandInAnswer(THE_MODEL, proof)])]),
    )
    questions = (row._replace(is_question=True, share=lambda _: 0.0) for row in rows)
    assert check(Rounds(), GOAL, *questions, pause=0, wants_proof=True).verdict("termination").sign == "✓"
