"""Python's operators on symbolic values. Each raises ``Untranslatable`` for operands that it does not support."""

from __future__ import annotations

import operator
from collections.abc import Callable
from enum import Enum
from typing import Any

import z3

from conclave.every_n.translation.cardinality import cardinality_of, translate_comparison
from conclave.every_n.translation.records import RecordValue, SetLiteral, parts_of
from conclave.every_n.translation.ring import ring_target
from conclave.every_n.translation.sets import (
    SET_OPERATORS,
    array_elements,
    as_sets,
    checked_elements,
    combine,
    element_kind,
    is_array,
    is_full,
)
from conclave.every_n.translation.signature import FALSE, NIL, TRUE, N, Term, as_bool, as_term, is_term, members_of
from conclave.every_n.translation.symbolic_state import TranslatorState
from conclave.every_n.translation.symbolic_values import ListValue, Quotient, SymbolicCollection, Untranslatable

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


def is_concrete(value: Any) -> bool:
    """Return whether ``value`` is a concrete Python scalar."""
    return value is None or isinstance(value, bool | int | str | Enum)


def is_boolean(value: Any) -> bool:
    return isinstance(value, bool) or (is_term(value) and z3.is_bool(value))


def is_sequence(value: Any) -> bool:
    """Return whether ``value`` is a tuple or list of known length."""
    return isinstance(value, tuple) and not isinstance(value, SetLiteral)


def term(value: Any) -> Term:
    try:
        return as_term(value)
    except TypeError:
        raise Untranslatable("which is no simple value") from None


def number(value: Any) -> Any:
    """Convert a value to an int or an integer term. The result for None is arbitrary, as that is a model error."""
    if isinstance(value, int):
        return int(value)
    if is_term(value) and z3.is_int(value):
        return value
    if is_boolean(value):
        return z3.If(value, 1, 0)
    if isinstance(value, z3.DatatypeRef) and isinstance(members_of(value.sort())[0], int):
        return map_member(value, int)
    raise Untranslatable("with something that is no number")


def map_member(member: Term, function: Callable[[Any], Any]) -> Term:
    """Apply a Python function to a symbolic Enum member, by case distinction."""
    members = members_of(member.sort())
    values = [term(function(case)) for case in members]
    if any(value.sort() != values[0].sort() for value in values):
        raise Untranslatable("whose values have different types")
    result = values[-1]
    for case, value in zip(members[:-1], values[:-1], strict=True):
        result = z3.If(member == as_term(case), value, result)
    return result


def truth(ctx: TranslatorState, value: Any) -> Term:
    if is_concrete(value) or isinstance(value, tuple):
        return as_term(bool(value))
    if is_boolean(value):
        return value
    if isinstance(value, RecordValue):
        return value.is_some
    if isinstance(value, SymbolicCollection) or is_array(value):
        items = array_elements(ctx, value) if is_array(value) else value
        element, parts = ctx.fresh_value("x", items.kind)
        return z3.Exists(list(parts), items.contains(element))
    if isinstance(value, z3.DatatypeRef):
        return z3.simplify(map_member(value, bool))
    if not is_term(value):
        raise Untranslatable("as a condition", "compare it with something")
    if cardinality_of(ctx, value) is not None:
        return translate_comparison(ctx, value > 0)
    return value != 0 if z3.is_add(value) else z3.And(value != 0, value != NIL)


def negation(condition: Any) -> Any:
    constant = as_bool(condition) if is_term(condition) else condition
    return z3.Not(condition) if constant is None else not constant


def choose(ctx: TranslatorState, condition: Term, then: Any, otherwise: Any) -> Any:
    """Return ``then`` if ``condition`` holds, and else ``otherwise``."""
    is_true = as_bool(condition)
    if is_true is not None or then is otherwise:
        return then if is_true is not False else otherwise
    if (sets := as_sets(ctx, then, otherwise)) is not None:
        return combine(*sets, lambda *elements: z3.If(condition, *elements))
    record = next((value.kind.optional for value in (then, otherwise) if isinstance(value, RecordValue)), None)
    if record is not None:
        return record.value(
            [z3.If(condition, *pair) for pair in zip(*(parts_of(record, v) for v in (then, otherwise)), strict=True)]
        )
    if is_sequence(then) and type(then) is type(otherwise) and len(then) == len(otherwise):
        return tuple.__new__(type(then), (choose(ctx, condition, *pair) for pair in zip(then, otherwise, strict=True)))
    a, b = term(then), term(otherwise)
    if a.sort() != b.sort():
        raise Untranslatable(subject="a choice between values of different types")
    return z3.If(condition, a, b)


def binary(ctx: TranslatorState, symbol: str, a: Any, b: Any) -> Any:
    if is_array(a) and isinstance(b, SetLiteral) and symbol in ("|", "-"):
        kind = element_kind(ctx, a)
        for element in map(term, b) if kind is None or symbol == "-" else checked_elements(ctx, b, kind):
            a = z3.Store(a, element, TRUE if symbol == "|" else FALSE)
        return a
    if symbol in SET_OPERATORS and (sets := as_sets(ctx, a, b)) is not None:
        return combine(*sets, SET_OPERATORS[symbol])
    if symbol in ("&", "|", "^") and is_boolean(a) and is_boolean(b):
        return SET_OPERATORS[symbol](term(a), term(b))
    a, b = number(a), number(b)
    if symbol == "/" and isinstance(b, int) and b > 0:
        return Quotient(a, b)
    if symbol not in _ARITHMETIC:
        raise Untranslatable(f"with the operator {symbol}")
    if symbol in ("//", "%"):
        return _divide(ctx, symbol, a, b)
    if symbol == "*" and is_term(a) and is_term(b):
        raise Untranslatable("a product of two unknown numbers")
    return _ARITHMETIC[symbol](a, b)


def _divide(ctx: TranslatorState, symbol: str, a: Any, b: Any) -> Any:
    if isinstance(b, int) and b != 0 and isinstance(a, int):
        return _ARITHMETIC[symbol](a, b)
    if isinstance(b, int) and b > 0:
        return a % b if symbol == "%" else a / b  # integer division, which rounds down as in Python
    if symbol != "%" or not is_term(b) or not b.eq(N):
        raise Untranslatable("whose divisor is neither a positive constant nor, after %, n")
    ctx.vocabulary.has_ring, a = True, term(a)
    if (end := ring_target(a)) is not None and ctx.is_in_range(end, z3.IntVal(0), N):
        return end
    if ctx.is_in_range(a, -N, 2 * N):  # avoid modulo by n, which is hard for solvers
        return z3.If(a < 0, a + N, z3.If(a < N, a, a - N))
    wrapped = z3.If(z3.And(a >= N, a < 2 * N), a - N, z3.If(z3.And(a < 0, a >= -N), a + N, a % N))
    return z3.If(z3.And(a >= 0, a < N), a, wrapped)


def equal(ctx: TranslatorState, a: Any, b: Any) -> Any:
    if (sets := as_sets(ctx, a, b)) is not None:
        return is_full(ctx, combine(*sets, operator.eq))
    if is_concrete(a) and is_concrete(b):
        return a == b
    if isinstance(a, Quotient) or isinstance(b, Quotient):
        return equal(ctx, *_clear_denominators(a, b))
    if is_sequence(a) and is_sequence(b) and not isinstance(a, ListValue) and not isinstance(b, ListValue):
        return len(a) == len(b) and z3.And([term(equal(ctx, *pair)) for pair in zip(a, b, strict=True)])
    if isinstance(a, RecordValue) or isinstance(b, RecordValue):
        lhs, rhs = (a, b) if isinstance(a, RecordValue) else (b, a)
        if rhs is None:
            return z3.Not(lhs.is_some)
        return z3.And([x == y for x, y in zip(*(parts_of(lhs.kind.optional, v) for v in (lhs, rhs)), strict=True)])
    if not all(is_term(value) or is_concrete(value) for value in (a, b)):
        raise Untranslatable("a comparison of more than simple values")
    if (a is None or b is None) and not z3.is_int(b if a is None else a):
        return False
    lhs, rhs = term(a), term(b)
    if lhs.sort() != rhs.sort():
        raise Untranslatable(subject="a comparison of values of different types")
    return translate_comparison(ctx, lhs == rhs)


def identical(ctx: TranslatorState, a: Any, b: Any) -> Any:
    """Translate ``a is b``, where one operand is None, a Boolean or an Enum member."""
    if not any(value is None or isinstance(value, bool | Enum) for value in (a, b)):
        raise Untranslatable(remedy="write == or !=", subject="is")
    if is_concrete(a) and is_concrete(b):
        return a is b
    return not any(isinstance(value, tuple | SymbolicCollection) for value in (a, b)) and equal(ctx, a, b)


def compare_order(ctx: TranslatorState, symbol: str, a: Any, b: Any) -> Any:
    if (sets := as_sets(ctx, a, b)) is not None:
        smaller, larger = sets if symbol in ("<", "<=") else sets[::-1]
        is_subset = is_full(ctx, combine(smaller, larger, z3.Implies))
        is_proper = symbol in ("<", ">")
        return (
            z3.And(is_subset, z3.Not(is_full(ctx, combine(smaller, larger, operator.eq)))) if is_proper else is_subset
        )
    if type(a) is tuple and type(b) is tuple:
        if not a or not b:
            return _ORDER[symbol](len(a), len(b))
        rest, first = compare_order(ctx, symbol, a[1:], b[1:]), compare_order(ctx, symbol[0], a[0], b[0])
        return z3.If(term(equal(ctx, a[0], b[0])), term(rest), term(first))
    a, b = _clear_denominators(a, b)
    vocabulary = ctx.vocabulary
    vocabulary.ordered |= {kind for kind in map(vocabulary.kind_of, (a, b)) if kind is not None}
    kind = vocabulary.kind_of(a) if is_term(a) and z3.is_const(a) else None
    if symbol == "<" and kind is not None and kind.low is not None and as_bool(kind.low >= b) is True:
        return False  # such as a position in a queue that stays empty
    result = _ORDER[symbol](a, b)
    return translate_comparison(ctx, result) if is_term(result) else result


def _clear_denominators(a: Any, b: Any) -> tuple[Any, Any]:
    """Return two integers that compare as ``a`` and ``b`` do."""
    if isinstance(a, Quotient):
        return _clear_denominators(a.numerator, _times(b, a.denominator))
    if isinstance(b, Quotient):
        return _times(a, b.denominator), b.numerator
    return number(a), number(b)


def _times(value: Any, factor: int) -> Any:
    return (
        Quotient(factor * value.numerator, value.denominator) if isinstance(value, Quotient) else factor * number(value)
    )


def is_in(ctx: TranslatorState, value: Any, collection: Any) -> Any:
    if isinstance(collection, SymbolicCollection):
        is_present, element = as_element(collection.kind, value)
        return z3.And(is_present, collection.contains(collection.kind.value(element)))
    if is_array(collection):
        return z3.Select(collection, term(value))
    if not isinstance(collection, tuple):
        raise Untranslatable("which looks into something that is no collection")
    return bool(collection) and z3.Or([term(equal(ctx, value, item)) for item in collection])


def as_element(kind: Any, value: Any) -> tuple[Term, tuple[Term, ...]]:
    """Return the condition that ``value`` can be an element (None cannot be a record), and its scalar parts."""
    parts = parts_of(kind, value)
    return value.is_some if isinstance(value, RecordValue) and not kind.is_optional else TRUE, parts
