"""``range``, ``enumerate``, ``zip``, ``reversed``, and the supported part of ``itertools``.

Each function in ``BUILTINS`` returns a ``Stream``, which produces its elements with their presence conditions when it
is consumed (``iteration.py``). Only a ``range`` with constant bounds is a constant. A stream pushes its elements to
the consumer, so two streams cannot advance in lockstep. ``zip`` therefore follows one argument and reads the others
in advance, as ``reversed`` reads its own. ``_prefetched`` refuses the call if that could differ from Python's lazy
reading.
"""

import itertools
import math
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from functools import partial
from typing import Any

from conclave.semantics.compiler.comparison import Entries
from conclave.semantics.compiler.context import interferes
from conclave.semantics.compiler.conversion import count_present
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.iteration import (
    Visitor,
    WantsMore,
    has_item_writes,
    is_ordered,
    reject_map,
    require_unrollable,
    size_check,
    to_list,
    visit,
)
from conclave.semantics.compiler.kinds import cases_of, is_iterator, is_none, is_sequence, is_set
from conclave.semantics.compiler.sequences import at_rank, dense, require_order
from conclave.semantics.compiler.special_methods import SEQUENCE, as_builtin
from conclave.semantics.compiler.symbolic_values import BOX_NUMBERS, LIST, NOTHING, Aggregate, Box, Static, Stream
from conclave.semantics.compiler.tabulation import guarded_rows
from conclave.semantics.compiler.typed_values import integer
from conclave.semantics.frontend.core import Builtin, Node
from conclave.semantics.transitions.expr import Expr


def constant_int(evaluator: Evaluator, value: Any, role: str, node: Node) -> int:
    """Return an integer that must not depend on the state. ``role`` names it in the message."""
    number = evaluator.number(value, node)
    if not number.is_const:
        raise node.refuse(f"{role} that depends on the state", "use a constant or a parameter, and if for the cases")
    return int(number.data)


def _stream_of(evaluator: Evaluator, collection: Any, node: Node) -> Stream:
    check_size = size_check(evaluator, collection, node)

    def produce(on_item: Visitor, wants_more: WantsMore, is_all: bool | None) -> bool:
        check_size()
        return visit(evaluator, collection, node, on_item, wants_more)

    return Stream(produce, is_ordered(evaluator, collection, node))


def range_of(evaluator: Evaluator, numbers: Aggregate, node: Node) -> Stream:
    """Return the range that has these numbers."""
    return replace(_stream_of(evaluator, numbers, node), is_view=True, cls=range)


def _range(evaluator: Evaluator, node: Builtin, *bounds: Any) -> Any:
    terms = evaluator.terms
    start = evaluator.number(bounds[0], node)
    stop = evaluator.number(bounds[1], node)
    step = constant_int(evaluator, bounds[2], "a step of a range", node)
    if step == 0:
        raise node.refuse("range with a step of 0", "use another step")
    if start.is_const and stop.is_const:
        return Static(range(start.data, stop.data, step))

    # Any number between the extreme bounds may occur, each under a condition of its own.
    numbers = range(start.low, stop.high) if step > 0 else range(start.high, stop.low, -1)
    terms.note_range(len(numbers))
    require_unrollable(len(numbers), node)
    entries = []
    for k in map(terms.int, numbers):
        if step > 0:
            in_range = terms.le(start, k), terms.lt(k, stop)
        else:
            in_range = terms.le(k, start), terms.lt(stop, k)

        on_step = terms.true
        if abs(step) > 1:
            on_step = terms.eq(terms.mod(terms.sub(k, start), terms.int(abs(step))), terms.int(0))
        entries.append((integer(k), terms.and_(*in_range, on_step)))
    return range_of(evaluator, LIST.with_entries(entries), node)


def _enumerate(evaluator: Evaluator, node: Builtin, collection: Any, start: Any) -> Stream:
    terms = evaluator.terms
    first = evaluator.number(start, node)
    over = node.arguments[0]
    reject_map(collection, over)
    check_size = size_check(evaluator, collection, node)

    def produce(on_item: Visitor, wants_more: WantsMore, is_all: bool | None) -> bool:
        check_size()
        index = first

        def numbered(item: Any, present: Expr) -> None:
            nonlocal index
            pair = Aggregate((integer(index), item))
            index = terms.add(index, terms.number(present))
            on_item(pair, present)

        require_order(visit(evaluator, collection, over, numbered, wants_more), node)
        return True

    return Stream(produce)


@contextmanager
def _prefetched(evaluator: Evaluator, sources: Sequence[Any], node: Node) -> Iterator[list[Aggregate]]:
    """Yield the elements of iterables that Python would read lazily during the block. Reject it if that matters."""
    context = evaluator.context
    outer_names = evaluator.names_read
    since = len(context.aliasing.history)
    first_box = next(BOX_NUMBERS)
    remedy = "write a list in place of the generator: [... for ...], or list(...)"

    def effects() -> tuple[Any, ...]:
        return context.effects, len(context.result.checks), [frame.user_names for frame in evaluator.call_stack]

    is_stream = [isinstance(source, Stream) or is_iterator(source) for source in sources]
    columns = {k: to_list(evaluator, source, node) for k, source in enumerate(sources) if not is_stream[k]}

    before = effects()
    evaluator.names_read = []
    with context.recorder.recording() as produced:
        try:
            elements = [columns.get(k) or to_list(evaluator, source, node) for k, source in enumerate(sources)]
        finally:
            names_read = evaluator.names_read
            evaluator.names_read = outer_names
    if outer_names is not None:
        outer_names += names_read

    # Reading early is invisible only if it has no effects, and if the block changes nothing that was read.
    changed = (change.target for change in context.aliasing.history[since:])
    if effects() != before or any(isinstance(box, Box) and box.number < first_box for box in changed):
        raise node.refuse(f"a generator in {node.text} may go wrong or change the state", remedy)

    if not any(map(is_iterator, sources)):  # a view of a map reads a copy
        produced = {location: uses for location, uses in produced.items() if isinstance(location, tuple)}
    names = [(frame, name, frame.names.get(name)) for frame, name in names_read if not frame.is_generator]
    with ExitStack() as stack:
        consumed = stack.enter_context(context.recorder.recording()) if produced else {}
        yield elements

    if interferes(consumed, produced) or any(frame.names.get(name) is not value for frame, name, value in names):
        raise node.refuse(f"an iterator in {node.text} reads something that changes meanwhile", remedy)
    if any(has_item_writes(evaluator, source, since, node) for source in sources):
        raise node.refuse(f"a list changes while {node.text} goes through it", f"write list({node.text})")


def _zip(evaluator: Evaluator, node: Builtin, collections: Aggregate, strict: Any) -> Stream:
    """One iterator among the arguments is consumed lazily; the other arguments are read in advance."""
    terms = evaluator.terms
    is_strict = evaluator.truth(strict, node)
    cases = (case for source in collections.items for case, _ in cases_of(terms, evaluator.peek(source)))
    is_fixed = collections.presence is None and collections.is_ordered
    if not is_fixed and all(is_sequence(case) or is_none(case) for case in cases):
        return _transpose(evaluator, collections, is_strict, node)

    sources = fixed_arguments(collections, node)
    for source in sources:
        reject_map(source, node)
    streams = [k for k, source in enumerate(sources) if isinstance(source, Stream) or is_iterator(source)]
    lazy = next((k for k in streams if is_iterator(sources[k])), streams[0] if streams else None)
    size_checks = [size_check(evaluator, source, node) for source in sources]

    def produce(on_item: Visitor, wants_more: WantsMore, is_all: bool | None) -> bool:
        for check_size in size_checks:
            check_size()
        with _prefetched(evaluator, [source for k, source in enumerate(sources) if k != lazy], node) as prefetched:
            columns = [dense(evaluator, source, node) for source in prefetched]
            lengths = [count_present(terms, column) for column in columns]
            if lazy is None:
                rows = _rows(evaluator, zip(*columns, strict=False))
                visit(evaluator, LIST.with_entries(rows), node, on_item, wants_more)
            else:
                lengths.append(follow(lazy, columns, lengths, on_item, wants_more))

        # A consumer that stops early never sees that the lengths differ.
        is_checked = terms.and_(is_strict, terms.true if wants_more is None else wants_more())
        are_equal = terms.and_(*(terms.eq(a, b) for a, b in itertools.pairwise(lengths)))
        evaluator.check(terms.or_(terms.not_(is_checked), are_equal), "zip of collections of different lengths", node)
        return True

    def follow(
        position: int, columns: list[Entries], lengths: list[Expr], on_item: Visitor, wants_more: WantsMore
    ) -> Expr:
        """Produce a row for each element of the lazy argument. Return the number of elements taken."""
        count = terms.int(0)

        def is_advanced() -> Expr:
            """Python advances the arguments from left to right, until one is exhausted."""
            left = terms.or_(is_strict, terms.and_(*(terms.lt(count, length) for length in lengths[:position])))
            had_row = (terms.le(count, length) for length in lengths)
            return terms.and_(left, *had_row, terms.true if wants_more is None else wants_more())

        def take(item: Any, is_present: Expr) -> None:
            nonlocal count
            has_row = terms.and_(is_present, *(terms.lt(count, length) for length in lengths))
            row = [at_rank(evaluator, column, list(map(terms.int, range(len(column)))), count) for column in columns]
            count = terms.add(count, terms.number(is_present))
            if has_row is not terms.false:
                on_item(Aggregate((*row[:position], item, *row[position:])), has_row)

        require_order(visit(evaluator, sources[position], node, take, is_advanced), node)
        return count

    return Stream(produce)


def _transpose(evaluator: Evaluator, rows: Aggregate, is_strict: Expr, node: Node) -> Stream:
    """Evaluate ``zip(*rows)`` for tuples and lists, if their number depends on the state or they have no order."""
    terms = evaluator.terms
    presence = [present for _, present in rows.entries(evaluator.terms)]

    def read_rows() -> list[Any]:
        return [evaluator.eval_under(has, partial(to_list, evaluator, row, node)) for row, has in rows.entries(terms)]

    read_rows()  # None fails when the zip is created

    def produce(on_item: Visitor, wants_more: WantsMore, is_all: bool | None) -> bool:
        since = len(evaluator.context.aliasing.history)
        columns = []
        fits = terms.true
        uneven = terms.false

        table = [[] if row is NOTHING else dense(evaluator, row, node) for row in read_rows()]
        for column in itertools.zip_longest(*table, fillvalue=(NOTHING, terms.false)):
            pairs = [(present, has_item) for present, (_, has_item) in zip(presence, column, strict=True)]
            in_any = terms.or_(*(terms.and_(*pair) for pair in pairs))
            fits = terms.and_(fits, in_any, *(terms.or_(terms.not_(present), has_item) for present, has_item in pairs))
            uneven = terms.or_(uneven, terms.and_(in_any, terms.not_(fits)))
            columns.append((replace(rows, items=tuple(item for item, _ in column)), fits))

        visit(evaluator, LIST.with_entries(columns), node, on_item, wants_more)
        if any(has_item_writes(evaluator, row, since, node) for row in rows.items):
            raise node.refuse(f"a list changes while {node.text} goes through it", f"write list({node.text})")

        fails = terms.and_(is_strict, uneven, terms.true if wants_more is None else wants_more())
        evaluator.check(terms.not_(fails), "zip of collections of different lengths", node)
        return True

    return Stream(produce)


def fixed_arguments(arguments: Aggregate, node: Node) -> Sequence[Any]:
    """Return the items of an argument list, whose length must not depend on the state."""
    if arguments.presence is not None:
        raise node.refuse(f"in {node.text}, the number of arguments depends on the state", "pass the list itself")
    require_order(arguments.is_ordered, node)
    return arguments.items


def _rows(evaluator: Evaluator, rows: Iterable[Sequence[tuple[Any, Expr]]]) -> Entries:
    return [(Aggregate(items), present) for items, present in guarded_rows(evaluator.terms, rows)]


def _reversed(evaluator: Evaluator, node: Builtin, collection: Any) -> Stream:
    collection = as_builtin(evaluator, collection, [*SEQUENCE, "__reversed__"], node)
    value = evaluator.operand(collection, node)
    if is_set(value) or is_iterator(collection):
        raise node.refuse(
            f"{node.arguments[0].text} cannot be reversed", "write sorted(..., reverse=True), or make a list of it"
        )

    created = len(evaluator.context.aliasing.history)

    def produce(on_item: Visitor, wants_more: WantsMore, is_all: bool | None) -> bool:
        has_item_writes(evaluator, collection, created, node)  # rejects a list whose length has changed
        with _prefetched(evaluator, [collection], node) as (elements,):
            require_order(elements.is_ordered, node)
            backward = LIST.with_entries(elements.entries(evaluator.terms)[::-1])
            return visit(evaluator, backward, node, on_item, wants_more)

    return Stream(produce)


def _pairwise(evaluator: Evaluator, node: Builtin, collection: Any) -> Stream:
    terms = evaluator.terms
    reject_map(collection, node)
    check_size = size_check(evaluator, collection, node)

    def produce(on_item: Visitor, wants_more: WantsMore, is_all: bool | None) -> bool:
        check_size()
        previous = NOTHING
        has_previous = terms.false

        def take(item: Any, is_present: Expr) -> None:
            nonlocal previous, has_previous
            pair = Aggregate((previous, item))
            has_pair = terms.and_(has_previous, is_present)
            previous = evaluator.choose(is_present, item, previous)
            has_previous = terms.or_(has_previous, is_present)
            if has_pair is not terms.false:
                on_item(pair, has_pair)

        require_order(visit(evaluator, collection, node, take, wants_more), node)
        return True

    return Stream(produce)


def _product(evaluator: Evaluator, node: Builtin, collections: Aggregate, repeat: Any) -> Stream:
    columns = [to_list(evaluator, column, node) for column in fixed_arguments(collections, node)]
    columns *= constant_int(evaluator, repeat, "a number of repetitions", node)
    require_unrollable(math.prod(len(column.items) for column in columns), node)
    rows = _rows(evaluator, itertools.product(*(column.entries(evaluator.terms) for column in columns)))
    return _stream_of(evaluator, LIST.with_entries(rows, all(column.is_ordered for column in columns)), node)


def _selections(evaluator: Evaluator, node: Builtin, collection: Any, length: Any) -> Stream:
    """Evaluate ``combinations`` or ``permutations``."""
    terms = evaluator.terms
    elements = to_list(evaluator, collection, node)
    keeps_order = node.name == "combinations"
    if is_none(length) and not keeps_order:
        length = integer(elements.length(terms))

    count = constant_int(evaluator, length, "a length", node)
    require_unrollable((math.comb if keeps_order else math.perm)(len(elements.items), max(count, 0)), node)
    evaluator.check(terms.bool(count >= 0), "a negative length", node)

    rows = _rows(evaluator, getattr(itertools, node.name)(elements.entries(terms), max(count, 0)))
    if keeps_order and not elements.is_ordered and count > 1:  # the order within each tuple is then unknown, too
        rows = [(replace(row, is_ordered=False), present) for row, present in rows]
    return _stream_of(evaluator, LIST.with_entries(rows, elements.is_ordered), node)


def _iter(evaluator: Evaluator, node: Builtin, collection: Any) -> Stream:
    return _stream_of(evaluator, collection, node.arguments[0])


BUILTINS: dict[str, Callable[..., Any]] = {
    "range": _range,
    "iter": _iter,
    "enumerate": _enumerate,
    "zip": _zip,
    "reversed": _reversed,
    "pairwise": _pairwise,
    "product": _product,
    "combinations": _selections,
    "permutations": _selections,
}
