"""``range``, ``enumerate``, ``zip``, ``reversed``, and what models may use of ``itertools``."""

from __future__ import annotations

import itertools
import math
from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from typing import Any

from conclave.compiler.comparison import Entries
from conclave.compiler.conversion import count_of
from conclave.compiler.evaluator import Evaluator
from conclave.compiler.expr import Expr
from conclave.compiler.iteration import (
    GoingOn,
    Visit,
    demand_few,
    demand_no_map,
    is_ordered,
    is_unsettled,
    listed,
    visit,
)
from conclave.compiler.sequences import demand_order, dense
from conclave.compiler.symbolic_values import LIST, Display, Static, Stream, integer, is_none, is_set
from conclave.frontend.core import Builtin, Node


def known_number(run: Evaluator, value: Any, what: str, node: Node) -> int:
    """A number that must not depend on the state."""
    number = run.number(value, node)
    if not number.is_const:
        raise run.refuse(
            f"{what} that depends on the state", "use a constant or a parameter, and if for the cases", node
        )
    return int(number.data)


def _over(run: Evaluator, collection: Any, node: Node, is_view: bool = False) -> Stream:
    def produce(note: Visit, going_on: GoingOn, is_all: bool | None) -> bool:
        return visit(run, collection, node, note, going_on)

    return Stream(produce, is_ordered(run, collection, node), is_view)


def _range(run: Evaluator, node: Builtin, *bounds: Any) -> Any:
    terms, start, stop = run.terms, run.number(bounds[0], node), run.number(bounds[1], node)
    step = known_number(run, bounds[2], "a step of a range", node)
    if step == 0:
        raise run.refuse("range with a step of 0", "use another step", node)
    if start.is_const and stop.is_const:
        return Static(range(start.data, stop.data, step))
    sign = 1 if step > 0 else -1
    numbers = range(start.low, stop.high) if step > 0 else range(start.high, stop.low, -1)
    demand_few(run, len(numbers), node)
    entries = []
    for k in map(terms.int, numbers):
        inside = (terms.le(start, k), terms.lt(k, stop)) if step > 0 else (terms.le(k, start), terms.lt(stop, k))
        on_step = (
            terms.true if step == sign else terms.eq(terms.mod(terms.sub(k, start), terms.int(abs(step))), terms.int(0))
        )
        entries.append((integer(k), terms.and_(*inside, on_step)))
    return _over(run, LIST.holding(entries), node, is_view=True)


def _enumerate(run: Evaluator, node: Builtin, collection: Any, start: Any) -> Stream:
    terms, first, over = run.terms, run.number(start, node), node.arguments[0]
    demand_no_map(run, collection, over)

    def produce(note: Visit, going_on: GoingOn, is_all: bool | None) -> bool:
        index = [first]

        def numbered(item: Any, there: Expr) -> None:
            pair, index[0] = Display((integer(index[0]), item)), terms.add(index[0], terms.number(there))
            note(pair, there)

        demand_order(run, visit(run, collection, over, numbered, going_on), node)
        return True

    return Stream(produce)


def _at_once(run: Evaluator, collection: Any, node: Node) -> Display:
    """The elements of something that Python goes through only as far as it needs to."""
    context = run.context
    before = context.effects, len(context.checks)
    demand_no_map(run, collection, node)
    found = listed(run, collection, node)
    if isinstance(collection, Stream) and before != (context.effects, len(context.checks)):
        raise run.refuse(
            f"a generator in {node.text} may go wrong or change the state", "write a list: [... for ...]", node
        )
    return found


def _lazily(run: Evaluator, sources: Sequence[Any], make: Callable[[], Entries], node: Node) -> Stream:
    """Elements that are made of those of some collections, which must not change meanwhile."""

    def produce(note: Visit, going_on: GoingOn, is_all: bool | None) -> bool:
        since = len(run.context.history)
        visit(run, LIST.holding(make()), node, note, going_on)
        for source in sources:
            if is_unsettled(run, source, since, node):
                raise run.refuse(f"a list changes while {node.text} goes through it", f"write list({node.text})", node)
        return True

    return Stream(produce)


def _zip(run: Evaluator, node: Builtin, collections: Display, strict: Any) -> Stream:
    terms, sources = run.terms, all_there(run, collections, node)

    def make() -> Entries:
        columns = [dense(run, _at_once(run, one, node), node) for one in sources]
        same = (terms.eq(count_of(terms, a), count_of(terms, b)) for a, b in itertools.pairwise(columns))
        if (is_strict := run.truth(strict, node)) is not terms.false:
            run.check(
                terms.or_(terms.not_(is_strict), terms.and_(*same)), "zip of collections of different lengths", node
            )
        return _rows(run, zip(*columns, strict=False))

    return _lazily(run, sources, make, node)


def all_there(run: Evaluator, arguments: Display, node: Node) -> Sequence[Any]:
    """Arguments whose number must not depend on the state."""
    if arguments.there is not None:
        raise run.refuse(f"in {node.text}, the number of arguments depends on the state", "pass the list itself", node)
    demand_order(run, arguments.is_ordered, node)
    return arguments.items


def _rows(run: Evaluator, rows: Iterable[Sequence[tuple[Any, Expr]]]) -> Entries:
    return [(Display(tuple(item for item, _ in row)), run.terms.and_(*(there for _, there in row))) for row in rows]


def _reversed(run: Evaluator, node: Builtin, collection: Any) -> Stream:
    value = run.whole(run.rvalue(collection, node), node)
    if is_set(value) or (isinstance(collection, Stream) and not collection.is_view):
        raise run.refuse(
            f"{node.arguments[0].text} cannot be reversed",
            "write sorted(..., reverse=True), or make a list of it",
            node,
        )

    def make() -> Entries:
        elements = listed(run, collection, node)
        demand_order(run, elements.is_ordered, node)
        return elements.entries(run.terms)[::-1]

    return _lazily(run, [collection], make, node)


def _pairwise(run: Evaluator, node: Builtin, collection: Any) -> Stream:
    def make() -> Entries:
        return _rows(run, itertools.pairwise(dense(run, _at_once(run, collection, node), node)))

    return _lazily(run, [collection], make, node)


def _product(run: Evaluator, node: Builtin, collections: Display, repeat: Any) -> Stream:
    columns = [listed(run, one, node) for one in all_there(run, collections, node)]
    columns *= known_number(run, repeat, "a number of repetitions", node)
    demand_few(run, math.prod(len(one.items) for one in columns), node)
    rows = _rows(run, itertools.product(*(one.entries(run.terms) for one in columns)))
    return _over(run, LIST.holding(rows, all(one.is_ordered for one in columns)), node)


def _combinations(run: Evaluator, node: Builtin, collection: Any, length: Any) -> Stream:
    elements, count = listed(run, collection, node), known_number(run, length, "a length", node)
    demand_few(run, math.comb(len(elements.items), max(count, 0)), node)
    run.check(run.terms.bool(count >= 0), "a negative length", node)
    rows = _rows(run, itertools.combinations(elements.entries(run.terms), max(count, 0)))
    if not elements.is_ordered and count > 1:  # which also decides the order within each tuple
        rows = [(replace(row, is_ordered=False), there) for row, there in rows]
    return _over(run, LIST.holding(rows, elements.is_ordered), node)


def _permutations(run: Evaluator, node: Builtin, collection: Any, length: Any) -> Stream:
    elements = listed(run, collection, node)
    length = integer(count_of(run.terms, elements.entries(run.terms))) if is_none(length) else length
    count = known_number(run, length, "a length", node)
    demand_few(run, math.perm(len(elements.items), max(count, 0)), node)
    run.check(run.terms.bool(count >= 0), "a negative length", node)
    rows = _rows(run, itertools.permutations(elements.entries(run.terms), max(count, 0)))
    return _over(run, LIST.holding(rows, elements.is_ordered), node)


def _iter(run: Evaluator, node: Builtin, collection: Any) -> Stream:
    return _over(run, collection, node.arguments[0])


BUILTINS: dict[str, Callable[..., Any]] = {
    "range": _range,
    "iter": _iter,
    "enumerate": _enumerate,
    "zip": _zip,
    "reversed": _reversed,
    "pairwise": _pairwise,
    "product": _product,
    "combinations": _combinations,
    "permutations": _permutations,
}
