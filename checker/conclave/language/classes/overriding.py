"""Detects models that override a step, hook or variable of the environment, and warns if it looks like a name clash.

A model shares one namespace with the faults that it inherits. A name of its own, such as ``pause`` or ``suspected``,
can thus change what a fault does. ``override`` says that this is meant.
"""

import linecache
import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from types import FunctionType
from typing import Any, NamedTuple, TypeVar, cast

from conclave.base.errors import Position
from conclave.language.classes.bytecode import (
    calls_base,
    functions_of,
    is_environment_class,
    is_user_class,
    returns_nothing,
)
from conclave.language.classes.marks import RULE_MARK, describe_mark, is_withdrawn, mark_of
from conclave.language.classes.referenced_names import names_in
from conclave.language.data.domains import Domain
from conclave.language.diagnostics.source_positions import class_position, position_of
from conclave.language.diagnostics.warnings import ModelWarning
from conclave.language.params import Parameter

T = TypeVar("T")

OVERRIDE_WARNING = "overriding"
_REMOVED = "__conclave_removed__"

_CALLED_EXTERNALLY = frozenset(
    (
        *("is_alive", "never_returns", "is_paused", "is_hung", "reaches", "forget_party", "wake_party"),
        *("is_leader", "leader_of", "term_of", "is_rightful", "announces", "can_elect", "majority_is_up"),
        *("check_parameters", "check_environment"),
    )
)
"""The methods that engines and election properties call."""


def override(member: T) -> T:
    """Mark a method that intentionally replaces a step of the environment, like ``typing.override``.

    ``pause = override(None)`` removes a step intentionally.

    Example, in a model::

        @override
        def restart(self, i):
            when(self.is_vacant())
            super().restart(i)
    """
    if member is None:
        return cast(T, _Removal())
    cast(Any, member.fget if isinstance(member, property) else member).__override__ = True
    return member


class _Removal:
    """Replaces itself with None in a class body, and records that the removal is intentional."""

    def __set_name__(self, owner: type, name: str) -> None:
        setattr(owner, name, None)
        setattr(owner, _REMOVED, (*vars(owner).get(_REMOVED, ()), name))


def is_explicit_override(owner: type, name: str) -> bool:
    value = vars(owner)[name]
    function = value.fget if isinstance(value, property) else value
    return name in vars(owner).get(_REMOVED, ()) or getattr(function, "__override__", False) is True


@dataclass(frozen=True)
class Replacement:
    name: str
    owner: type
    environment: type

    @property
    def is_intentional(self) -> bool:
        return is_explicit_override(self.owner, self.name) or not is_user_class(self.owner)

    @property
    def position(self) -> Position | None:
        return member_position(self.owner, self.name)


def suppressed_steps(cls: type) -> list[Replacement]:
    """Return the environment steps that a model replaces or removes without calling them."""
    steps = [method for method in _overridden_methods(cls) if _is_step(method.environment, method.name)]
    return list(_suppressed_methods(cls, steps))


def overriding_warnings(cls: type) -> Iterator[ModelWarning]:
    """Warn about each override of the environment that may be accidental."""
    yield from variable_clashes(cls).values()

    warned = set()
    for replacement in _suppressed_methods(cls, _overridden_methods(cls)):
        if not replacement.is_intentional:
            warned.add(replacement.name)
            yield _suppression_warning(replacement)
    for name, owners, environment in _overridden_methods(cls):
        description = describe_mark(vars(owners[0])[name])
        replacement = Replacement(name, owners[0], environment)
        is_suspect = description and name not in warned and not replacement.is_intentional
        if is_suspect and not _is_step(environment, name) and _is_called(cls, name):
            yield ModelWarning(
                OVERRIDE_WARNING,
                f"{name} is {description} here, but the environment also calls it as {environment.__name__}.{name}",
                "rename it, or mark it with @override if that is meant",
                replacement.position,
            )


def variable_clashes(cls: Any) -> dict[str, ModelWarning]:
    """Return a warning for each variable of the environment that the model declares again, and uses."""
    owners = [base for base in cls.__mro__ if is_user_class(base)]
    declared = {name: owner for owner in reversed(owners) for name in vars(owner) if name in cls.declared_variables}
    clashes = {}
    for environment in filter(is_environment_class, cls.__mro__):
        for name, owner in declared.items():
            if not isinstance(vars(environment).get(name), Domain) or is_withdrawn(cls, environment, name):
                continue
            is_used = any(name in names_in(function.__code__) for function in functions_of(owners))
            if is_used and not is_explicit_override(owner, name):
                clashes[name] = ModelWarning(
                    OVERRIDE_WARNING,
                    f"{name} replaces the variable {environment.__name__}.{name}, which the environment also uses",
                    f"rename it, or write {name} = override(...) if that is meant",
                    member_position(owner, name),
                )
    return clashes


def _suppression_warning(replacement: Replacement) -> ModelWarning:
    name = replacement.name
    inherited = f"{replacement.environment.__name__}.{name}"
    description = f"the step {inherited} of the environment"
    if not _is_step(replacement.environment, name):
        description = f"{inherited}, a part of the environment's steps"

    if vars(replacement.owner)[name] is None:
        problem = f"{name} = None removes {description}: no run has it"
        remedy = f"delete the line, or write {name} = override(None) if that is meant"
    else:
        problem = f"{name} replaces {description}, and never calls it"
        remedy = f"rename it, call super().{name}(...) in it, or mark it with @override if that is meant"
    return ModelWarning(OVERRIDE_WARNING, problem, remedy, replacement.position)


class _OverriddenMethod(NamedTuple):
    """A method of the class ``environment`` that the model classes ``owners`` define again."""

    name: str
    owners: list[type]
    environment: type


def _overridden_methods(cls: type) -> Iterator[_OverriddenMethod]:
    model_classes = [base for base in cls.__mro__[:-1] if not is_environment_class(base)]
    defined = {name for base in model_classes for name in vars(base) if not name.startswith("__")}

    for environment in filter(is_environment_class, reversed(cls.__mro__)):
        for name, value in vars(environment).items():
            if name in defined and isinstance(value, FunctionType) and not is_withdrawn(cls, environment, name):
                defined.remove(name)  # Only the class that introduced the method is reported.
                earlier = cls.__mro__[: cls.__mro__.index(environment)]
                owners = [base for base in earlier if base in model_classes and name in vars(base)]
                if owners:
                    yield _OverriddenMethod(name, owners, environment)


def _suppressed_methods(cls: type, overridden: Iterable[_OverriddenMethod]) -> Iterator[Replacement]:
    """Yield the overridden steps, and their helpers with side effects, that the model never calls."""
    for name, owners, environment in overridden:
        overrides = [vars(owner)[name] for owner in owners]
        opaque = [owner for owner, value in zip(owners, overrides, strict=True) if not calls_base(value, name)]
        if not opaque:
            continue

        original = vars(environment)[name]
        does_work = bool(original.__code__.co_names) and returns_nothing(original) and _is_called(cls, name)
        if not (_is_step(environment, name) or does_work):
            continue

        # The model may call the original from another method, or keep it under another name.
        methods = functions_of(base for base in cls.__mro__[:-1] if not is_environment_class(base))
        is_still_called = any(
            method is getattr(environment, name)
            or (method not in overrides and name in names_in(method.__code__) and calls_base(method, name))
            for method in methods
        )
        if not is_still_called:
            yield Replacement(name, opaque[-1], environment)


def _is_step(environment: type, name: str) -> bool:
    mark = mark_of(environment, name)
    return mark is not None and mark.kind == RULE_MARK


def _is_called(cls: type, name: str) -> bool:
    """Return whether the environment, an engine or an election property calls the method."""
    functions = functions_of(filter(is_environment_class, cls.__mro__))
    return name in _CALLED_EXTERNALLY or any(name in names_in(function.__code__) for function in functions)


def member_position(owner: type, name: str) -> Position | None:
    """Return the source position of a class member, or a nearby one if it cannot be found."""
    exact = declaration_position(vars(owner)[name])
    if exact is not None:
        return exact

    nearby = class_position(owner) or next(filter(None, map(declaration_position, vars(owner).values())), None)
    if nearby is None:
        return None

    # A plain value, such as None, does not know its position, so look for the assignment in the text.
    for k, line in enumerate(linecache.getlines(nearby.file)[nearby.line - 1 :]):
        if match := re.search(rf"(?<![\w.]){name}\s*(:[^=]*)?=", line):
            return Position(nearby.file, nearby.line + k, match.start() + 1)
    return nearby


def declaration_position(value: Any) -> Position | None:
    if isinstance(value, Domain | Parameter):
        return value.position
    return position_of(value) if hasattr(value, "__code__") else None
