"""What Python takes as an element of a set or a key of a dict. Parts of the state are values, and always fit."""

from __future__ import annotations

from typing import Any

from conclave.compiler.evaluator import Evaluator
from conclave.compiler.symbolic_values import (
    NONE,
    Box,
    Cases,
    Display,
    MadeSet,
    Stream,
    describe,
    is_of,
    is_set_display,
)
from conclave.frontend.core import Node

AS_KEY = "as a key of a dict"
_REMEDY = "write a tuple or a frozenset; a dataclass needs frozen=True"


def sought(run: Evaluator, element: Any, node: Node) -> Any:
    """What ``in``, ``discard`` and ``remove`` look for in a set: they take a set for a frozenset."""
    content = run.peek(element)
    return run.rvalue(element, node) if is_of(content, MadeSet) or is_set_display(content) else element


def demand_hashable(run: Evaluator, thing: Any, role: str, node: Node) -> Any:
    """Fail where Python raises ``TypeError: unhashable type``. role: such as "in a set"."""
    if type(thing) is Cases:
        return run.each(thing, lambda one: demand_hashable(run, one, role, node), node)
    is_object = type(thing) is Box
    content = run.peek(thing) if is_object else thing
    if type(content) is Stream and content.is_view:  # Python hashes a range, but not the keys of a dict
        raise run.refuse(f"{describe(content)} {role}", _REMEDY, node)
    if _is_unhashable(content, is_object):
        raise run.fails(f"{describe(content)} {role}", _REMEDY, node)
    if type(content) is Display and content.kind != "set":
        for item in content.items:
            demand_hashable(run, item, role, node)
    return NONE


def _is_unhashable(content: Any, is_object: bool) -> bool:
    if type(content) is not Display:
        return is_object and is_of(content, MadeSet)
    if content.kind == "record":
        return is_object and content.cls is not None and content.cls.__hash__ is None
    return content.kind in ("list", "dict") or (is_object and content.kind == "set")
