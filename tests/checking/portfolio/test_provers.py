"""Proofs from lemmas as a part of the default engine."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest

from conclave.base.deadline import Deadline
from conclave.checking.adapters.auto.portfolio import Portfolio
from conclave.checking.answers.credits import credits_of
from conclave.checking.run_engine import run_engine
from conclave.command.show import show_run
from conclave.loading.find_model import find_model
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Verdict
from tests.checking.adapters.steered_portfolio import MUCH, Patient, only

Token = find_model(str(Path(__file__).parents[2] / "examples" / "one_token.py"))


def test_a_proof_for_every_n_ends_the_search_and_says_what_it_leaves_open(monkeypatch: pytest.MonkeyPatch) -> None:
    only(monkeypatch, "every-n")
    run = Portfolio(Request(Token(n=7), "token", ["one works"], MUCH, Deadline(100))).check(Patient().check)
    verdict = run.verdict("one works")
    assert (verdict.outcome, verdict.engine) == (Outcome.HOLDS, "every-n")
    assert credits_of(run)[-1].endswith("beside the explorer: for every n, runs without a model error")
    assert run.holds


def test_the_summary_says_every_n_only_if_all_proofs_are_for_every_n(capsys: pytest.CaptureFixture[str]) -> None:
    request = Request(Token(n=3), "token", ["one works"])
    for_every_n = run_engine(request, "every-n")
    for_three = run_engine(request.for_properties(["no model error"]), "explorer")

    show_run(for_every_n)
    assert "every order of events, with every n" in capsys.readouterr().out

    show_run(replace(for_every_n, verdicts=(*for_every_n.verdicts, *for_three.verdicts)), asked=["no model error"])
    out = capsys.readouterr().out
    assert "every n (one works)" in out and "n=3 (no model error)" in out and "events, with every n" not in out


def test_a_violation_with_another_number_of_nodes_is_not_reported() -> None:
    told: list[Verdict] = []
    reports: list[Progress] = []
    request = Request(Token(n=2), properties=["only the low work"], on_verdict=told.append, on_progress=reports.append)
    run = run_engine(request.with_question(is_beside_explorer=True), "every-n")
    assert (told, run.violated) == ([], {})
    assert reports[0].is_promising
    assert run_engine(request, "every-n").violated
