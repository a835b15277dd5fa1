"""Operations that consume an iterator lazily: ``in``, ``+=``, and the methods of lists, sets and dicts.

A generator may read the collection that it fills, change the state, or raise an exception. So each operation takes the
elements at the moments at which Python takes them, and stops where Python stops.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from itertools import permutations
from typing import Any

from conclave.compiler import dicts
from conclave.compiler.comparison import equal
from conclave.compiler.context import Footprint
from conclave.compiler.conversion import NO_ORDER, SORT_IT
from conclave.compiler.evaluator import Evaluator
from conclave.compiler.expr import Expr
from conclave.compiler.footprints import interferes, recording
from conclave.compiler.iteration import Filler, is_ordered, listed, visit
from conclave.compiler.symbolic_values import LIST, NONE, Box, Display, Method, cases_of, is_iterator, is_set
from conclave.frontend.core import Node
from conclave.language.values import STOP_WHEN_COVERED

_FILLING = ("extend", "update", "difference_update")
_OF_SETS = ("union", "intersection", "difference", "symmetric_difference", "issubset", "issuperset", "isdisjoint")
_CONSUMING = (*_FILLING, *_OF_SETS, "intersection_update", "symmetric_difference_update", "join")


def consuming_method(run: Evaluator, callee: Any) -> str | None:
    """The name of the callee, if it is a built-in method that consumes the iterators among its arguments."""
    methods = [case for case, _ in cases_of(run.terms, callee)]
    names = {method.name if isinstance(method, Method) and method.function is None else None for method in methods}
    name = names.pop() if len(names) == 1 else None
    return name if name in _CONSUMING else None


def call_consuming(run: Evaluator, callee: Any, name: str, arguments: Sequence[Any], node: Node) -> Any:
    """Call such a method with arguments of which at least one is an iterator."""
    receiver = run.each(callee, lambda method: method.receiver, node)

    def call(name: str, *collections: Any) -> Any:
        return run.each(callee, lambda method: run.apply(replace(method, name=name), collections, {}, node), node)

    if name in _FILLING:
        for argument in arguments:
            fill(run, receiver, argument, lambda elements: call(name, elements), node)
        return NONE
    collections: list[Any] = []

    def is_decided(taken: Display) -> Expr:
        if name in ("isdisjoint", "issuperset"):
            return run.terms.not_(run.truth(call(name, taken.holding(taken.entries(run.terms)[-1:])), node))
        remaining = call("intersection", *collections)
        is_covered = run.each(remaining, lambda case: run.apply(Method("issubset", case), [taken], {}, node), node)
        return run.terms.and_(run.truth(remaining, node), run.truth(is_covered, node))

    def content() -> list[Any]:
        return [run.frozen(method.receiver, node) for method, _ in cases_of(run.terms, callee)]

    before, stops_early = content(), name in ("isdisjoint", "issuperset", *STOP_WHEN_COVERED)
    for argument in arguments:
        if is_iterator(argument):
            argument = _take_until(run, argument, is_decided, node)[0] if stops_early else listed(run, argument, node)
        collections.append(argument)
    if content() != before:
        problem = f"in {node.text}, a generator changes the set whose method consumes it"
        raise run.refuse(problem, "make a list of the generator on a line of its own: list(...)", node)
    return call(name, *collections)


def occurs_in(run: Evaluator, element: Any, iterator: Any, node: Node) -> Expr:
    """``element in iterator``."""

    def is_match(taken: Display) -> Expr:
        item, is_present = taken.entries(run.terms)[-1]
        return run.terms.and_(is_present, equal(run, element, item, node))

    return _take_until(run, iterator, is_match, node)[1]


def _take_until(
    run: Evaluator, iterator: Any, is_decided: Callable[[Display], Expr], node: Node
) -> tuple[Display, Expr]:
    """The elements up to the one that decides a question, and whether one does. Later elements are arbitrary."""
    terms, taken, decided = run.terms, LIST, run.terms.false

    def take(item: Any, is_present: Expr) -> None:
        nonlocal taken, decided
        if is_present is not terms.false:
            taken = LIST.holding([*taken.entries(terms), (item, is_present)])
            decided = terms.or_(decided, is_decided(taken))

    # Any element of a set may come first, so an exception for any of them is a model error.
    visit(run, iterator, node, take, (lambda: terms.not_(decided)) if is_ordered(run, iterator, node) else None)
    return taken, decided


def fill(run: Evaluator, receiver: Any, source: Any, add: Callable[[Any], Any], node: Node) -> None:
    """Change a collection by ``add``, which takes a collection. It gets the elements of an iterator one by one."""
    if not is_iterator(source):
        add(source)
        return
    context, writes = run.context, 0
    entries: list[tuple[Any, Expr]] = []
    turns: list[tuple[Footprint, Footprint]] = []

    def take(item: Any, is_present: Expr) -> None:
        nonlocal writes
        produced, first_change, writes_before = dict(footprint), len(context.history), context.writes
        footprint.clear()
        run.where(is_present, lambda: add(Display((item,))))
        turns.append((produced, dict(footprint)))
        footprint.clear()
        entries.append((item, is_present))
        # A generator over a set must not have side effects, but these changes are those of its consumer.
        run.consumer_changes.update(range(first_change, len(context.history)))
        writes, context.writes = writes + context.writes - writes_before, writes_before

    with context.commuting(None), recording(context) as footprint:
        has_order = visit(run, source, node, Filler(take))
    context.writes += writes
    if has_order or len(entries) < 2:
        return
    if any(interferes(added, produced) for (_, added), (produced, _) in permutations([*turns, (footprint, {})], 2)):
        raise run.refuse(f"in {node.text}, a generator over a set reads the collection that it fills", SORT_IT, node)
    run.each_object(receiver, lambda case: _forget_order(run, case, LIST.holding(entries, False), node), node)


def _forget_order(run: Evaluator, receiver: Any, added: Display, node: Node) -> Any:
    """Note that a collection has received its elements in an unknown order."""
    content = run.rvalue(receiver, node) if isinstance(receiver, Box) else run.peek(receiver)
    if dicts.is_mapping(content):
        dicts.of_pairs(run, added, node)  # refuses keys that repeat
    elif not isinstance(content, Display) and not is_set(run.rvalue(receiver, node)):
        raise run.refuse(NO_ORDER, SORT_IT, node)
    if isinstance(content, Display):
        run.write(receiver, content.holding(content.entries(run.terms), False), node)
    return NONE
