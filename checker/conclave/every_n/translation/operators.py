"""Python's operators on the values of an execution. Each raises ``Untranslatable`` for operands unknown to it."""

from __future__ import annotations

import operator
from collections.abc import Callable
from enum import Enum
from typing import Any

import z3

from conclave.every_n.translation.counting import count_of, counted
from conclave.every_n.translation.machine import Machine
from conclave.every_n.translation.places import Elements, Listed, Quotient, Untranslatable
from conclave.every_n.translation.records import Fields, OneOf, parts_of
from conclave.every_n.translation.ring import reached
from conclave.every_n.translation.sets import (
    OF_SETS,
    array_elements,
    as_sets,
    element_kind,
    for_all,
    inside,
    is_array,
    joined,
)
from conclave.every_n.translation.signature import FALSE, NOBODY, TRUE, N, Term, as_term, is_term, known, members_of

_ARITHMETIC: dict[str, Callable[[Any, Any], Any]] = {
    "+": operator.add,
    "-": operator.sub,
    "*": operator.mul,
    "//": operator.floordiv,
    "%": operator.mod,
}
_ORDER: dict[str, Callable[[Any, Any], Any]] = {
    "<": operator.lt,
    "<=": operator.le,
    ">": operator.gt,
    ">=": operator.ge,
}


def is_plain(value: Any) -> bool:
    """Whether a value is a simple one that Python knows."""
    return value is None or isinstance(value, bool | int | str | Enum)


def is_truth(value: Any) -> bool:
    """Whether a value is True or False, known or not."""
    return isinstance(value, bool) or (is_term(value) and z3.is_bool(value))


def is_sequence(value: Any) -> bool:
    """Whether a value is a tuple or a list whose length is known."""
    return isinstance(value, tuple) and not isinstance(value, OneOf)


def term(value: Any) -> Term:
    """A simple value as a term."""
    try:
        return as_term(value)
    except TypeError:
        raise Untranslatable("which is no simple value") from None


def number(value: Any) -> Any:
    """What Python computes with for a value: an int or a term. Of None it says anything, since that is an error."""
    if isinstance(value, int):
        return int(value)
    if is_term(value) and z3.is_int(value):
        return value
    if is_truth(value):
        return z3.If(value, 1, 0)
    if isinstance(value, z3.DatatypeRef) and isinstance(members_of(value.sort())[0], int):
        return of_member(value, int)
    raise Untranslatable("with something that is no number")


def of_member(member: Term, function: Callable[[Any], Any]) -> Term:
    """What a function makes of a member of an Enum that is not known."""
    members = members_of(member.sort())
    values = [term(function(one)) for one in members]
    if any(one.sort() != values[0].sort() for one in values):
        raise Untranslatable("whose values have different types")
    found = values[-1]
    for one, value in zip(members[:-1], values[:-1], strict=True):
        found = z3.If(member == as_term(one), value, found)
    return found


def truth(run: Machine, value: Any) -> Term:
    """Whether Python takes a value for true."""
    if is_plain(value) or isinstance(value, tuple):
        return as_term(bool(value))
    if is_truth(value):
        return value
    if isinstance(value, Fields):
        return value.is_some
    if isinstance(value, Elements) or is_array(value):
        of = array_elements(run, value) if is_array(value) else value
        element, parts = run.some("x", of.kind)
        return z3.Exists(list(parts), of.holds(element))
    if isinstance(value, z3.DatatypeRef):
        return z3.simplify(of_member(value, bool))
    if not is_term(value):
        raise Untranslatable("as a condition", "compare it with something")
    if count_of(run, value) is not None:
        return counted(run, value > 0)
    return value != 0 if z3.is_add(value) else z3.And(value != 0, value != NOBODY)


def negation(condition: Any) -> Any:
    """The opposite of a truth value."""
    found = known(condition) if is_term(condition) else condition
    return z3.Not(condition) if found is None else not found


def choose(run: Machine, condition: Term, one: Any, other: Any) -> Any:
    """One of two values."""
    is_true = known(condition)
    if is_true is not None or one is other:
        return one if is_true is not False else other
    if (sets := as_sets(run, one, other)) is not None:
        return joined(*sets, lambda *elements: z3.If(condition, *elements))
    record = next((value.kind.optional for value in (one, other) if isinstance(value, Fields)), None)
    if record is not None:
        return record.value(
            [z3.If(condition, *pair) for pair in zip(*(parts_of(record, v) for v in (one, other)), strict=True)]
        )
    if is_sequence(one) and type(one) is type(other) and len(one) == len(other):
        return tuple.__new__(type(one), (choose(run, condition, *pair) for pair in zip(one, other, strict=True)))
    a, b = term(one), term(other)
    if a.sort() != b.sort():
        raise Untranslatable(what="a choice between values of different types")
    return z3.If(condition, a, b)


def binary(run: Machine, symbol: str, a: Any, b: Any) -> Any:
    """The value of a sum and the like."""
    if is_array(a) and isinstance(b, OneOf) and symbol in ("|", "-"):
        kind = element_kind(run, a)
        for one in map(term, b) if kind is None or symbol == "-" else inside(run, b, kind):
            a = z3.Store(a, one, TRUE if symbol == "|" else FALSE)
        return a
    if symbol in OF_SETS and (sets := as_sets(run, a, b)) is not None:
        return joined(*sets, OF_SETS[symbol])
    if symbol in ("&", "|", "^") and is_truth(a) and is_truth(b):
        return OF_SETS[symbol](term(a), term(b))
    a, b = number(a), number(b)
    if symbol == "/" and isinstance(b, int) and b > 0:
        return Quotient(a, b)
    if symbol not in _ARITHMETIC:
        raise Untranslatable(f"with the operator {symbol}")
    if symbol in ("//", "%"):
        return _divided(run, symbol, a, b)
    if symbol == "*" and is_term(a) and is_term(b):
        raise Untranslatable("a product of two unknown numbers")
    return _ARITHMETIC[symbol](a, b)


def _divided(run: Machine, symbol: str, a: Any, b: Any) -> Any:
    if isinstance(b, int) and b != 0 and isinstance(a, int):
        return _ARITHMETIC[symbol](a, b)
    if isinstance(b, int) and b > 0:
        return a % b if symbol == "%" else a / b  # of integers; rounds down, as Python does
    if symbol != "%" or not is_term(b) or not b.eq(N):
        raise Untranslatable("whose divisor is neither a positive constant nor, after %, n")
    run.vocabulary.has_ring, a = True, term(a)
    if (end := reached(a)) is not None and run.is_within(end, z3.IntVal(0), N):
        return end
    if run.is_within(a, -N, 2 * N):  # nothing is left open, which would make it hard to find
        return z3.If(a < 0, a + N, z3.If(a < N, a, a - N))
    beside = z3.If(z3.And(a >= N, a < 2 * N), a - N, z3.If(z3.And(a < 0, a >= -N), a + N, a % N))
    return z3.If(z3.And(a >= 0, a < N), a, beside)


def equal(run: Machine, a: Any, b: Any) -> Any:
    """Whether two values are equal."""
    if (sets := as_sets(run, a, b)) is not None:
        return for_all(run, joined(*sets, operator.eq))
    if is_plain(a) and is_plain(b):
        return a == b
    if isinstance(a, Quotient) or isinstance(b, Quotient):
        return equal(run, *_whole_numbers(a, b))
    if is_sequence(a) and is_sequence(b) and not isinstance(a, Listed) and not isinstance(b, Listed):
        return len(a) == len(b) and z3.And([term(equal(run, *pair)) for pair in zip(a, b, strict=True)])
    if isinstance(a, Fields) or isinstance(b, Fields):
        one, other = (a, b) if isinstance(a, Fields) else (b, a)
        if other is None:
            return z3.Not(one.is_some)
        return z3.And([x == y for x, y in zip(*(parts_of(one.kind.optional, v) for v in (one, other)), strict=True)])
    if not all(is_term(one) or is_plain(one) for one in (a, b)):
        raise Untranslatable("a comparison of more than simple values")
    if (a is None or b is None) and not z3.is_int(b if a is None else a):
        return False
    one, other = term(a), term(b)
    if one.sort() != other.sort():
        raise Untranslatable(what="a comparison of values of different types")
    return counted(run, one == other)


def identical(run: Machine, a: Any, b: Any) -> Any:
    """``a is b``, where one of them is the only object with its value."""
    if not any(one is None or isinstance(one, bool | Enum) for one in (a, b)):
        raise Untranslatable(remedy="write == or !=", what="is")
    if is_plain(a) and is_plain(b):
        return a is b
    return not any(isinstance(one, tuple | Elements) for one in (a, b)) and equal(run, a, b)


def in_order(run: Machine, symbol: str, a: Any, b: Any) -> Any:
    """``a < b`` and the like."""
    if (sets := as_sets(run, a, b)) is not None:
        one, other = sets if symbol in ("<", "<=") else sets[::-1]
        is_inside = for_all(run, joined(one, other, z3.Implies))
        is_proper = symbol in ("<", ">")
        return z3.And(is_inside, z3.Not(for_all(run, joined(one, other, operator.eq)))) if is_proper else is_inside
    if type(a) is tuple and type(b) is tuple:
        if not a or not b:
            return _ORDER[symbol](len(a), len(b))
        rest, first = in_order(run, symbol, a[1:], b[1:]), in_order(run, symbol[0], a[0], b[0])
        return z3.If(term(equal(run, a[0], b[0])), term(rest), term(first))
    a, b = _whole_numbers(a, b)
    vocabulary = run.vocabulary
    vocabulary.ordered |= {kind for kind in map(vocabulary.kind_of, (a, b)) if kind is not None}
    kind = vocabulary.kind_of(a) if is_term(a) and z3.is_const(a) else None
    if symbol == "<" and kind is not None and kind.low is not None and known(kind.low >= b) is True:
        return False  # such as a place in a queue that stays empty
    found = _ORDER[symbol](a, b)
    return counted(run, found) if is_term(found) else found


def _whole_numbers(a: Any, b: Any) -> tuple[Any, Any]:
    """Two whole numbers that compare as two values do."""
    if isinstance(a, Quotient):
        return _whole_numbers(a.numerator, _times(b, a.denominator))
    if isinstance(b, Quotient):
        return _times(a, b.denominator), b.numerator
    return number(a), number(b)


def _times(value: Any, factor: int) -> Any:
    return (
        Quotient(factor * value.numerator, value.denominator) if isinstance(value, Quotient) else factor * number(value)
    )


def is_in(run: Machine, value: Any, collection: Any) -> Any:
    """``value in collection``."""
    if isinstance(collection, Elements):
        is_one, element = as_element(collection.kind, value)
        return z3.And(is_one, collection.holds(collection.kind.value(element)))
    if is_array(collection):
        return z3.Select(collection, term(value))
    if not isinstance(collection, tuple):
        raise Untranslatable("which looks into something that is no collection")
    return bool(collection) and z3.Or([term(equal(run, value, one)) for one in collection])


def as_element(kind: Any, value: Any) -> tuple[Term, tuple[Term, ...]]:
    """Whether a value may be an element of a collection, as None may not be one of records; and its parts."""
    parts = parts_of(kind, value)
    return value.is_some if isinstance(value, Fields) and not kind.is_optional else TRUE, parts
