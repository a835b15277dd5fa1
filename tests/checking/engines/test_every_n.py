"""What the engine for every n says to people."""

from __future__ import annotations

import pytest

from conclave.base.deadline import Deadline
from conclave.base.errors import ModelMistake
from conclave.checking.run_engine import run_engine
from conclave.models.bully import Bully
from conclave.models.raft_members import RaftMembers
from conclave.runs.request import Request
from conclave.runs.verdict import Outcome
from tests.every_n.small_models import Heir, TwoFromFiveOn


def test_a_proof_reports_its_scope_and_lemmas() -> None:
    run = run_engine(Request(Heir(n=5, crashes=2), "heir", ["uniqueness"]), "every-n")
    verdict = run.verdict("uniqueness")
    assert verdict.outcome is Outcome.HOLDS
    assert verdict.scope == "all interleavings, every n, at most 2 crashes, runs without a model error"
    assert run.title == "heir crashes=2"
    assert "the proof of uniqueness uses the lemma: if leads[x], then crown[x]" in run.notes
    assert "n=5 is ignored: the proof is for every n" in run.notes


def test_a_failed_proof_is_unknown_and_never_violated() -> None:
    run = run_engine(Request(TwoFromFiveOn(n=6), "two", ["uniqueness", "termination"]), "every-n")
    assert run.verdict("uniqueness").outcome is Outcome.UNKNOWN
    assert "step stand may violate uniqueness, and no lemma rules this out" in run.verdict("uniqueness").reason
    assert run.verdict("termination").outcome is Outcome.UNKNOWN


def test_time_runs_out() -> None:
    run = run_engine(Request(Bully(crashes=1), "bully", ["uniqueness"], deadline=Deadline(0.3)), "every-n")
    assert run.verdict("uniqueness").outcome is Outcome.UNKNOWN
    assert "out of time" in run.verdict("uniqueness").reason


def test_models_that_cannot_be_translated_are_refused_with_the_line() -> None:
    with pytest.raises(ModelMistake, match=r"raft_members.py:\d+:\d+: .*append.* cannot be translated for every n"):
        run_engine(Request(RaftMembers(), "raft-members"), "every-n")
