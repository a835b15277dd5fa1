"""Computes the constants of an actor's module again, since one such as ``list(NAMES)`` has read a set at the import.

The import itself must not be repeated, for it may have effects. So its statements run among copies of plain data, and
functions that only compute. A statement that needs anything else fails, and what it may have changed is left out.
"""

import ast
import builtins
import linecache
import os
from collections import deque
from collections.abc import Iterator
from copy import deepcopy
from enum import Enum, EnumType
from functools import lru_cache
from types import CodeType, ModuleType, SimpleNamespace
from typing import Any, NamedTuple

from conclave.base.syntax import walk_code
from conclave.systems.actors.set_reads import SET_HELPERS, compile_observed

_PURE_BUILTINS = """
abs all any bool bytes chr dict divmod enumerate filter float format frozendict frozenset int isinstance iter len list
map max min next ord range repr reversed round set sorted str sum tuple zip
"""
_BUILTINS: dict[str, Any] = {
    **{name: value for name, value in vars(builtins).items() if name in _PURE_BUILTINS.split()},
    **SET_HELPERS,
    "print": lambda *values, **options: None,
}
_PURE_MODULES = ("collections", "functools", "heapq", "itertools", "json", "math", "operator", "string")
_COLLECTIONS = (deque, dict, frozenset, list, set, tuple)
_REPEATED = (ast.AnnAssign, ast.Assign, ast.AugAssign, ast.Expr, ast.For, ast.FunctionDef, ast.If)


class Constant(NamedTuple):
    """A global of a module, or an attribute of one of its classes."""

    cls: str | None
    name: str


class _Statement(NamedTuple):
    cls: str | None
    code: CodeType
    written: frozenset[str]
    read: frozenset[str]


def recompute(namespace: dict[str, Any]) -> dict[Constant, Any]:
    """Return the data that the statements of a module compute now."""
    file = namespace.get("__file__") or ""
    module = {name: _copy(value) for name, value in namespace.items() if name[:2] != "__" and _is_safe(value)}
    module |= {name: _environment() for name, value in namespace.items() if value is os}
    module["__builtins__"] = _BUILTINS
    scopes: dict[str | None, dict[str, Any]] = {None: module}
    for cls, code, written, read in _statements(file, "".join(linecache.getlines(file, namespace))):
        scope = scopes.setdefault(cls, {})
        try:
            exec(code, module, scope)
        except Exception:
            for name in written | {name for name in read if isinstance(scope.get(name), list | dict)}:
                scope.pop(name, None)

    found = ((Constant(cls, name), value) for cls, scope in scopes.items() for name, value in scope.items())
    return {constant: value for constant, value in found if _is_data(value)}


def _environment() -> SimpleNamespace:
    """Return what stands for ``os``: a copy of the environment, from which the names of peers often come."""
    environ = dict(os.environ)
    return SimpleNamespace(environ=environ, getenv=environ.get)


def _is_data(value: Any, depth: int = 8) -> bool:
    cls = type(value)
    if issubclass(cls, _COLLECTIONS) or cls.__name__ == "frozendict":
        parts = value.items() if hasattr(cls, "items") else value
        return depth > 0 and all(_is_data(part, depth - 1) for part in parts)
    return issubclass(cls, str | bytes | int | float | Enum) or value is None


def _is_safe(value: Any) -> bool:
    if type(value) is ModuleType:
        return value.__name__ in _PURE_MODULES
    if isinstance(value, type | type(len) | type(_is_safe)):
        return isinstance(value, EnumType) or str(value.__module__).lstrip("_") in _PURE_MODULES
    return _is_data(value)


def _copy(value: Any) -> Any:
    return value if type(value) is ModuleType else deepcopy(value)


@lru_cache(maxsize=32)
def _statements(file: str, source: str) -> list[_Statement]:
    try:
        return [*_compiled(ast.parse(source).body, file, None)]
    except SyntaxError:  # it has been edited since its import
        return []


def _compiled(body: list[ast.stmt], file: str, cls: str | None) -> Iterator[_Statement]:
    for statement in body:
        if isinstance(statement, ast.ClassDef) and cls is None:
            members = [member for member in statement.body if not isinstance(member, ast.FunctionDef)]
            yield from _compiled(members, file, statement.name)
        elif isinstance(statement, _REPEATED):
            tree = ast.Module([statement], [])
            nodes = walk_code([tree])
            names = [node for node in nodes if isinstance(node, ast.Name)]
            written = frozenset(node.id for node in names if type(node.ctx) is not ast.Load)
            if any(isinstance(node, ast.Attribute) and type(node.ctx) is not ast.Load for node in nodes):
                tree.body = ast.parse("raise NotImplementedError").body  # it might change a module or an enum

            yield _Statement(cls, compile_observed(tree, file), written, frozenset(node.id for node in names))
