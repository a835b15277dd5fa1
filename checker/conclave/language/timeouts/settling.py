"""Liveness is asked of the runs in which early timeouts, and the ties of random ones, stop."""

from collections.abc import Sequence

from conclave.language.classes.bound_rules import Rule
from conclave.language.formulas.formula import (
    Always,
    And,
    Eventually,
    Formula,
    Implies,
    LeadsTo,
    Or,
    eventually_always,
    step,
)
from conclave.language.rules import RuleKind


def once_timing_settles(rules: Sequence[Rule], formula: Formula) -> Formula:
    """Give the liveness in a formula that premise. The rest stays without it, so that a finite run still refutes it."""
    endless = [rule.name for rule in rules if rule.expiry and rule.kind is RuleKind.FAULT and not rule.is_bounded]
    if endless and _is_liveness(formula):
        return Implies(eventually_always(~step(*endless)), formula)
    if endless and isinstance(formula, And):
        return And(*(once_timing_settles(rules, part) for part in formula.parts))
    return formula


def _is_liveness(formula: Formula) -> bool:
    match formula:
        case Eventually() | LeadsTo():
            return True
        case Always(promise) | Implies(_, promise):
            return _is_liveness(promise)
        case Or():
            return any(map(_is_liveness, formula.parts))
        case And():
            return all(map(_is_liveness, formula.parts))
    return False
