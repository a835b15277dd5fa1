"""Induction on the number of nodes, which proves what is true only because nodes are finitely many.

An example is that some live node has the highest clock, unless all are down. No step preserves this by first-order
reasoning: after a crash, the solver would need the second highest.

With k in the place of n, a formula speaks of the first k nodes of the same state. If it is false for n, there is a
least k from 1 to n for which it is false.
"""

import z3

from conclave.engines.every_n.translation.formulas import outermost_quantifiers
from conclave.engines.every_n.translation.majorities import majority_body
from conclave.engines.every_n.translation.signature import N, Term

_COUNT = z3.Int("nodes so far")
_EXTREME = z3.Int("extreme so far")


def least_violation(formula: Term) -> list[Term]:
    """Return formulas that can be satisfied in just the states in which the closed ``formula`` is false."""

    def among_first(count: Term) -> Term:
        return z3.substitute(formula, (N, count))

    holds_before = among_first(_COUNT - 1)
    holds_now = among_first(_COUNT)
    failures = [z3.Not(holds_now)]
    if _claims_one_number(formula):
        # Solvers rarely guess that the extreme is either the one so far or the new node.
        holds_before = z3.substitute_vars(holds_before.body(), _EXTREME)
        failures += [z3.Not(z3.substitute_vars(holds_now.body(), node)) for node in (_EXTREME, _COUNT - 1)]

    fails_first = z3.And(_COUNT >= 1, _COUNT <= N, z3.Or(_COUNT == 1, holds_before), *failures)
    return [z3.Not(formula), z3.Or(N < 1, fails_first)]


def _claims_one_number(formula: Term) -> bool:
    is_claim = z3.is_quantifier(formula) and formula.is_exists()
    return bool(is_claim and formula.num_vars() == 1 and formula.var_sort(0) == z3.IntSort())


def claims_an_extreme(formula: Term) -> bool:
    """Return whether a lemma has the form for which induction is tried: an ``any`` with another quantifier inside."""
    claims = (part for part in _plain_quantifiers(formula) if not part.is_forall())
    return any(_plain_quantifiers(claim.body()) for claim in claims)


def _plain_quantifiers(formula: Term) -> list[Term]:
    return [part for part in outermost_quantifiers(formula) if majority_body(part) is None]
