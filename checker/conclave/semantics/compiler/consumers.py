"""Operations that consume an iterator lazily: ``in``, ``+=``, and the methods of lists, sets and dicts.

A generator may read the collection that it fills, change the state, or raise an exception. Each operation therefore
takes elements exactly when Python does, and stops where Python stops. Making a list first would be simpler, but wrong:
``seen.extend(x for x in xs if x not in seen)`` would keep duplicates.

Execution is symbolic, so each element comes with the condition under which it is present, and "stops" means that the
later elements are produced only under the condition that no earlier one has decided the result.
"""

from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from itertools import permutations
from typing import Any, NamedTuple

from conclave.language.data.values import STOP_WHEN_COVERED
from conclave.semantics.compiler import dicts
from conclave.semantics.compiler.comparison import equal
from conclave.semantics.compiler.context import Footprint, interferes
from conclave.semantics.compiler.conversion import NO_ORDER, SORT_REMEDY
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.iteration import Filler, is_ordered, to_list, visit
from conclave.semantics.compiler.kinds import cases_of, is_iterator, is_mapping, is_set
from conclave.semantics.compiler.symbolic_values import LIST, NONE, Aggregate, Box, Method
from conclave.semantics.frontend.core import Node
from conclave.semantics.transitions.expr import Expr

_FILLING = ("extend", "update", "difference_update")
_SET_METHODS = ("union", "intersection", "difference", "symmetric_difference", "issubset", "issuperset", "isdisjoint")
_CONSUMING = (*_FILLING, *_SET_METHODS, "intersection_update", "symmetric_difference_update", "join")


def consuming_method(evaluator: Evaluator, callee: Any) -> str | None:
    """Return the name of the callee if it is a built-in method that consumes its iterator arguments."""
    methods = [case for case, _ in cases_of(evaluator.terms, callee)]
    names = {method.name if isinstance(method, Method) and method.function is None else None for method in methods}
    name = names.pop() if len(names) == 1 else None
    return name if name in _CONSUMING else None


def call_consuming(evaluator: Evaluator, callee: Any, name: str, arguments: Sequence[Any], node: Node) -> Any:
    """Call a method for which ``consuming_method`` has returned ``name``."""
    receiver = evaluator.map_cases(callee, lambda method: method.receiver, node)
    methods = _Methods(evaluator, callee, node)
    if name in _FILLING:
        for argument in arguments:
            fill(evaluator, receiver, argument, partial(methods.call, name), node)
        return NONE

    before = methods.snapshot()
    collections: list[Any] = []
    for argument in arguments:
        collections.append(methods.consume(name, argument, collections) if is_iterator(argument) else argument)

    if methods.snapshot() != before:
        problem = f"in {node.text}, a generator changes the set whose method consumes it"
        raise node.refuse(problem, "make a list of the generator on a line of its own: list(...)")
    return methods.call(name, *collections)


class _Methods(NamedTuple):
    """The methods of the object to which ``callee`` is bound. Which object that is may depend on the state."""

    evaluator: Evaluator
    callee: Any
    node: Node

    def call(self, name: str, *collections: Any) -> Any:
        evaluator, callee, node = self
        return evaluator.map_cases(
            callee, lambda method: evaluator.apply(replace(method, name=name), collections, {}, node), node
        )

    def snapshot(self) -> list[Any]:
        evaluator, callee, node = self
        return [evaluator.snapshot(method.receiver, node) for method, _ in cases_of(evaluator.terms, callee)]

    def consume(self, name: str, iterator: Any, earlier_arguments: Sequence[Any]) -> Any:
        """Return the elements that the method ``name`` takes from an iterator."""
        if name in ("isdisjoint", "issuperset"):
            is_decided = partial(self._is_refuted, name)
        elif name in STOP_WHEN_COVERED:
            is_decided = partial(self._is_covered, earlier_arguments)
        else:
            return to_list(self.evaluator, iterator, self.node)
        taken, _ = _take_until(self.evaluator, iterator, is_decided, self.node)
        return taken

    def _is_refuted(self, name: str, taken: Aggregate) -> Expr:
        """A test of all elements stops at the first one that fails it."""
        terms = self.evaluator.terms
        latest = taken.with_entries(taken.entries(terms)[-1:])
        return terms.not_(self.evaluator.truth(self.call(name, latest), self.node))

    def _is_covered(self, earlier_arguments: Sequence[Any], taken: Aggregate) -> Expr:
        """An intersection stops once it has seen all elements that are left of the set, unless there are none."""
        evaluator, _, node = self
        remaining = self.call("intersection", *earlier_arguments)
        is_covered = evaluator.map_cases(
            remaining, lambda case: evaluator.apply(Method("issubset", case), [taken], {}, node), node
        )
        return evaluator.terms.and_(evaluator.truth(remaining, node), evaluator.truth(is_covered, node))


def occurs_in(evaluator: Evaluator, element: Any, iterator: Any, node: Node) -> Expr:
    """Evaluate ``element in iterator``."""

    def is_match(taken: Aggregate) -> Expr:
        item, is_present = taken.entries(evaluator.terms)[-1]
        return evaluator.terms.and_(is_present, equal(evaluator, element, item, node))

    return _take_until(evaluator, iterator, is_match, node)[1]


def _take_until(
    evaluator: Evaluator, iterator: Any, is_decided: Callable[[Aggregate], Expr], node: Node
) -> tuple[Aggregate, Expr]:
    """Return the elements up to the first that decides, and whether one does. Later elements are arbitrary."""
    terms = evaluator.terms
    taken = LIST
    decided = terms.false

    def take(item: Any, is_present: Expr) -> None:
        nonlocal taken, decided
        if is_present is not terms.false:
            taken = LIST.with_entries([*taken.entries(terms), (item, is_present)])
            decided = terms.or_(decided, is_decided(taken))

    # Any element of a set may come first, so an exception for any of them is a model error.
    wants_more = (lambda: terms.not_(decided)) if is_ordered(evaluator, iterator, node) else None
    visit(evaluator, iterator, node, take, wants_more)
    return taken, decided


def fill(evaluator: Evaluator, receiver: Any, source: Any, add: Callable[[Any], Any], node: Node) -> None:
    """Pass ``source`` to ``add``, which mutates ``receiver``. An iterator is passed one element at a time."""
    if not is_iterator(source):
        add(source)
        return

    context = evaluator.context
    writes = 0
    entries: list[tuple[Any, Expr]] = []
    iterations: list[tuple[Footprint, Footprint]] = []  # for each element, what producing it and adding it touch

    def take(item: Any, is_present: Expr) -> None:
        nonlocal writes
        produced = dict(footprint)
        first_change = len(context.aliasing.history)
        writes_before = context.result.writes
        footprint.clear()
        evaluator.eval_under(is_present, lambda: add(Aggregate((item,))))
        iterations.append((produced, dict(footprint)))
        footprint.clear()
        entries.append((item, is_present))

        # A generator over a set must have no side effects, but these changes belong to its consumer.
        evaluator.consumer_changes.update(range(first_change, len(context.aliasing.history)))
        writes += context.result.writes - writes_before
        context.result.writes = writes_before

    with context.recorder.commuting(None), context.recorder.recording() as footprint:
        has_order = visit(evaluator, source, node, Filler(take))
    context.result.writes += writes
    if has_order or len(entries) < 2:
        return

    # The elements came in an unknown order. That is harmless only if none of them affected how another was produced.
    pairs = permutations([*iterations, (footprint, {})], 2)
    if any(interferes(added, produced) for (_, added), (produced, _) in pairs):
        raise node.refuse(f"in {node.text}, a generator over a set reads the collection that it fills", SORT_REMEDY)

    elements = LIST.with_entries(entries, False)
    evaluator.map_objects(receiver, lambda case: _forget_order(evaluator, case, elements, node), node)


def _forget_order(evaluator: Evaluator, receiver: Any, added: Aggregate, node: Node) -> Any:
    """Record that a collection received its elements in an unknown order."""
    content = evaluator.rvalue(receiver, node) if isinstance(receiver, Box) else evaluator.peek(receiver)
    if is_mapping(content):
        dicts.with_pairs(evaluator, added, node)  # rejects duplicate keys
    elif not isinstance(content, Aggregate) and not is_set(evaluator.rvalue(receiver, node)):
        raise node.refuse(NO_ORDER, SORT_REMEDY)
    if isinstance(content, Aggregate):
        evaluator.write(receiver, content.with_entries(content.entries(evaluator.terms), False), node)
    return NONE
