"""What methods of a model speak of, as far as the names in their code tell: never less than what they read."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from types import CodeType, FunctionType


def names_in(code: CodeType) -> Iterator[str]:
    """The names in a function, and in those inside of it."""
    yield from code.co_names
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from names_in(constant)


def names_reached(cls: type, methods: Iterable[str]) -> set[str]:
    """The names in some methods of a class, and in whatever they may call."""
    found: set[str] = set()
    read: set[FunctionType] = set()
    waiting: list[str | FunctionType] = list(methods)
    while waiting:
        one = waiting.pop()
        if isinstance(one, str) and one not in found:
            found.add(one)
            waiting += [vars(base)[one] for base in cls.__mro__ if isinstance(vars(base).get(one), FunctionType)]
        elif isinstance(one, FunctionType) and one not in read:  # functions of a module may call each other
            read.add(one)
            names = set(names_in(one.__code__)) - found
            waiting += names
            waiting += [one.__globals__[name] for name in names if isinstance(one.__globals__.get(name), FunctionType)]
    return found


def is_mentioned(cls: type, name: str) -> bool:
    """Whether a method of the model's own speaks of a parameter."""
    return any(
        name in names_in(value.__code__)
        for base in cls.__mro__
        if not base.__module__.startswith("conclave.language.")
        for value in vars(base).values()
        if isinstance(value, FunctionType)
    )
