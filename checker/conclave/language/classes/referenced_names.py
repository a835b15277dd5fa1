"""Over-approximates the attributes that a model's methods read by the names in their bytecode."""

from collections.abc import Iterable, Iterator
from types import CodeType, FunctionType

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
            stack += [vars(base)[item] for base in cls.__mro__ if isinstance(vars(base).get(item), FunctionType)]
        elif isinstance(item, FunctionType) and item not in visited:  # functions can recurse
            visited.add(item)
            names = set(names_in(item.__code__)) - seen_names
            stack += names
            values = (global_value(item.__globals__, name) for name in names)
            stack += [value for value in values if isinstance(value, FunctionType)]
    return seen_names


def is_mentioned(cls: type, name: str) -> bool:
    """Return whether ``name`` occurs in a method of the model, excluding the environment's methods."""
    bases = (base for base in cls.__mro__ if not base.__module__.startswith("conclave.language."))
    members = (member for base in bases for member in own_members(base).values())
    return any(name in names_in(member.__code__) for member in members if isinstance(member, FunctionType))
