"""Tabulation: Python computes a function, such as ``/``, ``**`` or ``math.ceil``, for all values of its arguments.

Floats and strings exist only as such tables, so their semantics are exactly Python's, including rounding.
"""

import math
from collections.abc import Callable, Iterable, Sequence
from functools import cache
from itertools import product
from types import EllipsisType
from typing import Any

from conclave.language.data import types
from conclave.language.data.counters import counters_in
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.compiler.conversion import merge_cases
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.kinds import describe
from conclave.semantics.compiler.symbolic_values import NOTHING, Aggregate, Cases, Opaque, Static, Value, from_cases
from conclave.semantics.compiler.typed_values import from_plain, scalar_index
from conclave.semantics.frontend.classes import is_type_form
from conclave.semantics.frontend.core import Node
from conclave.semantics.transitions.expr import Expr, Op, Terms

WITHOUT_DIVISION = "avoid a division, and compute with + - * // and %: 2 * votes > n for votes > n / 2"
MAX_ROWS = 4096

Rows = list[tuple[Any, Expr]]


def is_enumerable(value: Any) -> bool:
    """Return whether ``possible_values`` supports a value, regardless of how many there are."""
    if isinstance(value, Cases):
        return all(is_enumerable(case) for case, _ in value.cases)
    if isinstance(value, Aggregate):
        return value.kind == "tuple" and value.cls is value.presence is None and all(map(is_enumerable, value.items))
    if isinstance(value, Value):
        return value.type.is_scalar and not counters_in(value.type)
    if isinstance(value, Static):
        return isinstance(value.value, str | float | EllipsisType | None) or is_type_form(value.value)
    return isinstance(value, Opaque)


def possible_values(evaluator: Evaluator, value: Any, node: Node) -> list[tuple[Any, Expr]]:
    """Return the Python objects that a value may equal, each with the condition that it does."""
    terms = evaluator.terms
    if not is_enumerable(value):
        raise node.refuse(f"{describe(value)} in {node.text}", "give it numbers or strings")

    if isinstance(value, Static | Opaque):
        return [(value.value, terms.true)]
    if isinstance(value, Cases):
        return expand_cases(terms, value, lambda case: possible_values(evaluator, case, node))
    if isinstance(value, Aggregate):
        return _rows(evaluator, value.items, node)

    if isinstance(value.type, types.IntType):  # it may be temporarily out of range
        numbers: Sequence[int] | None = _sparse_values(value.leaf) if timing_of(evaluator.model).is_open else None
        if numbers is None:
            _check_row_count(value.leaf.high - value.leaf.low + 1, node)
            numbers = range(value.leaf.low, value.leaf.high + 1)
        return [(k, terms.eq(value.leaf, terms.int(k))) for k in numbers]
    index = scalar_index(terms, value.type, value.leaf)
    indices = range(max(index.low, 0), min(index.high + 1, value.type.size))
    _check_row_count(len(indices), node)
    return [(value.type.at(k), terms.eq(index, terms.int(k))) for k in indices]


def _sparse_values(number: Expr) -> list[int] | None:
    """List the values of an expression such as ``500 * k`` without those between; None if there are too many.

    In a duration with open parameters, each of them becomes a form.
    """
    from conclave.semantics.transitions.evaluate_expr import value_of

    @cache
    def values_of(term: Expr) -> set[int] | None:
        if term.op in (Op.ADD, Op.SUB, Op.MUL, Op.BIT, Op.ITE, Op.NARROW):
            columns = [values_of(operand) or set() for operand in term.args]
            if 0 < math.prod(map(len, columns)) <= MAX_ROWS:
                found = (value_of(term, list(row), ()) for row in product(*columns))
                return {value for value in found if term.low <= value <= term.high}
        return set(range(term.low, term.high + 1)) if term.high - term.low < MAX_ROWS else None

    values = values_of(number)
    return sorted(values) if values else None


def expand_cases(terms: Terms, value: Cases, expand: Callable[[Any], Rows]) -> Rows:
    return [(plain, terms.and_(outer, inner)) for case, outer in value.cases for plain, inner in expand(case)]


def guarded_rows(terms: Terms, rows: Iterable[Sequence[tuple[Any, Expr]]]) -> Rows:
    """Turn each row of guarded items into a tuple, guarded by the conjunction."""
    return [(tuple(item for item, _ in row), terms.and_(*(guard for _, guard in row))) for row in rows]


def positional_call(function: Any, arguments: Sequence[Any], keywords: dict[str, Any]) -> tuple[Any, list[Any]]:
    """Return a function and arguments that make the same call without keywords."""
    count = len(arguments)
    values = [*arguments, *keywords.values()]
    return lambda *row: function(*row[:count], **dict(zip(keywords, row[count:], strict=True))), values


def _rows(evaluator: Evaluator, values: Sequence[Any], node: Node) -> list[tuple[Any, Expr]]:
    columns = [possible_values(evaluator, value, node) for value in values]
    _check_row_count(math.prod(map(len, columns)), node)
    return guarded_rows(evaluator.terms, product(*columns))


def _check_row_count(count: int, node: Node) -> None:
    if count > MAX_ROWS:
        problem = f"{node.text} is computed for all values of its operands, of which there are more than {MAX_ROWS}"
        raise node.refuse(problem, WITHOUT_DIVISION)


def tabulate(evaluator: Evaluator, function: Callable[..., Any], arguments: Sequence[Any], node: Node) -> Any:
    """Apply a Python function to symbolic arguments. An exception is a model error."""
    rows = _rows(evaluator, [evaluator.snapshot(arg, node) for arg in arguments], node)
    return tabulate_rows(evaluator, function, rows, node)


def tabulate_rows(
    evaluator: Evaluator, function: Callable[..., Any], rows: Sequence[tuple[Any, Expr]], node: Node
) -> Any:
    """Like ``tabulate``, for guarded rows of concrete arguments."""
    terms = evaluator.terms
    results: dict[tuple[type, str | int], tuple[Any, list[Expr]]] = {}
    failures: dict[str, list[Expr]] = {}
    for row, guard in rows:
        try:
            result = function(*row)
        except Exception as problem:  # a user's special method may raise anything
            is_division = isinstance(problem, ZeroDivisionError)
            message = "division by zero" if is_division else f"{node.text} raises {type(problem).__name__}"
            failures.setdefault(message, []).append(guard)
        else:
            identity = repr(result) if type(result) in (int, str, float) else id(result)
            results.setdefault((type(result), identity), (result, []))[1].append(guard)

    for message, conditions in failures.items():
        evaluator.check(terms.not_(terms.or_(*conditions)), message, node)

    is_fresh = any(type(first) is str for row, _ in rows[:1] for first in row[:1])  # as the result of str.split is
    name = None if is_fresh else node.text
    cases = [(from_plain(terms, result, name), terms.or_(*conditions)) for result, conditions in results.values()]
    if not cases:
        return NOTHING
    if all(isinstance(case, Static) and case.value is not None for case, _ in cases):
        return from_cases(cases)
    return merge_cases(terms, cases)
