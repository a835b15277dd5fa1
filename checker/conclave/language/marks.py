"""What decorators note on the methods of a model, and what becomes of it where a subclass says something else."""

from __future__ import annotations

from collections.abc import Callable
from itertools import takewhile
from types import FunctionType
from typing import Any, TypeVar

from conclave.base.errors import ModelMistake
from conclave.language.loop_variables import bind_loop_variables
from conclave.language.source_places import mistake_here, position_of

F = TypeVar("F", bound=Callable[..., Any])

MARK = "__conclave_rule__"
INVARIANT = "__conclave_invariant__"
INITIAL = "__conclave_initial__"
LEMMA = "__conclave_lemma__"
MEASURE = "__conclave_measure__"
TEMPORAL = "__conclave_temporal__"
REACHABLE = "__conclave_reachable__"
STEP_PROPERTY = "__conclave_step_property__"
REFINES = "__conclave_refines__"

MARKED = "__conclave_marked__"
"""Where a class keeps the names of its methods, by what they are marked as."""
WITHDRAWN = "__conclave_withdrawn__"
"""Where a class keeps the members of its bases that it does not inherit; see ``additions``."""

_WORDS = {
    MARK: "a rule",
    INVARIANT: "an invariant",
    INITIAL: "an initial condition",
    TEMPORAL: "a temporal property",
    LEMMA: "a lemma",
    MEASURE: "a measure",
    REACHABLE: "a property of reachability",
    STEP_PROPERTY: "a property of steps",
    REFINES: "a refinement",
}
KINDS = tuple(_WORDS)


def put_mark(function: F, kind: str, mark: object) -> F:
    """Note on a function what it is; it can be one thing only."""
    if not callable(function) or not hasattr(function, "__code__"):
        raise mistake_here(f"{function!r} is not a method", "put the decorator on a method of the model")
    known = _marked(function)
    if known is not None:
        name = getattr(function, "__name__", "it")
        raise mistake_here(f"{name} is {_WORDS[known]} already", "write a method of its own, which may call this one")
    if kind != MARK:
        function = bind_loop_variables(function)
    setattr(function, kind, mark)
    return function


def mark_of(cls: type, name: str) -> tuple[str, Any] | None:
    """What a name in a class is marked as, and the mark; a method without one is what it overrides.

    Raises ``ModelMistake`` where something that is asked or taken in a base would silently be so no longer.
    """
    found = [base.__dict__[name] for base in cls.__mro__ if name in base.__dict__ and not is_withdrawn(cls, base, name)]
    for k, value in enumerate(found):
        _refuse_wrapped(value, name)
        kind = _marked(value)
        if kind is not None:
            return kind, getattr(value, kind)
        if not isinstance(value, FunctionType):
            if hidden := found[k + 1 :]:
                _refuse_hiding(found[:k], value, hidden, name)
            return None
    return None


def marked_names(cls: type, kind: str) -> tuple[str, ...]:
    """The methods of a model's class that are marked as one kind, in the order of their declaration."""
    names: tuple[str, ...] = getattr(cls, MARKED, {}).get(kind, ())
    return names


class MarkedNames:
    """The same as an attribute of a class; unlike one that is assigned, it leaves a model's own of that name alone."""

    def __init__(self, kind: str) -> None:
        self._kind = kind

    def __get__(self, model: object, cls: type) -> tuple[str, ...]:
        return marked_names(cls, self._kind)


def is_withdrawn(cls: type, base: type, name: str) -> bool:
    """Whether a model's class does not inherit what one of its bases has under a name."""
    return (base, name) in vars(cls).get(WITHDRAWN, ())


def what_it_is(value: object) -> str:
    """What a decorator has made of a function, such as "a rule"; empty if none has."""
    kind = _marked(value)
    return "" if kind is None else _WORDS[kind]


def _marked(value: object) -> str | None:
    notes = vars(value) if isinstance(value, FunctionType) else None
    return next((kind for kind in _WORDS if kind in notes), None) if notes else None


def _refuse_wrapped(value: object, name: str) -> None:
    """A marked method inside of a property, a static method or a class method would never be looked at."""
    if not isinstance(value, (property, staticmethod, classmethod)):
        return
    inside: Any = value.fget if isinstance(value, property) else value.__func__
    kind = _marked(inside)
    if kind is not None:
        raise ModelMistake(
            f"{name} is {_WORDS[kind]} and a {type(value).__name__} at once",
            f"take @{type(value).__name__} away",
            position_of(inside),
        )


def _refuse_hiding(methods: list[FunctionType], value: object, hidden: list[Any], name: str) -> None:
    """``name = None`` ends a rule or property; anything else that takes its name would do so unnoticed."""
    until_none = takewhile(lambda other: other is not None, hidden)
    ended = next((method for method in until_none if _marked(method) is not None), None)
    if ended is None or (value is None and not methods):
        return
    was = _WORDS[_marked(ended) or MARK]
    if value is None:
        problem = f"{name} was {was} until a class set it to None, and comes back without a decorator"
        raise ModelMistake(problem, "write the decorator again, or choose another name", position_of(methods[0]))
    raise ModelMistake(
        f"{name} is {was}, which something else of that name hides",
        f"choose another name, or write {name} = None in a class between to end it",
        position_of(ended),
    )
