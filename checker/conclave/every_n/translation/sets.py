"""Sets as values: Python compares, joins and copies them as a whole."""

from __future__ import annotations

import ast
import operator
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

import z3

from conclave.every_n.translation.places import Elements
from conclave.every_n.translation.records import OneOf
from conclave.every_n.translation.signature import Kind, Term, as_term, is_term

if TYPE_CHECKING:
    from conclave.every_n.translation.expressions import Expressions

OF_SETS: dict[type[ast.operator], Callable[[Any, Any], Any]] = {
    ast.BitOr: z3.Or,
    ast.BitAnd: z3.And,
    ast.BitXor: operator.ne,
    ast.Sub: lambda one, other: z3.And(one, z3.Not(other)),
}


def is_set(value: Any) -> bool:
    """Whether a value is a set that is no variable, such as one in a message."""
    return is_term(value) and z3.is_array(value)


def as_sets(execution: Expressions, a: Any, b: Any) -> tuple[Elements, Elements] | None:
    """Two sets of elements of one simple type; None for other values."""
    kind = next((one.kind for one in (a, b) if isinstance(one, Elements)), None)
    found = [execution.listed(one) if is_set(one) else _written_out(one, kind) for one in (a, b)]
    if not isinstance(kind, Kind) or not all(isinstance(one, Elements) and one.is_set for one in found):
        return None
    return (found[0], found[1]) if str(found[0].kind) == str(found[1].kind) else None


def for_all(execution: Expressions, of: Elements) -> Term:
    """Whether all values of a type are elements."""
    assert isinstance(of.kind, Kind)
    if of.kind.few is not None:
        return z3.simplify(z3.And([of.holds(one) for one in of.kind.few]))
    element = execution.fresh("x", of.kind)
    return z3.ForAll([element], z3.Implies(of.kind.holds(element), of.holds(element)))


def joined(one: Elements, other: Elements, join: Callable[[Any, Any], Term]) -> Elements:
    """The values for which it is true what is made of their being in two sets."""
    return Elements(one.kind, lambda element: join(one.holds(element), other.holds(element)))


def _written_out(value: Any, kind: Any) -> Any:
    """A set that is written out, as elements of a type; any other value as it is."""
    if not isinstance(value, OneOf) or not isinstance(kind, Kind):
        return value
    return Elements(kind, lambda element: z3.Or([element == as_term(one) for one in value]))
