"""Early binding of loop variables in predicates. Python's closures bind late, and would see only the last value.

In ``[eventually(lambda m: m.leads(i)) for i in nodes]``, every predicate would be about the last node, and the formula
would say less than it seems to. ``bind_loop_variables`` copies such a function with closure cells of its own. The
source shows which of its free variables a loop assigns, and the call stack whether that loop is still in the iteration
that created the function. If it is not, the intended value is lost, and the model is refused rather than checked.
"""

import ast
import inspect
import linecache
import sys
from collections.abc import Iterator
from functools import lru_cache
from itertools import islice, takewhile
from types import CellType, CodeType, FrameType, FunctionType, MethodType
from typing import Any, cast
from weakref import WeakKeyDictionary

from conclave.base.annotations import copy_annotations
from conclave.base.errors import ModelMistake, Position
from conclave.base.syntax import cache_typed_source, first_line
from conclave.language.diagnostics.source_positions import is_checker_file

_COMPREHENSIONS = (ast.GeneratorExp, ast.ListComp, ast.SetComp, ast.DictComp)
_FUNCTIONS = (ast.FunctionDef, ast.Lambda)

_MAX_COLLECTION_DEPTH = 8
"""Collections are searched for functions only while fewer functions than this are being bound."""

_COPIES: WeakKeyDictionary[FunctionType, list[tuple[list[Any], FunctionType]]] = WeakKeyDictionary()
"""The copies of each function, with the values bound in them."""


def bind_loop_variables[T](value: T, callers: tuple[FunctionType, ...] = ()) -> T:
    """Return a copy of a function in which loop variables keep their current values; return other values as is.

    Functions that it refers to are bound recursively; ``callers`` is the recursion stack. Raise ``ModelMistake`` if the
    iteration that created a function has ended, so that the intended value is lost.
    """
    if type(value) in (list, tuple, dict) and len(callers) < _MAX_COLLECTION_DEPTH:
        # A function in a collection cannot be replaced by its copy, so it must not need one.
        items = value.values() if isinstance(value, dict) else cast("list[Any]", value)
        for item in items:
            if isinstance(item, FunctionType) and bind_loop_variables(item, callers) is not item:
                raise _late_binding(item, "a loop variable", "i")
    if not isinstance(value, FunctionType) or value in callers or is_checker_file(value.__code__.co_filename):
        return value
    return cast("T", _bind_function(value, (*callers, value)))


def _bind_function(function: FunctionType, callers: tuple[FunctionType, ...]) -> FunctionType:
    code = function.__code__
    loop_variables = set(_loop_variables(function))
    cells = dict(zip(code.co_freevars, function.__closure__ or (), strict=True))
    bound: dict[str, Any] = {}
    for name, cell in cells.items():
        try:
            current = cell.cell_contents
        except ValueError:  # The cell is assigned later.
            if name in loop_variables:
                raise _late_binding(function, f"the loop variable {name}", name) from None
            continue
        inner = bind_loop_variables(current, callers)
        if inner is not current or name in loop_variables:
            bound[name] = inner

    defaults = [bind_loop_variables(default, callers) for default in function.__defaults__ or ()]
    if not bound and _are_identical(defaults, list(function.__defaults__ or ())):
        return function

    values = [*bound.values(), *defaults]
    copies = _COPIES.setdefault(function, [])
    for earlier, copy in copies:
        if _are_identical(values, earlier):
            return copy

    closure = tuple(CellType(bound[name]) if name in bound else cell for name, cell in cells.items())
    copy = FunctionType(code, function.__globals__, function.__name__, tuple(defaults) or None, closure)
    for attribute in ("__kwdefaults__", "__doc__", "__qualname__", "__module__"):
        setattr(copy, attribute, getattr(function, attribute))
    copy_annotations(function, copy)
    vars(copy).update(vars(function))
    copies.append((values, copy))
    return copy


def are_alike(first: Any, second: Any, depth: int = 0) -> bool:
    """Return whether two values are equal. Functions are if one definition has made both, from equal values."""
    if first is second or type(first) is not type(second) or depth > _MAX_COLLECTION_DEPTH:
        return first is second
    if isinstance(first, FunctionType):
        is_same_code = first.__code__ is second.__code__ and first.__globals__ is second.__globals__
        return is_same_code and are_alike(_captured(first), _captured(second), depth + 1)
    if isinstance(first, tuple | list):
        return len(first) == len(second) and all(are_alike(a, b, depth + 1) for a, b in zip(first, second, strict=True))
    # The == of another class may ignore what a predicate reads.
    return isinstance(first, int | float | str | range | frozenset | MethodType) and first == second


def _captured(function: FunctionType) -> list[Any]:
    cells = [cell if cell == CellType() else cell.cell_contents for cell in function.__closure__ or ()]
    return [*cells, function.__defaults__, *(function.__kwdefaults__ or {}).items()]


def _are_identical(first: list[Any], second: list[Any]) -> bool:
    return list(map(id, first)) == list(map(id, second))


def _loop_variables(function: FunctionType) -> Iterator[str]:
    """Yield the function's free variables that a running loop assigns; reject those of a finished iteration."""
    code = function.__code__
    is_method = "<" not in code.co_qualname and "." in code.co_qualname
    cache_typed_source()
    line = linecache.getline(code.co_filename, code.co_firstlineno, function.__globals__)
    is_unindented = code.co_name != "<lambda>" and not line.startswith((" ", "\t"))
    if is_method or is_unindented or any(function is copy for copies in _COPIES.values() for _, copy in copies):
        return

    path = _path_to(code, "".join(linecache.getlines(code.co_filename, function.__globals__)))
    if not path:
        return
    definition = path[0]

    # A class that is defined in a loop may be checked within the same iteration.
    outer = list(takewhile(lambda node: not isinstance(node, ast.ClassDef), path[1:]))
    frames = list(_frames_in(code.co_filename))

    for name in sorted({*code.co_freevars, *_global_names(code)}):
        is_global = name not in code.co_freevars
        scope_types = (ast.Module,) if is_global else _FUNCTIONS + _COMPREHENSIONS
        scopes = [node for node in outer if isinstance(node, scope_types)]
        scope = next((node for node in scopes if _binds(node, name)), None)
        owners = [frame for frame in frames if _owns(frame, name, is_global)]

        for loop in _loops(scope, name):
            is_running = any(_is_executing(frame, loop) for frame in owners)
            if loop in outer and _is_last_iteration(path, loop):
                continue
            is_fresh = is_running and any(_created_in_this_iteration(frame, function, definition) for frame in frames)
            if (loop in outer and not is_fresh) or (is_running and is_global):
                raise _late_binding(function, f"the loop variable {name}", name)
            if is_running:
                yield name


def _late_binding(function: FunctionType, variable: str, name: str) -> ModelMistake:
    code = function.__code__
    parameters = ", ".join([*code.co_varnames[: code.co_argcount], f"{name}={name}"])
    header = f"lambda {parameters}" if code.co_name == "<lambda>" else f"def {code.co_name}({parameters})"
    problem = f"this function reads {variable} when it is called, and so gets the value of the last iteration"
    remedy = f"bind the value with a default: {header}: ..."
    return ModelMistake(problem, remedy, Position(code.co_filename, code.co_firstlineno, 1))


# Static analysis of the source.


@lru_cache(maxsize=8)
def _parents(source: str) -> dict[ast.AST, ast.AST]:
    try:
        return {child: node for node in ast.walk(ast.parse(source)) for child in ast.iter_child_nodes(node)}
    except SyntaxError:  # the front end reports that the file has changed
        return {}


@lru_cache(maxsize=256)
def _path_to(code: CodeType, source: str) -> tuple[ast.AST, ...]:
    """Return a function's definition and its ancestors, innermost first; empty if it is not found."""
    parents = _parents(source)
    spans = [span for span in code.co_positions() if None not in span and span[3]]
    candidates = [
        node
        for node in parents
        if isinstance(node, _FUNCTIONS)
        and getattr(node, "name", "<lambda>") == code.co_name
        and first_line(node) == code.co_firstlineno
        and (isinstance(node, ast.FunctionDef) or all(_contains(_span(node), span) for span in spans))
    ]

    path: list[ast.AST] = list(candidates[-1:])
    while path and path[-1] in parents:
        path.append(parents[path[-1]])
    return tuple(path)


def _span(node: Any) -> tuple[int, int, int, int]:
    return node.lineno, node.end_lineno, node.col_offset, node.end_col_offset


def _contains(outer: Any, inner: Any) -> bool:
    """Compare two spans in the form of ``co_positions``; without columns, only the lines count."""
    if None in (*outer, *inner):
        return None not in (*outer[:2], *inner[:2]) and outer[0] <= inner[0] <= outer[1]
    return bool((outer[0], outer[2]) <= (inner[0], inner[2]) and (inner[1], inner[3]) <= (outer[1], outer[3]))


def _global_names(code: CodeType) -> set[str]:
    import dis

    names = {instruction.argval for instruction in dis.get_instructions(code) if instruction.opname == "LOAD_GLOBAL"}
    return names.union(*(_global_names(inner) for inner in code.co_consts if isinstance(inner, CodeType)))


def _same_scope(node: ast.AST) -> Iterator[ast.AST]:
    """Yield the descendants of ``node``, without entering nested scopes."""
    for child in ast.iter_child_nodes(node):
        yield child
        if isinstance(child, _COMPREHENSIONS):
            yield from (inner.target for inner in ast.walk(child) if isinstance(inner, ast.NamedExpr))
        elif not isinstance(child, (*_FUNCTIONS, ast.ClassDef)):
            yield from _same_scope(child)


def _binds(node: ast.AST, name: str) -> bool:
    if isinstance(node, _COMPREHENSIONS):
        return any(getattr(part, "id", "") == name for loop in node.generators for part in ast.walk(loop.target))
    return any(
        (isinstance(part, ast.Name) and isinstance(part.ctx, ast.Store) and part.id == name)
        or (isinstance(part, ast.arg) and part.arg == name)
        or (isinstance(part, ast.FunctionDef | ast.MatchAs) and part.name == name)
        for part in _same_scope(node)
    )


def _loops(scope: ast.AST | None, name: str) -> list[ast.AST]:
    if scope is None:
        return []
    if isinstance(scope, _COMPREHENSIONS):
        return [scope]
    return [
        node
        for node in _same_scope(scope)
        if (isinstance(node, ast.For | ast.While) and _binds(node, name))
        or (
            isinstance(node, _COMPREHENSIONS)
            and any(isinstance(part, ast.NamedExpr) and part.target.id == name for part in ast.walk(node))
        )
    ]


def _is_last_iteration(path: tuple[ast.AST, ...], loop: ast.AST) -> bool:
    """Return whether the block that defines a function always leaves the loop."""
    inside = path[: path.index(loop) + 1]
    statement = next((node for node in inside[:-1] if isinstance(node, ast.stmt)), None)
    if statement is None or any(isinstance(node, (ast.For, ast.While, *_FUNCTIONS)) for node in inside[1:-1]):
        return False

    parent = inside[inside.index(statement) + 1]
    block: list[ast.stmt] = getattr(parent, "body" if statement in getattr(parent, "body", ()) else "orelse", [])
    may_continue = any(isinstance(node, ast.Continue) for later in block for node in ast.walk(later))
    return bool(block) and isinstance(block[-1], ast.Break | ast.Return) and not may_continue


# Inspection of the call stack.


def _frames_in(file: str) -> Iterator[FrameType]:
    frame: FrameType | None = sys._getframe(1)
    while frame is not None:
        if frame.f_code.co_filename == file:
            yield frame
        frame = frame.f_back


def _owns(frame: FrameType, name: str, is_global: bool) -> bool:
    """Return whether a frame can hold the variable: a global belongs to a module or class body, not to a function."""
    if is_global:
        return not frame.f_code.co_flags & inspect.CO_OPTIMIZED
    return name in frame.f_code.co_cellvars


def _instruction(frame: FrameType) -> Any:
    return next(islice(frame.f_code.co_positions(), frame.f_lasti // 2, None))


def _is_executing(frame: FrameType, node: ast.AST) -> bool:
    return _contains(_span(node), _instruction(frame))


def _created_in_this_iteration(frame: FrameType, function: FunctionType, definition: ast.AST) -> bool:
    """Return whether a function is fresh: it is an argument of the running call, or is bound to a local name."""
    if any(_is_executing(frame, decorator) for decorator in getattr(definition, "decorator_list", ())):
        return True
    if _contains(_instruction(frame), _span(definition)):
        return True
    is_below = (frame.f_lineno or 0) >= function.__code__.co_firstlineno
    namesakes = {id(value) for value in frame.f_locals.values() if getattr(value, "__code__", 0) is function.__code__}
    return is_below and namesakes == {id(function)}
