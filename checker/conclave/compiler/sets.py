"""Sets: those that rules make, the operators, and the methods.

A set from a variable keeps its type through operators. One that a rule makes is a mask if its elements allow that, and
otherwise a ``Display``.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import reduce
from typing import Any

from conclave.compiler.comparison import Entries, as_masks, contains, entries_of, included
from conclave.compiler.conversion import Conversion, made_set, places_of, with_element
from conclave.compiler.evaluator import Evaluator
from conclave.compiler.expr import Expr, Kind, Terms
from conclave.compiler.hashing import demand_hashable, demand_one_hash, sought
from conclave.compiler.iteration import listed
from conclave.compiler.sequences import element
from conclave.compiler.symbolic_values import (
    NONE,
    SET,
    Display,
    MadeSet,
    Value,
    describe,
    first_value,
    is_none,
    is_of,
    place_in_type,
    truth,
)
from conclave.frontend.core import Node
from conclave.language import types
from conclave.language.data_types import WideSetType


def is_typed(value: Any) -> bool:
    """Whether something is a set from a variable, or computed from one."""
    return is_of(value, types.SetType) and not isinstance(value.type, MadeSet)


def _members(run: Evaluator, entries: Entries, node: Node) -> Entries:
    for item, _ in entries:
        demand_hashable(run, item, "in a set", node)
    demand_one_hash(run, [item for item, _ in entries], node)
    return [(run.frozen(item, node), there) for item, there in entries]


def written(run: Evaluator, entries: Entries, node: Node) -> Display:
    """A set that is written out."""
    return SET.holding(_members(run, entries, node))


def collected(run: Evaluator, entries: Entries, node: Node) -> Any:
    """The set of those items that are there."""
    members = _members(run, entries, node)
    try:
        return made_set(run.terms, members)
    except Conversion:
        return SET.holding(members)


def of_elements(run: Evaluator, collection: Any, node: Node) -> Any:
    """``set(collection)``."""
    return collected(run, listed(run, collection, node).entries(run.terms), node)


def combined(run: Evaluator, operator: str, a: Any, b: Any, node: Node) -> Any:
    """The value of an operator on two sets."""
    terms = run.terms
    if operator not in "|&^-":
        raise run.fails("this operator on sets", "use | & - ^", node)
    masks = as_masks(run, a, b, node)
    if masks is None and (is_typed(a) or is_typed(b)):
        of = a.type if is_typed(a) else b.type
        x = _inside(run, a, of, node) if operator == "&" else run.convert(a, of, node)
        masks = x, _inside(run, b, of, node) if operator in "&-" else run.convert(b, of, node)
    if masks is not None:
        pairs = zip(masks[0].leaves, masks[1].leaves, strict=True)
        return Value(masks[0].type, tuple(_leaf(terms, operator, x, y) for x, y in pairs))

    def kept(one: Any, other: Any, if_in: bool) -> Entries:
        answers = ((item, there, contains(run, other, item, node)) for item, there in entries_of(run, one))
        return [(item, terms.and_(there, is_in if if_in else terms.not_(is_in))) for item, there, is_in in answers]

    if operator == "|":
        return SET.holding(entries_of(run, a) + entries_of(run, b))
    return SET.holding(kept(a, b, operator == "&") + (kept(b, a, False) if operator == "^" else []))


def _leaf(terms: Terms, operator: str, x: Expr, y: Expr) -> Expr:
    if x.kind is Kind.BOOL:
        if operator == "^":
            return terms.not_(terms.eq(x, y))
        return terms.or_(x, y) if operator == "|" else terms.and_(x, y if operator == "&" else terms.not_(y))
    if operator == "-":
        return terms.bitxor(x, terms.bitand(x, y))
    return {"|": terms.bitor, "&": terms.bitand, "^": terms.bitxor}[operator](x, y)


def _inside(run: Evaluator, value: Any, of: types.SetType, node: Node) -> Value:
    """Those elements of a set that a type has room for."""
    if isinstance(value, Value) and value.type == of:
        return value
    found = first_value(run.terms, of)
    for item, there in entries_of(run, value):
        got, fits = _fitting(run, item, of, node)
        found = with_element(run.terms, found, got, run.terms.and_(there, fits))
    return found


def _fitting(run: Evaluator, item: Any, of: types.SetType, node: Node) -> tuple[Value, Expr]:
    got, fits = run.fits(item, of.of, node)
    if got is None and not is_none(item):
        raise run.refuse(f"{describe(item)} in a set of {of.of}", f"elements are of {of.of}", node)
    return got or first_value(run.terms, of.of), fits


def _add(run: Evaluator, receiver: Any, node: Node, item: Any, /) -> Any:
    terms, target, held = run.terms, run.changeable(receiver, node), run.peek(receiver)
    if not is_typed(held):
        return change(run, receiver, "|", written(run, [(item, terms.true)], node), node)
    got = run.convert(item, held.type.of, node)
    with run.context.commuting("|"):
        if isinstance(held.type, WideSetType):
            for k, is_it in places_of(terms, got):
                run.update(target, k, lambda old, is_it=is_it: terms.or_(old, is_it), node)  # type: ignore[misc]
        else:
            bit = terms.bit(place_in_type(terms, got))
            run.update(target, 0, lambda old: terms.bitor(old, bit), node)
    return NONE


def _discard(run: Evaluator, receiver: Any, node: Node, item: Any, /) -> Any:
    terms, target, held = run.terms, run.changeable(receiver, node), run.peek(receiver)
    if not is_typed(held) or isinstance(held.type, WideSetType):
        return change(run, receiver, "-", written(run, [(sought(run, item, node), terms.true)], node), node)
    got, fits = _fitting(run, item, held.type, node)
    bit = terms.ite(fits, terms.bit(place_in_type(terms, got)), terms.int(0))
    with run.context.commuting("-"):
        run.update(target, 0, lambda old: terms.bitxor(old, terms.bitand(old, bit)), node)
    return NONE


def change(run: Evaluator, receiver: Any, operator: str, other: Any, node: Node) -> Any:
    """Change a set in place by an operator."""
    target = run.changeable(receiver, node)
    with run.context.commuting(operator):
        run.write(target, combined(run, operator, run.rvalue(target, node), other, node), node)
    return NONE


def _remove(run: Evaluator, receiver: Any, node: Node, item: Any, /) -> Any:
    run.check(contains(run, run.changeable(receiver, node), item, node), "the element is not in the set", node)
    return _discard(run, receiver, node, item)


def _pop(run: Evaluator, receiver: Any, node: Node) -> Any:
    elements = listed(run, run.changeable(receiver, node), node)
    if not elements.is_ordered:
        raise run.refuse(f"{node.text} takes any element of a set", "choose one: x = min(s), then s.remove(x)", node)
    first = element(run, elements, run.static(0, node), node)
    _discard(run, receiver, node, first)
    return first


def _clear(run: Evaluator, receiver: Any, node: Node) -> Any:
    held = run.peek(receiver)
    run.write(run.changeable(receiver, node), first_value(run.terms, held.type) if is_typed(held) else SET, node)
    return NONE


def _operation(operator: str) -> Callable[..., Any]:
    def method(run: Evaluator, receiver: Any, node: Node, *others: Any) -> Any:
        sets = [of_elements(run, other, node) for other in others]
        found = reduce(lambda a, b: combined(run, operator, a, b, node), sets, run.rvalue(receiver, node))
        return result(run, receiver, found)

    return method


def result(run: Evaluator, left: Any, found: Any) -> Any:
    """A set computed from another: what is computed from a ``frozenset`` is one, too."""
    is_frozen = isinstance(left, (Value, Display)) and not is_typed(found)
    return found if is_frozen else run.box(found)


def _update(operator: str) -> Callable[..., Any]:
    def method(run: Evaluator, receiver: Any, node: Node, *others: Any) -> Any:
        for other in [of_elements(run, other, node) for other in others]:
            run.each_object(receiver, lambda one, other=other: change(run, one, operator, other, node), node)  # type: ignore[misc]
        return NONE

    return method


def _issubset(run: Evaluator, receiver: Any, node: Node, other: Any, /) -> Any:
    return truth(included(run, run.rvalue(receiver, node), of_elements(run, other, node), False, node))


def _issuperset(run: Evaluator, receiver: Any, node: Node, other: Any, /) -> Any:
    return truth(included(run, of_elements(run, other, node), run.rvalue(receiver, node), False, node))


def _isdisjoint(run: Evaluator, receiver: Any, node: Node, other: Any, /) -> Any:
    both = combined(run, "&", run.rvalue(receiver, node), of_elements(run, other, node), node)
    return truth(run.terms.not_(run.truth(both, node)))


_NAMED = {"intersection": "&", "difference": "-", "symmetric_difference": "^"}

METHODS: dict[str, Callable[..., Any]] = {
    "add": _add,
    "discard": _discard,
    "clear": _clear,
    "remove": _remove,
    "pop": _pop,
    "union": _operation("|"),
    "update": _update("|"),
    **{name: _operation(operator) for name, operator in _NAMED.items()},
    **{f"{name}_update": _update(operator) for name, operator in _NAMED.items()},
    "issubset": _issubset,
    "issuperset": _issuperset,
    "isdisjoint": _isdisjoint,
}
