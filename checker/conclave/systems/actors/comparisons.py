"""Records which numbers the user's code compares. The operators only show their operands; Python applies them as usual.

Some comparisons are implicit: a test for truth compares a number or a length with 0, and so does a loop with the number
of its remaining rounds. A lookup compares with each key, or the last index. A remainder or a quotient changes its
course at the divisor.
"""

import ast
import operator
from collections import deque
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import count, filterfalse, pairwise, product
from typing import Any, NamedTuple

from conclave.systems.actors.rewriting import HIDDEN, is_output, iterator_of

Site = tuple[str, int, int]
"""The file and line of an operator or operand, and a number that tells it from others."""

_OPERATORS: dict[type, str] = {ast.Lt: "lt", ast.LtE: "le", ast.Gt: "gt", ast.GtE: "ge", ast.Eq: "eq", ast.NotEq: "ne"}
_MEMBERSHIP = "in"
_TABLE = "keys"
_COUNTABLE: tuple[type, ...] = (list, tuple, deque, set, dict, type(iter([])), type(iter(())), type(iter(range(0))))
_FIXED_KEYS = (ast.Slice, ast.Tuple, ast.Constant, ast.UnaryOp)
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
_operands: dict[Site | None, list[float | None]] = {}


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
    _operands[site] = _thresholds_of(value, relation)
    test = getattr(operator, relation, operator.eq)
    for left, right in product(_operands.get(left_site, ()), _operands[site]):
        if left is not None and right is not None:
            _recordings[-1].add(Comparison(site, left, right, test(left, right)))
    return value


def _thresholds_of(value: Any, relation: str) -> list[float | None]:
    if relation == _TABLE:
        if type(value) in (list, tuple):
            return [len(value) - 1]
        return [*map(_number, dict.keys(value))] if issubclass(type(value), dict) else []
    if relation != _MEMBERSHIP:
        return [_number(value)]
    if type(value) is range:
        return [value.start, value.stop]
    return [*map(_number, value)] if type(value) in (tuple, list, set, frozenset, dict) else []


def tested(value: Any, site: Site) -> Any:
    if _recordings:
        number = operator.length_hint(value) if type(value) in _COUNTABLE else _number(value)
        if number is not None:
            _recordings[-1].add(Comparison(site, number, 0, bool(number)))
    return value


def _number(value: Any) -> float | None:
    if issubclass(type(value), tuple) and len(value):  # such as a ballot
        value = value[0]
    cls = type(value)
    if cls is not bool and issubclass(cls, int):
        value = int.__int__(value)
    elif cls in (str, bytes) and value.isascii() and value.isdigit():  # as stores return their numbers
        value = float(value)
    elif cls.__name__ == "timedelta":  # a program has its own copies of these classes
        value = value.total_seconds()
    elif cls.__name__ in ("Decimal", "Fraction"):
        value = float(value)
    return rounded(value) if type(value) in (int, float) and abs(value) < _MAX_NUMBER else None


def rounded(number: float) -> float:
    return round(number, _DIGITS) or float(f"{number:.3g}")


@contextmanager
def observing_comparisons(tree: ast.Module, file: str) -> Iterator[None]:
    """Change a module at the end of a block that may ``rewrite`` it, which would take the new calls for waits."""
    nodes: list[ast.AST] = [tree]
    for node in nodes:  # the list grows during the loop
        nodes += filterfalse(_only_prints, ast.iter_child_nodes(node))
    calls = [(node, node.func) for node in nodes if isinstance(node, ast.Call)]
    yield

    observer = _Observer(file)
    for node in nodes:
        observer.observe(node)
    for call, function in calls:
        observer.observe_lookup(call, function)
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
            case ast.BinOp(left, ast.Mod() | ast.FloorDiv() | ast.BitAnd(), right):
                node.left, node.right = self._compared([left, right], ["ge"])
            case ast.Subscript(table, key, ast.Load()) if not isinstance(key, _FIXED_KEYS):
                node.value, node.slice = self._compared([table, key], ["eq"], _TABLE)
            case ast.Match(subject, cases):
                both = self._compared([_literals_of(cases, subject), subject], ["eq"], _MEMBERSHIP)
                node.subject = ast.Subscript(ast.Tuple(both, ast.Load()), ast.Constant(1), ast.Load())
            case ast.If() | ast.While() | ast.IfExp() | ast.Assert():
                node.test = self._tested(node.test)
            case ast.UnaryOp(ast.Not()):
                node.operand = self._tested(node.operand)
            case ast.BoolOp():
                node.values = [*map(self._tested, node.values)]
            case ast.For() if (iterator := iterator_of(node)) is not None:
                node.body.insert(1, ast.Expr(self._tested(iterator)))

    def observe_lookup(self, call: ast.Call, function: ast.expr) -> None:
        match function, call.args:
            case ast.Attribute(table, "get") as method, [key, *_] if not isinstance(key, ast.Starred | ast.Constant):
                method.value, call.args[0] = self._compared([table, key], ["eq"], _TABLE)

    def _compared(self, operands: list[ast.expr], relations: list[str], first: str = "") -> list[ast.expr]:
        sites = [*map(self._site, operands)]
        rights = zip(operands[1:], relations, pairwise(sites), strict=True)
        calls = [_call("compared", right, site, relation, left) for right, relation, (left, site) in rights]
        return [_call("compared", operands[0], sites[0], first), *calls]

    def _tested(self, value: ast.expr) -> ast.expr:
        is_plain = isinstance(value, ast.Compare | ast.BoolOp | ast.UnaryOp | ast.Constant)
        return value if is_plain else _call("tested", value, self._site(value))

    def _site(self, node: ast.expr) -> Site:
        return self._file, node.lineno, next(self._numbers)


def _literals_of(cases: list[ast.match_case], place: ast.expr) -> ast.expr:
    parts = (part for case in cases for part in ast.walk(case.pattern))
    literals: Any = tuple(part.value for part in parts if isinstance(part, ast.Constant))
    return ast.copy_location(ast.Constant(literals), place)


def _call(helper: str, value: ast.expr, *details: Any) -> ast.Call:
    arguments = [value, *map(ast.Constant, details)]
    return ast.copy_location(ast.Call(ast.Name(HIDDEN + helper, ast.Load()), arguments, []), value)
