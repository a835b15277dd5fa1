"""Backward compatibility for names that a base class gains after a release.

A base class lists the names of each addition: ``__has_hangs__ = added("hangs", "hung", "hang", ...)``. If a model uses
one of these names for its own purpose, the addition is *withdrawn* from the model: its rules are dropped, the model's
definition inherits nothing, and ``__has_hangs__`` is False, so that older methods of the base class avoid the names.
For shipped models, ``shipped_additions`` supplies the lists and the flags.

A model *opts in* to an addition if it uses one of the names without defining it, calls one through ``super()``, or
marks one with ``@override``. Its definitions are then ordinary overrides.

The lemmas and measures of a shipped model count as additions without being listed, since only proofs use them.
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
    """Names that a class gained together. A model can also opt in by passing ``keyword`` to ``@rule``."""

    names: tuple[str, ...]
    keyword: str | None
    owner: type = object
    flag: str = ""

    def __set_name__(self, owner: type, flag: str) -> None:
        self.owner, self.flag = owner, flag
        setattr(owner, flag, True)
        setattr(owner, _ADDITIONS, (*vars(owner).get(_ADDITIONS, ()), self))

    def heirs(self, cls: type) -> list[type]:
        """Return the bases of ``cls`` that may have used the names before the owner gained them."""
        return [base for base in cls.__mro__ if base not in self.owner.__mro__ and not is_environment_class(base)]

    def taken_in(self, cls: type) -> dict[str, type]:
        """Map each name that the model defines itself to the class that defines it."""
        return {name: sub for sub in reversed(self.heirs(cls)) for name in self.names if name in vars(sub)}


def added(*names: str, keyword: str | None = None) -> bool:
    """Declare that a base class gained ``names`` after a release. The value is whether a model inherits them."""
    return cast(bool, Addition(names, keyword))


def additions_of(cls: type) -> list[Addition]:
    return [addition for base in cls.__mro__ for addition in vars(base).get(_ADDITIONS, ())]


def withdrawn_from(cls: type) -> list[Addition]:
    return [addition for addition in additions_of(cls) if not getattr(cls, addition.flag)]


def is_own(cls: type, name: str) -> bool:
    """Return whether the model uses ``name``, which belongs to an addition, for its own purpose."""
    return any(name in addition.taken_in(cls) for addition in withdrawn_from(cls))


def is_on_request(cls: type, parameter: str) -> bool:
    """Return whether ``parameter`` remains from a withdrawn addition, and so is irrelevant unless it is given."""
    return any(parameter in a.names and parameter not in a.taken_in(cls) for a in withdrawn_from(cls))


def withdraw(cls: type) -> None:
    """Decide which additions ``cls`` keeps, and record the members that it must not inherit."""
    if _ADDITIONS not in vars(cls):
        for name in names_gained_by(cls):
            Addition((name,), None).__set_name__(cls, f"__has_{name}__")
    members: set[tuple[type, str]] = set()
    for addition in additions_of(cls):
        clashes = addition.taken_in(cls)
        is_kept = not clashes or _is_asked(cls, addition, clashes)
        if getattr(cls, addition.flag) != is_kept:
            setattr(cls, addition.flag, is_kept)
        if is_kept:
            continue
        guard_uses(cls, addition.names)
        bases = [base for base in cls.__mro__ if base not in addition.heirs(cls)]
        members |= {(base, name) for base in bases for name in _gone(base, addition, clashes)}
        for name, sub in clashes.items():
            if cls.__mro__.index(sub) > cls.__mro__.index(addition.owner):  # a mix-in listed after the base
                setattr(cls, name, vars(sub)[name])
    setattr(cls, WITHDRAWN, frozenset(members | set(_proofs_out_of_reach(cls))))


def _is_asked(cls: type, addition: Addition, clashes: Mapping[str, type]) -> bool:
    """Return whether a model that defines names of ``addition`` was written with the addition in mind."""
    subclasses = addition.heirs(cls)
    user_classes = list(filter(is_authors, subclasses))  # the uses in a shipped model are guarded
    uses = [use for function in functions_of(user_classes) for use in uses_in(function) if use.name in addition.names]
    values = [value for sub in user_classes for value in vars(sub).values()]
    declared = {name for value in values if isinstance(value, Domain) for name in names_declared_with(value)}
    used = {use.name for use in uses if use.of_self} | (declared & set(addition.names))
    once = {name for name in addition.names if sum(name in vars(sub) for sub in subclasses) < 2}
    if used - clashes.keys() or any(
        use.of_base and use.name in once and _is_method(addition, use.name) for use in uses
    ):
        return True
    if addition.keyword and any(getattr(getattr(value, MARK, None), addition.keyword, False) for value in values):
        return True
    return any(
        is_marked(sub, name) or (name not in used and _only_overrides(vars(sub)[name], addition, name))
        for name, sub in clashes.items()
    )


def _is_method(addition: Addition, name: str) -> bool:
    return isinstance(getattr(addition.owner, name), FunctionType)


def _only_overrides(member: object, addition: Addition, name: str) -> bool:
    """Return whether a definition that the model itself never uses makes sense only as an override."""
    original = getattr(addition.owner, name)
    if isinstance(original, Parameter):
        return isinstance(member, Parameter) and member.unlimited
    if not isinstance(original, FunctionType):
        return False
    if not isinstance(member, FunctionType) or what_it_is(member):
        return member is None
    is_variant = not is_environment_class(addition.owner) and _fits(member, original)
    return is_variant or returns_nothing(member)


def _gone(base: type, addition: Addition, clashes: Mapping[str, type]) -> Iterator[str]:
    """Yield the names of a withdrawn addition that ``base`` defines, except harmless parameters and variables."""
    changed = {name for name, sub in clashes.items() if not _is_number(vars(sub)[name])}
    for name in addition.names:
        value = vars(base).get(name)
        is_harmless = isinstance(value, Parameter) or (
            isinstance(value, Domain)
            and not any(_is_parameter(addition, used) for used in names_declared_with(value) & changed)
        )
        if name in vars(base) and (name in clashes or not is_harmless):
            yield name


def _is_number(value: object) -> bool:
    return type(value) is Parameter and type(value.default) is int


def _is_parameter(addition: Addition, name: str) -> bool:
    return isinstance(getattr(addition.owner, name), Parameter)


def _proofs_out_of_reach(cls: type) -> Iterator[tuple[type, str]]:
    """Yield the lemmas and measures of shipped models that depend on a name that ``cls`` redefines incompatibly."""
    user_classes = [base for base in cls.__mro__ if is_authors(base)]
    shipped = [base for base in cls.__mro__[:-1] if not is_authors(base) and not is_environment_class(base)]
    if not user_classes or not shipped:
        return
    changed = {
        name
        for base in user_classes
        for name, member in vars(base).items()
        if isinstance(original := getattr(shipped[0], name, None), FunctionType) and not _fits(member, original)
    }
    for base in shipped if changed else ():
        for name, value in vars(base).items():
            is_for_proofs = isinstance(value, FunctionType) and (hasattr(value, LEMMA) or hasattr(value, MEASURE))
            if is_for_proofs and changed & names_reached(base, [name]):
                yield base, name


def _fits(member: object, original: FunctionType) -> bool:
    if not isinstance(member, FunctionType):
        return member is None
    return (
        member.__code__.co_argcount == original.__code__.co_argcount
        and what_it_is(member) in ("", what_it_is(original))
        and (not returns_nothing(member) or returns_nothing(original))
    )


def refuse_idle_parameters(model: Any, bounds: Sequence[str | None]) -> None:
    """Raise ``UsageError`` if a withdrawn addition's parameter is set, unless it is among the fault ``bounds``."""
    for addition in withdrawn_from(type(model)):
        clashes = addition.taken_in(type(model))
        for name in addition.names:
            parameter = model.declared_parameters.get(name)
            if parameter is None or name in clashes or name in bounds or model.parameters[name] == parameter.default:
                continue
            clash, sub = next(iter(clashes.items()))
            raise UsageError(
                f"{name}={parameter.show(model.parameters[name])} has no effect on {type(model).__name__}: it needs "
                f"{addition.owner.__name__}.{clash}, and {sub.__name__} has a {clash} of its own; rename that"
            )


def addition_warnings(cls: type) -> Iterator[ModelWarning]:
    """Warn about each name that is treated as the model's own although it may be meant as an override."""
    for addition in withdrawn_from(cls):
        clashes = addition.taken_in(cls)
        for name, sub in clashes.items():
            inherited = f"{addition.owner.__name__}.{name}"
            if reason := _doubt(cls, addition, name, clashes):
                mark = (
                    f"write {name} = override(Param(...))"
                    if _is_parameter(addition, name)
                    else "mark it with @override"
                )
                yield ModelWarning(
                    KIND,
                    f"{name} is taken as the model's own, not as {inherited}: {reason}",
                    f"rename it, or {mark} if it is to replace {inherited}",
                    place_of_member(sub, name),
                )


def _doubt(cls: type, addition: Addition, name: str, clashes: Mapping[str, type]) -> str:
    """Describe the effect that a definition lacks by not being an override; empty if it cannot be meant as one."""
    member, original = vars(clashes[name])[name], getattr(addition.owner, name)
    parameters = [member for member in addition.names if _is_parameter(addition, member)]
    if _is_number(member) and name in parameters and clashes.keys() == {name}:
        subclasses = addition.heirs(cls)
        read = {used for function in functions_of(subclasses) for used in names_in(function.__code__)}
        declarations = [value for sub in subclasses for value in vars(sub).values() if isinstance(value, Domain)]
        return "" if name in read | names_declared_with(declarations) else "nothing reads it"
    if not isinstance(member, FunctionType) or not isinstance(original, FunctionType):
        return ""
    if hasattr(original, MARK):
        is_same_kind = hasattr(member, MARK) and getattr(member, MARK).kind is getattr(original, MARK).kind
        is_bounded = (
            is_same_kind and getattr(member, MARK).kind.value == "fault" and parameters and parameters[0] not in clashes
        )
        return f"{parameters[0]}=0 does not switch it off" if is_bounded else ""
    older_methods = [method for method in functions_of([addition.owner]) if method.__name__ not in addition.names]
    is_called = any(name in names_in(method.__code__) for method in older_methods)
    return (
        "the environment does not call it"
        if is_called and not returns_nothing(member) and _fits(member, original)
        else ""
    )
