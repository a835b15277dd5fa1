"""Detects antecedent failure: an implication holds vacuously if its antecedent is never true."""

from __future__ import annotations

from collections.abc import Callable, Iterator

from conclave.language.formula import AG, Always, And, Constant, CtlFormula, Formula, Implies, LeadsTo, is_ctl

Decide = Callable[[Formula], bool]
"""Returns whether a formula holds."""


def find_vacuity(formula: Formula, decide: Decide) -> str | None:
    """Return a message that names an antecedent that is never true, or None.

    This checks each ``leads_to`` and ``implies`` that is not nested in ``eventually`` or a similar operator.
    """
    for implication, antecedent, is_global in _antecedents(formula, False):
        if isinstance(antecedent, Constant):
            continue
        never: Formula = ~antecedent
        if is_global:
            never = AG(never) if is_ctl(formula) else Always(never)
        if decide(never):
            where = "at any moment of any fair run" if is_global else "at the start of any fair run"
            if is_ctl(formula):
                where = "in any reachable state" if is_global else "in any initial state"
            return f"{implication} holds only because {antecedent} is never true {where}"
    return None


def _antecedents(formula: Formula, is_global: bool) -> Iterator[tuple[Formula, Formula, bool]]:
    """Yield each required implication, its antecedent, and whether it must hold globally or only initially."""
    match formula:
        case And(left, right):
            yield from _antecedents(left, is_global)
            yield from _antecedents(right, is_global)
        case Always(operand) | CtlFormula(path="A", operator="G", operands=(operand,)):
            yield from _antecedents(operand, True)
        case LeadsTo(left, right):
            yield formula, left, True
        case Implies(left, right):
            yield formula, left, is_global
            yield from _antecedents(right, is_global)
