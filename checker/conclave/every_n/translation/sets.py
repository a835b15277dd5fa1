"""Sets as values: Python compares, joins and copies them as a whole."""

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
    "-": lambda one, other: z3.And(one, z3.Not(other)),
}


def is_array(value: Any) -> bool:
    """Whether a value is a set that is no variable, such as one in a message."""
    return is_term(value) and z3.is_array(value)


def typed(run: Machine, value: Any, kind: Any) -> Any:
    """A value that was read from something of a declared type. Of a set, the type of its elements is noted."""
    if is_array(value):
        run.arrays[value.get_id()] = value, kind.element
    return value


def element_kind(run: Machine, array: Term) -> Kind | None:
    """The type of the elements of a set that is no variable; None where it is not known."""
    if array.get_id() in run.arrays:
        return run.arrays[array.get_id()][1]
    kind, made_by = run.vocabulary.kind_of(array), array.decl().kind()
    if kind is not None:
        return kind.element
    if made_by == z3.Z3_OP_ITE:
        one, other = (element_kind(run, part) for part in array.children()[1:])
        return one if str(one) == str(other) else None
    return element_kind(run, array.arg(0)) if made_by == z3.Z3_OP_STORE else None


def array_elements(run: Machine, array: Term) -> Elements:
    """The elements of a set that is no variable."""
    element = element_kind(run, array)
    if element is None:
        raise Untranslatable("a set of which the type is not known")
    return Elements(element, lambda one: z3.And(element.holds(one), z3.Select(array, one)), is_set=True)


def as_sets(run: Machine, a: Any, b: Any) -> tuple[Elements, Elements] | None:
    """Two sets of elements of one simple type, of which one is ``Elements``; None for other values."""
    kind = next((one.kind for one in (a, b) if isinstance(one, Elements)), None)
    if not isinstance(kind, Kind):
        return None
    one, other = (_as_set(run, value, kind) for value in (a, b))
    return (one, other) if one is not None and other is not None and str(one.kind) == str(other.kind) else None


def _as_set(run: Machine, value: Any, kind: Kind) -> Elements | None:
    if isinstance(value, OneOf):
        terms = inside(run, value, kind)
        return Elements(kind, lambda element: z3.Or([element == one for one in terms]), is_set=True)
    if is_array(value):
        return array_elements(run, value)
    return value if isinstance(value, Elements) and value.is_set else None


def inside(run: Machine, values: Iterable[Any], kind: Kind) -> list[Term]:
    """Values as terms. Formulas about sets see no others than those of the type, so each has to be one."""
    terms = [parts_of(kind, one)[0] for one in values]
    if not run.is_certain(z3.And([kind.holds(one) for one in terms]), is_here=True):
        raise Untranslatable(f"in which an element may be no {kind.name}", "test that before, with when(...) or if")
    return terms


def for_all(run: Machine, of: Elements) -> Term:
    """Whether all values of a type are elements."""
    assert isinstance(of.kind, Kind)
    if of.kind.few is not None:
        return z3.simplify(z3.And([of.holds(one) for one in of.kind.few]))
    element = run.fresh("x", of.kind)
    return z3.ForAll([element], z3.Implies(of.kind.holds(element), of.holds(element)))


def joined(one: Elements, other: Elements, join: Callable[[Any, Any], Term]) -> Elements:
    """The set of the values for which it is true what is made of their being in two sets."""
    return Elements(one.kind, lambda element: join(one.holds(element), other.holds(element)), is_set=True)
