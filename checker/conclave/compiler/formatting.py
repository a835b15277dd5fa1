"""Formatted strings. Nobody reads them, but Python raises an exception if a format does not fit its value.

That depends on the type of the value alone, so one stand-in for each type tells: ``f"{leader:2}"`` fails for None.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from itertools import product
from typing import Any

from conclave.compiler.conversion import count_of
from conclave.compiler.evaluator import Evaluator
from conclave.compiler.expr import Expr
from conclave.compiler.special_methods import own_method
from conclave.compiler.symbolic_values import (
    Alias,
    Cases,
    Display,
    Opaque,
    Static,
    Text,
    Value,
    is_dict,
    is_of,
    is_sequence,
    unwrap,
)
from conclave.compiler.tabulation import MOST_ROWS, tabulated_over
from conclave.frontend.core import Node
from conclave.language import types

_Rows = list[tuple[Any, Expr]]


class _Object:
    """Stands for a set or a record, which takes no format."""

    def __getattr__(self, name: str) -> _Part:
        return _Part()


class _Tuple(_Object, tuple[Any, ...]):
    """Stands for a tuple or a named tuple, which gives ``%`` several values."""


class _Indexed(_Object):
    """Stands for a list, a dict, or anything else that can be indexed."""

    def __getitem__(self, key: object) -> _Part:
        return _Part()


class _Part(_Indexed, int):
    """Stands for what a format takes out of one, as ``{0.term:d}`` does: anything."""

    def __format__(self, format: str) -> str:
        return ""


def formatted(run: Evaluator, apply: Callable[..., str], values: Sequence[Any], node: Node) -> Text:
    """The string that a function makes of some values; where it raises an exception, the model is at fault."""
    tabulated_over(run, lambda *row: bool(apply(*row)), _rows(run, values), node)
    return Text()


def with_percent(run: Evaluator, template: Any, value: Any, node: Node) -> Text:
    """``template % value``."""
    return formatted(run, lambda a, b: a % b, [template, value], node)


def _rows(run: Evaluator, values: Sequence[Any]) -> _Rows:
    columns = [_stand_ins(run, value) for value in values]
    if math.prod(map(len, columns)) > MOST_ROWS:
        return []
    return [(tuple(one for one, _ in row), run.terms.and_(*(when for _, when in row))) for row in product(*columns)]


def _stand_ins(run: Evaluator, thing: Any) -> _Rows:
    """For each type that something may have, a Python object of it, and whether it has that type."""
    terms, value = run.terms, thing.copy if isinstance(thing, Alias) else run.peek(thing)
    if isinstance(value, Cases):
        return [(one, terms.and_(when, inner)) for case, when in value.cases for one, inner in _stand_ins(run, case)]
    if isinstance(value, Value) and isinstance(value.type, types.OptionalType):
        inside, present = unwrap(terms, value)
        return _stand_ins(run, Cases(((inside, present), (Static(None), terms.not_(present)))))
    if isinstance(value, Static | Opaque):
        return [(value.value, terms.true)]
    if isinstance(value, Value) and value.type.is_scalar:
        return [(1 if isinstance(value.type, types.IntType) else value.type.at(0), terms.true)]
    if own_method(run, value, ["__format__", "__int__", "__index__", "__float__"]):
        return [(_Part(), terms.true)]
    if isinstance(value, Display) and value.kind == "tuple":
        if value.there is None:
            return [(_Tuple(row), when) for row, when in _rows(run, value.items)]
        length = count_of(terms, value.entries(terms))
        return [(_Tuple([_Part()] * k), terms.eq(length, terms.int(k))) for k in range(len(value.items) + 1)]
    if is_sequence(value) or is_dict(value) or is_of(value, types.MapType) or own_method(run, value, ["__getitem__"]):
        return [(_Indexed(), terms.true)]
    return [("" if isinstance(value, Text) else _Object(), terms.true)]
