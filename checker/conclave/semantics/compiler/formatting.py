"""String formatting. The text is never used, but Python raises an exception if a format does not fit its value.

That depends only on the value's type, so one stand-in per type is enough: ``f"{leader:2}"`` fails for None.
"""

import math
from collections.abc import Callable, Sequence
from itertools import product
from typing import Any

from conclave.language.data import types
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.kinds import has_type, is_deque, is_dict, is_sequence
from conclave.semantics.compiler.special_methods import custom_method
from conclave.semantics.compiler.symbolic_values import Aggregate, Alias, Cases, Opaque, Static, Text, Value
from conclave.semantics.compiler.tabulation import MAX_ROWS, Rows, expand_cases, guarded_rows, tabulate_rows
from conclave.semantics.compiler.typed_values import unwrap
from conclave.semantics.frontend.core import Node


class _Object:
    """Stand-in for a set or a record, which accepts no format specification."""

    def __getattr__(self, name: str) -> _Part:
        return _Part()


class _Tuple(_Object, tuple[Any, ...]):
    """Stand-in for a tuple, which ``%`` takes as several values."""


class _Indexed(_Object):
    """Stand-in for a list, a dict, or another indexable object."""

    def __getitem__(self, key: object) -> _Part:
        return _Part()


class _Part(_Indexed, int):
    """Stand-in for an attribute or item that a format selects, as in ``{0.term:d}``. It accepts any format."""

    def __format__(self, format: str) -> str:
        return ""


def format_values(evaluator: Evaluator, apply: Callable[..., str], values: Sequence[Any], node: Node) -> Text:
    """Call ``apply`` on stand-ins for ``values``. An exception is a model error."""
    tabulate_rows(evaluator, lambda *row: bool(apply(*row)), _rows(evaluator, values), node)
    return Text()


def _rows(evaluator: Evaluator, values: Sequence[Any]) -> Rows:
    columns = [_stand_ins(evaluator, value) for value in values]
    if math.prod(map(len, columns)) > MAX_ROWS:
        return []
    return guarded_rows(evaluator.terms, product(*columns))


def _stand_ins(evaluator: Evaluator, obj: Any) -> Rows:
    """Return a Python object for each type that ``obj`` may have, with the condition that it has that type."""
    terms = evaluator.terms
    value = obj.copy if isinstance(obj, Alias) else evaluator.peek(obj)
    if isinstance(value, Cases):
        return expand_cases(terms, value, lambda case: _stand_ins(evaluator, case))
    if isinstance(value, Value) and isinstance(value.type, types.OptionalType):
        payload, present = unwrap(terms, value)
        return _stand_ins(evaluator, Cases(((payload, present), (Static(None), terms.not_(present)))))

    if isinstance(value, Static | Opaque):
        return [(value.value, terms.true)]
    if isinstance(value, Value) and value.type.is_scalar:
        example = 1 if isinstance(value.type, types.IntType) else value.type.at(0)
        return [(example, terms.true)]
    if custom_method(evaluator, value, ["__format__", "__int__", "__index__", "__float__"]):
        return [(_Part(), terms.true)]

    if isinstance(value, Aggregate) and value.kind == "tuple":
        if value.presence is None:
            return [(_Tuple(row), guard) for row, guard in _rows(evaluator, value.items)]
        # Whether % succeeds depends on the length of the tuple, so each length needs a stand-in.
        length = value.length(terms)
        return [(_Tuple([_Part()] * k), terms.eq(length, terms.int(k))) for k in range(len(value.items) + 1)]

    is_indexed = is_sequence(value) or is_deque(value) or is_dict(value) or has_type(value, types.MapType)
    if is_indexed or custom_method(evaluator, value, ["__getitem__"]):
        return [(_Indexed(), terms.true)]
    return [("" if isinstance(value, Text) else _Object(), terms.true)]
