"""Liveness is asked of the runs in which early timeouts, and the ties of random ones, stop."""

from collections.abc import Sequence

from conclave.language.classes.bound_rules import Rule
from conclave.language.formulas.formula import (
    And,
    Formula,
    Implies,
    eventually_always,
    is_ctl,
    step,
)
from conclave.language.formulas.negation_normal_form import (
    NNF_TRUE,
    Nnf,
    NnfAnd,
    NnfNext,
    NnfOr,
    NnfRelease,
    NnfUntil,
    conjunction,
    disjunction,
    from_nnf,
    make_next,
    make_release,
    to_nnf,
)
from conclave.language.rules import RuleKind


def once_timing_settles(rules: Sequence[Rule], formula: Formula) -> Formula:
    """Give the liveness in a formula that premise. The rest stays without it, so that a finite run still refutes it."""
    endless = [rule.name for rule in rules if rule.expiry and rule.kind is RuleKind.FAULT and not rule.is_bounded]
    endless += [rule.name for rule in rules if rule.is_clocked_tie]
    if not endless or is_ctl(formula):
        return formula

    whole = to_nnf(formula)
    safety = _without_eventualities(whole)
    if safety == whole:
        return formula
    settled = Implies(eventually_always(~step(*endless)), formula)
    return settled if safety == NNF_TRUE else And(from_nnf(safety), settled)


def tying_timeouts(rules: Sequence[Rule]) -> list[str]:
    """Return the names of the timeouts with random durations whose ties are assumed to stop."""
    return [*dict.fromkeys(rule.method for rule in rules if rule.is_clocked_tie)]


def _without_eventualities(formula: Nnf) -> Nnf:
    """Make each until a weak one. The result is a safety property that the formula implies."""
    match formula:
        case NnfAnd(parts):
            return conjunction(*map(_without_eventualities, parts))
        case NnfOr(parts):
            return disjunction(*map(_without_eventualities, parts))
        case NnfNext(operand):
            return make_next(_without_eventualities(operand))
        case NnfRelease(left, right):
            return make_release(_without_eventualities(left), _without_eventualities(right))
        case NnfUntil(left, right):
            goal = _without_eventualities(right)
            return make_release(goal, disjunction(_without_eventualities(left), goal))
    return formula
