"""Chooses the smallest among the states that satisfy a query: the one that keeps initial values where it can."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import Any

import z3

from conclave.engines.every_n.diagnosis.facts import Fact, Part
from conclave.engines.every_n.translation.signature import Term
from conclave.engines.smt.connectives import and_, or_
from conclave.engines.smt.solvers import check


class Narrowing:
    """A satisfiable query, to which formulas are added as long as it stays satisfiable."""

    def __init__(self, solver: Any) -> None:
        """The solver must have just answered ``sat``."""
        self._solver = solver
        self.solution = solver.model()

    def is_true(self, formula: Term) -> bool:
        return bool(z3.is_true(self.solution.eval(formula, True)))

    def require(self, formula: Term) -> bool:
        """Add the formula if that is possible, and return whether it is."""
        if not self.is_true(formula):
            if check(self._solver, formula) != z3.sat:
                return False
            self.solution = self._solver.model()
        self._solver.add(formula)
        return True

    def prefer(self, formulas: Sequence[Term]) -> None:
        """Add each formula that those before it allow. Bisection saves queries, since most are allowed."""
        if not self.require(and_(*formulas)) and len(formulas) > 1:
            half = len(formulas) // 2
            self.prefer(formulas[:half])
            self.prefer(formulas[half:])

    def choose(self, options: Sequence[Term]) -> int:
        """Add the first possible option, and return its index. One must be true of the present solution."""
        return next(k for k, option in enumerate(options) if self.require(option))

    @contextmanager
    def tentatively(self) -> Iterator[None]:
        """Remove at the end of the block what it has added."""
        self._solver.push()
        yield
        self._solver.pop()

    def smallest_state(self, parts: Sequence[Part]) -> list[Fact] | None:
        """Narrow the query to one state and return its facts, or None if the types of the instance allow none."""
        return self.choose_facts(parts) if self.require_state(parts) else None

    def require_state(self, parts: Sequence[Part]) -> bool:
        """Narrow the query to the states that the types of the instance allow, and return whether there is one."""
        return self.require(and_(*(or_(*(fact.formula for fact in part.facts)) for part in parts)))

    def choose_facts(self, parts: Sequence[Part]) -> list[Fact]:
        """Add and return the first possible fact of each part. ``require_state`` must have succeeded."""
        self.prefer([part.facts[0].formula for part in parts])
        return [part.facts[self.choose([fact.formula for fact in part.facts])] for part in parts]
