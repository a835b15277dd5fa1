"""Proofs from lemmas as a part of the default engine."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest

from conclave.base.deadline import Deadline
from conclave.checking.engine import engines
from conclave.checking.engines.auto.engine import Portfolio
from conclave.checking.engines.auto.scheduler import EngineStatus, Schedule, schedule
from conclave.checking.loading.find_model import find_model
from conclave.checking.run_engine import run_engine
from conclave.command.show import show_run
from conclave.runs.progress import Progress
from conclave.runs.request import Request
from conclave.runs.verdict import Outcome, Verdict
from tests.checking.engines.test_auto import MUCH, Patient, only
from tests.checking.portfolio.test_scheduler import ALL_ROLES, TICK, play, steady

Token = find_model(str(Path(__file__).parents[2] / "examples" / "one_token.py"))
"""A worker reports proofs only about a model whose file it can compare."""


def test_a_proof_for_every_n_ends_the_search_and_says_what_it_leaves_open(monkeypatch: pytest.MonkeyPatch) -> None:
    only(monkeypatch, "every-n")
    run = Portfolio(Request(Token(n=7), "token", ["one works"], MUCH, Deadline(100))).check(Patient())
    verdict = run.verdict("one works")
    assert (verdict.outcome, verdict.engine) == (Outcome.HOLDS, "every-n")
    assert run.notes[-1].endswith("beside the explorer: for every n, runs without a model error")
    assert run.holds


def test_the_summary_says_every_n_only_if_all_proofs_are_for_every_n(capsys: pytest.CaptureFixture[str]) -> None:
    request = Request(Token(n=3), "token", ["one works"])
    for_every_n = run_engine(request, "every-n")
    for_three = run_engine(replace(request, properties=["no model error"]), "explorer")

    show_run(for_every_n)
    assert "interleavings, every n" in capsys.readouterr().out

    show_run(replace(for_every_n, verdicts=(*for_every_n.verdicts, *for_three.verdicts)))
    assert "interleavings, n=3" in capsys.readouterr().out


def test_a_violation_with_another_number_of_nodes_is_not_reported() -> None:
    told: list[Verdict] = []
    reports: list[Progress] = []
    request = Request(Token(n=2), properties=["only the low work"], on_verdict=told.append, on_progress=reports.append)
    run = run_engine(replace(request, is_beside_explorer=True), "every-n")
    assert (told, run.violated) == ([], {})
    assert reports[0].is_promising
    assert run_engine(request, "every-n").violated


def test_a_prover_makes_the_explorer_wait_for_a_while_and_the_others_have_a_first_look() -> None:
    ticks = play(steady(1e6, will_fit=False), 20, lambda name, worked: name == "every-n", roles=ALL_ROLES)
    waiting = [tick for tick in ticks if "explorer" not in tick]
    assert all("every-n" in tick and len(tick) <= 2 for tick in waiting)
    for name in ("bmc", "bdd", "por", "simulate"):
        assert TICK * sum(name in tick for tick in waiting) == pytest.approx(7, abs=1.5)
    assert TICK * len(waiting) == pytest.approx(ALL_ROLES["every-n"].max_promising_seconds, abs=1)


def test_provers_without_promise_leave_the_cores_to_diagrams_that_show_progress() -> None:
    ticks = play(steady(1e6, will_fit=False), 20, lambda name, _: name == "bdd", proves_after=10, roles=ALL_ROLES)
    assert TICK * sum(bool(tick & {"induction", "every-n"}) for tick in ticks) < 1


def test_a_prover_without_promise_takes_its_turn_after_the_others() -> None:
    ticks = play(steady(1e6, will_fit=False), 20, lambda name, _: name == "every-n", roles=ALL_ROLES)
    assert TICK * sum("induction" in tick for tick in ticks[:300]) < 1


def test_a_prover_that_uses_up_the_budget_leaves_diagrams_their_trial() -> None:
    explorer = replace(steady(40)(0), seconds=10)
    prover = EngineStatus(ALL_ROLES["every-n"], is_promising=True, has_reported=True)
    statuses = {"every-n": prover, "bdd": EngineStatus(ALL_ROLES["bdd"])}
    assert schedule(explorer, statuses, Schedule(delay=9.9), TICK).running == {"every-n", "bdd"}


def test_a_quick_reduction_does_not_wait_for_the_other_engines() -> None:
    ticks = play(steady(1e6, will_fit=False), 20, lambda name, _: name == "induction", roles=ALL_ROLES)
    assert TICK * sum("por" in tick for tick in ticks[:70]) >= 3


@pytest.mark.parametrize(("cores", "has_proof", "count"), [(2, False, 2), (8, False, 4), (8, True, 1)])
def test_free_cores_are_used_unless_a_proof_is_being_confirmed(cores: int, has_proof: bool, count: int) -> None:
    explorer = replace(steady(1e6, will_fit=False)(0), seconds=20)
    statuses = {name: EngineStatus(ALL_ROLES[name]) for name in ("bmc", "por", "simulate")}
    statuses["bdd"] = EngineStatus(ALL_ROLES["bdd"], is_promising=True, has_proof=has_proof)
    assert len(schedule(explorer, statuses, Schedule(), TICK, cores).running) == count


def test_diagrams_have_their_look_before_a_prover_has_used_up_the_budget() -> None:
    ticks = play(steady(1e6, will_fit=False), 20, lambda name, _: name == "every-n", roles=ALL_ROLES)
    assert TICK * sum("bdd" in tick for tick in ticks[:130]) >= 6


def test_a_proof_for_every_n_leaves_the_cores_to_diagrams_that_show_progress() -> None:
    promising = ("every-n", "bdd")
    ticks = play(steady(1e6, will_fit=False), 20, lambda name, _: name in promising, proves_after=10, roles=ALL_ROLES)
    waiting = [tick for tick in ticks if "explorer" not in tick]
    assert waiting and all("bdd" in tick and "every-n" not in tick for tick in waiting)


@pytest.mark.parametrize(("name", "is_worth_it"), [("lamport", True), ("paxos", False), ("raft", False)])
def test_induction_starts_early_only_with_lemmas_that_it_can_use(name: str, is_worth_it: bool) -> None:
    assert engines()["induction"].can_finish(Request(find_model(name)())) is is_worth_it
