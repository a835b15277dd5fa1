"""Symbolic sets: construction, operators and methods.

A set from a state variable keeps its declared type through operators. A local set is a bit mask if its elements allow
that, and otherwise an ``Aggregate``.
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
    """Return whether a value is a set from a state variable, or is computed from one."""
    return is_of(value, types.SetType) and not isinstance(value.type, MadeSet)


def _members(evaluator: Evaluator, entries: Entries, node: Node) -> Entries:
    for item, _ in entries:
        demand_hashable(evaluator, item, "in a set", node)
    demand_one_hash(evaluator, [item for item, _ in entries], node)
    return [(evaluator.frozen(item, node), present) for item, present in entries]


def written(evaluator: Evaluator, entries: Entries, node: Node) -> Display:
    return SET.holding(_members(evaluator, entries, node))


def collected(evaluator: Evaluator, entries: Entries, node: Node) -> Any:
    """Return the set of the items that are present, as a bit mask if possible."""
    members = _members(evaluator, entries, node)
    try:
        return made_set(evaluator.terms, members)
    except Conversion:
        return SET.holding(members)


def of_elements(evaluator: Evaluator, collection: Any, node: Node) -> Any:
    return collected(evaluator, listed(evaluator, collection, node).entries(evaluator.terms), node)


def combined(evaluator: Evaluator, operator: str, a: Any, b: Any, node: Node) -> Any:
    terms = evaluator.terms
    if operator not in "|&^-":
        raise evaluator.fails("this operator on sets", "use | & - ^", node)
    masks = as_masks(evaluator, a, b, node)
    if masks is None and (is_typed(a) or is_typed(b)):
        set_type = a.type if is_typed(a) else b.type
        x = _inside(evaluator, a, set_type, node) if operator == "&" else evaluator.convert(a, set_type, node)
        masks = x, _inside(evaluator, b, set_type, node) if operator in "&-" else evaluator.convert(b, set_type, node)
    if masks is not None:
        pairs = zip(masks[0].leaves, masks[1].leaves, strict=True)
        return Value(masks[0].type, tuple(_leaf(terms, operator, x, y) for x, y in pairs))

    def kept(source: Any, tested: Any, if_member: bool) -> Entries:
        tests = (
            (item, present, contains(evaluator, tested, item, node)) for item, present in entries_of(evaluator, source)
        )
        return [
            (item, terms.and_(present, is_in if if_member else terms.not_(is_in))) for item, present, is_in in tests
        ]

    if operator == "|":
        return SET.holding(entries_of(evaluator, a) + entries_of(evaluator, b))
    return SET.holding(kept(a, b, operator == "&") + (kept(b, a, False) if operator == "^" else []))


def _leaf(terms: Terms, operator: str, x: Expr, y: Expr) -> Expr:
    if x.kind is Kind.BOOL:
        if operator == "^":
            return terms.not_(terms.eq(x, y))
        return terms.or_(x, y) if operator == "|" else terms.and_(x, y if operator == "&" else terms.not_(y))
    if operator == "-":
        return terms.bitxor(x, terms.bitand(x, y))
    return {"|": terms.bitor, "&": terms.bitand, "^": terms.bitxor}[operator](x, y)


def _inside(evaluator: Evaluator, value: Any, set_type: types.SetType, node: Node) -> Value:
    """Return the elements of a set that belong to the element type of ``set_type``."""
    if isinstance(value, Value) and value.type == set_type:
        return value
    result = first_value(evaluator.terms, set_type)
    for item, present in entries_of(evaluator, value):
        converted, fits = _fitting(evaluator, item, set_type, node)
        result = with_element(evaluator.terms, result, converted, evaluator.terms.and_(present, fits))
    return result


def _fitting(evaluator: Evaluator, item: Any, set_type: types.SetType, node: Node) -> tuple[Value, Expr]:
    converted, fits = evaluator.fits(item, set_type.of, node)
    if converted is None and not is_none(item):
        raise evaluator.refuse(f"{describe(item)} in a set of {set_type.of}", f"elements are of {set_type.of}", node)
    return converted or first_value(evaluator.terms, set_type.of), fits


def _add(evaluator: Evaluator, receiver: Any, node: Node, item: Any, /) -> Any:
    terms, target, content = evaluator.terms, evaluator.changeable(receiver, node), evaluator.peek(receiver)
    if not is_typed(content):
        return change(evaluator, receiver, "|", written(evaluator, [(item, terms.true)], node), node)
    converted = evaluator.convert(item, content.type.of, node)
    with evaluator.context.commuting("|"):
        if isinstance(content.type, WideSetType):
            for k, matches in places_of(terms, converted):
                evaluator.update(target, k, lambda old, matches=matches: terms.or_(old, matches), node)  # type: ignore[misc]
        else:
            bit = terms.bit(place_in_type(terms, converted))
            evaluator.update(target, 0, lambda old: terms.bitor(old, bit), node)
    return NONE


def _discard(evaluator: Evaluator, receiver: Any, node: Node, item: Any, /) -> Any:
    terms, target, content = evaluator.terms, evaluator.changeable(receiver, node), evaluator.peek(receiver)
    if not is_typed(content) or isinstance(content.type, WideSetType):
        return change(
            evaluator, receiver, "-", written(evaluator, [(sought(evaluator, item, node), terms.true)], node), node
        )
    converted, fits = _fitting(evaluator, item, content.type, node)
    bit = terms.ite(fits, terms.bit(place_in_type(terms, converted)), terms.int(0))
    with evaluator.context.commuting("-"):
        evaluator.update(target, 0, lambda old: terms.bitxor(old, terms.bitand(old, bit)), node)
    return NONE


def change(evaluator: Evaluator, receiver: Any, operator: str, operand: Any, node: Node) -> Any:
    target = evaluator.changeable(receiver, node)
    with evaluator.context.commuting(operator):
        evaluator.write(target, combined(evaluator, operator, evaluator.rvalue(target, node), operand, node), node)
    return NONE


def _remove(evaluator: Evaluator, receiver: Any, node: Node, item: Any, /) -> Any:
    evaluator.check(
        contains(evaluator, evaluator.changeable(receiver, node), item, node), "the element is not in the set", node
    )
    return _discard(evaluator, receiver, node, item)


def _pop(evaluator: Evaluator, receiver: Any, node: Node) -> Any:
    elements = listed(evaluator, evaluator.changeable(receiver, node), node)
    if not elements.is_ordered:
        raise evaluator.refuse(
            f"{node.text} takes any element of a set", "choose one: x = min(s), then s.remove(x)", node
        )
    first = element(evaluator, elements, evaluator.static(0, node), node)
    _discard(evaluator, receiver, node, first)
    return first


def _clear(evaluator: Evaluator, receiver: Any, node: Node) -> Any:
    content = evaluator.peek(receiver)
    evaluator.write(
        evaluator.changeable(receiver, node),
        first_value(evaluator.terms, content.type) if is_typed(content) else SET,
        node,
    )
    return NONE


def _operation(operator: str) -> Callable[..., Any]:
    def method(evaluator: Evaluator, receiver: Any, node: Node, *operands: Any) -> Any:
        sets = [of_elements(evaluator, operand, node) for operand in operands]
        value = reduce(lambda a, b: combined(evaluator, operator, a, b, node), sets, evaluator.rvalue(receiver, node))
        return result(evaluator, receiver, value)

    return method


def result(evaluator: Evaluator, left: Any, value: Any) -> Any:
    """Box a computed set, unless ``left`` is a ``frozenset``, whose results are frozen too."""
    is_frozen = isinstance(left, (Value, Display)) and not is_typed(value)
    return value if is_frozen else evaluator.box(value)


def _update(operator: str) -> Callable[..., Any]:
    def method(evaluator: Evaluator, receiver: Any, node: Node, *operands: Any) -> Any:
        for operand in [of_elements(evaluator, operand, node) for operand in operands]:
            evaluator.each_object(
                receiver,
                lambda case, operand=operand: change(evaluator, case, operator, operand, node),  # type: ignore[misc]
                node,
            )
        return NONE

    return method


def _issubset(evaluator: Evaluator, receiver: Any, node: Node, other: Any, /) -> Any:
    return truth(
        included(evaluator, evaluator.rvalue(receiver, node), of_elements(evaluator, other, node), False, node)
    )


def _issuperset(evaluator: Evaluator, receiver: Any, node: Node, other: Any, /) -> Any:
    return truth(
        included(evaluator, of_elements(evaluator, other, node), evaluator.rvalue(receiver, node), False, node)
    )


def _isdisjoint(evaluator: Evaluator, receiver: Any, node: Node, other: Any, /) -> Any:
    common = combined(evaluator, "&", evaluator.rvalue(receiver, node), of_elements(evaluator, other, node), node)
    return truth(evaluator.terms.not_(evaluator.truth(common, node)))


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
