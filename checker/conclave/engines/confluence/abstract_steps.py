"""Steps and predicates as BDDs, in an abstraction that holds for FIFO links of any length.

A step may test whether a link is empty, read its head, and ask whether ``any`` message on it has some fixed property.
It may drop the head, clear the link, and append to it. Whatever else it reads of a queue is *opaque*: a free variable,
which stays the same only while no step writes that queue. Whatever else it writes is *scrambled*.

*Counters in messages.* The search follows each step with a normalization, which reads and rewrites every message on
every link. Its expressions cover only the slots that were compiled, so the proof never reads them. It translates the
step alone (``own_updates``), and treats normalization as a sequence of *shifts*, each of which lowers all counters of
one kind by 1. That holds for links of any length:

1. A model cannot observe a shift, except that it leaves more room below the spread. So a step that succeeds or is a
   model error stays so after a shift, and its result has the same normal form. Steps that commute without normalization
   therefore commute with it. A fixed property of a message keeps its value, and so does ``any`` over a link.
2. A shift is possible only if no counter of its kind is 0. The proof asks that of the scalars and of some heads, and
   not of the messages behind them. It thus considers every real shift, and some more.
3. More shifts only make the proof harder. The invariant must be closed under them, which ``shifts`` arranges for one
   arbitrary message of each link. The condition of a confluent step or a stubborn set must stay true under them, and
   they must enable no step of a stubborn set. No condition relies on a shift taking place.

A stale message may thus hold back normalization from any place in a link. Receiving it early can only lower the other
counters sooner, which by (1) disables nothing.
"""

from collections import defaultdict
from collections.abc import Callable, Container, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import reduce
from itertools import zip_longest
from operator import or_
from typing import Any, NamedTuple, cast

from oxidd.bcdd import BCDDFunction as Bdd

from conclave.engines.bdd.bit_vectors import BitVector
from conclave.engines.bdd.encoding import spine
from conclave.engines.bdd.queues import UNBOUNDED, match_slot
from conclave.engines.bdd.variables import Unsupported
from conclave.engines.confluence.variables import Variables
from conclave.language.data.types import ScalarLeaf
from conclave.language.tables import WORD_BITS
from conclave.semantics.transitions.expr import Expr, Op, Sort, Terms, cell_of, cells_in, postorder
from conclave.semantics.transitions.system import Instance, Normalizer

MAX_ROWS = 50_000
"""Rows of a live table that a proof may have computed. Many of them are for states that are not reachable."""

_NO_KIND = -1
"""Stands for the kind of counters in the shift that lowers none."""

LENGTH_UNSUPPORTED = "the model computes with the number of messages on a link without a capacity"
_CHANGED_LINK_UNSUPPORTED = "a step reads a link without a capacity after changing it, or selects it by a variable"
_CONTENT_UNSUPPORTED = (
    "the model compares the messages on a link without a capacity with its variables, or asks more than "
    "whether any of them has a fixed property"
)


class Slot(NamedTuple):
    """A message that is appended if ``is_used``. Its bits are zero otherwise."""

    is_used: Bdd
    bits: Sequence[Bdd]


class LinkEffect(NamedTuple):
    """What a step does to a link: it clears it or drops its head, and then appends. Used slots come first."""

    clears: Bdd
    pops: Bdd
    appends: Sequence[Slot]


@dataclass(eq=False)
class AbstractStep:
    """A rule instance as functions of the state before it.

    succeeds: it is enabled and has no model error, apart from a full link.
    fails: it has such a model error.
    scalars: the new bits of each scalar cell that it writes.
    frozen: the queues that it scrambles, and the cells on which their new contents depend.
    reads: the cells that it looks at. A link to which it only appends is not among them.
    after: the new value of each variable that it changes.
    heads: the links that are not empty if it succeeds, among those that it writes.
    """

    succeeds: Bdd
    fails: Bdd
    scalars: Mapping[int, Sequence[Bdd]]
    links: Mapping[int, LinkEffect]
    reads: frozenset[int]
    writes: frozenset[int]
    frozen: frozenset[int] = frozenset()
    after: Mapping[int, Bdd] = field(default_factory=dict)
    heads: frozenset[int] = frozenset()

    def interferes(self, other: AbstractStep) -> bool:
        """Return whether one of two steps writes a cell that the other one reads or writes."""
        touched = self.reads | self.writes | self.frozen
        return bool(other.writes & touched or self.writes & (other.reads | other.frozen))


class _Quantifier(NamedTuple):
    """Whether any message of a link satisfies ``test``, a function of the head; and whether a later one does."""

    link: int
    test: Bdd
    anywhere: Bdd
    behind_head: Bdd


def appended(slots: Sequence[Slot], message: Slot) -> list[Slot]:
    """Return the slots with ``message`` in the first free one, if it is used itself."""
    false = message.is_used & ~message.is_used
    result = []
    is_next = message.is_used
    for is_used, bits in [*slots, Slot(false, [false] * len(message.bits))]:
        lands = is_next & ~is_used
        result.append(Slot(is_used | lands, [lands.ite(new, old) for new, old in zip(message.bits, bits, strict=True)]))
        is_next &= is_used
    if not result[-1].is_used.satisfiable():  # the message never needs the extra slot
        result.pop()
    return result


def side_by_side(first: Sequence[Slot], second: Sequence[Slot], false: Bdd) -> Iterator[tuple[Slot, Slot]]:
    """Pair the slots of two lists, the shorter one padded with free slots."""
    width = len([*first, *second][0].bits) if first or second else 0
    return zip_longest(first, second, fillvalue=Slot(false, [false] * width))


def _why_unsupported(read: Expr) -> str:
    """Return why the abstraction cannot express the length or an item of a link without a capacity."""
    if read.op is Op.LENGTH:
        return LENGTH_UNSUPPORTED
    if read.args[0].op is not Op.FIFO_CELL:
        return _CHANGED_LINK_UNSUPPORTED
    return _CONTENT_UNSUPPORTED


class Abstraction:
    """Translates expressions and steps. Call ``after`` only after everything has been translated.

    open_links: the links without a capacity. Their expressions have too few slots to be opaque.
    """

    def __init__(self, variables: Variables, open_links: Container[int]) -> None:
        self.variables = variables
        self._open_links = open_links
        self._values: dict[Expr, Any] = {}
        self._quantifiers: dict[tuple[int, Bdd], _Quantifier] = {}
        self._opaque: list[tuple[frozenset[int], Sequence[Bdd]]] = []
        """The cells that each opaque value depends on, and its bits."""

    def begin(self, known: Callable[[Iterable[int]], Bdd]) -> None:
        """Start translating. Lookups in live tables seem to fail, except for the ``known`` values of cells."""
        self._known = known
        self._values = {}
        self._opaque = []

    # Expressions

    def truth(self, expr: Expr) -> Bdd:
        value: Bdd = self._value(expr, self._values)
        return value

    def is_in_range(self, cell: int) -> Bdd:
        """Return that the bits of a scalar stand for one of its values."""
        leaf = self.variables.system.cells[cell].leaf
        number = self.variables.number(cell)
        assert isinstance(leaf, ScalarLeaf)

        # Compare with the largest offset, from the least significant bit up, so that higher bits overrule lower ones.
        largest = leaf.high - leaf.low
        at_most = self.variables.true
        for k, bit in enumerate(number.bits):
            if (largest >> k) & 1:
                at_most = ~bit | at_most
            else:
                at_most = ~bit & at_most
        return at_most

    def _bits(self, expr: Expr, low: int, width: int, values: dict[Expr, Any]) -> Sequence[Bdd]:
        value = self._value(expr, values)
        if isinstance(value, Bdd):
            return [value][:width]  # a Boolean that can have only one value takes no bit
        return self.variables.arithmetic.rebased(value, low, width)

    def _value(self, expr: Expr, values: dict[Expr, Any]) -> Any:
        if expr not in values:
            self.variables.check_effort()
            values[expr] = self._translate(expr, values)
        return values[expr]

    def _translate(self, expr: Expr, values: dict[Expr, Any]) -> Bdd | BitVector:
        variables = self.variables
        args = expr.args
        if expr.op is Op.CELL:
            if expr.kind is Sort.BOOL:
                return variables.of(expr.data)[0]
            return variables.number(expr.data)

        if expr.op in (Op.EQ, Op.LT, Op.LE) and {arg.op for arg in args} == {Op.LENGTH, Op.CONST}:
            return self._length_compared(expr)
        if expr.op in (Op.EQ, Op.LT, Op.LE) and any(arg.op is Op.ITE and arg.high == UNBOUNDED for arg in args):
            return self._new_opaque(expr, 1)[0]
        # The head of a link is the only item that has variables of its own.
        if expr.op is Op.ITEM and args[1].high == 0 and (link := cell_of(args[0])) in variables.links:
            return variables.number(link)
        if expr.op in (Op.ITEM, Op.LENGTH):
            if expr.high == UNBOUNDED or any(cell in self._open_links for cell in cells_in(args[:1])):
                raise Unsupported(_why_unsupported(expr))
            return BitVector(tuple(self._new_opaque(expr, expr.high.bit_length())), 0)

        if expr.op is Op.ENTRY:
            return self._entry(expr, self._value(args[0], values))

        quantified = self._quantified(expr) if expr.op in (Op.AND, Op.OR) else {}
        operands = [quantified[arg] if arg in quantified else self._value(arg, values) for arg in args]
        return variables.arithmetic.apply(expr, operands)

    def _entry(self, expr: Expr, key: BitVector) -> BitVector:
        """Translate a lookup in a live table, by a case distinction over the known values of its key."""
        false = self.variables.false
        column = expr.data
        keys_by_word = defaultdict[int, Bdd](lambda: false)
        for count, (number, states) in enumerate(self.variables.arithmetic.cases(key, self._known(cells_in([expr])))):
            if max(count, len(column.table.rows)) > MAX_ROWS:
                raise Unsupported("the actors have too many combinations of states and messages")
            keys_by_word[column.word(number)] |= states

        bits = (reduce(or_, (s for word, s in keys_by_word.items() if word >> k & 1), false) for k in range(WORD_BITS))
        return BitVector(tuple(bits), 0)

    def _length_compared(self, expr: Expr) -> Bdd:
        left, right = expr.args
        length, constant = (right, left) if left.is_const else (left, right)
        link = self.variables.links.get(cell_of(length.args[0]))  # type: ignore[arg-type]
        if link is None or constant.data != 0:
            return self._new_opaque(expr, 1)[0]
        assert expr.op is not (Op.LE if left.is_const else Op.LT), "such a comparison with 0 is constant"
        return link.has_head if expr.op is Op.LT else ~link.has_head

    @property
    def opaque_cells(self) -> set[int]:
        """The cells on which some opaque value depends."""
        return {cell for cells, _ in self._opaque for cell in cells}

    @property
    def opaque_bits(self) -> Bdd:
        """The cube of the variables of all opaque values."""
        return self.variables.conjunction(bit for _, bits in self._opaque for bit in bits)

    def _new_opaque(self, expr: Expr, width: int) -> Sequence[Bdd]:
        self._opaque.append((cells_in([expr]), self.variables.fresh(width)))
        return self._opaque[-1][1]

    def _quantified(self, junction: Expr) -> dict[Expr, Bdd]:
        """Return values for those operands that together are ``any`` or ``all`` over the slots of a link."""
        variables = self.variables
        is_any = junction.op is Op.OR
        groups: dict[tuple[Expr, Bdd], dict[int, Expr]] = {}
        for operand in junction.args:
            slot = match_slot(operand, is_any) or (operand, operand)
            used, item = slot
            if item.op is not Op.ITEM:
                continue
            link = cell_of(item.args[0])
            if link not in variables.links:
                continue
            # The property has to be fixed: apart from the slot, it may read no cell.
            if all(cell_of(part) is None for part in postorder([operand], slot)):
                known = {used: variables.true if is_any else variables.false, item: variables.number(link)}
                test = self._value(operand, known)
                groups.setdefault((item.args[0], test if is_any else ~test), {})[item.args[1].data] = operand

        values = dict[Expr, Bdd]()
        for (queue, test), operands in groups.items():
            if len(operands) == Terms.shape(queue)[1]:  # with fewer slots, the result would depend on the order
                key = (queue.data[0], test)
                if key not in self._quantifiers:
                    self._quantifiers[key] = _Quantifier(*key, *variables.fresh(2, key[0]))
                anywhere = self._quantifiers[key].anywhere
                values |= dict.fromkeys(operands.values(), anywhere if is_any else ~anywhere)
        return values

    # Steps

    def step(self, instance: Instance) -> AbstractStep:
        """Translate a step, without the normalization of counters that follows it."""
        variables = self.variables
        updates = instance.own_updates
        checks = [check for check in instance.checks if not self._is_about_link(check.capacity_of)]
        fails = variables.false
        for check in checks:
            fails |= self.truth(check.path) & self.truth(check.guard) & ~self.truth(check.holds)

        links = {}
        frozen = set[int]()
        for cell, update in updates.items():
            if update.kind is Sort.FIFO:
                scrambles: list[Expr] = []
                if cell in variables.links:
                    links[cell] = self._effect(cell, update, scrambles)
                if scrambles or cell not in variables.links:
                    frozen |= {cell, *cells_in([update])}

        # Only scalar operands count as read, so that a link to which the step only appends does not.
        queues = (part for update in updates.values() if update.kind is Sort.FIFO for part in spine(update))
        parts = [*updates.values(), *(arg for queue in queues for arg in queue.args)]
        parts += [instance.guard, *(part for check in checks for part in (check.path, check.guard, check.holds))]
        read = [part for part in parts if part.kind is not Sort.FIFO]

        scalars = self._scalars(updates, self._values)
        succeeds = self.truth(instance.guard) & ~fails
        return AbstractStep(
            succeeds=succeeds,
            fails=fails,
            scalars=scalars,
            links=links,
            reads=cells_in(read),
            writes=frozenset(updates),
            frozen=frozenset(frozen),
        )

    def _is_about_link(self, queue: Expr | None) -> bool:
        return queue is not None and any(cell_of(part) in self.variables.links for part in spine(queue))

    def _scalars(self, updates: Mapping[int, Expr], values: dict[Expr, Any]) -> dict[int, Sequence[Bdd]]:
        if not updates.keys() <= set(self.variables.system.variable_cells):
            raise Unsupported("a step changes a counter whose distance from the lowest is the same in every state")
        numbers = {
            cell: self.variables.number(cell) for cell, update in updates.items() if update.kind is not Sort.FIFO
        }
        return {cell: self._bits(updates[cell], old.low, len(old.bits), values) for cell, old in numbers.items()}

    def _effect(self, link: int, queue: Expr, scrambles: list[Expr]) -> LinkEffect:
        """Translate the new contents of a link. Of a scrambled one, only the appended messages are right."""
        variables = self.variables
        effects = dict[Expr, LinkEffect]()
        true = variables.true
        false = variables.false
        for part in sorted(spine(queue), key=lambda part: part.number):  # arguments come first
            if part.op is Op.ITE:
                condition = self.truth(part.args[0])
                then, otherwise = (effects[arg] for arg in part.args[1:])
                slots = [
                    Slot(condition.ite(x.is_used, y.is_used), list(map(condition.ite, x.bits, y.bits)))
                    for x, y in side_by_side(then.appends, otherwise.appends, false)
                ]
                clears = condition.ite(then.clears, otherwise.clears)
                pops = condition.ite(then.pops, otherwise.pops)
                effects[part] = LinkEffect(clears, pops, [slot for slot in slots if slot.is_used.satisfiable()])
            elif part.op in (Op.PUSH, Op.PREPEND):
                message = Slot(true, self._bits(part.args[1], 0, len(variables.bits[link]), self._values))
                before = effects[part.args[0]]
                effects[part] = before._replace(appends=appended(before.appends, message))
            elif part.op is Op.POP:
                effects[part] = effects[part.args[0]]._replace(pops=variables.links[link].has_head)
            elif part.op is Op.FIFO_EMPTY:
                effects[part] = LinkEffect(clears=true, pops=false, appends=[])
            elif cell_of(part) == link:
                effects[part] = LinkEffect(clears=false, pops=false, appends=[])
            else:
                raise Unsupported("a step moves messages from one link to another")

            if part.op is Op.PREPEND or (part.op is Op.POP and part.args[0].op is not Op.FIFO_CELL):
                scrambles.append(part)
        return effects[queue]

    def shifts(self, normalizer: Normalizer) -> Iterator[AbstractStep]:
        """Yield steps of which every normalization of counters consists: lower no kind, or one kind by 1.

        Such a step seems to append the new head to each link, which puts it in the link's alphabet.
        """
        variables = self.variables
        if any(update.kind is Sort.FIFO for update in normalizer.updates.values()):
            raise Unsupported("a queue other than a link holds counters")
        updates = {cell: update for cell, update in normalizer.updates.items() if cell in variables.bits}

        def is_positive(minima: Sequence[Expr], kind: int, values: dict[Expr, Any]) -> Bdd:
            if kind == _NO_KIND:
                return variables.true
            bits = self._bits(minima[kind], 0, minima[kind].high.bit_length(), values)
            return ~variables.conjunction(~bit for bit in bits)

        for kind in (_NO_KIND, *range(len(normalizer.shifts))):
            amounts = {shift: BitVector((), int(k == kind)) for k, shift in enumerate(normalizer.shifts)}
            links = {}
            for network in normalizer.links:
                for link in (queue.data[0] for queue in network.queues):
                    values = {**amounts, network.message: variables.number(link)}
                    is_used = variables.links[link].has_head & is_positive(network.minima, kind, values)
                    bits = self._bits(network.shifted, 0, len(variables.bits[link]), values)
                    links[link] = LinkEffect(variables.false, variables.false, [Slot(is_used, bits)])

            scalars = self._scalars(updates, {**amounts})
            succeeds = is_positive(normalizer.minima, kind, {})
            reads = cells_in([*normalizer.minima, *updates.values()]) & variables.bits.keys()
            yield AbstractStep(
                succeeds=succeeds,
                fails=variables.false,
                scalars=scalars,
                links=links,
                reads=frozenset(reads),
                writes=frozenset(),
            )

    def after(self, step: AbstractStep) -> dict[int, Bdd]:
        """Return what each variable is after a step. It is right for the links that the step does not scramble."""
        variables = self.variables
        pairs = list[tuple[Bdd, Bdd]]()
        for cell, bits in step.scalars.items():
            pairs += zip(variables.of(cell), bits, strict=True)

        for cell, effect in step.links.items():
            link = variables.links[cell]
            keeps_some = ~effect.clears & effect.pops.ite(link.has_second, link.has_head)
            sent = effect.appends[0] if effect.appends else Slot(variables.false, link.head)
            pairs.append((link.has_head, keeps_some | sent.is_used))
            for head, second, new in zip(link.head, link.second, sent.bits, strict=True):
                pairs.append((head, keeps_some.ite(effect.pops.ite(second, head), new)))

        for link_cell, test, anywhere, behind_head in self._quantifiers.values():
            effect_on = step.links.get(link_cell)
            if effect_on is not None:
                value = ~effect_on.clears & effect_on.pops.ite(behind_head, anywhere)
                for is_used, bits in effect_on.appends:
                    value |= is_used & variables.assignment({link_cell: bits})(test)
                pairs.append((anywhere, value))

        # Nothing is known of an opaque value once one of its cells has been written.
        for cells, old in self._opaque:
            if cells & step.writes:
                pairs += zip(old, variables.fresh(len(old)), strict=True)
        return {cast(int, variable.node_var()): value for variable, value in pairs}

    def link_axioms(self, cell: int, alphabet: Bdd) -> Bdd:
        """Return what holds of the variables of a link whose messages, written as its head, satisfy ``alphabet``."""
        link = self.variables.links[cell]
        axioms = link.has_head.imp(alphabet)
        for link_cell, test, anywhere, behind_head in self._quantifiers.values():
            if link_cell == cell:
                axioms &= anywhere.equiv(link.has_head & (test | behind_head))
        return axioms
