"""Which variables and rules of two versions correspond. Each version may have its own copies of enums and classes."""

from collections.abc import Collection, Hashable
from dataclasses import fields
from difflib import SequenceMatcher
from enum import Enum
from inspect import isfunction
from itertools import product
from typing import Any

from conclave.language.data.types import RecordType, Type
from conclave.language.model import Model, Rule


def structure(value: Any) -> Hashable:
    """Return a key that is equal for types whose values are encoded and shown alike, but for the names of fields."""
    if type(value) is RecordType:
        return RecordType, structure(value.types)
    if isinstance(value, Type):
        declared: Any = value
        return type(value), *(structure(getattr(value, field.name)) for field in fields(declared) if field.compare)
    if isinstance(value, tuple):
        return tuple(map(structure, value))
    if isinstance(value, type):
        return tuple(member.name for member in value) if issubclass(value, Enum) else value.__name__
    plain: Hashable = value
    return plain


def differing_variables(old: Model, new: Model) -> list[str]:
    """Return the variables that only one version has, or that have another type. Networks count by position."""
    names = dict.fromkeys([*old.variables, *new.variables])
    differing = [name for name in names if structure(old.variables.get(name)) != structure(new.variables.get(name))]
    if not differing and list(old.networks) != list(new.networks):
        return list(dict.fromkeys([*old.networks, *new.networks]))
    return differing


def embedded_variables(old: Model, new: Model) -> dict[str, str] | None:
    """Return the variable of ``old`` for each one of ``new``, or None. Which one was renamed is a guess.

    ``old`` may have further ones, but no networks, which are visible, and no counters, which shift all others.
    """
    spare = [name for name in old.variables if name not in new.variables]
    names: dict[str, str] = {}
    rules = renamed_rules(old, new)
    for name, typ in new.variables.items():
        candidates = [name] if name in old.variables else [other for other in spare if other not in names.values()]
        fitting = [other for other in candidates if structure(old.variables[other]) == structure(typ)]
        if not fitting:
            return None
        rule, _, role = name[1:].rpartition("_")  # the variables of a timer have names such as _stand_waited
        of_timer = f"_{rules.get(rule)}_{role}"
        names[name] = of_timer if of_timer in fitting else fitting[0]

    has_all_counters = all(variable.name in names.values() for variable in old.counting)
    return names if has_all_counters and list(old.networks) == [names[name] for name in new.networks] else None


def split_rules(whole: Model, split: Model, changed: Collection[str]) -> dict[str, str]:
    """Guess the rule of ``whole`` that each further rule of ``split`` is a part of. ``changed`` have other guards."""
    if len(split.rules) <= len(whole.rules):
        return {}

    names = {rule.name for rule in whole.rules}
    kept = {rule.name for rule in split.rules}
    candidates = sorted((rule for rule in whole.rules if rule.name in changed), key=lambda rule: rule.name in kept)
    parts = {}
    for part in (rule for rule in split.rules if rule.name not in names):
        if fitting := [rule.name for rule in candidates if scheduling(whole, rule) == scheduling(split, part)]:
            parts[part.name] = fitting[0]
    return parts


def renamed_rules(old: Model, new: Model) -> dict[str, str]:
    """Guess the old name of each rule that only ``new`` has. A wrong guess only makes the versions look different."""
    old_names = {rule.name for rule in old.rules}
    new_names = {rule.name for rule in new.rules}
    removed = [rule for rule in old.rules if rule.name not in new_names]
    added = [rule for rule in new.rules if rule.name not in old_names]

    def likeness(pair: tuple[Rule, Rule]) -> tuple[bool, bool, float]:
        """Bytecode has no names, so it tells rules apart that have also changed places."""
        before, after = pair
        codes = [rule.function.__code__.co_code if isfunction(rule.function) else b"" for rule in pair]
        ratio = SequenceMatcher(None, codes[0], codes[1]).ratio()
        return before.expiry is after.expiry, scheduling(old, before) == scheduling(new, after), ratio

    names: dict[str, str] = {}
    for before, after in sorted(product(removed, added), key=likeness, reverse=True):
        if before.name not in names.values():
            names.setdefault(after.name, before.name)
    return names if len(added) == len(removed) else {}


def scheduling(model: Model, rule: Rule) -> Hashable:
    """Return all that decides, apart from its guard, when a rule may or must be taken."""
    choices = tuple(
        (structure(p.type), p.is_random, tuple((p.type.split(value), chance) for value, chance in p.probabilities))
        for p in rule.parameters
    )
    fairness = rule.fairness, rule.per, rule.actor, rule.is_delivery_optional
    network = rule.network and list(model.networks).index(rule.network)
    return rule.kind, rule.timing, rule.is_bounded, rule.action, network, fairness, choices
