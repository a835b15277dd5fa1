"""Formulas of linear time about systems all runs of which end: what the states have to be in which a run may end.

A run may end, and stay where it is for ever, in a state in which no step is possible that fairness owes. What holds in
that state for ever decides most formulas, such as "eventually always p". So they become properties of states.
"""

from __future__ import annotations

from functools import cached_property

from conclave.compiler.expr import Expr, Terms
from conclave.compiler.system import Predicate, TransitionSystem
from conclave.language.endings import ending
from conclave.language.formula import Atom, Formula
from conclave.language.negation_normal_form import YES, All, Literal, Normal, Some, normal
from conclave.language.rules import Fairness, RuleKind
from conclave.runs.horizon import HORIZONS


class Resting:
    """The property that a formula holds of every run that ends in a state, if runs may end there.

    ends_at_horizon: whether a run also ends where all that it owes is a step beyond the horizon.
    """

    def __init__(self, system: TransitionSystem, claim: Formula, ends_at_horizon: bool = False) -> None:
        self._ignored = HORIZONS if ends_at_horizon else ()
        self._system = system
        self._claim = normal(claim)
        self._terms = Terms()
        self._predicates: dict[Atom, Predicate] = {}

    @cached_property
    def predicate(self) -> Predicate:
        """True where no run may end, or where the formula follows from how it ends. It may be false in vain."""
        terms, system = self._terms, self._system
        steps = [i for i in system.instances if system.rules[i.rule] not in self._ignored]
        owed = [i.guard for i in steps if _is_owed(system, i.rule)]
        value = terms.or_(*owed, self._value(ending(self._claim)))
        checks = tuple(check for one in self._predicates.values() for check in one.checks)
        return Predicate("ends well", value, checks, terms.or_(*(one.fault for one in self._predicates.values())))

    def _value(self, of: Normal) -> Expr:
        """The truth of a formula about one state."""
        terms = self._terms
        match of:
            case Literal(Atom() as atom, positive):
                if atom not in self._predicates:
                    compile_predicate = self._system.compile_predicate
                    self._predicates[atom] = compile_predicate(atom.name, atom.predicate, atom.arguments)
                truth = self._predicates[atom].value
                return truth if positive else terms.not_(truth)
            case All(parts):
                return terms.and_(*map(self._value, parts))
            case Some(parts):
                return terms.or_(*map(self._value, parts))
        return terms.true if of == YES else terms.false


def _is_owed(system: TransitionSystem, number: int) -> bool:
    rule = system.rules[number]
    return rule.fairness is not Fairness.NONE and rule.kind is not RuleKind.FAULT
