"""Over-approximates the attributes that a model's methods read by the names in their bytecode."""

import sys
from collections.abc import Iterable, Iterator
from contextlib import suppress
from types import CodeType, FunctionType, ModuleType

from conclave.base.annotations import own_members
from conclave.base.lazy_imports import global_value


def names_in(code: CodeType) -> Iterator[str]:
    yield from code.co_names
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from names_in(constant)


def reachable_names(cls: type, methods: Iterable[str]) -> set[str]:
    """Return the names in the given methods and in everything that they may call."""
    seen_names: set[str] = set()
    visited: set[FunctionType] = set()
    stack: list[str | FunctionType] = list(methods)

    while stack:
        item = stack.pop()
        if isinstance(item, str) and item not in seen_names:
            seen_names.add(item)
            members = (_unwrapped(vars(base).get(item)) for base in cls.__mro__)
            stack += [member for member in members if isinstance(member, FunctionType)]
        elif isinstance(item, FunctionType) and item not in visited:  # functions can recurse
            visited.add(item)
            stack += set(names_in(item.__code__)) - seen_names
            stack += _helpers_of(item)
    return seen_names


def _unwrapped(member: object) -> object:
    if isinstance(member, property):
        return member.fget
    return member.__func__ if isinstance(member, staticmethod | classmethod) else member


def _helpers_of(function: FunctionType) -> list[FunctionType]:
    """Return the functions that a function names, also in tables and in the user's modules, classes and objects."""
    names = set(names_in(function.__code__))
    values = [global_value(function.__globals__, name) for name in names]
    values += function.__defaults__ or ()
    for cell in function.__closure__ or ():
        with suppress(ValueError):  # it has no value yet
            values.append(cell.cell_contents)

    opened = set()
    for value in values:  # the list grows during the loop
        if id(value) in opened:
            continue
        opened.add(id(value))
        if isinstance(value, dict | list | tuple):
            values += value.values() if isinstance(value, dict) else value
        if not isinstance(value, ModuleType | type):
            values.append(type(value))
        elif _is_users(value):
            owners = value.__mro__ if isinstance(value, type) else (value,)
            values += [_unwrapped(vars(owner).get(name)) for owner in owners for name in names]
    return [value for value in values if isinstance(value, FunctionType)]


def _is_users(namespace: ModuleType | type) -> bool:
    module = namespace.__module__ if isinstance(namespace, type) else namespace.__name__
    package = module.partition(".")[0]
    return package != "conclave" and package not in sys.stdlib_module_names


def names_in_user_code(cls: type) -> set[str]:
    """Return the names in the user's methods of a model and in their helpers, but not in inherited methods."""
    return {name for function in user_functions(cls) for name in names_in(function.__code__)}


def user_functions(cls: type) -> list[FunctionType]:
    members = (_unwrapped(member) for base in filter(_is_users, cls.__mro__) for member in own_members(base).values())
    functions = [member for member in members if isinstance(member, FunctionType)]
    for function in functions:  # the list grows during the loop
        helpers = (helper for helper in _helpers_of(function) if not str(helper.__module__).startswith("conclave."))
        functions += [helper for helper in helpers if helper not in functions]
    return functions


def is_mentioned(cls: type, name: str) -> bool:
    """Return whether ``name`` occurs in a method of the model, excluding the environment's methods."""
    bases = (base for base in cls.__mro__ if not base.__module__.startswith("conclave.language."))
    members = (member for base in bases for member in own_members(base).values())
    return any(name in names_in(member.__code__) for member in members if isinstance(member, FunctionType))
