"""One value from many: ``any``, ``all``, ``sum``, ``min``, ``max``, ``next``, ``sorted``, and comprehensions."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from conclave.compiler import dicts, sets
from conclave.compiler.comparison import Entries, is_string
from conclave.compiler.evaluator import Evaluator
from conclave.compiler.expr import Expr
from conclave.compiler.iteration import demand_no_map, listed, scanned, visit
from conclave.compiler.operators import binary
from conclave.compiler.sequences import demand_order
from conclave.compiler.sorting import extreme, in_order
from conclave.compiler.special_methods import own_method
from conclave.compiler.symbolic_values import (
    NOTHING,
    Display,
    Frame,
    Value,
    cases_of,
    describe,
    integer,
    is_iterator,
    is_of,
    is_opaque,
    truth,
)
from conclave.compiler.tabulation import is_fraction
from conclave.compiler.truth_tests import check_condition
from conclave.frontend.core import Reduce
from conclave.language import types


def reduce(run: Evaluator, node: Reduce, frame: Frame) -> Any:
    """The value of a reduction."""
    over = run.evaluate(node.over, frame)
    if node.key is None and node.kind in ("any", "all", "sum", "min", "max", "sorted"):
        demand_no_map(run, over, node.over)
    options = [
        None if one is None else run.quiet(one, "an argument that", frame)
        for one in (node.key, node.default, node.reverse)
    ]
    return _KINDS[node.kind](run, node, over, *options)


def _quantify(run: Evaluator, node: Reduce, over: Any, *_: None) -> Value:
    terms, is_all = run.terms, node.kind == "all"
    so_far = [terms.bool(is_all)]

    def note(value: Any, present: Expr) -> None:
        check_condition(run, value, node.over)
        holds = run.truth(value, node.over)
        if is_all:
            so_far[0] = terms.and_(so_far[0], terms.or_(terms.not_(present), holds))
        else:
            so_far[0] = terms.or_(so_far[0], terms.and_(present, holds))

    with scanned(run, over, node.over) as elements:
        visit(run, elements, node.over, note, lambda: so_far[0] if is_all else terms.not_(so_far[0]), is_all)
    return truth(so_far[0])


def _sum(run: Evaluator, node: Reduce, over: Any, key: None, start: Any, reverse: None) -> Any:
    terms = run.terms
    if is_string(start):
        raise run.refuse("a sum of strings", 'write "".join(...)', node)
    total = [integer(terms.int(0)) if start is None else start]

    commutes = True

    def add(value: Any, present: Expr) -> None:
        nonlocal commutes
        commutes &= own_method(run, value, ["__add__", "__radd__"]) is None
        is_special = is_opaque(value) or own_method(run, value, ["__radd__"])
        if is_of(total[0], types.IntType) and not is_fraction(value) and not is_special:
            number = run.where(present, lambda: run.number(value, node.over))
            if number is not NOTHING:
                total[0] = integer(terms.add(total[0].leaf, terms.ite(present, number, terms.int(0))))
        else:
            more = run.where(present, lambda: run.held(binary(run, "+", total[0], value, node), node))
            total[0] = run.choose(present, more, total[0])

    is_ordered = visit(run, over, node.over, add)
    demand_order(run, is_ordered or (commutes and isinstance(total[0], Value)), node)
    return total[0]


def _extreme(run: Evaluator, node: Reduce, over: Any, key: Any, default: Any, reverse: None) -> Any:
    value, some = extreme(run, over, key, node.kind == "max", node.over, node)
    return _or_default(run, node, value, some, default)


def _or_default(run: Evaluator, node: Reduce, value: Any, some: Expr, default: Any) -> Any:
    if default is not None:
        return run.choose(some, value, default) if some is not run.terms.false else default
    run.check(some, f"{node.kind} of nothing", node)
    return value


def _next(run: Evaluator, node: Reduce, over: Any, key: None, default: Any, reverse: None) -> Any:
    terms = run.terms
    if not all(is_iterator(case) for case, _ in cases_of(terms, over)):
        raise run.refuse(f"next of {describe(over)}, which is no iterator", f"write next(iter({node.over.text}))", node)
    entries: Entries = []
    some = [terms.false]

    def note(value: Any, present: Expr) -> None:
        entries.append((value, present))
        some[0] = terms.or_(some[0], present)

    if not visit(run, over, node.over, note, lambda: terms.not_(some[0])) and len(entries) > 1:
        raise run.refuse(f"{node.text} takes any element of a set", "choose one: min(...) or max(...)", node)
    found = NOTHING
    for value, present in reversed(entries):
        found = run.choose(present, value, found)
    return _or_default(run, node, found, some[0], default)


def _sorted(run: Evaluator, node: Reduce, over: Any, key: Any, default: None, reverse: Value | None) -> Any:
    is_reversed = run.terms.false if reverse is None else reverse.leaf
    return run.box(in_order(run, listed(run, over, node.over), key, is_reversed, node))


def _tuple(run: Evaluator, node: Reduce, over: Any, *_: None) -> Display:
    elements = listed(run, over, node.over)
    return Display(elements.items, "tuple", elements.there, elements.is_ordered)


def _dict(run: Evaluator, node: Reduce, over: Any, *_: None) -> Any:
    return run.each_object(over, lambda one: run.box(dicts.of_pairs(run, one, node)), node)


_KINDS: dict[str, Callable[..., Any]] = {
    "any": _quantify,
    "all": _quantify,
    "sum": _sum,
    "min": _extreme,
    "max": _extreme,
    "next": _next,
    "sorted": _sorted,
    "tuple": _tuple,
    "list": lambda run, node, over, *_: run.box(listed(run, over, node.over)),
    "set": lambda run, node, over, *_: run.box(sets.of_elements(run, over, node.over)),
    "frozenset": lambda run, node, over, *_: sets.of_elements(run, over, node.over),
    "dict": _dict,
}
