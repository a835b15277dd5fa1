"""How a check of zones ends once it has a violation."""

from dataclasses import replace
from math import inf

import pytest

from conclave.base import budgets
from conclave.base.deadline import Cause, Deadline
from conclave.checking.agenda.agenda import Agenda
from conclave.checking.agenda.standing import Standing
from conclave.checking.agenda.table import RANDOM_RUNS
from conclave.checking.run_engine import run_engine
from conclave.checking.scopes.report import Report, StandInAnswer
from conclave.explaining.advice.advise import advise
from conclave.questions.ledger import Ledger
from conclave.questions.unknown import all_unknown
from conclave.semantics.requests.request import Request
from conclave.semantics.requests.widening import WIDENING_SECONDS
from conclave.semantics.results.verdict import Stop
from conclave.semantics.results.weaker import Trial, TrialKind
from conclave.verdicts.evidence import Tried
from conclave.workers.runner import Runner
from tests.checking.agenda.pacing import only, work
from tests.checking.scopes.heartbeats import FOLDS

NEVER = 500


@pytest.fixture(scope="module")
def refuted():
    return run_engine(Request(FOLDS(), properties=["uniqueness"], widening_seconds=0))


@pytest.fixture
def check(monkeypatch, refuted):
    monkeypatch.setenv(WIDENING_SECONDS, "0.01")
    monkeypatch.setattr(budgets, "HEAD_START_WORK", 0.0)

    def runs(question, check):
        yield Report(answers=[StandInAnswer(RANDOM_RUNS.stand_in, refuted.verdict("uniqueness"))])

    def check(found_at=5, engine="auto", is_interactive=True, **fields):
        """Return the result and the work of an endless search, during which a run finds two leaders."""
        now = 0

        def search(question, name):
            nonlocal now
            while now < NEVER:
                now += 1
                work(question, 1.0)
            return all_unknown(question, name, Stop(Cause.INCONCLUSIVE, "endless"))

        request = Request(FOLDS(), threads=1, is_single=True, is_interactive=is_interactive, **fields)
        runner = Runner(request, lambda: 0)
        agenda = Agenda(request, engine, lambda scope, ask, _: ask(scope, engine), search, runner)
        # It begins at the milestone after its start, and its report counts at the next.
        with only(RANDOM_RUNS._replace(start=(found_at or inf) - 2, search=runs)), runner.in_charge():
            return agenda.check(), now

    return check


@pytest.mark.parametrize(("found_at", "end"), [(5, 16), (100, 201)])
def test_a_search_of_zones_stops_after_a_violation(check, found_at, end):
    result, now = check(found_at)
    assert now == end and [*result.violated] == ["uniqueness"]
    assert "fix that first, or give --seconds" in result.verdict("termination").reason


@pytest.mark.parametrize(
    "fields",
    [
        {"found_at": None},
        {"is_interactive": False},
        {"deadline": Deadline(100_000)},
        {"engine": "explorer"},
        {"wider": 4},
    ],
)
def test_other_searches_go_on(check, fields):
    assert check(**fields)[1] == NEVER


def test_a_run_that_refutes_all_that_was_asked_ends_the_check(check):
    result, now = check(properties=["uniqueness"])
    assert now == 5 and [*result.violated] == ["uniqueness"] and not result.lacked_resources


def test_a_short_check_starts_no_attempt(monkeypatch):
    monkeypatch.delattr(Runner, "task")
    assert run_engine(Request(FOLDS(crashes=1), is_single=True, widening_seconds=0), "auto").violated


def test_late_advice_looks_for_no_race(refuted, monkeypatch):
    monkeypatch.setattr("conclave.explaining.timing.sums.due_steps", lambda *_: pytest.fail("the run was continued"))
    deadline = Deadline(1)
    request = Request(refuted.model, deadline=replace(deadline, started=deadline.started - 60))
    assert advise(request, refuted) == []


def test_random_runs_that_find_nothing_get_a_smaller_share():
    standing = Standing(Ledger(Request(FOLDS())), reports={RANDOM_RUNS.name: []})
    first = RANDOM_RUNS.share(standing)
    for _ in range(budgets.PROMISING_ROUNDS):
        assert RANDOM_RUNS.share(standing) == first
        standing.count(RANDOM_RUNS.name, Report(tried=[Tried("uniqueness", Trial(TrialKind.RUNS_WITH_STALL, 100))]))
    assert 0 < RANDOM_RUNS.share(standing) < first / 2
