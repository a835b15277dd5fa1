"""Jobs that run ahead save this process work, and change no verdict."""

import os
import signal
from runpy import run_path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from conclave import invariant
from conclave.base import budgets
from conclave.base.deadline import Deadline
from conclave.checking.beyond import revision
from conclave.checking.run_engine import run_engine
from conclave.models.raft import Raft
from conclave.questions import ahead
from conclave.refuting.walks import look
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Run
from conclave.workers.log import recording
from conclave.workers.runner import Runner
from tests.checking.beyond.term_drafts import CLIMB, DEFAULTS, DUEL, HEAD
from tests.editing import edited
from tests.random_cases import middle


def draft(folder, body, **blanks):
    path = folder / "draft.py"
    path.write_text((HEAD + body).format(**DEFAULTS | blanks))
    return run_path(str(path))["Draft"]()


def summary(model, names, may_fork):
    run = run_engine(Request(model, properties=names, threads=2, may_fork=may_fork))
    return [(v.property, v.outcome, v.beyond, v.trace and v.trace.names) for v in run.verdicts], run.notes


@pytest.fixture(autouse=True, scope="module")
def few_walks():
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(budgets, "WALK_STEPS", 4_000)
        patch.setattr(budgets, "COMPILED_WALK_STEPS", 20_000)
        yield


@settings(max_examples=6, deadline=None, derandomize=True, database=None)
@given(
    term=st.sampled_from(["int", "Range(4)"]),
    gap=st.sampled_from([5, 12, 1000]),
    statement=st.sampled_from(["", "assert self.term[i] < 7"]),
)
def test_the_worker_changes_no_verdict(tmp_path_factory, term, gap, statement):
    claim = f"self.term[0] - self.term[1] < {gap}"
    model = draft(tmp_path_factory.mktemp("worker"), CLIMB, term=term, claim=claim, statement=statement)
    assert summary(model, ["claim"], may_fork=True) == summary(model, ["claim"], may_fork=False)


def test_walks_that_have_found_nothing_are_not_repeated(tmp_path, monkeypatch):
    walked = look._walked
    here = []  # a forked process appends to a copy
    monkeypatch.setattr(look, "_walked", lambda *arguments: here.append(1) or walked(*arguments))
    model = draft(tmp_path, CLIMB, claim="self.term[0] % 5 <= self.term[0]")  # gaps cannot prove it

    expected = summary(model, ["claim"], may_fork=False)
    assert len(here) == 1
    assert summary(model, ["claim"], may_fork=True) == expected
    assert len(here) == 1


def test_the_unbounded_copy_is_not_searched_again(tmp_path):
    with recording() as log:
        _, notes = summary(draft(tmp_path, DUEL, appoints="True"), ["termination"], may_fork=True)
    assert any("termination: proved beyond the horizon" in note for note in notes)
    assert [entry.is_in_worker for entry in log if entry.question == "beyond the horizon"] == [False]


def test_no_walks_begin_if_the_counters_stay_close(tmp_path):
    model = draft(tmp_path, edited(DUEL, "within(", "# ("), term="Counter()", appoints="True")
    with recording() as log:
        summary(model, [], may_fork=True)
    assert {entry.question for entry in log} == {"as given"}


@pytest.mark.parametrize(("condition", "is_near"), [("self.term[i] < 3", True), ("self.term[i] >= 0", False)])
def test_the_first_walks_end_early_if_no_bound_is_near(tmp_path, condition, is_near):
    request = Request(draft(tmp_path, CLIMB, condition=condition, claim="self.term[0] >= 0"), properties=["claim"])
    assert (revision._first_walks(request, look.WalksBeyond(("claim",), {}, is_brief=False)) is not None) == is_near


class Modest(Raft):
    @invariant
    def nobody_leads(self):
        return not any(self.is_leader(i) for i in self.Node)


@pytest.mark.soundness
@pytest.mark.parametrize("max_states", [10**6, middle(0)])
@pytest.mark.parametrize(("quorum", "outcome"), [(1, Outcome.VIOLATED), middle(2, Outcome.HOLDS)])
def test_rivals_that_run_ahead_count_although_another_invariant_fails(quorum, outcome, max_states, monkeypatch):
    monkeypatch.setattr("conclave.base.budgets.COMPETITION_STATES", max_states)
    request = Request(Modest(n=3, quorum=quorum), properties=["uniqueness", "nobody leads"], threads=2, may_fork=True)
    with recording() as log:
        result = run_engine(request, "auto")
    assert result.verdict("uniqueness").outcome is outcome
    assert result.violated["nobody leads"].trace.model.parameters["early_timeouts"] == 0
    searches = [entry for entry in log if (entry.question, entry.engine) == ("competing candidates", "explorer")]
    assert [entry.is_in_worker for entry in searches] == [True]


def test_the_look_takes_its_own_walks_if_the_worker_is_killed(tmp_path, monkeypatch):
    monkeypatch.setattr(look, "report_on_walks", lambda *_: os.kill(os.getpid(), signal.SIGKILL))
    model = draft(tmp_path, CLIMB, claim="self.term[0] - self.term[1] < 12")
    run = run_engine(Request(model, properties=["claim"], threads=2, may_fork=True))
    assert run.verdict("claim").outcome is Outcome.VIOLATED


def test_a_worker_brings_back_what_it_has_found_within_the_time_limit(tmp_path):
    def ask(request, engine):
        return Run(request.model, f"{request.deadline.remaining} s left", {}, ())

    request = Request(draft(tmp_path, DUEL), deadline=Deadline(0), threads=2, may_fork=True)
    with ahead.JobsAhead(Runner(request, clock=lambda: 0)) as jobs:
        jobs.start_search(request, ask)
        assert jobs.search(request, lambda *_: None).name == "0.0 s left"


GROWING = """
    rounds = Var(Range(5))
    stock = {declaration}

    @rule
    def go(self):
        within(self.rounds < 2)
        when(self.rounds < 4)
        self.rounds += 1
        {statement}

    @invariant
    def claim(self):
        return self.rounds < 3
"""


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize(
    ("declaration", "statement"),
    [
        ("Var(int)", "self.stock += 25_000"),
        ("Var(int)", "self.stock -= 25_000"),
        ("Fifo(bool)", "for _ in range(17): self.stock.append(True)"),
    ],
)
def test_walks_count_only_if_they_had_the_room_that_the_search_has_found(tmp_path, declaration, statement):
    model = draft(tmp_path, GROWING, declaration=declaration, statement=statement)
    run = run_engine(Request(model, properties=["claim"], threads=2, may_fork=True))
    assert run.verdict("claim").outcome is Outcome.VIOLATED
