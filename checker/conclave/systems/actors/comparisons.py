"""Records which numbers the user's code compares. The operators only show their operands; Python applies them as usual.

Some comparisons are implicit: a test for truth compares a number or a length with 0, and so does a loop with the number
of its remaining rounds. A remainder or a quotient changes its course when the dividend reaches the divisor.
"""

import ast
import operator
from collections import deque
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import count, pairwise
from typing import Any, NamedTuple

from conclave.systems.actors.rewriting import HIDDEN, is_hold, iterator_of

Site = tuple[str, int, int]
"""The file and line of an operator or operand, and a number that tells it from others."""

_OPERATORS: dict[type, str] = {ast.Lt: "lt", ast.LtE: "le", ast.Gt: "gt", ast.GtE: "ge", ast.Eq: "eq", ast.NotEq: "ne"}
_COUNTABLE = frozenset((list, tuple, deque, set, dict, type(iter([])), type(iter(())), type(iter(range(0)))))
_MAX_NUMBER = 500_000
"""A larger number is a timestamp, or stands for "never"."""
_DIGITS = 3
"""The clocks of programs overshoot by less."""


class Comparison(NamedTuple):
    site: Site
    left: float
    right: float
    is_true: bool


_recordings: list[set[Comparison]] = []
_operands: dict[Site, float | None] = {}


@contextmanager
def recording() -> Iterator[set[Comparison]]:
    """The caller holds the ``ROW_LOCK``."""
    _recordings.append(set())
    try:
        yield _recordings[-1]
    finally:
        _recordings.pop()


def compared(value: Any, site: Site, relation: str = "", left_site: Site | None = None) -> Any:
    if _recordings:
        right = _operands[site] = _number(value)
        left = None if left_site is None else _operands.get(left_site)
        if left is not None and right is not None:
            _recordings[-1].add(Comparison(site, left, right, getattr(operator, relation)(left, right)))
    return value


def tested(value: Any, site: Site) -> Any:
    if _recordings:
        number = operator.length_hint(value) if type(value) in _COUNTABLE else _number(value)
        if number is not None:
            _recordings[-1].add(Comparison(site, number, 0, bool(number)))
    return value


def _number(value: Any) -> float | None:
    return round(value, _DIGITS) if type(value) in (int, float) and abs(value) < _MAX_NUMBER else None


def observe_comparisons(tree: ast.Module, file: str) -> None:
    """Change a module after ``rewrite``, which would take the new calls for waits."""
    observer = _Observer(file)
    for node in [*ast.walk(tree)]:
        observer.observe(node)
    ast.fix_missing_locations(tree)


class _Observer:
    def __init__(self, file: str) -> None:
        self._file = file
        self._numbers = count()

    def observe(self, node: ast.AST) -> None:
        match node:
            case ast.Compare(left, relations, others) if all(type(one) in _OPERATORS for one in relations):
                names = [_OPERATORS[type(one)] for one in relations]
                node.left, *node.comparators = self._compared([left, *others], names)
            case ast.BinOp(left, ast.Mod() | ast.FloorDiv(), right):
                node.left, node.right = self._compared([left, right], ["ge"])
            case ast.If() | ast.While() | ast.IfExp() | ast.Assert():
                node.test = self._tested(node.test)
            case ast.UnaryOp(ast.Not()):
                node.operand = self._tested(node.operand)
            case ast.BoolOp() if not is_hold(node):
                node.values = [*map(self._tested, node.values)]
            case ast.For() if (iterator := iterator_of(node)) is not None:
                node.body.insert(1, ast.Expr(self._tested(iterator)))

    def _compared(self, operands: list[ast.expr], relations: list[str]) -> list[ast.expr]:
        sites = [*map(self._site, operands)]
        rights = zip(operands[1:], relations, pairwise(sites), strict=True)
        calls = [_call("compared", right, site, relation, left) for right, relation, (left, site) in rights]
        return [_call("compared", operands[0], sites[0]), *calls]

    def _tested(self, value: ast.expr) -> ast.expr:
        is_plain = isinstance(value, ast.Compare | ast.BoolOp | ast.UnaryOp | ast.Constant)
        return value if is_plain else _call("tested", value, self._site(value))

    def _site(self, node: ast.expr) -> Site:
        return self._file, node.lineno, next(self._numbers)


def _call(helper: str, value: ast.expr, *details: Any) -> ast.Call:
    arguments = [value, *map(ast.Constant, details)]
    return ast.copy_location(ast.Call(ast.Name(HIDDEN + helper, ast.Load()), arguments, []), value)
