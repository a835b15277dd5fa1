"""What a proof takes for granted of majorities is true of those that there are."""

from __future__ import annotations

from itertools import combinations, product

import pytest
import z3

from conclave.engines.every_n.translation.formulas import open_quantifier, symbols_in
from conclave.engines.every_n.translation.majorities import axioms
from conclave.engines.every_n.translation.signature import N

pytestmark = pytest.mark.quick


@pytest.mark.parametrize("n", range(1, 6))
def test_facts_are_true_of_all_majorities(n: int) -> None:
    majorities = [tuple(range(n)), *combinations(range(n), n // 2 + 1)]
    is_majority = z3.Function("is majority", z3.IntSort(), z3.BoolSort())
    has = z3.Function("has", z3.IntSort(), z3.IntSort(), z3.BoolSort())
    assert {is_majority.name(), has.name()} <= symbols_in(z3.And(axioms()))

    solver = z3.Solver()
    solver.add(n == N)
    for k, majority in enumerate(majorities):
        solver.add(is_majority(k), *(has(k, node) == (node in majority) for node in range(n)))
    for fact in axioms():
        names, body = open_quantifier(fact) if z3.is_quantifier(fact) else ([], fact)
        values = (range(n) if str(name) == "node" else range(len(majorities)) for name in names)
        for one in product(*values):
            solver.add(z3.substitute(body, *zip(names, map(z3.IntVal, one), strict=True)))
    assert solver.check() == z3.sat
