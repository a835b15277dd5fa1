"""Iteration over symbolic collections and generators.

The contents of a collection depend on the state, so iteration covers every element that it may have, each with a
*presence condition*. ``to_list`` returns these entries, and ``visit`` passes them to a callback one at a time. A
generator is a lazy ``Stream``: its clauses are unrolled when it is consumed, and only under the condition that the
consumer wants more, so side effects and model errors happen where Python has them.

Both functions also report whether Python guarantees the order. It does not for a set that a rule builds, and the
caller must then refuse a result that depends on the order.
"""

from collections.abc import Callable, Iterator, MappingView, Set
from contextlib import contextmanager, nullcontext
from dataclasses import dataclass
from functools import lru_cache, partial
from typing import Any, NamedTuple

from conclave.base.deadline import check_deadlines
from conclave.language.data import types
from conclave.language.data.counters import counters_in
from conclave.language.diagnostics.warnings import ModelWarning, warn
from conclave.semantics.compiler.comparison import Entries, entries_of, equals_any
from conclave.semantics.compiler.conversion import SORT_REMEDY, ConversionError, as_set, count_present, singleton
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.kinds import (
    cases_of,
    describe,
    enum_of,
    has_type,
    is_deque,
    is_dict,
    is_iterator,
    is_set,
    is_set_literal,
    is_string,
)
from conclave.semantics.compiler.packing import packed_elements, unpack
from conclave.semantics.compiler.special_methods import as_builtin, custom_method, dispatch
from conclave.semantics.compiler.symbolic_values import (
    BOX_NUMBERS,
    LIST,
    NOTHING,
    Aggregate,
    Alias,
    Box,
    Cases,
    Frame,
    LocalSetType,
    Opaque,
    Place,
    Poison,
    Static,
    Stream,
    Value,
)
from conclave.semantics.compiler.typed_values import from_plain, truth
from conclave.semantics.frontend import core
from conclave.semantics.frontend.core import Node
from conclave.semantics.transitions.expr import Expr, Sort

MIN_GENERIC_SCAN = 4
"""A queue or bag with fewer slots is scanned element by element."""

GENERIC_ELEMENT = -2
"""The pseudo cell that represents an arbitrary element."""

MAX_ITERATIONS = 10_000

_MIN_HASH_SLOTS = 8
"""The table of a set has at least this many slots, and is less than two thirds full."""

Visitor = Callable[[Any, Expr], None]
"""Receives an element, as an object (see ``Evaluator.to_object``), and its presence condition."""

WantsMore = Callable[[], Expr] | None
"""Called before each element. Returns the condition that the consumer continues: ``any`` stops at a hit."""

_ACCESS_PATH = core.Local, core.Attribute, core.Index, core.Constant
_LOOP_REMEDY = "loop over a domain, a range, a collection, or the messages between two nodes"
_EXPIRED = Poison("a name of a comprehension is read after that has ended", "pass it as a default: lambda j=j: ...")


class Filler(partial[None]):
    """A ``Visitor`` that adds each element to a collection, and records the footprint of the iterator."""


def visit(
    evaluator: Evaluator,
    collection: Any,
    node: Node,
    on_item: Visitor,
    wants_more: WantsMore = None,
    is_all: bool | None = None,
) -> bool:
    """Call ``on_item`` for every element. Return whether Python guarantees this order.

    ``is_all`` is True if the consumer is ``all``, and False for ``any``. A generator may then pass one combined result.
    """
    context = evaluator.context
    terms = evaluator.terms
    if isinstance(collection, Stream):
        if not collection.is_view and any(not context.are_disjoint(context.path, path) for path in collection.used):
            problem = f"{node.text} uses an iterator that has been used before"
            raise node.refuse(problem, "make a list of it where it is created: list(...)")
        collection.used.append(context.path)
        return collection.produce(on_item, wants_more, is_all)
    if is_iterator(collection):

        def visit_case(case: Any, guard: Expr) -> bool:
            return visit(evaluator, case, node, lambda item, has: on_item(item, terms.and_(guard, has)), wants_more)

        orders = [evaluator.eval_under(guard, partial(visit_case, case, guard)) for case, guard in collection.cases]
        return False not in orders
    return _visit_elements(evaluator, collection, node, on_item, wants_more)


def _visit_elements(evaluator: Evaluator, collection: Any, node: Node, on_item: Visitor, wants_more: WantsMore) -> bool:
    """Visit a collection that is no iterator. As in Python, the loop sees items that its own body assigns."""
    context = evaluator.context
    terms = evaluator.terms
    elements = to_list(evaluator, collection, node)
    since = len(context.aliasing.history)
    entries = elements.entries(terms)

    evaluator.loop_limits.enter(len(entries))
    try:
        for k in evaluator.loop_limits.turns(len(entries)):
            item, present = entries[k]
            is_over = wants_more is not None and wants_more() is terms.false
            if is_over and not (k and _may_have_come_first(evaluator, collection, node)):
                return elements.is_ordered
            if len(context.aliasing.history) > since and has_item_writes(
                evaluator, collection, since, node, wants_more
            ):
                current = to_list(evaluator, collection, node)
                if len(current.items) != len(entries) and not is_dict(evaluator.peek(collection)):
                    raise node.refuse(f"{node.text} changes while a loop goes through it", f"write list({node.text})")
                item = current.items[k]
            evaluator.loop_limits.count_iteration(node)
            on_item(item, present)
    finally:
        evaluator.loop_limits.leave()

    if (
        entries
        and has_item_writes(evaluator, collection, since, node, wants_more)
        and is_dict(evaluator.peek(collection))
    ):
        grown = terms.lt(count_present(terms, entries), evaluator.peek(collection).length(terms))
        evaluator.check(terms.not_(grown), "a dict gets a new key while a loop goes through it", node)
    return elements.is_ordered


@contextmanager
def scanning(evaluator: Evaluator, collection: Any, node: Node, is_quantified: bool = True) -> Iterator[Any]:
    """Yield the collection to visit. For ``any`` or ``all``, a queue's slots are read under ``Terms.quantifying``."""
    if not is_quantified or type(collection) is not Value or not isinstance(collection.type, types.FifoType):
        yield collection
        return

    context = evaluator.context
    since = len(context.aliasing.history)
    writes = context.result.writes
    first_box = next(BOX_NUMBERS)
    with evaluator.terms.quantifying():
        elements = to_list(evaluator, collection, node)
    yield elements

    boxes = (change.target for change in context.aliasing.history[since:] if isinstance(change.target, Box))
    if context.result.writes != writes or any(box.number < first_box for box in boxes):
        # Read the queue as usual, since the loop's side effects may depend on how many elements it has.
        to_list(evaluator, collection, node)


@lru_cache(maxsize=4096)
def _assigns_user_name(node: Node) -> bool:
    return any(name[0] != "%" for name in core.assigned(node))


def size_check(evaluator: Evaluator, collection: Any, node: Node) -> Callable[[], None]:
    """Return a check that a set or dict keeps its size from an iterator's creation to its first element."""
    before = evaluator.peek(collection)
    contents = [(case, evaluator.peek(case)) for case, _ in cases_of(evaluator.terms, collection)]

    def check() -> None:
        if any(evaluator.peek(box) is not content for box, content in contents if is_deque(content)):
            raise node.refuse("a deque changes while an iterator refers to it", "iterate over a copy: list(...)")
        if evaluator.peek(collection) is not before and (is_dict(before) or is_set(before)):
            old, new = (to_list(evaluator, version, node).length(evaluator.terms) for version in (before, collection))
            evaluator.check(
                evaluator.terms.eq(old, new), "a set or dict changes its size while an iterator refers to it", node
            )

    return check


def has_item_writes(
    evaluator: Evaluator, collection: Any, since: int, node: Node, wants_more: WantsMore = None
) -> bool:
    """Return whether list items were assigned since history index ``since``. Reject other changes that a loop sees."""
    if isinstance(collection, (Static, Value, Aggregate)):
        return False
    context = evaluator.context

    has_writes = False
    objects = [case for case, _ in collection.cases] if isinstance(collection, Cases) else [collection]
    for change in context.aliasing.history[since:]:
        for case in objects:
            place = case.place if isinstance(case, Alias) else case
            if place is change.target and isinstance(place, Box) and not change.in_place:
                has_writes = True
            elif not change.in_place or context.are_disjoint(context.path, change.path):
                continue
            elif place is change.target and isinstance(place, Box):
                problem = f"{node.text} grows or shrinks while a loop goes through it"
                raise node.refuse(problem, f"loop over a copy: list({node.text})")
            elif isinstance(place, Place) and isinstance(change.target, Place) and place.rows == change.target.rows:
                going_on = context.path if wants_more is None else evaluator.terms.and_(context.path, wants_more())
                if not context.are_disjoint(going_on, change.path):
                    _report_changed_variable(evaluator, place, node)
    return has_writes


def _report_changed_variable(evaluator: Evaluator, place: Place, node: Node) -> None:
    problem = f"{node.text} changes while a loop goes through a copy of it; Python would see the change"
    remedy = f"to loop over the old value, write {node.text}.copy()"
    if not isinstance(place.type, types.SetType):
        raise node.refuse(problem, remedy)
    # Harmless: Python cannot loop over a set that changes, so only the old value can be meant.
    warn(evaluator.model, ModelWarning("alias", problem, remedy, node.position))


def is_ordered(evaluator: Evaluator, collection: Any, node: Node) -> bool:
    """Return whether Python guarantees the order of the elements, as far as is known before iterating."""
    content = evaluator.peek(collection)
    if isinstance(content, Cases):
        return all(is_ordered(evaluator, case, node) for case, _ in content.cases)
    if isinstance(content, (Stream, Aggregate)):
        return content.is_ordered
    if isinstance(content, Opaque):
        return not isinstance(content.value, Set) or isinstance(content.value, MappingView) or len(content.value) < 2
    return not has_type(content, LocalSetType) or to_list(evaluator, content, node).is_ordered


def has_python_order(evaluator: Evaluator, collection: Any, node: Node) -> bool:
    """Return whether the elements are visited as in CPython: by guarantee, or as small numbers in a hash table."""
    if is_ordered(evaluator, collection, node):
        return True
    if not is_set(evaluator.peek(collection)):
        return False

    entries = to_list(evaluator, collection, node).entries(evaluator.terms)
    if not all(type(item) is Value and has_type(item, types.IntType) and item.leaf.is_const for item, _ in entries):
        return False
    numbers = [item.leaf.data for item, _ in entries]
    slots = max(_MIN_HASH_SLOTS, sum(present.low for _, present in entries) * 3 // 2)
    return numbers == sorted(numbers) and all(0 <= number < slots for number in numbers)


def _may_have_come_first(evaluator: Evaluator, collection: Any, node: Node) -> bool:
    """Return whether a consumer that is satisfied has to see the remaining elements, to notice that order matters."""
    return evaluator.context.path is not evaluator.terms.false and not has_python_order(evaluator, collection, node)


def to_list(evaluator: Evaluator, collection: Any, node: Node) -> Aggregate:
    terms = evaluator.terms
    if isinstance(collection, Stream):
        entries: Entries = []
        in_order = visit(evaluator, collection, node, lambda item, present: entries.append((item, present)))
        return LIST.with_entries(entries, in_order)
    is_static = isinstance(collection, Static) and collection.value is not None
    if is_static and not custom_method(evaluator, collection, ["__iter__"]):
        return _static_elements(evaluator, collection, node)

    collection = evaluator.not_none(collection, "a loop over None", node)
    if type(collection) is Opaque and isinstance(collection.value, set | frozenset):
        collection = as_builtin(evaluator, collection, ["__iter__"], node)  # set(...) ignores that method
    result = dispatch(evaluator, "iter", [collection], node, partial(to_list, evaluator, node=node))
    if result is not None:
        elements = evaluator.rvalue(result, node)
        if elements is NOTHING:
            return LIST
        has_order = elements.is_ordered and is_ordered(evaluator, collection, node)
        return LIST.with_entries(elements.entries(terms), has_order)
    if has_type(collection, types.MapType):
        return _static_elements(evaluator, Static(collection.type.domain), node)

    value = evaluator.rvalue(collection, node)
    if isinstance(value, Cases):
        elements = evaluator.map_cases(value, lambda case: to_list(evaluator, case, node), node)
        return LIST if elements is NOTHING else elements
    if has_type(value, types.OptionalType):
        return to_list(evaluator, value, node)

    # The items of a set literal may be equal, but a loop visits each element only once.
    if is_set_literal(value) and len(value.items) > 1:
        try:
            value = as_set(terms, evaluator.snapshot(value, node))
        except ConversionError:
            return LIST.with_entries(_distinct(evaluator, value.entries(terms), node), False)
    if is_dict(value):
        return LIST.with_entries(value.keys(terms), value.is_ordered)
    if isinstance(value, Aggregate) and value.kind != "record":
        return Aggregate(value.items, "list", value.presence, value.is_ordered)
    if has_type(value, (types.SetType, types.BagType, types.FifoType)):
        objects = [(evaluator.to_object(item, node), present) for item, present in entries_of(evaluator, value)]
        return LIST.with_entries(objects, not isinstance(value.type, LocalSetType) or _is_singleton(evaluator, value))

    refuse = node.refuse if is_string(value) else node.would_raise
    remedy = (
        f"write range(...) around the number, or {_LOOP_REMEDY}" if has_type(value, types.IntType) else _LOOP_REMEDY
    )
    raise refuse(f"a loop over {describe(value)}, which is no finite collection", remedy)


def _is_singleton(evaluator: Evaluator, mask: Value) -> bool:
    """Return whether the path condition or a guard implies that a set has one element, and thus an order."""
    terms = evaluator.terms
    context = evaluator.context
    not_single = terms.not_(terms.eq(terms.popcount(mask.leaf), terms.int(1)))
    return context.are_disjoint(context.path, not_single) or context.are_disjoint(context.result.enabled, not_single)


def _distinct(evaluator: Evaluator, entries: Entries, node: Node) -> Entries:
    """Return the entries with duplicates marked absent."""
    terms = evaluator.terms
    presence: dict[Any, Expr] = {}
    for item, present in entries:
        presence[item] = terms.or_(presence.get(item, terms.false), present)
    entries = list(presence.items())

    distinct = []
    constants = [_as_constant(evaluator, item) for item in presence]
    for k, ((item, present), own) in enumerate(zip(entries, constants, strict=True)):
        rivals = [entries[j] for j, other in enumerate(constants[:k]) if not (own and other and own.differs(other))]
        distinct.append((item, terms.and_(present, terms.not_(equals_any(evaluator, item, rivals, node)))))
    return distinct


class _Constant(NamedTuple):
    """A constant, split so that two of the same shape are equal exactly if their contents are."""

    shape: Any
    content: Any

    def differs(self, other: _Constant) -> bool:
        return bool(self.content != other.content and self.shape == other.shape)


def _as_constant(evaluator: Evaluator, item: Any) -> _Constant | None:
    if custom_method(evaluator, item, ["__eq__"]):
        return None
    if type(item) is Value and all(leaf.is_const for leaf in item.leaves):
        return _Constant(int if type(item.type) is types.IntType else item.type, item.leaves)
    if type(item) is not Aggregate or item.kind == "set" or item.presence is not None or not item.is_ordered:
        return None

    parts = [part for field in item.items if (part := _as_constant(evaluator, field))]
    if len(parts) != len(item.items):
        return None
    shape = item.cls, [part.shape for part in parts]
    return _Constant(shape, [part.content for part in parts])


def _static_elements(evaluator: Evaluator, container: Static, node: Node) -> Aggregate:
    terms = evaluator.terms
    domain = container.value
    members = enum_of(container)
    if members is not None:
        domain = types.EnumType(members)

    if not isinstance(domain, types.Type | range | str):
        raise node.refuse(f"a loop over {describe(container)}, which is no finite collection", _LOOP_REMEDY)
    if isinstance(domain, types.Type) and counters_in(domain):
        raise node.refuse(f"a loop over all of {domain}, which is unbounded", "loop over nodes")
    require_unrollable(domain.size if isinstance(domain, types.Type) else len(domain), node)

    if isinstance(domain, types.Type):
        values = (evaluator.to_object(singleton(terms, domain, plain), node) for plain in domain.values())
        return Aggregate(tuple(values), "list")
    return Aggregate(tuple(from_plain(terms, k) for k in domain), "list")


def require_unrollable(iterations: int, node: Node) -> None:
    if iterations > MAX_ITERATIONS:
        raise node.refuse(
            f"a loop of {iterations} turns; at most {MAX_ITERATIONS} are possible", "use a smaller domain"
        )


def reject_map(collection: Any, node: Node) -> None:
    """Reject iteration over a map: the author may mean its values, but Python takes its keys."""
    if has_type(collection, types.MapType):
        problem = f"{node.text} is a map: its keys or its values may be meant"
        raise node.refuse(problem, f"write {node.text}.values() or {node.text}.keys()")


def generator(evaluator: Evaluator, node: core.Generator, frame: Frame) -> Stream:
    """Create a generator. As in Python, only its first iterable is evaluated immediately."""
    first = evaluator.evaluate(node.clauses[0].over, frame)
    if not isinstance(first, (Static, Value)):
        first = evaluator.to_object(first, node.clauses[0].over)

    frame.is_captured = True
    temporaries = {name: value for name, value in frame.names.items() if name[0] == "%"}  # such as map's function
    check_size = size_check(evaluator, first, node)

    def produce(on_item: Visitor, wants_more: WantsMore, is_all: bool | None) -> bool:
        check_size()
        inner = Frame(frame.function, dict(temporaries), frame.start, frame, is_generator=True)
        unroller = _GeneratorUnroller(evaluator, node, inner, on_item, wants_more, is_all)
        in_order = unroller.unroll(0, evaluator.terms.true, first)
        if inner.is_captured:
            inner.names = dict.fromkeys(inner.names, _EXPIRED)
        return in_order

    return Stream(produce, is_ordered(evaluator, first, node))


@dataclass
class _GeneratorUnroller:
    """Unrolls the nested clauses of a generator, executing each element under its path condition."""

    evaluator: Evaluator
    node: core.Generator
    frame: Frame
    on_item: Visitor
    wants_more: WantsMore
    is_all: bool | None
    in_order: bool = True
    is_past_exit: bool = False
    """Whether the consumer is satisfied, but in another order might have got the current element."""

    def unroll(self, k: int, present: Expr, first: Any = None) -> bool:
        """Unroll clause ``k`` and the clauses inside it. Return whether all iterables so far were ordered."""
        evaluator = self.evaluator
        node = self.node
        frame = self.frame
        terms = evaluator.terms
        context = evaluator.context
        if k == len(node.clauses):
            context.reach(node.element)
            self.on_item(evaluator.eval_object(node.element, frame), present)
            return self.in_order

        clause = node.clauses[k]
        collection = evaluator.evaluate(clause.over, frame) if k else first
        if self.is_all is not None and k + 1 == len(node.clauses) and not clause.conditions:
            quantified = self._quantify_generic(clause, collection, self.is_all)
            if quantified is not None:
                self.on_item(truth(quantified), present)
                return self.in_order

        has_order = is_ordered(evaluator, collection, clause.over) and not isinstance(collection, Stream)
        before = () if has_order else self._effects()
        first_box = next(BOX_NUMBERS)

        def test(i: int, holds: Expr) -> None:
            if i == len(clause.conditions):
                self.unroll(k + 1, holds)
                return
            is_order_free = isinstance(self.on_item, Filler) and _tests_element(clause.conditions[i], node.element)
            with context.recorder.unrecorded() if is_order_free else nullcontext():
                condition = evaluator.condition(clause.conditions[i], frame)
            context.branch(condition, lambda: test(i + 1, terms.and_(holds, condition)), lambda: None)

        def iterate(item: Any, is_in: Expr) -> None:
            def body() -> None:
                evaluator.assign(clause.target, item, clause, frame)
                test(0, terms.and_(present, is_in))

            check_deadlines()  # a single rule can take very long to unroll
            is_wanted = self._is_wanted()
            were_past_exit = self.is_past_exit, evaluator.is_past_exit
            if is_wanted is terms.false and _may_have_come_first(evaluator, collection, clause.over):
                self.is_past_exit = evaluator.is_past_exit = True
                is_wanted = terms.true
            context.branch(terms.and_(is_wanted, is_in), body, lambda: None)
            self.is_past_exit, evaluator.is_past_exit = were_past_exit

        is_quantified = self.is_all is not None and not _assigns_user_name(node)
        with scanning(evaluator, collection, clause.over, is_quantified) as elements:
            is_in_order = visit(evaluator, elements, clause.over, iterate, self.wants_more and self._is_wanted)
        if not is_in_order:
            self.in_order = False
            if not has_order and not self._is_order_free(before, first_box):
                problem = "what is computed here may go wrong or changes the state, and a set made here has no order"
                raise clause.over.refuse(problem, SORT_REMEDY)
        return self.in_order

    def _is_wanted(self) -> Expr:
        return self.evaluator.terms.true if self.wants_more is None or self.is_past_exit else self.wants_more()

    def _is_order_free(self, before: tuple[Any, ...], first_box: int) -> bool:
        """Return whether the order of visiting a set, possibly with an early exit, had no effect."""
        changes = enumerate(self.evaluator.context.aliasing.history[before[0] :], before[0])
        changed = (change.target for index, change in changes if index not in self.evaluator.consumer_changes)
        changes_older_box = any(isinstance(target, Box) and target.number < first_box for target in changed)
        return not changes_older_box and self._effects()[1:] == before[1:]

    def _effects(self) -> tuple[Any, ...]:
        context = self.evaluator.context
        outside = self.frame
        while outside.is_generator and outside.enclosing is not None:
            outside = outside.enclosing
        changed = len(context.aliasing.history), context.result.writes, outside.user_names
        return changed if self.wants_more is None else (*changed, *context.effects, len(context.result.checks))

    def _quantify_generic(self, clause: core.Clause, collection: Any, is_all: bool) -> Expr | None:
        """Evaluate ``any`` or ``all`` over a queue or bag, or return None to fall back to unrolling.

        Links can be long, so the predicate is executed once for a generic element and instantiated for each slot.
        """
        from conclave.semantics.transitions.substitution import substitute_each

        evaluator = self.evaluator
        predicate = self.node.element
        if not has_type(collection, (types.BagType, types.FifoType)) or not _is_call_free(predicate):
            return None
        terms = evaluator.terms
        context = evaluator.context

        container = evaluator.rvalue(collection, clause.over)
        slots = context.cells.packed_entries.get(container.leaves)
        if slots is None:
            with terms.quantifying():
                slots = context.cells.packed_entries[container.leaves] = packed_elements(terms, container)
        if len(slots) < MIN_GENERIC_SCAN or slots[0][0].is_const:
            return None

        generic = terms.cell(GENERIC_ELEMENT, 0, max(packed.high for packed, _ in slots), Sort.INT)
        effects = context.effects
        checks = len(context.result.checks)
        logged = len(context.result.log)
        element = evaluator.to_object(unpack(terms, container.type.element_type, generic), clause)
        evaluator.assign(clause.target, element, clause, self.frame)
        holds = evaluator.truth(evaluator.evaluate(predicate, self.frame), predicate)
        del context.result.log[logged:]  # these entries refer to the generic element
        context.reach(predicate, slots[0][1])  # a branch on whether there is any element
        if (context.effects, len(context.result.checks)) != (effects, checks):  # unroll, to blame the right element
            del context.result.checks[checks:]
            return None

        context.narrowing.note_element_read(container)
        result = context.cells.scans.get((holds, container.leaves, is_all))
        if result is None:
            instances = substitute_each(terms, holds, GENERIC_ELEMENT, (packed for packed, _ in slots))
            combine = terms.implies if is_all else terms.and_
            parts = [combine(present, instance) for (_, present), instance in zip(slots, instances, strict=True)]
            result = terms.and_(*parts) if is_all else terms.or_(*parts)
            context.cells.scans[holds, container.leaves, is_all] = result
        return result


@lru_cache(maxsize=4096)
def _tests_element(condition: Node, element: Node) -> bool:
    """Return whether a condition is ``x in collection`` or its negation, where x is the yielded element or key.

    If the generator fills that collection, the outcome does not depend on the order of the elements.
    """
    test = condition.condition if isinstance(condition, core.Not) else condition
    if not isinstance(test, core.Compare) or test.relation != "in":
        return False
    key = element.items[0] if isinstance(element, core.CollectionLiteral) and element.items else element
    is_path = all(isinstance(part, _ACCESS_PATH) for part in core.walk(test.right))
    return is_path and _is_call_free(test.left) and test.left.text in (element.text, key.text)


@lru_cache(maxsize=4096)
def _is_call_free(node: Node) -> bool:
    """Return whether an expression has no calls and assigns no user variable."""
    calls = (core.Call, core.Builtin, core.Reduce, core.Generator)
    return not any(
        isinstance(part, calls) or (isinstance(part, core.Let) and part.name[0] != "%") for part in core.walk(node)
    )
