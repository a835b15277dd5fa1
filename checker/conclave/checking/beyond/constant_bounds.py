"""Finds the rules that end where a constant bound does, as ``range(LAST + 1)`` does with ``within(round < LAST)``.

A parameter could be raised for both. A constant cannot, so beyond the bound such a rule may be disabled by it alone.
"""

from collections.abc import Iterable
from types import FunctionType

from conclave.language.classes.bytecode import functions_of, reachable_functions
from conclave.language.classes.referenced_names import names_in
from conclave.language.data.types import IntType
from conclave.language.model import Model, Rule
from conclave.semantics.results.scope_text import belongs_to_environment
from conclave.semantics.traces.widened_model import arguments_of_within


def rules_with_constant_bounds(lifted: Model, rules: Iterable[Rule]) -> list[str]:
    """Return those that read the constant of another function's bound, or a ``Range`` that ends next to it."""
    cls = type(lifted)
    constants: dict[str, int] = {}
    for function in functions_of(cls.__mro__[:-1]):
        values = {name: getattr(cls, name, function.__globals__.get(name)) for name in _names_in_bounds(function)}
        constants |= {name: value for name, value in values.items() if type(value) is int}

    def is_bound(name: str) -> bool:
        if name in constants:
            return True
        typ = getattr(lifted, name, None) if name[0].isupper() and name != "Node" else None
        return type(typ) is IntType and any(abs(typ.most - value) <= 1 for value in constants.values())

    def reads_bound(rule: Rule) -> bool:
        functions = reachable_functions(cls, rule.function) if isinstance(rule.function, FunctionType) else []
        return any(is_bound(name) for f in functions for name in {*names_in(f.__code__)} - _names_in_bounds(f))

    return [rule.name for rule in rules if constants and not belongs_to_environment(rule) and reads_bound(rule)]


def _names_in_bounds(function: FunctionType) -> set[str]:
    return {name for names in arguments_of_within(function) for name in names}
