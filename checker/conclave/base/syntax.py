"""Reads the syntax trees of source files. They are cached and shared, so a caller that changes one copies it first."""

import ast
import inspect
import linecache
from collections.abc import Callable, Sequence
from functools import lru_cache
from typing import Any

_BLOCKS = frozenset({"body", "orelse", "finalbody", "handlers", "cases"})
_SKIPPED_FIELDS = ("annotation", "returns", "ctx", "op")


@lru_cache(maxsize=256)
def parse_statements(text: str, file: str) -> tuple[ast.AST, ...]:
    """Return the module and all its statements breadth first, which are about a tenth of its nodes."""
    nodes: list[ast.AST] = [ast.parse(text, file)]
    for node in nodes:  # grows during the loop
        for name in _BLOCKS.intersection(node._fields):
            nodes.extend(getattr(node, name))
    return tuple(nodes)


def cache_typed_source() -> None:
    """Let ``linecache`` find by file name what was typed into the REPL, which it keeps by code object."""
    for (file, *_), entry in list(getattr(linecache, "_interactive_cache", {}).items()):
        if file.startswith(("<python-input-", "<stdin-")):  # other names, such as <string>, are not unique
            linecache.cache[file] = entry


def statements_in(file: str, namespace: dict[str, Any] | None = None) -> tuple[ast.AST, ...]:
    """Return ``parse_statements`` of a file, or of an empty text if the file is unreadable or has become invalid."""
    try:
        return parse_statements("".join(linecache.getlines(file, namespace)), file)
    except SyntaxError, ValueError:
        return parse_statements("", file)


def module_in(file: str, namespace: dict[str, Any] | None = None) -> ast.Module:
    """Return the tree of a file as it is on disk; an empty one if there is none."""
    linecache.checkcache(file)
    module = statements_in(file, namespace)[0]
    assert isinstance(module, ast.Module)
    return module


def walk_code(roots: Sequence[ast.AST]) -> tuple[ast.AST, ...]:
    """Return all nodes breadth first, without ``_SKIPPED_FIELDS``. This is three times as fast as ``ast.walk``."""
    nodes = list(roots)
    for node in nodes:  # grows during the loop
        for name in node._fields:
            value = getattr(node, name, None)
            if isinstance(value, list):
                nodes.extend([child for child in value if isinstance(child, ast.AST)])
            elif isinstance(value, ast.AST) and name not in _SKIPPED_FIELDS:
                nodes.append(value)
    return tuple(nodes)


def first_line(node: ast.stmt | ast.expr) -> int:
    """Return the line on which a node begins. As for a code object, decorators count."""
    return min(part.lineno for part in (node, *getattr(node, "decorator_list", ())))


def definition_of(function: Callable[..., Any]) -> ast.stmt | None:
    """Return the statement that defines a function or contains a lambda, if its source can be read."""
    original = inspect.unwrap(function)
    if not inspect.isfunction(original):
        return None

    code = original.__code__
    line = code.co_firstlineno
    linecache.checkcache(code.co_filename)
    statements = (node for node in statements_in(code.co_filename, original.__globals__) if isinstance(node, ast.stmt))
    around = [node for node in statements if first_line(node) <= line <= (node.end_lineno or line)]
    beginning = (node for node in around if first_line(node) == line)
    return next(beginning, around[-1] if around else None)
