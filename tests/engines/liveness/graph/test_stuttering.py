"""Runs may stay for ever where nothing is owed: by a copy of the state, or by a transition to itself."""

from __future__ import annotations

from collections import Counter

import numpy as np
import pytest
from hypothesis import given

from conclave.engines.liveness.ctl import CtlChecker
from conclave.engines.liveness.decide import check
from conclave.engines.liveness.graph.csr import Graph
from conclave.engines.liveness.graph.fairness import FairnessGroups
from conclave.engines.liveness.graph.stuttering import with_stuttering, without_stuttering
from conclave.engines.liveness.graph.valuation import Valuation
from conclave.language.formulas.formula import (
    AF,
    EF,
    EX,
    CtlFormula,
    Formula,
    atom,
    eventually,
    is_reachability_only,
    next_,
    recoverable,
    step,
)
from conclave.language.rules import Fairness
from tests.engines.liveness.generate import (
    arrays,
    branching_formulas,
    fairness_of,
    graph_of,
    graphs,
)
from tests.engines.liveness.oracle import Case
from tests.generation.drawing import seeded
from tests.random_cases import cases

# 0 -fault-> 1, 1 -owed-> 2, 2 is terminal
GRAPH = Graph.from_arrays([0, 1, 2, 2], [1, 2], [0, 1], [0])
FAIRNESS = FairnessGroups.from_array([-1, 0], [Fairness.WEAK])
ATOMS = {"end": np.array([False, False, True])}
STEPS = {"fault": np.array([True, False])}


def test_ltl_stuttering_leads_to_a_copy() -> None:
    found = with_stuttering(GRAPH, FAIRNESS, copies=True)
    assert found.idle.tolist() == [0]
    assert found.graph.states == 4 and found.graph.transitions == 3
    assert list(found.graph.successors(0)) == [(0, 1), (2, 3)]
    assert list(found.graph.successors(3)) == []
    assert [found.original(state) for state in range(4)] == [0, 1, 2, 0]
    assert found.extend_states(ATOMS["end"]).tolist() == [False, False, True, False]
    assert found.extend_labels(STEPS["fault"]).tolist() == [True, False, False]
    assert found.fairness.group(2) == -1


def test_ctl_stuttering_is_a_self_loop() -> None:
    found = with_stuttering(GRAPH, FAIRNESS, copies=False)
    assert found.graph.states == 3
    assert list(found.graph.successors(0)) == [(0, 1), (2, 0)]
    assert found.extend_states(ATOMS["end"]) is ATOMS["end"]


@pytest.mark.parametrize(
    ("claim", "holds"),
    [
        (eventually("end"), False),  # the fault need not happen
        (eventually(step("fault")), False),
        (step("fault") | next_(~atom("end")), True),
        (recoverable("end"), True),
        (EF("end"), True),
        (AF("end"), False),
        (EX(~atom("end")), True),
    ],
)
def test_formulas_with_stuttering(claim, holds: bool) -> None:
    branching = not any(name in str(claim) for name in ("eventually", "step"))
    found = with_stuttering(GRAPH, FAIRNESS, copies=not branching)
    atoms = {name: found.extend_states(values) for name, values in ATOMS.items()}
    steps = {name: found.extend_labels(values) for name, values in STEPS.items()}
    assert check(found.graph, claim, atoms, steps, found.fairness).holds == holds


@seeded(cases(300))
@given(graphs())
def test_only_idle_states_gain_a_stuttering_edge(case: Case) -> None:
    graph = graph_of(case)
    idle = [state for state, row in enumerate(case.edges) if row and not case.enabled(state)]
    for copies in (True, False):
        found = with_stuttering(graph, fairness_of(case), copies)
        assert found.idle.tolist() == idle
        for state, row in enumerate(case.edges):
            more = []
            if state in idle:
                place = idle.index(state)
                more = [(found.label, len(case.edges) + place if copies else state)]
            assert list(found.graph.successors(state)) == [*row, *more]
        assert all(not list(found.graph.successors(s)) for s in range(len(case.edges), found.graph.states))


def test_stuttering_preserves_reachability() -> None:
    """Formulas about reaching alone hold in the same states of the graph as it is; others may not."""
    shown = Counter[str]()

    @seeded(cases(1000))
    @given(graphs(), branching_formulas(2))
    def compare(case: Case, claim: Formula) -> None:
        graph = graph_of(case)
        valuation = arrays(case.atoms)
        found = with_stuttering(graph, fairness_of(case), copies=False)
        plain = without_stuttering(graph, fairness_of(case))
        assert (plain.graph, plain.label, plain.extend_states(np.ones(3, np.bool_)).size) == (graph, found.label, 3)
        one, other = (
            CtlChecker(which, Valuation(valuation, {})).states(claim).tolist() for which in (found.graph, plain.graph)
        )
        if is_reachability_only(claim):
            assert one == other, claim
            shown["reaching"] += any(isinstance(part, CtlFormula) for part in claim.walk())
        shown["different"] += one != other

    compare()
    assert shown["reaching"] > cases(50)
    assert shown["different"] > cases(10)
