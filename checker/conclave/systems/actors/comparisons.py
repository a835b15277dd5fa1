"""Records which numbers the user's code compares. The operators only show their operands; Python applies them as usual.

Some comparisons are implicit: a test for truth compares a number or a length with 0, and so does a loop with the number
of its remaining rounds. A remainder or a quotient changes its course when the dividend reaches the divisor.
"""

import ast
import operator
from collections import deque
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import count, filterfalse, pairwise, takewhile
from typing import Any, NamedTuple

from conclave.systems.actors.rewriting import HIDDEN, is_output, iterator_of, unwrapped

Site = tuple[str, int, int]
"""The file and line of an operator or operand, and a number that tells it from others."""

_OPERATORS: dict[type, str] = {ast.Lt: "lt", ast.LtE: "le", ast.Gt: "gt", ast.GtE: "ge", ast.Eq: "eq", ast.NotEq: "ne"}
_MEMBERSHIP = "in"
_COUNTABLE = frozenset((list, tuple, deque, set, dict, type(iter([])), type(iter(())), type(iter(range(0)))))
_MAX_NUMBER = 1e30
"""Keeps out infinity, and integers that fit no float."""
_DIGITS = 3
"""The clocks of programs overshoot by less."""


class Comparison(NamedTuple):
    site: Site
    left: float
    right: float
    is_true: bool

    @property
    def gap(self) -> float:
        return round(abs(self.left - self.right), _DIGITS)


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
    if not _recordings:
        return value
    _operands[site] = _number(value)
    left = None if left_site is None else _operands.get(left_site)
    rights = [value]
    if relation == _MEMBERSHIP:
        relation = "eq"
        rights = _thresholds_of(value)
    for right in map(_number, rights):
        if left is not None and right is not None:
            _recordings[-1].add(Comparison(site, left, right, getattr(operator, relation)(left, right)))
    return value


def _thresholds_of(collection: Any) -> list[Any]:
    if type(collection) is range:
        return [collection.start, collection.stop]
    return [*collection] if type(collection) in (tuple, list, set, frozenset, dict) else []


def tested(value: Any, site: Site, is_window: bool = False) -> Any:
    if _recordings:
        number = _until_uniform(value) if is_window else _remaining(unwrapped(value))
        if number is not None:
            _recordings[-1].add(Comparison(site, number, 0, bool(number)))
    return value


def _remaining(value: Any) -> float | None:
    while type(value) in (enumerate, zip):
        value = next(iter(value.__reduce__()[1]), None)
    return operator.length_hint(value) if type(value) in _COUNTABLE else _number(value)


def _until_uniform(window: Any) -> int | None:
    """Return how many more results like the last one would fill a window of recent results."""
    if type(window) not in (deque, list) or not window:
        return None
    alike = [*takewhile(lambda result: result is window[-1], reversed(window))]
    return (getattr(window, "maxlen", None) or len(window)) - len(alike)


def _number(value: Any) -> float | None:
    if issubclass(type(value), tuple) and len(value):  # such as a ballot
        value = value[0]
    return round(value, _DIGITS) if type(value) in (int, float) and abs(value) < _MAX_NUMBER else None


@contextmanager
def observing_comparisons(tree: ast.Module, file: str) -> Iterator[None]:
    """Change a module at the end of a block that may ``rewrite`` it, which would take the new calls for waits."""
    nodes: list[ast.AST] = [tree]
    for node in nodes:  # the list grows during the loop
        nodes += filterfalse(_only_prints, ast.iter_child_nodes(node))
    windows = [node for node in nodes if isinstance(node, ast.Call) and getattr(node.func, "id", "") in ("any", "all")]
    yield

    observer = _Observer(file)
    for node in nodes:
        observer.observe(node)
    for call in windows:
        observer.observe_window(call)
    ast.fix_missing_locations(tree)


def _only_prints(node: ast.AST) -> bool:
    """A line in the log at each hundredth heartbeat is nothing to wait for."""
    match node:
        case ast.Expr(ast.Call() as call):
            return is_output(call)
        case ast.If(test, body, others):
            may_act = any(isinstance(part, ast.Call | ast.Await | ast.NamedExpr) for part in ast.walk(test))
            return not may_act and all(map(_only_prints, body + others))
    return False


class _Observer:
    def __init__(self, file: str) -> None:
        self._file = file
        self._numbers = count()

    def observe(self, node: ast.AST) -> None:
        match node:
            case ast.Compare(left, relations, others) if all(type(one) in _OPERATORS for one in relations):
                names = [_OPERATORS[type(one)] for one in relations]
                node.left, *node.comparators = self._compared([left, *others], names)
            case ast.Compare(left, [ast.In() | ast.NotIn()], [choices]):
                node.left, *node.comparators = self._compared([left, choices], [_MEMBERSHIP])
            case ast.BinOp(left, ast.Mod() | ast.FloorDiv(), right):
                node.left, node.right = self._compared([left, right], ["ge"])
            case ast.If() | ast.While() | ast.IfExp() | ast.Assert():
                node.test = self._tested(node.test)
            case ast.UnaryOp(ast.Not()):
                node.operand = self._tested(node.operand)
            case ast.BoolOp():
                node.values = [*map(self._tested, node.values)]
            case ast.For() if (iterator := iterator_of(node)) is not None:
                node.body.insert(1, ast.Expr(self._tested(iterator)))
            case ast.GeneratorExp(_, [first, *_]):  # Python names its iterator ".0"
                rounds = self._tested(ast.copy_location(ast.Name(".0", ast.Load()), node))
                first.ifs.insert(0, ast.Compare(rounds, [ast.IsNot()], [ast.Constant(None)]))

    def observe_window(self, call: ast.Call) -> None:
        match call.args:
            case [window] if not isinstance(window, ast.Starred):
                call.args = [_call("tested", window, self._site(call), True)]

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
