"""Which lines of a model increase a number that grows: found by watching the model's own Python take steps."""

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

from conclave.language.source_places import LIBRARIES, is_environment, is_tool

_STATEMENTS = (ast.Assign, ast.AugAssign, ast.AnnAssign, ast.Expr, ast.Return)
_CONDITIONAL = (ast.IfExp, ast.BoolOp, ast.Compare, ast.Lambda)
"""What is inside of these may have no value before the statement, or is not stored."""
_ARITHMETIC = (ast.Add, ast.Sub, ast.Mult)
_PURE = ("max", "min", "len", "abs", "sum", "values")


@dataclass(frozen=True)
class Increase:
    """The statement in ``line`` of ``function`` computes with ``number``, an expression. first: its earliest value."""

    function: str
    line: int
    number: str
    first: int
    is_falling: bool


class Watcher:
    """Notes the operands of sums, differences and products, in each round of a loop of steps."""

    def __init__(self) -> None:
        self._operands: dict[str, dict[int, list[tuple[int, str]]]] = {}
        self._rounds: list[dict[tuple[str, int, str], list[int]]] = []

    @contextmanager
    def round(self) -> Iterator[None]:
        """Watch the steps that are taken while the block runs."""
        self._rounds.append(defaultdict(list))
        before = sys.gettrace()
        sys.settrace(self._see)
        try:
            yield
        finally:
            sys.settrace(before)

    def increases(self) -> tuple[Increase, ...]:
        """The operands that are further from 0 in the last round than in the middle one, in the order of execution."""
        middle, found = self._rounds[len(self._rounds) // 2], []
        for key, values in self._rounds[-1].items():
            last = max(values, key=abs)
            if key in middle and abs(last) > max(map(abs, middle[key])):
                first = next(seen[key][0] for seen in self._rounds if key in seen)
                found.append(Increase(*key, first, last < 0))
        return tuple(found)

    def _see(self, frame: FrameType, event: str, _: object) -> Any:
        file = frame.f_code.co_filename
        if is_tool(file) or is_environment(file) or file.startswith(LIBRARIES):
            return None
        if file not in self._operands:
            self._operands[file] = _operands_by_line("".join(linecache.getlines(file, frame.f_globals)))
        if event == "line" and frame.f_code.co_name.isidentifier():
            for line, number in self._operands[file].get(frame.f_lineno, ()):
                with suppress(Exception):  # a name of a comprehension has no value here
                    if type(value := eval(number, frame.f_globals | dict(frame.f_locals))) is int:
                        self._rounds[-1][frame.f_code.co_name, line, number].append(value)
        return self._see


def _operands_by_line(source: str) -> dict[int, list[tuple[int, str]]]:
    """For each line, the operands in its statement, with the line in which that begins."""
    found = {}
    with suppress(SyntaxError):
        for statement in ast.walk(ast.parse(source)):
            if isinstance(statement, _STATEMENTS):
                operands = [(statement.lineno, ast.unparse(one)) for one in _operands(statement) if _is_pure(one)]
                for line in range(statement.lineno, (statement.end_lineno or statement.lineno) + 1):
                    found[line] = operands
    return found


def _operands(node: ast.AST) -> Iterator[ast.expr]:
    if isinstance(node, ast.AugAssign) and isinstance(node.op, _ARITHMETIC):
        yield node.target
    elif isinstance(node, ast.BinOp) and isinstance(node.op, _ARITHMETIC):
        yield from (one for one in (node.left, node.right) if not isinstance(one, (ast.BinOp, *_CONDITIONAL)))
    if not isinstance(node, _CONDITIONAL):
        for part in ast.iter_child_nodes(node):
            yield from _operands(part)


def _is_pure(node: ast.expr) -> bool:
    """Whether it can be computed once more without an effect."""
    calls = (one.func for one in ast.walk(node) if isinstance(one, ast.Call))
    return all(ast.unparse(one).rpartition(".")[2] in _PURE for one in calls)
