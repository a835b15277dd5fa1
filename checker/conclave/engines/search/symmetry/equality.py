"""Asks Z3 whether expressions are equal in all states. Most proofs of symmetry need neither that nor its import."""

from collections.abc import Sequence

import z3

from conclave.base.deadline import check_deadlines
from conclave.engines.smt import numbers
from conclave.engines.smt.limits import Limits
from conclave.engines.smt.numbers import Term
from conclave.engines.smt.solvers import check, session
from conclave.engines.smt.state_conditions import well_typed
from conclave.engines.smt.translate import Translator
from conclave.engines.smt.variables import state_vector
from conclave.semantics.transitions.expr import Expr, Sort
from conclave.semantics.transitions.system import TransitionSystem

RESOURCE_LIMIT = 10_000_000
"""Z3's ``rlimit`` per query, about two seconds. Beyond it, the expressions are assumed to differ."""


class EqualitySolver:
    """One solver serves all queries, so that the types of the cells are asserted only once."""

    def __init__(self, system: TransitionSystem) -> None:
        with session():
            state = state_vector(system)
            self._translator = Translator(state.values)
            self._solver = Limits().solver()
            self._solver.add(well_typed(state))
            self._solver.set("rlimit", RESOURCE_LIMIT)

    def are_equal(self, pairs: Sequence[tuple[Expr, Expr]], conditions: Sequence[Expr]) -> bool:
        solver = self._solver
        with session():
            check_deadlines()
            same = z3.And([_equal(self._translator, a, b) for a, b in pairs])
            solver.push()
            try:
                solver.add(*map(self._translator.truth, conditions), z3.Not(same))
                return bool(check(solver) == z3.unsat)
            finally:
                solver.pop()


def _equal(translator: Translator, a: Expr, b: Expr) -> Term:
    lhs = translator.value(a)
    rhs = translator.value(b)
    if a.kind is Sort.INT:
        return numbers.equal(lhs, rhs)
    if a.kind is Sort.FIFO:
        pairs = zip((*lhs.used, *lhs.items), (*rhs.used, *rhs.items), strict=True)
        return z3.And([x == y for x, y in pairs])
    return lhs == rhs
