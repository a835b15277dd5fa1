"""``range``, ``enumerate``, ``zip``, ``reversed``, and what models may use of ``itertools``."""

from __future__ import annotations

import itertools
import math
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from typing import Any

from conclave.compiler.comparison import Entries
from conclave.compiler.conversion import count_of
from conclave.compiler.evaluator import Evaluator
from conclave.compiler.expr import Expr
from conclave.compiler.footprints import interferes, recording
from conclave.compiler.iteration import (
    GoingOn,
    Visit,
    demand_few,
    demand_no_map,
    is_ordered,
    is_unsettled,
    listed,
    size_check,
    visit,
)
from conclave.compiler.sequences import at_rank, demand_order, dense
from conclave.compiler.special_methods import SEQUENCE, ordinary
from conclave.compiler.symbolic_values import (
    BOXES,
    LIST,
    NOTHING,
    Box,
    Display,
    Static,
    Stream,
    integer,
    is_iterator,
    is_none,
    is_set,
)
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
    check_size = size_check(run, collection, node)

    def produce(note: Visit, going_on: GoingOn, is_all: bool | None) -> bool:
        check_size()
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
    check_size = size_check(run, collection, node)

    def produce(note: Visit, going_on: GoingOn, is_all: bool | None) -> bool:
        check_size()
        index = [first]

        def numbered(item: Any, there: Expr) -> None:
            pair, index[0] = Display((integer(index[0]), item)), terms.add(index[0], terms.number(there))
            note(pair, there)

        demand_order(run, visit(run, collection, over, numbered, going_on), node)
        return True

    return Stream(produce)


@contextmanager
def _in_advance(run: Evaluator, sources: Sequence[Any], node: Node) -> Iterator[list[Display]]:
    """The elements of collections that Python reads only while the block runs. Refuses if that matters."""
    context, streams = run.context, [source for source in sources if isinstance(source, Stream) or is_iterator(source)]
    since, first_box, outer_names = len(context.history), next(BOXES), run.names_read
    remedy = "write a list in place of the generator: [... for ...], or list(...)"

    def effects() -> tuple[Any, ...]:
        names = [{name: value for name, value in frame.names.items() if name[0] != "%"} for frame in run.running]
        return context.effects, len(context.checks), names

    columns = [None if any(source is one for one in streams) else listed(run, source, node) for source in sources]
    before, run.names_read = effects(), []
    with recording(context) as produced:
        try:
            elements = [column or listed(run, source, node) for source, column in zip(sources, columns, strict=True)]
        finally:
            names_read, run.names_read = run.names_read, outer_names
    if outer_names is not None:
        outer_names += names_read
    changed = (change.of for change in context.history[since:])
    if effects() != before or any(isinstance(box, Box) and box.number < first_box for box in changed):
        raise run.refuse(f"a generator in {node.text} may go wrong or change the state", remedy, node)
    if not any(map(is_iterator, streams)):  # the view of a map shows a copy
        produced = {location: uses for location, uses in produced.items() if isinstance(location, tuple)}
    names = [(frame, name, frame.names.get(name)) for frame, name in names_read if not frame.is_generator]
    with ExitStack() as stack:
        consumed = stack.enter_context(recording(context)) if produced else {}
        yield elements
    if interferes(consumed, produced) or any(frame.names.get(name) is not value for frame, name, value in names):
        raise run.refuse(f"an iterator in {node.text} reads something that changes meanwhile", remedy, node)
    if any(is_unsettled(run, source, since, node) for source in sources):
        raise run.refuse(f"a list changes while {node.text} goes through it", f"write list({node.text})", node)


def _zip(run: Evaluator, node: Builtin, collections: Display, strict: Any) -> Stream:
    """One iterator among the arguments is consumed lazily; the other arguments are read in advance."""
    terms, sources, is_strict = run.terms, all_there(run, collections, node), run.truth(strict, node)
    for source in sources:
        demand_no_map(run, source, node)
    streams = [k for k, source in enumerate(sources) if isinstance(source, Stream) or is_iterator(source)]
    lazy = next((k for k in streams if is_iterator(sources[k])), streams[0] if streams else None)
    size_checks = [size_check(run, source, node) for source in sources]

    def produce(note: Visit, going_on: GoingOn, is_all: bool | None) -> bool:
        for check_size in size_checks:
            check_size()
        with _in_advance(run, [source for k, source in enumerate(sources) if k != lazy], node) as others:
            columns = [dense(run, other, node) for other in others]
            lengths = [count_of(terms, column) for column in columns]
            if lazy is None:
                visit(run, LIST.holding(_rows(run, zip(*columns, strict=False))), node, note, going_on)
            else:
                lengths.append(follow(lazy, columns, lengths, note, going_on))
        is_checked = terms.and_(is_strict, terms.true if going_on is None else going_on())
        are_equal = terms.and_(*(terms.eq(a, b) for a, b in itertools.pairwise(lengths)))
        run.check(terms.or_(terms.not_(is_checked), are_equal), "zip of collections of different lengths", node)
        return True

    def follow(position: int, columns: list[Entries], lengths: list[Expr], note: Visit, going_on: GoingOn) -> Expr:
        """Make a row for each element of the lazy argument; returns how many it has yielded."""
        count = terms.int(0)

        def is_asked() -> Expr:
            """Python asks the arguments from left to right, until one has no further element."""
            left = terms.or_(is_strict, terms.and_(*(terms.lt(count, length) for length in lengths[:position])))
            had_row = (terms.le(count, length) for length in lengths)
            return terms.and_(left, *had_row, terms.true if going_on is None else going_on())

        def take(item: Any, is_present: Expr) -> None:
            nonlocal count
            has_row = terms.and_(is_present, *(terms.lt(count, length) for length in lengths))
            row = [at_rank(run, column, list(map(terms.int, range(len(column)))), count) for column in columns]
            count = terms.add(count, terms.number(is_present))
            if has_row is not terms.false:
                note(Display((*row[:position], item, *row[position:])), has_row)

        demand_order(run, visit(run, sources[position], node, take, is_asked), node)
        return count

    return Stream(produce)


def all_there(run: Evaluator, arguments: Display, node: Node) -> Sequence[Any]:
    """Arguments whose number must not depend on the state."""
    if arguments.there is not None:
        raise run.refuse(f"in {node.text}, the number of arguments depends on the state", "pass the list itself", node)
    demand_order(run, arguments.is_ordered, node)
    return arguments.items


def _rows(run: Evaluator, rows: Iterable[Sequence[tuple[Any, Expr]]]) -> Entries:
    return [(Display(tuple(item for item, _ in row)), run.terms.and_(*(there for _, there in row))) for row in rows]


def _reversed(run: Evaluator, node: Builtin, collection: Any) -> Stream:
    collection = ordinary(run, collection, [*SEQUENCE, "__reversed__"], node)
    value = run.whole(run.rvalue(collection, node), node)
    if is_set(value) or is_iterator(collection):
        raise run.refuse(
            f"{node.arguments[0].text} cannot be reversed",
            "write sorted(..., reverse=True), or make a list of it",
            node,
        )

    created = len(run.context.history)

    def produce(note: Visit, going_on: GoingOn, is_all: bool | None) -> bool:
        is_unsettled(run, collection, created, node)  # refuses a list whose length has changed
        with _in_advance(run, [collection], node) as (elements,):
            demand_order(run, elements.is_ordered, node)
            return visit(run, LIST.holding(elements.entries(run.terms)[::-1]), node, note, going_on)

    return Stream(produce)


def _pairwise(run: Evaluator, node: Builtin, collection: Any) -> Stream:
    terms = run.terms
    demand_no_map(run, collection, node)

    def produce(note: Visit, going_on: GoingOn, is_all: bool | None) -> bool:
        previous, has_previous = NOTHING, terms.false

        def take(item: Any, is_present: Expr) -> None:
            nonlocal previous, has_previous
            pair, has_pair = Display((previous, item)), terms.and_(has_previous, is_present)
            previous, has_previous = run.choose(is_present, item, previous), terms.or_(has_previous, is_present)
            if has_pair is not terms.false:
                note(pair, has_pair)

        demand_order(run, visit(run, collection, node, take, going_on), node)
        return True

    return Stream(produce)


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
