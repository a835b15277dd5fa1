"""``@dataclass`` for the modules that most checks import. It compiles each method when that is first used.

The standard decorator compiles up to six methods for each class, which is a fifth of the time of a small check, and
few of them ever run. It still collects the fields here, so ``field``, ``fields`` and ``replace`` work as usual.
``InitVar`` and ``field(hash=...)`` are not supported.
"""

import dataclasses
from collections.abc import Callable
from dataclasses import MISSING, FrozenInstanceError, fields
from functools import partial
from reprlib import recursive_repr
from typing import TYPE_CHECKING, Any

__all__ = ["dataclass"]


def _lazy_dataclass(
    cls: Any = None, /, *, frozen: bool = False, eq: bool = True, repr: bool = True, **rare: Any
) -> Any:
    if cls is None:
        return partial(_lazy_dataclass, frozen=frozen, eq=eq, repr=repr, **rare)
    if rare:
        return dataclasses.dataclass(frozen=frozen, eq=eq, repr=repr, **rare)(cls)

    cls.__doc__ = cls.__doc__ or cls.__name__  # the default, its signature, is slow to compute
    # The standard decorator compiles two methods to freeze a class. Below a frozen one, it insists on that.
    is_derived = dataclasses.is_dataclass(cls)
    dataclasses.dataclass(init=False, eq=False, repr=False, frozen=frozen and is_derived)(cls)
    for option, value in {"init": True, "frozen": frozen, "eq": eq, "repr": repr}.items():
        setattr(cls.__dataclass_params__, option, value)

    methods: dict[str, object] = {"__init__": _OnFirstUse(cls, _init)}
    if repr:
        methods["__repr__"] = _OnFirstUse(cls, _repr)
    if eq:
        methods["__eq__"] = _OnFirstUse(cls, _eq)
        methods["__hash__"] = _OnFirstUse(cls, _hash) if frozen else None
    if frozen:
        methods |= _guards(cls)

    for name, method in methods.items():
        if vars(cls).get(name) is None:
            setattr(cls, name, method)
    return cls


if TYPE_CHECKING:
    from dataclasses import dataclass
else:
    dataclass = _lazy_dataclass


class _OnFirstUse:
    """Stands in for a method, and replaces itself with it."""

    def __init__(self, cls: type, build: Callable[[Any], Any]) -> None:
        self._cls = cls
        self._build = build

    def __get__(self, instance: object, owner: type | None = None) -> Any:
        method = self._build(self._cls)
        method.__qualname__ = f"{self._cls.__qualname__}.{method.__name__}"
        setattr(self._cls, method.__name__, method)
        return method.__get__(instance, owner)


def _init(cls: Any) -> Any:
    is_frozen = cls.__dataclass_params__.frozen
    positional = ["self"]
    keywords: list[str] = []
    body = []
    for field in fields(cls):
        name = parameter = value = field.name
        if field.default_factory is not MISSING:
            default = f"_FIELDS[{name!r}].default_factory()"
            parameter = f"{name}=_MISSING"
            value = f"{default} if {name} is _MISSING else {name}" if field.init else default
        elif not field.init:
            continue
        elif field.default is not MISSING:
            parameter = f"{name}=_FIELDS[{name!r}].default"

        if field.init:
            (keywords if field.kw_only else positional).append(parameter)
        body.append(f"_SET(self, {name!r}, {value})" if is_frozen else f"self.{name} = {value}")

    if hasattr(cls, "__post_init__"):
        body.append("self.__post_init__()")
    parameters = [*positional, "*", *keywords] if keywords else positional
    return _compile(cls, "__init__", ", ".join(parameters), "; ".join(body) or "pass")


def _eq(cls: Any) -> Any:
    comparison = f"{_compared(cls, 'self')} == {_compared(cls, 'other')}"
    body = f"return {comparison} if other.__class__ is self.__class__ else NotImplemented"
    return _compile(cls, "__eq__", "self, other", body)


def _hash(cls: Any) -> Any:
    return _compile(cls, "__hash__", "self", f"return hash({_compared(cls, 'self')})")


def _compared(cls: Any, instance: str) -> str:
    return "(" + "".join(f"{instance}.{field.name}, " for field in fields(cls) if field.compare) + ")"


def _compile(cls: Any, name: str, parameters: str, body: str) -> Any:
    scope = {"__name__": cls.__module__, "_MISSING": MISSING, "_SET": object.__setattr__}
    scope["_FIELDS"] = cls.__dataclass_fields__
    exec(f"def {name}({parameters}): {body}", scope)
    return scope[name]


def _repr(cls: Any) -> Any:
    @recursive_repr()
    def __repr__(self: object) -> str:
        shown = [f"{field.name}={getattr(self, field.name)!r}" for field in fields(cls) if field.repr]
        return f"{type(self).__qualname__}({', '.join(shown)})"

    return __repr__


def _guards(cls: Any) -> dict[str, object]:
    """Return the methods that freeze a class. A plain subclass may still change attributes of its own."""

    def is_frozen(instance: object, name: str) -> bool:
        return type(instance) is cls or name in cls.__dataclass_fields__

    def assign(self: object, name: str, value: object) -> None:
        if is_frozen(self, name):
            raise FrozenInstanceError(f"cannot assign to field {name!r}")
        super(cls, self).__setattr__(name, value)

    def delete(self: object, name: str) -> None:
        if is_frozen(self, name):
            raise FrozenInstanceError(f"cannot delete field {name!r}")
        super(cls, self).__delattr__(name)

    return {"__setattr__": assign, "__delattr__": delete}
