"""Names that shipped models have gained since a release, which a user's subclass may use for something else.

The text of a shipped model uses such a name like any other. When a subclass takes the name (see ``additions``), the
functions that use it are replaced by guarded versions, which mean the same in all other models:

    self.names(a, b)          ->  self.names(a, b) if self.__has_names__ else Zookeeper.names(self, a, b)
    self.was_wished[i]        ->  self.was_wished[i] if self.__has_was_wished__ else False
    self.was_wished[i] = ...  ->  if self.__has_was_wished__: self.was_wished[i] = ...
"""

import ast
import linecache
import sys
from collections.abc import Collection, Mapping
from functools import cache
from types import CodeType, FunctionType
from typing import Any

from conclave.base.annotations import copy_annotations
from conclave.base.syntax import first_line
from conclave.language.classes.referenced_names import names_in
from conclave.language.params import TIME_UNIT

GAINED: dict[str, dict[str, Any]] = {
    "conclave.models.bully": {"cut_links": 0},
    "conclave.models.chang_roberts": {"initiates": None},
    "conclave.models.chang_roberts_tolerant": {"initiates": None},
    "conclave.models.client_go": {
        "demotion": 0,
        "has_acquired": False,
        "has_polled": True,
        "observed_holder": None,
        "poll_at_once": None,
        "response": 0,
        "stop_sooner": None,
    },
    "conclave.models.echo": {"initiates": None},
    "conclave.models.franklin": {"initiates": None},
    "conclave.models.hirschberg_sinclair": {"initiates": None},
    "conclave.models.identities": {"initiates": None, "initiators": ()},
    "conclave.models.patroni_timed": {"overrun": 0, "takeover_delay": 0},
    "conclave.models.peterson": {"initiates": None},
    "conclave.models.raft": {"was_wished": False},
    "conclave.models.raft_members": {"removed_stand": False},
    "conclave.models.read_lease": {"takeover_delay": 0},
    "conclave.models.ring": {"cut_links": 0, "identities": ()},
    "conclave.models.zookeeper": {"joins_this_round": None, "names": None},
}
"""For each module, the new names that its older functions use. The module or the environment defines them.

A variable or parameter has the value at which it has no effect, a method has None.
"""

GAINED_CHECKS = ("conclave.models.client_go",)
"""The modules whose ``check_parameters`` is new. It only warns a user's subclass, which may model another library."""

GUARDED_TREE = "__conclave_guarded_tree__"
"""The attribute in which a guarded function keeps its syntax tree, since its file has the text without guards."""


def names_gained_by(cls: type) -> list[str]:
    """Return the new names that a class defines itself, if it is a shipped model."""
    common = [TIME_UNIT] if cls.__module__.startswith("conclave.models.") else []  # no function uses it
    return [name for name in (*GAINED.get(cls.__module__, ()), *common) if name in vars(cls)]


def guard_uses(cls: type, names: Collection[str]) -> None:
    """Guard the functions of a model's shipped bases, and of their modules, that use one of ``names``."""
    modules = [sys.modules[base.__module__] for base in cls.__mro__ if base.__module__ in GAINED]
    for holder in (*cls.__mro__, *modules):
        for attribute, function in list(vars(holder).items()):
            if isinstance(function, FunctionType) and not hasattr(function, GUARDED_TREE):
                gained = set(GAINED.get(function.__module__, ())).intersection(names)
                if gained and not gained.isdisjoint(names_in(function.__code__)):
                    setattr(holder, attribute, _guarded(function))


@cache
def _guarded(function: FunctionType) -> FunctionType:
    """Return a guarded copy of a function. The original stays unchanged, because the front end caches by function."""
    code = function.__code__
    module = ast.parse("".join(linecache.getlines(code.co_filename)))
    functions = (node for node in ast.walk(module) if isinstance(node, ast.FunctionDef))
    (tree,) = (node for node in functions if first_line(node) == code.co_firstlineno)

    class_name = function.__qualname__.rpartition(".")[0]
    _Guards(code.co_varnames[0], GAINED[function.__module__], class_name).visit(tree)

    # Compile the whole module, so that super() finds its enclosing class.
    compiled = compile(ast.fix_missing_locations(module), code.co_filename, "exec", dont_inherit=True)
    for name in function.__qualname__.split("."):
        (compiled,) = (inner for inner in compiled.co_consts if isinstance(inner, CodeType) and inner.co_name == name)

    copy = FunctionType(compiled, function.__globals__, function.__name__, function.__defaults__, function.__closure__)
    copy_annotations(function, copy)
    vars(copy).update(vars(function), **{GUARDED_TREE: tree})
    return copy


class _Guards(ast.NodeTransformer):
    """Puts each use of a new name under its flag.

    model: the function's name for the model, such as ``self``.
    names: the module's entry in ``GAINED``.
    class_name: the class whose methods are called if a subclass has taken their names.
    """

    def __init__(self, model: str, names: Mapping[str, Any], class_name: str) -> None:
        self._model = model
        self._names = names
        self._class_name = class_name

    def visit(self, node: ast.AST) -> Any:
        match node:
            case ast.Assign(targets=[target]) | ast.AugAssign(target=target) if name := self._new_name(target):
                node.value = self.visit(node.value)
                return ast.copy_location(ast.If(self._flag(name), [node], []), node)
            case ast.Call(func=ast.Attribute() as method) if name := self._new_name(method):
                node.args = [self.visit(argument) for argument in node.args]
                original = ast.Attribute(ast.Name(self._class_name, ast.Load()), name, ast.Load())
                call = ast.Call(original, [ast.Name(self._model, ast.Load()), *node.args], node.keywords)
                return ast.copy_location(ast.IfExp(self._flag(name), node, call), node)
            case ast.Attribute() | ast.Subscript() if name := self._new_name(node):
                return ast.copy_location(ast.IfExp(self._flag(name), node, ast.Constant(self._names[name])), node)
        return self.generic_visit(node)

    def _new_name(self, node: ast.AST) -> str | None:
        """Return the new name in ``self.name`` or ``self.name[...]``; None for any other expression."""
        match node:
            case ast.Subscript(value=value):
                return self._new_name(value)
            case ast.Attribute(value=ast.Name(id=self._model), attr=name) if name in self._names:
                return name
        return None

    def _flag(self, name: str) -> ast.expr:
        return ast.Attribute(ast.Name(self._model, ast.Load()), f"__has_{name}__", ast.Load())
