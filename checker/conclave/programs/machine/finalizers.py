"""Notes the objects of a process that have a finalizer, among which ``programs/collector.py`` looks for garbage."""

import ast
import weakref
from typing import Any

from conclave.actors.rewriting import HIDDEN
from conclave.programs.machine.scheduler import Machine


def track(value: Any) -> None:
    machine = Machine.current
    if machine is not None and machine.running is not None and type(value).__weakrefoffset__:
        machine.finalizable.pop(id(value), None)  # a dead object may have had the address, and the order counts
        machine.finalizable[id(value)] = weakref.ref(value)


def track_instances(tree: ast.Module, only: str | None = None) -> None:
    """Let the classes with ``__del__`` track their instances: in ``__init__``, or without that in each method."""
    for cls in ast.walk(tree):
        if not isinstance(cls, ast.ClassDef) or only not in (None, cls.name) or not any(map(_is_finalizer, cls.body)):
            continue
        functions = [node for node in cls.body if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)]
        initializers = [function for function in functions if function.name == "__init__"]
        for method in initializers or functions:
            parameters = [*method.args.posonlyargs, *method.args.args]
            if parameters and parameters[0].arg == "self" and not _is_finalizer(method):
                call = ast.Call(ast.Name(f"{HIDDEN}track", ast.Load()), [ast.Name("self", ast.Load())], [])
                statement = ast.fix_missing_locations(ast.copy_location(ast.Expr(call), method.body[0]))
                method.body.insert(int(ast.get_docstring(method) is not None), statement)


def _is_finalizer(statement: ast.stmt) -> bool:
    if isinstance(statement, ast.Assign):
        return any(isinstance(target, ast.Name) and target.id == "__del__" for target in statement.targets)
    return isinstance(statement, ast.FunctionDef) and statement.name == "__del__"
