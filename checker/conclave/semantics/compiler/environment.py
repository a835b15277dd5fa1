"""Calls the model's environment hooks: whether a process is up or paused, and whether a message reaches it."""

from typing import Any

from conclave.language.data import types
from conclave.semantics.compiler import parts
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.kinds import has_type
from conclave.semantics.compiler.symbolic_values import SelfReference, Value
from conclave.semantics.compiler.typed_values import scalar_index
from conclave.semantics.frontend.core import Node
from conclave.semantics.frontend.lowering import lower
from conclave.semantics.transitions.expr import Expr


def in_range(evaluator: Evaluator, value_type: types.Type, value: Any) -> Expr:
    """Return the condition that an integer is in the range of a type. It is true for all other values."""
    if not (isinstance(value_type, types.IntType) and isinstance(value, Value) and has_type(value, types.IntType)):
        return evaluator.terms.true
    return evaluator.terms.between(value_type.least, value.leaf, value_type.most)


def is_up(evaluator: Evaluator, process: Value, node: Node | None = None) -> Expr:
    """Return the condition that a node or party takes steps and receives messages. See ``Model.is_up``."""
    party_type = evaluator.model.party_type
    terms = evaluator.terms
    if party_type is None or not isinstance(process.type, types.IntType):
        return _call_hook(evaluator, "is_alive", [process], node)

    # Whether the number means a party or a node may depend on the state. Ask each only about its own numbers.
    is_party = in_range(evaluator, party_type, process)
    as_party = terms.narrow(process.leaf, party_type.least, party_type.most)
    party_up = evaluator.test_under(is_party, lambda: _party_is_up(evaluator, party_type, as_party))
    node_up = evaluator.test_under(terms.not_(is_party), lambda: _call_hook(evaluator, "is_alive", [process], node))
    return terms.or_(terms.and_(is_party, party_up), terms.and_(terms.not_(is_party), node_up))


def _party_is_up(evaluator: Evaluator, party_type: types.IntType, party: Expr) -> Expr:
    place = evaluator.context.cells.places.get("party_is_up")
    if place is None:
        return evaluator.terms.true
    flag: Any = parts.element(evaluator, place, scalar_index(evaluator.terms, party_type, party))
    return evaluator.context.load(flag).leaf


def never_returns(evaluator: Evaluator, process: Value) -> Expr:
    return _call_hook(evaluator, "never_returns", [process])


def may_crash(evaluator: Evaluator, process: Value) -> Expr:
    return _call_hook(evaluator, "__may_crash__", [process])


def is_stalled(evaluator: Evaluator, process: Value, may_hang: bool) -> Expr:
    """Return the condition that a node is paused or, for a rule that ``may_hang``, hung."""
    hooks = ("is_paused", "is_hung") if may_hang else ("is_paused",)
    # A missing hook would count as true.
    names = [name for name in hooks if hasattr(type(evaluator.model), name)]
    return evaluator.terms.or_(*(_call_hook(evaluator, name, [process]) for name in names))


def reaches(evaluator: Evaluator, source: Value, target: Value, node: Node) -> Expr:
    """Return the condition that the model's ``reaches`` lets a message enter its link."""
    return _call_hook(evaluator, "reaches", [source, target], node)


def _call_hook(evaluator: Evaluator, name: str, args: list[Value], node: Node | None = None) -> Expr:
    """Call a pure Boolean method of the model. The result is true if the model has no such method."""
    function = getattr(type(evaluator.model), name, None)
    if function is None:
        return evaluator.terms.true

    position = None if node is None else node.position
    effects = evaluator.context.effects
    result = evaluator.call(function, [SelfReference(), *args], {}, position)

    if evaluator.context.effects != effects:
        problem = f"{name} may change the state or disable the step"
        raise lower(function).refuse(problem, "the environment calls it: compute without assigning")
    if not isinstance(result, Value) or not isinstance(result.type, types.BoolType):
        problem = f"{name} does not always return a truth value"
        raise lower(function).refuse(problem, "return a comparison, any(...) or all(...)")
    return result.leaf
