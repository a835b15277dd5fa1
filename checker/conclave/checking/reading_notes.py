"""Notes on how Conclave has read a model, where its author may expect something else."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from conclave.language import types
from conclave.language.domains import Among, Map
from conclave.language.expressions import evaluate
from conclave.language.model import Model
from conclave.language.own_code import functions_of, is_authors, uses_in


def reading_notes(model: Model) -> list[str]:
    """All such notes about a model."""
    return [*_one_value_for_all_keys(model), *_counted_by_conclave(model)]


def _one_value_for_all_keys(model: Model) -> Iterator[str]:
    """``Anything`` chooses a value for each key of a map, but ``Among`` one for the whole map."""
    for name, declaration in model.declared_variables.items():
        of = model.variables[name]
        if not isinstance(declaration, Map) or not isinstance(of, types.MapType) or len(of.keys) < 2:
            continue
        starts = model.initial_values[name].listed
        if len(starts) < 2 or any(len(set(start)) > 1 for start in starts):
            continue
        among = evaluate(declaration.initial, model.parameters, model)
        if isinstance(among, Among) and not all(isinstance(one, Mapping | list | tuple) for one in among.values):
            yield (
                f"all keys of {name} start with the same value, since Among chooses once for the whole Map; to choose "
                "for each key, write Map(keys, Var(values, initial=Among([...])))"
            )


def _counted_by_conclave(model: Model) -> Iterator[str]:
    """A parameter that is named after a fault, and that the model also computes with, may mean something else."""
    authors = [base for base in type(model).__mro__ if is_authors(base)]
    for rule in model.rules:
        if rule.counter is None or not any(rule.bound in vars(base) for base in authors):
            continue
        uses = [use for function in functions_of(authors) for use in uses_in(function)]
        is_known = any(use.name == rule.counter for use in uses)
        if not is_known and any(use.name == rule.bound and not use.is_switch for use in uses):
            yield (
                f"the parameter {rule.bound} also bounds how often the fault {rule.name} happens in a run; "
                "rename one of them if it should not"
            )
