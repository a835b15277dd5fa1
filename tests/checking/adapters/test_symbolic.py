"""Bounded search by Z3 and the explorer agree, and runs found by Z3 are confirmed like any other."""

from __future__ import annotations

from functools import partial
from itertools import chain
from random import Random

import pytest

from conclave.checking.answers.temporal import decide
from conclave.checking.run_engine import run_engine
from conclave.engines.counterexamples.confirm import confirm_lasso
from conclave.engines.liveness.graph.step_names import matches_step_name
from conclave.engines.liveness.run_graph import RunGraph
from conclave.engines.search.exploration import explore
from conclave.engines.smt import bmc, sat
from conclave.engines.smt.effort import Effort
from conclave.engines.smt.symbolic_engines import SymbolicEngines
from conclave.language.formulas.formula import Atom, StepAtom
from conclave.language.model import Model
from conclave.language.properties import temporal_in
from conclave.models.bully import Bully
from conclave.models.chang_roberts import ChangRoberts
from conclave.models.randomized import Randomized
from conclave.models.ring import Ring
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from conclave.semantics.traces.replay import replay
from conclave.specs import election
from tests.checking.fair_models import MODELS, renamed, with_random_fairness
from tests.engines.liveness.generate import common_formula, random_formula
from tests.examples.coin import Counter, Greedy
from tests.generation.drawing import randoms
from tests.generation.examples import map_examples
from tests.random_cases import cases, some


@pytest.mark.soundness
@pytest.mark.parametrize(
    "model", [Greedy(n=2), Greedy(n=3), Counter(most=4), Counter(most=4, slack=1), ChangRoberts(n=2, crashes=1)]
)
def test_the_same_verdicts_and_lengths(model: Model) -> None:
    explored = run_engine(Request(model, "model", [], 256 << 20))
    searched = run_engine(Request(model, "model", [], options={"depth": 8}), "bmc")
    for verdict in searched.verdicts:
        other = explored.verdict(verdict.property)
        if verdict.property == "no dead end":  # which is of branching time
            assert verdict.outcome is Outcome.UNKNOWN
        elif other.outcome is Outcome.HOLDS:
            assert verdict.outcome in (Outcome.HOLDS, Outcome.UNKNOWN)
        elif other.outcome is not Outcome.UNKNOWN:
            assert verdict.outcome in (other.outcome, Outcome.MODEL_ERROR)
            if verdict.outcome is other.outcome:
                assert verdict.trace is not None and other.trace is not None
                assert len(verdict.trace) >= len(other.trace)
                assert not verdict.is_shortest or len(verdict.trace) == len(other.trace)


def test_the_scope_names_the_method(monkeypatch: pytest.MonkeyPatch) -> None:
    def scope() -> str:
        run = run_engine(Request(ChangRoberts(n=3), "chang-roberts", ["uniqueness"], options={"depth": 100}), "bmc")
        assert run.verdict("uniqueness").outcome is Outcome.HOLDS
        return run.verdict("uniqueness").scope

    monkeypatch.setattr("conclave.checking.adapters.symbolic.engine.FIRST_DEPTHS", ())
    monkeypatch.setattr(sat, "HARD_CONFLICTS", 1_000_000)
    assert scope().endswith(", by Z3")
    monkeypatch.setattr(sat, "HARD_CONFLICTS", 1)
    monkeypatch.setattr(sat, "CONFLICTS_PER_CALL", 1)
    assert scope().endswith(", by Z3 and a list of 150 states")


def test_no_violation_is_unknown_with_the_depth(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(bmc, "MAX_FINAL_ENUMERATED", 0)
    run = run_engine(Request(Greedy(n=3), "greedy", ["uniqueness"], options={"depth": 0}), "bmc")
    verdict = run.verdict("uniqueness")
    assert verdict.outcome is Outcome.UNKNOWN
    assert "no violation within 0 steps" in verdict.reason


@pytest.mark.parametrize("engine", ["pdr", "bmc", "simulate"])
def test_an_unsupported_property_is_unknown(engine: str) -> None:
    run = run_engine(Request(ChangRoberts(n=2), properties=["no dead end"]), engine)
    assert not run.holds
    assert run.verdict("no dead end").outcome is Outcome.UNKNOWN
    assert run.verdict("no dead end").reason == f"--engine {engine} cannot check this property; use --engine explorer"


MEMORY = 64 << 20
FORMULAS = 6
LONGEST = 9
"""Longer lassos of the explorer are not looked for."""
BEYOND = 4
"""So deep is searched where there is nothing to find."""


def compare(name: str, rng: Random) -> list[Outcome]:
    """Look for violations of random formulas in two ways; what bounded search says."""
    make, predicates, texts = MODELS[name]
    model = with_random_fairness(make(), rng)
    runs = RunGraph(explore(Request(model, memory=MEMORY, threads=1), ()))
    engines = SymbolicEngines(compile_model(model, []))
    atoms = {letter: Atom(letter, predicate) for letter, predicate in zip("pqr", predicates, strict=True)}
    steps = {letter: StepAtom(text) for letter, text in zip("ab", texts, strict=True)}
    runs.evaluate(list(atoms.values()))

    outcomes = []
    for _ in range(FORMULAS):
        plain = common_formula(rng) if rng.random() < 0.5 else random_formula(rng, rng.randint(1, 3))
        claim = renamed(plain, atoms, steps)
        expected = decide(runs, claim)
        depth = BEYOND
        if expected.lasso is not None:
            depth = len(runs.lasso(expected.lasso)[1])
            if depth > LONGEST:
                continue
        found = engines.find_lasso(claim, partial(matches_step_name, model), Effort(depth=depth))
        title = f"{name}: {claim}, {[rule.fairness for rule in model.rules]}"
        if expected.holds:
            assert found.outcome is not Outcome.VIOLATED, title
        else:
            assert found.outcome is Outcome.VIOLATED, title
            assert found.initial is not None
            confirm_lasso(replay(model, found.initial, found.steps, found.loop_start), claim)
        outcomes.append(found.outcome)
    return outcomes


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize("name", some([*MODELS], 4))
def test_lassos_are_found_exactly_where_the_explorer_finds_some(name: str) -> None:
    outcomes = map_examples(partial(compare, name), randoms(), seeds=range(1, 1 + cases(3)))
    assert Outcome.VIOLATED in chain(*outcomes)


ELECTIONS: dict[str, tuple[Model, int]] = {
    "ties for ever": (Randomized(n=2), 8),
    "a crash on the ring": (ChangRoberts(n=3, crashes=1), 4),
    "the initiator dies": (Ring(n=2, crashes=1), 4),
    "unlimited wrong suspicions": (Bully(n=2, crashes=0, wrong_suspicions=1), 4),
}


@pytest.mark.parametrize("title", some([*ELECTIONS], 2))
@pytest.mark.middle
def test_elections(title: str) -> None:
    model, depth = ELECTIONS[title]
    names = [one.name for one in temporal_in(election) if one.name != "no dead end"]
    explored = run_engine(Request(model, "model", names, 256 << 20))
    searched = run_engine(Request(model, "model", names, options={"depth": depth}), "bmc")
    for verdict in searched.verdicts:
        other = explored.verdict(verdict.property)
        if verdict.outcome is Outcome.VIOLATED:
            assert other.outcome is Outcome.VIOLATED
            assert verdict.trace is not None and other.trace is not None
            assert len(verdict.trace) <= len(other.trace)
        elif other.outcome is Outcome.VIOLATED:
            assert other.trace is not None and len(other.trace) > depth
        if verdict.outcome is Outcome.HOLDS:
            assert other.outcome is Outcome.HOLDS


def test_where_every_run_ends_termination_is_proved() -> None:
    run = run_engine(Request(ChangRoberts(n=2), "model", ["termination"], options={"depth": 9}), "bmc")
    verdict = run.verdict("termination")
    assert verdict.outcome is Outcome.HOLDS
    # two stand, and n(n+1)/2 = 3 messages arrive
    assert "no run has more than 2 rounds" in verdict.reason


def test_no_lasso_is_unknown_with_the_depth() -> None:
    run = run_engine(Request(Randomized(n=2), "model", ["termination"], options={"depth": 2}), "bmc")
    verdict = run.verdict("termination")
    assert verdict.outcome is Outcome.UNKNOWN
    assert "2 steps" in verdict.reason
