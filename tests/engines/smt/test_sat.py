"""Solvers for propositional logic, against all assignments."""

from __future__ import annotations

import random
from importlib.util import find_spec
from itertools import product

import pytest

from conclave.base.deadline import GaveUp
from conclave.engines.smt.limits import ConflictLimitReached, Limits
from conclave.engines.smt.sat import CadicalSolver, SatSolver, Z3Solver

SOLVERS = [Z3Solver, *([CadicalSolver] if find_spec("pysat") else [])]


@pytest.mark.parametrize("kind", SOLVERS)
def test_answers_and_values(kind: type[SatSolver]) -> None:
    rng = random.Random(3)
    answers = set()
    for _ in range(30):
        solver, clauses = kind(Limits()), []  # type: ignore[call-arg]
        for _ in range(rng.randint(8, 24)):
            clauses.append([rng.choice((-1, 1)) * one for one in rng.sample(range(1, 6), rng.randint(1, 4))])
            solver.add(clauses[-1])
        for assumptions in ([], [1, -2], [5]):
            models = [
                values
                for values in product((False, True), repeat=5)
                if all(
                    any(values[abs(x) - 1] == (x > 0) for x in one) for one in [*clauses, *[[x] for x in assumptions]]
                )
            ]
            answers.add(solver.is_sat(assumptions))
            assert solver.is_sat(assumptions) == bool(models)
            if models:
                assert tuple(solver.value(k) for k in range(1, 6)) in models
    assert answers == {True, False}


def pigeons(solver: SatSolver, holes: int) -> None:
    """One pigeon more than there are holes."""
    places = [[1 + p * holes + h for h in range(holes)] for p in range(holes + 1)]
    for own in places:
        solver.add(own)
    for h in range(holes):
        for p in range(holes + 1):
            for q in range(p):
                solver.add([-places[p][h], -places[q][h]])


@pytest.mark.parametrize("kind", SOLVERS)
def test_limits(kind: type[SatSolver], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("conclave.engines.smt.sat.CONFLICTS_PER_CALL", 100)
    solver = kind(Limits())  # type: ignore[call-arg]
    pigeons(solver, 9)
    solver.max_conflicts = 200
    with pytest.raises(ConflictLimitReached):
        solver.is_sat([])
    solver.limits = Limits(0.0)
    with pytest.raises(GaveUp, match="out of time"):
        solver.is_sat([])
