"""What is refuted up to the horizon is false, whatever lies beyond it."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from functools import partial
from random import Random

import pytest
from hypothesis import given
from hypothesis import strategies as st

from conclave.engines.liveness.decide import check
from conclave.engines.liveness.horizon.formulas import IN_SINK, TO_SINK, up_to_horizon
from conclave.language.formulas import formula as f
from tests.engines.liveness import oracle
from tests.engines.liveness.generate import (
    arrays,
    branching_formula,
    common_formula,
    fairness_of,
    graph_of,
    graphs,
    random_formula,
)
from tests.generation.drawing import seeded, strategy_of
from tests.generation.examples import map_examples
from tests.random_cases import cases

LINEAR = strategy_of(common_formula) | strategy_of(random_formula, 2)


def cut(rng: Random, case: oracle.Case, keeps: float = 0.7) -> oracle.Case:
    """The same graph, of which some transitions lead out, to a state more."""
    outside = len(case.edges)
    edges: list[list[tuple[int, int]]] = []
    ways_out: dict[int, int] = {}  # by label, that of the step when it leads out
    for row in case.edges:
        edges.append([])
        for label, target in row:
            leaves = rng.random() < 1 - keeps
            out = ways_out.setdefault(label, len(case.group) + len(ways_out)) if leaves else label
            edges[-1].append((out, outside if leaves else target))
    steps = {name: [*values, *[False] * len(ways_out)] for name, values in case.steps.items()}
    return replace(
        case,
        edges=[*edges, []],
        atoms={name: [*values, False] for name, values in case.atoms.items()}
        | {IN_SINK.name: [False] * outside + [True]},
        steps=steps | {TO_SINK.name: [False] * len(case.group) + [True] * len(ways_out)},
        group=[*case.group, *(case.group[label] for label in ways_out)],
    )


def cut_graphs(keeps: float = 0.7) -> st.SearchStrategy[tuple[oracle.Case, oracle.Case]]:
    """Graphs, each whole and cut."""
    return graphs().flatmap(lambda whole: st.tuples(st.just(whole), strategy_of(cut, whole, keeps)))


def decided(case: oracle.Case, claim: f.Formula, read: Callable[[f.Formula], f.Formula] = up_to_horizon) -> bool:
    arguments = graph_of(case), claim, arrays(case.atoms), arrays(case.steps), fairness_of(case)
    return check(*arguments, rewrite=read).holds


def denied(rng: Random) -> f.Formula:
    return ~branching_formula(rng, 2)


@pytest.mark.parametrize(
    "kind", [common_formula, partial(random_formula, temporal=2), partial(branching_formula, depth=2), denied]
)
def test_no_formula_is_refuted_by_a_bound(kind: Callable[[Random], f.Formula]) -> None:
    def is_refuted(pair: tuple[oracle.Case, oracle.Case], claim: f.Formula) -> bool:
        whole, bounded = pair
        if decided(bounded, claim):
            return False
        assert not decided(whole, claim, as_it_is)
        return True

    refuted = map_examples(is_refuted, cut_graphs(), strategy_of(kind), seeds=range(cases(1600)))
    assert sum(refuted) > len(refuted) / 10, "what is false before the horizon is still refuted"


def as_it_is(claim: f.Formula) -> f.Formula:
    return claim


@pytest.mark.middle
def test_a_run_within_the_model_refutes_what_it_violates() -> None:
    """Whatever steps lead out on its way: of them, fairness alone has to be told."""

    def is_refuted(pair: tuple[oracle.Case, oracle.Case], claim: f.Formula) -> bool:
        _, bounded = pair
        within = f.always(~f.Atom(IN_SINK.name))
        if decided(bounded, f.implies(within, claim), as_it_is):
            return False
        assert not decided(bounded, claim)
        return True

    assert sum(map_examples(is_refuted, cut_graphs(keeps=0.8), LINEAR, seeds=range(cases(2000)))) > 50


@seeded(cases(500))
@given(cut_graphs(keeps=1), LINEAR | strategy_of(branching_formula, 2))
def test_without_a_horizon_nothing_changes(pair: tuple[oracle.Case, oracle.Case], claim: f.Formula) -> None:
    whole, bounded = pair
    assert decided(bounded, claim) == decided(whole, claim, as_it_is)
