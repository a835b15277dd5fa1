"""The engine and a naive procedure decide the same, on random graphs, formulas and fairness."""

from __future__ import annotations

from random import Random

import networkx
import numpy as np
import pytest

from conclave.engines.liveness import decide, run_graph
from conclave.engines.liveness.graph.csr import Graph
from conclave.engines.liveness.graph.valuation import Valuation
from conclave.engines.liveness.ltl import fair_loops
from conclave.language.rules import Fairness
from tests.random_cases import cases, some

from . import oracle
from .generate import arrays, common_formula, fairness_of, graph_of, random_case, random_formula

EXAMPLES = cases(1500)
"""Random cases of each kind; the run time grows in proportion."""

CHUNKS = 5


KINDS = {
    "common": common_formula,
    "any": lambda rng: random_formula(rng, rng.randint(1, 4)),
    "alike": lambda rng: random_formula(rng, rng.randint(2, 5), narrow=True),
}
"""Formulas that people write, formulas of every form, and formulas with parts that are alike."""


def compare_linear(seed: int, kind: str) -> bool:
    """Decide one random case twice; returns whether the formula holds."""
    rng = Random(f"{seed} {kind}")
    case = random_case(rng)
    claim = KINDS[kind](rng)
    fairness = fairness_of(case)
    result = decide.check(graph_of(case), claim, arrays(case.atoms), arrays(case.steps), fairness)
    assert result.holds == oracle.holds(case, claim), f"seed {seed}: {claim}"
    assert (result.lasso is None) == result.holds
    if result.lasso is not None:
        assert oracle.is_fair_run(case, result.lasso), f"seed {seed}: {result.lasso}"
        assert not oracle.satisfies(case, result.lasso, claim), f"seed {seed}: {result.lasso}"
    return result.holds


@pytest.mark.parametrize("chunk", some(range(CHUNKS), 2))
@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.sample(2)
def test_ltl(kind: str, chunk: int) -> None:
    verdicts = [compare_linear(seed, kind) for seed in range(chunk, EXAMPLES, CHUNKS)]
    assert 0.15 < sum(verdicts) / len(verdicts) < 0.85, "the random cases no longer tell right from wrong"


@pytest.mark.middle
def test_loops_of_large_components(monkeypatch: pytest.MonkeyPatch) -> None:
    # in large components loops are found step by step, not by exhaustive search
    monkeypatch.setattr(fair_loops, "MAX_EXACT_VERTICES", 0)
    for seed in range(EXAMPLES // 2):
        compare_linear(seed, "common")


def test_a_random_run_refutes_only_what_is_false(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(decide, "MIN_TRANSITIONS_TO_SAMPLE", 0)
    refuted = 0
    for seed in range(EXAMPLES):
        rng = Random(seed)
        case = random_case(rng)
        claim = KINDS["common" if seed % 2 else "any"](rng)
        problem = decide.TemporalChecker(
            graph_of(case), Valuation(arrays(case.atoms), arrays(case.steps)), fairness_of(case)
        )
        if problem.is_refuted_by_sample(claim):
            assert not oracle.holds(case, claim), f"seed {seed}: {claim}"
            refuted += 1
    assert refuted > EXAMPLES // 10


@pytest.mark.parametrize("near", [2, 1000])
def test_cycles_against_networkx(monkeypatch: pytest.MonkeyPatch, near: int) -> None:
    """Label 1 is that of the steps that lead nowhere; some graphs have more edges to a state than a byte counts."""
    monkeypatch.setattr(run_graph, "_CYCLE_PROBE_STATES", near)
    answers = set()
    for seed in range(200):
        rng, count = Random(seed), 20
        edges = [(rng.randrange(to), to, 0) for to in range(1, count) for _ in range(rng.choice([1, 2]))]
        edges += [(rng.randrange(count), rng.randrange(count), 0) for _ in range(rng.randrange(4))]
        edges += [(one, one, 1) for one in rng.sample(range(count), 3)] + [(0, 1, 0)] * rng.choice([0, 300])
        sources, targets, labels = zip(*sorted(edges), strict=True)
        graph = Graph.from_arrays(np.searchsorted(sources, range(count + 1)), targets, labels, [0])
        expected = networkx.is_directed_acyclic_graph(networkx.DiGraph([edge[:2] for edge in edges if not edge[2]]))
        assert run_graph._is_acyclic(graph, 1) == expected, seed
        answers.add(expected)
    assert answers == {False, True}


def test_fairness_kinds_agree_with_the_oracle() -> None:
    case = random_case(Random(7))
    assert [kind is Fairness.STRONG for kind in fairness_of(case).kinds] == case.strong
