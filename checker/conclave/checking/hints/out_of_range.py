"""Explains a number that leaves its ``Range``: which variable it was meant for, and what to declare instead."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from itertools import pairwise
from typing import Any, NamedTuple

from conclave.frontend.source import assignment_at
from conclave.language.data_types import UnionType
from conclave.language.tables import has_tables
from conclave.language.types import IntType, MapType, OptionalType, OutOfRange, RecordType, Type
from conclave.runs.trace import Trace


class _Number(NamedTuple):
    """An integer in a state. ``names`` are its variable and fields, and ``keys`` its indices in maps."""

    names: tuple[str, ...]
    keys: tuple[Any, ...]
    type: IntType


def out_of_range_hint(trace: Trace) -> str:
    """Return advice for a trace whose last step assigns a number that does not fit; otherwise an empty string."""
    error = trace.steps[-1].fault if trace.steps and not has_tables(trace.model) else None
    if not isinstance(error, OutOfRange) or error.position is None or not (statement := assignment_at(error.position)):
        return ""
    target = statement.target if isinstance(statement, ast.AugAssign) else statement.targets[0]
    history = [_numbers_in(trace, step.before) for step in trace.steps]
    written = _attribute_names(target)
    numbers = [number for number in history[0] if number.type == error.type and written and written <= {*number.names}]
    fields = {keyword.arg: keyword.value for keyword in getattr(statement.value, "keywords", ())}
    numbers = [number for number in numbers if number.names[-1] in fields] or numbers
    if not numbers:
        return ""
    names = list(dict.fromkeys(".".join(number.names) for number in numbers))
    wider = f"Range({min(error.type.least, error.number)}, {max(error.type.most, error.number) + 1})"
    problem = f"{' or '.join(names)} cannot hold {error.number}"
    series = ([held for state in history if (held := state[number]) is not None] for number in numbers)
    changes = {after > before for values in series for before, after in pairwise(values) if after != before}
    if changes != {True} or error.number < error.type.least or len(names) > 1:
        return f"{problem}. If that value is intended, declare it with at least {wider}"
    field, value = numbers[0].names[-1], statement.value
    if isinstance(statement, ast.AugAssign):
        value = ast.BinOp(target, statement.op, value)
    assigned = value if field in written else fields.get(field, ast.Name(f"new_{field}"))
    bound = ast.unparse(ast.Compare(assigned, [ast.LtE()], [ast.Constant(error.type.most)]))
    return (
        f"{problem}, and only grows in this run. To bound the model, write within({bound}) before line "
        f"{statement.lineno}. Or, if the number is only compared, copied and increased, declare Term = Counter() "
        f"and use it in place of {error.type}"
    )


def _attribute_names(target: ast.expr) -> set[str]:
    """Return the variable and the fields that a target names: ``peer`` and ``term`` for ``self.peer[i].term``."""
    inner = _attribute_names(target.value) if isinstance(target, ast.Attribute | ast.Subscript) else set()
    return inner | {target.attr} if isinstance(target, ast.Attribute) else inner


def _numbers_in(trace: Trace, state: tuple[Any, ...]) -> dict[_Number, int | None]:
    variables = zip(trace.model.variables.items(), state, strict=True)
    return dict(pair for (name, value_type), value in variables for pair in _numbers(value_type, value, (name,), ()))


def _numbers(
    value_type: Type, value: Any, names: tuple[str, ...], keys: tuple[Any, ...]
) -> Iterator[tuple[_Number, int | None]]:
    """Yield each integer of a type with its value, which is None inside an absent optional."""
    if isinstance(value_type, IntType):
        yield _Number(names, keys, value_type), value
    elif isinstance(value_type, OptionalType):
        yield from _numbers(value_type.element_type, value, names, keys)
    elif isinstance(value_type, RecordType) and not isinstance(value_type, UnionType):
        for k, (field, field_type) in enumerate(value_type.fields):
            yield from _numbers(field_type, value and value[k], (*names, field), keys)
    elif type(value_type) is MapType:
        for k in range(len(value_type.keys)):
            yield from _numbers(value_type.element_type, value and value[k], names, (*keys, k))
