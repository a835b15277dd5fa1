"""Finds globals whose value is drawn at import, such as ``MY_ID = uuid.uuid4()``.

Each real process would draw its own value, but the checker imports a module once for all actors. The import is over
when a check begins, so this module follows the data flow in the source, across helper functions and modules.
"""

from __future__ import annotations

import ast
import builtins
import inspect
import random
import re
import sys
from collections import defaultdict
from collections.abc import Iterator
from contextlib import suppress
from importlib.util import resolve_name
from pathlib import Path
from types import ModuleType
from typing import Any

from conclave.base.errors import Position
from conclave.language.source_positions import is_checker_file

Namespace = dict[str, Any]

_FUNCTIONS = (ast.FunctionDef, ast.AsyncFunctionDef, ast.Lambda)
_DRAWS = re.compile(
    r"uuid\.uuid[1467]|posix\.(urandom|getrandom|getpid)|secrets\.token_\w+|random\.SystemRandom.*|secrets\.randbelow"
    r"|time\.(time|monotonic|perf_counter)(_ns)?|None\.date(time)?\.(now|utcnow|today)|_socket\.gethostname"
)
"""Module and qualified name of the functions whose result differs between processes."""


def is_stdlib(module: str | None) -> bool:
    return (module or "").partition(".")[0] in sys.stdlib_module_names


def resolve(node: ast.AST, namespace: Namespace) -> Any:
    """Return the object that a dotted name denotes in a module, or None."""
    if isinstance(node, ast.Name):
        return namespace.get(node.id, getattr(builtins, node.id, sys.modules.get(node.id)))
    if isinstance(node, ast.Attribute) and isinstance(owner := resolve(node.value, namespace), ModuleType | type):
        return getattr(owner, node.attr, None)
    return None


def syntax_tree(namespace: Namespace) -> ast.Module:
    """Parse a module. The tree is empty for the standard library, for Conclave, and if there is no source."""
    file = namespace.get("__file__")
    if file and not is_stdlib(namespace.get("__name__")) and not is_checker_file(file):
        with suppress(OSError, SyntaxError, ValueError):
            return ast.parse(Path(file).read_bytes())
    return ast.Module([], [])


class ImportDraws:
    """Traces globals back to draws. Each module is parsed once."""

    def __init__(self) -> None:
        self._modules: dict[int, tuple[ast.Module, dict[str, list[ast.stmt]]]] = {}

    def find(self, namespace: Namespace, name: str) -> tuple[str, Position] | None:
        """Return the text and position of a draw on which a global or ``Class.attribute`` depends."""
        pending: list[tuple[Namespace, ast.AST | str]] = [(namespace, name)]
        visited = set()
        for module, item in pending:  # the list grows during the loop
            if (id(module), item) not in visited:
                visited.add((id(module), item))
                if isinstance(item, ast.Call) and any(self._is_draw(f, item, module) for f in _callees(item, module)):
                    return ast.unparse(item), Position(module["__file__"], item.lineno, item.col_offset + 1)
                pending += self._writers(module, item) if isinstance(item, str) else self._inputs(module, item)
        return None

    def _parse(self, module: Namespace) -> tuple[ast.Module, dict[str, list[ast.stmt]]]:
        """Return a module's tree, and for each name the statements that write it at import."""
        if id(module) not in self._modules:
            tree, writers = syntax_tree(module), defaultdict(list)
            for name, statement in _writes(tree.body, ""):
                writers[name].append(statement)
            self._modules[id(module)] = tree, writers
        return self._modules[id(module)]

    def _writers(self, module: Namespace, name: str) -> Iterator[tuple[Namespace, ast.AST | str]]:
        writers = self._parse(module)[1]
        for statement in writers[name] + writers["*"]:
            if not isinstance(statement, ast.ImportFrom):
                yield module, statement
                continue
            with suppress(ImportError, KeyError):  # an optional import
                source = resolve_name("." * statement.level + (statement.module or ""), module.get("__package__"))
                yield vars(sys.modules[source]), next((a.name for a in statement.names if a.asname == name), name)

    def _inputs(self, module: Namespace, node: ast.AST) -> Iterator[tuple[Namespace, ast.AST | str]]:
        """Yield the code and the globals that the evaluation of a node uses."""
        children = [node.args] if isinstance(node, _FUNCTIONS) else ast.iter_child_nodes(node)
        yield from ((module, child) for child in children)
        if isinstance(node, ast.Name | ast.Attribute) and isinstance(node.ctx, ast.Load):
            yield module, ast.unparse(node)
        if isinstance(node, ast.Attribute) and isinstance(owner := resolve(node.value, module), ModuleType):
            yield vars(owner), node.attr
        for function in filter(inspect.isfunction, _callees(node, module)) if isinstance(node, ast.Call) else ():
            for definition in ast.walk(self._parse(function.__globals__)[0]):
                if isinstance(definition, _FUNCTIONS) and _first_line(definition) == function.__code__.co_firstlineno:
                    yield from ((function.__globals__, child) for child in ast.iter_child_nodes(definition))

    def _is_draw(self, function: Any, call: ast.Call, module: Namespace) -> bool:
        if function is random.Random:
            return not call.args
        if getattr(function, "__self__", None) is vars(random)["_inst"]:
            calls = (node for node in ast.walk(self._parse(module)[0]) if isinstance(node, ast.Call) and node.args)
            return not any(resolve(node.func, module) is random.seed for node in calls)
        return bool(_DRAWS.fullmatch(f"{getattr(function, '__module__', '')}.{getattr(function, '__qualname__', '')}"))


def _callees(call: ast.Call, module: Namespace) -> list[Any]:
    """Return the function that is called; for a class, also the functions that initialize an instance."""
    callee = resolve(call.func, module)
    callees = [callee]
    if isinstance(callee, type):
        callees += [getattr(callee, name, None) for name in ("__init__", "__post_init__")]
        callees += [field.default_factory for field in getattr(callee, "__dataclass_fields__", {}).values()]
    return [inspect.unwrap(f) for f in callees if inspect.isroutine(f) or type(f) is type or hasattr(f, "cache_info")]


def _first_line(definition: Any) -> int:
    return int(min(node.lineno for node in (definition, *getattr(definition, "decorator_list", ()))))


def _writes(body: list[ast.stmt], prefix: str) -> Iterator[tuple[str, ast.stmt]]:
    """Yield the names that statements write. A loop or a condition writes all that its blocks assign."""
    for statement in body:
        targets: list[ast.AST] = []
        match statement:
            case ast.If(ast.Compare(ast.Name("__name__"))):
                continue
            case ast.ClassDef(name, body=members):
                yield from _writes(members, f"{prefix}{name}.")
            case ast.FunctionDef(name) | ast.AsyncFunctionDef(name):
                yield prefix + name, statement
            case ast.ImportFrom(names=aliases):
                yield from ((prefix + (alias.asname or alias.name), statement) for alias in aliases)
            case ast.Expr(ast.Call(ast.Attribute(_, "shuffle") | ast.Name("shuffle"), [target, *_])):
                targets = [target]
            case ast.Expr(ast.Call(ast.Attribute(target, "append" | "add" | "extend" | "update" | "setdefault"))):
                targets = [target]
            case _:
                targets = [node for node in ast.walk(statement) if isinstance(getattr(node, "ctx", None), ast.Store)]
                inner = [node for node in ast.walk(statement) if isinstance(node, ast.Expr | ast.ImportFrom)]
                yield from _writes([node for node in inner if node is not statement], prefix)
        for path in (ast.unparse(target).partition("[")[0] for target in targets):
            yield from ((prefix + name, statement) for name in {path, path.partition(".")[0]})
