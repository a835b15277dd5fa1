"""Tells from the history of a number that has left its type whether that is too narrow, or it grows forever."""

import ast
from collections.abc import Iterator
from itertools import pairwise
from typing import Any, NamedTuple

from conclave.language.data.data_types import UnionType
from conclave.language.data.types import IntType, MapType, OptionalType, OutOfRange, RecordType, Type
from conclave.semantics.frontend.source import assignment_at
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.traces.trace import Trace


class _Number(NamedTuple):
    """An integer in a state. ``names`` are its variable and fields, and ``keys`` its indices in maps."""

    names: tuple[str, ...]
    keys: tuple[Any, ...]
    type: IntType


def out_of_range_hint(trace: Trace) -> str:
    """Return advice for a trace whose last step assigns a number that does not fit; otherwise an empty string."""
    if not trace.steps or not Traits.of(trace.model).has_editable_rules:
        return ""
    error = trace.steps[-1].fault
    if not isinstance(error, OutOfRange) or error.position is None:
        return ""
    statement = assignment_at(error.position)
    if not statement:
        return ""

    # The error does not name the number, so it is inferred from its type and from the assignment's target.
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
    if not _only_grow(numbers, history) or error.number < error.type.least or len(names) > 1:
        return f"{problem}. If that value is intended, declare it with at least {wider}"
    return f"{problem}, and only grows in this run. If it has no limit, declare it as int in place of {error.type}"


def _only_grow(numbers: list[_Number], history: list[dict[_Number, int | None]]) -> bool:
    """Return whether one of the numbers increases during the run, and none decreases."""
    histories = [[held for state in history if (held := state[number]) is not None] for number in numbers]
    changes = [after - before for values in histories for before, after in pairwise(values)]
    return any(changes) and min(changes) >= 0


def _attribute_names(target: ast.expr) -> set[str]:
    """Return the variable and the fields that a target names: ``peer`` and ``term`` for ``self.peer[i].term``."""
    if isinstance(target, ast.Attribute):
        return _attribute_names(target.value) | {target.attr}
    if isinstance(target, ast.Subscript):
        return _attribute_names(target.value)
    return set()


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
