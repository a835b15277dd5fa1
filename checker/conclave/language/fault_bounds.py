"""How often a fault may happen in a run: a parameter ``slips`` bounds the fault ``slip``, unless the model counts."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

from conclave.language.additions import is_on_request
from conclave.language.bound_rules import Rule
from conclave.language.domains import Domain, Map, Range, Variable
from conclave.language.expressions import Expression
from conclave.language.initial_values import InitialValues
from conclave.language.marks import is_withdrawn, mark_of
from conclave.language.own_code import (
    calls_base,
    functions_of,
    functions_reached,
    is_authors,
    names_declared_with,
    uses_in,
)
from conclave.language.params import UNLIMITED, Parameter
from conclave.language.rules import RuleKind, RuleMark

_CALLED_OTHERWISE = {
    "suspect_wrongly": "wrong_suspicions",
    "link_fails": "broken_links",
    "gain_tick": "drift",
    "miss_tick": "drift",
}


def bound_of(fault: str, parameters: Mapping[str, Parameter]) -> str | None:
    """The parameter that is named after a fault, if there is one."""
    names = (_CALLED_OTHERWISE.get(fault, f"{fault}s"), f"{fault}es")
    return next((name for name in names if name in parameters and type(parameters[name].default) is int), None)


def counters_of(cls: Any, rules: Sequence[str], parameters: Mapping[str, Parameter]) -> dict[str, Domain[Any]]:
    """A variable ``slips_left`` for each fault ``slip`` that a parameter bounds, unless the model counts by itself.

    A shipped model that annotates ``slips_left: int`` has it in any case.
    """
    bounds = []
    for name in rules:
        _, mark = mark_of(cls, name) or ("", None)
        bound = bound_of(name, parameters)
        is_fault = isinstance(mark, RuleMark) and mark.kind is RuleKind.FAULT
        if bound is not None and is_fault and not counts_itself(cls, name, bound):
            bounds.append(bound)
    annotated = {name for base in cls.__mro__ if not is_authors(base) for name in getattr(base, "__annotations__", ())}
    bounds += [name for name in parameters if f"{name}_left" in annotated]
    found: dict[str, Domain[Any]] = {}
    for bound in bounds:
        counter = f"{bound}_left"
        if not any(counter in vars(base) and not is_withdrawn(cls, base, counter) for base in cls.__mro__):
            most = _at_least_0(bound)
            found[counter] = Variable(Range(most + 1), most)
    return found


def _at_least_0(bound: str) -> Any:
    return Expression(lambda known: max(known[bound], 0), f"max({bound}, 0)")


def counts_itself(cls: type, fault: str, bound: str) -> bool:
    """Whether the author's fault says itself what the parameter allows, so that no counter is to be added.

    It does if it computes with the parameter, lowers a counter that the author has declared, or reads a variable or a
    range whose start or size the parameter gives. To compare the parameter with a constant is no counting.
    """
    owners = [base for base in cls.__mro__ if fault in vars(base) and not is_withdrawn(cls, base, fault)]
    function, counter = getattr(cls, fault), f"{bound}_left"
    if not is_authors(owners[0]) or (not is_authors(owners[-1]) and calls_base(function, fault)):
        return False
    uses = [use for one in functions_reached(cls, function) for use in uses_in(one)]
    authors = [base for base in cls.__mro__ if is_authors(base)]
    if any(counter in vars(base) for base in authors):
        if any(use.name == counter and use.is_assigned for use in uses):
            return True
    elif any(use.name == counter for one in functions_of(authors) for use in uses_in(one)):
        return False  # the model asks for the counter
    read = {use.name for use in uses if use.of_self} - {counter}
    own = [vars(base)[name] for base in authors for name in read if name in vars(base)]
    return any(use.name == bound and not use.is_switch for use in uses) or any(
        bound in names_declared_with(_start_and_size(one)) for one in own if isinstance(one, Domain)
    )


def _start_and_size(declaration: Domain[Any]) -> list[Any]:
    """The parts of a declaration that may hold a budget; a range of values only has room for what is counted."""
    if isinstance(declaration, Range):
        return [declaration]
    return [getattr(declaration, "initial", None), declaration.domain if isinstance(declaration, Map) else None]


def bounded(rule: Rule, model: Any, initial: Mapping[str, InitialValues]) -> Rule:
    """A fault with what bounds it and what it is counted in; any other rule as it is.

    A variable of the model's own is taken for the counter only if it starts with the bound.
    """
    bound = bound_of(rule.name, model.declared_parameters)
    if rule.kind is not RuleKind.FAULT or rule.function is None or bound is None:
        return rule
    most, counter = model.parameters[bound], f"{bound}_left"
    if most == 0 and is_on_request(type(model), bound):
        return rule
    is_counted = most != UNLIMITED and counter in initial and initial[counter].listed == (most,)
    if rule.name in model.rule_names and counts_itself(type(model), rule.name, bound):
        return replace(rule, bound=bound) if is_counted and _is_declared(model, counter) else rule
    if not is_counted:
        return replace(rule, bound=bound) if most == UNLIMITED else rule
    is_shared = rule.function.__module__.startswith("conclave.language.")  # these count themselves
    return replace(rule, bound=bound, is_bounded=True, counter=None if is_shared else counter)


def _is_declared(model: Any, counter: str) -> bool:
    return any(counter in vars(base) for base in type(model).__mro__ if is_authors(base))
