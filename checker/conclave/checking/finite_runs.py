"""Formulas of linear time about systems all runs of which end: what the states have to be in which a run may end.

A run may end, and stay where it is for ever, in a state in which no step is possible that fairness owes. What holds in
that state for ever decides most formulas, such as "eventually always p". So they become properties of states.
"""

from __future__ import annotations

from functools import cached_property

from conclave.compiler.state_formulas import StateFormulas
from conclave.compiler.system import Predicate, TransitionSystem
from conclave.language.endings import ending
from conclave.language.formula import Formula
from conclave.language.negation_normal_form import normal
from conclave.runs.horizon import HORIZONS


class Resting:
    """The property that a formula holds of every run that ends in a state, if runs may end there.

    ends_at_horizon: whether a run also ends where all that it owes is a step beyond the horizon.
    """

    def __init__(self, system: TransitionSystem, claim: Formula, ends_at_horizon: bool = False) -> None:
        self._ignored = HORIZONS if ends_at_horizon else ()
        self._system = system
        self._claim = normal(claim)

    @cached_property
    def predicate(self) -> Predicate:
        """True where no run may end, or where the formula follows from how it ends. It may be false in vain."""
        formulas, rules = StateFormulas(self._system), self._system.rules
        steps = [step for step in self._system.instances if rules[step.rule] not in self._ignored]
        owed = [step.guard for step in steps if rules[step.rule].is_fair]
        value = formulas.terms.or_(*owed, formulas.value(ending(self._claim)))
        checks = tuple(check for predicate in formulas.predicates.values() for check in predicate.checks)
        return Predicate("ends well", value, checks, formulas.fault)
