"""Rejects truth tests that Python accepts but that ignore the conditions inside, as in ``if [x > 0 for x in xs]``.

Such a test is true whenever the list is not empty, and an invariant that is written so holds vacuously.
``check_result`` examines what a predicate returns, and ``check_condition`` what a branch tests. They also catch a
method that is not called and a missing ``return``. A collection that may really be tested for emptiness passes.
"""

from types import FunctionType
from typing import Any

from conclave.base.errors import ModelMistake
from conclave.language.classes.marks import END_LEMMA, INITIAL, INVARIANT, LEMMA, REACHABLE, STEP_PROPERTY
from conclave.language.data import types
from conclave.language.data.ever_sent import SentSetType
from conclave.language.diagnostics.warnings import ModelWarning, warn
from conclave.semantics.compiler.comparison import contains
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.kinds import describe, has_type, is_none
from conclave.semantics.compiler.symbolic_values import (
    Aggregate,
    Box,
    Cases,
    Closure,
    LocalSetType,
    Method,
    Static,
    Stream,
    Value,
)
from conclave.semantics.compiler.typed_values import truth
from conclave.semantics.frontend import core
from conclave.semantics.frontend.constant_tests import diagnose_zero

FORGOT_ALL = "did you forget all(...) or any(...)? To test for elements, write len(list({})) > 0"

NO_RESULT = Static(None)
"""The result of a pure function that lacks a ``return``. It is distinguished from ``NONE`` by identity."""

_PREDICATE_MARKS = frozenset({INITIAL, INVARIANT, LEMMA, END_LEMMA, REACHABLE, STEP_PROPERTY})
_PREDICATE_NAMES = frozenset({"is_leader", "is_rightful", "is_alive", "can_elect", "announces"})


class NoTruthValue(ModelMistake):
    """A predicate or condition has the same truth value regardless of its parts."""


def is_predicate(evaluator: Evaluator, callee: Any) -> bool:
    """Return whether Conclave itself uses the result of a function as a truth value."""
    if not isinstance(callee, FunctionType):
        return False

    name = callee.__name__
    bases = type(evaluator.model).__mro__
    if name in _PREDICATE_NAMES and any(vars(base).get(name) is callee for base in bases):
        return any(name in vars(base) and base.__module__.startswith("conclave.language.") for base in bases)
    return not _PREDICATE_MARKS.isdisjoint(vars(callee))


def forgets_return(function: core.Function) -> bool:
    """Return whether a function has a body but never returns a value."""
    returns = (node for node in function.nodes if isinstance(node, core.Return))
    return bool(function.body) and all(node.text == "return" for node in returns)


def check_result(evaluator: Evaluator, function: core.Function, result: Any) -> None:
    """Reject a predicate's result if its truth value ignores the conditions in it."""
    returns = [node for node in function.nodes if isinstance(node, core.Return)]
    values = [node for node in returns if not (isinstance(node.value, core.Constant) and node.value.value is None)]
    if result is NO_RESULT or (is_none(result) and not values):
        raise NoTruthValue(f"{function.name} always returns None", "did you forget return?", function.position)

    if diagnosis := _diagnose(evaluator, result, function):
        description, remedy = diagnosis
        place = values[0] if len(values) == 1 else function
        raise NoTruthValue(f"{function.name} returns {description}, not a truth value", remedy, place.position)


def check_condition(evaluator: Evaluator, value: Any, node: core.Node) -> None:
    """Reject a condition if its truth value ignores its parts."""
    if has_type(value, types.BoolType):
        return
    if value is NO_RESULT:
        raise NoTruthValue(
            f"{node.text} tests a function that always returns None", "did you forget return?", node.position
        )

    name = node.name if isinstance(node, core.Local) and isinstance(value, Box) else None
    if name is not None and name in evaluator.call_stack[-1].function.source.mutated_names:
        return  # a work list is tested for emptiness
    if isinstance(value, Stream | Method | Closure):
        return

    if diagnosis := _diagnose(evaluator, value, node):
        description, remedy = diagnosis
        raise NoTruthValue(f"{description} used as a truth value", remedy, node.position)


def check_test_of_zero(evaluator: Evaluator, value: Any, node: core.Truth) -> None:
    """Warn of a test that takes 0 for None. If the 0 is a node, the front end has refused it."""
    inner = value.type.element_type if has_type(value, types.OptionalType) else None
    if not isinstance(inner, types.IntType) or not inner.contains(0) or isinstance(node.value, core.Local):
        return
    # Harmless: the test is checked as Python runs it, and for a count or a term, 0 often does mean "none yet".
    warn(evaluator.model, ModelWarning("truth", *diagnose_zero(node.text), node.position))


def _diagnose(evaluator: Evaluator, obj: Any, node: core.Node) -> tuple[str, str] | None:
    """Return a description and a remedy if a value cannot be meant as a truth value."""
    value = evaluator.rvalue(obj, node) if isinstance(obj, Box) else obj
    value_type = getattr(value, "type", None)

    holds_bools = isinstance(getattr(value_type, "element_type", None), types.BoolType)
    if holds_bools and isinstance(value_type, types.MapType) and not isinstance(value_type, SentSetType):
        return "a Map of truth values", "index it, or write all(...) or any(...) over its keys"
    if holds_bools and isinstance(value_type, LocalSetType):
        holds_false = contains(evaluator, value, truth(evaluator.terms.false), node)
        return None if holds_false is evaluator.terms.false else ("a set of truth values", FORGOT_ALL.format("..."))

    if isinstance(value, Cases):
        return next(filter(None, (_diagnose(evaluator, case, node) for case, _ in value.cases)), None)
    if isinstance(value, Stream) and not value.is_view:
        return "an iterator", FORGOT_ALL.format(node.text)
    if isinstance(value, Method | Closure):
        return describe(value), "call it"

    is_plain = isinstance(value, Aggregate) and value.cls is None and value.kind != "dict"
    if is_plain and _hides_false(evaluator, value, node):
        return f"a {value.kind} of truth values", FORGOT_ALL.format("...")
    return None


def _hides_false(evaluator: Evaluator, collection: Aggregate, node: core.Node) -> bool:
    """Return whether a collection may contain False, which does not make the collection false."""
    terms = evaluator.terms
    entries = collection.entries(terms)
    may_be_empty = not any(present.low for _, present in entries)
    if may_be_empty and any(map(_has_bool_collection, evaluator.model.variables.values())):
        return False  # it may be the content of a link or a bag, which is tested for emptiness

    for item, present in entries:
        if has_type(item, types.BoolType):
            value = evaluator.rvalue(item, node)
            if isinstance(value, Value) and terms.and_(present, terms.not_(value.leaf)) is not terms.false:
                return True
        elif _diagnose(evaluator, item, node) is not None and not isinstance(item, Method | Closure) and present.low:
            return True
    return False


def _has_bool_collection(value_type: types.Type) -> bool:
    if isinstance(value_type, types.RecordType):
        return any(map(_has_bool_collection, value_type.types))
    element = value_type.domain if isinstance(value_type, SentSetType) else getattr(value_type, "element_type", None)
    if isinstance(element, types.BoolType):
        return isinstance(value_type, SentSetType) or not isinstance(value_type, types.MapType | types.OptionalType)
    return isinstance(element, types.Type) and _has_bool_collection(element)
