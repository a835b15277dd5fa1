"""Notes on declarations that Conclave may interpret differently than their author expects."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from conclave.language import types
from conclave.language.bytecode import functions_of, is_user_class, uses_in
from conclave.language.domains import Among, Map
from conclave.language.expressions import evaluate
from conclave.language.model import Model


def reading_notes(model: Model) -> list[str]:
    return [*_one_value_for_all_keys(model), *_accidental_fault_bounds(model)]


def _one_value_for_all_keys(model: Model) -> Iterator[str]:
    """Note an ``Among`` as the initial value of a map: unlike ``Anything``, it chooses once for all keys."""
    for name, declaration in model.declared_variables.items():
        map_type = model.variables[name]
        if not isinstance(declaration, Map) or not isinstance(map_type, types.MapType) or len(map_type.keys) < 2:
            continue
        starts = model.initial_values[name].listed
        if len(starts) < 2 or any(len(set(start)) > 1 for start in starts):
            continue
        initial = evaluate(declaration.initial, model.parameters, model)
        if isinstance(initial, Among) and not all(isinstance(v, Mapping | list | tuple) for v in initial.values):
            yield (
                f"all keys of {name} start with the same value, since Among chooses once for the whole Map; to choose "
                "for each key, write Map(keys, Var(values, initial=Among([...])))"
            )


def _accidental_fault_bounds(model: Model) -> Iterator[str]:
    """Note a parameter that bounds a fault because of its name, while the model uses it for something else."""
    user_classes = [base for base in type(model).__mro__ if is_user_class(base)]
    for rule in model.rules:
        if rule.counter is None or not any(rule.bound in vars(base) for base in user_classes):
            continue
        uses = [use for function in functions_of(user_classes) for use in uses_in(function)]
        uses_counter = any(use.name == rule.counter for use in uses)
        if not uses_counter and any(use.name == rule.bound and not use.is_switch for use in uses):
            yield (
                f"the parameter {rule.bound} also bounds how often the fault {rule.name} happens in a run; "
                "rename one of them if it should not"
            )
