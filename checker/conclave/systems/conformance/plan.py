"""Runs given in a test: the names of the steps, and the values that select an initial state."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import islice
from typing import Any

from conclave.base.errors import UsageError
from conclave.language import types
from conclave.language.model import Model, State, nearest
from conclave.language.types import Plain, Type
from conclave.systems.conformance.meaning import Misfit, meaning
from conclave.systems.conformance.pair import Pair
from conclave.systems.conformance.side_by_side import Difference, side_by_side
from conclave.systems.conformance.ways import Place


def start_words(model: Model, initial: State) -> dict[str, Any]:
    values = dict(zip(model.variables, initial, strict=True))
    return {
        name: plain_python(value_type, values[name])
        for name, value_type in model.variables.items()
        if name not in model.networks and len(list(islice(model.initial_values[name], 2))) > 1
    }


def plain_python(value_type: Type, value: Plain) -> Any:
    """Convert a value to built-in types: enums by name, records by field."""
    if value is None:
        return None
    if isinstance(value_type, types.OptionalType):
        return plain_python(value_type.of, value)
    if isinstance(value_type, types.EnumType):
        return value.name
    if isinstance(value_type, types.RecordType):
        return {name: plain_python(part, item) for (name, part), item in zip(value_type.fields, value, strict=True)}
    if isinstance(value_type, types.MapType | types.FifoType | types.BagType | types.SetType):
        return [plain_python(value_type.of, item) for item in value]
    return value


def follow(setup: Pair, start: Mapping[str, Any], run: Sequence[str]) -> Difference | None:
    """Run the named steps and return the first difference. Raise ``UsageError`` if the model has no such run."""
    try:
        with side_by_side(setup, _place(setup, start)) as lockstep:
            for number, name in enumerate(run, start=1):
                edges = {str(setup.named(lockstep.state, e.step)): e for e in setup.ways.out_of(lockstep.place)}
                if name not in edges:
                    raise UsageError(
                        f"step {number} of the run, {name}, is not possible{nearest(name, edges)}\n"
                        f"    possible there: {', '.join(edges) or 'nothing'}"
                    )
                lockstep.take(edges[name])
    except Difference as difference:
        return difference
    return None


def _place(setup: Pair, start: Mapping[str, Any]) -> Place:
    names = list(setup.model.variables)
    for name in start:
        if name not in names:
            raise UsageError(f"start names {name}, which is no variable of the model{nearest(name, names)}")
    for packed in setup.ways.initial:
        state = setup.ways.state(packed)
        if all(_has(setup.model.variables[name], state[names.index(name)], value) for name, value in start.items()):
            return packed
    raise UsageError(f"the model does not start with {dict(start)}")


def _has(value_type: Type, plain: Plain, value: Any) -> bool:
    try:
        return bool(meaning(value_type, value, plain) == plain)
    except Misfit:
        return False
