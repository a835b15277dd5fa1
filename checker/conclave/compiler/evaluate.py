"""Symbolic evaluation of the expressions of the core language, in Python's evaluation order."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from typing import Any

from conclave.compiler import comparison, consumers, dicts, local_names, operators, sets, subscripts
from conclave.compiler.attributes import attribute
from conclave.compiler.evaluator import Evaluator
from conclave.compiler.expr import Expr
from conclave.compiler.functions import BUILTINS
from conclave.compiler.iteration import generator, listed
from conclave.compiler.iterators import all_there
from conclave.compiler.reductions import reduce
from conclave.compiler.symbolic_values import (
    DICT,
    NOTHING,
    Closure,
    Display,
    Frame,
    Method,
    Place,
    SelfReference,
    Static,
    Stream,
    Value,
    from_plain,
    is_iterator,
    is_of,
    truth,
    unwrap,
)
from conclave.compiler.truth_tests import check_condition
from conclave.frontend import core
from conclave.language import types
from conclave.language.domains import Record


def _outer(evaluator: Evaluator, node: core.Outer, frame: Frame) -> Any:
    try:
        return evaluator.static(frame.function.outer(node.name), node)
    except KeyError:
        raise evaluator.refuse(f"{node.name} is not defined here", "define it at the top of the file", node) from None


def _super(evaluator: Evaluator, node: core.Super, frame: Frame) -> SelfReference:
    if not isinstance(evaluator.evaluate(node.of, frame), SelfReference):
        raise evaluator.refuse("super() outside of a method of the model", "call the method by its name", node)
    if node.after not in type(evaluator.model).__mro__:
        name = node.after.__name__
        problem = f"super() in a method of {name}, which is no base of {type(evaluator.model).__name__}"
        raise evaluator.refuse(problem, f"inherit from {name}, or write the method anew", node)
    return SelfReference(node.after)


def _index(evaluator: Evaluator, node: core.Index, frame: Frame) -> Any:
    base = evaluator.evaluate(node.base, frame)
    return subscripts.element(evaluator, base, subscripts.key_of(evaluator, base, node, frame), node)


def _slice(evaluator: Evaluator, node: core.Slice, frame: Frame) -> Any:
    base = evaluator.evaluate(node.base, frame)
    return subscripts.part(evaluator, base, subscripts.bounds_of(evaluator, node, frame), node)


def _items(evaluator: Evaluator, nodes: Sequence[core.Expression], kind: str, frame: Frame) -> Display:
    terms, is_ordered = evaluator.terms, True
    entries: list[tuple[Any, Expr]] = []
    for node in nodes:
        if isinstance(node, core.Spread):
            spread = listed(evaluator, evaluator.evaluate(node.value, frame), node.value)
            entries, is_ordered = entries + spread.entries(terms), is_ordered and spread.is_ordered
        else:
            entries.append((evaluator.keep(node, frame), terms.true))
    return Display((), kind).holding(entries, is_ordered)


def _display(evaluator: Evaluator, node: core.Display, frame: Frame) -> Any:
    if node.kind == "dict":
        table = DICT
        for item in node.items:
            source = (
                evaluator.keep(item.value, frame)
                if isinstance(item, core.Spread)
                else Display((evaluator.keep(item, frame),))
            )
            if isinstance(item, core.Spread):
                evaluator.each(source, partial(dicts.demand_mapping, evaluator, node=item), item)
            table = dicts.of_pairs(evaluator, source, item, table)
        return evaluator.box(table)
    literal = _items(evaluator, node.items, node.kind, frame)
    if node.kind == "set":
        literal = sets.written(evaluator, literal.entries(evaluator.terms), node)
    return literal if node.kind == "tuple" else evaluator.box(literal)


def _binary(evaluator: Evaluator, node: core.Binary, frame: Frame) -> Any:
    left = evaluator.keep(node.left, frame)
    return operators.binary(evaluator, node.operator, left, evaluator.keep(node.right, frame), node)


def _compare(evaluator: Evaluator, node: core.Compare, frame: Frame) -> Value:
    left, right = evaluator.keep(node.left, frame), evaluator.keep(node.right, frame)
    if node.is_negated:
        return truth(evaluator.terms.not_(comparison.compare(evaluator, "!=", left, right, node)))
    if node.relation != "in":
        return truth(comparison.compare(evaluator, node.relation, left, right, node))
    if is_iterator(right):
        return truth(consumers.occurs_in(evaluator, left, right, node.right))
    right = listed(evaluator, right, node.right) if isinstance(right, Stream) else right
    return truth(comparison.contains(evaluator, right, left, node))


def _truth(evaluator: Evaluator, node: core.Truth, frame: Frame) -> Value:
    obj = evaluator.evaluate(node.value, frame)
    inner = obj.type.of if is_of(obj, types.OptionalType) else None
    if isinstance(inner, types.IntType) and inner.contains(0) and not isinstance(node.value, core.Local):
        remedy = f"write {node.text} is not None; if 0 is to count as false, write {node.text} not in (None, 0)"
        evaluator.warn("truth", f"{node.text} is false for 0 as well as for None", remedy, node)
    check_condition(evaluator, obj, node.value)
    return truth(_tested(evaluator, obj, node))


def _tested(evaluator: Evaluator, obj: Any, node: core.Node) -> Expr:
    is_view = isinstance(obj, Stream) and obj.is_view
    return evaluator.truth(listed(evaluator, obj, node) if is_view else obj, node)


def _junction(evaluator: Evaluator, node: core.Junction, frame: Frame) -> Any:
    terms = evaluator.terms
    result = terms.bool(node.is_and)
    values: list[tuple[Any, Expr]] = []

    def operand(part: core.Expression) -> Expr:
        if node.is_condition:
            return evaluator.condition(part, frame)
        value = evaluator.keep(part, frame)
        is_last = part is node.operands[-1] and not is_of(value, types.BoolType)
        values.append((value, terms.true if is_last else _tested(evaluator, value, part)))
        evaluator.context.reach(part, values[-1][1])
        return values[-1][1]

    for part in node.operands:
        reached = result if node.is_and else terms.not_(result)
        if reached is terms.false:
            break
        holds = evaluator.under(reached, lambda part=part: operand(part))  # type: ignore[misc]
        result = terms.and_(result, holds) if node.is_and else terms.or_(result, holds)
    if all(isinstance(value, Value) and isinstance(value.type, types.BoolType) for value, _ in values):
        return truth(result)
    selected = values[-1][0]
    for value, holds in reversed(values[:-1]):
        if isinstance(value, Value) and isinstance(value.type, types.BoolType):
            value = truth(terms.bool(not node.is_and))
        elif isinstance(value, Value) and isinstance(value.type, types.OptionalType) and not node.is_and:
            value = unwrap(terms, value)[0]  # a true value is not None
        selected = evaluator.choose(terms.not_(holds) if node.is_and else holds, value, selected)
    return selected


def _conditional(evaluator: Evaluator, node: core.Conditional, frame: Frame) -> Any:
    condition = evaluator.condition(node.condition, frame)
    values = [NOTHING, NOTHING]

    def side(k: int, part: core.Expression) -> None:
        values[k] = evaluator.keep(part, frame)

    evaluator.context.branch(condition, lambda: side(0, node.then), lambda: side(1, node.otherwise))
    return evaluator.choose(condition, *values)


def _let(evaluator: Evaluator, node: core.Let, frame: Frame) -> Any:
    local_names.let(evaluator, node.name, evaluator.keep(node.value, frame), frame)
    return evaluator.evaluate(node.result, frame)


def _lambda(evaluator: Evaluator, node: core.Lambda, frame: Frame) -> Closure:
    scope: Frame | None = frame
    while scope is not None:
        scope.is_captured, scope = True, scope.around
    return Closure(node.function, frame, {name: evaluator.keep(value, frame) for name, value in node.defaults})


def _record_type(evaluator: Evaluator, callee: core.Outer, frame: Frame) -> Static | None:
    """Return the record type as resolved in this model, if a global name refers to a ``Record``."""
    try:
        declaration = frame.function.outer(callee.name)
    except KeyError:
        return None
    return Static(evaluator.model._resolve(declaration)) if type(declaration) is Record else None


def _call(evaluator: Evaluator, node: core.Call, frame: Frame) -> Any:
    callee: Any = _record_type(evaluator, node.callee, frame) if type(node.callee) is core.Outer else None
    callee = callee or evaluator.evaluate(node.callee, frame)
    if isinstance(callee, Method) and isinstance(callee.receiver, Place) and callee.receiver.optional:
        arguments: Sequence[Any] = [evaluator.quiet(arg, "an argument that", frame) for arg in node.arguments]
    elif core.Spread in map(type, node.arguments):
        unpacked = _items(evaluator, node.arguments, "tuple", frame)
        arguments = all_there(evaluator, unpacked, node)
    else:
        arguments = [evaluator.keep(arg, frame) for arg in node.arguments]
    keywords = {name: evaluator.keep(value, frame) for name, value in node.keywords} if node.keywords else {}
    return evaluator.apply(callee, arguments, keywords, node)


def _builtin(evaluator: Evaluator, node: core.Builtin, frame: Frame) -> Any:
    return BUILTINS[node.name](evaluator, node, *[evaluator.keep(arg, frame) for arg in node.arguments])


def _spread(evaluator: Evaluator, node: core.Spread, frame: Frame) -> Any:
    raise evaluator.refuse(f"{node.text} in this place", "write the elements one by one", node)


def _refused(evaluator: Evaluator, node: core.Refused, frame: Frame) -> Any:
    raise node.mistake


EXPRESSIONS: dict[type[core.Expression], Callable[[Evaluator, Any, Frame], Any]] = {
    core.Constant: lambda evaluator, node, frame: from_plain(evaluator.terms, node.value),
    core.Local: local_names.read,
    core.Outer: _outer,
    core.Super: _super,
    core.Attribute: lambda evaluator, node, frame: attribute(
        evaluator, evaluator.evaluate(node.base, frame), node.name, node
    ),
    core.Index: _index,
    core.Slice: _slice,
    core.Spread: _spread,
    core.Display: _display,
    core.Unary: lambda evaluator, node, frame: operators.unary(
        evaluator, node.operator, evaluator.value(node.operand, frame), node
    ),
    core.Binary: _binary,
    core.Compare: _compare,
    core.Truth: _truth,
    core.Not: lambda evaluator, node, frame: truth(evaluator.terms.not_(evaluator.condition(node.condition, frame))),
    core.Junction: _junction,
    core.Conditional: _conditional,
    core.Let: _let,
    core.Lambda: _lambda,
    core.Call: _call,
    core.Builtin: _builtin,
    core.Generator: generator,
    core.Reduce: reduce,
    core.Refused: _refused,
}
