"""Runs given in a test: the names of the steps, and the values that select an initial state."""

from collections.abc import Mapping, Sequence
from itertools import islice
from typing import Any

from conclave.base.errors import UsageError
from conclave.language import types
from conclave.language.model import Model, State, did_you_mean
from conclave.language.types import Plain, Type
from conclave.systems.conformance.abstraction import TypeMismatch, to_model_value
from conclave.systems.conformance.lockstep import Difference, start_lockstep
from conclave.systems.conformance.setup import ConformanceSetup, PackedState


def initial_choices(model: Model, initial: State) -> dict[str, Any]:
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
        return plain_python(value_type.element_type, value)
    if isinstance(value_type, types.EnumType):
        return value.name
    if isinstance(value_type, types.RecordType):
        return {name: plain_python(part, item) for (name, part), item in zip(value_type.fields, value, strict=True)}
    if isinstance(value_type, types.MapType | types.FifoType | types.BagType | types.SetType):
        return [plain_python(value_type.element_type, item) for item in value]
    return value


def run_script(setup: ConformanceSetup, start: Mapping[str, Any], run: Sequence[str]) -> Difference | None:
    """Run the named steps and return the first difference. Raise ``UsageError`` if the model has no such run."""
    try:
        with start_lockstep(setup, _find_initial_state(setup, start)) as lockstep:
            for number, name in enumerate(run, start=1):
                enabled = setup.graph.edges_from(lockstep.packed)
                edges = {str(setup.denormalize(lockstep.state, edge.step)): edge for edge in enabled}
                if name not in edges:
                    raise UsageError(
                        f"step {number} of the run, {name}, is not possible{did_you_mean(name, edges)}\n"
                        f"    possible there: {', '.join(edges) or 'nothing'}"
                    )
                lockstep.take(edges[name])
    except Difference as difference:
        return difference
    return None


def _find_initial_state(setup: ConformanceSetup, start: Mapping[str, Any]) -> PackedState:
    names = list(setup.model.variables)
    for name in start:
        if name not in names:
            raise UsageError(f"start names {name}, which is no variable of the model{did_you_mean(name, names)}")
    for packed in setup.graph.initial:
        state = setup.graph.state(packed)
        if all(_matches(setup.model.variables[name], state[names.index(name)], value) for name, value in start.items()):
            return packed
    raise UsageError(f"the model does not start with {dict(start)}")


def _matches(value_type: Type, plain: Plain, value: Any) -> bool:
    try:
        return bool(to_model_value(value_type, value, plain) == plain)
    except TypeMismatch:
        return False
