"""Reductions over iterables: ``any``, ``all``, ``sum``, ``min``, ``max``, ``next``, ``sorted``, comprehensions.

Each visits the possible elements (``iteration.py``), and combines one into the result only under the condition that
it is present. ``any``, ``all`` and ``next`` tell the iterable when they have their answer, so that later elements
have no effects, as in Python. A result that depends on the order of a set is refused.
"""

from collections.abc import Callable
from typing import Any

from conclave.language.data import types
from conclave.semantics.compiler import dicts, sets
from conclave.semantics.compiler.comparison import Entries
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.iteration import reject_map, scanning, to_list, visit
from conclave.semantics.compiler.kinds import cases_of, describe, has_type, is_float, is_iterator, is_opaque, is_string
from conclave.semantics.compiler.operators import binary
from conclave.semantics.compiler.sequences import require_order
from conclave.semantics.compiler.special_methods import custom_method
from conclave.semantics.compiler.symbolic_values import NOTHING, Aggregate, Frame, Value
from conclave.semantics.compiler.truth_tests import check_condition
from conclave.semantics.compiler.typed_values import integer, truth
from conclave.semantics.frontend.core import Reduce
from conclave.semantics.transitions.expr import Expr


def reduce(evaluator: Evaluator, node: Reduce, frame: Frame) -> Any:
    iterable = evaluator.evaluate(node.over, frame)
    if node.key is None and node.kind in ("any", "all", "sum", "min", "max", "sorted"):
        reject_map(iterable, node.over)
    nodes = node.key, node.default, node.reverse
    options = [option and evaluator.eval_pure(option, "an argument that", frame) for option in nodes]
    return _REDUCTIONS[node.kind](evaluator, node, iterable, *options)


def _quantify(evaluator: Evaluator, node: Reduce, iterable: Any, *_: None) -> Value:
    terms = evaluator.terms
    is_all = node.kind == "all"
    result = terms.bool(is_all)

    def on_item(value: Any, present: Expr) -> None:
        nonlocal result
        check_condition(evaluator, value, node.over)
        holds = evaluator.truth(value, node.over)
        if is_all:
            result = terms.and_(result, terms.or_(terms.not_(present), holds))
        else:
            result = terms.or_(result, terms.and_(present, holds))

    with scanning(evaluator, iterable, node.over) as elements:
        visit(evaluator, elements, node.over, on_item, lambda: result if is_all else terms.not_(result), is_all)
    return truth(result)


def _sum(evaluator: Evaluator, node: Reduce, iterable: Any, key: None, start: Any, reverse: None) -> Any:
    terms = evaluator.terms
    if is_string(start):
        raise node.refuse("a sum of strings", 'write "".join(...)')
    total = integer(terms.int(0)) if start is None else start
    commutes = True

    def add(value: Any, present: Expr) -> None:
        nonlocal total, commutes
        commutes &= custom_method(evaluator, value, ["__add__", "__radd__"]) is None
        is_special = is_opaque(value) or custom_method(evaluator, value, ["__radd__"])
        if has_type(total, types.IntType) and not is_float(value) and not is_special:
            number = evaluator.eval_under(present, lambda: evaluator.number(value, node.over))
            if number is not NOTHING:
                total = integer(terms.add(total.leaf, terms.ite(present, number, terms.int(0))))
        else:
            new_total = evaluator.eval_under(
                present, lambda: evaluator.to_object(binary(evaluator, "+", total, value, node), node)
            )
            total = evaluator.choose(present, new_total, total)

    is_ordered = visit(evaluator, iterable, node.over, add)
    # Numbers may be added in any order, but sequences and objects with their own + may not.
    require_order(is_ordered or (commutes and isinstance(total, Value)), node)
    return total


def _extreme(evaluator: Evaluator, node: Reduce, iterable: Any, key: Any, default: Any, reverse: None) -> Any:
    from conclave.semantics.compiler.sorting import extreme

    value, nonempty = extreme(evaluator, iterable, key, node.kind == "max", node.over, node)
    return _or_default(evaluator, node, value, nonempty, default)


def _or_default(evaluator: Evaluator, node: Reduce, value: Any, nonempty: Expr, default: Any) -> Any:
    if default is None:
        evaluator.check(nonempty, f"{node.kind} of nothing", node)
        return value
    if nonempty is evaluator.terms.false:
        return default
    return evaluator.choose(nonempty, value, default)


def _next(evaluator: Evaluator, node: Reduce, iterable: Any, key: None, default: Any, reverse: None) -> Any:
    from conclave.semantics.compiler.set_order import are_same

    terms = evaluator.terms
    if not all(is_iterator(case) for case, _ in cases_of(terms, iterable)):
        raise node.refuse(f"next of {describe(iterable)}, which is no iterator", f"write next(iter({node.over.text}))")

    entries: Entries = []
    nonempty = terms.false

    def on_item(value: Any, present: Expr) -> None:
        nonlocal nonempty
        entries.append((value, present))
        nonempty = terms.or_(nonempty, present)

    in_order = visit(evaluator, iterable, node.over, on_item, lambda: terms.not_(nonempty))
    if not in_order and not all(are_same(value, entries[0][0]) for value, _ in entries[1:]):
        raise node.refuse(f"{node.text} takes any element of a set", "choose one: min(...) or max(...)")

    result = NOTHING
    for value, present in reversed(entries):
        result = evaluator.choose(present, value, result)
    return _or_default(evaluator, node, result, nonempty, default)


def _sorted(evaluator: Evaluator, node: Reduce, iterable: Any, key: Any, default: None, reverse: Value | None) -> Any:
    from conclave.semantics.compiler.sorting import sort_elements

    is_reversed = evaluator.terms.false if reverse is None else reverse.leaf
    return evaluator.box(sort_elements(evaluator, to_list(evaluator, iterable, node.over), key, is_reversed, node))


def _tuple(evaluator: Evaluator, node: Reduce, iterable: Any, *_: None) -> Aggregate:
    elements = to_list(evaluator, iterable, node.over)
    return Aggregate(elements.items, "tuple", elements.presence, elements.is_ordered)


def _dict(evaluator: Evaluator, node: Reduce, iterable: Any, *_: None) -> Any:
    return evaluator.map_objects(iterable, lambda case: evaluator.box(dicts.with_pairs(evaluator, case, node)), node)


_REDUCTIONS: dict[str, Callable[..., Any]] = {
    "any": _quantify,
    "all": _quantify,
    "sum": _sum,
    "min": _extreme,
    "max": _extreme,
    "next": _next,
    "sorted": _sorted,
    "tuple": _tuple,
    "list": lambda evaluator, node, iterable, *_: evaluator.box(to_list(evaluator, iterable, node.over)),
    "set": lambda evaluator, node, iterable, *_: evaluator.box(sets.from_iterable(evaluator, iterable, node.over)),
    "frozenset": lambda evaluator, node, iterable, *_: sets.from_iterable(evaluator, iterable, node.over),
    "dict": _dict,
}
