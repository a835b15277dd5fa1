"""What is refuted up to the horizon is false, whatever lies beyond it."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from functools import partial
from random import Random

import pytest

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
    random_case,
    random_formula,
)
from tests.random_cases import cases


def cut(case: oracle.Case, rng: Random, keeps: float = 0.7) -> oracle.Case:
    """The same graph, of which some transitions lead out, to a state more."""
    outside = len(case.edges)
    edges: list[list[tuple[int, int]]] = []
    ways_out: dict[int, int] = {}  # by label, that of the step when it leads out
    for row in case.edges:
        edges.append([])
        for label, target in row:
            leaves = rng.random() > keeps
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


def decided(case: oracle.Case, claim: f.Formula, read: Callable[[f.Formula], f.Formula] = up_to_horizon) -> bool:
    arguments = graph_of(case), claim, arrays(case.atoms), arrays(case.steps), fairness_of(case)
    return check(*arguments, rewrite=read).holds


def denied(rng: Random) -> f.Formula:
    return ~branching_formula(rng, 2)


@pytest.mark.parametrize(
    "kind", [common_formula, partial(random_formula, temporal=2), partial(branching_formula, depth=2), denied]
)
@pytest.mark.sample(1)
def test_no_formula_is_refuted_by_a_bound(kind: Callable[[Random], f.Formula]) -> None:
    refuted, number = 0, cases(1600)
    for seed in range(number):
        rng = Random(f"horizon {seed}")
        whole, claim = random_case(rng), kind(rng)
        if not decided(cut(whole, rng), claim):
            refuted += 1
            assert not decided(whole, claim, as_it_is), f"{seed}: {claim}"
    assert refuted > number / 10, "what is false before the horizon is still refuted"


def as_it_is(claim: f.Formula) -> f.Formula:
    return claim


@pytest.mark.middle
def test_a_run_within_the_model_refutes_what_it_violates() -> None:
    """Whatever steps lead out on its way: of them, fairness alone has to be told."""
    refuted = 0
    for seed in range(cases(2000)):
        rng = Random(f"within {seed}")
        case, claim = cut(random_case(rng), rng, keeps=0.8), rng.choice([common_formula(rng), random_formula(rng, 2)])
        within = f.always(~f.Atom(IN_SINK.name))
        if not decided(case, f.implies(within, claim), as_it_is):
            refuted += 1
            assert not decided(case, claim), f"{seed}: {claim}"
    assert refuted > 50


def test_without_a_horizon_nothing_changes() -> None:
    for seed in range(cases(500)):
        rng = Random(f"no horizon {seed}")
        case = random_case(rng)
        claim = rng.choice([common_formula(rng), random_formula(rng, 2), branching_formula(rng, 2)])
        assert decided(cut(case, rng, keeps=1), claim) == decided(case, claim, as_it_is), f"{seed}: {claim}"
