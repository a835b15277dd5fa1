"""Values that Python tests for truth without complaint, although the test ignores the conditions that they hold."""

from __future__ import annotations

from types import FunctionType
from typing import Any

from conclave.base.errors import ModelMistake
from conclave.compiler.comparison import contains
from conclave.compiler.evaluator import Evaluator
from conclave.compiler.symbolic_values import (
    Box,
    Cases,
    Closure,
    Display,
    MadeSet,
    Method,
    Static,
    Stream,
    Value,
    describe,
    is_none,
    is_of,
    truth,
)
from conclave.frontend import core
from conclave.language import types
from conclave.language.ever_sent import SaidType
from conclave.language.marks import INITIAL, INVARIANT, LEMMA, REACHABLE, STEP_PROPERTY

FORGOT_ALL = "did you forget all(...) or any(...)? To test for elements, write len(list(...)) > 0"

NO_RESULT = Static(None)
"""The None of a function that computes something and has no ``return``. It is recognized by identity."""

_PREDICATE_MARKS = frozenset({INITIAL, INVARIANT, LEMMA, REACHABLE, STEP_PROPERTY})
_PREDICATE_NAMES = frozenset({"is_leader", "is_rightful", "is_alive", "can_elect", "announces"})


class NoTruthValue(ModelMistake):
    """A predicate or a condition has the same truth value whatever its parts say."""


def is_predicate(run: Evaluator, callee: Any) -> bool:
    """Tell whether Conclave itself takes the result of a function for a truth value."""
    if not isinstance(callee, FunctionType):
        return False
    name, bases = callee.__name__, type(run.model).__mro__
    if name in _PREDICATE_NAMES and any(vars(base).get(name) is callee for base in bases):
        return any(name in vars(base) and base.__module__.startswith("conclave.language.") for base in bases)
    return not _PREDICATE_MARKS.isdisjoint(vars(callee))


def forgets_return(function: core.Function) -> bool:
    """Tell whether a function does something, but has no ``return`` with a value."""
    returns = (node for node in function.nodes if isinstance(node, core.Return))
    return bool(function.body) and all(getattr(node.at.syntax, "value", True) is None for node in returns)


def check_result(run: Evaluator, function: core.Function, result: Any) -> None:
    """Refuse a result of a predicate that has the same truth value whatever its conditions say."""
    returns = [node for node in function.nodes if isinstance(node, core.Return)]
    values = [node for node in returns if not (isinstance(node.value, core.Constant) and node.value.value is None)]
    if result is NO_RESULT or (is_none(result) and not values):
        raise NoTruthValue(f"{function.name} always returns None", "did you forget return?", function.position)
    if mistake := _mistake(run, result, function):
        place = values[0] if len(values) == 1 else function
        raise NoTruthValue(f"{function.name} returns {mistake[0]}, not a truth value", mistake[1], place.position)


def check_condition(run: Evaluator, value: Any, node: core.Node) -> None:
    """Refuse a condition that has the same truth value whatever its parts say."""
    if is_of(value, types.BoolType):
        return
    if value is NO_RESULT:
        raise NoTruthValue(
            f"{node.text} tests a function that always returns None", "did you forget return?", node.position
        )
    if isinstance(node, core.Local) and isinstance(value, Box) and _is_changed(run, node.name):
        return  # a work list is tested for emptiness
    if not isinstance(value, Stream | Method | Closure) and (mistake := _mistake(run, value, node)):
        raise NoTruthValue(f"{mistake[0]} used as a truth value", mistake[1], node.position)


def _is_changed(run: Evaluator, name: str) -> bool:
    return name in run.running[-1].function.source.changed_through


def _mistake(run: Evaluator, thing: Any, node: core.Node) -> tuple[str, str] | None:
    """Return what a value is and the remedy, if it cannot be meant as a truth value."""
    value = run.rvalue(thing, node) if isinstance(thing, Box) else thing
    of = getattr(value, "type", None)
    if isinstance(of, types.MapType) and isinstance(of.of, types.BoolType) and not isinstance(of, SaidType):
        return "a Map of truth values", "index it, or write all(...) or any(...) over its keys"
    if isinstance(of, MadeSet) and isinstance(of.of, types.BoolType):
        holds_false = contains(run, value, truth(run.terms.false), node)
        return None if holds_false is run.terms.false else ("a set of truth values", FORGOT_ALL)
    if isinstance(value, Cases):
        return next(filter(None, (_mistake(run, case, node) for case, _ in value.cases)), None)
    if isinstance(value, Stream) and not value.is_view:
        return "an iterator", FORGOT_ALL
    if isinstance(value, Method | Closure):
        return describe(value), "call it"
    if isinstance(value, Display) and value.cls is None and value.kind != "dict" and _hides_false(run, value, node):
        return f"a {value.kind} of truth values", FORGOT_ALL
    return None


def _hides_false(run: Evaluator, collection: Display, node: core.Node) -> bool:
    """Tell whether a collection may hold False, which does not make it false."""
    terms, entries = run.terms, collection.entries(run.terms)
    if not any(present.low for _, present in entries) and any(map(_queues_truths, run.model.variables.values())):
        return False  # it may be the content of a link or a bag, which is tested for emptiness
    for item, present in entries:
        if is_of(item, types.BoolType):
            value = run.rvalue(item, node)
            if isinstance(value, Value) and terms.and_(present, terms.not_(value.leaf)) is not terms.false:
                return True
        elif _mistake(run, item, node) is not None and not isinstance(item, Method | Closure) and present.low:
            return True
    return False


def _queues_truths(of: types.Type) -> bool:
    """Tell whether a type includes a collection of truth values whose size varies."""
    if isinstance(of, types.RecordType):
        return any(map(_queues_truths, of.types))
    element = of.domain if isinstance(of, SaidType) else getattr(of, "of", None)
    if isinstance(element, types.BoolType):
        return isinstance(of, SaidType) or not isinstance(of, types.MapType | types.OptionalType)
    return isinstance(element, types.Type) and _queues_truths(element)
