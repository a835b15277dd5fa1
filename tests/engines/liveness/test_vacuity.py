"""Formulas that hold for an empty reason."""

from __future__ import annotations

from functools import reduce
from operator import and_

import numpy as np
import pytest

import conclave
from conclave import Election, atom, temporal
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


@pytest.mark.parametrize("name", ["no_deposal", "by_arguments", "by_closures"])
@pytest.mark.parametrize("chief", [0, 2, None])
def test_an_implication_for_each_node_is_vacuous_only_if_it_is_for_all(name, chief) -> None:
    class Fixed(Election):
        def is_leader(self, i):
            return i == chief

        def leader_of(self, i):
            return chief

        @temporal
        def by_arguments(self):
            leading = [atom(Fixed.is_leader, arguments=(i,)) for i in self.Node]
            return reduce(and_, [leads_to(one, always(one)) for one in leading])

        @temporal
        def by_closures(self):
            leading = [atom(lambda m, i=i: m.is_leader(i), f"{i} leads") for i in self.Node]
            return reduce(and_, [leads_to(one, always(one)) for one in leading])

    verdict = conclave.check(Fixed, n=3, properties=name).verdict(name.replace("_", " "))
    assert verdict.is_proof and bool(verdict.vacuous) == (chief is None)


def test_another_implication_does_not_hide_a_vacuous_one() -> None:
    assert "lost is never true" in vacuous(leads_to("start", "end") & leads_to("lost", "end"))


def test_vacuity_detection_can_be_disabled() -> None:
    assert vacuous(leads_to("lost", "start"), finds_vacuity=False) is None
