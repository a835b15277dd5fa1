"""What the classes of a model say, read from their compiled code: this needs no source, and no parameters."""

from __future__ import annotations

import dis
import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from functools import lru_cache
from itertools import pairwise
from types import CodeType, FunctionType
from typing import Any

from conclave.language.domains import Domain
from conclave.language.expressions import Expression
from conclave.language.names_read import names_in

_ATTRIBUTES = ("LOAD_ATTR", "LOAD_METHOD", "LOAD_SUPER_ATTR", "STORE_ATTR")
_PLUMBING = ("PRECALL", "CALL", "COPY", "EXTENDED_ARG", "NOP", "PUSH_NULL", "RESUME")
_TRUTH_TESTS = ("POP_JUMP", "JUMP_IF", "TO_BOOL", "UNARY_NOT")


def is_environment_class(cls: type) -> bool:
    """Whether a class is ``Model`` or a part of the environment that all models share."""
    return cls.__module__.startswith("conclave.language.")


def is_authors(cls: type) -> bool:
    """Whether a class was written by a user: it is neither part of the environment nor a shipped model."""
    return cls is not object and not cls.__module__.startswith("conclave.")


@dataclass(frozen=True)
class Use:
    """An attribute in the code of a function."""

    name: str
    of_self: bool
    of_base: bool
    """Whether it is taken from ``super()`` or from a class."""
    is_assigned: bool
    is_switch: bool
    """Whether it is only compared with a constant, or taken as a truth value."""


def uses_in(function: FunctionType) -> tuple[Use, ...]:
    """The attributes that a function names, also in the generators and lambdas inside of it."""
    code = function.__code__
    return _uses(code, code.co_varnames[0] if code.co_argcount else None)


@lru_cache(maxsize=1024)
def _uses(code: CodeType, me: str | None) -> tuple[Use, ...]:
    steps = [one for one in dis.get_instructions(code) if one.opname not in _PLUMBING]
    found = []
    for k, step in enumerate(steps):
        if step.opname not in _ATTRIBUTES:
            continue
        before = steps[k - 1].argval
        owner = before[-1] if isinstance(before, tuple) and before else before  # one instruction may load two names
        is_super = step.opname == "LOAD_SUPER_ATTR" or owner == "super"
        after = [*steps[k + 1 : k + 3], step, step]
        is_switch = (
            after[0].opname.startswith(_TRUTH_TESTS)
            or (_is_constant(after[0]) and after[1].opname == "COMPARE_OP")
            or (after[0].opname == "COMPARE_OP" and k >= 2 and _is_constant(steps[k - 2]))
        )
        of_base = is_super or (isinstance(owner, str) and owner[:1].isupper())
        found.append(Use(step.argval, owner == me and not is_super, of_base, step.opname == "STORE_ATTR", is_switch))
    inside = [use for one in code.co_consts if isinstance(one, CodeType) for use in _uses(one, me)]
    return (*found, *inside)


def _is_constant(step: dis.Instruction) -> bool:
    return step.opname in ("LOAD_CONST", "LOAD_SMALL_INT") or step.argval == "UNLIMITED"


def calls_base(function: object, name: str) -> bool:
    """Whether a function takes ``name`` from ``super()`` or from a class."""
    return isinstance(function, FunctionType) and any(use.of_base and use.name == name for use in uses_in(function))


def returns_nothing(function: FunctionType) -> bool:
    """Whether a function is there for what it does: it returns None on every path."""
    returned = [
        step if step.opname == "RETURN_CONST" else before
        for before, step in pairwise(dis.get_instructions(function))
        if step.opname in ("RETURN_CONST", "RETURN_VALUE")
    ]
    return bool(returned) and all(one.opname.endswith("_CONST") and one.argval is None for one in returned)


def function_of(value: object) -> FunctionType | None:
    """The function that a member of a class is, be it a property or a static method."""
    inside = value.fget if isinstance(value, property) else getattr(value, "__func__", value)
    return inside if isinstance(inside, FunctionType) else None


def functions_of(classes: Iterable[type]) -> Iterator[FunctionType]:
    """The methods in the bodies of classes, and the functions of their modules that these name."""
    for cls in classes:
        for function in filter(None, map(function_of, vars(cls).values())):
            yield function
            yield from _beside(function)


def functions_reached(cls: type, function: FunctionType) -> list[FunctionType]:
    """A method, and the code of the author's that it may call."""
    found = [function]
    for one in found:  # which grows meanwhile
        names = {use.name for use in uses_in(one) if use.of_self or use.of_base}
        members = [vars(base).get(name) for base in cls.__mro__ if is_authors(base) for name in names]
        called = [*filter(None, map(function_of, members)), *_beside(one)]
        found += [other for other in dict.fromkeys(called) if other not in found]
    return found


def _beside(function: FunctionType) -> Iterator[FunctionType]:
    """The functions of its own module that a function names."""
    for name in names_in(function.__code__):
        other = function.__globals__.get(name)
        if isinstance(other, FunctionType) and other.__globals__ is function.__globals__:
            yield other


def names_declared_with(value: Any) -> set[str]:
    """The names that a declaration, or one of its arguments, depends on."""
    if isinstance(value, Expression):
        return set(re.findall(r"\w+", value.text))
    if isinstance(value, FunctionType):
        return {use.name for use in uses_in(value) if use.of_self}
    if isinstance(value, Domain):
        value = vars(value)
    parts = value.values() if isinstance(value, dict) else value if isinstance(value, list | tuple) else ()
    return {name for part in parts for name in names_declared_with(part)}
