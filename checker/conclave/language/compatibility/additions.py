"""Backward compatibility for names that a base class gains after a release.

A base class has a flag for each addition, such as ``__has_hangs__``, and ``flags`` lists its names. If a model uses
one of these names for its own purpose, the addition is *withdrawn* from the model: its rules are dropped, the model's
definition inherits nothing, and ``__has_hangs__`` is False, so that older methods of the base class avoid the names.
For shipped models, ``shipped_additions`` supplies the lists and the flags.

A model *opts in* to an addition if it uses one of the names without defining it, calls one through ``super()``, or
marks one with ``@override``. So does one that only gives a fault another default. Its definitions are then ordinary
overrides.

The lemmas and measures of a shipped model count as additions without being listed, since only proofs use them.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from types import FunctionType
from typing import Any, cast

from conclave.base.errors import IdleParameter, RejectedSetting, UsageError
from conclave.language.classes.bytecode import (
    declaration_dependencies,
    functions_of,
    is_environment_class,
    is_user_class,
    returns_nothing,
    uses_in,
)
from conclave.language.classes.marks import END_LEMMA, LEMMA, MEASURE, RULE_MARK, WITHDRAWN, describe_mark
from conclave.language.classes.overriding import OVERRIDE_WARNING, is_explicit_override, member_position
from conclave.language.classes.parameter_reads import own_parameters
from conclave.language.classes.referenced_names import is_users, names_in, reachable, reachable_names
from conclave.language.compatibility.shipped_additions import GAINED_CHECKS, guard_uses, names_gained_by
from conclave.language.data.domains import Domain
from conclave.language.diagnostics.warnings import ModelWarning, warn
from conclave.language.params import Parameter

READ_ELSEWHERE = "__conclave_read_elsewhere__"
"""Attribute of a generated model: the names in the code that it stands for."""
_ADDITIONS = "__conclave_additions__"
_PROOF_MARKS = (LEMMA, END_LEMMA, MEASURE)


@dataclass(eq=False)
class Addition:
    """Names that a class gained together. A model can also opt in by passing ``keyword`` to ``@rule``.

    is_observer: whether the names are methods for models to override, which only the properties call.
    is_overridable: False if no subclass of the owner is written by hand, so that no clash is meant as an override.
    """

    names: tuple[str, ...]
    keyword: str | None
    is_observer: bool = False
    is_overridable: bool = True
    owner: type = object
    flag: str = ""

    def __set_name__(self, owner: type, flag: str) -> None:
        self.owner = owner
        self.flag = flag
        setattr(owner, flag, True)
        setattr(owner, _ADDITIONS, (*vars(owner).get(_ADDITIONS, ()), self))

    @property
    def is_plain_fault(self) -> bool:
        return is_environment_class(self.owner) and not self.keyword

    def user_classes(self, cls: type) -> list[type]:
        """Return the bases of ``cls`` that may have used the names before the owner gained them."""
        return [base for base in cls.__mro__ if base not in self.owner.__mro__ and not is_environment_class(base)]

    def clashes_in(self, cls: type) -> dict[str, type]:
        """Map each name that the model defines itself to the class that defines it."""
        return {name: sub for sub in reversed(self.user_classes(cls)) for name in self.names if name in vars(sub)}


def added(*names: str, keyword: str | None = None, is_observer: bool = False, is_overridable: bool = True) -> bool:
    """Declare that a base class gained ``names`` after a release. The value is whether a model inherits them."""
    return cast(bool, Addition(names, keyword, is_observer, is_overridable))


def additions_of(cls: type) -> list[Addition]:
    return [addition for base in cls.__mro__ for addition in vars(base).get(_ADDITIONS, ())]


def withdrawn_additions(cls: type) -> list[Addition]:
    return [addition for addition in additions_of(cls) if not getattr(cls, addition.flag)]


def is_shadowed(cls: type, name: str) -> bool:
    """Return whether the model uses ``name``, which belongs to an addition, for its own purpose."""
    return any(name in addition.clashes_in(cls) for addition in withdrawn_additions(cls))


def is_leftover_parameter(cls: type, parameter: str) -> bool:
    """Return whether ``parameter`` remains from a withdrawn addition, and so is irrelevant unless it is given."""
    return any(parameter in a.names and parameter not in a.clashes_in(cls) for a in withdrawn_additions(cls))


def resolve_additions(cls: type) -> None:
    """Decide which additions ``cls`` keeps, and record the members that it must not inherit."""
    if _ADDITIONS not in vars(cls):
        for name in names_gained_by(cls):
            Addition((name,), None).__set_name__(cls, f"__has_{name}__")

    members: set[tuple[type, str]] = set()
    for addition in additions_of(cls):
        clashes = addition.clashes_in(cls)
        is_kept = not clashes or _opts_in(cls, addition, clashes)
        if getattr(cls, addition.flag) != is_kept:
            setattr(cls, addition.flag, is_kept)
        if not is_kept:
            members |= _withdraw(cls, addition, clashes)

    setattr(cls, WITHDRAWN, frozenset(members | set(_unusable_members(cls))))


def _withdraw(cls: type, addition: Addition, clashes: Mapping[str, type]) -> set[tuple[type, str]]:
    """Give the model's own definitions precedence over an addition. Return the members that it must not inherit."""
    guard_uses(cls, addition.names)
    bases = [base for base in cls.__mro__ if base not in addition.user_classes(cls)]
    members = {(base, name) for base in bases for name in _dropped_names(base, addition, clashes)}

    # If a mix-in is listed after the base, Python would find the base's new member first.
    for name, sub in clashes.items():
        if cls.__mro__.index(sub) > cls.__mro__.index(addition.owner):
            setattr(cls, name, vars(sub)[name])
    return members


def _opts_in(cls: type, addition: Addition, clashes: Mapping[str, type]) -> bool:
    """Return whether a model that defines names of ``addition`` was written with the addition in mind."""
    subclasses = addition.user_classes(cls)
    user_classes = list(filter(is_user_class, subclasses))  # the uses in a shipped model are guarded
    uses = [use for function in functions_of(user_classes) for use in uses_in(function) if use.name in addition.names]
    values = [value for sub in user_classes for value in vars(sub).values()]
    declared = {name for value in values if isinstance(value, Domain) for name in declaration_dependencies(value)}
    used = {use.name for use in uses if use.on_self} | (declared & set(addition.names))

    # If two of the model's classes define a name, super() may lead from one to the other, and proves nothing.
    once = {name for name in addition.names if sum(name in vars(sub) for sub in subclasses) < 2}
    calls_inherited = any(use.on_base and use.name in once and _is_method(addition, use.name) for use in uses)
    if used - clashes.keys() or calls_inherited:
        return True
    if addition.is_plain_fault and _only_sets_default(cls, addition, clashes):
        return True

    if addition.keyword and any(getattr(getattr(value, RULE_MARK, None), addition.keyword, False) for value in values):
        return True
    return any(
        is_explicit_override(sub, name) or (name not in used and _must_be_override(vars(sub)[name], addition, name))
        for name, sub in clashes.items()
    )


def defaults_of_additions(cls: type) -> set[str]:
    """Return the parameters by which a model opts in to a fault, since no read of them is known."""
    names = set[str]()
    for addition in additions_of(cls):
        clashes = addition.clashes_in(cls)
        if clashes and addition.is_plain_fault and _only_sets_default(cls, addition, clashes):
            names.update(name for name, sub in clashes.items() if not is_explicit_override(sub, name))
    return names


def _only_sets_default(cls: type, addition: Addition, clashes: Mapping[str, type]) -> bool:
    """A parameter such as ``party_cuts = Param(1)`` that nothing reads has no purpose but to turn on the fault."""
    (name, sub), *others = clashes.items()
    member = vars(sub)[name]
    original = getattr(addition.owner, name)
    if others or not isinstance(member, Parameter) or not isinstance(original, Parameter):
        return False
    if type(member.default) is not type(original.default) or not addition.is_overridable:
        return False

    subclasses = addition.user_classes(cls)
    members = [item for base in subclasses for item in vars(base).items()]
    is_budget = any(f"{rule}s" == name for rule, _ in members)
    read = names_in_classes(subclasses) | getattr(cls, READ_ELSEWHERE, set()) | own_parameters(cls)
    read |= declaration_dependencies([value for _, value in members if isinstance(value, Domain)])
    return not is_budget and name not in read


def names_in_classes(classes: Iterable[type]) -> set[str]:
    """Return the names in all methods, and in the helpers and helper classes that they may use."""
    found = set[str]()
    for cls in classes:
        methods = [*functions_of([cls])]
        _, functions = reachable(object, methods)  # without the inherited methods, which read the fault
        named = (function.__globals__.get(name) for function in functions for name in names_in(function.__code__))
        helpers = [base for value in named if isinstance(value, type) for base in value.__mro__ if is_users(base)]
        foreign = set(functions_of(helpers)) - set(methods)
        names, functions = reachable(object, [*methods, *foreign])
        for function in functions:
            own = _own_attributes(function) if function in foreign else set()
            found |= set(names_in(function.__code__)) - own
        if names & {"getattr", "parameters"}:
            found |= {text for function in functions for text in function.__code__.co_consts if isinstance(text, str)}
    return found


def _own_attributes(method: FunctionType) -> set[str]:
    """Return the names that a method uses only on its own object."""
    if method.__code__.co_varnames[:1] != ("self",):  # a static method may get the model first
        return set()
    uses = uses_in(method)
    return {use.name for use in uses} - {use.name for use in uses if not use.on_self}


def _is_method(addition: Addition, name: str) -> bool:
    return isinstance(getattr(addition.owner, name), FunctionType)


def _must_be_override(member: object, addition: Addition, name: str) -> bool:
    """Return whether a definition that the model itself never uses makes sense only as an override."""
    original = getattr(addition.owner, name)
    if isinstance(original, Parameter):
        return isinstance(member, Parameter) and member.unlimited
    if not isinstance(original, FunctionType):
        return False
    if not isinstance(member, FunctionType) or describe_mark(member):
        return member is None

    if addition.is_observer:
        return _can_override(member, original)

    is_variant = not is_environment_class(addition.owner) and _can_override(member, original)
    return is_variant or returns_nothing(member)


def _dropped_names(base: type, addition: Addition, clashes: Mapping[str, type]) -> Iterator[str]:
    """Yield the names of a withdrawn addition that ``base`` defines, except harmless parameters and variables."""
    changed = {name for name, sub in clashes.items() if not _is_int_parameter(vars(sub)[name])}
    for name in addition.names:
        value = vars(base).get(name)
        is_harmless = isinstance(value, Parameter) or (
            isinstance(value, Domain)
            and not any(_is_parameter(addition, used) for used in declaration_dependencies(value) & changed)
        )
        if name in vars(base) and (name in clashes or not is_harmless):
            yield name


def _is_int_parameter(value: object) -> bool:
    return type(value) is Parameter and type(value.default) is int


def _is_parameter(addition: Addition, name: str) -> bool:
    return isinstance(getattr(addition.owner, name), Parameter)


def _unusable_members(cls: type) -> Iterator[tuple[type, str]]:
    """Yield the lemmas, measures and gained rules of shipped models that use what ``cls`` redefines incompatibly."""
    user_classes = [base for base in cls.__mro__ if is_user_class(base)]
    shipped = [base for base in cls.__mro__[:-1] if not is_user_class(base) and not is_environment_class(base)]
    if not user_classes or not shipped:
        return

    changed = set()
    removed = {name for base in user_classes for name, member in vars(base).items() if member is None}
    for base in user_classes:
        for name, member in vars(base).items():
            original = getattr(shipped[0], name, None)
            if isinstance(original, FunctionType) and not _can_override(member, original):
                changed.add(name)
    if not changed and not removed:
        return

    for base in shipped:
        for name, value in vars(base).items():
            is_for_proofs = isinstance(value, FunctionType) and not vars(value).keys().isdisjoint(_PROOF_MARKS)
            is_gained_rule = hasattr(value, RULE_MARK) and name in names_gained_by(base)
            unusable = changed | removed if is_gained_rule else changed
            if (is_for_proofs or is_gained_rule) and unusable & reachable_names(base, [name]):
                yield base, name


def _can_override(member: object, original: FunctionType) -> bool:
    if not isinstance(member, FunctionType):
        return member is None
    return (
        member.__code__.co_argcount == original.__code__.co_argcount
        and describe_mark(member) in ("", describe_mark(original))
        and (not returns_nothing(member) or returns_nothing(original))
    )


def apply_own_checks(model: Any) -> None:
    """Call ``check_parameters``. If a shipped model has gained it, a user's subclass only gets a warning."""
    try:
        model.check_parameters()
    except UsageError as refusal:
        if type(model).check_parameters.__module__ not in GAINED_CHECKS:
            raise
        if not is_user_class(type(model)):
            raise RejectedSetting(str(refusal)) from None
        warn(model, ModelWarning("rejected setting", str(refusal), f"{type(model).__name__} is checked nonetheless"))


def reject_unused_parameters(model: Any, bounds: Sequence[str | None]) -> None:
    """Raise ``UsageError`` if a withdrawn addition's parameter is set, unless it is among the fault ``bounds``."""
    for addition in withdrawn_additions(type(model)):
        clashes = addition.clashes_in(type(model))
        for name in addition.names:
            parameter = model.declared_parameters.get(name)
            if parameter is None or name in clashes or name in bounds or model.parameters[name] == parameter.default:
                continue

            clash, sub = next(iter(clashes.items()))
            raise IdleParameter(
                f"{name}={parameter.show(model.parameters[name])} has no effect on {type(model).__name__}: it needs "
                f"{addition.owner.__name__}.{clash}, and {sub.__name__} has a {clash} of its own; rename that"
            )


def addition_warnings(cls: type) -> Iterator[ModelWarning]:
    """Warn about each name that is treated as the model's own although it may be meant as an override."""
    for addition in (one for one in withdrawn_additions(cls) if one.is_overridable):
        clashes = addition.clashes_in(cls)
        for name, sub in clashes.items():
            inherited = f"{addition.owner.__name__}.{name}"
            if reason := _lost_effect(cls, addition, name, clashes):
                is_parameter = _is_parameter(addition, name)
                mark = f"write {name} = override(Param(...))" if is_parameter else "mark it with @override"
                problem = f"{name} is taken as the model's own, not as {inherited}: {reason}"
                remedy = f"rename it, or {mark} if it is to replace {inherited}"
                yield ModelWarning(OVERRIDE_WARNING, problem, remedy, member_position(sub, name))


def _lost_effect(cls: type, addition: Addition, name: str, clashes: Mapping[str, type]) -> str:
    """Describe the effect that a definition lacks by not being an override; empty if it cannot be meant as one."""
    member = vars(clashes[name])[name]
    original = getattr(addition.owner, name)
    parameters = [member for member in addition.names if _is_parameter(addition, member)]

    if _only_sets_default(cls, addition, clashes):
        return "nothing reads it"
    if not isinstance(member, FunctionType) or not isinstance(original, FunctionType):
        return ""
    if hasattr(original, RULE_MARK):
        marks = (getattr(method, RULE_MARK, None) for method in (member, original))
        is_fault = all(mark is not None and mark.kind.value == "fault" for mark in marks)
        is_bounded = is_fault and parameters and parameters[0] not in clashes
        return f"{parameters[0]}=0 does not switch it off" if is_bounded else ""

    older_methods = [method for method in functions_of([addition.owner]) if method.__name__ not in addition.names]
    is_called = any(name in names_in(method.__code__) for method in older_methods)
    is_bypassed = is_called and not returns_nothing(member) and _can_override(member, original)
    return "the environment does not call it" if is_bypassed else ""
