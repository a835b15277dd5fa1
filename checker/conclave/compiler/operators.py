"""Unary and binary operators on symbolic values."""

from __future__ import annotations

import operator
from collections import Counter, defaultdict
from collections.abc import Callable
from dataclasses import replace
from functools import partial
from types import UnionType
from typing import Any

from conclave.compiler import bits, counters, dicts, sets
from conclave.compiler.comparison import is_string
from conclave.compiler.evaluator import Evaluator
from conclave.compiler.expr import TooLarge
from conclave.compiler.formatting import with_percent
from conclave.compiler.iteration import demand_few, listed
from conclave.compiler.methods import demand_string
from conclave.compiler.records import copied
from conclave.compiler.special_methods import dispatch, ordinary
from conclave.compiler.symbolic_values import (
    Cases,
    Display,
    Opaque,
    Static,
    Text,
    Value,
    describe,
    integer,
    is_dict,
    is_of,
    is_sequence,
    is_set,
    truth,
)
from conclave.compiler.tabulation import is_fraction, is_listable, tabulated
from conclave.frontend.core import Node
from conclave.language import types

_PYTHON: dict[str, Callable[[Any, Any], Any]] = {
    "+": operator.add,
    "-": operator.sub,
    "*": operator.mul,
    "/": operator.truediv,
    "//": operator.floordiv,
    "%": operator.mod,
    "**": operator.pow,
}

_UNARY: dict[str, Callable[[Any], Any]] = {"-": operator.neg, "+": operator.pos, "~": operator.invert}


def unary(evaluator: Evaluator, symbol: str, value: Any, node: Node) -> Any:
    terms = evaluator.terms
    if (
        result := dispatch(evaluator, f"unary {symbol}", [value], node, partial(unary, evaluator, symbol, node=node))
    ) is not None:
        return result
    if is_fraction(value):
        return tabulated(evaluator, _UNARY[symbol], [value], node)
    if symbol == "~" and is_of(value, types.BoolType | types.SetType):
        raise evaluator.refuse(f"~ on {describe(value)}", "write not, or a difference of sets", node)
    number = evaluator.number(value, node)
    return integer(number if symbol == "+" else terms.sub(terms.int(0 if symbol == "-" else -1), number))


def binary(evaluator: Evaluator, symbol: str, left: Any, right: Any, node: Node) -> Any:
    """Apply a binary operator to two objects (see ``Evaluator.to_object``)."""
    a, b = evaluator.whole(evaluator.rvalue(left, node), node), evaluator.whole(evaluator.rvalue(right, node), node)
    if is_of(a, types.IntType) and is_of(b, types.IntType):  # fast path
        return _of_numbers(evaluator, symbol, a, b, node)
    if symbol in ("//", "%") and node.text.startswith("divmod("):  # lowered to two operators, but Python calls neither
        ordinary(evaluator, a, ["__divmod__", "__floordiv__", "__mod__"], node)
        ordinary(evaluator, b, ["__rdivmod__", "__rfloordiv__", "__rmod__"], node)
    if symbol == "|" and any(type(arg) is Opaque and type(arg.value) is defaultdict for arg in (a, b)):
        return binary(evaluator, symbol, copied(evaluator, a, node), copied(evaluator, b, node), node)
    if (
        result := dispatch(evaluator, symbol, [left, right], node, partial(binary, evaluator, symbol, node=node))
    ) is not None:
        return result
    if symbol == "%" and isinstance(a, Static) and is_string(a):
        return with_percent(evaluator, a, right, node)
    if isinstance(a, Text) or isinstance(b, Text) or (symbol == "%" and is_string(a)):
        for arg in (a, b) if symbol == "+" else ():
            evaluator.each(arg, lambda case: demand_string(evaluator, case, node), node)
        return Text()
    has_table = symbol in _PYTHON and any(is_fraction(arg) or is_string(arg) for arg in (a, b))
    if has_table and is_listable(a) and is_listable(b):
        return tabulated(evaluator, _PYTHON[symbol], [a, b], node)
    if isinstance(a, Cases):
        return evaluator.each_object(left, lambda x: binary(evaluator, symbol, x, b, node), node)
    if isinstance(b, Cases):
        return evaluator.each(b, lambda y: binary(evaluator, symbol, left, y, node), node)
    if is_set(a) and is_set(b):
        return sets.result(evaluator, left, sets.combined(evaluator, symbol, a, b, node))
    if is_set(a) or is_set(b):
        raise evaluator.refuse(f"{describe(a)} {symbol} {describe(b)}", "make both sets: set(...), or {element}", node)
    if is_sequence(a) or is_sequence(b):
        return _of_sequences(evaluator, symbol, a, b, node)
    if symbol == "|" and is_dict(a) and is_dict(b) and a.cls is not Counter:
        # A subclass on the right determines the class of the result.
        if a.cls is a.missing is None and b.cls is not Counter:
            a = replace(a, cls=b.cls, missing=b.missing)
        return evaluator.box(dicts.of_pairs(evaluator, b, node, a))
    if (
        symbol == "|"
        and all(isinstance(arg, Static) and isinstance(arg.value, type | UnionType | None) for arg in (a, b))
        and (a.value, b.value) != (None, None)
    ):
        return Static(a.value | b.value)
    if symbol in "&|^" and is_of(a, types.BoolType) and is_of(b, types.BoolType):
        operations = {
            "&": evaluator.terms.and_,
            "|": evaluator.terms.or_,
            "^": lambda x, y: evaluator.terms.not_(evaluator.terms.eq(x, y)),
        }
        return truth(operations[symbol](a.leaf, b.leaf))
    if counters.is_counter(a) or counters.is_counter(b):
        return counters.counted(evaluator, symbol, a, b, node)
    return _of_numbers(evaluator, symbol, a, b, node)


def _of_numbers(evaluator: Evaluator, symbol: str, a: Any, b: Any, node: Node) -> Any:
    terms, x, y = evaluator.terms, evaluator.number(a, node), evaluator.number(b, node)
    if symbol == "+":
        return integer(terms.add(x, y))
    if symbol == "-":
        return integer(terms.sub(x, y))
    if symbol == "*":
        return integer(terms.mul(x, y))
    if symbol == "**" and y.high > bits.MOST_SHIFT:
        raise TooLarge
    if symbol in ("/", "**"):
        return tabulated(evaluator, _PYTHON[symbol], [integer(x), integer(y)], node)
    if symbol in "&|^":
        return integer(bits.bitwise(terms, symbol, x, y))
    if symbol in ("<<", ">>"):
        evaluator.check(terms.le(terms.int(0), y), "a negative shift count", node)
        return integer(bits.shifted(terms, symbol, x, y))
    evaluator.check(terms.not_(terms.eq(y, terms.int(0))), "division by zero", node)
    if y.is_const and y.data == 0:
        y = terms.int(1)
    return integer(terms.floordiv(x, y) if symbol == "//" else terms.mod(x, y))


def _of_sequences(evaluator: Evaluator, symbol: str, a: Any, b: Any, node: Node) -> Any:
    """Concatenate or repeat sequences. With a queue on the left, the result is a list."""
    terms = evaluator.terms
    if symbol == "*" and not is_sequence(a):
        a, b = b, a
    kind = a.kind if isinstance(a, Display) else "list"
    if symbol == "+" and is_sequence(a) and is_sequence(b) and (Value in (type(a), type(b)) or a.kind == b.kind):
        first, second = listed(evaluator, a, node), listed(evaluator, b, node)
        entries, is_ordered = first.entries(terms) + second.entries(terms), first.is_ordered and second.is_ordered
    elif symbol == "*" and isinstance(a, Display) and not is_sequence(b):
        times, is_ordered = evaluator.number(b, node), a.is_ordered
        demand_few(evaluator, times.high * len(a.items), node)
        repeats = (terms.lt(terms.int(k), times) for k in range(times.high))
        entries = [
            (item, terms.and_(is_repeated, present)) for is_repeated in repeats for item, present in a.entries(terms)
        ]
    else:
        raise evaluator.fails(
            f"{describe(a)} {symbol} {describe(b)}", "join two lists or two tuples with +: xs + [x]", node
        )
    result = Display((), kind).holding(entries, is_ordered)
    return evaluator.box(result) if kind == "list" else result
