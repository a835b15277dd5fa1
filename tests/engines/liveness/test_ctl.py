"""Branching time: compared with fixpoints over sets, and the runs that show why a formula fails."""

from __future__ import annotations

import pytest

from conclave.base.errors import UsageError
from conclave.engines.liveness import ctl, decide
from conclave.engines.liveness.ctl import CtlChecker
from conclave.engines.liveness.graph.csr import Graph
from conclave.engines.liveness.graph.valuation import Valuation
from conclave.language.formulas.formula import (
    AF,
    AG,
    EF,
    EG,
    EX,
    CtlFormula,
    Formula,
    atom,
    eventually,
    recoverable,
    step,
)
from tests.generation.examples import map_examples
from tests.random_cases import cases

from . import oracle
from .generate import arrays, branching_formulas, graph_of, graphs

pytestmark = pytest.mark.quick

EXAMPLES = cases(2000)
"""Random cases."""


def compare_branching(case: oracle.Case, claim: Formula) -> bool:
    """Decide one random case twice; returns whether the formula holds."""
    expected = oracle.branching(case, claim)
    graph, atoms = graph_of(case), arrays(case.atoms)
    found = CtlChecker(graph, Valuation(atoms, {})).states(claim)
    assert set(found.nonzero()[0].tolist()) == expected
    if not any(isinstance(part, CtlFormula) for part in claim.walk()):
        return True
    result = decide.check(graph, claim, atoms)
    assert result.holds == (set(case.initial) <= expected)
    if result.path is not None:
        state = result.path.initial
        assert state in case.initial
        for label, target in result.path.steps:
            assert (label, target) in case.edges[state]
            state = target
        if isinstance(claim, CtlFormula) and (claim.path, claim.operator) == ("A", "G"):
            assert state not in oracle.branching(case, claim.parts[0])
    return result.holds


def test_with_and_without_reversed_transitions(monkeypatch: pytest.MonkeyPatch) -> None:
    """What leads to a goal is found in passes, or by transitions that are reversed, or first so and then so."""
    for passes in (0, 1):
        monkeypatch.setattr(ctl, "MAX_SWEEPS", passes)
        map_examples(compare_branching, graphs(fair=False), branching_formulas(3), seeds=range(EXAMPLES // 4))


@pytest.mark.soundness
def test_ctl() -> None:
    verdicts = map_examples(compare_branching, graphs(fair=False), branching_formulas(3), seeds=range(EXAMPLES))
    assert 0.15 < sum(verdicts) / len(verdicts) < 0.85


def line(atom_p: list[bool]) -> tuple[Graph, dict]:
    """0 -> 1 -> 2, and 0 -> 0."""
    return Graph.from_arrays([0, 2, 3, 3], [0, 1, 2], [0, 1, 2], [0]), arrays({"p": atom_p})


def test_the_counterexample_ends_in_the_nearest_unrecoverable_state() -> None:
    graph, atoms = line([True, False, False])
    result = decide.check(graph, recoverable("p"), atoms)
    assert not result.holds
    assert result.path is not None
    assert result.path.steps == ((1, 1),)


def test_a_terminal_state_is_its_own_next_state() -> None:
    graph, atoms = line([False, False, True])
    there = CtlChecker(graph, Valuation(atoms, {}))
    assert there.states(EX("p")).tolist() == [False, True, True]
    assert there.states(EG("p")).tolist() == [False, False, True]
    assert there.states(AG("p")).tolist() == [False, False, True]


def test_fairness_is_not_assumed() -> None:
    graph, atoms = line([False, False, True])
    assert not decide.check(graph, AF("p"), atoms).holds
    assert decide.check(graph, EF("p"), atoms).holds


def test_mixing_ltl_and_ctl_is_refused() -> None:
    graph, atoms = line([True, True, True])
    for claim in (eventually(EF("p")), AG(eventually("p")), AG(step("go")), EF("p") & eventually("p")):
        with pytest.raises(UsageError, match="mixes linear and branching time"):
            decide.check(graph, claim, atoms)
    assert decide.check(graph, AG(atom("p")), atoms).holds
