"""The variables of one call, in which Python executes pieces of a function and notes the values that they read."""

import ast
from collections.abc import Callable
from copy import deepcopy
from dataclasses import dataclass, field, replace
from functools import lru_cache
from types import CodeType, ModuleType
from typing import Any

from conclave.hints.recording.rewriting import stored_names, text_of
from conclave.semantics.frontend.source import node_position
from conclave.semantics.results.condition import Condition, NamedValues

Formatter = Callable[[Any], str | None]
"""Formats a value, or returns None if it is not worth showing."""

_MAX_VALUE_LENGTH = 200
_COMPREHENSIONS = (ast.ListComp, ast.SetComp, ast.DictComp)
_NOTED = (ast.Name, ast.Attribute, ast.Subscript, ast.Call, ast.BinOp, *_COMPREHENSIONS)

# No source can spell these names.
_NOTE = "%note"
_SUMMAND = "%summand"
_VALUE = "%value"


@dataclass
class Scope:
    """``names`` has both globals and locals, so that comprehensions and inner functions see both.

    bindings: the variables of the enclosing loops.
    origins: the conditions that have decided each Boolean variable.
    """

    file: str
    names: dict[str, Any]
    formatter: Formatter
    bindings: dict[str, str] = field(default_factory=dict)
    origins: dict[str, tuple[Condition, ...]] = field(default_factory=dict)

    def nested(self) -> Scope:
        return replace(self, names=dict(self.names), bindings=dict(self.bindings), origins=dict(self.origins))

    def read(self, node: ast.expr) -> tuple[Any, NamedValues]:
        """Evaluate an expression once. Return its value, and those of the subexpressions that Python has reached."""
        values: list[tuple[str, str]] = []
        summands: dict[str, list[str]] = {}

        def note(text: str, value: Any) -> Any:
            source = f" (from {'; '.join(summands.pop(text))})" if text in summands else ""
            values.extend((text, _shortened(shown + source)) for _, shown in self.named(text, value))
            return value

        def note_summand(text: str, value: Any, /, **targets: Any) -> Any:
            if value:
                case = ", ".join(f"{name} = {self.formatter(target)}" for name, target in targets.items())
                summands.setdefault(text, []).append(case)
            return value

        self._forget(node)
        self.names.update({_NOTE: note, _SUMMAND: note_summand})
        return eval(_noting_code(node, self.file), self.names), tuple(values)

    def named(self, text: str, value: Any) -> NamedValues:
        """Pair an expression with its value, unless that is code or repeats the expression, as ``Role.LEADER`` does."""
        shown = None if callable(value) or isinstance(value, ModuleType) else self.formatter(value)
        if shown is None or shown in (text, text.rpartition(".")[2]) or " at 0x" in shown:
            return ()
        return ((text, _shortened(shown)),)

    def execute(self, node: ast.stmt) -> None:
        self._forget(node)
        exec(_statement_code(node, self.file), self.names)

    def assign(self, target: ast.expr, value: Any) -> None:
        self.names[_VALUE] = value
        self.execute(_assignment(target))

    def bind(self, target: ast.expr, value: Any) -> None:
        """Assign to the variables of a loop."""
        self.assign(target, value)
        for name in stored_names(target):
            self.bindings.update(self.named(name, self.names[name]))

    def matches(self, pattern: ast.pattern, value: Any) -> bool:
        self.names[_VALUE] = value
        self.execute(_matching(pattern))
        return _VALUE not in self.names

    def condition(self, node: ast.AST, value: Any, values: NamedValues = (), text: str = "") -> Condition:
        """Describe an evaluation of ``node``, without the values that the description has already."""
        text = text or text_of(node)
        bindings = tuple(self.bindings.items())
        known = {*bindings, (text, "True"), (text, "False")}
        news = tuple(pair for pair in dict.fromkeys(values) if pair not in known)
        return Condition(node_position(node, self.file), text, bool(value), bindings, news)

    def _forget(self, node: ast.AST) -> None:
        for name in stored_names(node):
            self.origins.pop(name, None)
            self.bindings.pop(name, None)


def _shortened(text: str) -> str:
    return text if len(text) <= _MAX_VALUE_LENGTH else text[:_MAX_VALUE_LENGTH] + "…"


def _load(name: str) -> ast.expr:
    return ast.Name(name, ast.Load())


@lru_cache(maxsize=1024)
def _assignment(target: ast.expr) -> ast.stmt:
    return ast.Assign([target], _load(_VALUE))


@lru_cache(maxsize=1024)
def _matching(pattern: ast.pattern) -> ast.stmt:
    """Return a statement that deletes ``_VALUE`` if it matches."""
    return ast.Match(_load(_VALUE), [ast.match_case(pattern, None, [ast.Delete([ast.Name(_VALUE, ast.Del())])])])


@lru_cache(maxsize=1024)
def _statement_code(node: ast.stmt, file: str) -> CodeType:
    return compile(ast.fix_missing_locations(ast.Module([node], [])), file, "exec")


@lru_cache(maxsize=1024)
def _noting_code(node: ast.expr, file: str) -> CodeType:
    tree = _Noter().visit(deepcopy(node))
    return compile(ast.fix_missing_locations(ast.Expression(tree)), file, "eval")


class _Noter(ast.NodeTransformer):
    """Passes subexpressions through ``_NOTE``, except for those that vary within a comprehension."""

    def __init__(self) -> None:
        self._varying = set[str]()
        self._containers = set[ast.AST]()
        self._callees = set[ast.AST]()

    def visit(self, node: ast.AST) -> Any:
        if isinstance(node, ast.Lambda | ast.JoinedStr) or isinstance(getattr(node, "ctx", None), ast.Store):
            return node

        text = text_of(node) if isinstance(node, _NOTED) and not self._varies(node) else ""
        if isinstance(node, ast.Call):
            self._callees.add(node.func)
        elif text and isinstance(node, ast.Attribute | ast.Subscript) and node not in self._callees:
            self._containers.add(node.value)  # the element says more than all of its container

        outer = self._varying
        self._varying = outer.union(_targets(node))
        self.generic_visit(node)
        self._varying = outer

        if not text or node in self._containers or not isinstance(node, ast.expr):
            return node
        if text.startswith("sum(") and isinstance(node, ast.Call) and node.args:
            _note_summands(text, node.args[0])
        return ast.copy_location(ast.Call(_load(_NOTE), [ast.Constant(text), node], []), node)

    def _varies(self, node: ast.AST) -> bool:
        return any(isinstance(part, ast.Name) and part.id in self._varying for part in ast.walk(node))


def _targets(node: ast.AST) -> list[str]:
    """Return the variables of a comprehension, or none for another node."""
    return [name for clause in getattr(node, "generators", ()) for name in stored_names(clause.target)]


def _note_summands(text: str, summands: ast.expr) -> None:
    if isinstance(summands, ast.GeneratorExp) and not isinstance(summands.elt, ast.Starred):
        targets = [ast.keyword(name, _load(name)) for name in dict.fromkeys(_targets(summands))]
        summands.elt = ast.Call(_load(_SUMMAND), [ast.Constant(text), summands.elt], targets)
