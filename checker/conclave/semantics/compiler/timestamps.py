"""Moves the timestamps of a control copy with their messages. ``language/timestamps.py`` defines the terms.

An unused place holds 0, which has no clock. A step that takes a message is compiled once for each kind, so that its
expressions read only the columns of that kind.
"""

from collections.abc import Sequence

from conclave.language.model import RuleAction
from conclave.language.network import Links
from conclave.language.timestamps import Column, Timestamps
from conclave.semantics.compiler.context import Cells, Context
from conclave.semantics.compiler.packing import unpack
from conclave.semantics.compiler.symbolic_values import Place, Value
from conclave.semantics.compiler.typed_values import typed_leaves, without_none
from conclave.semantics.transitions.expr import Expr, Op, Terms, cells_in, subterms
from conclave.semantics.transitions.substitution import substitute


def strip(terms: Terms, timestamps: Timestamps, message: Value) -> Value:
    """Return a message without its timestamps."""
    leaves = [*message.leaves]
    for column in timestamps.columns:
        is_present = terms.truth(message.leaves[column.leaf]) if column.zero else terms.false
        leaves[column.leaf] = terms.number(is_present)
    return Value(timestamps.bare, tuple(leaves))


def append_timestamps(context: Context, links: Links, link: Place, message: Value, arrives: Expr) -> None:
    """Store the timestamps of a message that is about to join a link, whose ends may depend on the state."""
    terms = context.terms
    for row, (queue,) in enumerate(link.rows):
        is_chosen = terms.true if link.selector is None else terms.eq(link.selector, terms.int(row))
        if queue not in context.cells.frozen:
            LinkTimestamps(context, links, queue).append(message, terms.and_(arrives, is_chosen))


def guards_read_message(cells: Cells, links: Links, queue: int, guards: Sequence[tuple[int, Expr]]) -> bool:
    """Return whether it may depend on the head of a link if a step can take it. Each guard comes with its kind."""
    assert links.timestamps is not None
    terms = cells.terms
    head = unpack(terms, links.carries, terms.item(cells.read(queue, set()), terms.int(0)))
    conditions = set()
    for kind in range(len(links.timestamps.kinds)):
        is_taken = terms.or_(*(guard for own_kind, guard in guards if own_kind == kind))
        known = dict.fromkeys(_tag_tests(terms, links.timestamps, head, kind), terms.true)
        conditions.add(substitute(terms, is_taken, {}, known))

    read = {cells.cells[cell].variable for cell in cells_in(conditions)}
    reads_timestamp = not read.isdisjoint(links.timestamps.variables)
    return len(conditions) > 1 or reads_timestamp or any(term.op is Op.ITEM for term in subterms(conditions))


def _has_kind(terms: Terms, timestamps: Timestamps, message: Value, kind: int) -> Expr:
    return terms.and_(*_tag_tests(terms, timestamps, message, kind))


def _tag_tests(terms: Terms, timestamps: Timestamps, message: Value, kind: int) -> list[Expr]:
    tags = timestamps.kinds[kind].tags
    return [terms.eq(terms.number(message.leaves[leaf]), terms.int(value)) for leaf, value in tags]


class LinkTimestamps:
    """The timestamps of the link in the cell ``queue``. A step changes them before it changes the queue."""

    def __init__(self, context: Context, links: Links, queue: int) -> None:
        assert links.timestamps is not None
        self._context = context
        self._terms = context.terms
        self._timestamps = links.timestamps
        self._queue = context.current(queue)
        places = context.cells.places
        link = queue - places[context.cells.cells[queue].variable].rows[0][0]
        self._cells = {
            column: [places[name].rows[0][link] for name in column.variables] for column in links.timestamps.columns
        }

    def append(self, message: Value, condition: Expr) -> None:
        """Store the timestamps of a message at the first free place, if a condition holds."""
        terms = self._terms
        for column, cells in self._cells.items():
            leaf = message.leaves[column.leaf]
            is_present = terms.truth(leaf) if column.zero else terms.true
            is_stored = terms.and_(condition, is_present, _has_kind(terms, self._timestamps, message, column.kind))
            if column.zero:  # zones follow each case, and no instant stands for None
                leaf = without_none(terms, leaf) or terms.int(column.zero)
            instant = terms.sub(leaf, terms.int(column.zero))
            for place, cell in enumerate(cells):
                is_next = terms.eq(terms.length(self._queue), terms.int(place))
                self._context.put(cell, instant, terms.and_(is_stored, is_next))

    def take(self, bare: Value, place: int, kind: int, action: RuleAction) -> Value:
        """Receive, lose or duplicate a message, if it is the oldest of the equal ones. Return what a handler gets."""
        for ahead in range(place):
            self._context.guard(self._terms.not_(self._are_equal(ahead, place)))
        message = self._read(bare, place, kind) if action is RuleAction.METHOD else bare
        self.edit(self._terms.int(place), action is RuleAction.DUPLICATE)
        return message

    def _read(self, bare: Value, place: int, kind: int) -> Value:
        """Return the whole message at a place, and disable the step unless it has this kind."""
        terms = self._terms
        timestamps = self._timestamps
        self._context.guard(_has_kind(terms, self._timestamps, bare, kind))
        leaves = [*bare.leaves]
        for tag, value in timestamps.kinds[kind].tags:
            leaves[tag] = terms.int(value)
        for column in timestamps.columns:
            if column.kind == kind:
                is_present = terms.truth(bare.leaves[column.leaf]) if column.zero else terms.true
                leaf = terms.add(self._instants(column)[place], terms.int(column.zero))
                leaves[column.leaf] = terms.ite(is_present, leaf, terms.int(0))
        return Value(timestamps.message, tuple(typed_leaves(terms, timestamps.message, leaves)))

    def edit(self, place: Expr, is_doubled: bool) -> None:
        """Double the timestamps at a place, or else remove them."""
        terms = self._terms
        for column, cells in self._cells.items():
            old = self._instants(column)
            shifted = [old[0], *old[:-1]] if is_doubled else [*old[1:], terms.int(0)]
            for k, cell in enumerate(cells):
                self._context.put(cell, shifted[k], terms.le(place, terms.int(k - is_doubled)))

    def _are_equal(self, one: int, other: int) -> Expr:
        """Return the condition that the messages at two places are equal."""
        terms = self._terms
        bare = [terms.item(self._queue, terms.int(place)) for place in (one, other)]
        columns = map(self._instants, self._cells)
        return terms.and_(terms.eq(*bare), *(terms.eq(instants[one], instants[other]) for instants in columns))

    def take_back(self, behind: int) -> Expr:
        """Remove the timestamps of the message that so many follow, and return its place.

        The step is disabled unless the message is the last of the equal ones.
        """
        terms = self._terms
        capacity = terms.max_length(self._queue)
        place = terms.narrow(terms.sub(terms.length(self._queue), terms.int(behind + 1)), 0, capacity - 1)
        for k in range(capacity - behind):
            has_twin = terms.or_(*(self._are_equal(k, later) for later in range(k + 1, k + behind + 1)))
            self._context.guard(terms.not_(terms.and_(terms.eq(place, terms.int(k)), has_twin)))
        self.edit(place, is_doubled=False)
        return place

    def _instants(self, column: Column) -> Sequence[Expr]:
        return [*map(self._context.current, self._cells[column])]
