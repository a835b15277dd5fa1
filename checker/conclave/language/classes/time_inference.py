"""Finds the parameters of a model that are times in its unit.

Two values have the same unit if the model adds, compares or assigns them. So a parameter is a time if such links lead
from it to a duration, a clock, a ``Timer`` or an ``Instant``. A product or a quotient links nothing, since
``missed * period`` has a count, and ``1000 * ttl`` a time in another unit. ``Param(..., time=True)`` says the rest.

Only the reading and the listing of parameters ask this module. No verdict depends on it.
"""

import ast
from collections.abc import Iterator
from typing import Any
from weakref import WeakKeyDictionary

from conclave.base.syntax import definition_of, walk_code
from conclave.language.classes.bytecode import computed_parts, functions_of, is_environment_class
from conclave.language.classes.marks import mark_value
from conclave.language.data.expressions import Expression
from conclave.language.data.sizes import nested_declarations
from conclave.language.params import Parameter
from conclave.language.timeouts.parameters import SLOW_LINKS, TimeParameter
from conclave.language.timeouts.suspend_parameters import SuspendParameter
from conclave.language.timers import Instant, Ticks
from conclave.language.truncation import declared_units

_TIME = "a time"
"""Stands among the names for every duration."""
_KNOWN = WeakKeyDictionary[type, frozenset[str]]()
_KEEPING_UNIT = ("min", "max", "abs", "round", "int")


def is_time_parameter(cls: Any, name: str) -> bool:
    return _is_built_in_time(cls, name) or name in own_times(cls)


def _is_built_in_time(cls: Any, name: str) -> bool:
    parameter = cls.declared_parameters[name]
    if isinstance(parameter, TimeParameter):
        return name != SLOW_LINKS
    if isinstance(parameter, SuspendParameter):
        return parameter.is_time
    if parameter.is_of_wall_clocks:
        return name == "skew"
    return name == "drift" and hasattr(cls, "spend_drift")


def own_times(cls: Any) -> frozenset[str]:
    """Return the times among the parameters that a model and its bases have declared for themselves."""
    if cls not in _KNOWN:
        _KNOWN[cls] = frozenset(_find_own_times(cls))
    return _KNOWN[cls]


def _find_own_times(cls: Any) -> set[str]:
    parameters: dict[str, Parameter] = getattr(cls, "declared_parameters", {})
    if not parameters:  # a mix-in
        return set()
    numbers = {name for name, parameter in parameters.items() if parameter.is_number}
    built_in = {name for name in numbers if _is_built_in_time(cls, name)}
    stated = {name: _stated(cls, name) for name in numbers}
    excluded = {name for name in numbers if stated[name] is False}

    times = {_TIME, *built_in, *(name for name in numbers if stated[name])}
    times |= {clock for clock in ("now", "monotonic") if getattr(cls, f"__has_{clock}__", False)}
    links = [link - excluded for link in _links(cls)]
    while further := {name for link in links if link & times for name in link} - times:
        times |= further

    environment = {name for base in cls.__mro__ if is_environment_class(base) for name in vars(base)}
    counts = {name for name in numbers & environment if not stated[name]}
    return times & numbers - built_in - counts


def _stated(cls: type, name: str) -> bool | None:
    """Return the ``time=`` of a parameter. A subclass that only changes the default need not repeat it."""
    members = (vars(base).get(name) for base in cls.__mro__)
    return next((one.time for one in members if isinstance(one, Parameter) and one.time is not None), None)


def _links(cls: Any) -> Iterator[set[str]]:
    """Yield sets of names that have the same unit."""
    for name, declaration in cls.declared_variables.items():
        for _, part in nested_declarations(declaration):
            if part is Instant or isinstance(part, Ticks):
                yield {_TIME, name, *_declared_terms(getattr(part, "most", None))}
    for name in cls.rule_names:
        yield {_TIME, *_declared_terms(mark_value(cls, name).after)}
    for unit in declared_units(cls):
        yield {_TIME, *_declared_terms(unit)}

    classes = [base for base in cls.__mro__ if not is_environment_class(base)]
    for name, member in (item for base in classes for item in vars(base).items()):
        if type(member) is Expression:
            yield {name, *_declared_terms(member)}
    for function in functions_of(classes):
        definition = definition_of(function)
        if isinstance(definition, ast.FunctionDef) and definition.args.args:
            yield from _Terms(definition.args.args[0].arg, function.__qualname__).links_in(definition)


def _declared_terms(value: Any) -> Iterator[str]:
    """Yield the names that have the unit of an argument of a declaration, or of the ends of a range."""
    for part in computed_parts(value):
        if isinstance(part, Expression):
            try:
                yield from _Terms().of(ast.parse(part.text, mode="eval").body)
            except SyntaxError:  # an operand has no source text
                continue
        elif (definition := definition_of(part)) is not None:
            lambdas = [node for node in walk_code([definition]) if isinstance(node, ast.Lambda)]
            if part.__name__ == "<lambda>" and len(lambdas) == 1 and lambdas[0].args.args:
                yield from _Terms(lambdas[0].args.args[0].arg, f"lambda {id(part)}").of_range(lambdas[0].body)


class _Terms:
    """Reads one function. ``model`` is its name for the model, and ``scope`` sets its local names apart."""

    def __init__(self, model: str = "", scope: str = "") -> None:
        self._model = model
        self._scope = scope

    def of(self, *nodes: ast.expr) -> set[str]:
        """Return the names that have the unit of the expressions."""
        return {name for node in nodes for name in self._names(node)}

    def of_range(self, node: ast.expr) -> set[str]:
        return self.of(*node.elts) if isinstance(node, ast.Tuple) else self.of(node)

    def _names(self, node: ast.expr) -> set[str]:
        match node:
            case ast.Attribute(value=ast.Name(id=self._model), attr=name):
                return {name}
            case ast.Name(id=name):
                return {f"{self._scope}.{name}" if self._scope else name}
            case ast.BinOp(left=first, op=ast.Add() | ast.Sub(), right=second) | ast.IfExp(body=first, orelse=second):
                return self.of(first, second)
            case ast.Call(func=ast.Name(id=name), args=arguments) if name in _KEEPING_UNIT:
                return self.of(*(arguments if name in ("min", "max") else arguments[:1]))
            case ast.Subscript(value=inner) | ast.Call(func=ast.Attribute() as inner):
                return self.of(inner)
        return set()

    def links_in(self, function: ast.FunctionDef) -> Iterator[set[str]]:
        for node in walk_code(function.body):
            match node:
                case ast.Compare(left=left, comparators=others):
                    yield self.of(left, *others)
                case ast.Assign(targets=targets, value=value):
                    yield self.of(value, *targets)
                case ast.AugAssign(target=target, op=ast.Add() | ast.Sub(), value=value):
                    yield self.of(target, value)
                case ast.Return(value=ast.expr() as value):
                    yield {function.name, *self.of(value)}
                case ast.BinOp():
                    yield self.of(node)
