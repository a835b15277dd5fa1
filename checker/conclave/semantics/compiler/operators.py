"""Unary and binary operators on symbolic values.

``binary`` chooses the meaning by the kinds of its operands: a special method of a user's class, an operation on sets,
sequences or dicts, or integer arithmetic. Expressions have no floats or strings, so those operations, and ``/`` and
``**``, are computed by Python for all possible operands (``tabulation.py``). Division by zero and a negative shift
count are model errors. Unbounded counters allow only an increment and a difference, since these commute with shifting
all counters down.
"""

import operator
from collections import Counter, defaultdict
from collections.abc import Callable
from dataclasses import replace
from functools import partial
from typing import Any

from conclave.language.data import types
from conclave.semantics.compiler import dicts, sets
from conclave.semantics.compiler.comparison import comparable_pair
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.iteration import require_unrollable, to_list
from conclave.semantics.compiler.kinds import (
    describe,
    has_type,
    is_counter,
    is_deque,
    is_dict,
    is_float,
    is_sequence,
    is_set,
    is_string,
)
from conclave.semantics.compiler.methods import require_string
from conclave.semantics.compiler.records import copy_object
from conclave.semantics.compiler.special_methods import as_builtin, dispatch
from conclave.semantics.compiler.symbolic_values import Aggregate, Cases, Opaque, Static, Text, Value
from conclave.semantics.compiler.tabulation import is_enumerable, tabulate
from conclave.semantics.compiler.typed_values import integer, truth
from conclave.semantics.frontend.classes import is_type_form
from conclave.semantics.frontend.core import Node
from conclave.semantics.transitions.expr import Expr, Terms, TooLarge, is_minimum

_BINARY: dict[str, Callable[[Any, Any], Any]] = {
    "+": operator.add,
    "-": operator.sub,
    "*": operator.mul,
    "/": operator.truediv,
    "//": operator.floordiv,
    "%": operator.mod,
    "**": operator.pow,
}

_UNARY: dict[str, Callable[[Any], Any]] = {"-": operator.neg, "+": operator.pos, "~": operator.invert}

MAX_SHIFT = 61


def unary(evaluator: Evaluator, symbol: str, value: Any, node: Node) -> Any:
    terms = evaluator.terms
    retry = partial(unary, evaluator, symbol, node=node)
    if (result := dispatch(evaluator, f"unary {symbol}", [value], node, retry)) is not None:
        return result
    if is_float(value):
        return tabulate(evaluator, _UNARY[symbol], [value], node)
    if symbol == "~" and has_type(value, types.BoolType | types.SetType):
        raise node.refuse(f"~ on {describe(value)}", "write not, or a difference of sets")

    number = evaluator.number(value, node)
    if symbol == "+":
        return integer(number)
    if symbol == "-":
        return integer(terms.sub(terms.int(0), number))
    return integer(terms.sub(terms.int(-1), number))  # ~x is -1 - x


def binary(evaluator: Evaluator, symbol: str, left: Any, right: Any, node: Node) -> Any:
    """Apply a binary operator to two objects (see ``Evaluator.to_object``)."""
    a = evaluator.operand(left, node)
    b = evaluator.operand(right, node)
    if checks := evaluator.context.cells.number_checks:
        checks.check_operation(evaluator, symbol, a, b, node)
    if has_type(a, types.IntType) and has_type(b, types.IntType):  # fast path
        return _integer_operator(evaluator, symbol, a, b, node)

    if is_deque(a) or is_deque(b):
        raise node.refuse(f"{symbol} on a deque", "make a list of it: list(...)")
    if symbol in ("//", "%") and node.text.startswith("divmod("):  # lowered to two operators, but Python calls neither
        as_builtin(evaluator, a, ["__divmod__", "__floordiv__", "__mod__"], node)
        as_builtin(evaluator, b, ["__rdivmod__", "__rfloordiv__", "__rmod__"], node)
    if symbol == "|" and any(type(arg) is Opaque and type(arg.value) is defaultdict for arg in (a, b)):
        return binary(evaluator, symbol, copy_object(evaluator, a, node), copy_object(evaluator, b, node), node)

    retry = partial(binary, evaluator, symbol, node=node)
    if (result := dispatch(evaluator, symbol, [left, right], node, retry)) is not None:
        return result

    if symbol == "%" and isinstance(a, Static) and is_string(a):
        from conclave.semantics.compiler.formatting import format_values

        return format_values(evaluator, operator.mod, [a, right], node)
    if isinstance(a, Text) or isinstance(b, Text) or (symbol == "%" and is_string(a)):
        if symbol == "+":
            for arg in (a, b):
                evaluator.map_cases(arg, lambda case: require_string(case, node), node)
        return Text()

    # Expressions have no floats or strings, so Python computes the result for each possible pair of operands.
    has_table = symbol in _BINARY and any(is_float(arg) or is_string(arg) for arg in (a, b))
    if has_table and is_enumerable(a) and is_enumerable(b):
        return tabulate(evaluator, _BINARY[symbol], [a, b], node)

    if isinstance(a, Cases):
        return evaluator.map_objects(left, lambda x: binary(evaluator, symbol, x, b, node), node)
    if isinstance(b, Cases):
        return evaluator.map_cases(b, lambda y: binary(evaluator, symbol, left, y, node), node)

    if is_set(a) and is_set(b):
        return sets.wrap_result(evaluator, left, sets.combine(evaluator, symbol, a, b, node))
    if is_set(a) or is_set(b):
        remedy = "make both sets: set(...), or {element}"
        if symbol == "+":
            remedy = "sets have no +: write .add(element), or | between two sets"
        raise node.refuse(f"{describe(a)} {symbol} {describe(b)}", remedy)
    if is_sequence(a) or is_sequence(b):
        return _sequence_operator(evaluator, symbol, a, b, node)
    if symbol == "|" and is_dict(a) and is_dict(b) and a.cls is not Counter:
        # A subclass on the right determines the class of the result.
        if a.cls is a.missing is None and b.cls is not Counter:
            a = replace(a, cls=b.cls, missing=b.missing)
        return evaluator.box(dicts.with_pairs(evaluator, b, node, a))

    are_types = all(isinstance(arg, Static) and (arg.value is None or is_type_form(arg.value)) for arg in (a, b))
    if symbol == "|" and are_types and (a.value, b.value) != (None, None):
        return tabulate(evaluator, operator.or_, [a, b], node)

    if symbol in "&|^" and has_type(a, types.BoolType) and has_type(b, types.BoolType):
        return truth(sets.combine_leaves(evaluator.terms, symbol, a.leaf, b.leaf))
    if is_counter(a) or is_counter(b):
        return _counter_operator(evaluator, symbol, a, b, node)
    return _integer_operator(evaluator, symbol, a, b, node)


def _integer_operator(evaluator: Evaluator, symbol: str, a: Any, b: Any, node: Node) -> Any:
    terms = evaluator.terms
    x = evaluator.number(a, node)
    y = evaluator.number(b, node)
    if symbol == "+":
        return integer(terms.add(x, y))
    if symbol == "-":
        return integer(terms.sub(x, y))
    if symbol == "*":
        return integer(terms.mul(x, y))

    if symbol in ("**", "<<") and is_minimum(y):  # a backoff such as 2 ** min(term, 5) stays small in any term
        y = terms.narrow(y, y.low, min(branch.high for branch in y.args[1:]))
    if symbol == "**" and y.high > MAX_SHIFT:
        raise TooLarge
    if symbol in ("/", "**"):
        return tabulate(evaluator, _BINARY[symbol], [integer(x), integer(y)], node)

    if symbol in "&|^":
        return integer(bitwise(terms, symbol, x, y))
    if symbol in ("<<", ">>"):
        evaluator.check(terms.le(terms.int(0), y), "a negative shift count", node)
        return integer(shift(terms, symbol, x, y))

    evaluator.check(terms.not_(terms.eq(y, terms.int(0))), "division by zero", node)
    # The check fails wherever this point is reached, so any divisor will do.
    if y.is_const and y.data == 0:
        y = terms.int(1)
    return integer(terms.floordiv(x, y) if symbol == "//" else terms.mod(x, y))


def _counter_operator(evaluator: Evaluator, op: str, a: Any, b: Any, node: Node) -> Value:
    """Unbounded counters (see ``Counter``) allow only a difference and an increment."""
    terms = evaluator.terms
    if op == "-" and is_counter(a) and is_counter(b):
        return integer(terms.counter_distance(*comparable_pair(evaluator, a, b, node)))
    if op == "+" and is_counter(a) != is_counter(b):
        counter, addend = (a, b) if is_counter(a) else (b, a)
        counter = evaluator.not_none(counter, "None where a number is needed", node)
        increment = evaluator.number(addend, node)
        if increment.low >= 0:
            total = terms.increase_counter(counter.leaf, increment)
            return Value(counter.type.with_spread(total.high), (total,))

    kind = next(value.type for value in (a, b) if is_counter(value))
    raise node.refuse(
        f"{node.text}: a {kind} only grows", "add a number that is never negative, or take the difference of two"
    )


def _sequence_operator(evaluator: Evaluator, symbol: str, a: Any, b: Any, node: Node) -> Any:
    """Concatenate or repeat sequences. With a queue on the left, the result is a list."""
    terms = evaluator.terms
    if symbol == "*" and not is_sequence(a):
        a, b = b, a

    kind = a.kind if isinstance(a, Aggregate) else "list"
    if symbol == "+" and is_sequence(a) and is_sequence(b) and (Value in (type(a), type(b)) or a.kind == b.kind):
        first = to_list(evaluator, a, node)
        second = to_list(evaluator, b, node)
        entries = first.entries(terms) + second.entries(terms)
        is_ordered = first.is_ordered and second.is_ordered
    elif symbol == "*" and isinstance(a, Aggregate) and not is_sequence(b):
        times = evaluator.number(b, node)
        is_ordered = a.is_ordered
        require_unrollable(times.high * len(a.items), node)
        repeats = (terms.lt(terms.int(k), times) for k in range(times.high))
        entries = [(item, terms.and_(is_repeated, has)) for is_repeated in repeats for item, has in a.entries(terms)]
    else:
        raise node.would_raise(f"{describe(a)} {symbol} {describe(b)}", "join two lists or two tuples with +: xs + [x]")

    result = Aggregate((), kind).with_entries(entries, is_ordered)
    return evaluator.box(result) if kind == "list" else result


def bitwise(terms: Terms, op: str, a: Expr, b: Expr) -> Expr:
    """Return ``a & b``, ``a | b`` or ``a ^ b``. Back ends support these for non-negative operands only."""
    operation = {"&": terms.bitand, "|": terms.bitor, "^": terms.bitxor}[op]
    if a.low >= 0 and b.low >= 0:
        return operation(a, b)

    # Compute in two's complement, with a width that holds both operands and a sign bit.
    width = 1 + max(bound.bit_length() for operand in (a, b) for bound in (operand.low, operand.high))
    if width > MAX_SHIFT:
        raise TooLarge
    result = operation(_twos_complement(terms, a, width), _twos_complement(terms, b, width))
    half = 1 << width - 1
    is_negative = terms.le(terms.int(half), result)
    result = terms.narrow(terms.ite(is_negative, terms.sub(result, terms.int(2 * half)), result), -half, half - 1)

    # A non-negative operand of & bounds the result.
    masks = [operand.high for operand in (a, b) if operand.low >= 0]
    return terms.narrow(result, 0, masks[0]) if masks and op == "&" else result


def _twos_complement(terms: Terms, a: Expr, width: int) -> Expr:
    if a.low >= 0:
        return a
    mask = (1 << width) - 1
    is_negative = terms.lt(a, terms.int(0))
    return terms.narrow(terms.ite(is_negative, terms.add(a, terms.int(mask + 1)), a), 0, mask)


def shift(terms: Terms, op: str, a: Expr, count: Expr) -> Expr:
    """Return ``a << count`` or ``a >> count``. The count must not be negative."""
    count = terms.narrow(count, 0, max(count.high, 0))
    if count.high > MAX_SHIFT:
        raise TooLarge
    power = terms.bit(count)
    return terms.mul(a, power) if op == "<<" else terms.floordiv(a, power)
