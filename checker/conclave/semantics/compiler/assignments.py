"""Assignment, unpacking and augmented assignment, for local variables, the state, and objects on the heap.

``assign`` and ``update`` are the entry points. The operands of a target are evaluated once, and yield a getter and a
setter, so ``x[f()] += 1`` calls ``f`` once. As in Python, an augmented assignment changes a list, set or dict in
place and rebinds anything else. Updates such as ``+=`` are recorded as commuting, which lets a loop over a set
accumulate (``set_order.py``).
"""

from collections import Counter
from collections.abc import Callable
from functools import partial
from typing import Any

from conclave.base.numerals import plural
from conclave.language.data import types
from conclave.semantics.compiler import consumers, dicts, lists, operators, sequences, subscripts
from conclave.semantics.compiler.attributes import assign_attribute, attribute
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.iteration import to_list
from conclave.semantics.compiler.kinds import (
    describe,
    has_type,
    is_declared,
    is_deque,
    is_dict,
    is_instance_type,
    is_sequence,
    is_set,
)
from conclave.semantics.compiler.local_variables import bind
from conclave.semantics.compiler.special_methods import ARITHMETIC, classes_of, custom_method, unsupported
from conclave.semantics.compiler.symbolic_values import (
    Aggregate,
    Alias,
    Box,
    Frame,
    LocalSetType,
    Method,
    NetworkReference,
    Place,
    SelfReference,
    Value,
)
from conclave.semantics.frontend import core
from conclave.semantics.frontend.core import Node, Target


def assign(evaluator: Evaluator, target: Target, value: Any, node: Node, frame: Frame) -> None:
    if isinstance(target, core.Local):
        bind(evaluator, target.name, value, frame)
    elif isinstance(target, core.Unpack):
        for part, item in zip(target.targets, _unpack(evaluator, target, value), strict=True):
            assign(evaluator, part, item, node, frame)
    else:
        _, write = _accessors(evaluator, target, frame)
        write(value, False)


_Accessors = tuple[Callable[[], Any], Callable[[Any, bool], Any]]
"""The getter of a target, and its setter, which takes the value and whether the change is in place."""


def _accessors(evaluator: Evaluator, target: Target, frame: Frame) -> _Accessors:
    """Evaluate the operands of a target."""
    if isinstance(target, core.Refused):
        raise target.mistake
    assert isinstance(target, core.Attribute | core.Index | core.Slice)
    base = evaluator.evaluate(target.base, frame)

    def of_part(read: Callable[..., Any], write: Callable[..., Any], key: Any) -> _Accessors:
        def write_cases(value: Any, in_place: bool) -> None:
            evaluator.map_objects(base, lambda case: write(evaluator, case, key, value, target), target)

        return lambda: read(evaluator, base, key, target), write_cases

    if isinstance(target, core.Slice):
        return of_part(subscripts.get_slice, _assign_slice, subscripts.bounds_of(evaluator, target, frame))
    if isinstance(target, core.Index):
        key = subscripts.key_of(evaluator, base, target, frame)
        if not (isinstance(base, Place) and has_type(base, types.MapType)):
            return of_part(subscripts.element, subscripts.assign, key)
        place = dicts.map_entry(evaluator, base, key, target)
    elif isinstance(base, SelfReference):
        place = _state_variable(evaluator, base, target)
    else:
        record = base.type if isinstance(base, Place) else None
        if not isinstance(record, types.RecordType) or is_instance_type(record) or target.name not in record.names:
            return of_part(attribute, assign_attribute, target.name)
        place = attribute(evaluator, base, target.name, target)

    return lambda: place, lambda new, in_place: subscripts.store(evaluator, place, new, target, in_place)


def _assign_slice(evaluator: Evaluator, base: Any, bounds: sequences.SliceBounds, value: Any, node: core.Slice) -> None:
    base = evaluator.not_none(base, "None cannot be indexed", node)
    if not is_sequence(evaluator.peek(base)) and not has_type(base, types.FifoType):
        raise node.refuse(f"an assignment to a slice of {describe(base)}", "assign element by element in a loop")
    lists.assign_slice(evaluator, base, bounds, value, node)


def _state_variable(evaluator: Evaluator, model: SelfReference, node: core.Attribute) -> Place:
    member = attribute(evaluator, model, node.name, node)
    if isinstance(member, Place):
        return member
    if node.name in evaluator.model.parameters:
        remedy = f"declare a variable: {node.name} = Var(Range(...), initial=...)"
        raise node.refuse(f"{node.text} is a parameter and never changes", remedy)
    if isinstance(member, NetworkReference):
        remedy = f"send a message: {node.text}.send(source, target, message)"
        raise node.refuse(f"an assignment to {describe(member)}", remedy)
    if isinstance(member, Method):
        raise node.refuse(f"an assignment to {describe(member)}", "give the variable another name")
    raise node.refuse(f"{node.text} is not a variable", f"declare it in the class: {node.name} = Var(...)")


def _unpack(evaluator: Evaluator, target: core.Unpack, value: Any) -> list[Any]:
    """Return the value for each target. A wrong number of elements is a model error."""
    terms = evaluator.terms
    count = len(target.targets)
    star = target.star
    is_tuple = type(value) is Aggregate and value.kind == "tuple" and value.presence is None and value.is_ordered
    fits_exactly = is_tuple and star is None and len(value.items) == count
    if fits_exactly and (value.cls is None or custom_method(evaluator, value, ["__iter__"]) is None):
        return list(value.items)  # fast path

    elements = to_list(evaluator, value, target)
    length = elements.length(terms)
    fits = terms.eq(length, terms.int(count)) if star is None else terms.le(terms.int(count - 1), length)
    if fits is terms.false and type(value) is Aggregate and value.presence is None:
        problem = f"{describe(value)} of {len(value.items)} cannot be taken apart into {plural(count, 'name')}"
        raise target.refuse(problem, "write a name for each element")
    evaluator.check(fits, f"not as many elements as {target.text} has names", target)

    if count == 1 and star is None:
        elements = Aggregate(elements.items, "list", elements.presence)  # one element has an order
    entries = elements.entries(terms)
    indices = sequences.ranks(evaluator, elements, target)

    def part(k: int) -> Any:
        if k == star:
            start = terms.int(k)
            stop = terms.int(k + 1 - count) if k + 1 < count else None
            bounds = start, stop, 1
            return evaluator.box(sequences.sliced(evaluator, elements, bounds, target))

        # Targets after the star are counted from the end.
        index = terms.int(k) if star is None or k < star else terms.add(length, terms.int(k - count))
        return sequences.at_rank(evaluator, entries, indices, index)

    return [part(k) for k in range(count)]


def update(evaluator: Evaluator, node: core.Update, frame: Frame) -> None:
    target = node.target
    context = evaluator.context
    if isinstance(target, core.Local):
        old = evaluator.evaluate(target, frame)
        _reject_custom_update(evaluator, node, old)
        operand = evaluator.eval_object(node.value, frame)
        bind(evaluator, target.name, _apply_operator(evaluator, node, old, operand), frame)
        return

    read, write = _accessors(evaluator, target, frame)
    with context.recorder.commuting(_COMMUTATION_CLASSES.get(node.operator)):
        obj = read()
        old = evaluator.to_object(obj, target)
    _reject_custom_update(evaluator, node, old)

    if isinstance(obj, Place) and obj.optional:
        value = evaluator.eval_pure(node.value, "what is assigned", frame)
    else:
        value = evaluator.eval_object(node.value, frame)
    if context.recorder.footprints:  # reading the operand is not part of the commuting update
        evaluator.snapshot(value, node)

    with context.recorder.commuting(_commutation_class(evaluator, node.operator, value)):
        if isinstance(old, Alias) and has_type(old, types.FifoType):
            _apply_operator(evaluator, node, old, value)
            return
        if isinstance(old, Alias):
            new = operators.binary(evaluator, node.operator, old, value, node)
        else:
            new = _apply_operator(evaluator, node, old, value)

        if isinstance(old, Alias) and not isinstance(obj, Place):  # a set inside an aliased record or map
            evaluator.write(evaluator.lvalue(old, target), new, target)
        elif new is not old or not isinstance(old, Box):
            write(new, isinstance(old, Alias))


def _reject_custom_update(evaluator: Evaluator, node: core.Update, old: Any) -> None:
    name = f"__i{ARITHMETIC[node.operator]}__"
    for cls in classes_of(evaluator, old):
        if hasattr(cls, name):
            raise unsupported(f"{cls.__name__}.{name}", node)


_COMMUTATION_CLASSES = {"+": "+", "-": "-", "|": "|", "&": "&"}


def _commutation_class(evaluator: Evaluator, operator: str, value: Any) -> str | None:
    """Return the class of updates that this one commutes with. Numbers must move one way, or may overflow midway."""
    content = evaluator.peek(value)
    if is_sequence(content) or is_deque(content) or (has_type(value, types.IntType) and value.leaf.low < 0):
        return None
    return _COMMUTATION_CLASSES.get(operator)


def _apply_operator(evaluator: Evaluator, node: core.Update, old: Any, value: Any) -> Any:
    """Return the result of the operator. Lists, sets and dicts are updated in place."""
    symbol = node.operator
    if type(old) is Value and old.type.is_scalar:  # fast path
        return evaluator.to_object(operators.binary(evaluator, symbol, old, value, node), node)

    def combine(case: Any) -> Any:
        content = evaluator.peek(case)
        is_list = has_type(content, types.FifoType) or getattr(content, "kind", None) in ("list", "deque")
        is_mutable = is_list or is_set(content) or has_type(content, types.SetType) or is_dict(content)
        if is_mutable and isinstance(case, (Box, Alias)):
            return evaluator.map_cases(value, partial(_update_in_place, evaluator, node, case, is_list=is_list), node)
        if is_mutable and evaluator.in_pure_call:
            raise node.refuse("a change in place", "")
        return evaluator.to_object(operators.binary(evaluator, symbol, case, value, node), node)

    return evaluator.map_objects(old, combine, node)


def _update_in_place(evaluator: Evaluator, node: core.Update, old: Box | Alias, value: Any, is_list: bool) -> Any:
    terms = evaluator.terms
    symbol = node.operator
    content = evaluator.peek(old)
    name = node.target.text

    is_builtin = isinstance(content, Aggregate) or has_type(content, LocalSetType)
    if is_builtin and (is_declared(evaluator.peek(value)) or has_type(evaluator.peek(value), types.FifoType)):
        # A built-in list or set defers to the state variable's reflected operator, which creates a new object.
        variables = (local for scope in evaluator.call_stack for local in scope.names.values())
        if sum(old in evaluator.boxes_in(local) for local in variables) > 1:
            remedy = f"write {name}.{'extend' if is_list else 'update'}(...) and the like, which change it in place"
            raise node.refuse(f"{node.text} makes a new object, so other names for {name} miss the change", remedy)
        return operators.binary(evaluator, symbol, old, value, node)

    if is_list and symbol == "+":
        if isinstance(old, Alias):
            evaluator.aliases.make_live(old)
        consumers.fill(evaluator, old, value, lambda elements: lists.extend(evaluator, old, node, elements), node)
    elif is_dict(content) and symbol == "|" and content.cls is not Counter:
        method = Method("update", old)
        consumers.fill(evaluator, old, value, lambda pairs: evaluator.apply(method, [pairs], {}, node), node)
    elif isinstance(old, Alias) and evaluator.aliases.is_live(old) is not terms.true:
        if evaluator.aliases.is_live(old) is not terms.false:
            raise node.refuse(f"{name} is a copy on some paths only", "use the methods of sets, such as update")
        if evaluator.call_stack[-1].function.source.is_stored_back(name):
            return operators.binary(evaluator, symbol, old, value, node)
        remedy = f"to change the variable, write {name}.update(...) and the like; to keep it, take a .copy() first"
        raise node.refuse(f"{node.text} changes a copy; Python would change {old.place.text.partition('[')[0]}", remedy)
    else:
        target = evaluator.lvalue(old, node)
        operand = evaluator.rvalue(value, node)
        with evaluator.context.recorder.commuting(
            None if is_list or is_dict(content) else _COMMUTATION_CLASSES.get(symbol)
        ):
            result = operators.binary(evaluator, symbol, old, operand, node)
            evaluator.write(target, evaluator.rvalue(result, node), node)
    return old
