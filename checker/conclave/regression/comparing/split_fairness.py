"""When a rule that is split into parts has the same fair runs as the whole rule.

It does if the parts exclude each other, and cannot take turns forever. For that, the parts are put in an order.

* Weak fairness: no other step leads from a state that enables a part to one that enables an earlier part. If the whole
  rule stays enabled, then eventually one part does. A delivery of another message is another step.
* Strong fairness: no step enables a part, except the last part. So eventually only one part is ever enabled.

Faults with a budget are exempt, since they end if no step refills it.
The argument also holds for conditions that are weaker than the guards.
"""

from collections.abc import Callable, Iterator, Sequence
from itertools import combinations

from conclave.language.faults.fault_bounds import budget_counter
from conclave.language.model import Model, Rule, RuleAction
from conclave.language.rules import Fairness
from conclave.semantics.transitions.expr import Expr, Op, cells_in
from conclave.semantics.transitions.substitution import substitute
from conclave.semantics.transitions.system import Instance, TransitionSystem


def without_counters(system: TransitionSystem, guards: Sequence[Expr]) -> Expr:
    """Return a condition that each guard implies, and that is the same before and after counters are normalized."""
    counters = {variable.name for variable in system.model.counting} - {*system.model.networks}
    first, *others = (guard.args if guard.op is Op.AND else (guard,) for guard in guards)
    shared = [part for part in first if all(part in other for other in others)]
    plain = [part for part in shared if counters.isdisjoint(system.cells[k].variable for k in cells_in([part]))]
    return system.terms.and_(*plain)


def endless_faults(system: TransitionSystem, read: Callable[[int], Expr]) -> Iterator[Expr]:
    """Yield the conditions under which a step raises a budget, or a fault that has one lowers none."""
    terms = system.terms
    names = {name for rule in system.rules if rule.is_bounded for name in _budgets(rule, system.model)}
    budgets = [cell.number for cell in system.cells if cell.variable in names]
    for step in system.instances:
        changes = [(terms.number(read(k)), terms.number(step.updates[k])) for k in budgets if k in step.updates]
        is_endless = terms.or_(*(terms.lt(before, after) for before, after in changes))
        if system.rules[step.rule].is_bounded:
            is_endless = terms.or_(is_endless, terms.and_(*(terms.eq(*change) for change in changes)))
        if is_endless is not terms.false:
            yield terms.and_(without_counters(system, [step.guard]), is_endless)


def _budgets(fault: Rule, model: Model) -> list[str]:
    """Return the variables that may count a bounded fault."""
    if fault.action is RuleAction.LOSE:
        return [f"{fault.network}_losses_left"]
    if fault.action is RuleAction.DUPLICATE:
        return [f"{fault.network}_duplicates_left"]
    if fault.bound:
        return [budget_counter(fault.bound, model.declared_parameters)]
    return ["party_crashes_left", "party_restarts_left"]


def turn_taking(
    system: TransitionSystem, guards: Sequence[Expr], own: Sequence[Instance], head: Expr | None
) -> Iterator[Expr]:
    """Yield the conditions under which parts with these ``guards`` break their order.

    own: the steps that make up the whole rule in ``system``.
    head: the message, if they receive one from a queue.
    """
    terms = system.terms
    yield from (terms.and_(a, b) for a, b in combinations(guards, 2))

    is_weak = system.rules[own[0].rule].fairness is Fairness.WEAK
    read = cells_in(guards)
    for step in system.instances:
        updates = step.own_updates
        is_exempt = system.rules[step.rule].is_bounded or (is_weak and any(step is part for part in own))
        if is_exempt or updates.keys().isdisjoint(read):
            continue

        cache: dict[Expr, Expr] = {}
        is_taken = without_counters(system, [step.guard])
        if is_weak and head is not None:
            is_taken = terms.and_(is_taken, terms.eq(head, substitute(terms, head, updates, cache)))
        for k, guard in enumerate(guards[:-1]):
            before = terms.or_(*guards[k + 1 :]) if is_weak else terms.not_(guard)
            yield terms.and_(before, is_taken, substitute(terms, guard, updates, cache))
