"""What the environment asks of a model: who is up, who stands still, and whom a message reaches."""

from __future__ import annotations

from typing import Any

from conclave.base.errors import ModelMistake
from conclave.compiler import parts
from conclave.compiler.evaluator import Evaluator
from conclave.compiler.expr import Expr
from conclave.compiler.symbolic_values import SelfReference, Value, scalar_index
from conclave.frontend.core import Node
from conclave.frontend.lowering import lower
from conclave.language import types


def is_within(run: Evaluator, of: types.Type, value: Any) -> Expr:
    """Whether a number is one of a type; what is no number is told apart by its type alone."""
    if not isinstance(of, types.IntType) or not isinstance(value, Value) or not isinstance(value.type, types.IntType):
        return run.terms.true
    terms = run.terms
    return terms.and_(terms.le(terms.int(of.least), value.leaf), terms.le(value.leaf, terms.int(of.most)))


def is_up(run: Evaluator, which: Value, node: Node | None = None) -> Expr:
    """Whether a node or another party takes steps and gets messages; see ``Model.is_up``."""
    of, terms = run.model.party_type, run.terms
    if of is None or not isinstance(which.type, types.IntType):
        return _asked(run, "is_alive", [which], node)
    is_party = is_within(run, of, which)
    as_party = terms.narrow(which.leaf, of.least, of.most)
    party_up = run.under(is_party, lambda: _party_is_up(run, of, as_party))
    node_up = run.under(terms.not_(is_party), lambda: _asked(run, "is_alive", [which], node))
    return terms.or_(terms.and_(is_party, party_up), terms.and_(terms.not_(is_party), node_up))


def _party_is_up(run: Evaluator, of: types.IntType, party: Expr) -> Expr:
    """Whether a party that is no node is up."""
    place = run.context.cells.places.get("party_is_up")
    if place is None:
        return run.terms.true
    up = run.context.load(parts.element(run, place, scalar_index(run.terms, of, party)))  # type: ignore[arg-type]
    return up.leaf


def never_returns(run: Evaluator, which: Value) -> Expr:
    """Whether a node is down for good, in a model that can tell."""
    return _asked(run, "never_returns", [which])


def stands_still(run: Evaluator, which: Value, may_hang: bool) -> Expr:
    """Whether a node takes no step though it is up: what ``is_paused`` says where the model has it.

    may_hang: of steps that may hang by themselves, ``is_hung`` says so, too.
    """
    names = [name for name in ("is_paused", *(["is_hung"] if may_hang else [])) if hasattr(type(run.model), name)]
    return run.terms.or_(*(_asked(run, name, [which]) for name in names))


def gets_through(run: Evaluator, source: Value, target: Value, node: Node) -> Expr:
    """Whether a message gets on its way: the target is up, and ``reaches`` says so where the model has it."""
    up = is_up(run, target, node)
    return run.terms.and_(up, _asked(run, "reaches", [source, target], node))


def _asked(run: Evaluator, name: str, of: list[Value], node: Node | None = None) -> Expr:
    """What a method of the model says that the environment asks; true where it has none such."""
    function = getattr(type(run.model), name, None)
    if function is None:
        return run.terms.true
    position = None if node is None else node.position
    effects = run.context.effects
    result = run.call(function, [SelfReference(), *of], {}, position)
    place = lower(function).position
    if run.context.effects != effects:
        raise ModelMistake(
            f"{name} may change the state or disable the step",
            "the environment calls it: compute without assigning",
            place,
        )
    if not isinstance(result, Value) or not isinstance(result.type, types.BoolType):
        raise ModelMistake(
            f"{name} does not always return a truth value", "return a comparison, any(...) or all(...)", place
        )
    return result.leaf
