"""Assignments: to local names, to parts of the state, to parts of lists, dicts and records, and in place."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from typing import Any

from conclave.compiler import consumers, dicts, lists, operators, sequences, sets, subscripts
from conclave.compiler.attributes import assign_attribute, attribute
from conclave.compiler.conversion import count_of
from conclave.compiler.evaluator import Evaluator
from conclave.compiler.iteration import listed
from conclave.compiler.local_names import bind
from conclave.compiler.special_methods import ARITHMETIC, classes_of, own_method, unsupported
from conclave.compiler.symbolic_values import (
    Alias,
    Box,
    Display,
    Frame,
    MadeSet,
    Method,
    NetworkReference,
    Place,
    SelfReference,
    Value,
    describe,
    is_dict,
    is_instance_type,
    is_of,
    is_sequence,
    is_set,
)
from conclave.frontend import core
from conclave.frontend.core import Node, Target
from conclave.language import types


def assign(run: Evaluator, target: Target, value: Any, node: Node, frame: Frame) -> None:
    """See ``Evaluator.assign``."""
    if isinstance(target, core.Local):
        bind(run, target.name, value, frame)
    elif isinstance(target, core.Unpack):
        for part, item in zip(target.targets, _unpacked(run, target, value), strict=True):
            assign(run, part, item, node, frame)
    else:
        _located(run, target, frame)[1](value, False)


def _located(run: Evaluator, target: Target, frame: Frame) -> tuple[Callable[[], Any], Callable[[Any, bool], Any]]:
    """Evaluate the parts of a target: how it is read then, and how it is given a value, perhaps in place."""
    if isinstance(target, core.Refused):
        raise target.mistake
    assert isinstance(target, core.Attribute | core.Index | core.Slice)
    base = run.evaluate(target.base, frame)

    def in_each(act: Callable[[Any], Any]) -> Any:
        return run.each_object(base, act, target)

    if isinstance(target, core.Slice):
        bounds = subscripts.bounds_of(run, target, frame)
        return lambda: subscripts.part(run, base, bounds, target), lambda value, _: in_each(
            lambda one: _assign_slice(run, one, bounds, value, target)
        )
    if isinstance(target, core.Attribute):
        if isinstance(base, SelfReference):
            return _of_place(run, _variable(run, base, target), target)
        if (
            isinstance(base, Place)
            and isinstance(base.type, types.RecordType)
            and not is_instance_type(base.type)
            and target.name in base.type.names
        ):
            return _of_place(run, attribute(run, base, target.name, target), target)
        return lambda: attribute(run, base, target.name, target), lambda value, _: in_each(
            lambda one: assign_attribute(run, one, target.name, value, target)
        )
    key = subscripts.key_of(run, base, target, frame)
    if isinstance(base, Place) and is_of(base, types.MapType):
        return _of_place(run, dicts.map_entry(run, base, key, target), target)
    return lambda: subscripts.element(run, base, key, target), lambda value, _: in_each(
        lambda one: subscripts.assign(run, one, key, value, target)
    )


def _of_place(
    run: Evaluator, place: Place, node: core.Attribute | core.Index
) -> tuple[Callable[[], Any], Callable[[Any, bool], Any]]:
    return lambda: place, lambda value, in_place: subscripts.store(run, place, value, node, in_place)


def _assign_slice(run: Evaluator, base: Any, bounds: sequences.Bounds, value: Any, node: core.Slice) -> None:
    base = run.present(base, "None cannot be indexed", node)
    if not is_sequence(run.peek(base)) and not is_of(base, types.FifoType):
        raise run.refuse(f"an assignment to a slice of {describe(base)}", "assign element by element in a loop", node)
    lists.assign_slice(run, base, bounds, value, node)


def _variable(run: Evaluator, model: SelfReference, node: core.Attribute) -> Place:
    """An attribute of the model that is assigned."""
    found = attribute(run, model, node.name, node)
    if isinstance(found, Place):
        return found
    if node.name in run.model.parameters:
        remedy = f"declare a variable: {node.name} = Var(Range(...), initial=...)"
        raise run.refuse(f"{node.text} is a parameter and never changes", remedy, node)
    if isinstance(found, NetworkReference):
        remedy = f"send a message: {node.text}.send(source, target, message)"
        raise run.refuse(f"an assignment to {describe(found)}", remedy, node)
    if isinstance(found, Method):
        raise run.refuse(f"an assignment to {describe(found)}", "give the variable another name", node)
    raise run.refuse(f"{node.text} is not a variable", f"declare it in the class: {node.name} = Var(...)", node)


def _unpacked(run: Evaluator, target: core.Unpack, value: Any) -> list[Any]:
    """What each of some targets gets; too few or too many elements are a fault of the model."""
    terms, count, star = run.terms, len(target.targets), target.star
    if (
        type(value) is Display
        and value.kind == "tuple"
        and value.there is None
        and star is None
        and len(value.items) == count
        and (value.cls is None or own_method(run, value, ["__iter__"]) is None)
        and value.is_ordered
    ):
        return list(value.items)  # as most are
    elements = listed(run, value, target)
    length = count_of(terms, elements.entries(terms))
    fits = terms.eq(length, terms.int(count)) if star is None else terms.le(terms.int(count - 1), length)
    if fits is terms.false and type(value) is Display and value.there is None:
        problem = f"{describe(value)} of {len(value.items)} cannot be taken apart into {count} names"
        raise run.refuse(problem, "write a name for each element", target)
    run.check(fits, f"not as many elements as {target.text} has names", target)
    if count == 1 and star is None:
        elements = Display(elements.items, "list", elements.there)  # one element has an order
    entries, places = elements.entries(terms), sequences.ranks(run, elements, target)

    def part(k: int) -> Any:
        if k == star:
            bounds = terms.int(k), terms.int(k + 1 - count) if k + 1 < count else None, 1
            return run.box(sequences.sliced(run, elements, bounds, target))
        index = terms.int(k) if star is None or k < star else terms.add(length, terms.int(k - count))
        return sequences.at_rank(run, entries, places, index)

    return [part(k) for k in range(count)]


def update(run: Evaluator, node: core.Update, frame: Frame) -> None:
    """``target += value`` and the like."""
    target, context = node.target, run.context
    if isinstance(target, core.Local):
        old = run.evaluate(target, frame)
        _demand_no_own_update(run, node, old)
        bind(run, target.name, _combined(run, node, old, run.keep(node.value, frame)), frame)
        return
    read, write = _located(run, target, frame)
    with context.commuting(_KINDS.get(node.operator)):
        thing = read()
        old = run.held(thing, target)
    _demand_no_own_update(run, node, old)
    if isinstance(thing, Place) and thing.optional:
        value = run.quiet(node.value, "what is assigned", frame)
    else:
        value = run.keep(node.value, frame)
    if context.footprints:  # to read the operand is no part of the change that commutes
        run.frozen(value, node)
    with context.commuting(_kind(run, node.operator, value)):
        if isinstance(old, Alias) and is_of(old, types.FifoType):
            _combined(run, node, old, value)
            return
        new = (
            operators.binary(run, node.operator, old, value, node)
            if isinstance(old, Alias)
            else _combined(run, node, old, value)
        )
        if isinstance(old, Alias) and not isinstance(thing, Place):  # the set of a record or map that has a local name
            run.write(run.changeable(old, target), new, target)
        elif new is not old or not isinstance(old, Box):
            write(new, isinstance(old, Alias))


def _demand_no_own_update(run: Evaluator, node: core.Update, old: Any) -> None:
    name = f"__i{ARITHMETIC[node.operator]}__"
    for cls in classes_of(run, old):
        if hasattr(cls, name):
            raise unsupported(run, f"{cls.__name__}.{name}", node)


_KINDS = {"+": "+", "-": "-", "|": "|", "&": "&"}


def _kind(run: Evaluator, operator: str, value: Any) -> str | None:
    """With which changes an operator commutes. Numbers must all go one way: none may leave its range in between."""
    if is_sequence(run.peek(value)) or (is_of(value, types.IntType) and value.leaf.low < 0):
        return None
    return _KINDS.get(operator)


def _combined(run: Evaluator, node: core.Update, old: Any, value: Any) -> Any:
    """The result of an operator that changes lists, sets and dicts in place."""
    symbol = node.operator
    if type(old) is Value and old.type.is_scalar:  # as most are
        return run.held(operators.binary(run, symbol, old, value, node), node)

    def combine(one: Any) -> Any:
        content = run.peek(one)
        is_list = is_of(content, types.FifoType) or (is_sequence(content) and content.kind == "list")
        may_change = is_list or is_set(content) or is_of(content, types.SetType) or is_dict(content)
        if may_change and isinstance(one, (Box, Alias)):
            return run.each(value, lambda other: _in_place(run, node, one, other, is_list), node)
        if may_change and run.only_looks:
            raise run.refuse("a change in place", "", node)
        return run.held(operators.binary(run, symbol, one, value, node), node)

    return run.each_object(old, combine, node)


def _in_place(run: Evaluator, node: core.Update, old: Box | Alias, value: Any, is_list: bool) -> Any:
    terms, symbol, content, name = run.terms, node.operator, run.peek(old), node.target.text
    is_own = isinstance(content, Display) or is_of(content, MadeSet)
    if is_own and (sets.is_typed(run.peek(value)) or is_of(run.peek(value), types.FifoType)):
        # Python's own list or set leaves the operation to the variable, which makes a new object.
        if sum(old in run.boxes_in(one) for scope in run.running for one in scope.names.values()) > 1:
            remedy = f"write {name}.{'extend' if is_list else 'update'}(...) and the like, which change it in place"
            run.warn(
                "alias", f"{node.text} makes a new object, so other names for {name} miss the change", remedy, node
            )
        return operators.binary(run, symbol, old, value, node)
    if is_list and symbol == "+":
        if isinstance(old, Alias):
            run.aliases.wake(old)
        consumers.fill(run, old, value, lambda elements: lists.extend(run, old, node, elements), node)
    elif is_dict(content) and symbol == "|" and content.cls is not Counter:
        consumers.fill(run, old, value, lambda pairs: run.apply(Method("update", old), [pairs], {}, node), node)
    elif isinstance(old, Alias) and run.aliases.is_live(old) is not terms.true:
        if run.aliases.is_live(old) is not terms.false:
            raise run.refuse(f"{name} is a copy on some paths only", "use the methods of sets, such as update", node)
        remedy = f"to change the variable, write {name}.update(...) and the like; to keep it, take a .copy() first"
        run.warn(
            "alias", f"{node.text} changes a copy; Python would change {old.place.text.partition('[')[0]}", remedy, node
        )
        return operators.binary(run, symbol, old, value, node)
    else:
        target = run.changeable(old, node)
        operand = run.rvalue(value, node)
        with run.context.commuting(_KINDS.get(symbol) if not is_list and not is_dict(content) else None):
            run.write(target, run.rvalue(operators.binary(run, symbol, old, operand, node), node), node)
    return old
