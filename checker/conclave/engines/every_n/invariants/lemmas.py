"""Lemmas, of which all proofs for every n are made: properties, what the model states, and guessed clauses."""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property

import z3

from conclave.engines.every_n.invariants.patterns import has_short_pattern, with_patterns
from conclave.engines.every_n.translation.evidence import Branch
from conclave.engines.every_n.translation.signature import ScalarKind, Term
from conclave.engines.every_n.translation.transitions import GuardedTransition
from conclave.engines.every_n.translation.writes import mentions

Literal = tuple[Term, bool]
"""An atom, and the truth value that is claimed of it."""


@dataclass(frozen=True, eq=False)
class Lemma:
    """A formula that should hold for all values of its variables.

    ``literals``: the literals of a guessed clause.
    ``description``: the docstring of a lemma that the model states.
    ``has_own_guards``: the formula restricts its variables itself, so they range over all integers, not their types.
    ``branches``: the branches of the method, if the lemma is a property.
    """

    variables: Sequence[tuple[Term, ScalarKind]]
    formula: Term
    literals: Sequence[Literal] = ()
    description: str = ""
    has_own_guards: bool = False
    branches: Sequence[Branch] = ()

    @cached_property
    def _type_guards(self) -> list[Term]:
        if self.has_own_guards:
            return []
        return [kind.contains(variable) for variable, kind in self.variables]

    @cached_property
    def closed(self) -> Term:
        """The universal closure of the lemma."""
        formula = z3.Implies(z3.And(self._type_guards), self.formula) if self._type_guards else self.formula
        variables = [variable for variable, _ in self.variables]

        eliminated: list[Term] = []
        for predicate, polarity in self.literals:  # the premise "term[x] is t" determines t
            if not polarity and z3.is_eq(predicate) and any(predicate.arg(1).eq(var) for var in variables[1:]):
                value, term = predicate.children()
                if not any(mentions(value, var) for var in (term, *eliminated)):
                    formula = z3.substitute(formula, (term, value))
                    variables = [var for var in variables if not var.eq(term)]
                    eliminated.append(term)

        return with_patterns(z3.ForAll(variables, formula)) if variables else formula

    @cached_property
    def is_simple(self) -> bool:
        """Whether one pattern covers all variables, so that the solver has few instantiations to try."""
        return has_short_pattern(self.closed)

    def violation_after(self, step: GuardedTransition) -> list[Term]:
        """Return formulas stating that ``step`` falsifies the lemma, with its variables as Skolem constants."""
        before = () if step.is_first else (self.formula,)
        return [*self._type_guards, *before, z3.Not(step.after(self.formula))]


def clause(variables: Sequence[tuple[Term, ScalarKind]], literals: Sequence[Literal]) -> Lemma:
    """Return the lemma that one of the literals is true, over those of the variables that they mention."""
    formula = z3.Or([atom if is_true else z3.Not(atom) for atom, is_true in literals])
    return Lemma([(variable, kind) for variable, kind in variables if mentions(formula, variable)], formula, literals)


def has_passed(start: Term, node: Term, target: Term) -> Term:
    """State that ``node`` lies in the cyclic interval [``start``, ``target``), which is never empty."""
    return z3.If(start < target, z3.And(start <= node, node < target), z3.Or(start <= node, node < target))
