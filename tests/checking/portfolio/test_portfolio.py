"""Without ``--engine``, other processes decide what the explorer will not get to, and nothing that is known is lost."""

from __future__ import annotations

import json
import sys

import pytest

from conclave import Map, Model, Network, Range, Var, eventually, invariant, receive, rule, temporal, when
from conclave.base.deadline import Cause, Deadline
from conclave.checking import plan
from conclave.checking.adapters.auto import portfolio as auto
from conclave.checking.adapters.auto import stopping, worker
from conclave.checking.adapters.auto.policy import PortfolioPolicy
from conclave.checking.adapters.explorer import graph_analysis
from conclave.checking.run_engine import run_engine
from conclave.command.as_json import run_as_dict
from conclave.command.main import main
from conclave.models.randomized import Randomized
from conclave.questions.unknown import all_unknown
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Stop
from conclave.verdicts.evidence import Doubt
from tests.checking.adapters.steered_portfolio import Patient, only


class Dials(Model):
    """More than 10**14 states, no two alike."""

    Dial = Range(14)
    number = Map(Dial, Range(20))
    net = Network(Range(2), carries=bool, capacity=1)

    @rule(k=Dial)
    def turn(self, k):
        when(self.number[k] < 6 + k)
        self.number[k] += 1
        if k == 0 and self.number[k] == 6:
            self.net.send(0, 1, True)

    @receive(net)
    def on_message(self, i, sender, message):
        pass

    def is_done(self):
        return all(self.number[k] == 6 + k for k in self.Dial)

    @invariant
    def in_range(self):
        return all(self.number[k] <= 6 + k for k in self.Dial)

    @temporal
    def ends(self):
        return eventually(self.is_done)


def request(names: list[str]) -> Request:
    return Request(Dials(), "model", names, 2 << 30)


def test_the_search_ends_when_bdds_have_decided_all(monkeypatch) -> None:
    only(monkeypatch, "bdd")
    run = run_engine(request(["in range", "ends"]), "auto")
    for name in ("in range", "ends"):
        assert (run.verdict(name).outcome, run.verdict(name).engine) == (Outcome.HOLDS, "bdd")
    assert run.holds
    assert any("decided by bdd" in note and "no capacity, confirmed by Z3" in note for note in run.notes)


def test_a_verdict_that_is_withdrawn_earns_no_credit(monkeypatch) -> None:
    doubt = plan.PlannedQuestion("doubt", lambda _: [Doubt(["ends"], Stop(Cause.HORIZON, "doubtful"))])
    only(monkeypatch, "bdd")
    monkeypatch.setattr(plan, "plan_of", lambda _: [doubt])
    credits = [note for note in run_engine(request(["in range", "ends"]), "auto").notes if "decided by" in note]
    assert any("in range" in note for note in credits)
    assert not any("ends" in note.partition(":")[0] for note in credits)


def test_it_stops_if_open_properties_need_more_states_than_will_fit(monkeypatch) -> None:
    only(monkeypatch, "bdd")
    monkeypatch.setattr(worker, "covers", lambda verdict: verdict.property != "no model error")
    run = run_engine(request([]), "auto")
    assert run.verdict("ends").outcome is Outcome.HOLDS
    assert run.verdict("no model error").cause is stopping.TOO_MANY_STATES.cause
    assert run.verdict("no model error").reason.startswith(stopping.WILL_NOT_FIT)


def test_no_graph_is_built_for_properties_that_others_have_refuted(monkeypatch) -> None:
    def search(asked):
        assert asked.deadline.remaining is None
        asked.listener.on_progress(Progress("", 9, 9, 2, 0, 0, asked.memory, 1.0, 1.0, has_all_states=True))
        assert asked.deadline.remaining == 0
        return Patient().check(asked)

    only(monkeypatch, "simulate")
    monkeypatch.setattr(
        PortfolioPolicy,
        "contenders",
        lambda policy: policy.useful if "termination" in policy.undecided else [policy.explorer],
    )
    run = auto.Portfolio(Request(Randomized(n=3), "randomized", ["uniqueness", "termination"], 2 << 30)).check(search)
    assert run.violated["termination"].engine == "simulate"


def test_the_others_go_on_if_the_explorer_runs_out_of_memory(monkeypatch) -> None:
    only(monkeypatch, "bdd")
    monkeypatch.setattr(PortfolioPolicy, "contenders", lambda policy: [policy.explorer, *policy.useful])
    full = Stop(Cause.MEMORY, "out of memory")
    run = auto.Portfolio(request(["in range"])).check(lambda asked: all_unknown(asked, "explorer", full))
    assert run.holds and run.verdict("in range").engine == "bdd"


def test_the_building_of_a_graph_ends_at_the_deadline() -> None:
    deadline = Deadline()

    def end_at_the_graph(progress: Progress) -> None:
        deadline.is_cancelled = progress.has_all_states

    asked = Request(Randomized(n=2), "randomized", ["uniqueness", "termination"], 1 << 28, deadline)
    run = run_engine(asked.with_listener(on_progress=end_at_the_graph), "explorer")
    assert run.verdict("uniqueness").outcome is Outcome.HOLDS and not run.interrupted
    assert run.verdict("termination").cause is Cause.TIME
    assert run.verdict("termination").reason.startswith("out of time after all states were found")


@pytest.mark.parametrize("engine", ["explorer", "auto"])
@pytest.mark.filterwarnings("ignore::pytest.PytestUnraisableExceptionWarning")  # the alarm may ring in a finalizer
def test_the_time_may_end_at_any_call_after_the_search(engine, monkeypatch) -> None:
    """The alarm strikes at the k-th call of a function, and again and again, as it does on a busy machine."""
    only(monkeypatch)
    asked = Request(Randomized(n=2), "randomized", ["uniqueness", "termination"], 2 << 30)
    states, analyze, ended = run_engine(asked).figures.states, graph_analysis.analyze_graph, 0
    for calls in (2**k for k in range(14)):
        deadline, left = Deadline(1000), [calls]

        def alarm(frame, event, argument, deadline=deadline, left=left):
            left[0] -= frame.f_code.co_filename.endswith(".py") and "/conclave/" in frame.f_code.co_filename
            if left[0] <= 0:
                deadline.started -= 1000
                raise KeyboardInterrupt

        def interrupted(*arguments, alarm=alarm):
            sys.settrace(alarm)
            try:
                result = analyze(*arguments)
            finally:
                sys.settrace(None)
            if not result.verdict("termination").is_final:
                raise KeyboardInterrupt
            return result

        monkeypatch.setattr(graph_analysis, "analyze_graph", interrupted)
        run = run_engine(asked.until(deadline), engine)
        assert (run.verdict("uniqueness").outcome, run.figures.states) == (Outcome.HOLDS, states)
        ended += run.verdict("termination").cause is Cause.TIME
    assert ended >= 8


class Climb(Model):
    height = Var(int)

    @rule
    def up(self):
        when(self.height < 10)
        self.height += 1

    @invariant
    def low(self):
        return self.height < 6


def test_random_runs_do_not_spend_their_time_on_sizes_that_are_too_small() -> None:
    run = run_engine(Request(Climb(), properties=["low"], deadline=Deadline(600)), "simulate")
    assert len(run.verdict("low").trace) == 6


@pytest.mark.parametrize(
    ("engine", "changes", "cause", "method"),
    [
        ("explorer", {}, None, "exhaustive"),
        ("explorer", {"deadline": Deadline(0)}, "time", "none"),
        ("explorer", {"memory": 1}, "memory", "none"),
        ("bmc", {}, None, "symbolic"),
        ("simulate", {"options": {"runs": 2}}, "inconclusive", "random runs"),
        ("simulate", {"properties": ["no dead end"]}, "unsupported", "none"),
    ],
)
def test_json_has_the_cause_and_the_extent(engine, changes, cause, method) -> None:
    asked = Request(Randomized(n=2), **{"properties": ["uniqueness"], **changes})
    printed = json.loads(json.dumps(run_as_dict(run_engine(asked, engine))))["properties"][asked.properties[0]]
    assert (printed["cause"], printed["extent"]["method"]) == (cause, method)


@pytest.mark.parametrize("engine", ["explorer", "auto"])
def test_an_unfinished_search_keeps_its_counts_if_the_alarm_follows(engine, monkeypatch) -> None:
    deadline = Deadline(1000)

    def end_the_time(progress: Progress) -> None:
        deadline.started -= 1000 * (progress.states > 0)

    def alarm(*_) -> None:
        raise KeyboardInterrupt

    only(monkeypatch)
    monkeypatch.setattr(graph_analysis, "analyze_graph", alarm)
    monkeypatch.setattr(auto, "Deadline", lambda *_, **__: deadline)
    run = run_engine(request([]).until(deadline).with_listener(on_progress=end_the_time), engine)
    assert run.figures.states > 0 and "in the frontier" in run.verdict("in range").reason
    assert run.verdict("ends").cause is Cause.TIME


def test_a_class_without_a_module_of_its_own_reaches_a_worker(monkeypatch) -> None:
    class Local(Dials):
        pass

    only(monkeypatch, "bdd")
    assert run_engine(request(["in range"]).about(Local()), "auto").verdict("in range").engine == "bdd"


@pytest.mark.parametrize("engine", ["simulate", "bmc", "bdd", "por", "induction"])
def test_no_answer_is_about_sizes_that_are_too_small(engine, monkeypatch, tmp_path, capsys) -> None:
    only(monkeypatch, engine)
    page = tmp_path / "report.html"
    assert main(["run", f"{__file__}:Climb", "--property", "low", "--memory", "2G", "--report", str(page)]) == 1
    assert "violated in 6 steps" in capsys.readouterr().out and page.exists()


class Overshoot(Climb):
    height = Var(Range(8))


@pytest.mark.soundness
@pytest.mark.parametrize("engine", ["simulate", "bmc", "bdd", "induction"])
def test_a_model_error_that_is_found_first_hides_no_violation(engine, monkeypatch) -> None:
    only(monkeypatch, engine)
    run = run_engine(Request(Overshoot(), memory=2 << 30), "auto")
    assert [verdict.outcome for verdict in run.verdicts] == [Outcome.MODEL_ERROR, Outcome.VIOLATED]
