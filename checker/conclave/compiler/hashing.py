"""Checks that set elements and dict keys are hashable in Python. Parts of the state are values, and always pass."""

from __future__ import annotations

from collections.abc import Sequence
from enum import Enum
from typing import Any

from conclave.compiler.evaluator import Evaluator
from conclave.compiler.special_methods import classes_of, own_method, unsupported
from conclave.compiler.symbolic_values import (
    NONE,
    Box,
    Cases,
    Display,
    MadeSet,
    Opaque,
    Stream,
    cases_of,
    describe,
    is_none,
    is_of,
    is_set_display,
)
from conclave.frontend.core import Node
from conclave.language.data_types import BUILT_IN, is_frozen, is_record_class, own_attributes

AS_KEY = "as a key of a dict"
_REMEDY = "write a tuple or a frozenset; a dataclass needs frozen=True"


def sought(evaluator: Evaluator, element: Any, node: Node) -> Any:
    """Return the key that ``in``, ``discard`` and ``remove`` look up: they treat a set as a frozenset."""
    content = evaluator.peek(element)
    return evaluator.rvalue(element, node) if is_of(content, MadeSet) or is_set_display(content) else element


def demand_hashable(evaluator: Evaluator, obj: Any, role: str, node: Node) -> Any:
    """Reject an object that Python cannot hash. ``role`` completes the message, for example "in a set"."""
    if type(obj) is Cases:
        return evaluator.each(obj, lambda case: demand_hashable(evaluator, case, role, node), node)
    is_object = type(obj) is Box
    content = evaluator.peek(obj) if is_object else obj
    if type(content) is Stream and content.is_view:  # Python hashes a range, but not the keys of a dict
        raise evaluator.refuse(f"{describe(content)} {role}", _REMEDY, node)
    if _is_unhashable(content, is_object):
        raise evaluator.fails(f"{describe(content)} {role}", _REMEDY, node)
    if evaluator.only_looks and _is_unhashable(content, is_object=True):  # the argument may have been a mutable object
        raise evaluator.refuse(f"{describe(content)} {role}", _REMEDY, node)
    for cls in classes_of(evaluator, content):
        _demand_hash_by_value(evaluator, cls, type(content) is Opaque, role, node)
    if type(content) is Display and content.kind != "set":
        for item in content.items:
            demand_hashable(evaluator, item, role, node)
    return NONE


def _demand_hash_by_value(evaluator: Evaluator, cls: Any, is_constant: bool, role: str, node: Node) -> None:
    """Accept a ``__hash__`` that is a function of the fields, and reject one that depends on identity."""
    if cls.__hash__ is None and (is_constant or issubclass(cls, Enum) or is_frozen(cls)):
        raise evaluator.fails(f"a {cls.__name__} {role}", _REMEDY if is_constant else "define __hash__", node)
    if is_constant and "__eq__" in own_attributes(cls):
        raise unsupported(evaluator, f"{cls.__name__}.__eq__", node)
    if is_record_class(cls) and not is_constant and "__hash__" in own_attributes(cls):
        names = getattr(getattr(cls.__hash__, "__code__", None), "co_names", ())
        inherits = "__hash__" in names and not issubclass(cls, tuple)
        if cls.__hash__ is object.__hash__ or inherits or "id" in names or "object" in names:
            raise unsupported(evaluator, f"{cls.__name__}.__hash__", node)


def demand_one_hash(evaluator: Evaluator, keys: Sequence[Any], node: Node) -> None:
    """Reject keys of different classes if one has a custom hash: they may be equal and still be distinct keys."""
    cases = [case for key in keys for case, _ in cases_of(evaluator.terms, key) if not is_none(case)]
    for key in cases:
        method = own_method(evaluator, key, ["__hash__"])
        if method is not None and any(issubclass(cls, BUILT_IN) for cls in classes_of(evaluator, key)):
            if len({classes_of(evaluator, case) for case in cases}) > 1:
                raise unsupported(evaluator, method, node)
            return


def _is_unhashable(content: Any, is_object: bool) -> bool:
    if type(content) is not Display:
        return is_object and is_of(content, MadeSet)
    if content.kind == "record":
        return is_object and content.cls is not None and content.cls.__hash__ is None
    return content.kind in ("list", "dict") or (is_object and content.kind == "set")
