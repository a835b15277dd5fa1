"""Finds the expression in the author's code that grows along a loop, so that advice can say where to put a bound.

The states show only which variable grows, and that may be a copy of a number from a message or a local variable. So
the loop is executed under ``sys.settrace``, and the operands of each statement are evaluated just before it runs.
"""

from __future__ import annotations

import ast
import linecache
import sys
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from types import FrameType
from typing import Any

from conclave.language.diagnostics.source_positions import LIBRARY_DIRS, is_checker_file, is_environment_file

_STATEMENTS = (ast.Assign, ast.AugAssign, ast.AnnAssign, ast.Expr, ast.Return)
_CONDITIONAL = (ast.IfExp, ast.BoolOp, ast.Compare, ast.Lambda)
"""Operands inside these nodes may be undefined before the statement, or are not stored."""
_ARITHMETIC = (ast.Add, ast.Sub, ast.Mult)
_PURE_FUNCTIONS = ("max", "min", "len", "abs", "sum", "values")


@dataclass(frozen=True)
class Increase:
    """A growing operand: the expression ``number`` in ``line`` of ``function``, whose earliest value is ``first``."""

    function: str
    line: int
    number: str
    first: int
    is_falling: bool


class OperandTracer:
    """Records the operands of sums, differences and products in each iteration of a loop of steps."""

    def __init__(self) -> None:
        self._operands: dict[str, dict[int, list[tuple[int, str]]]] = {}
        self._iterations: list[dict[tuple[str, int, str], list[int]]] = []

    @contextmanager
    def iteration(self) -> Iterator[None]:
        """Trace the steps taken within the block as one iteration."""
        self._iterations.append(defaultdict(list))
        previous = sys.gettrace()
        sys.settrace(self._trace)
        try:
            yield
        finally:
            sys.settrace(previous)

    def increases(self) -> tuple[Increase, ...]:
        """Return, in execution order, the operands whose magnitude grew from the middle iteration to the last."""
        middle = self._iterations[len(self._iterations) // 2]
        increases = []
        for key, values in self._iterations[-1].items():
            last = max(values, key=abs)
            if key in middle and abs(last) > max(map(abs, middle[key])):
                first = next(seen[key][0] for seen in self._iterations if key in seen)
                increases.append(Increase(*key, first, last < 0))
        return tuple(increases)

    def _trace(self, frame: FrameType, event: str, _: object) -> Any:
        file = frame.f_code.co_filename
        if is_checker_file(file) or is_environment_file(file) or file.startswith(LIBRARY_DIRS):
            return None
        if file not in self._operands:
            self._operands[file] = _operands_by_line("".join(linecache.getlines(file, frame.f_globals)))
        if event == "line" and frame.f_code.co_name.isidentifier():
            for line, operand in self._operands[file].get(frame.f_lineno, ()):
                with suppress(Exception):  # Comprehension variables are unbound here.
                    value = eval(operand, frame.f_globals | dict(frame.f_locals))
                    if type(value) is int:
                        self._iterations[-1][frame.f_code.co_name, line, operand].append(value)
        return self._trace


def _operands_by_line(source: str) -> dict[int, list[tuple[int, str]]]:
    """Map each line to the operands of its statement, each paired with the statement's first line."""
    by_line = {}
    with suppress(SyntaxError):
        for statement in ast.walk(ast.parse(source)):
            if isinstance(statement, _STATEMENTS):
                operands = [(statement.lineno, ast.unparse(expr)) for expr in _operands(statement) if _is_pure(expr)]
                for line in range(statement.lineno, (statement.end_lineno or statement.lineno) + 1):
                    by_line[line] = operands
    return by_line


def _operands(node: ast.AST) -> Iterator[ast.expr]:
    if isinstance(node, ast.AugAssign) and isinstance(node.op, _ARITHMETIC):
        yield node.target
    elif isinstance(node, ast.BinOp) and isinstance(node.op, _ARITHMETIC):
        yield from (side for side in (node.left, node.right) if not isinstance(side, (ast.BinOp, *_CONDITIONAL)))
    if not isinstance(node, _CONDITIONAL):
        for part in ast.iter_child_nodes(node):
            yield from _operands(part)


def _is_pure(node: ast.expr) -> bool:
    """Return whether the expression can be evaluated again without side effects."""
    calls = (child.func for child in ast.walk(node) if isinstance(child, ast.Call))
    return all(ast.unparse(callee).rpartition(".")[2] in _PURE_FUNCTIONS for callee in calls)
