"""Passes compiled systems on from one question of a check to the next."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import replace

from conclave.language.model import Model
from conclave.language.properties import Property
from conclave.semantics.compiler.prepared import current, preparing
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.transitions.system import TransitionSystem

_SYSTEMS: ContextVar[list[TransitionSystem]] = ContextVar("systems")


@contextmanager
def reusing_systems(known: Sequence[TransitionSystem] = ()) -> Iterator[None]:
    """Within the block, the name of a property must always mean the same."""
    token = _SYSTEMS.set([*known])
    try:
        with preparing(current()):
            yield
    finally:
        _SYSTEMS.reset(token)


def keep_system(system: TransitionSystem) -> None:
    if Traits.of(system.model).has_editable_rules:  # the tables of actors grow between searches
        _SYSTEMS.get([]).append(system)


def kept_systems() -> Sequence[TransitionSystem]:
    return _SYSTEMS.get([])


def kept_system(model: Model, properties: Sequence[Property]) -> TransitionSystem | None:
    """Return a system for this configuration, with these predicates. It is exact in reachable states."""
    for system in kept_systems():
        predicates = {predicate.name: predicate for predicate in system.predicates}
        if _identity(system.model) == _identity(model) and all(prop.name in predicates for prop in properties):
            return replace(system, predicates=tuple(predicates[prop.name] for prop in properties))
    return None


def _identity(model: Model) -> object:
    """A copy may lack some rules, or have them with another fairness."""
    return type(model), model.parameters, [(rule.name, rule.fairness) for rule in model.rules]
