"""Symbolic sets: construction, operators and methods.

A set from a state variable keeps its declared type through operators. A local set is a bit mask if its elements allow
that, and otherwise an ``Aggregate``.
"""

from collections.abc import Callable
from functools import partial, reduce
from typing import Any

from conclave.language.data import types
from conclave.language.data.data_types import WideSetType
from conclave.semantics.compiler.comparison import Entries, as_masks, contains, entries_of, is_subset
from conclave.semantics.compiler.conversion import ConversionError, possible_ordinals, to_bit_set, with_element
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.iteration import to_list
from conclave.semantics.compiler.kinds import describe, is_declared, is_none
from conclave.semantics.compiler.sequences import element, select_entries
from conclave.semantics.compiler.special_methods import lookup_key, require_consistent_hash, require_hashable
from conclave.semantics.compiler.symbolic_values import NONE, SET, Aggregate, Value
from conclave.semantics.compiler.typed_values import first_value, ordinal_of, truth
from conclave.semantics.frontend.core import Node
from conclave.semantics.transitions.expr import Expr, Sort, Terms


def _members(evaluator: Evaluator, entries: Entries, node: Node) -> Entries:
    for item, _ in entries:
        require_hashable(evaluator, item, "in a set", node)
    require_consistent_hash(evaluator, [item for item, _ in entries], node)
    return [(evaluator.snapshot(item, node), present) for item, present in entries]


def literal(evaluator: Evaluator, entries: Entries, node: Node) -> Aggregate:
    return SET.with_entries(_members(evaluator, entries, node))


def from_iterable(evaluator: Evaluator, collection: Any, node: Node) -> Any:
    """Return the set of a collection's elements, as a bit mask if possible."""
    members = _members(evaluator, to_list(evaluator, collection, node).entries(evaluator.terms), node)
    try:
        return to_bit_set(evaluator.terms, members)
    except ConversionError:
        return SET.with_entries(members)


def combine(evaluator: Evaluator, operator: str, a: Any, b: Any, node: Node) -> Any:
    terms = evaluator.terms
    if operator not in "|&^-":
        raise node.would_raise("this operator on sets", "use | & - ^")

    masks = as_masks(evaluator, a, b, node)
    if masks is None and (is_declared(a) or is_declared(b)):
        set_type = a.type if is_declared(a) else b.type
        # An element outside the declared type is a model error only if it could end up in the result.
        if operator == "&":
            masks = _restrict(evaluator, a, set_type, node), _restrict(evaluator, b, set_type, node)
        elif operator == "-":
            masks = evaluator.convert(a, set_type, node), _restrict(evaluator, b, set_type, node)
        else:
            masks = evaluator.convert(a, set_type, node), evaluator.convert(b, set_type, node)

    if masks is not None:
        pairs = zip(masks[0].leaves, masks[1].leaves, strict=True)
        return Value(masks[0].type, tuple(combine_leaves(terms, operator, x, y) for x, y in pairs))

    def kept(source: Any, tested: Any, if_member: bool) -> Entries:
        entries = entries_of(evaluator, source)
        tests = (contains(evaluator, tested, item, node) for item, _ in entries)
        return select_entries(terms, entries, tests, if_member)

    if operator == "|":
        return SET.with_entries(entries_of(evaluator, a) + entries_of(evaluator, b))
    if operator == "^":
        return SET.with_entries(kept(a, b, if_member=False) + kept(b, a, if_member=False))
    return SET.with_entries(kept(a, b, if_member=operator == "&"))


def combine_leaves(terms: Terms, operator: str, x: Expr, y: Expr) -> Expr:
    if x.kind is Sort.BOOL:
        if operator == "^":
            return terms.not_(terms.eq(x, y))
        if operator == "|":
            return terms.or_(x, y)
        if operator == "&":
            return terms.and_(x, y)
        return terms.and_(x, terms.not_(y))

    if operator == "-":
        return terms.bitxor(x, terms.bitand(x, y))
    return {"|": terms.bitor, "&": terms.bitand, "^": terms.bitxor}[operator](x, y)


def _restrict(evaluator: Evaluator, value: Any, set_type: types.SetType, node: Node) -> Value:
    """Return the elements of a set that belong to the element type of ``set_type``."""
    if isinstance(value, Value) and value.type == set_type:
        return value
    result = first_value(evaluator.terms, set_type)
    for item, present in entries_of(evaluator, value):
        converted, fits = _try_element(evaluator, item, set_type, node)
        result = with_element(evaluator.terms, result, converted, evaluator.terms.and_(present, fits))
    return result


def _try_element(evaluator: Evaluator, item: Any, set_type: types.SetType, node: Node) -> tuple[Value, Expr]:
    converted, fits = evaluator.try_convert(item, set_type.element_type, node)
    if converted is None and not is_none(item):
        raise node.refuse(
            f"{describe(item)} in a set of {set_type.element_type}", f"elements are of {set_type.element_type}"
        )
    return converted or first_value(evaluator.terms, set_type.element_type), fits


def _add(evaluator: Evaluator, receiver: Any, node: Node, item: Any, /) -> Any:
    terms = evaluator.terms
    target = evaluator.lvalue(receiver, node)
    content = evaluator.peek(receiver)
    if not is_declared(content):
        return change(evaluator, receiver, "|", literal(evaluator, [(item, terms.true)], node), node)

    converted = evaluator.convert(item, content.type.element_type, node)
    with evaluator.context.recorder.commuting("|"):
        if isinstance(content.type, WideSetType):
            for k, matches in possible_ordinals(terms, converted):
                evaluator.update(target, k, lambda old, matches=matches: terms.or_(old, matches), node)  # type: ignore[misc]
        else:
            bit = terms.bit(ordinal_of(terms, converted))
            evaluator.update(target, 0, lambda old: terms.bitor(old, bit), node)
    return NONE


def _discard(evaluator: Evaluator, receiver: Any, node: Node, item: Any, /) -> Any:
    terms = evaluator.terms
    target = evaluator.lvalue(receiver, node)
    content = evaluator.peek(receiver)
    if not is_declared(content) or isinstance(content.type, WideSetType):
        removed = literal(evaluator, [(lookup_key(evaluator, item, node), terms.true)], node)
        return change(evaluator, receiver, "-", removed, node)

    converted, fits = _try_element(evaluator, item, content.type, node)
    bit = terms.ite(fits, terms.bit(ordinal_of(terms, converted)), terms.int(0))
    with evaluator.context.recorder.commuting("-"):
        evaluator.update(target, 0, lambda old: terms.bitxor(old, terms.bitand(old, bit)), node)
    return NONE


def change(evaluator: Evaluator, receiver: Any, operator: str, operand: Any, node: Node) -> Any:
    target = evaluator.lvalue(receiver, node)
    with evaluator.context.recorder.commuting(operator):
        evaluator.write(target, combine(evaluator, operator, evaluator.rvalue(target, node), operand, node), node)
    return NONE


def _remove(evaluator: Evaluator, receiver: Any, node: Node, item: Any, /) -> Any:
    is_member = contains(evaluator, evaluator.lvalue(receiver, node), item, node)
    evaluator.check(is_member, "the element is not in the set", node)
    return _discard(evaluator, receiver, node, item)


def _pop(evaluator: Evaluator, receiver: Any, node: Node) -> Any:
    elements = to_list(evaluator, evaluator.lvalue(receiver, node), node)
    if not elements.is_ordered:
        raise node.refuse(f"{node.text} takes any element of a set", "choose one: x = min(s), then s.remove(x)")
    first = element(evaluator, elements, evaluator.from_python(0, node), node)
    _discard(evaluator, receiver, node, first)
    return first


def _operation(operator: str) -> Callable[..., Any]:
    def method(evaluator: Evaluator, receiver: Any, node: Node, *operands: Any) -> Any:
        sets = [from_iterable(evaluator, operand, node) for operand in operands]
        value = reduce(lambda a, b: combine(evaluator, operator, a, b, node), sets, evaluator.rvalue(receiver, node))
        return wrap_result(evaluator, receiver, value)

    return method


def wrap_result(evaluator: Evaluator, left: Any, value: Any) -> Any:
    """Box a computed set, unless ``left`` is a ``frozenset``, whose results are frozen too."""
    is_frozen = isinstance(left, (Value, Aggregate)) and not is_declared(value)
    return value if is_frozen else evaluator.box(value)


def _update(operator: str) -> Callable[..., Any]:
    def method(evaluator: Evaluator, receiver: Any, node: Node, *operands: Any) -> Any:
        for operand in [from_iterable(evaluator, operand, node) for operand in operands]:
            apply = partial(change, evaluator, operator=operator, operand=operand, node=node)
            evaluator.map_objects(receiver, apply, node)
        return NONE

    return method


def _issubset(evaluator: Evaluator, receiver: Any, node: Node, other: Any, /) -> Any:
    subset = evaluator.rvalue(receiver, node)
    superset = from_iterable(evaluator, other, node)
    return truth(is_subset(evaluator, subset, superset, False, node))


def _issuperset(evaluator: Evaluator, receiver: Any, node: Node, other: Any, /) -> Any:
    subset = from_iterable(evaluator, other, node)
    superset = evaluator.rvalue(receiver, node)
    return truth(is_subset(evaluator, subset, superset, False, node))


def _isdisjoint(evaluator: Evaluator, receiver: Any, node: Node, other: Any, /) -> Any:
    common = combine(evaluator, "&", evaluator.rvalue(receiver, node), from_iterable(evaluator, other, node), node)
    return truth(evaluator.terms.not_(evaluator.truth(common, node)))


def _with_one_operand(method: Callable[..., Any]) -> Callable[..., Any]:
    return lambda evaluator, receiver, node, other, /: method(evaluator, receiver, node, other)


_METHOD_OPERATORS = {"intersection": "&", "difference": "-"}

METHODS: dict[str, Callable[..., Any]] = {
    "add": _add,
    "discard": _discard,
    "clear": Evaluator.clear,
    "remove": _remove,
    "pop": _pop,
    "union": _operation("|"),
    "update": _update("|"),
    **{name: _operation(operator) for name, operator in _METHOD_OPERATORS.items()},
    **{f"{name}_update": _update(operator) for name, operator in _METHOD_OPERATORS.items()},
    "symmetric_difference": _with_one_operand(_operation("^")),
    "symmetric_difference_update": _with_one_operand(_update("^")),
    "issubset": _issubset,
    "issuperset": _issuperset,
    "isdisjoint": _isdisjoint,
}
