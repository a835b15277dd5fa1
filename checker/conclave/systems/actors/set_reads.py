"""Finds the places at which code reads a set in its order, which for strings differs between processes.

``observe_sets`` puts a call of ``ordered``, ``ordered_for`` or ``popping`` around each. Actors and programs define
these three in their own ways.
"""

import ast
from copy import deepcopy
from typing import Any

from conclave.systems.actors.rewriting import HIDDEN

_READERS = {
    *("chain", "cycle", "deque", "dict", "dict.fromkeys", "deque.extend", "enumerate", "filter", "islice", "iter"),
    *("list", "list.extend", "map", "max", "min", "sorted", "str.join", "bytes.join", "tuple", "zip", "zip_longest"),
}
"""The functions in C that read their argument in its order. ``cycle`` is replaced by ``_Cycle``."""
_READER_MODULES = (None, "builtins", "collections", "itertools")
_READER_NAMES = frozenset(name.rpartition(".")[2] for name in _READERS)
_SELECTORS = ("max", "min", "sorted")
"""The order matters to them only among members with the same ``key``."""


def is_numeric(value: Any) -> bool:
    """Return whether the hash of a value is the same in all processes."""
    if issubclass(type(value), tuple | frozenset):
        return all(map(is_numeric, value))
    return issubclass(type(value), int | float)


def is_plain_set(value: Any) -> bool:
    """Return whether a value is a set with the order that Python gives it."""
    cls = type(value)
    return issubclass(cls, set | frozenset) and cls.__iter__ in (set.__iter__, frozenset.__iter__)


def is_reader(function: Any) -> bool:
    name = getattr(function, "__qualname__", "")
    return name == "_Cycle" or (name in _READERS and getattr(function, "__module__", None) in _READER_MODULES)


def hidden_call(helper: str, place: ast.AST, *arguments: ast.expr) -> ast.Call:
    return ast.copy_location(ast.Call(ast.Name(HIDDEN + helper, ast.Load()), list(arguments), []), place)


def observe_sets(node: ast.AST) -> None:
    match node:
        case ast.For():
            node.iter = _ordered(node.iter)
        case ast.ListComp() | ast.DictComp() | ast.GeneratorExp():
            for clause in node.generators:
                if not clause.is_async:
                    clause.iter = _ordered(clause.iter)
        case ast.Starred(_, ast.Load()) | ast.YieldFrom() | ast.Assign([ast.Tuple() | ast.List()]):
            node.value = _ordered(node.value)
        case ast.Call(ast.Attribute(owner, "pop") as method, [], []):
            method.value = hidden_call("popping", owner, owner)
        case ast.Call(ast.Name(name) | ast.Attribute(_, name)) if name in _READER_NAMES:
            has_key = any(keyword.arg == "key" for keyword in node.keywords)
            is_order_free = name in _SELECTORS and not (has_key and len(node.args) == 1)
            if _is_dotted(node.func) and not is_order_free:
                node.args = [_ordered_for(node.func, argument) for argument in node.args]


def _is_dotted(node: ast.expr) -> bool:
    """Return whether an expression may be evaluated twice."""
    if isinstance(node, ast.Attribute):
        return _is_dotted(node.value)
    return isinstance(node, ast.Name | ast.Constant)


def _is_no_set(value: ast.expr) -> bool:
    return isinstance(value, ast.Tuple | ast.List | ast.Constant | ast.GeneratorExp | ast.ListComp | ast.Starred)


def _ordered(value: ast.expr) -> ast.expr:
    return value if _is_no_set(value) else hidden_call("ordered", value, value)


def _ordered_for(function: ast.expr, value: ast.expr) -> ast.expr:
    return value if _is_no_set(value) else hidden_call("ordered_for", value, deepcopy(function), value)
