"""Sets as first-class values, which Python compares, combines and copies as a whole."""

from __future__ import annotations

import operator
from collections.abc import Callable, Iterable
from typing import Any

import z3

from conclave.every_n.translation.machine import Machine
from conclave.every_n.translation.places import Elements, Untranslatable
from conclave.every_n.translation.records import OneOf, parts_of
from conclave.every_n.translation.signature import Kind, Term, is_term

OF_SETS: dict[str, Callable[[Any, Any], Any]] = {
    "|": z3.Or,
    "&": z3.And,
    "^": operator.ne,
    "-": lambda a, b: z3.And(a, z3.Not(b)),
}


def is_array(value: Any) -> bool:
    """Return whether ``value`` is a set encoded as an SMT array, such as a set in a message."""
    return is_term(value) and z3.is_array(value)


def typed(ctx: Machine, value: Any, kind: Any) -> Any:
    """Return ``value``. If it is an array, record its element type from ``kind``."""
    if is_array(value):
        ctx.arrays[value.get_id()] = value, kind.element
    return value


def element_kind(ctx: Machine, array: Term) -> Kind | None:
    """Return the element type of an array, or None if it is unknown."""
    if array.get_id() in ctx.arrays:
        return ctx.arrays[array.get_id()][1]
    kind, op = ctx.vocabulary.kind_of(array), array.decl().kind()
    if kind is not None:
        return kind.element
    if op == z3.Z3_OP_ITE:
        a, b = (element_kind(ctx, part) for part in array.children()[1:])
        return a if str(a) == str(b) else None
    return element_kind(ctx, array.arg(0)) if op == z3.Z3_OP_STORE else None


def array_elements(ctx: Machine, array: Term) -> Elements:
    element = element_kind(ctx, array)
    if element is None:
        raise Untranslatable("a set of which the type is not known")
    return Elements(element, lambda value: z3.And(element.holds(value), z3.Select(array, value)), is_set=True)


def as_sets(ctx: Machine, a: Any, b: Any) -> tuple[Elements, Elements] | None:
    """Convert both operands to sets of one scalar type, if at least one is symbolic. Otherwise return None."""
    kind = next((value.kind for value in (a, b) if isinstance(value, Elements)), None)
    if not isinstance(kind, Kind):
        return None
    lhs, rhs = (_as_set(ctx, value, kind) for value in (a, b))
    return (lhs, rhs) if lhs is not None and rhs is not None and str(lhs.kind) == str(rhs.kind) else None


def _as_set(ctx: Machine, value: Any, kind: Kind) -> Elements | None:
    if isinstance(value, OneOf):
        terms = inside(ctx, value, kind)
        return Elements(kind, lambda element: z3.Or([element == value for value in terms]), is_set=True)
    if is_array(value):
        return array_elements(ctx, value)
    return value if isinstance(value, Elements) and value.is_set else None


def inside(ctx: Machine, values: Iterable[Any], kind: Kind) -> list[Term]:
    """Convert ``values`` to terms. They must belong to ``kind``, since formulas about sets see no other values."""
    terms = [parts_of(kind, value)[0] for value in values]
    if not ctx.is_certain(z3.And([kind.holds(value) for value in terms]), is_here=True):
        raise Untranslatable(f"in which an element may be no {kind.name}", "test that before, with when(...) or if")
    return terms


def for_all(ctx: Machine, items: Elements) -> Term:
    """State that ``items`` contains every value of its type."""
    assert isinstance(items.kind, Kind)
    if items.kind.few is not None:
        return z3.simplify(z3.And([items.holds(value) for value in items.kind.few]))
    element = ctx.fresh("x", items.kind)
    return z3.ForAll([element], z3.Implies(items.kind.holds(element), items.holds(element)))


def joined(a: Elements, b: Elements, connective: Callable[[Any, Any], Term]) -> Elements:
    """Return the set whose membership is ``connective`` of the memberships in ``a`` and ``b``."""
    return Elements(a.kind, lambda element: connective(a.holds(element), b.holds(element)), is_set=True)
