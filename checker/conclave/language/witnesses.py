"""``@reachable``: a property that holds if some run gets to a state. Engines search for it as for a violation."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, TypeVar

from conclave.language.marks import REACHABLE, marked_names, put_mark
from conclave.language.model import Model
from conclave.language.properties import Property, Scope

F = TypeVar("F", bound=Callable[..., Any])

NEGATION = "__conclave_negation__"
"""Where a goal that Conclave has made keeps its negation: models cannot call the tool's functions."""


def reachable(function: F) -> F:
    """A property that holds if some run reaches a state in which the method returns True; a shortest one is shown."""
    return put_mark(function, REACHABLE, True)


def witnesses_of(model: Model) -> list[Property]:
    """For each method marked ``@reachable``, the invariant that its witness violates."""
    kind = type(model)
    return [
        Property(name.replace("_", " "), Scope.ALWAYS, _never(getattr(kind, name)), is_witness=True)
        for name in marked_names(kind, REACHABLE)
    ]


def _never(goal: Callable[[Any], bool]) -> Callable[[Any], bool]:
    if NEGATION in vars(goal):
        return vars(goal)[NEGATION]  # type: ignore[no-any-return]

    def is_elsewhere(model: Any) -> bool:
        return not goal(model)

    is_elsewhere.__doc__ = goal.__doc__
    return is_elsewhere
