"""Functions that Python itself computes for all values that their arguments may have: ``/``, ``**``, ``math.ceil``.

Fractions and strings exist only as such tables, so they are exactly what Python has, rounding included.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from itertools import product
from typing import Any

from conclave.compiler.conversion import merged
from conclave.compiler.evaluator import Evaluator
from conclave.compiler.expr import Expr
from conclave.compiler.symbolic_values import (
    NOTHING,
    Cases,
    Display,
    Opaque,
    Static,
    Value,
    describe,
    from_plain,
    one_of,
    scalar_index,
)
from conclave.frontend.core import Node
from conclave.language import types
from conclave.language.counters import counters_in

MOST_ROWS = 4096
"""The most combinations of arguments of one table."""


def is_fraction(value: Any) -> bool:
    """Whether a value is a float, or may be one."""
    if isinstance(value, Cases):
        return any(is_fraction(one) for one, _ in value.cases)
    return isinstance(value, Static) and isinstance(value.value, float)


def is_listable(value: Any) -> bool:
    """Whether ``possible_values`` can list what a value may be, if there are not too many."""
    if isinstance(value, Cases):
        return all(is_listable(one) for one, _ in value.cases)
    if isinstance(value, Display):
        return value.kind == "tuple" and value.cls is value.there is None and all(map(is_listable, value.items))
    if isinstance(value, Value):
        return value.type.is_scalar and not counters_in(value.type)
    return isinstance(value, Opaque) or (isinstance(value, Static) and isinstance(value.value, str | float | None))


def possible_values(run: Evaluator, value: Any, node: Node) -> list[tuple[Any, Expr]]:
    """The Python objects that a value may be, each with whether it is."""
    terms = run.terms
    if not is_listable(value):
        raise run.refuse(f"{describe(value)} in {node.text}", "give it numbers or strings", node)
    if isinstance(value, Static | Opaque):
        return [(value.value, terms.true)]
    if isinstance(value, Cases):
        return [
            (one, terms.and_(outer, inner))
            for case, outer in value.cases
            for one, inner in possible_values(run, case, node)
        ]
    if isinstance(value, Display):
        return _rows(run, value.items, node)
    if isinstance(value.type, types.IntType):  # which may be outside of its range for a while
        _demand_few(run, value.leaf.high - value.leaf.low + 1, node)
        return [(k, terms.eq(value.leaf, terms.int(k))) for k in range(value.leaf.low, value.leaf.high + 1)]
    index = scalar_index(terms, value.type, value.leaf)
    places = range(max(index.low, 0), min(index.high + 1, value.type.size))
    _demand_few(run, len(places), node)
    return [(value.type.at(k), terms.eq(index, terms.int(k))) for k in places]


def _rows(run: Evaluator, values: Sequence[Any], node: Node) -> list[tuple[Any, Expr]]:
    columns = [possible_values(run, value, node) for value in values]
    _demand_few(run, math.prod(map(len, columns)), node)
    return [(tuple(one for one, _ in row), run.terms.and_(*(when for _, when in row))) for row in product(*columns)]


def _demand_few(run: Evaluator, count: int, node: Node) -> None:
    if count > MOST_ROWS:
        problem = f"{node.text} is computed for all values of its operands, of which there are more than {MOST_ROWS}"
        raise run.refuse(problem, "compute with + - * // and %: 2 * votes > n for votes > n / 2", node)


def tabulated(run: Evaluator, function: Callable[..., Any], arguments: Sequence[Any], node: Node) -> Any:
    """The result of a function; where it raises an exception, the model is at fault."""
    return tabulated_over(run, function, _rows(run, [run.frozen(one, node) for one in arguments], node), node)


def tabulated_over(run: Evaluator, function: Callable[..., Any], rows: Sequence[tuple[Any, Expr]], node: Node) -> Any:
    """The same for rows of Python objects, each with whether it holds the arguments."""
    terms = run.terms
    results: dict[tuple[type, str | int], tuple[Any, list[Expr]]] = {}
    failures: dict[str, list[Expr]] = {}
    for row, when in rows:
        try:
            result = function(*row)
        except Exception as problem:  # a special method of the author may raise anything
            words = (
                "division by zero"
                if isinstance(problem, ZeroDivisionError)
                else f"{node.text} raises {type(problem).__name__}"
            )
            failures.setdefault(words, []).append(when)
        else:
            identity = repr(result) if type(result) in (int, str, float) else id(result)
            results.setdefault((type(result), identity), (result, []))[1].append(when)
    for words, conditions in failures.items():
        run.check(terms.not_(terms.or_(*conditions)), words, node)
    cases = [(from_plain(terms, result), terms.or_(*conditions)) for result, conditions in results.values()]
    if cases and all(isinstance(one, Static) and one.value is not None for one, _ in cases):
        return one_of(cases)
    return merged(terms, cases) if cases else NOTHING
