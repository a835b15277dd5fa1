"""The operators on one and on two values."""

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


def unary(run: Evaluator, symbol: str, value: Any, node: Node) -> Any:
    """``-value``, ``+value`` or ``~value``."""
    terms = run.terms
    if (result := dispatch(run, f"unary {symbol}", [value], node, partial(unary, run, symbol, node=node))) is not None:
        return result
    if is_fraction(value):
        return tabulated(run, _UNARY[symbol], [value], node)
    if symbol == "~" and is_of(value, types.BoolType | types.SetType):
        raise run.refuse(f"~ on {describe(value)}", "write not, or a difference of sets", node)
    number = run.number(value, node)
    return integer(number if symbol == "+" else terms.sub(terms.int(0 if symbol == "-" else -1), number))


def binary(run: Evaluator, symbol: str, left: Any, right: Any, node: Node) -> Any:
    """The value of an operator on two things that are ``held``."""
    a, b = run.whole(run.rvalue(left, node), node), run.whole(run.rvalue(right, node), node)
    if is_of(a, types.IntType) and is_of(b, types.IntType):  # as most are
        return _of_numbers(run, symbol, a, b, node)
    if symbol in ("//", "%") and node.text.startswith("divmod("):  # it is lowered to two operators, but calls neither
        ordinary(run, a, ["__divmod__", "__floordiv__", "__mod__"], node)
        ordinary(run, b, ["__rdivmod__", "__rfloordiv__", "__rmod__"], node)
    if symbol == "|" and any(type(one) is Opaque and type(one.value) is defaultdict for one in (a, b)):
        return binary(run, symbol, copied(run, a, node), copied(run, b, node), node)
    if (result := dispatch(run, symbol, [left, right], node, partial(binary, run, symbol, node=node))) is not None:
        return result
    if symbol == "%" and isinstance(a, Static) and is_string(a):
        return with_percent(run, a, right, node)
    if isinstance(a, Text) or isinstance(b, Text) or (symbol == "%" and is_string(a)):
        for one in (a, b) if symbol == "+" else ():
            run.each(one, lambda case: demand_string(run, case, node), node)
        return Text()
    has_table = symbol in _PYTHON and any(is_fraction(one) or is_string(one) for one in (a, b))
    if has_table and is_listable(a) and is_listable(b):
        return tabulated(run, _PYTHON[symbol], [a, b], node)
    if isinstance(a, Cases):
        return run.each_object(left, lambda x: binary(run, symbol, x, b, node), node)
    if isinstance(b, Cases):
        return run.each(b, lambda y: binary(run, symbol, left, y, node), node)
    if is_set(a) and is_set(b):
        return sets.result(run, left, sets.combined(run, symbol, a, b, node))
    if is_set(a) or is_set(b):
        raise run.refuse(f"{describe(a)} {symbol} {describe(b)}", "make both sets: set(...), or {element}", node)
    if is_sequence(a) or is_sequence(b):
        return _of_sequences(run, symbol, a, b, node)
    if symbol == "|" and is_dict(a) and is_dict(b) and a.cls is not Counter:
        if a.cls is a.missing is None and b.cls is not Counter:  # the subclass on the right makes the result
            a = replace(a, cls=b.cls, missing=b.missing)
        return run.box(dicts.of_pairs(run, b, node, a))
    if (
        symbol == "|"
        and all(isinstance(one, Static) and isinstance(one.value, type | UnionType | None) for one in (a, b))
        and (a.value, b.value) != (None, None)
    ):
        return Static(a.value | b.value)
    if symbol in "&|^" and is_of(a, types.BoolType) and is_of(b, types.BoolType):
        both = {"&": run.terms.and_, "|": run.terms.or_, "^": lambda x, y: run.terms.not_(run.terms.eq(x, y))}
        return truth(both[symbol](a.leaf, b.leaf))
    if counters.is_counter(a) or counters.is_counter(b):
        return counters.counted(run, symbol, a, b, node)
    return _of_numbers(run, symbol, a, b, node)


def _of_numbers(run: Evaluator, symbol: str, a: Any, b: Any, node: Node) -> Any:
    terms, x, y = run.terms, run.number(a, node), run.number(b, node)
    if symbol == "+":
        return integer(terms.add(x, y))
    if symbol == "-":
        return integer(terms.sub(x, y))
    if symbol == "*":
        return integer(terms.mul(x, y))
    if symbol == "**" and y.high > bits.MOST_SHIFT:
        raise TooLarge
    if symbol in ("/", "**"):
        return tabulated(run, _PYTHON[symbol], [integer(x), integer(y)], node)
    if symbol in "&|^":
        return integer(bits.bitwise(terms, symbol, x, y))
    if symbol in ("<<", ">>"):
        run.check(terms.le(terms.int(0), y), "a negative shift count", node)
        return integer(bits.shifted(terms, symbol, x, y))
    run.check(terms.not_(terms.eq(y, terms.int(0))), "division by zero", node)
    if y.is_const and y.data == 0:
        y = terms.int(1)
    return integer(terms.floordiv(x, y) if symbol == "//" else terms.mod(x, y))


def _of_sequences(run: Evaluator, symbol: str, a: Any, b: Any, node: Node) -> Any:
    """Two joined, or one repeated. With a queue on the left, the result is a list."""
    terms = run.terms
    if symbol == "*" and not is_sequence(a):
        a, b = b, a
    kind = a.kind if isinstance(a, Display) else "list"
    if symbol == "+" and is_sequence(a) and is_sequence(b) and (Value in (type(a), type(b)) or a.kind == b.kind):
        first, second = listed(run, a, node), listed(run, b, node)
        entries, is_ordered = first.entries(terms) + second.entries(terms), first.is_ordered and second.is_ordered
    elif symbol == "*" and isinstance(a, Display) and not is_sequence(b):
        times, is_ordered = run.number(b, node), a.is_ordered
        demand_few(run, times.high * len(a.items), node)
        turns = (terms.lt(terms.int(k), times) for k in range(times.high))
        entries = [(item, terms.and_(turn, there)) for turn in turns for item, there in a.entries(terms)]
    else:
        raise run.fails(f"{describe(a)} {symbol} {describe(b)}", "join two lists or two tuples with +: xs + [x]", node)
    found = Display((), kind).holding(entries, is_ordered)
    return run.box(found) if kind == "list" else found
