"""Where a model takes the place of a step or a hook of the environment: on purpose, or by the accident of a name."""

from __future__ import annotations

import linecache
import re
from collections.abc import Iterator
from dataclasses import dataclass
from types import FunctionType
from typing import Any, TypeVar, cast

from conclave.base.errors import Position
from conclave.language.domains import Domain
from conclave.language.marks import MARK, is_withdrawn, mark_of, what_it_is
from conclave.language.names_read import names_in
from conclave.language.own_code import calls_base, functions_of, is_authors, is_environment_class, returns_nothing
from conclave.language.params import Parameter
from conclave.language.source_places import place_of_class, position_of
from conclave.language.warnings import ModelWarning

T = TypeVar("T")

KIND = "overriding"
_REMOVED = "__conclave_removed__"

_ASKED = frozenset(
    (
        *("is_alive", "never_returns", "is_paused", "is_hung", "reaches", "forget_party", "wake_party"),
        *("is_leader", "leader_of", "term_of", "is_rightful", "announces", "can_elect", "majority_is_up"),
        *("check_parameters", "check_environment"),
    )
)
"""The methods that engines and the properties of elections call."""


def override(member: T) -> T:
    """Marks a method that replaces a step of the environment on purpose, as ``typing.override`` does.

    ``pause = override(None)`` removes a step on purpose.
    """
    if member is None:
        return cast(T, _Removal())
    cast(Any, member.fget if isinstance(member, property) else member).__override__ = True
    return member


class _Removal:
    """Turns into None in the body of a class, which remembers that this was meant."""

    def __set_name__(self, owner: type, name: str) -> None:
        setattr(owner, name, None)
        setattr(owner, _REMOVED, (*vars(owner).get(_REMOVED, ()), name))


def is_marked(owner: type, name: str) -> bool:
    """Whether a class says that it overrides a name on purpose."""
    value = vars(owner)[name]
    inside = value.fget if isinstance(value, property) else value
    return name in vars(owner).get(_REMOVED, ()) or getattr(inside, "__override__", False) is True


@dataclass(frozen=True)
class Replacement:
    """A member of a model's class that has the name of a method of the environment."""

    name: str
    owner: type
    environment: type

    @property
    def is_meant(self) -> bool:
        """Whether it is known to be there on purpose."""
        return is_marked(self.owner, self.name) or not is_authors(self.owner)

    @property
    def position(self) -> Position | None:
        """Where it stands."""
        return place_of_member(self.owner, self.name)


def lost_steps(cls: type) -> list[Replacement]:
    """The steps of the environment that a model replaces or removes, and never calls."""
    return [one for one in _lost(cls) if _is_step(one.environment, one.name)]


def overriding_warnings(cls: type) -> Iterator[ModelWarning]:
    """A warning for all that a model takes from the environment without saying that it means to."""
    warned = set()
    for one in _lost(cls):
        if not one.is_meant:
            warned.add(one.name)
            yield _of_loss(one)
    for name, owners, environment in _shared_names(cls):
        what = what_it_is(vars(owners[0])[name])
        one = Replacement(name, owners[0], environment)
        if (
            what
            and name not in warned
            and not one.is_meant
            and not _is_step(environment, name)
            and _is_called(cls, name)
        ):
            yield ModelWarning(
                KIND,
                f"{name} is {what} here, but the environment also calls it as {environment.__name__}.{name}",
                "rename it, or mark it with @override if that is meant",
                one.position,
            )


def _of_loss(one: Replacement) -> ModelWarning:
    name, theirs = one.name, f"{one.environment.__name__}.{one.name}"
    lost = f"the step {theirs} of the environment"
    if not _is_step(one.environment, name):
        lost = f"{theirs}, a part of the environment's steps"
    if vars(one.owner)[name] is None:
        problem = f"{name} = None removes {lost}: no run has it"
        remedy = f"delete the line, or write {name} = override(None) if that is meant"
    else:
        problem = f"{name} replaces {lost}, and never calls it"
        remedy = f"rename it, call super().{name}(...) in it, or mark it with @override if that is meant"
    return ModelWarning(KIND, problem, remedy, one.position)


def _shared_names(cls: type) -> Iterator[tuple[str, list[type], type]]:
    """Each method of the environment that the model defines again: its name, who does so, and where it comes from."""
    own = [base for base in cls.__mro__[:-1] if not is_environment_class(base)]
    taken = {name for base in own for name in vars(base) if not name.startswith("__")}
    for environment in reversed(cls.__mro__):
        for name, value in vars(environment).items() if is_environment_class(environment) else ():
            if name in taken and isinstance(value, FunctionType) and not is_withdrawn(cls, environment, name):
                taken.remove(name)
                owners = [base for base in cls.__mro__[: cls.__mro__.index(environment)] if base in own]
                if owners := [base for base in owners if name in vars(base)]:
                    yield name, owners, environment


def _lost(cls: type) -> Iterator[Replacement]:
    """The steps, and the methods that do a part of their work, which the model cuts off."""
    for name, owners, environment in _shared_names(cls):
        original = vars(environment)[name]
        does_work = bool(original.__code__.co_names) and returns_nothing(original) and _is_called(cls, name)
        if not (_is_step(environment, name) or does_work):
            continue
        overrides = [vars(owner)[name] for owner in owners]
        silent = [owner for owner, value in zip(owners, overrides, strict=True) if not calls_base(value, name)]
        others = functions_of(base for base in cls.__mro__[:-1] if not is_environment_class(base))
        if silent and not any(
            one is getattr(environment, name) or (one not in overrides and calls_base(one, name)) for one in others
        ):
            yield Replacement(name, silent[-1], environment)


def _is_step(environment: type, name: str) -> bool:
    mark = mark_of(environment, name)
    return mark is not None and mark[0] == MARK


def _is_called(cls: type, name: str) -> bool:
    """Whether the environment, an engine or a property of elections calls a method."""
    functions = functions_of(filter(is_environment_class, cls.__mro__))
    return name in _ASKED or any(name in names_in(function.__code__) for function in functions)


def place_of_member(owner: type, name: str) -> Position | None:
    """Where a name is defined in the body of a class, as far as that can be found."""
    own = _place(vars(owner)[name])
    near = own or place_of_class(owner) or next(filter(None, map(_place, vars(owner).values())), None)
    if own is not None or near is None:
        return own
    for k, line in enumerate(linecache.getlines(near.file)[near.line - 1 :]):
        if found := re.search(rf"(?<![\w.]){name}\s*(:[^=]*)?=", line):
            return Position(near.file, near.line + k, found.start() + 1)
    return near


def _place(value: object) -> Position | None:
    if isinstance(value, FunctionType):
        return position_of(value)
    return value.position if isinstance(value, Domain | Parameter) else None
