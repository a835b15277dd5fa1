"""Sets as first-class values, which Python compares, combines and copies as a whole."""

import operator
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Any

import z3

from conclave.engines.every_n.translation.records import SetLiteral, parts_of, substitute
from conclave.engines.every_n.translation.sequences import elements, is_open_sequence
from conclave.engines.every_n.translation.signature import ScalarKind, Term, as_term, cases_of, is_term, members_of
from conclave.engines.every_n.translation.symbolic_state import TranslatorState
from conclave.engines.every_n.translation.symbolic_values import (
    DictValue,
    Place,
    SymbolicCollection,
    Untranslatable,
    all_of,
)
from conclave.engines.every_n.translation.writes import mentions

SET_OPERATORS: dict[str, Callable[[Any, Any], Any]] = {
    "|": z3.Or,
    "&": z3.And,
    "^": operator.ne,
    "-": lambda a, b: z3.And(a, z3.Not(b)),
}


def is_array(value: Any) -> bool:
    """Return whether ``value`` is a set encoded as an SMT array, such as a set in a message."""
    return is_term(value) and z3.is_array(value)


def record_element_kind(ctx: TranslatorState, value: Any, kind: Any) -> Any:
    """Return ``value``. If it is an array, record its element type from ``kind``."""
    if is_array(value):
        ctx.arrays[value.get_id()] = value, kind.element
    return value


def element_kind(ctx: TranslatorState, array: Term) -> ScalarKind | None:
    """Return the element type of an array, or None if it is unknown."""
    if array.get_id() in ctx.arrays:
        return ctx.arrays[array.get_id()][1]

    kind = ctx.vocabulary.kind_of(array)
    op = array.decl().kind()
    if kind is not None:
        return kind.element
    if op == z3.Z3_OP_ITE:
        a, b = (element_kind(ctx, part) for part in array.children()[1:])
        return a if str(a) == str(b) else None
    if op == z3.Z3_OP_STORE:
        return element_kind(ctx, array.arg(0))
    return None


def as_collection(ctx: TranslatorState, value: Any) -> Any:
    """Return the elements of an array or of a sequence in a message, the keys of a mapping, or else ``value``."""
    if isinstance(value, DictValue):
        return value.keys
    if isinstance(value, Place) and value.is_map:
        return all_of(value.leaf.keys[len(value.keys)])
    if is_open_sequence(value):
        return elements(ctx, value)
    if not is_array(value):
        return value
    element = element_kind(ctx, value)
    if element is None:
        raise Untranslatable("a set of which the type is not known")
    return SymbolicCollection(element, lambda x: z3.And(element.contains(x), z3.Select(value, x)), is_set=True)


def as_sets(ctx: TranslatorState, a: Any, b: Any) -> tuple[SymbolicCollection, SymbolicCollection] | None:
    """Convert both operands to sets of one scalar type, if at least one is symbolic. Otherwise return None."""
    kind = next((value.kind for value in (a, b) if isinstance(value, SymbolicCollection)), None)
    if not isinstance(kind, ScalarKind):
        return None

    lhs, rhs = (_as_set(ctx, value, kind) for value in (a, b))
    if lhs is None or rhs is None:
        return None
    if str(lhs.kind) == str(rhs.kind):
        return lhs, rhs

    # Sets of different ranges are compared in the range that includes the other.
    for wide, other in ((lhs.kind, rhs.kind), (rhs.kind, lhs.kind)):
        are_numbers = all(isinstance(kind, ScalarKind) and kind.low is not None for kind in (wide, other))
        if are_numbers and ctx.is_valid(wide.parts[0].contains(ctx.fresh("x", other.parts[0]))):
            return replace(lhs, kind=wide), replace(rhs, kind=wide)
    return None


def _as_set(ctx: TranslatorState, value: Any, kind: ScalarKind) -> SymbolicCollection | None:
    if isinstance(value, SetLiteral):
        terms = checked_elements(ctx, value, kind)
        return SymbolicCollection(kind, lambda element: z3.Or([element == value for value in terms]), is_set=True)
    value = as_collection(ctx, value)
    return value if isinstance(value, SymbolicCollection) and value.is_set else None


def checked_elements(ctx: TranslatorState, values: Sequence[Any], kind: ScalarKind) -> list[Term]:
    """Convert ``values`` to terms. They must belong to ``kind``, since formulas about sets see no other values."""
    terms = [parts_of(kind, value)[0] for value in values]
    fits = [kind.contains(value) for value in terms]
    # Converting None to an enumeration that lacks it gives an arbitrary member, so None is excluded here.
    if members_of(kind.sort) and None not in members_of(kind.sort):
        fits += [z3.Not(test) for value in values for test, case in cases_of(as_term(value)) if case is None]
    if not ctx.is_valid(z3.And(fits), on_path=True):
        raise Untranslatable(f"in which an element may be no {kind.name}", "test that before, with when(...) or if")
    return terms


def instantiate(value: Any, *pairs: tuple[Term, Term]) -> Any:
    """Like ``substitute``, but also for a set whose type stays. The variables must have gone out of scope."""
    if isinstance(value, SymbolicCollection) and value.is_set:
        bounds = [bound for part in value.kind.parts for bound in (part.low, part.high) if is_term(bound)]
        if not any(mentions(bound, variable) for bound in bounds for variable, _ in pairs):
            return SymbolicCollection(value.kind, lambda x: substitute(value.contains(x), *pairs), is_set=True)
    return substitute(value, *pairs)


def is_full(ctx: TranslatorState, items: SymbolicCollection) -> Term:
    """State that ``items`` contains every value of its type."""
    assert isinstance(items.kind, ScalarKind)
    if items.kind.small_domain is not None:
        return z3.simplify(z3.And([items.contains(value) for value in items.kind.small_domain]))

    element = ctx.fresh("x", items.kind)
    return z3.ForAll([element], z3.Implies(items.kind.contains(element), items.contains(element)))


def combine(a: SymbolicCollection, b: SymbolicCollection, connective: Callable[[Any, Any], Term]) -> SymbolicCollection:
    """Return the set whose membership is ``connective`` of the memberships in ``a`` and ``b``."""
    return SymbolicCollection(a.kind, lambda element: connective(a.contains(element), b.contains(element)), is_set=True)
