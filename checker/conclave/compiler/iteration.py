"""What a collection holds, and what a generator yields."""

from __future__ import annotations

from collections.abc import Callable, Iterator, MappingView, Set
from contextlib import contextmanager, nullcontext
from functools import lru_cache, partial
from typing import Any

from conclave.base.deadline import keep_going
from conclave.compiler.comparison import Entries, among, entries_of, is_string
from conclave.compiler.conversion import SORT_IT, Conversion, as_set, count_of, single
from conclave.compiler.evaluator import Evaluator
from conclave.compiler.expr import Expr, Kind
from conclave.compiler.footprints import unrecorded
from conclave.compiler.packing import packed_elements, unpack
from conclave.compiler.rebuild import rebuilt_for_each
from conclave.compiler.special_methods import dispatch, ordinary
from conclave.compiler.symbolic_values import (
    BOXES,
    LIST,
    NOTHING,
    Alias,
    Box,
    Cases,
    Clash,
    Display,
    Frame,
    MadeSet,
    Opaque,
    Place,
    Static,
    Stream,
    Value,
    describe,
    from_plain,
    is_dict,
    is_iterator,
    is_of,
    is_set,
    is_set_display,
    truth,
)
from conclave.frontend import core
from conclave.frontend.core import Node
from conclave.language import types
from conclave.language.counters import counters_in

FEW = 4
"""With fewer elements, each is looked at for itself."""

UNKNOWN = -2
"""The pseudo cell that stands for an element of which nothing is known."""

MOST_TURNS = 10_000
"""The most turns of one loop."""

Visit = Callable[[Any, Expr], None]
"""Told an element as it is ``held``, and the condition under which it is there."""

GoingOn = Callable[[], Expr] | None
"""Says, each time before a further element is taken, whether one still is: ``any`` stops at a hit."""

_PATH = core.Local, core.Attribute, core.Index, core.Constant
_LOOP = "loop over a domain, a range, a collection, or the messages between two nodes"
_AFTER = Clash("a name of a comprehension is read after that has ended", "pass it as a default: lambda j=j: ...")


class Filler(partial[None]):
    """A ``Visit`` that adds each element to a collection, and records the footprint of the iterator."""


def visit(
    run: Evaluator, collection: Any, node: Node, note: Visit, going_on: GoingOn = None, is_all: bool | None = None
) -> bool:
    """Call ``note`` for every element; returns whether Python has them in this order.

    ``is_all``: only whether all of them are true matters, or whether any is; so that may be noted at once.
    """
    context, terms = run.context, run.terms
    if isinstance(collection, Stream):
        if not collection.is_view and any(not context.exclude(context.path, path) for path in collection.used):
            problem = f"{node.text} uses an iterator that has been used before"
            raise run.refuse(problem, "make a list of it where it is created: list(...)", node)
        collection.used.append(context.path)
        return collection.produce(note, going_on, is_all)
    if is_iterator(collection):
        have_order = [_visit_case(run, case, when, node, note, going_on) for case, when in collection.cases]
        return all(have_order)
    elements = listed(run, collection, node)
    since, entries = len(context.history), elements.entries(terms)
    run.nested_loops.enter(len(entries))
    try:
        for k, (item, there) in enumerate(entries):
            if going_on is not None and going_on() is terms.false:
                return elements.is_ordered
            if len(context.history) > since and is_unsettled(run, collection, since, node):
                now = listed(run, collection, node)
                if len(now.items) != len(entries) and not is_dict(run.peek(collection)):
                    raise run.refuse(
                        f"{node.text} changes while a loop goes through it", f"write list({node.text})", node
                    )
                item = now.items[k]
            run.nested_loops.turn(node)
            note(item, there)
    finally:
        run.nested_loops.leave()
    if entries and is_unsettled(run, collection, since, node) and is_dict(run.peek(collection)):
        grown = terms.lt(count_of(terms, entries), count_of(terms, run.peek(collection).entries(terms)))
        run.check(terms.not_(grown), "a dict gets a new key while a loop goes through it", node)
    return elements.is_ordered


@contextmanager
def scanned(run: Evaluator, collection: Any, node: Node, is_quantified: bool = True) -> Iterator[Any]:
    """Yield what a loop is to visit. For ``any`` or ``all``, a queue's slots are read under ``Terms.quantifying``."""
    if not is_quantified or type(collection) is not Value or not isinstance(collection.type, types.FifoType):
        yield collection
        return
    context = run.context
    since, writes, first_box = len(context.history), context.writes, next(BOXES)
    with run.terms.quantifying():
        elements = listed(run, collection, node)
    yield elements
    boxes = (change.of for change in context.history[since:] if isinstance(change.of, Box))
    if context.writes != writes or any(box.number < first_box for box in boxes):
        listed(run, collection, node)  # an ordinary read, since a turn may have counted in what it changed


@lru_cache(maxsize=4096)
def _assigns_name(node: Node) -> bool:
    """Whether an expression assigns a name of the author."""
    return any(name[0] != "%" for name in core.assigned(node))


def _visit_case(run: Evaluator, collection: Any, when: Expr, node: Node, note: Visit, going_on: GoingOn) -> bool:
    def note_case(item: Any, is_present: Expr) -> None:
        note(item, run.terms.and_(when, is_present))

    return run.where(when, lambda: visit(run, collection, node, note_case, going_on)) is not False


def size_check(run: Evaluator, collection: Any, node: Node) -> Callable[[], None]:
    """For a new iterator, the check that its set or dict still has the same size when the first element is taken."""
    before = run.peek(collection)

    def check() -> None:
        if run.peek(collection) is not before and (is_dict(before) or is_set(before)):
            old, new = (count_of(run.terms, listed(run, one, node).entries(run.terms)) for one in (before, collection))
            run.check(run.terms.eq(old, new), "a set or dict changes its size while an iterator refers to it", node)

    return check


def is_unsettled(run: Evaluator, collection: Any, since: int, node: Node) -> bool:
    """Whether elements have been assigned in a list while a loop goes through it. Other changes are told the author."""
    if isinstance(collection, (Static, Value, Display)):
        return False
    context, found = run.context, False
    objects = [one for one, _ in collection.cases] if isinstance(collection, Cases) else [collection]
    for change in context.history[since:]:
        for one in objects:
            place = one.place if isinstance(one, Alias) else one
            if place is change.of and isinstance(place, Box) and not change.in_place:
                found = True
            elif not change.in_place or context.exclude(context.path, change.path):
                continue
            elif place is change.of and isinstance(place, Box):
                problem = f"{node.text} grows or shrinks while a loop goes through it"
                raise run.refuse(problem, f"loop over a copy: list({node.text})", node)
            elif isinstance(place, Place) and isinstance(change.of, Place) and place.rows == change.of.rows:
                problem = f"{node.text} changes while a loop goes through a copy of it; Python would see the change"
                run.warn("alias", problem, f"to loop over the old value, write {node.text}.copy()", node)
    return found


def is_ordered(run: Evaluator, collection: Any, node: Node) -> bool:
    """Whether Python has the elements in a fixed order, as far as that is known before they are gone through."""
    content = run.peek(collection)
    if isinstance(content, Cases):
        return all(is_ordered(run, one, node) for one, _ in content.cases)
    if isinstance(content, (Stream, Display)):
        return content.is_ordered
    if isinstance(content, Opaque):
        return not isinstance(content.value, Set) or isinstance(content.value, MappingView) or len(content.value) < 2
    return not is_of(content, MadeSet) or listed(run, content, node).is_ordered


def listed(run: Evaluator, collection: Any, node: Node) -> Display:
    """The elements of a collection as a list."""
    terms = run.terms
    if isinstance(collection, Stream):
        entries: Entries = []
        in_order = visit(run, collection, node, lambda item, there: entries.append((item, there)))
        return LIST.holding(entries, in_order)
    if isinstance(collection, Static) and collection.value is not None:
        return _of_static(run, collection, node)
    collection = run.present(collection, "a loop over None", node)
    if type(collection) is Opaque and isinstance(collection.value, set | frozenset):
        collection = ordinary(run, collection, ["__iter__"], node)  # set(...) ignores that method
    if (result := dispatch(run, "iter", [collection], node, partial(listed, run, node=node))) is not None:
        return LIST if result is NOTHING else result.holding(result.entries(terms), is_ordered(run, collection, node))
    if is_of(collection, types.MapType):
        return _of_static(run, Static(collection.type.domain), node)
    value = run.rvalue(collection, node)
    if isinstance(value, Cases):
        found = run.each(value, lambda one: listed(run, one, node), node)
        return LIST if found is NOTHING else found
    if is_of(value, types.OptionalType):
        return listed(run, value, node)
    if is_set_display(value) and len(value.items) > 1:
        try:
            value = as_set(terms, run.frozen(value, node))
        except Conversion:
            return LIST.holding(_distinct(run, value.entries(terms), node), False)
    if is_dict(value):
        return LIST.holding([(pair.items[0], there) for pair, there in value.entries(terms)], value.is_ordered)
    if isinstance(value, Display) and value.kind != "record":
        return Display(value.items, "list", value.there, value.is_ordered)
    if is_of(value, (types.SetType, types.BagType, types.FifoType)):
        held = [(run.held(item, node), there) for item, there in entries_of(run, value)]
        return LIST.holding(held, not isinstance(value.type, MadeSet) or _is_single(run, value))
    refuse = run.refuse if is_string(value) else run.fails
    raise refuse(f"a loop over {describe(value)}, which is no finite collection", _LOOP, node)


def _is_single(run: Evaluator, mask: Value) -> bool:
    """Whether a condition has shown that a set has one element, so that it has an order."""
    terms, context = run.terms, run.context
    others = terms.not_(terms.eq(terms.popcount(mask.leaf), terms.int(1)))
    return context.exclude(context.path, others) or context.exclude(context.enabled, others)


def _distinct(run: Evaluator, entries: Entries, node: Node) -> Entries:
    """Each of some items that may repeat, once."""
    terms = run.terms
    same: dict[Any, Expr] = {}
    for item, there in entries:
        same[item] = terms.or_(same.get(item, terms.false), there)
    entries = list(same.items())
    return [
        (item, terms.and_(there, terms.not_(among(run, item, entries[:k], node))))
        for k, (item, there) in enumerate(entries)
    ]


def _of_static(run: Evaluator, container: Static, node: Node) -> Display:
    """The elements of a type, an enum class, a range or a string."""
    terms, inside, members = run.terms, container.value, run.enum_of(container)
    if members is not None:
        inside = types.EnumType(members)
    if not isinstance(inside, types.Type | range | str):
        raise run.refuse(f"a loop over {describe(container)}, which is no finite collection", _LOOP, node)
    if isinstance(inside, types.Type) and counters_in(inside):
        raise run.refuse(f"a loop over all of {inside}, which is unbounded", "loop over nodes", node)
    demand_few(run, inside.size if isinstance(inside, types.Type) else len(inside), node)
    if isinstance(inside, types.Type):
        known = run.context.cells.listings if type(inside) in (types.IntType, types.EnumType) else {}
        if (found := known.get(inside)) is None:
            values = (run.held(single(terms, inside, plain), node) for plain in inside.values())
            found = known[inside] = Display(tuple(values), "list")
        return found
    return Display(tuple(from_plain(terms, k) for k in inside), "list")


def demand_few(run: Evaluator, turns: int, node: Node) -> None:
    """Refuse a loop that is too long to be unrolled."""
    if turns > MOST_TURNS:
        raise run.refuse(f"a loop of {turns} turns; at most {MOST_TURNS} are possible", "use a smaller domain", node)


def demand_no_map(run: Evaluator, collection: Any, node: Node) -> None:
    """Refuse a map where its author may mean the values, as of a list, and Python takes the keys, as of a dict."""
    if is_of(collection, types.MapType):
        problem = f"{node.text} is a map: its keys or its values may be meant"
        raise run.refuse(problem, f"write {node.text}.values() or {node.text}.keys()", node)


def generator(run: Evaluator, node: core.Generator, frame: Frame) -> Stream:
    """A generator whose first collection is evaluated."""
    first = run.evaluate(node.clauses[0].over, frame)
    first = first if isinstance(first, (Static, Value)) else run.held(first, node.clauses[0].over)
    frame.is_captured = True
    temporaries = {name: value for name, value in frame.names.items() if name[0] == "%"}  # such as the function of map
    check_size = size_check(run, first, node)

    def produce(note: Visit, going_on: GoingOn, is_all: bool | None) -> bool:
        check_size()
        own = Frame(frame.function, dict(temporaries), frame.start, frame, is_generator=True)
        in_order = _Generation(run, node, own, note, going_on, is_all).descend(0, run.terms.true, first)
        if own.is_captured:
            own.names = dict.fromkeys(own.names, _AFTER)
        return in_order

    return Stream(produce, is_ordered(run, first, node))


class _Generation:
    """Goes through a generator, clause within clause, each element under its conditions."""

    def __init__(
        self, run: Evaluator, node: core.Generator, frame: Frame, note: Visit, going_on: GoingOn, is_all: bool | None
    ) -> None:
        self.run, self.node, self.frame = run, node, frame
        self.note, self.going_on, self.is_all = note, going_on, is_all
        self.in_order = True

    def descend(self, k: int, present: Expr, first: Any = None) -> bool:
        """Go through clause ``k`` and those after it; returns whether all have had an order so far."""
        run, node, frame = self.run, self.node, self.frame
        terms, context = run.terms, run.context
        if k == len(node.clauses):
            context.reach(node.element)
            self.note(run.keep(node.element, frame), present)
            return self.in_order
        clause = node.clauses[k]
        collection = run.evaluate(clause.over, frame) if k else first
        if self.is_all is not None and k + 1 == len(node.clauses) and not clause.conditions:
            answer = self._of_any_element(clause, collection, self.is_all)
            if answer is not None:
                self.note(truth(answer), present)
                return self.in_order
        has_order = is_ordered(run, collection, clause.over) and not isinstance(collection, Stream)
        before, boxes = () if has_order else self._effects(), next(BOXES)

        def test(at: int, holds: Expr) -> None:
            if at == len(clause.conditions):
                self.descend(k + 1, holds)
                return
            is_order_free = isinstance(self.note, Filler) and _tests_element(clause.conditions[at], node.element)
            with unrecorded(context) if is_order_free else nullcontext():
                condition = run.condition(clause.conditions[at], frame)
            context.branch(condition, lambda: test(at + 1, terms.and_(holds, condition)), lambda: None)

        def turn(item: Any, there: Expr) -> None:
            def inside() -> None:
                run.assign(clause.target, item, clause, frame)
                test(0, terms.and_(present, there))

            keep_going()  # a rule may take very long by itself
            context.branch(
                terms.and_(terms.true if self.going_on is None else self.going_on(), there), inside, lambda: None
            )

        with scanned(run, collection, clause.over, self.is_all is not None and not _assigns_name(node)) as elements:
            is_in_order = visit(run, elements, clause.over, turn, self.going_on)
        if not is_in_order:
            self.in_order = False
            if not has_order and not self._is_order_free(before, boxes):
                problem = "what is computed here may go wrong or changes the state, and a set made here has no order"
                raise run.refuse(problem, SORT_IT, clause.over)
        return self.in_order

    def _is_order_free(self, before: tuple[Any, ...], boxes: int) -> bool:
        """Whether it has made no difference in which order a set was visited, perhaps not all of it."""
        changes = enumerate(self.run.context.history[before[0] :], before[0])
        changed = (change.of for index, change in changes if index not in self.run.consumer_changes)
        return (
            not any(isinstance(one, Box) and one.number < boxes for one in changed)
            and self._effects()[1:] == before[1:]
        )

    def _effects(self) -> tuple[Any, ...]:
        context, outside = self.run.context, self.frame
        while outside.is_generator and outside.around is not None:
            outside = outside.around
        changed = (
            len(context.history),
            context.writes,
            {name: one for name, one in outside.names.items() if name[0] != "%"},
        )
        return changed if self.going_on is None else (*changed, *context.effects, len(context.checks))

    def _of_any_element(self, clause: core.Clause, collection: Any, is_all: bool) -> Expr | None:
        """Whether the element is true for anything in a queue or a bag, or for all; None to compute that one by one.

        It is computed for an unknown element, and then said of each: links may hold very many.
        """
        run, asked = self.run, self.node.element
        if not is_of(collection, (types.BagType, types.FifoType)) or not _is_plain(asked):
            return None
        terms, context, container = run.terms, run.context, run.rvalue(collection, clause.over)
        held = context.cells.held.get(container.leaves)
        if held is None:
            with terms.quantifying():
                held = context.cells.held[container.leaves] = packed_elements(terms, container)
        if len(held) < FEW or held[0][0].is_const:
            return None
        unknown = terms.cell(UNKNOWN, 0, max(packed.high for packed, _ in held), Kind.INT)
        effects, checks, logged = context.effects, len(context.checks), len(context.log)
        run.assign(clause.target, run.held(unpack(terms, container.type.of, unknown), clause), clause, self.frame)
        holds = run.truth(run.evaluate(asked, self.frame), asked)
        del context.log[logged:]  # these entries speak of the unknown element
        context.reach(asked, held[0][1])  # a branch on whether there is any element
        if (context.effects, len(context.checks)) != (effects, checks):  # to be told of the element where it goes wrong
            del context.checks[checks:]
            return None
        context.look_inside(container)
        known = context.cells.scans.get((holds, container.leaves, is_all))
        if known is None:
            asked_of_each = rebuilt_for_each(terms, holds, UNKNOWN, (packed for packed, _ in held))
            parts = [
                terms.or_(terms.not_(there), one) if is_all else terms.and_(there, one)
                for (_, there), one in zip(held, asked_of_each, strict=True)
            ]
            known = terms.and_(*parts) if is_all else terms.or_(*parts)
            context.cells.scans[holds, container.leaves, is_all] = known
        return known


@lru_cache(maxsize=4096)
def _tests_element(condition: Node, element: Node) -> bool:
    """Whether a condition is ``x in collection`` or its negation, for the element or key that a generator yields.

    If the generator fills that collection, the outcome does not depend on the order of the elements.
    """
    test = condition.condition if isinstance(condition, core.Not) else condition
    if not isinstance(test, core.Compare) or test.relation != "in":
        return False
    key = element.items[0] if isinstance(element, core.Display) and element.items else element
    is_path = all(isinstance(part, _PATH) for part in core.walk(test.right))
    return is_path and _is_plain(test.left) and test.left.text in (element.text, key.text)


@lru_cache(maxsize=4096)
def _is_plain(node: Node) -> bool:
    """Whether an expression calls nothing, and assigns no name of the author."""
    acts = (core.Call, core.Builtin, core.Reduce, core.Generator)
    return not any(
        isinstance(part, acts) or (isinstance(part, core.Let) and part.name[0] != "%") for part in core.walk(node)
    )
