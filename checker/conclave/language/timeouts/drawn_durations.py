"""Finds the line at which Python draws a random number for ``after=``. A check would cover only that draw.

This reads the text: from ``after=``, it follows each name to its definitions, also into the user's other modules.
Such a duration is refused. ``durations.py`` also refuses a function by what it returns.
"""

import ast
import sys
from collections.abc import Iterator
from functools import lru_cache
from importlib.util import resolve_name
from math import isclose
from numbers import Real
from typing import Any

from conclave.base.errors import Position
from conclave.base.syntax import statements_in
from conclave.language.diagnostics.source_positions import LIBRARY_DIRS, SHIPPED_DIRS, is_conclave_file

RANGE_REMEDY = "give the whole range, as in after=(150, 300), random=True"

_SOURCES = ("random.", "secrets.", "numpy.random.", "os.urandom.", "os.getrandom.", "uuid.uuid4.")
_GENERATORS = ("Random", "SystemRandom", "default_rng", "RandomState", "Generator")
"""Calling one of these draws nothing yet."""
_COMPREHENSIONS = (ast.ListComp, ast.SetComp, ast.DictComp, ast.GeneratorExp)
_SCOPES = (ast.Module, ast.ClassDef, ast.FunctionDef, ast.Lambda, *_COMPREHENSIONS)
_FILLING_METHODS = ("append", "extend", "insert", "add", "update", "setdefault")


class _File:
    """The definitions in one file. A definition is some code, or the dotted name of what is imported."""

    def __init__(self, tree: ast.AST, path: str, package: str) -> None:
        self.tree = tree
        self.path = path
        self._package = package
        self.calls: list[ast.Call] = []
        self.scopes: dict[ast.AST, tuple[ast.AST, ...]] = {tree: ()}
        """For each node, the scopes around it, the innermost first."""
        self.names: dict[tuple[ast.AST, str], list[ast.AST | str]] = {}
        self.attributes: dict[str, list[ast.AST]] = {}
        self.star_imports: list[str] = []

        for node in ast.walk(tree):
            around = self.scopes[node]
            inside = (node, *around) if isinstance(node, _SCOPES) else around
            self.scopes.update(dict.fromkeys(ast.iter_child_nodes(node), inside))
            self.scopes.update(dict.fromkeys(getattr(node, "decorator_list", ()), around))
            if around:
                self._add_definitions(node, around[0])

    def scope_of(self, name: ast.Name) -> ast.AST:
        """Return the scope that defines a name. The body of a class is not visible in its methods."""
        own, *outer = self.scopes[name]
        visible = [own, *(scope for scope in outer if not isinstance(scope, ast.ClassDef))]
        return next((scope for scope in visible if (scope, name.id) in self.names), self.tree)

    def _add_definitions(self, node: ast.AST, scope: ast.AST) -> None:
        match node:
            case ast.Import(aliases):
                for alias in aliases:
                    module = alias.name if alias.asname else alias.name.partition(".")[0]
                    self._define(scope, alias.asname or module, module)
            case ast.ImportFrom(_, aliases, level) if level <= self._package.count(".") + bool(self._package):
                module = resolve_name("." * level + (node.module or ""), self._package)
                for alias in aliases:
                    if alias.name == "*":
                        self.star_imports.append(module)
                    else:
                        self._define(scope, alias.asname or alias.name, f"{module}.{alias.name}")
            case ast.FunctionDef(name) | ast.arg(name):
                self._define(scope, name, node)
            case ast.Assign(targets, value):
                for target in targets:
                    self._assign(scope, target, value)
            case ast.AnnAssign() | ast.AugAssign() | ast.NamedExpr() if node.value is not None:
                self._assign(scope, node.target, node.value)
            case ast.For() | ast.comprehension():
                self._assign(scope, node.target, node.iter)
            case ast.Call(function, arguments):
                self.calls.append(node)
                if _callee(node) == "shuffle" and arguments:
                    self._assign(scope, arguments[0], node)
                elif isinstance(function, ast.Attribute) and function.attr in _FILLING_METHODS:
                    self._assign(scope, function.value, node)

    def _assign(self, scope: ast.AST, target: ast.AST, value: ast.AST) -> None:
        match target:
            case ast.Name(name):
                self._define(scope, name, value)
            case ast.Attribute(_, name):
                self.attributes.setdefault(name, []).append(value)
            case ast.Subscript(whole) | ast.Starred(whole):
                self._assign(scope, whole, value)
            case ast.Tuple(parts) | ast.List(parts):
                for part in parts:
                    self._assign(scope, part, value)

    def _define(self, scope: ast.AST, name: str, definition: ast.AST | str) -> None:
        self.names.setdefault((scope, name), []).append(definition)
        if isinstance(scope, ast.ClassDef) and isinstance(definition, ast.AST):
            self.attributes.setdefault(name, []).append(definition)


_indexed = lru_cache(maxsize=32)(_File)


class _Search:
    """Its methods yield the draws on which something depends. ``call`` is the last call on the way there."""

    def __init__(self, model: Any) -> None:
        self._model = model
        self._files: dict[str, _File] = {}
        self._factories: tuple[ast.AST, ...] = ()
        self._visited: set[object] = set()
        for cls in type(model).__mro__:
            self._open_module(cls.__module__)

    def of_timeout(self, declaration: Position) -> Iterator[Position]:
        file = self._open(declaration.file)
        if file is None:
            return
        for call in file.calls:
            if _position(file, call) == declaration:
                self._factories = file.scopes[call]
                for keyword in call.keywords:
                    if keyword.arg in ("after", None):
                        yield from self._of_code(file, keyword.value, declaration)

    def _open(self, path: str, package: str = "") -> _File | None:
        if not path or is_conclave_file(path) or path.startswith((*LIBRARY_DIRS, *SHIPPED_DIRS)):
            return None
        if path not in self._files:
            self._files[path] = _indexed(statements_in(path)[0], path, package)
        return self._files[path]

    def _open_module(self, name: str) -> _File | None:
        namespace = getattr(sys.modules.get(name), "__dict__", {})
        return self._open(namespace.get("__file__") or "", namespace.get("__package__") or "")

    def _of_code(self, file: _File, code: ast.AST | str, call: Position, suffix: str = "") -> Iterator[Position]:
        """``suffix`` has the attributes that are read of the code's value, such as ".random.randint"."""
        key = code + suffix if isinstance(code, str) else code
        if key in self._visited:
            return
        self._visited.add(key)

        match code:
            case str():
                yield from self._of_import(code + suffix, call)
            case ast.Name(name) if isinstance(file.scope_of(code), ast.ClassDef):
                yield from self._of_attribute(name, call)
                if not self._is_given(name):  # as in wait = Param(wait)
                    yield from self._of_name(file, file.tree, name, call, suffix)
            case ast.Name(name):
                yield from self._of_name(file, file.scope_of(code), name, call, suffix)
            case ast.Attribute(owner, name):
                yield from self._of_code(file, owner, call, f".{name}{suffix}")
                yield from self._of_attribute(name, call)
            case ast.arg() if (function := file.scopes[code][0]) in self._factories:
                callers = [one for one in file.calls if _callee(one) == getattr(function, "name", None)]
                for caller in callers:
                    yield from self._of_code(file, caller, call)
            case ast.ClassDef():  # only the members that are read count
                return
            case ast.Call(_, [_, *_]) if _callee(code) in _GENERATORS and self._builds_model(file, code):
                return  # a seed selects one of a family of models, as in a test
            case _:
                if isinstance(code, ast.Call) and _callee(code) not in _GENERATORS:
                    call = _position(file, code)
                for child in ast.iter_child_nodes(code):
                    yield from self._of_code(file, child, call)

    def _builds_model(self, file: _File, code: ast.AST) -> bool:
        """Return whether code is in a function that defines the model's class, or in one that calls such a function."""
        scope = file.scopes[code][0]
        factories = {factory.name for factory in self._factories if isinstance(factory, ast.FunctionDef)}
        calls = (call for call in file.calls if scope in file.scopes[call] and _callee(call) in factories)
        return isinstance(scope, ast.FunctionDef) and (scope in self._factories or any(calls))

    def _of_name(self, file: _File, scope: ast.AST, name: str, call: Position, suffix: str) -> Iterator[Position]:
        starred = (f"{module}.{name}" for module in file.star_imports if name in dir(sys.modules.get(module)))
        for definition in file.names.get((scope, name), starred):
            yield from self._of_code(file, definition, call, suffix)

    def _of_import(self, dotted: str, call: Position) -> Iterator[Position]:
        if f"{dotted}.".startswith(_SOURCES):
            yield call
        parts = dotted.split(".")
        for k in reversed(range(1, len(parts))):
            if file := self._open_module(".".join(parts[:k])):
                suffix = "".join(f".{part}" for part in parts[k + 1 :])
                yield from self._of_name(file, file.tree, parts[k], call, suffix)
                return

    def _of_attribute(self, name: str, call: Position) -> Iterator[Position]:
        if self._is_given(name):
            return
        owner = next((cls.__name__ for cls in type(self._model).__mro__ if name in vars(cls)), None)
        for file in list(self._files.values()):
            for definition in file.attributes.get(name, ()):
                scope = file.scopes[definition][0]
                is_of_other_model = name in self._model.parameters and getattr(scope, "name", owner) != owner
                if not is_of_other_model:
                    yield from self._of_code(file, definition, call)

    def _is_given(self, name: str) -> bool:
        """Return whether ``name`` is a parameter that does not have its default."""
        declared = self._model.declared_parameters.get(name)
        if declared is None or not isinstance(declared.default, Real):
            return False
        value = self._model.parameters[name]
        values = value if isinstance(value, tuple) else (value,)
        return not any(isinstance(one, Real) and isclose(one, declared.default) for one in values)


def _callee(call: ast.Call) -> str:
    return str(getattr(call.func, "attr", None) or getattr(call.func, "id", ""))


def _position(file: _File, call: ast.Call) -> Position:
    return Position(file.path, call.lineno, call.col_offset + 1)


def find_drawn_duration(model: Any, declaration: Position | None) -> Position | None:
    """Return where Python draws a number for the duration of the ``timeout`` that is called at ``declaration``."""
    try:
        return None if declaration is None else next(_Search(model).of_timeout(declaration), None)
    except RecursionError:  # a valid model may nest deeper than this search can
        return None
