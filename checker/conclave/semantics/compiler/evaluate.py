"""Symbolic evaluation of the expressions of the core language, in Python's evaluation order.

Start with ``EXPRESSIONS``, at the end, which has a function for each kind of node. Most of them evaluate the operands
and leave the operation to the module for it, such as ``operators.py`` or ``subscripts.py``. An operand that Python
may skip, in ``and``, ``or`` or a conditional expression, is evaluated under the condition that it is reached. Its
side effects and model errors therefore count only in those states.
"""

from collections.abc import Callable, Sequence
from functools import partial
from typing import Any

from conclave.language.data import types
from conclave.language.data.domains import Record
from conclave.semantics.compiler import comparison, consumers, dicts, local_variables, operators, sets, subscripts
from conclave.semantics.compiler.attributes import attribute, model_of
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.functions import BUILTINS
from conclave.semantics.compiler.iteration import generator, to_list
from conclave.semantics.compiler.iterators import fixed_arguments
from conclave.semantics.compiler.kinds import has_type, is_iterator
from conclave.semantics.compiler.reductions import reduce
from conclave.semantics.compiler.symbolic_values import (
    DICT,
    NOTHING,
    Aggregate,
    Closure,
    Frame,
    Method,
    Place,
    SelfReference,
    Static,
    Stream,
    Value,
)
from conclave.semantics.compiler.truth_tests import check_condition, check_test_of_zero
from conclave.semantics.compiler.typed_values import from_plain, truth, unwrap
from conclave.semantics.frontend import core
from conclave.semantics.transitions.expr import Expr


def _outer(evaluator: Evaluator, node: core.Outer, frame: Frame) -> Any:
    try:
        return evaluator.from_python(frame.function.outer(node.name), node)
    except KeyError:
        raise node.refuse(f"{node.name} is not defined here", "define it at the top of the file") from None


def _super(evaluator: Evaluator, node: core.Super, frame: Frame) -> SelfReference:
    reference = evaluator.evaluate(node.of, frame)
    if not isinstance(reference, SelfReference):
        raise node.refuse("super() outside of a method of the model", "call the method by its name")
    if node.after not in type(model_of(evaluator, reference)).__mro__:
        name = node.after.__name__
        problem = f"super() in a method of {name}, which is no base of {type(evaluator.model).__name__}"
        raise node.refuse(problem, f"inherit from {name}, or write the method anew")
    return SelfReference(node.after, reference.release)


def _index(evaluator: Evaluator, node: core.Index, frame: Frame) -> Any:
    base = evaluator.evaluate(node.base, frame)
    return subscripts.element(evaluator, base, subscripts.key_of(evaluator, base, node, frame), node)


def _slice(evaluator: Evaluator, node: core.Slice, frame: Frame) -> Any:
    base = evaluator.evaluate(node.base, frame)
    return subscripts.get_slice(evaluator, base, subscripts.bounds_of(evaluator, node, frame), node)


def _items(evaluator: Evaluator, nodes: Sequence[core.Expression], kind: str, frame: Frame) -> Aggregate:
    terms = evaluator.terms
    is_ordered = True
    entries: list[tuple[Any, Expr]] = []
    for node in nodes:
        if isinstance(node, core.Spread):
            spread = to_list(evaluator, evaluator.evaluate(node.value, frame), node.value)
            entries = entries + spread.entries(terms)
            is_ordered = is_ordered and spread.is_ordered
        else:
            entries.append((evaluator.eval_object(node, frame), terms.true))
    return Aggregate((), kind).with_entries(entries, is_ordered)


def _collection_literal(evaluator: Evaluator, node: core.CollectionLiteral, frame: Frame) -> Any:
    if node.kind == "dict":
        table = DICT
        for item in node.items:
            source = evaluator.eval_object(item.value if isinstance(item, core.Spread) else item, frame)
            if isinstance(item, core.Spread):
                evaluator.map_cases(source, partial(dicts.require_mapping, evaluator, node=item), item)
            else:
                source = Aggregate((source,))
            table = dicts.with_pairs(evaluator, source, item, table)
        return evaluator.box(table)

    literal = _items(evaluator, node.items, node.kind, frame)
    if node.kind == "set":
        literal = sets.literal(evaluator, literal.entries(evaluator.terms), node)
    return literal if node.kind == "tuple" else evaluator.box(literal)


def _binary(evaluator: Evaluator, node: core.Binary, frame: Frame) -> Any:
    left = evaluator.eval_object(node.left, frame)
    return operators.binary(evaluator, node.operator, left, evaluator.eval_object(node.right, frame), node)


def _compare(evaluator: Evaluator, node: core.Compare, frame: Frame) -> Value:
    left = evaluator.eval_object(node.left, frame)
    right = evaluator.eval_object(node.right, frame)

    if node.is_negated:
        return truth(evaluator.terms.not_(comparison.compare(evaluator, "!=", left, right, node)))
    if node.relation != "in":
        return truth(comparison.compare(evaluator, node.relation, left, right, node))

    if is_iterator(right):
        return truth(consumers.occurs_in(evaluator, left, right, node.right))
    if isinstance(right, Stream):
        right = to_list(evaluator, right, node.right)
    return truth(comparison.contains(evaluator, right, left, node))


def _truth(evaluator: Evaluator, node: core.Truth, frame: Frame) -> Value:
    obj = evaluator.evaluate(node.value, frame)
    check_test_of_zero(evaluator, obj, node)
    check_condition(evaluator, obj, node.value)
    return truth(_truth_value(evaluator, obj, node))


def _truth_value(evaluator: Evaluator, obj: Any, node: core.Node) -> Expr:
    is_view = isinstance(obj, Stream) and obj.is_view
    return evaluator.truth(to_list(evaluator, obj, node) if is_view else obj, node)


def _junction(evaluator: Evaluator, node: core.Junction, frame: Frame) -> Any:
    terms = evaluator.terms
    result = terms.bool(node.is_and)
    values: list[tuple[Any, Expr]] = []

    def operand(part: core.Expression) -> Expr:
        if node.is_condition:
            return evaluator.condition(part, frame)
        value = evaluator.eval_object(part, frame)
        is_last = part is node.operands[-1] and not has_type(value, types.BoolType)
        # Python returns the last operand without testing it.
        is_true = terms.true if is_last else _truth_value(evaluator, value, part)
        values.append((value, is_true))
        evaluator.context.reach(part, is_true)
        return is_true

    for part in node.operands:
        reached = result if node.is_and else terms.not_(result)
        if reached is terms.false:
            break
        holds = evaluator.test_under(reached, lambda part=part: operand(part))  # type: ignore[misc]
        result = terms.and_(result, holds) if node.is_and else terms.or_(result, holds)

    if all(isinstance(value, Value) and isinstance(value.type, types.BoolType) for value, _ in values):
        return truth(result)

    # As in Python, the result is the first operand that decides, not its truth value.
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
        values[k] = evaluator.eval_object(part, frame)

    evaluator.context.branch(condition, lambda: side(0, node.then), lambda: side(1, node.otherwise))
    return evaluator.choose(condition, *values)


def _let(evaluator: Evaluator, node: core.Let, frame: Frame) -> Any:
    local_variables.let(evaluator, node.name, evaluator.eval_object(node.value, frame), frame)
    return evaluator.evaluate(node.result, frame)


def _lambda(evaluator: Evaluator, node: core.Lambda, frame: Frame) -> Closure:
    scope: Frame | None = frame
    while scope is not None:
        scope.is_captured = True
        scope = scope.enclosing
    return Closure(node.function, frame, {name: evaluator.eval_object(value, frame) for name, value in node.defaults})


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
        arguments: Sequence[Any] = [evaluator.eval_pure(arg, "an argument that", frame) for arg in node.arguments]
    elif core.Spread in map(type, node.arguments):
        unpacked = _items(evaluator, node.arguments, "tuple", frame)
        arguments = fixed_arguments(unpacked, node)
    else:
        arguments = [evaluator.eval_object(arg, frame) for arg in node.arguments]

    keywords = {name: evaluator.eval_object(value, frame) for name, value in node.keywords} if node.keywords else {}
    return evaluator.apply(callee, arguments, keywords, node)


def _builtin(evaluator: Evaluator, node: core.Builtin, frame: Frame) -> Any:
    logged = len(evaluator.context.usage.accesses)
    arguments = [evaluator.eval_object(arg, frame) for arg in node.arguments]
    if node.name == "within":  # a bound is no part of the algorithm, and the verdict names it anyway
        del evaluator.context.usage.accesses[logged:]
    return BUILTINS[node.name](evaluator, node, *arguments)


def _spread(evaluator: Evaluator, node: core.Spread, frame: Frame) -> Any:
    raise node.refuse(f"{node.text} in this place", "write the elements one by one")


def _refused(evaluator: Evaluator, node: core.Refused, frame: Frame) -> Any:
    raise node.mistake


EXPRESSIONS: dict[type[core.Expression], Callable[[Evaluator, Any, Frame], Any]] = {
    core.Constant: lambda evaluator, node, frame: from_plain(evaluator.terms, node.value),
    core.Local: local_variables.read,
    core.Outer: _outer,
    core.Super: _super,
    core.Attribute: lambda evaluator, node, frame: attribute(
        evaluator, evaluator.evaluate(node.base, frame), node.name, node
    ),
    core.Index: _index,
    core.Slice: _slice,
    core.Spread: _spread,
    core.CollectionLiteral: _collection_literal,
    core.Unary: lambda evaluator, node, frame: operators.unary(
        evaluator, node.operator, evaluator.rvalue(evaluator.evaluate(node.operand, frame), node.operand), node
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
