"""``@reachable``: reachability goals, which engines search for as violations of the negated goal."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, TypeVar

from conclave.language.marks import REACHABLE, marked_names, put_mark
from conclave.language.model import Model
from conclave.language.properties import Property, Scope

F = TypeVar("F", bound=Callable[..., Any])

NEGATION = "__conclave_negation__"
"""Attribute in which a generated goal stores its negation, since compiled code cannot call the checker's functions."""


def reachable(function: F) -> F:
    """A property that holds if some run reaches a state in which the method returns True; a shortest one is shown."""
    return put_mark(function, REACHABLE, True)


def witnesses_of(model: Model) -> list[Property]:
    """Return, for each ``@reachable`` method, the invariant whose counterexample is a witness."""
    goals = {name.replace("_", " "): getattr(type(model), name) for name in marked_names(type(model), REACHABLE)}
    return [Property(name, Scope.ALWAYS, _negate(goal), is_witness=True) for name, goal in goals.items()]


def _negate(goal: Callable[[Any], bool]) -> Callable[[Any], bool]:
    if NEGATION in vars(goal):
        return vars(goal)[NEGATION]  # type: ignore[no-any-return]

    def is_elsewhere(model: Any) -> bool:
        return not goal(model)

    is_elsewhere.__doc__ = goal.__doc__
    return is_elsewhere
