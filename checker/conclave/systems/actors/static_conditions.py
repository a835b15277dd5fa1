"""Constant evaluation of conditions in an actor's source, from parameters, constants and disabled faults."""

import ast
import sys
from collections import defaultdict
from enum import Enum
from typing import Any

from conclave.systems.actors.config import ActorConfig

UNKNOWN: Any = object()

_PLAIN = (bool, int, float, str, type(None), tuple, frozenset, range, Enum)
_PURE = {function.__name__: function for function in (len, range, min, max, abs, bool, int, any, all, sum, sorted)}
_MAX_DEPTH = 4
"""Limits a chain of variables that are derived from each other, which may be a cycle."""


class ConstantEvaluator:
    """Evaluates the expressions of one class that have the same value in all states."""

    def __init__(self, config: ActorConfig, cls: type, module: ast.Module, has_suspicions: bool) -> None:
        self._config = config
        self._cls = cls
        self._has_suspicions = has_suspicions
        self._globals = vars(sys.modules[cls.__module__]) if cls.__module__ in sys.modules else {}
        self._assigned: defaultdict[str, list[ast.expr | None]] = defaultdict(list)
        """The values that the file assigns to each name and attribute; None for one that is not explicit."""

        values: dict[ast.expr, ast.expr | None] = {}
        for statement in ast.walk(module):
            if isinstance(statement, ast.Assign):
                values |= dict.fromkeys(statement.targets, statement.value)
            elif isinstance(statement, ast.AnnAssign):
                values[statement.target] = statement.value

        for function in (node for node in ast.walk(module) if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)):
            for node in ast.walk(function):
                if isinstance(node, ast.arg):
                    self._assigned[node.arg].append(None)
                elif isinstance(node, ast.Name | ast.Attribute) and isinstance(node.ctx, ast.Store):
                    name = node.id if isinstance(node, ast.Name) else f".{node.attr}"
                    self._assigned[name].append(values.get(node))

    def rules_out(self, test: ast.expr, wanted: bool) -> bool:
        """Return whether a condition never has the truth value ``wanted``, for any actor of the class."""
        members = [me for me, cls in enumerate(self._config.classes) if cls is self._cls]
        return all(self._truth(test, me) is (not wanted) for me in members)

    def is_fixed(self, expression: ast.expr) -> bool:
        """Return whether an expression has the same value in all states."""
        return self._value(expression, self._config.classes.index(self._cls), 0) is not UNKNOWN

    def _truth(self, test: ast.expr, me: int) -> bool | None:
        match test:
            case ast.BoolOp(op, parts):
                truths = [self._truth(part, me) for part in parts]
                decisive = isinstance(op, ast.Or)
                if decisive in truths:
                    return decisive
                if None in truths:
                    return None
                return not decisive
            case ast.UnaryOp(ast.Not(), operand):
                truth = self._truth(operand, me)
                return None if truth is None else not truth
            case ast.Call(ast.Attribute(attr="suspects")) if not self._has_suspicions:
                return False
            case ast.Call(ast.Name("any" | "all" as name), [ast.GeneratorExp(element) | ast.ListComp(element)]):
                if self._truth(element, me) is False or (name == "all" and self._truth(element, me)):
                    return self._truth(element, me)
            case ast.ListComp(_, loops) | ast.SetComp(_, loops):
                if any(self._truth(part, me) is False for loop in loops for part in (loop.iter, *loop.ifs)):
                    return False

        value = self._value(test, me, 0)
        return None if value is UNKNOWN else bool(value)

    def _value(self, expression: ast.expr, me: int, depth: int) -> Any:
        names: dict[str, Any] = {}
        evaluator = self

        class Substitution(ast.NodeTransformer):
            def visit(self, node: ast.AST) -> Any:
                if not isinstance(node, ast.Name | ast.Attribute):
                    return self.generic_visit(node)
                name = f"value{len(names)}"
                names[name] = evaluator._look_up(node, me, depth)
                return ast.Name(name, ast.Load())

        try:
            # The transformer changes a tree in place, so it gets a copy.
            source = ast.unparse(Substitution().visit(ast.parse(f"({ast.unparse(expression)})", mode="eval")))
            is_known = all(value is not UNKNOWN for value in names.values())
            return eval(source, {"__builtins__": {}, **names}) if is_known else UNKNOWN
        except Exception:  # it is valid only under another condition, or within its function
            return UNKNOWN

    def _look_up(self, node: ast.expr, me: int, depth: int) -> Any:
        """Return the value of a name or an attribute, if it is plain and never changes."""
        match node:
            case ast.Attribute(ast.Name("self"), "me"):
                return me
            case ast.Attribute(ast.Name("self"), "others"):
                return [j for j in range(self._config.n) if j != me]
            case ast.Attribute(ast.Name("self"), name):
                if self._assigned[f".{name}"]:
                    if hasattr(self._cls, name):  # the class's value holds until the assignment
                        return UNKNOWN
                    return self._derived(f".{name}", me, depth)
                if name == "n" or (name in self._config.values and hasattr(self._cls, name)):
                    return self._config.values[name]
                value = UNKNOWN if name in ("leader", "term") else getattr(self._cls, name, UNKNOWN)
            case ast.Attribute(ast.Name(owner), name) if isinstance(self._globals.get(owner), type):
                value = getattr(self._globals[owner], name, UNKNOWN)
            case ast.Name(name) if self._assigned[name]:
                return self._derived(name, me, depth)
            case ast.Name(name):
                if name in _PURE and name not in self._globals:
                    return _PURE[name]
                value = self._globals.get(name, UNKNOWN)
            case _:
                return UNKNOWN
        return value if isinstance(value, _PLAIN) else UNKNOWN

    def _derived(self, name: str, me: int, depth: int) -> Any:
        """Return the value of a variable that is assigned once, from parameters: ``self.quorum = self.n // 2 + 1``."""
        [source, *rest] = self._assigned[name]
        if rest or source is None or depth > _MAX_DEPTH:
            return UNKNOWN
        if not any(isinstance(part, ast.Name) for part in ast.walk(source)):
            return UNKNOWN  # a literal is an initial value, and never changing it may be the bug
        value = self._value(source, me, depth + 1)
        is_plain = isinstance(value, _PLAIN) and not isinstance(value, Enum)
        return value if is_plain and not isinstance(source, ast.Name) else UNKNOWN
