"""Small mistakes in the rules of a model, as authors make them: each changes one place in the text of its file.

Only what rules do is changed, never what properties ask: a wrong claim would not show whether mistakes are caught.
"""

from __future__ import annotations

import ast
import linecache
import sys
from contextlib import redirect_stdout
from dataclasses import dataclass
from pathlib import Path
from types import ModuleType

from conclave.base.errors import Position, UsageError
from conclave.checking.comparing.mutation_operators import mistakes_in
from conclave.checking.sibling_modules import neighbors, package_of
from conclave.language.election import Election
from conclave.language.model import Model

VIEW = (*(name for name, value in vars(Election).items() if callable(value)), "is_alive", "check_parameters")
"""What properties ask, and what no run does."""


@dataclass(frozen=True)
class Mutant:
    """A model with a mistake. kind: which, in words. start, end: the bytes of its file that are replaced by text."""

    file: Path
    title: str
    kind: str
    start: int
    end: int
    text: str

    @property
    def position(self) -> Position:
        """Where the mistake is."""
        before = self.file.read_bytes()[: self.start]
        return Position(str(self.file), before.count(b"\n") + 1, self.start - before.rfind(b"\n"))

    @property
    def source(self) -> str:
        """The whole file with the mistake."""
        source = self.file.read_bytes()
        return (source[: self.start] + self.text.encode() + source[self.end :]).decode()

    @property
    def lines(self) -> tuple[str, str]:
        """The line before and after."""
        at = self.position.line - 1
        return self.file.read_text().splitlines()[at].strip(), self.source.splitlines()[at].strip()

    def load(self) -> type[Model]:
        """The class with the mistake; raises whatever the file raises."""
        package, home = package_of(self.file)
        name = f"{package}.mutant_{self.start}_{abs(hash(self))}".lstrip(".")
        file = f"<{self.file.name} with a mistake in line {self.position.line}: {name}>"
        linecache.cache[file] = (len(self.source), None, self.source.splitlines(keepends=True), file)
        module = sys.modules[name] = ModuleType(name)
        module.__file__, module.__package__ = str(self.file), package
        with neighbors(self.file.parent, home), redirect_stdout(sys.stderr):
            exec(compile(self.source, file, "exec", dont_inherit=True), module.__dict__)
        made: type[Model] = getattr(module, self.title)
        return made


def mutants_of(model: type[Model]) -> list[Mutant]:
    """Every mistake that is made in the rules that a class defines, in the order of the text.

    Bases in the same file count as its own. Raises ``UsageError`` where the class stands in no file.
    """
    file = Path(getattr(sys.modules.get(model.__module__), "__file__", None) or "")
    if not file.is_file():
        raise UsageError(f"{model.__name__} is not defined in a file: mutants are changes in the source of a model")
    source = file.read_bytes()
    starts = [0]
    for line in source.splitlines(keepends=True):
        starts.append(starts[-1] + len(line))
    found = []
    own = _functions(model, model.__module__, ast.parse(source))
    done = _done_by_steps(model)
    for function in (function for name, ones in own.items() if name in done for function in ones):
        for node, kind, text in mistakes_in(function):
            assert node.end_lineno is not None and node.end_col_offset is not None
            start, end = starts[node.lineno - 1] + node.col_offset, starts[node.end_lineno - 1] + node.end_col_offset
            if source[start - 1 : start] + source[end : end + 1] == b"()" and text.startswith("("):
                text = text[1:-1]
            found.append(Mutant(file, model.__name__, kind, start, end, text))
    return sorted(dict.fromkeys(found), key=lambda one: (one.start, one.end))


Functions = dict[str, list[ast.FunctionDef]]
"""By name; several where a class overrides what its base has."""


def _functions(model: type[Model], module: str, tree: ast.Module) -> Functions:
    """The functions of a module, and the methods that it has for a model."""
    found: Functions = {}
    for body in (tree.body, *_bodies(model, module, tree)):
        for node in body:
            if isinstance(node, ast.FunctionDef):
                found.setdefault(node.name, []).append(node)
    return found


def _bodies(model: type[Model], module: str, tree: ast.Module) -> list[list[ast.stmt]]:
    """The bodies of the classes in a module that a model is made of."""
    names = {base.__name__ for base in model.__mro__ if base.__module__ == module}
    return [node.body for node in tree.body if isinstance(node, ast.ClassDef) and node.name in names]


def _done_by_steps(model: type[Model]) -> set[str]:
    """The names of functions that steps call, and neither declarations nor properties, in whatever file they stand."""
    functions: Functions = {}
    declared: list[ast.stmt] = []
    for module in dict.fromkeys(base.__module__ for base in model.__mro__ if base not in Model.__mro__):
        tree = ast.parse(Path(sys.modules[module].__file__ or "").read_bytes())
        for name, ones in _functions(model, module, tree).items():
            functions.setdefault(name, []).extend(ones)
        declared += [n for body in _bodies(model, module, tree) for n in body if not isinstance(n, ast.FunctionDef)]
    asked = {*VIEW, *model.invariant_names, *model.temporal_names, *_names_in(declared)}
    return _reached(functions, {*model.rule_names}) - _reached(functions, asked)


def _reached(functions: Functions, names: set[str]) -> set[str]:
    """These functions, and all that they call."""
    found: set[str] = set()
    waiting = [name for name in names if name in functions]
    while waiting:
        name = waiting.pop()
        if name not in found:
            found.add(name)
            waiting += [other for one in functions[name] for other in _names_in(one.body) if other in functions]
    return found


def _names_in(nodes: list[ast.stmt]) -> set[str]:
    """Names and attributes that occur in some code."""
    inner = [node for outer in nodes for node in ast.walk(outer)]
    return {node.id for node in inner if isinstance(node, ast.Name)} | {
        node.attr for node in inner if isinstance(node, ast.Attribute)
    }
