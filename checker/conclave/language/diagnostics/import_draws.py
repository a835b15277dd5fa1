"""Finds globals whose value is drawn at import, such as ``MY_ID = uuid.uuid4()``.

Each real process would draw its own value, but a check would cover one value, for all nodes. The import is over
when a check begins, so this module follows the data flow in the source, across helper functions and modules.
"""

import ast
import builtins
import inspect
import random
import re
import sys
from collections.abc import Iterator
from contextlib import suppress
from functools import lru_cache
from importlib.util import resolve_name
from types import ModuleType
from typing import Any

from conclave.base.errors import Position
from conclave.base.syntax import first_line, module_in
from conclave.language.diagnostics.source_positions import is_checker_file

Namespace = dict[str, Any]
_Source = tuple[Namespace, ast.AST | str]
"""A piece of code, or the name of a global, with its module."""

_FUNCTIONS = (ast.FunctionDef, ast.AsyncFunctionDef, ast.Lambda)
_DRAWS = re.compile(
    r"uuid\.uuid[1467]|posix\.(urandom|getrandom|getpid)|secrets\.token_\w+|random\.SystemRandom.*|secrets\.randbelow"
    r"|time\.(time|monotonic|perf_counter)(_ns)?|None\.date(time)?\.(now|utcnow|today)|_socket\.gethostname"
)
"""Module and qualified name of the functions whose result differs between processes."""
_module_writes = lru_cache(lambda tree: list(_writes(tree.body, "")))


def is_stdlib(module: str | None) -> bool:
    return (module or "").partition(".")[0] in sys.stdlib_module_names


def _resolve(node: ast.AST, namespace: Namespace) -> Any:
    """Return the object that a dotted name denotes in a module, or None."""
    if isinstance(node, ast.Name):
        return namespace.get(node.id, getattr(builtins, node.id, sys.modules.get(node.id)))
    if isinstance(node, ast.Attribute) and isinstance(owner := _resolve(node.value, namespace), ModuleType | type):
        return getattr(owner, node.attr, None)
    return None


def _syntax_tree(module: Namespace) -> ast.Module:
    """Parse a module. The tree is empty for the standard library, for Conclave, and if there is no source."""
    file = module.get("__file__")
    if not file or is_stdlib(module.get("__name__")) or is_checker_file(file):
        return ast.Module([], [])
    return module_in(file)


def find_draw(namespace: Namespace, name: str) -> tuple[str, Position] | None:
    """Return the text and position of a draw on which a global or ``Class.attribute`` depends."""
    pending = list[_Source]([(namespace, name)])
    visited = set()
    for module, item in pending:  # the list grows during the loop
        if (id(module), item) in visited:
            continue
        visited.add((id(module), item))

        if isinstance(item, ast.Call) and any(_is_draw(f, item, module) for f in _callees(item, module)):
            return ast.unparse(item), Position(module["__file__"], item.lineno, item.col_offset + 1)
        if isinstance(item, str):
            pending += _writers(module, item)
        else:
            pending += _inputs(module, item)
    return None


def _writers(module: Namespace, name: str) -> Iterator[_Source]:
    for statement in (statement for target, statement in _module_writes(_syntax_tree(module)) if target in (name, "*")):
        if not isinstance(statement, ast.ImportFrom):
            yield module, statement
            continue
        with suppress(ImportError, KeyError):  # an optional import
            source = resolve_name("." * statement.level + (statement.module or ""), module.get("__package__"))
            yield vars(sys.modules[source]), next((a.name for a in statement.names if a.asname == name), name)


def _inputs(module: Namespace, node: ast.AST) -> Iterator[_Source]:
    """Yield the code and the globals that the evaluation of a node uses."""
    if isinstance(node, _FUNCTIONS):  # a definition evaluates the defaults, but not the body
        yield module, node.args
    else:
        for child in ast.iter_child_nodes(node):
            yield module, child

    if isinstance(node, ast.Name | ast.Attribute) and isinstance(node.ctx, ast.Load):
        yield module, ast.unparse(node)
    if isinstance(node, ast.Attribute) and isinstance(owner := _resolve(node.value, module), ModuleType):
        yield vars(owner), node.attr
    if isinstance(node, ast.Call):
        for function in filter(inspect.isfunction, _callees(node, module)):
            yield from _parts_of(function)


def _parts_of(function: Any) -> Iterator[_Source]:
    """Yield the code in the definition of a function, which is found by its first line."""
    for definition in ast.walk(_syntax_tree(function.__globals__)):
        if isinstance(definition, _FUNCTIONS) and first_line(definition) == function.__code__.co_firstlineno:
            for child in ast.iter_child_nodes(definition):
                yield function.__globals__, child


def _is_draw(function: Any, call: ast.Call, module: Namespace) -> bool:
    if getattr(function, "__self__", None) is vars(random)["_inst"]:
        # After ``random.seed(...)``, all processes draw the same.
        calls = (node for node in ast.walk(_syntax_tree(module)) if isinstance(node, ast.Call) and node.args)
        return not any(_resolve(node.func, module) is random.seed for node in calls)
    if function is hash:
        return any(_is_text(node, module) for node in ast.walk(call))
    name = f"{getattr(function, '__module__', '')}.{getattr(function, '__qualname__', '')}"
    return bool(_DRAWS.fullmatch(name)) or (function is random.Random and not call.args)


def _is_text(node: ast.AST, module: Namespace) -> bool:
    return isinstance(node.value if isinstance(node, ast.Constant) else _resolve(node, module), str | bytes)


def _callees(call: ast.Call, module: Namespace) -> list[Any]:
    """Return the function that is called; for a class, also the functions that initialize an instance."""
    callee = _resolve(call.func, module)
    callees = [callee]
    if isinstance(callee, type):
        callees += [getattr(callee, name, None) for name in ("__init__", "__post_init__")]
        callees += [field.default_factory for field in getattr(callee, "__dataclass_fields__", {}).values()]
    return [inspect.unwrap(f) for f in callees if inspect.isroutine(f) or type(f) is type or hasattr(f, "cache_info")]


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
