"""Chooses, among the counterexamples to induction of an instance, a small one that looks like a reachable state.

The smallest one is usually impossible in ways that have no bearing on the proof, such as a vote in term 0. So every
feature that the violation can do without is ruled out, and those that remain point to the missing lemma.
"""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import Any

import z3

from conclave.engines.every_n.diagnosis.facts import Fact, Part
from conclave.engines.every_n.diagnosis.features import Feature, ReachableFacts
from conclave.engines.every_n.translation.signature import Term
from conclave.engines.smt.connectives import and_, not_, or_
from conclave.engines.smt.solvers import check

MAX_ROUNDS = 25
"""Number of states whose features are ruled out."""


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
        self._solver.push()
        yield
        self._solver.pop()


def plausible_state(
    query: Narrowing, parts: Sequence[Part], reachable: ReachableFacts, roles: Sequence[Term]
) -> list[Fact] | None:
    """Narrow the query to one state and return its facts, or None if the types of the instance have no such state.

    ``roles``: the nodes that take the step and violate the claim.
    """
    if not require_state(query, parts):
        return None
    unseen = [fact for part in parts for fact in reversed(part.facts) if not reachable.states_with(fact)]
    query.prefer([not_(fact.formula) for fact in unseen])

    # Otherwise a feature that is ruled out would come back at other nodes.
    for node in roles:
        query.prefer([node == k for k in range(query.solution.eval(node, True).as_long() + 1)])

    with query.tentatively():
        _, best = min(_states_in_turn(query, parts, reachable), key=lambda pair: pair[0])
    return best if query.require(and_(*(fact.formula for fact in best))) else None


def require_state(query: Narrowing, parts: Sequence[Part]) -> bool:
    """Narrow the query to the states that the types of the instance have, and return whether there is one."""
    return query.require(and_(*(or_(*(fact.formula for fact in part.facts)) for part in parts)))


def _states_in_turn(
    query: Narrowing, parts: Sequence[Part], reachable: ReachableFacts
) -> Iterator[tuple[int, list[Fact]]]:
    """Yield the smallest state after its number of impossible pairs, rule these out if possible, and repeat."""
    tried: set[Feature] = set()
    for _ in range(MAX_ROUNDS):
        with query.tentatively():
            facts = smallest_state(query, parts)
        pairs = list(reachable.features([fact for fact in facts if reachable.states_with(fact)], 2))
        yield len(pairs), facts
        if tried.issuperset(pairs):
            return
        query.prefer([not_(and_(*(fact.formula for fact in pair))) for pair in pairs if pair not in tried])
        tried.update(pairs)


def smallest_state(query: Narrowing, parts: Sequence[Part]) -> list[Fact]:
    query.prefer([part.facts[0].formula for part in parts])
    return [part.facts[query.choose([fact.formula for fact in part.facts])] for part in parts]
