"""All engines on mutants and random models: none contradicts another."""

from __future__ import annotations

import inspect
from dataclasses import replace
from pathlib import Path
from types import ModuleType

import pytest

from conclave.checking.run_engine import run_engine
from conclave.engines.smt.effort import METHODS
from conclave.language.election import Election
from conclave.language.model import Model
from conclave.models.chang_roberts import ChangRoberts
from conclave.models.randomized import Randomized
from conclave.regression.suites import cross_check as module
from conclave.regression.suites.compare import add_cross_checks, compare
from conclave.regression.suites.cross_check import run_cross_checks
from conclave.regression.suites.suite import Configuration, find_suite, read_suite
from conclave.semantics.requests.request import Request
from conclave.semantics.results.contradictions import contradictions
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.traces.replay import replay
from tests.examples.coin import Counter, Greedy
from tests.models import mutants_bully, mutants_chang_roberts, mutants_lamport, mutants_randomized, mutants_ring
from tests.random_cases import some

MEMORY = 2 << 30  # Z3 counts for the whole process, and so also what earlier tests have left to the collector
CONFIGURATION = Configuration(Path("suite.toml"), 0, "model", "model", {}, {}, {}, (), False, {}, {})


def cross_checked(model: Model, seconds: float, engines: tuple[str, ...] = tuple(METHODS)) -> tuple[Run, list[Verdict]]:
    """What the explorer and all other engines say; they may not contradict each other."""
    properties = ["termination"] if engines == ("bmc",) else []
    run = run_engine(Request(model, "model", properties, MEMORY))
    opinions, _ = run_cross_checks(run, engines, seconds, MEMORY)
    wrong = [f"{one.property}: {one.first.engine}, {one.second.engine}" for one in contradictions(run, opinions)]
    assert not wrong
    return run, opinions


def mutants(module: ModuleType) -> list[type[Election]]:
    return [
        value
        for value in vars(module).values()
        if inspect.isclass(value) and issubclass(value, Election) and value.__module__ == module.__name__
    ]


EVERY = [
    mutant
    for module in (mutants_bully, mutants_chang_roberts, mutants_lamport, mutants_randomized, mutants_ring)
    for mutant in mutants(module)
]


@pytest.mark.parametrize("mutant", some(EVERY, 2), ids=lambda mutant: mutant.__name__)
@pytest.mark.middle
def test_mutants(mutant: type[Election]) -> None:
    run, opinions = cross_checked(mutant(n=2), 0.6)
    if not any(
        one.outcome is not Outcome.UNKNOWN for one in opinions
    ):  # engines that are out of time contradict nobody
        run = run_engine(Request(mutant(n=2), "model", ["uniqueness"], MEMORY))
        opinions, _ = run_cross_checks(run, ("bmc",), 120.0, MEMORY)
    assert any(one.outcome is not Outcome.UNKNOWN for one in opinions), [one.reason for one in opinions]
    assert not [*contradictions(run, opinions)]


def test_each_engine_runs_and_decides_something() -> None:
    run, opinions = cross_checked(ChangRoberts(n=2), 20.0)
    asked = {(opinion.engine, opinion.property) for opinion in opinions}
    linear = ("termination", "recovery")
    states = [one.property for one in run.verdicts if one.property not in (*linear, "no dead end")]
    assert asked == {(engine, name) for engine in METHODS for name in states} | {("bmc", name) for name in linear}
    for engine in METHODS:
        assert any(one.engine == engine and one.outcome is Outcome.HOLDS for one in opinions)


@pytest.mark.middle
def test_a_lasso_is_found_by_both() -> None:
    run, opinions = cross_checked(Randomized(n=2), 40.0, ("bmc",))
    assert run.verdict("termination").outcome is Outcome.VIOLATED
    (found,) = (one for one in opinions if one.property == "termination")
    assert found.outcome is Outcome.VIOLATED
    assert found.trace is not None and found.trace.loop_start is not None


def test_without_time_everything_is_unknown() -> None:
    run, opinions = cross_checked(ChangRoberts(n=3), 0.0)
    assert {opinion.outcome for opinion in opinions} == {Outcome.UNKNOWN}
    assert all("out of time after 0 s, while the model was being compiled" in one.reason for one in opinions)
    assert {one.engine for one in opinions} == set(METHODS)
    assert {one.property for one in opinions} == {one.property for one in run.verdicts} - {"no dead end"}
    assert not add_cross_checks(compare(CONFIGURATION, run), opinions, False).interrupted


def test_an_interrupt_is_for_all_engines_that_are_left(monkeypatch: pytest.MonkeyPatch) -> None:
    run = run_engine(Request(ChangRoberts(n=2), "model", [], MEMORY))

    def interrupted(request: Request, engine: str) -> Run:
        return replace(run_engine(request, engine), interrupted=engine == "bmc")

    monkeypatch.setattr(module, "run_engine", interrupted)
    opinions, is_interrupted = run_cross_checks(run, METHODS, 60.0, MEMORY)
    assert is_interrupted
    assert {one.outcome for one in opinions if one.engine != "bmc"} == {Outcome.UNKNOWN}
    checked = add_cross_checks(compare(CONFIGURATION, run), opinions, is_interrupted)
    assert checked.interrupted
    assert [str(one) for one in checked.differences] == [
        "further engines: expected to be asked, found nothing, since they were interrupted"
    ]


def test_model_errors_are_found_by_both() -> None:
    run, opinions = cross_checked(Counter(most=4, slack=1), 20.0)
    assert run.verdict("no model error").outcome is Outcome.MODEL_ERROR
    found = {one.engine: one for one in opinions if one.property == "no model error"}
    assert found["bmc"].outcome is Outcome.MODEL_ERROR
    assert found["bmc"].trace is not None and found["bmc"].trace.fault is not None


MEMORY = 256 << 20


def explored(model: Counter | Greedy | ChangRoberts) -> Run:
    return run_engine(Request(model, "model", [], MEMORY))


def opinion(name: str, outcome: Outcome, run: Run | None = None, engine: str = "bmc") -> Verdict:
    trace = None if run is None else run.verdict(name).trace
    return Verdict(name, outcome, "", engine, trace=trace)


@pytest.mark.parametrize("outcome", [Outcome.VIOLATED, Outcome.MODEL_ERROR])
def test_a_proof_against_a_refutation(outcome: Outcome) -> None:
    run = explored(ChangRoberts(n=2))
    (found,) = contradictions(run, [opinion("uniqueness", outcome)])
    assert found.property == "uniqueness"
    assert (found.first.engine, found.second.engine) == ("explorer", "bmc")


def test_further_engines_against_each_other() -> None:
    run = explored(ChangRoberts(n=2))
    given = [opinion("uniqueness", Outcome.HOLDS, engine="induction"), opinion("uniqueness", Outcome.VIOLATED)]
    assert {(one.first.engine, one.second.engine) for one in contradictions(run, given)} == {
        ("explorer", "bmc"),
        ("induction", "bmc"),
    }


def test_unknown_contradicts_nothing() -> None:
    run = explored(ChangRoberts(n=2))
    given = [opinion("uniqueness", Outcome.UNKNOWN), opinion("validity", Outcome.HOLDS)]
    assert not list(contradictions(run, given))


def test_shortest_counterexamples_are_equally_long() -> None:
    run = explored(Greedy(n=2))
    assert not list(contradictions(run, [opinion("uniqueness", Outcome.VIOLATED, run)]))
    trace = run.verdict("uniqueness").trace
    assert trace is not None
    shorter = replay(run.model, trace.initial, [one.step for one in trace.steps[:-1]])
    wrong = Verdict("uniqueness", Outcome.VIOLATED, "", "bmc", trace=shorter)
    assert len(list(contradictions(run, [wrong]))) == 1


def test_a_proof_where_the_explorer_has_found_a_model_error() -> None:
    run = explored(Counter(most=4, slack=1))
    assert run.verdict("no model error").outcome is Outcome.MODEL_ERROR
    name = next(one.property for one in run.verdicts if one.property != "no model error")
    assert list(contradictions(run, [opinion(name, Outcome.HOLDS)]))
    assert not list(contradictions(run, [opinion(name, Outcome.MODEL_ERROR)]))


def test_a_contradiction_is_a_difference_and_fails() -> None:
    configuration: Configuration = read_suite(find_suite("chang-roberts")).configurations[0]
    run = explored(ChangRoberts(n=2))
    checked = add_cross_checks(compare(configuration, run), [opinion("uniqueness", Outcome.VIOLATED)], False)
    assert not checked.as_expected
    assert "uniqueness: expected engines that agree, found explorer: holds, and bmc: violated" in [
        str(difference) for difference in checked.differences
    ]
