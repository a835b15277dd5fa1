"""Rewrites code so that its sets are observed: they ask for their order, whoever reads them (``observed_sets.py``).

Each read of such a set is a choice, unless it is listed here as one for which the order makes no difference.
"""

import ast
import builtins
from collections.abc import Iterator
from types import CodeType, ModuleType
from typing import Any

from conclave.base.syntax import walk_code
from conclave.systems.actors.observed_sets import (
    BLIND_FUNCTIONS,
    observed,
    observed_owner,
    observed_result,
    plain,
    unobserved,
    unordered,
    unordered_in_loop,
)
from conclave.systems.actors.rewriting import HIDDEN, rewrite, without_hold

type _Comprehension = ast.GeneratorExp | ast.ListComp | ast.SetComp

_BLIND_NAMES = frozenset(function.__name__ for function in BLIND_FUNCTIONS)
_COLLECTORS = ("all", "any", "frozenset", "set", "sorted")
_PURE_FUNCTIONS = frozenset(("bool", "float", "int", "isinstance", "len", "repr", "str", "tuple"))
_PURE_METHODS = frozenset(
    (
        *("casefold", "decode", "encode", "endswith", "get", "isdigit", "lower", "lstrip", "partition", "removeprefix"),
        *("removesuffix", "replace", "rpartition", "rsplit", "rstrip", "split", "startswith", "strip", "upper"),
    )
)
_ORDERED_METHODS = ("pop", "__iter__", "__reduce__", "__repr__")
_SET_OPERATORS = (ast.BitAnd, ast.BitOr, ast.BitXor, ast.Sub)
_FILLING_METHODS = ("add", "update")
_READING_METHODS = ("extend", "fromkeys", "join")
_BLIND_BUILTINS = """
all any bool callable delattr float frozenset getattr hasattr hash id int isinstance issubclass len ord range set
setattr sum super type
"""
_READING_BUILTINS = frozenset(name for name in vars(builtins) if name.islower()) - frozenset(_BLIND_BUILTINS.split())
_READERS = _READING_BUILTINS | {HIDDEN + helper for helper in ("delegate", "feed", "feed_lazy", "loop")}
_LOOPS = frozenset((ast.For, ast.comprehension))
_MAKERS = frozenset((ast.BinOp, ast.Call, ast.Set, ast.SetComp))
_LEAVES = frozenset((ast.Constant, ast.Name))
_SKIPPED_FIELDS = frozenset(("annotation", "returns", "ctx", "op", "pattern"))
_LOADS = (ast.Name, ast.Attribute, ast.Subscript)


def hidden_call(helper: str, place: ast.AST, *arguments: ast.expr) -> ast.Call:
    name = ast.copy_location(ast.Name(HIDDEN + helper, ast.Load()), place)
    return ast.copy_location(ast.Call(name, list(arguments), []), place)


def spare_blind_reads(node: ast.AST, is_own: bool) -> None:
    """Let a node read a set without a choice if each order gives the same, and hand on source texts.

    This comes before ``rewrite``, after which the names of functions are hard to see.
    """
    match node:
        case ast.Call(ast.Name("type"), [value], []) if _may_be_set(value):
            node.args[0] = hidden_call("plain", value, value)
        case ast.Call(ast.Name("eval" | "exec" as mode), [_, *_]) if is_own:
            arguments = hidden_call("observed_source", node, ast.copy_location(ast.Constant(mode), node), *node.args)
            node.args = [ast.copy_location(ast.Starred(arguments, ast.Load()), node)]
        case ast.Call(ast.Attribute(ast.Name("marshal"), "dump" | "dumps"), [value, *_]) if (
            type(value) is not ast.Starred
        ):
            node.args[0] = hidden_call("unobserved", value, value)
        case ast.Call(ast.Attribute(_, "isdisjoint"), [value], []) if _may_be_set(value):
            node.args[0] = hidden_call("unordered", value, value)
        case ast.Call(ast.Name(name), [ast.GeneratorExp() | ast.ListComp() as items], []) if name in _COLLECTORS:
            if not is_own:  # in the user's own code, this is a choice, which stored runs have recorded
                _spare_loops(items)
        case ast.Call(ast.Name(name), [value], keywords) if name in _BLIND_NAMES and _may_be_set(value):
            if all(keyword.arg in ("default", "reverse") for keyword in keywords):
                function = ast.copy_location(ast.Name(name, ast.Load()), node)
                node.args[0] = hidden_call("unordered", value, value, function)
        case ast.SetComp():
            _spare_loops(node)


def _spare_loops(comprehension: _Comprehension) -> None:
    paths = list(_containers(comprehension))
    if None in paths or not _is_pure(comprehension):
        return
    for clause in comprehension.generators:
        if _may_be_set(clause.iter):
            constants = (ast.copy_location(ast.Constant(path), clause.iter) for path in paths)
            clause.iter = hidden_call("unordered_in_loop", clause.iter, clause.iter, *constants)


def _containers(comprehension: _Comprehension) -> Iterator[str | None]:
    """Yield the paths into which the rounds look. It may be a client or a ``defaultdict``; None if it has no path."""
    first, *others = comprehension.generators
    targets = walk_code([clause.target for clause in comprehension.generators])
    own = {node.id for node in targets if isinstance(node, ast.Name)}
    for node in walk_code([comprehension.elt, *first.ifs, *others]):
        match node:
            case ast.Call(ast.Attribute(owner, "get")):
                path = _path(owner)
                yield None if path is None or path.partition(".")[0] in own else path
            case ast.Subscript(owner) | ast.comprehension(_, owner):
                if (path := _path(owner)) is not None and path.partition(".")[0] not in own:
                    yield path


def _path(node: ast.expr) -> str | None:
    if isinstance(node, ast.Attribute):
        owner = _path(node.value)
        return owner and f"{owner}.{node.attr}"
    return node.id if isinstance(node, ast.Name) else None


def _may_be_set(value: ast.expr) -> bool:
    return not isinstance(value, ast.Tuple | ast.List | ast.Constant | ast.GeneratorExp | ast.ListComp | ast.Starred)


def _is_pure(comprehension: _Comprehension) -> bool:
    """Return whether no round of a comprehension has an effect that a later one could see."""
    first, *others = comprehension.generators
    for node in walk_code([comprehension.elt, *first.ifs, *others]):
        match node:
            case ast.Call(ast.Name(name)) if name in _PURE_FUNCTIONS:
                pass
            case ast.Call(ast.Attribute(_, name)) if name in _PURE_METHODS:
                pass
            case ast.Call() | ast.Await() | ast.NamedExpr():
                return False
    return True


def observe_sets(tree: ast.mod, is_own: bool) -> None:
    """Observe each set that a module makes or loops over; in the user's own code, each that it gets from anywhere.

    This comes after ``rewrite``, which would take the new calls for waits.
    """
    nodes: list[ast.AST] = [tree]
    for node in nodes:  # the list grows during the loop
        for field, value in vars(node).items():
            if type(value) is list:
                for k, child in enumerate(value):
                    if isinstance(child, ast.AST):
                        nodes.append(child)
                        value[k] = _observed(child, node, field, is_own)
            elif isinstance(value, ast.AST) and field not in _SKIPPED_FIELDS:
                if type(value) not in _LEAVES:
                    nodes.append(value)
                if is_own or type(value) in _MAKERS or _is_read(node, field):
                    setattr(node, field, _observed(value, node, field, is_own))


def _observed(node: Any, parent: ast.AST, field: str, is_own: bool) -> Any:
    helper = (_helper_in_own_code if is_own else _helper_in_library)(node, parent, field)
    if helper is None or (type(parent) is ast.Compare and type(node) is ast.Set):  # ``x in {...}`` stays a constant
        return node
    return hidden_call(helper, node, node)


def _is_read(parent: Any, field: str) -> bool:
    """Return whether a field may be filled or read as a set. Compiled code makes sets, too, as ``map`` does."""
    cls = type(parent)
    if cls is ast.Attribute:
        return parent.attr in _FILLING_METHODS or parent.attr == "pop"
    if cls is ast.Call and field == "args":
        function = without_hold(parent.func)
        return getattr(function, "id", "") in _READERS or getattr(function, "attr", "") in _READING_METHODS
    if cls is ast.Starred:
        return type(parent.ctx) is ast.Load
    return cls is ast.YieldFrom or (cls in _LOOPS and field == "iter")


def _helper_in_library(node: Any, parent: ast.AST, field: str) -> str | None:
    if _is_read(parent, field) and _may_be_set(node) and not _is_hidden(without_hold(node)):
        return "observed_owner" if type(parent) is ast.Attribute else "observed"
    match node:
        case ast.Set() | ast.SetComp():
            return "observed"
        case ast.Name("set" | "frozenset") if field == "bases":
            return "observed_owner"
        case ast.Call(function, arguments) if type(name := without_hold(function)) is ast.Name:
            is_looked_up = [*map(type, arguments)] == [ast.Starred]  # as when ``pickle`` calls a class
            return "observed" if name.id in ("set", "frozenset") or is_looked_up else None
        case ast.BinOp(op=operator) if isinstance(operator, _SET_OPERATORS):  # as in ``old.keys() - new``
            return "observed"
    return None


def _helper_in_own_code(node: Any, parent: ast.AST, field: str) -> str | None:
    if field == "func" or _is_hidden(node):
        return None
    if type(parent) is ast.Attribute and parent.attr in _ORDERED_METHODS:
        return "observed_owner"
    if type(node) is ast.Call:
        return "observed_result"
    if isinstance(node, ast.Await | ast.BinOp) or (isinstance(node, _LOADS) and type(node.ctx) is ast.Load):
        return "observed"
    return _helper_in_library(node, parent, field)


def _is_hidden(node: Any) -> bool:
    """Return whether a rewriting has added an expression."""
    if type(node) is ast.Call:
        node = node.func
    if isinstance(node, ast.Attribute | ast.Subscript):
        node = node.value
    return type(node) is ast.Name and node.id.startswith(HIDDEN)


def compile_observed(tree: Any, file: str, holds_values: bool = False) -> CodeType:
    """Compile the user's own module or expression; if ``holds_values``, after ``rewrite``."""
    for node in walk_code([tree]):
        spare_blind_reads(node, is_own=True)
    observe_sets(rewrite(tree, is_library=False) if holds_values else tree, is_own=True)
    mode = "eval" if isinstance(tree, ast.Expression) else "exec"
    code: CodeType = compile(ast.fix_missing_locations(tree), file, mode, dont_inherit=True)
    return code


def observed_source(mode: str, *arguments: Any) -> tuple[Any, ...]:
    """Stands around the arguments of ``eval`` and ``exec``. Code with built-in names of its own has no helpers."""
    if not arguments or type(source := arguments[0]) is not str:
        return arguments
    if len(arguments) > 1 and type(arguments[1]) is dict and not _has_helpers(arguments[1]):
        return arguments
    try:
        tree = ast.parse(source.lstrip(" \t") if mode == "eval" else source, "<string>", mode)
        return compile_observed(tree, "<string>"), *arguments[1:]
    except SyntaxError:  # Python raises it again, in the user's line
        return arguments


def _has_helpers(namespace: dict[str, Any]) -> bool:
    names = namespace.get("__builtins__", SET_HELPERS)
    return f"{HIDDEN}observed" in (vars(names) if type(names) is ModuleType else names or ())


SET_HELPERS: dict[str, Any] = {
    HIDDEN + helper.__name__: helper
    for helper in (
        *(observed, observed_owner, observed_result, observed_source),
        *(plain, unobserved, unordered, unordered_in_loop),
    )
}
"""Built-in names of the rewritten code. ``observed_result`` counts references, so nothing may wrap it."""
