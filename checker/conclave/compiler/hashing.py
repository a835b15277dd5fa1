"""Checks that set elements and dict keys are hashable in Python. Parts of the state are values, and always pass."""

from collections.abc import Sequence
from enum import Enum
from typing import Any

from conclave.compiler.evaluator import Evaluator
from conclave.compiler.special_methods import classes_of, custom_method, unsupported
from conclave.compiler.symbolic_values import (
    NONE,
    Aggregate,
    Box,
    Cases,
    LocalSetType,
    Opaque,
    Stream,
    cases_of,
    describe,
    has_type,
    is_none,
    is_set_literal,
)
from conclave.frontend.core import Node
from conclave.language.data_types import BUILTIN_CLASSES, is_frozen, is_record_class, user_attributes

AS_KEY = "as a key of a dict"
_REMEDY = "write a tuple or a frozenset; a dataclass needs frozen=True"


def lookup_key(evaluator: Evaluator, element: Any, node: Node) -> Any:
    """Return the key that ``in``, ``discard`` and ``remove`` look up: they treat a set as a frozenset."""
    content = evaluator.peek(element)
    return evaluator.rvalue(element, node) if has_type(content, LocalSetType) or is_set_literal(content) else element


def require_hashable(evaluator: Evaluator, obj: Any, role: str, node: Node) -> Any:
    """Reject an object that Python cannot hash. ``role`` completes the message, for example "in a set"."""
    if type(obj) is Cases:
        return evaluator.map_cases(obj, lambda case: require_hashable(evaluator, case, role, node), node)
    is_object = type(obj) is Box
    content = evaluator.peek(obj) if is_object else obj
    if type(content) is Stream and content.is_view:  # Python hashes a range, but not the keys of a dict
        raise evaluator.refuse(f"{describe(content)} {role}", _REMEDY, node)
    if _is_unhashable(content, is_object):
        raise evaluator.would_raise(f"{describe(content)} {role}", _REMEDY, node)
    if evaluator.in_pure_call and _is_unhashable(content, is_object=True):  # the argument may have been mutable
        raise evaluator.refuse(f"{describe(content)} {role}", _REMEDY, node)
    for cls in classes_of(evaluator, content):
        _require_hash_by_value(evaluator, cls, type(content) is Opaque, role, node)
    if type(content) is Aggregate and content.kind != "set":
        for item in content.items:
            require_hashable(evaluator, item, role, node)
    return NONE


def _require_hash_by_value(evaluator: Evaluator, cls: Any, is_constant: bool, role: str, node: Node) -> None:
    """Accept a ``__hash__`` that is a function of the fields, and reject one that depends on identity."""
    if cls.__hash__ is None and (is_constant or issubclass(cls, Enum) or is_frozen(cls)):
        raise evaluator.would_raise(f"a {cls.__name__} {role}", _REMEDY if is_constant else "define __hash__", node)
    if is_constant and "__eq__" in user_attributes(cls):
        raise unsupported(evaluator, f"{cls.__name__}.__eq__", node)
    if is_record_class(cls) and not is_constant and "__hash__" in user_attributes(cls):
        names = getattr(getattr(cls.__hash__, "__code__", None), "co_names", ())
        inherits = "__hash__" in names and not issubclass(cls, tuple)
        if cls.__hash__ is object.__hash__ or inherits or "id" in names or "object" in names:
            raise unsupported(evaluator, f"{cls.__name__}.__hash__", node)


def require_consistent_hash(evaluator: Evaluator, keys: Sequence[Any], node: Node) -> None:
    """Reject keys of different classes if one has a custom hash: they may be equal and still be distinct keys."""
    cases = [case for key in keys for case, _ in cases_of(evaluator.terms, key) if not is_none(case)]
    for key in cases:
        method = custom_method(evaluator, key, ["__hash__"])
        if method is not None and any(issubclass(cls, BUILTIN_CLASSES) for cls in classes_of(evaluator, key)):
            if len({classes_of(evaluator, case) for case in cases}) > 1:
                raise unsupported(evaluator, method, node)
            return


def _is_unhashable(content: Any, is_object: bool) -> bool:
    if type(content) is not Aggregate:
        return is_object and has_type(content, LocalSetType)
    if content.kind == "record":
        return is_object and content.cls is not None and content.cls.__hash__ is None
    return content.kind in ("list", "deque", "dict") or (is_object and content.kind == "set")
