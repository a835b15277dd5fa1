"""Symbolic execution of the expressions of the core language, in Python's order."""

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


def _outer(run: Evaluator, node: core.Outer, frame: Frame) -> Any:
    try:
        return run.static(frame.function.outer(node.name), node)
    except KeyError:
        raise run.refuse(f"{node.name} is not defined here", "define it at the top of the file", node) from None


def _super(run: Evaluator, node: core.Super, frame: Frame) -> SelfReference:
    if not isinstance(run.evaluate(node.of, frame), SelfReference):
        raise run.refuse("super() outside of a method of the model", "call the method by its name", node)
    if node.after not in type(run.model).__mro__:
        name = node.after.__name__
        problem = f"super() in a method of {name}, which is no base of {type(run.model).__name__}"
        raise run.refuse(problem, f"inherit from {name}, or write the method anew", node)
    return SelfReference(node.after)


def _index(run: Evaluator, node: core.Index, frame: Frame) -> Any:
    base = run.evaluate(node.base, frame)
    return subscripts.element(run, base, subscripts.key_of(run, base, node, frame), node)


def _slice(run: Evaluator, node: core.Slice, frame: Frame) -> Any:
    base = run.evaluate(node.base, frame)
    return subscripts.part(run, base, subscripts.bounds_of(run, node, frame), node)


def _items(run: Evaluator, nodes: Sequence[core.Expression], kind: str, frame: Frame) -> Display:
    terms, is_ordered = run.terms, True
    entries: list[tuple[Any, Expr]] = []
    for node in nodes:
        if isinstance(node, core.Spread):
            more = listed(run, run.evaluate(node.value, frame), node.value)
            entries, is_ordered = entries + more.entries(terms), is_ordered and more.is_ordered
        else:
            entries.append((run.keep(node, frame), terms.true))
    return Display((), kind).holding(entries, is_ordered)


def _display(run: Evaluator, node: core.Display, frame: Frame) -> Any:
    if node.kind == "dict":
        table = DICT
        for item in node.items:
            source = run.keep(item.value, frame) if isinstance(item, core.Spread) else Display((run.keep(item, frame),))
            if isinstance(item, core.Spread):
                run.each(source, partial(dicts.demand_mapping, run, node=item), item)
            table = dicts.of_pairs(run, source, item, table)
        return run.box(table)
    found = _items(run, node.items, node.kind, frame)
    if node.kind == "set":
        found = sets.written(run, found.entries(run.terms), node)
    return found if node.kind == "tuple" else run.box(found)


def _binary(run: Evaluator, node: core.Binary, frame: Frame) -> Any:
    left = run.keep(node.left, frame)
    return operators.binary(run, node.operator, left, run.keep(node.right, frame), node)


def _compare(run: Evaluator, node: core.Compare, frame: Frame) -> Value:
    left, right = run.keep(node.left, frame), run.keep(node.right, frame)
    if node.is_negated:
        return truth(run.terms.not_(comparison.compare(run, "!=", left, right, node)))
    if node.relation != "in":
        return truth(comparison.compare(run, node.relation, left, right, node))
    if is_iterator(right):
        return truth(consumers.occurs_in(run, left, right, node.right))
    right = listed(run, right, node.right) if isinstance(right, Stream) else right
    return truth(comparison.contains(run, right, left, node))


def _truth(run: Evaluator, node: core.Truth, frame: Frame) -> Value:
    thing = run.evaluate(node.value, frame)
    inner = thing.type.of if is_of(thing, types.OptionalType) else None
    if isinstance(inner, types.IntType) and inner.contains(0) and not isinstance(node.value, core.Local):
        remedy = f"write {node.text} is not None; if 0 is to count as false, write {node.text} not in (None, 0)"
        run.warn("truth", f"{node.text} is false for 0 as well as for None", remedy, node)
    check_condition(run, thing, node.value)
    return truth(_tested(run, thing, node))


def _tested(run: Evaluator, thing: Any, node: core.Node) -> Expr:
    is_view = isinstance(thing, Stream) and thing.is_view
    return run.truth(listed(run, thing, node) if is_view else thing, node)


def _junction(run: Evaluator, node: core.Junction, frame: Frame) -> Any:
    """As much is evaluated as Python evaluates."""
    terms = run.terms
    result = terms.bool(node.is_and)
    values: list[tuple[Any, Expr]] = []

    def operand(part: core.Expression) -> Expr:
        if node.is_condition:
            return run.condition(part, frame)
        value = run.keep(part, frame)
        is_last = part is node.operands[-1] and not is_of(value, types.BoolType)
        values.append((value, terms.true if is_last else _tested(run, value, part)))
        run.context.reach(part, values[-1][1])
        return values[-1][1]

    for part in node.operands:
        reached = result if node.is_and else terms.not_(result)
        if reached is terms.false:
            break
        holds = run.under(reached, lambda part=part: operand(part))  # type: ignore[misc]
        result = terms.and_(result, holds) if node.is_and else terms.or_(result, holds)
    if all(isinstance(value, Value) and isinstance(value.type, types.BoolType) for value, _ in values):
        return truth(result)
    found = values[-1][0]
    for value, holds in reversed(values[:-1]):
        if isinstance(value, Value) and isinstance(value.type, types.BoolType):
            value = truth(terms.bool(not node.is_and))
        elif isinstance(value, Value) and isinstance(value.type, types.OptionalType) and not node.is_and:
            value = unwrap(terms, value)[0]  # what is true is not None
        found = run.choose(terms.not_(holds) if node.is_and else holds, value, found)
    return found


def _conditional(run: Evaluator, node: core.Conditional, frame: Frame) -> Any:
    condition = run.condition(node.condition, frame)
    values = [NOTHING, NOTHING]

    def side(k: int, part: core.Expression) -> None:
        values[k] = run.keep(part, frame)

    run.context.branch(condition, lambda: side(0, node.then), lambda: side(1, node.otherwise))
    return run.choose(condition, *values)


def _let(run: Evaluator, node: core.Let, frame: Frame) -> Any:
    local_names.let(run, node.name, run.keep(node.value, frame), frame)
    return run.evaluate(node.result, frame)


def _lambda(run: Evaluator, node: core.Lambda, frame: Frame) -> Closure:
    scope: Frame | None = frame
    while scope is not None:
        scope.is_captured, scope = True, scope.around
    return Closure(node.function, frame, {name: run.keep(value, frame) for name, value in node.defaults})


def _record_type(run: Evaluator, callee: core.Outer, frame: Frame) -> Static | None:
    """The type in this model, if a name of the module stands for a ``Record``."""
    try:
        found = frame.function.outer(callee.name)
    except KeyError:
        return None
    return Static(run.model._resolve(found)) if type(found) is Record else None


def _call(run: Evaluator, node: core.Call, frame: Frame) -> Any:
    callee: Any = _record_type(run, node.callee, frame) if type(node.callee) is core.Outer else None
    callee = callee or run.evaluate(node.callee, frame)
    if isinstance(callee, Method) and isinstance(callee.receiver, Place) and callee.receiver.optional:
        arguments: Sequence[Any] = [run.quiet(one, "an argument that", frame) for one in node.arguments]
    elif core.Spread in map(type, node.arguments):
        given = _items(run, node.arguments, "tuple", frame)
        arguments = all_there(run, given, node)
    else:
        arguments = [run.keep(one, frame) for one in node.arguments]
    named = {name: run.keep(value, frame) for name, value in node.keywords} if node.keywords else {}
    return run.apply(callee, arguments, named, node)


def _builtin(run: Evaluator, node: core.Builtin, frame: Frame) -> Any:
    return BUILTINS[node.name](run, node, *[run.keep(one, frame) for one in node.arguments])


def _spread(run: Evaluator, node: core.Spread, frame: Frame) -> Any:
    raise run.refuse(f"{node.text} in this place", "write the elements one by one", node)


def _refused(run: Evaluator, node: core.Refused, frame: Frame) -> Any:
    raise node.mistake


EXPRESSIONS: dict[type[core.Expression], Callable[[Evaluator, Any, Frame], Any]] = {
    core.Constant: lambda run, node, frame: from_plain(run.terms, node.value),
    core.Local: local_names.read,
    core.Outer: _outer,
    core.Super: _super,
    core.Attribute: lambda run, node, frame: attribute(run, run.evaluate(node.base, frame), node.name, node),
    core.Index: _index,
    core.Slice: _slice,
    core.Spread: _spread,
    core.Display: _display,
    core.Unary: lambda run, node, frame: operators.unary(run, node.operator, run.value(node.operand, frame), node),
    core.Binary: _binary,
    core.Compare: _compare,
    core.Truth: _truth,
    core.Not: lambda run, node, frame: truth(run.terms.not_(run.condition(node.condition, frame))),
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
"""What each expression of the core language stands for."""
