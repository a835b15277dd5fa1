"""The engine that people get who choose none: the explorer, and bounded search beside it."""

from __future__ import annotations

import os
import signal
import time

import pytest

from conclave import Map, Model, Param, Range, invariant, rule, when
from conclave.base.deadline import Cause, Deadline
from conclave.base.errors import InternalError
from conclave.checking.adapters.auto import engine as auto
from conclave.checking.adapters.auto import worker
from conclave.checking.adapters.auto.policy import PortfolioPolicy
from conclave.checking.adapters.auto.portfolio import Portfolio
from conclave.checking.adapters.explorer.engine import ExplorerEngine
from conclave.checking.answers import states
from conclave.checking.answers.states import exploration_result
from conclave.checking.run_engine import run_engine
from conclave.command.main import main
from conclave.engines.search.exploration import Exploration
from conclave.models.chang_roberts import ChangRoberts
from conclave.models.randomized import Randomized
from conclave.questions.unknown import all_unknown
from conclave.semantics.compiler import size_limits
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict
from conclave.semantics.transitions.system import count_initial
from tests.checking.adapters.steered_portfolio import MUCH, Patient, bmc_says, only
from tests.examples.coin import Greedy

MEMORY = 256 << 20


class Counting(Model):
    """With nine places some 80 million states, no two alike, all of which a few rounds lead through."""

    places = Param(9)
    Place = Range(places)
    number = Map(Place, Range(12))

    @rule(place=Place)
    def count(self, place: int) -> None:
        when(self.number[place] < 11 - place or (place == 0 and self.is_full()))
        self.number[place] = self.number[place] + 1

    def is_full(self) -> bool:
        return all(self.number[place] == 11 - place for place in self.Place)

    @invariant
    def something_left(self) -> bool:
        return not self.is_full()


@pytest.fixture
def at_once(monkeypatch: pytest.MonkeyPatch) -> None:
    """Bounded search begins with the explorer, on any machine, and no other engine does."""
    only(monkeypatch, "bmc")


def test_the_explorer_is_enough_where_it_soon_gets_to_the_end() -> None:
    run = run_engine(Request(ChangRoberts(n=3), memory=MUCH), "auto")
    assert run.holds
    assert {verdict.engine for verdict in run.verdicts} == {"explorer"}
    assert run.notes == ()


@pytest.mark.usefixtures("at_once")
def test_a_deep_violation_ends_the_search() -> None:
    """Bounded search finds it while the explorer has most states still before it."""
    told: list[Verdict] = []
    run = run_engine(Request(Counting(), "model", ["something left"], MUCH, on_verdict=told.append), "auto")
    found = run.verdict("something left")
    assert (found.outcome, found.engine) == (Outcome.VIOLATED, "bmc")
    assert found.trace is not None and len(found.trace) == 63
    assert [one.property for one in told] == ["something left"]
    assert run.verdict("no model error").cause is Cause.NOT_NEEDED
    assert run.notes == ("something left: decided by bmc, which searched beside the explorer",)
    assert not run.interrupted


@pytest.mark.usefixtures("at_once")
def test_a_deep_model_error_does_so_too() -> None:
    run = Portfolio(Request(Counting(places=2), "model", ["no model error"], MUCH)).check(Patient().check)
    found = run.verdict("no model error")
    assert (found.outcome, found.engine) == (Outcome.MODEL_ERROR, "bmc")
    assert found.trace is not None and len(found.trace) == 22


class Swift(ExplorerEngine):
    """An explorer that has found the violation, and not yet all states that are as near."""

    name = "swift"

    def check(self, request: Request) -> Run:
        assert request.listener.on_progress is not None
        request.listener.on_progress(Progress("", 9, 9, 2, 3, 0, request.memory, 1.0, 1.0, False, ("uniqueness",)))
        time.sleep(0.3)
        request.deadline.run_scheduler()
        reason = "stopped" if request.deadline.remaining == 0 else "goes on"
        return all_unknown(request, "explorer", Stop(Cause.TIME, reason))


def test_the_explorer_chooses_among_the_shortest_counterexamples_in_peace() -> None:
    run = Portfolio(Request(Greedy(n=2), "model", ["uniqueness"], MUCH)).check(Swift().check)
    assert run.verdict("uniqueness").reason == "goes on"


def test_options_select_the_explorer_alone(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(auto, "Portfolio", None)
    for more in ({"options": {"exhaustive": True}}, {"has_company": True}, {"threads": 1}, {"memory": MEMORY}):
        asked: dict[str, object] = {"memory": MUCH, **more}
        assert run_engine(Request(ChangRoberts(n=2), **asked), "auto").holds  # type: ignore[arg-type]


def test_an_exception_in_an_engine_is_a_bug_with_its_traceback(monkeypatch, capsys) -> None:
    only(monkeypatch, "bmc")
    monkeypatch.setattr(worker, "dispatch", lambda *_: 1 / 0)
    assert main(["run", "bully", "n=2", "--memory", "2G"]) == 3
    printed = capsys.readouterr().err
    assert "bmc has failed" in printed and "ZeroDivisionError" in printed


def test_an_unknown_names_a_killed_engine_and_the_next_command(monkeypatch) -> None:
    def die_or_wait(request, engine):
        os.kill(os.getpid(), signal.SIGKILL) if engine == "bmc" else time.sleep(600)

    only(monkeypatch, "bmc", "every-n")
    monkeypatch.setattr(
        PortfolioPolicy, "contenders", lambda policy: policy.useful if len(policy.useful) == 2 else [policy.explorer]
    )
    monkeypatch.setattr(worker, "dispatch", die_or_wait)
    request = Request(ChangRoberts(n=9), "chang-roberts", ["uniqueness"], MUCH, threads=2)
    run = Portfolio(request).check(lambda asked: all_unknown(asked, "explorer", Stop(Cause.TIME, "out of time")))
    reason = run.verdict("uniqueness").reason
    assert "the process of bmc was killed" in reason and "every-n for" in reason
    assert run.notes == ("most promising: conclave run chang-roberts n=9 --engine every-n --property uniqueness",)


def test_verbose_shows_what_ran_when(monkeypatch, capsys) -> None:
    only(monkeypatch, "bmc")
    assert main(["run", "bully", "n=2", "--property", "uniqueness", "--memory", "2G", "--verbose"]) == 0
    events = [line.partition(" s  ")[2] for line in capsys.readouterr().err.splitlines() if " s  " in line]
    assert events[:3] == ["running: explorer", "running: bmc", "bmc: uniqueness holds"]


class Late(Patient):
    """An explorer that the time limit has to interrupt."""

    def check(self, request: Request) -> Run:
        self.deadline.started -= 3600
        raise KeyboardInterrupt


def test_a_violation_is_reported_although_the_explorer_times_out(monkeypatch: pytest.MonkeyPatch) -> None:
    bmc_says(monkeypatch, Outcome.VIOLATED)
    request = Request(Greedy(n=2), memory=MUCH, deadline=Deadline(3600))
    monkeypatch.setattr(Late, "deadline", request.deadline, raising=False)
    run = Portfolio(request).check(Late().check)
    assert run.verdict("uniqueness").outcome is Outcome.VIOLATED
    assert "out of time" in run.verdict("validity").reason


@pytest.mark.soundness
@pytest.mark.parametrize(("model", "outcome"), [(Greedy, Outcome.HOLDS), (ChangRoberts, Outcome.VIOLATED)])
def test_the_two_may_not_contradict_each_other(
    model: type[Model], outcome: Outcome, monkeypatch: pytest.MonkeyPatch
) -> None:
    bmc_says(monkeypatch, outcome)
    with pytest.raises(InternalError, match="explorer and bmc contradict each other about uniqueness"):
        run_engine(Request(model(n=2), memory=MUCH), "auto")


def test_rounds_are_enough_where_there_are_too_many_initial_states(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(size_limits, "MAX_INITIAL", 1)
    run = run_engine(Request(ChangRoberts(n=2), memory=MEMORY), "auto")
    assert {verdict.engine for verdict in run.verdicts} <= {"bmc", "induction"}
    assert {one.property for one in run.verdicts if one.outcome is not Outcome.HOLDS} == {"no dead end"}
    assert run.notes[-1].startswith("bmc and induction worked alone: there are more than ten million initial states")


def test_they_find_violations_too(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(size_limits, "MAX_INITIAL", 0)
    for model, name in ((Greedy(n=2), "uniqueness"), (Randomized(n=2), "termination")):
        run = run_engine(Request(model, "model", [name], MEMORY, deadline=Deadline(60)), "auto")
        assert run.verdict(name).outcome is Outcome.VIOLATED


def test_an_interrupt_returns_promptly() -> None:
    def stop(progress: object) -> None:
        raise KeyboardInterrupt

    run = run_engine(Request(ChangRoberts(n=7), "model", ["uniqueness"], MUCH, on_progress=stop), "auto")
    assert run.interrupted
    assert run.verdict("uniqueness").engine == "explorer"
    assert "interrupted" in run.verdict("uniqueness").reason


def test_the_explorer_reports_its_timeout() -> None:
    run = run_engine(
        Request(
            ChangRoberts(n=7),
            "model",
            ["uniqueness"],
            MEMORY,
            on_progress=lambda _: time.sleep(1),
            deadline=Deadline(1.0),
        )
    )
    assert not run.interrupted
    for name in ("no model error", "uniqueness"):
        assert run.verdict(name).outcome is Outcome.UNKNOWN
        assert "out of time after" in run.verdict(name).reason
        assert "give more with --seconds" in run.verdict(name).reason


def test_initial_states_are_counted() -> None:
    assert count_initial(ChangRoberts(n=4)) == 24
    assert count_initial(ChangRoberts(n=4, identities=(2, 1, 4, 3))) == 1


def test_a_violation_is_reported_even_past_the_deadline(monkeypatch: pytest.MonkeyPatch) -> None:
    """On a busy machine, the time limit strikes more than once while the verdicts are put together."""

    def slow(exploration: Exploration) -> Run:
        deadline.started -= 3600
        if signal.getitimer(signal.ITIMER_REAL)[0]:  # an alarm that is still set is due
            signal.setitimer(signal.ITIMER_REAL, 0.01, 0.3)
        time.sleep(0.7)
        return exploration_result(exploration)

    monkeypatch.setattr(states, "exploration_result", slow)
    deadline = Deadline(3600)
    run = run_engine(Request(Greedy(n=2), "model", ["uniqueness"], MEMORY, deadline=deadline))
    assert deadline.remaining == 0
    assert run.verdict("uniqueness").outcome is Outcome.VIOLATED
