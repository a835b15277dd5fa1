"""From a function of a model to its syntax tree, with positions in the author's file."""

from __future__ import annotations

import ast
import builtins
import linecache
import threading
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property, lru_cache
from inspect import iscoroutinefunction
from types import CodeType, FunctionType
from typing import Any

from conclave.base.errors import ModelMistake, Position
from conclave.base.stack import make_room
from conclave.language.domains import Domain
from conclave.language.shipped_additions import GUARDED_TREE
from conclave.language.source_places import LIBRARIES, SHIPPED, is_tool

CODE_LOCK = threading.RLock()
"""Held while the interpreter gives functions other code, which all threads would see."""

_CHANGING = frozenset(
    {
        "add",
        "discard",
        "remove",
        "pop",
        "popleft",
        "clear",
        "append",
        "appendleft",
        "extend",
        "insert",
        "sort",
        "reverse",
    }
    | {f"{name}update" for name in ("", "intersection_", "difference_", "symmetric_difference_")}
)
"""The methods that change what they are called on."""

_BLOCKS = frozenset({"body", "orelse", "finalbody", "handlers", "cases"})
_LEFT_OUT = ("annotation", "ctx", "op")


@dataclass(eq=False)
class Origin:
    """A piece of the author's Python."""

    syntax: ast.AST
    file: str

    @cached_property
    def position(self) -> Position:
        """Where it stands."""
        return place_of(self.syntax, self.file)

    @cached_property
    def text(self) -> str:
        """What it says; of a statement with a block, the first line."""
        return ast.unparse(self.syntax).strip().partition("\n")[0]

    def as_read(self, parameters: Mapping[str, str]) -> str:
        """An expression as a reader wants it: ``ballot[i] < 3`` for ``self.ballot[i] < self.ballots``."""

        class Plain(ast.NodeTransformer):
            def visit_Attribute(self, part: ast.Attribute) -> ast.expr:
                if not isinstance(part.value, ast.Name) or part.value.id != "self":
                    return ast.Attribute(self.visit(part.value), part.attr, part.ctx)
                return ast.Name(parameters.get(part.attr, part.attr))

        return ast.unparse(Plain().visit(ast.parse(self.text, mode="eval").body))


@dataclass(frozen=True, eq=False)
class FunctionSource:
    """A Python function and its syntax tree."""

    function: FunctionType
    tree: ast.FunctionDef | ast.Lambda
    file: str
    _places: dict[ast.AST, Position] = field(default_factory=dict, repr=False)

    @property
    def name(self) -> str:
        """The name of the function."""
        return self.function.__name__

    @cached_property
    def parameters(self) -> tuple[str, ...]:
        """The names of its parameters, ``self`` included."""
        code = self.function.__code__
        return code.co_varnames[: code.co_argcount]

    @cached_property
    def local_names(self) -> frozenset[str]:
        """The names that Python takes for local in the whole function."""
        code = self.function.__code__
        return frozenset(code.co_varnames + code.co_cellvars)

    @cached_property
    def written_in(self) -> type | None:
        """The class in whose body a method that says ``super()`` was written, whatever class it is taken over by."""
        try:
            found = self.outer("__class__")
        except KeyError:
            return None
        return found if isinstance(found, type) else None

    @property
    def body(self) -> list[ast.stmt]:
        """The statements; those of a lambda are one ``return``."""
        if isinstance(self.tree, ast.FunctionDef):
            return self.tree.body
        returned = ast.Return(self.tree.body)
        return [ast.copy_location(returned, self.tree.body)]

    @cached_property
    def nodes(self) -> tuple[ast.AST, ...]:
        """The syntax of the body, level by level, without annotations, contexts and operators."""
        return _all_below(self.body)

    @cached_property
    def changed_through(self) -> frozenset[str]:
        """The names through which it changes something: ``me`` in ``me.term += 1`` or ``me.votes.add(j)``."""
        found = set()
        for node in self.nodes:
            if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute) and node.func.attr in _CHANGING:
                node = node.func
            elif not isinstance(node, ast.Attribute | ast.Subscript) or isinstance(node.ctx, ast.Load):
                continue
            while isinstance(node, ast.Attribute | ast.Subscript):
                node = node.value
            if isinstance(node, ast.Name):
                found.add(node.id)
        return frozenset(found)

    def position(self, node: ast.AST) -> Position:
        """Where a piece of the syntax stands."""
        place = self._places.get(node)
        if place is None:
            place = self._places[node] = place_of(node, self.file)
        return place

    def outer(self, name: str) -> Any:
        """What a name means that the function does not bind; raises ``KeyError`` where it means nothing."""
        free = self.function.__code__.co_freevars
        if name in free:
            cell = (self.function.__closure__ or ())[free.index(name)]
            try:
                return cell.cell_contents
            except ValueError:
                raise KeyError(name) from None
        scope = self.function.__globals__
        return scope[name] if name in scope else vars(builtins)[name]


def place_of(node: ast.AST, file: str) -> Position:
    """Where a piece of syntax stands."""
    node = node.target if isinstance(node, ast.comprehension) else node  # which has no place of its own
    return Position(file, getattr(node, "lineno", 1), getattr(node, "col_offset", 0) + 1)


@lru_cache(maxsize=4096)
def source_of(function: Callable[..., Any]) -> FunctionSource:
    """The source of a function; raises ``ModelMistake`` where there is none, or where it is not the author's own."""
    if not isinstance(function, FunctionType):
        raise ModelMistake(
            f"{function!r} is not a Python function", "call methods of the model or functions of its module"
        )
    with CODE_LOCK:
        code = function.__code__
    file = code.co_filename
    place = Position(file, code.co_firstlineno, 1)
    if iscoroutinefunction(function):
        raise ModelMistake(f"{function.__name__} is async", "write def: a rule is one atomic step", place)
    if hasattr(function, "__wrapped__"):
        raise ModelMistake(
            f"{function.__name__} has a decorator that changes it", "keep to the decorators of the language", place
        )
    if hasattr(function, GUARDED_TREE):
        return FunctionSource(function, getattr(function, GUARDED_TREE), file)
    linecache.checkcache(file)
    text = "".join(linecache.getlines(file, function.__globals__))
    if not text:
        raise ModelMistake(f"the source of {function.__qualname__} cannot be read", "keep the model in a file", place)
    try:
        trees = _trees(text, file, code.co_name == "<lambda>").get(code.co_firstlineno, [])
        codes = _codes(text, file).get(code.co_firstlineno, [])
    except SyntaxError:
        trees, codes = [], []
    found = [tree for tree in trees if _is_tree_of(tree, code)]
    if len(found) > 1:
        found = [tree for tree in found if _spans(tree, code)]
    if len(found) != 1 or not (_has_pytest_in_it(code) or any(_is_same(code, other) for other in codes)):
        raise ModelMistake(
            f"{function.__qualname__} is not what stands in its file now", "the file has changed: load it again", place
        )
    _demand_shallow(found[0], file)
    return FunctionSource(function, found[0], file)


DEEPEST = 350
"""Levels of syntax in a function; each ``elif`` is one, and each operator in a row."""


def _demand_shallow(tree: ast.FunctionDef | ast.Lambda, file: str) -> None:
    level: list[ast.AST] = [tree]
    for depth in range(DEEPEST):
        level = [child for node in level for child in ast.iter_child_nodes(node) if child._fields]
        if not level:
            return
        if depth == DEEPEST // 10:
            make_room()
    raise ModelMistake(
        f"{getattr(tree, 'name', 'a lambda')} is nested more than {DEEPEST} levels deep; "
        "each elif is a level, and each operator in a row",
        "look values up in a dict or a tuple, or write a loop or sum(...)",
        place_of(tree, file),
    )


@lru_cache(maxsize=256)
def _statements(text: str, file: str) -> tuple[ast.AST, ...]:
    """The module and all statements in it, which are a tenth of its syntax."""
    found: list[ast.AST] = [ast.parse(text, file)]
    for node in found:  # which grows meanwhile
        for name in _BLOCKS.intersection(node._fields):
            found.extend(getattr(node, name))
    return tuple(found)


@lru_cache(maxsize=256)
def _syntax(text: str, file: str) -> tuple[ast.AST, ...]:
    return _all_below(_statements(text, file)[:1])


def _all_below(roots: Sequence[ast.AST]) -> tuple[ast.AST, ...]:
    """The nodes of some trees, level by level, but for ``_LEFT_OUT``; ``ast.walk`` takes three times as long."""
    found = list(roots)
    for node in found:  # which grows meanwhile
        for name in node._fields:
            value = getattr(node, name, None)
            if isinstance(value, list):
                found.extend([child for child in value if isinstance(child, ast.AST)])
            elif isinstance(value, ast.AST) and name not in _LEFT_OUT:
                found.append(value)
    return tuple(found)


@lru_cache(maxsize=256)
def _trees(text: str, file: str, with_lambdas: bool) -> dict[int, list[ast.FunctionDef | ast.Lambda]]:
    """The functions in a text, by the line that they begin in, decorators included."""
    found: dict[int, list[ast.FunctionDef | ast.Lambda]] = {}
    for node in _syntax(text, file) if with_lambdas else _statements(text, file):
        if isinstance(node, ast.Lambda):
            found.setdefault(node.lineno, []).append(node)
        elif isinstance(node, ast.FunctionDef):
            line = min([node.lineno, *(decorator.lineno for decorator in node.decorator_list)])
            found.setdefault(line, []).append(node)
    return found


@lru_cache(maxsize=256)
def _codes(text: str, file: str) -> dict[int, list[CodeType]]:
    """Everything that Python compiles the text to, by first line: the module, its classes and functions, and so on."""
    found: dict[int, list[CodeType]] = {}
    waiting = [compile(text, file, "exec", dont_inherit=True)]
    while waiting:
        code = waiting.pop()
        found.setdefault(code.co_firstlineno, []).append(code)
        waiting.extend(constant for constant in code.co_consts if isinstance(constant, CodeType))
    return found


def _is_same(a: CodeType, b: CodeType) -> bool:
    """Whether two pieces of compiled code do the same, with the same names and constants."""
    if (a.co_name, a.co_firstlineno, a.co_code) != (b.co_name, b.co_firstlineno, b.co_code):
        return False
    if (a.co_names, a.co_varnames, a.co_freevars) != (b.co_names, b.co_varnames, b.co_freevars):
        return False
    return len(a.co_consts) == len(b.co_consts) and all(
        _is_same(x, y) if isinstance(x, CodeType) and isinstance(y, CodeType) else type(x) is type(y) and x == y
        for x, y in zip(a.co_consts, b.co_consts, strict=True)
    )


def _has_pytest_in_it(code: CodeType) -> bool:
    """Whether pytest has put its own assertions in the place of those written, as it does in test modules."""
    return "@pytest_ar" in code.co_names


def _is_tree_of(tree: ast.FunctionDef | ast.Lambda, code: CodeType) -> bool:
    """Whether a function that begins in the line of ``code`` may be what that was compiled from."""
    name = "<lambda>" if isinstance(tree, ast.Lambda) else tree.name
    arguments = tree.args
    names = tuple(argument.arg for argument in (*arguments.posonlyargs, *arguments.args))
    return name == code.co_name and names == code.co_varnames[: code.co_argcount]


def _spans(tree: ast.FunctionDef | ast.Lambda, code: CodeType) -> bool:
    """Whether the instructions of ``code`` come from within ``tree``."""
    body = tree.body if isinstance(tree, ast.Lambda) else tree
    start = (body.lineno, body.col_offset)
    end = (body.end_lineno or body.lineno, body.end_col_offset or body.col_offset)
    columns = [
        ((line, column), (end_line, end_column))
        for line, end_line, column, end_column in code.co_positions()
        if line is not None
        and column is not None
        and end_line is not None
        and end_column is not None
        and end_column > 0
    ]
    return bool(columns) and all(start <= a and b <= end for a, b in columns)


def expression_at(place: Position) -> str:
    """The longest expression that begins at a place; empty where none does."""
    nodes = _syntax("".join(linecache.getlines(place.file)), place.file)
    found = (node for node in nodes if isinstance(node, ast.expr) and place_of(node, place.file) == place)
    return next(map(ast.unparse, found), "")


def is_foreign(function: FunctionType, model: type) -> bool:
    """Whether a function belongs to a library (or to the tool), and not to the author of the model."""
    file = function.__code__.co_filename
    if is_tool(file):
        return True
    if not file.startswith(LIBRARIES) or file.startswith((*SHIPPED, "<")):
        return False
    packages = {base.__module__.split(".")[0] for base in model.__mro__ if base is not object}
    return (function.__module__ or "").split(".")[0] not in packages


def body_of(cls: type) -> tuple[list[ast.stmt], str]:
    """The statements in the body of a class, and its file; none where they cannot be told."""
    for value in vars(cls).values():
        if isinstance(value, FunctionType) and value.__qualname__.startswith(f"{cls.__qualname__}."):
            file, line = value.__code__.co_filename, value.__code__.co_firstlineno
        elif isinstance(value, Domain) and value.position is not None:
            file, line = value.position.file, value.position.line
        else:
            continue
        try:
            syntax = _statements("".join(linecache.getlines(file)), file)
        except SyntaxError:
            continue
        for node in syntax:
            is_it = isinstance(node, ast.ClassDef) and node.name == cls.__name__
            if isinstance(node, ast.ClassDef) and is_it and node.lineno <= line <= (node.end_lineno or line):
                return node.body, file
    return [], ""
