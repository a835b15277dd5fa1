"""What a base class has gained never changes a model that does not ask for it.

A base class lists the names of each addition: ``__has_hangs__ = added("hangs", "hung", "hang", ...)``. If a model has
one of these names for something of its own, the addition is *withdrawn* from it: its steps are gone, the model's name
inherits nothing, and ``__has_hangs__`` is False, so that the older methods of the base class keep off the names.

A shipped model has neither the lists nor the flags in its text: ``shipped_additions`` supplies both.

A model *asks* for an addition, and then overrides its names as it does all others, if it uses one that it does not
define, calls one by ``super()``, or marks one with ``@override``.

The lemmas and measures of a shipped model are additions, too, without being listed: only proofs use them.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from types import FunctionType
from typing import Any, cast

from conclave.base.errors import UsageError
from conclave.language.domains import Domain
from conclave.language.marks import LEMMA, MARK, MEASURE, WITHDRAWN, what_it_is
from conclave.language.names_read import names_in, names_reached
from conclave.language.overriding import KIND, is_marked, place_of_member
from conclave.language.own_code import (
    functions_of,
    is_authors,
    is_environment_class,
    names_declared_with,
    returns_nothing,
    uses_in,
)
from conclave.language.params import Parameter
from conclave.language.shipped_additions import guard_uses, names_gained_by
from conclave.language.warnings import ModelWarning

_ADDITIONS = "__conclave_additions__"


@dataclass(eq=False)
class Addition:
    """Names that a class has gained together. keyword: of ``@rule``, by which a model asks for them."""

    names: tuple[str, ...]
    keyword: str | None
    owner: type = object
    flag: str = ""

    def __set_name__(self, owner: type, flag: str) -> None:
        self.owner, self.flag = owner, flag
        setattr(owner, flag, True)
        setattr(owner, _ADDITIONS, (*vars(owner).get(_ADDITIONS, ()), self))

    def heirs(self, cls: type) -> list[type]:
        """The classes of a model that may have used the names before the owner had them."""
        return [one for one in cls.__mro__ if one not in self.owner.__mro__ and not is_environment_class(one)]

    def taken_in(self, cls: type) -> dict[str, type]:
        """The names that a model defines itself, each with the class that does."""
        return {name: heir for heir in reversed(self.heirs(cls)) for name in self.names if name in vars(heir)}


def added(*names: str, keyword: str | None = None) -> bool:
    """In the body of a base class: these names came after a release. In a model, the value is whether it has them."""
    return cast(bool, Addition(names, keyword))


def additions_of(cls: type) -> list[Addition]:
    """All that the bases of a class have gained."""
    return [addition for base in cls.__mro__ for addition in vars(base).get(_ADDITIONS, ())]


def withdrawn_from(cls: type) -> list[Addition]:
    """The additions that a model does not have."""
    return [addition for addition in additions_of(cls) if not getattr(cls, addition.flag)]


def is_own(cls: type, name: str) -> bool:
    """Whether a name of an addition means something else in this model."""
    return any(name in addition.taken_in(cls) for addition in withdrawn_from(cls))


def is_on_request(cls: type, parameter: str) -> bool:
    """Whether the parameter is all that is left of a withdrawn addition: it means nothing until it is given."""
    return any(parameter in one.names and parameter not in one.taken_in(cls) for one in withdrawn_from(cls))


def withdraw(cls: type) -> None:
    """Decide which additions a class has, and note the members of its bases that it does not inherit."""
    if _ADDITIONS not in vars(cls):
        for name in names_gained_by(cls):
            Addition((name,), None).__set_name__(cls, f"__has_{name}__")
    members: set[tuple[type, str]] = set()
    for addition in additions_of(cls):
        taken = addition.taken_in(cls)
        has_it = not taken or _is_asked(cls, addition, taken)
        if getattr(cls, addition.flag) != has_it:
            setattr(cls, addition.flag, has_it)
        if has_it:
            continue
        guard_uses(cls, addition.names)
        bases = [base for base in cls.__mro__ if base not in addition.heirs(cls)]
        members |= {(base, name) for base in bases for name in _gone(base, addition, taken)}
        for name, heir in taken.items():
            if cls.__mro__.index(heir) > cls.__mro__.index(addition.owner):  # a mix-in that is named after the base
                setattr(cls, name, vars(heir)[name])
    setattr(cls, WITHDRAWN, frozenset(members | set(_proofs_out_of_reach(cls))))


def _is_asked(cls: type, addition: Addition, taken: Mapping[str, type]) -> bool:
    """Whether a model that defines names of an addition was written with the addition in mind."""
    heirs = addition.heirs(cls)
    authors = list(filter(is_authors, heirs))  # the uses in a shipped model are guarded
    uses = [use for function in functions_of(authors) for use in uses_in(function) if use.name in addition.names]
    values = [value for heir in authors for value in vars(heir).values()]
    declared = {name for value in values if isinstance(value, Domain) for name in names_declared_with(value)}
    used = {use.name for use in uses if use.of_self} | (declared & set(addition.names))
    once = {name for name in addition.names if sum(name in vars(heir) for heir in heirs) < 2}
    if used - taken.keys() or any(use.of_base and use.name in once and _is_method(addition, use.name) for use in uses):
        return True
    if addition.keyword and any(getattr(getattr(value, MARK, None), addition.keyword, False) for value in values):
        return True
    return any(
        is_marked(heir, name) or (name not in used and _only_overrides(vars(heir)[name], addition, name))
        for name, heir in taken.items()
    )


def _is_method(addition: Addition, name: str) -> bool:
    return isinstance(getattr(addition.owner, name), FunctionType)


def _only_overrides(own: object, addition: Addition, name: str) -> bool:
    """Whether a definition that the model itself never uses makes sense only as an override."""
    original = getattr(addition.owner, name)
    if isinstance(original, Parameter):
        return isinstance(own, Parameter) and own.unlimited
    if not isinstance(original, FunctionType):
        return False
    if not isinstance(own, FunctionType) or what_it_is(own):
        return own is None
    is_variant = not is_environment_class(addition.owner) and _fits(own, original)
    return is_variant or returns_nothing(own)


def _gone(base: type, addition: Addition, taken: Mapping[str, type]) -> Iterator[str]:
    """What a class defines of a withdrawn addition, but for parameters and variables that do no harm."""
    changed = {name for name, heir in taken.items() if not _is_number(vars(heir)[name])}
    for name in addition.names:
        value = vars(base).get(name)
        is_harmless = isinstance(value, Parameter) or (
            isinstance(value, Domain)
            and not any(_is_parameter(addition, one) for one in names_declared_with(value) & changed)
        )
        if name in vars(base) and (name in taken or not is_harmless):
            yield name


def _is_number(value: object) -> bool:
    return type(value) is Parameter and type(value.default) is int


def _is_parameter(addition: Addition, name: str) -> bool:
    return isinstance(getattr(addition.owner, name), Parameter)


def _proofs_out_of_reach(cls: type) -> Iterator[tuple[type, str]]:
    """The lemmas and measures of shipped models whose names, or whose helpers' names, a model uses otherwise."""
    authors = [base for base in cls.__mro__ if is_authors(base)]
    shipped = [base for base in cls.__mro__[:-1] if not is_authors(base) and not is_environment_class(base)]
    if not authors or not shipped:
        return
    changed = {
        name
        for base in authors
        for name, own in vars(base).items()
        if isinstance(original := getattr(shipped[0], name, None), FunctionType) and not _fits(own, original)
    }
    for base in shipped if changed else ():
        for name, value in vars(base).items():
            is_for_proofs = isinstance(value, FunctionType) and (hasattr(value, LEMMA) or hasattr(value, MEASURE))
            if is_for_proofs and changed & names_reached(base, [name]):
                yield base, name


def _fits(own: object, original: FunctionType) -> bool:
    """Whether a definition may stand in for a method."""
    if not isinstance(own, FunctionType):
        return own is None
    return (
        own.__code__.co_argcount == original.__code__.co_argcount
        and what_it_is(own) in ("", what_it_is(original))
        and (not returns_nothing(own) or returns_nothing(original))
    )


def refuse_idle_parameters(model: Any, bounds: Sequence[str | None]) -> None:
    """Raise ``UsageError`` for a value given to a withdrawn addition. bounds: those of the model's own faults."""
    for addition in withdrawn_from(type(model)):
        taken = addition.taken_in(type(model))
        for name in addition.names:
            parameter = model.declared_parameters.get(name)
            if parameter is None or name in taken or name in bounds or model.parameters[name] == parameter.default:
                continue
            own, heir = next(iter(taken.items()))
            raise UsageError(
                f"{name}={parameter.show(model.parameters[name])} has no effect on {type(model).__name__}: it needs "
                f"{addition.owner.__name__}.{own}, and {heir.__name__} has a {own} of its own; rename that"
            )


def addition_warnings(cls: type) -> Iterator[ModelWarning]:
    """A warning for each name that is taken as the model's own, although it may be meant as an override."""
    for addition in withdrawn_from(cls):
        taken = addition.taken_in(cls)
        for name, heir in taken.items():
            theirs = f"{addition.owner.__name__}.{name}"
            if doubt := _doubt(cls, addition, name, taken):
                mark = (
                    f"write {name} = override(Param(...))"
                    if _is_parameter(addition, name)
                    else "mark it with @override"
                )
                yield ModelWarning(
                    KIND,
                    f"{name} is taken as the model's own, not as {theirs}: {doubt}",
                    f"rename it, or {mark} if it is to replace {theirs}",
                    place_of_member(heir, name),
                )


def _doubt(cls: type, addition: Addition, name: str, taken: Mapping[str, type]) -> str:
    """What a definition would do as an override, and does not do; empty if it cannot be meant as one."""
    own, original = vars(taken[name])[name], getattr(addition.owner, name)
    parameters = [one for one in addition.names if _is_parameter(addition, one)]
    if _is_number(own) and name in parameters and taken.keys() == {name}:
        heirs = addition.heirs(cls)
        read = {one for function in functions_of(heirs) for one in names_in(function.__code__)}
        declarations = [value for heir in heirs for value in vars(heir).values() if isinstance(value, Domain)]
        return "" if name in read | names_declared_with(declarations) else "nothing reads it"
    if not isinstance(own, FunctionType) or not isinstance(original, FunctionType):
        return ""
    if hasattr(original, MARK):
        is_same_kind = hasattr(own, MARK) and getattr(own, MARK).kind is getattr(original, MARK).kind
        is_bounded = (
            is_same_kind and getattr(own, MARK).kind.value == "fault" and parameters and parameters[0] not in taken
        )
        return f"{parameters[0]}=0 does not switch it off" if is_bounded else ""
    older = [one for one in functions_of([addition.owner]) if one.__name__ not in addition.names]
    is_called = any(name in names_in(one.__code__) for one in older)
    return "the environment does not call it" if is_called and not returns_nothing(own) and _fits(own, original) else ""
