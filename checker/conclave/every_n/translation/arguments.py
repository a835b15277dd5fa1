"""The values that a rule's parameters really take: formulas give them more.

That is harmless in a proof about all steps. A proof that some step is enabled needs the narrower guard made here.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import z3

from conclave.base.errors import ModelMistake
from conclave.every_n.translation.changes import mentions
from conclave.every_n.translation.declarations import depends_on_n
from conclave.every_n.translation.execution import Execution
from conclave.every_n.translation.records import Fields
from conclave.every_n.translation.signature import FALSE, Kind, Term, as_term, is_term, within
from conclave.language.bound_rules import RuleParameter
from conclave.language.weighted import Weighted


def constants_of(argument: Any) -> Sequence[Term]:
    """The constants that stand for the value of a parameter; none if its type cannot be translated."""
    return argument.parts if isinstance(argument, Fields) else (argument,) if is_term(argument) else ()


def narrowed(execution: Execution, guard: Term, parameter: RuleParameter, declared: Any, argument: Any) -> Term:
    """A guard that is true only if ``guard`` is true for a value that the parameter really takes."""
    for constant in constants_of(argument):
        kind = execution.vocabulary.kinds[str(constant)]
        if not any(
            mentions(demand, constant) for demand, _ in execution.demands if not demand.eq(kind.holds(constant))
        ):
            continue  # every parameter has some value
        if kind.element is not None:
            guard = _within_type(guard, constant, execution.fresh("element", kind.element), kind.element)
        elif isinstance(declared, Weighted):
            guard = _when_drawn(execution, guard, parameter, declared, constant)
    return guard


def _within_type(guard: Term, array: Term, element: Term, kind: Kind) -> Term:
    """The guard for those elements of an array that are of a type; false unless it only asks for single elements."""
    subset = z3.Lambda([element], z3.And(array[element], kind.holds(element)))
    guard = z3.simplify(z3.substitute(guard, (array, subset)))
    return FALSE if any(z3.is_quantifier(part) and part.is_lambda() for part in within(guard)) else guard


def _when_drawn(
    execution: Execution, guard: Term, parameter: RuleParameter, declared: Weighted[Any], constant: Term
) -> Term:
    """The guard holds for a value that is drawn for every n; if none is known, for all that may be drawn."""
    uncertain = [value for value, weight in declared.weights if weight is not ... and _may_vary(execution, weight)]
    if uncertain:
        uncertain += [value for value, weight in declared.weights if weight is ...]
    certain = [value for value, _ in parameter.probabilities if value not in uncertain]
    if len(certain) == parameter.type.size:
        return guard
    if certain:
        return z3.And(guard, z3.Or([constant == as_term(value) for value in certain]))
    return z3.And([z3.substitute(guard, (constant, as_term(value))) for value in uncertain])


def _may_vary(execution: Execution, weight: Any) -> bool:
    """Whether a probability may depend on n."""
    try:
        return depends_on_n(execution, weight)
    except ModelMistake:
        return True
