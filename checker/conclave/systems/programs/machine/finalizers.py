"""Notes the objects of a process that have a finalizer, among which ``programs/collector.py`` looks for garbage."""

import ast
import ctypes
import gc
import os
import sys
import weakref
from collections.abc import Iterator
from typing import Any

from conclave.systems.actors.checked_code import is_users
from conclave.systems.actors.rewriting import HIDDEN
from conclave.systems.programs import departures
from conclave.systems.programs.machine.scheduler import Machine, current, is_alive

DISABLED = "the garbage collector is disabled"
"""A trait of a process."""
_OF_STDLIB = {"_pyio.py": ("FileIO", "BufferedWriter"), "tempfile.py": ("_TemporaryFileCloser",)}
"""Besides sockets, only these classes of the standard library have finalizers that others can notice."""
_FUNCTIONS = (ast.FunctionDef, ast.AsyncFunctionDef)
_WITH_CLEANUP = (ast.Try, ast.TryStar, ast.With, ast.AsyncWith)
_generator_of = ctypes.PYFUNCTYPE(ctypes.py_object, ctypes.py_object)(("PyFrame_GetGenerator", ctypes.pythonapi))


def track(value: Any) -> None:
    machine = Machine.current
    if machine is None or machine.running is None or not gc.is_tracked(value):
        return
    if type(value).__weakrefoffset__:
        machine.finalizable.pop(id(value), None)  # a dead object may have had the address, and the order counts
        machine.finalizable[id(value)] = weakref.ref(value)
    elif is_users(getattr(getattr(type(value).__del__, "__code__", None), "co_filename", "<compiled>")):
        name = type(value).__name__
        machine.world.assumptions.add(departures.UNTRACKED_GARBAGE.format(kind=name))


def track_generator() -> None:
    track(_generator_of(sys._getframe(1)))


def track_instances(cls: Any) -> Any:
    """Decorate a class. ``__init__`` would not do: a dataclass generates it, and a subclass need not call it."""
    own = vars(cls).get("__new__")

    def __new__(subclass: Any, /, *arguments: Any, **keywords: Any) -> Any:
        # A later decorator may have made a copy of the class.
        owner = next(base for base in subclass.__mro__ if vars(base).get("__new__") is method)
        create: Any = own or super(owner, subclass).__new__
        value = create(subclass) if create is object.__new__ else create(subclass, *arguments, **keywords)
        if owner in type(value).__mro__:
            track(value)
        return value

    vars(__new__)["__wrapped__"] = own or cls.__init__  # the class keeps its parameters
    method = cls.__new__ = staticmethod(__new__)
    return cls


def adjust_weakref(module: Any) -> None:
    def __init__(self: Any, value: Any, /, *arguments: Any, **keywords: Any) -> None:
        # A finalizer of a discarded process is aborted before it detaches one that it has made, and so on forever.
        if is_alive():
            exact(self, value, *arguments, **keywords)
            track(value)

    exact = module.finalize.__init__
    module.finalize.__init__ = __init__


def _collect(generation: int = 2) -> int:
    machine = current()
    return 0 if machine.running is None or machine.process is None else int(machine.process.collect_garbage())


def _enable() -> None:
    current().traits.pop(DISABLED, None)


GC: dict[str, Any] = {
    "collect": _collect,
    "disable": lambda: current().traits.update({DISABLED: True}),
    "enable": _enable,
    "isenabled": lambda: DISABLED not in current().traits,
}
TRACKERS = {HIDDEN + helper.__name__: helper for helper in (track_generator, track_instances)}
"""Built-in names of the changed code."""


def add_tracking(tree: ast.Module, file: str, source: bytes) -> None:
    """Change a module, so that its objects with ``__del__`` are tracked, and its generators that clean up."""
    if not is_users(file) and "-packages" not in file:
        for statement in tree.body:
            if isinstance(statement, ast.ClassDef) and statement.name in _OF_STDLIB.get(os.path.basename(file), ()):
                statement.decorator_list.append(_helper("track_instances", statement))
        return
    if not is_users(file) and b"__del__" not in source and b"yield" not in source:
        return

    # A coroutine of the user's closes those of the libraries that it awaits.
    suspensions = (ast.Yield, ast.YieldFrom, ast.Await) if is_users(file) else (ast.Yield, ast.YieldFrom)
    for node in ast.walk(tree):
        if isinstance(node, ast.ClassDef) and any(map(_is_finalizer, node.body)):
            node.decorator_list.append(_helper("track_instances", node))
        elif isinstance(node, _FUNCTIONS) and _cleans_up(node, suspensions):
            call = ast.copy_location(ast.Expr(ast.Call(_helper("track_generator", node), [], [])), node.body[0])
            node.body.insert(int(ast.get_docstring(node) is not None), ast.fix_missing_locations(call))


def _helper(name: str, place: ast.AST) -> ast.Name:
    return ast.copy_location(ast.Name(HIDDEN + name, ast.Load()), place)


def _cleans_up(function: ast.AST, suspensions: tuple[type, ...]) -> bool:
    blocks = (node for node in _own_nodes(function) if isinstance(node, _WITH_CLEANUP))
    return any(isinstance(node, suspensions) for block in blocks for node in _own_nodes(block))


def _own_nodes(node: ast.AST) -> Iterator[ast.AST]:
    """Yield the nodes below one, without those that run in another frame."""
    for child in ast.iter_child_nodes(node):
        if not isinstance(child, (*_FUNCTIONS, ast.Lambda, ast.GeneratorExp)):
            yield child
            yield from _own_nodes(child)


def _is_finalizer(statement: ast.stmt) -> bool:
    if isinstance(statement, ast.Assign):
        return any(isinstance(target, ast.Name) and target.id == "__del__" for target in statement.targets)
    return isinstance(statement, ast.FunctionDef) and statement.name == "__del__"
