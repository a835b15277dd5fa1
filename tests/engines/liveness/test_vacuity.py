"""Formulas that hold for an empty reason."""

from __future__ import annotations

import numpy as np
import pytest

from conclave.engines.liveness.decide import check
from conclave.engines.liveness.graph.csr import Graph
from conclave.engines.liveness.graph.fairness import FairnessGroups
from conclave.language.formulas.formula import (
    AG,
    EF,
    always,
    always_eventually,
    eventually,
    implies,
    leads_to,
    step,
)
from conclave.language.rules import Fairness

pytestmark = pytest.mark.quick

# 0 -> 1, 1 -> 1, and 2, which is not reached
GRAPH = Graph.from_arrays([0, 1, 2, 3], [1, 1, 1], [0, 1, 2], [0])
ATOMS = {
    "start": np.array([1, 0, 0], bool),
    "end": np.array([0, 1, 0], bool),
    "lost": np.array([0, 0, 1], bool),
}
STEPS = {"go": np.array([1, 0, 0], bool), "crash": np.array([0, 0, 1], bool)}
FAIR = FairnessGroups.from_array([0, 1, 2], [Fairness.WEAK] * 3)


def vacuous(claim, finds_vacuity=True) -> str | None:
    result = check(GRAPH, claim, ATOMS, STEPS, FAIR, finds_vacuity)
    assert result.holds
    return result.vacuous


def test_an_antecedent_that_is_never_true_is_reported() -> None:
    assert vacuous(leads_to("lost", "start")) == (
        "leads_to(lost, start) holds only because lost is never true at any moment of any fair run"
    )
    assert vacuous(always(implies(step("crash"), eventually("lost")))) is not None
    assert vacuous(implies("end", eventually("lost"))) == (
        "implies(end, eventually(lost)) holds only because end is never true at the start of any fair run"
    )
    assert vacuous(implies(always_eventually("start"), eventually("lost"))) is not None
    assert vacuous(always(implies("lost", "end")) & eventually("end")) is not None
    assert vacuous(AG(implies("lost", EF("start")))) == (
        "implies(lost, EF(start)) holds only because lost is never true in any reachable state"
    )


def test_a_satisfiable_antecedent_is_not_reported() -> None:
    assert vacuous(leads_to("start", "end")) is None
    assert vacuous(always(implies(step("go"), eventually("end")))) is None
    assert vacuous(implies(always_eventually("end"), eventually("end"))) is None
    assert vacuous(AG(implies("start", EF("end")))) is None


def test_vacuity_detection_can_be_disabled() -> None:
    assert vacuous(leads_to("lost", "start"), finds_vacuity=False) is None
