"""What a proof takes for granted of majorities is true of those that there are."""

from __future__ import annotations

from itertools import product

import pytest
import z3

from conclave.engines.every_n.translation.formulas import open_quantifier
from conclave.engines.every_n.translation.majorities import axioms, finite_majorities, finite_majority_facts
from conclave.engines.every_n.translation.signature import N

pytestmark = pytest.mark.quick


@pytest.mark.parametrize("n", range(1, 6))
def test_facts_are_true_of_all_majorities(n: int) -> None:
    solver = z3.Solver()
    solver.add(n == N, *finite_majority_facts(n))
    for fact in axioms():
        names, body = open_quantifier(fact) if z3.is_quantifier(fact) else ([], fact)
        values = (range(n) if str(name) == "node" else range(len(finite_majorities(n))) for name in names)
        for one in product(*values):
            solver.add(z3.substitute(body, *zip(names, map(z3.IntVal, one), strict=True)))
    assert solver.check() == z3.sat
