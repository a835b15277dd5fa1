"""Narrows guards to the values that a rule's parameters really take.

The formulas over-approximate them, which is sound for all steps but not for a proof that some step is enabled.
"""

from collections.abc import Sequence
from typing import Any

import z3

from conclave.base.errors import ModelMistake
from conclave.every_n.translation.declarations import depends_on_n
from conclave.every_n.translation.formulas import subterms
from conclave.every_n.translation.records import RecordValue
from conclave.every_n.translation.signature import FALSE, ScalarKind, Term, as_term, is_term
from conclave.every_n.translation.translator import RuleTranslator
from conclave.every_n.translation.writes import mentions
from conclave.language.bound_rules import RuleParameter
from conclave.language.weighted import Weighted


def constants_of(argument: Any) -> Sequence[Term]:
    """Return the constants that represent an argument. There are none if its type cannot be translated."""
    return argument.parts if isinstance(argument, RecordValue) else (argument,) if is_term(argument) else ()


def narrow_parameter(
    translator: RuleTranslator, guard: Term, parameter: RuleParameter, declared: Any, argument: Any
) -> Term:
    """Return a guard that holds only if ``guard`` holds for a value that the parameter really takes."""
    for constant in constants_of(argument):
        kind = translator.vocabulary.kinds[str(constant)]
        if not any(
            mentions(required, constant)
            for required, _ in translator.requirements
            if not required.eq(kind.contains(constant))
        ):
            continue  # every parameter has some value
        if kind.element is not None:
            guard = _restrict_to_type(guard, constant, translator.fresh("element", kind.element), kind.element)
        elif isinstance(declared, Weighted):
            guard = _restrict_to_support(translator, guard, parameter, declared, constant)
    return guard


def _restrict_to_type(guard: Term, array: Term, element: Term, kind: ScalarKind) -> Term:
    """Restrict the set ``array`` in ``guard`` to elements of ``kind``. False unless the guard only tests membership."""
    subset = z3.Lambda([element], z3.And(array[element], kind.contains(element)))
    guard = z3.simplify(z3.substitute(guard, (array, subset)))
    return FALSE if any(z3.is_quantifier(part) and part.is_lambda() for part in subterms(guard)) else guard


def _restrict_to_support(
    translator: RuleTranslator, guard: Term, parameter: RuleParameter, declared: Weighted[Any], constant: Term
) -> Term:
    """Require the guard for a value that is possible for every n or, if none is known, for all possible values."""
    uncertain = [value for value, weight in declared.weights if weight is not ... and _may_vary(translator, weight)]
    if uncertain:
        uncertain += [value for value, weight in declared.weights if weight is ...]
    certain = [value for value, _ in parameter.probabilities if value not in uncertain]
    if len(certain) == parameter.type.size:
        return guard
    if certain:
        return z3.And(guard, z3.Or([constant == as_term(value) for value in certain]))
    return z3.And([z3.substitute(guard, (constant, as_term(value))) for value in uncertain])


def _may_vary(translator: RuleTranslator, weight: Any) -> bool:
    try:
        return depends_on_n(translator, weight)
    except ModelMistake:
        return True
