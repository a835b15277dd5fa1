"""Symbolic execution of a model's functions: most only look, and are executed once for all who see the same."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from operator import is_not
from types import NoneType
from typing import Any

from conclave.base.errors import Disabled, ModelMistake, Position
from conclave.compiler import assignments, calls
from conclave.compiler.context import READ, Context
from conclave.compiler.evaluate import EXPRESSIONS
from conclave.compiler.evaluator import Evaluator
from conclave.compiler.execute import execute_function
from conclave.compiler.execution_log import ExecutionLog, ReachedCall
from conclave.compiler.expr import Expr
from conclave.compiler.special_methods import dispatch
from conclave.compiler.symbolic_values import (
    Alias,
    Box,
    Cases,
    Closure,
    Display,
    Frame,
    SelfReference,
    Static,
    Value,
    truth,
)
from conclave.compiler.system import Check
from conclave.frontend.core import Expression, Node, Target
from conclave.frontend.lowering import lower


@dataclass(frozen=True)
class Look:
    """A call that changes nothing: what it read, what it returned, and what must hold for that.

    is_new: it returned a new object with this value.
    """

    reads: Mapping[int, Expr]
    value: Any
    checks: Sequence[Check]
    is_new: bool
    log: ExecutionLog


class SymbolicExecution(Evaluator):
    """Executes functions of one model symbolically in a ``Context``."""

    def evaluate(self, node: Expression, frame: Frame) -> Any:
        return EXPRESSIONS[type(node)](self, node, frame)

    def assign(self, target: Target, value: Any, node: Node, frame: Frame) -> None:
        assignments.assign(self, target, value, node, frame)

    def apply(self, callee: Any, arguments: Sequence[Any], named: dict[str, Any], node: Node) -> Any:
        return calls.apply(self, callee, arguments, named, node)

    def own_truth(self, thing: Any, node: Node) -> Any:
        return dispatch(self, "bool", [thing], node, lambda value: truth(self.truth(value, node)))

    def call(self, function: Any, arguments: Sequence[Any], named: dict[str, Any], position: Position | None) -> Any:
        context, known, acting = self.context, self.context.cells.looks, self.context.cells.acting
        call = function, arguments, named, position
        if type(function) is Closure or function in acting or self.mistakes is not None:
            return execute_function(self, *call)
        passed = (*arguments, *named.values())
        values = [one if type(one) in _PLAIN else self._settled(one) for one in passed]
        key, is_told = (function, *values, *named), NoneType not in map(type, values)
        try:
            look = known.get(key) if is_told else None
        except TypeError:  # an argument that cannot be told apart
            is_told = False
        if not is_told:
            return execute_function(self, *call)
        if look is None or not context.holds(look.reads):
            given = values[: len(arguments)], dict(zip(named, values[len(arguments) :], strict=True))
            look = known[key] = self._look(function, *given, position)
            if look is None:
                acting.add(function)
                return execute_function(self, *call)
            context.holds(look.reads)  # notes that all this was read
        has_objects = any(map(is_not, values, passed))
        if has_objects and not look.is_new and not _is_simple(look.value):  # it may be a part of an argument
            return execute_function(self, *call)
        for number in look.reads if context.footprints else ():
            context.use(number, READ)
        for check in look.checks:
            context.check(check.holds, check.problem, check.position, check.path, check.is_assertion)
        context.log.append(ReachedCall(look.log, context.path, context.enabled))
        return self.box(look.value) if look.is_new else look.value

    def _settled(self, thing: Any) -> Any:
        """An argument as a value that says all about it; None if there is none."""
        context = self.context
        if isinstance(thing, Alias):
            is_fresh = self.aliases.is_live(thing) is self.terms.false and context.load(thing.place) == thing.copy
            return thing.copy if is_fresh and not context.footprints else None
        content = context.inside_of(thing) if isinstance(thing, Box) else thing
        return content if _is_value(content) else None

    def _look(self, *call: Any) -> Look | None:
        """A call, on whatever path it stands; None where it may do more than look."""
        context = Context(self.context.cells, writable=False)
        context.changes = dict(self.context.changes)
        run = self.within(context)
        run.only_looks = True
        try:
            result = execute_function(run, *call)
        except (ModelMistake, Disabled):
            return None
        objects = [one for one, _ in result.cases] if isinstance(result, Cases) else [result]
        is_new = bool(objects) and all(isinstance(one, Box) and one.constant is None for one in objects)
        value = run.rvalue(result, lower(call[0])) if is_new else result
        is_idle = context.writes == 0 and context.enabled is context.terms.true and not context.horizon
        return Look(context.reads, value, context.checks, is_new, context.log) if is_idle and _is_value(value) else None


_PLAIN = (Value, SelfReference, Static)


def _is_value(thing: Any) -> bool:
    """Whether nothing in something can change."""
    if isinstance(thing, Display):
        return thing.missing is None and all(map(_is_value, thing.items))
    if isinstance(thing, Cases):
        return all(_is_value(one) for one, _ in thing.cases)
    return isinstance(thing, _PLAIN)


def _is_simple(value: Any) -> bool:
    return isinstance(value, Static) or (isinstance(value, Value) and value.type.is_scalar)
