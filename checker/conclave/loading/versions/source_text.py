"""Executes a changed text in the name of the user's file."""

import ast
import linecache
import os
from collections.abc import Callable, Iterator
from itertools import count
from typing import Any

from conclave.language.diagnostics.source_positions import is_environment_file

_SPELLINGS = count(1)


def execute_as(
    file: str, text: str, namespace: dict[str, Any], is_wanted: Callable[[ast.stmt], bool] = lambda _: True
) -> None:
    """Execute some statements of a text. Their code names ``file`` by a path that ``linecache`` has for this text."""
    number = next(_SPELLINGS)
    folder, name = os.path.split(file)
    detour = ("." if bit == "1" else "" for bit in f"{number:b}")  # /./ and // lead nowhere
    path = f"{file}#{number}" if is_environment_file(file) else os.sep.join([folder, *detour, name])
    linecache.cache[path] = (len(text), None, text.splitlines(keepends=True), path)

    # The front end compiles the whole text again, and Python compiles a call otherwise if its object is imported.
    tree = ast.parse(text, path)
    imports = [node for node in _outside_definitions(tree) if isinstance(node, ast.Import | ast.ImportFrom)]
    futures = [node for node in imports if getattr(node, "module", "") == "__future__"]
    never = ast.If(ast.Constant(False), [ast.Pass(), *(node for node in imports if node not in futures)], [])
    for statement in filter(is_wanted, tree.body):
        module = ast.fix_missing_locations(ast.Module([*futures, never, statement], []))
        exec(compile(module, path, "exec", dont_inherit=True), namespace)


def _outside_definitions(node: ast.AST) -> Iterator[ast.AST]:
    for child in ast.iter_child_nodes(node):
        if isinstance(child, ast.stmt | ast.ExceptHandler) and not isinstance(child, ast.FunctionDef | ast.ClassDef):
            yield child
            yield from _outside_definitions(child)
