"""The durations of actors that read their clock: their timers, and the constants that their source combines with times.

``now()`` is a plain ``int``, so times are followed by name: a name that is ever assigned a time stands for one.
"""

import ast
import inspect
import math
import operator
from collections.abc import Iterator, Mapping
from contextlib import suppress
from typing import Any

from conclave.base.errors import Position
from conclave.base.syntax import definition_of
from conclave.language.diagnostics.source_positions import is_checker_file
from conclave.systems.actors.last_tick import Duration, longest_of
from conclave.systems.actors.local import Behavior
from conclave.systems.actors.process import Clock

NEVER = 50_000
"""Ticks. No ``last_tick`` is twice as late, so such a number stands for "never"."""
_OPERATORS: dict[type, Any] = {
    ast.Add: operator.add,
    ast.Sub: operator.sub,
    ast.Mult: operator.mul,
    ast.Div: operator.truediv,
    ast.FloorDiv: operator.floordiv,
}


def longest_duration(behavior: Behavior) -> Duration:
    timers = {timer for _, outcome in behavior.outcomes() for timer in outcome.ticks}
    found = [Duration(ticks) for name, ticks in timers if name is not Clock.clock]

    config = behavior.config
    for cls in dict.fromkeys(config.classes):
        found += _Source(cls, {**config.values, "me": config.n - 1}).durations()
    return longest_of(*found)


class _Source:
    """The methods of a class. ``self.lease`` and ``lease`` count as one name."""

    def __init__(self, cls: type, parameters: Mapping[str, Any]) -> None:
        self._nodes: list[tuple[str, ast.AST]] = []
        self._values: dict[str, Any] = {}
        members = [item for base in cls.__mro__[::-1] for item in vars(base).items()]
        for _, member in members:
            self._read(getattr(member, "fget", member))
        self._values |= {**dict(members), **parameters}

        self._times = {"now"}
        known = 0
        while known != len(self._times):
            known = len(self._times)
            self._times |= {name for name, value in self._assignments() if self._is_time(value)}
        for name, value in self._assignments():
            self._values[name] = max(self._amount(value), _as_amount(self._values.get(name)))

    def _read(self, function: Any) -> None:
        if not inspect.isfunction(function) or is_checker_file(file := function.__code__.co_filename):
            return
        tree = definition_of(function)
        if tree is None:  # then only the long runs meet its durations
            return
        self._nodes += [(file, node) for node in ast.walk(tree)]
        with suppress(ValueError):  # a variable of the closure has no value
            self._values |= {**function.__globals__, **inspect.getclosurevars(function).nonlocals}

    def _assignments(self) -> Iterator[tuple[str, ast.expr]]:
        for _, node in self._nodes:
            match node:
                case ast.Assign(targets, value):
                    yield from ((_name_of(target), value) for target in targets if _name_of(target))
                case ast.AnnAssign(target, _, ast.expr() as value) | ast.NamedExpr(target, value):
                    yield _name_of(target), value
                case ast.FunctionDef(name):
                    results = (one.value for one in ast.walk(node) if isinstance(one, ast.Return))
                    yield from ((name, result) for result in results if result)

    def _is_time(self, node: ast.expr) -> bool:
        return not isinstance(node, ast.Compare) and any(_name_of(part) in self._times for part in ast.walk(node))

    def _amount(self, node: ast.expr) -> float:
        """Return the value of an expression, with 0 for each part that is not constant."""
        match node:
            case ast.Constant(value):
                return _as_amount(value)
            case ast.BinOp(left, kind, right) if type(kind) in _OPERATORS:
                with suppress(ZeroDivisionError):
                    return _as_amount(_OPERATORS[type(kind)](self._amount(left), self._amount(right)))
        return 0 if self._is_time(node) else _as_amount(self._values.get(_name_of(node)))

    def durations(self) -> Iterator[Duration]:
        for file, node in self._nodes:
            match node:
                case ast.Compare(left, _, others):
                    operands = [left, *others]
                case ast.BinOp(left, ast.Add() | ast.Sub(), right):
                    operands = [left, right, node]
                case ast.BinOp(left, ast.FloorDiv() | ast.Mod(), right) | ast.AugAssign(left, ast.Add(), right):
                    operands = [left, right]
                case _:
                    continue
            if any(map(self._is_time, operands)):
                ticks = math.ceil(max(abs(self._amount(operand)) for operand in operands))
                yield Duration(ticks, Position(file, node.lineno, 1))


def _as_amount(value: Any) -> float:
    return value if isinstance(value, int | float) and abs(value) < NEVER else 0


def _name_of(node: ast.AST) -> str:
    match node:
        case ast.Name(name) | ast.Attribute(_, name):
            return name
        case ast.Subscript(owner) | ast.Call(owner):
            return _name_of(owner)
    return ""
