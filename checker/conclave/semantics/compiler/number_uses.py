"""Follows numbers through compiled expressions, and unites the slots that are copied or compared with each other.

An expression has a set of *forms*, one for each way in which it may be computed. A queue has those of its elements.
Whatever the forms cannot express makes the numbers in it *opaque*, so that an unknown operator errs on the safe side.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import accumulate, product
from operator import attrgetter

from conclave.semantics.interpreter.gaps import NO_ANCHOR
from conclave.semantics.interpreter.number_slots import Encoding, Slot
from conclave.semantics.transitions.expr import Expr, Op, Sort, Terms, cell_of, is_minimum, subterms
from conclave.semantics.transitions.system import TransitionSystem

_MAX_TURNS = 256
_SUMS = (Op.ADD, Op.SUB)
_CONNECTIVES = (Op.AND, Op.OR, Op.NOT)


class LongRange(Exception):
    """A loop has a turn for each value of a wide ``int``. Unrolling it would take longer than most searches."""


class RecordingTerms(Terms):
    """Has no tests for the overflow of an ``int``, and records what would be in no expression.

    capped: the numbers whose highest value has decided a test, as in ``x < 10**9``.
    floored: those whose lowest value has.
    constants: those that an ``int`` is computed from, or that have decided such a test.
    bounds: by its line, the conditions of each ``within``.
    """

    def __init__(self) -> None:
        super().__init__()
        self.capped: set[Expr] = set()
        self.floored: set[Expr] = set()
        self.constants: set[int] = set()
        self.bounds = defaultdict[int, set[Expr]](set)

    def fits(self, least: int, a: Expr, most: int, is_open: bool) -> Expr:
        if is_open:
            self.constants.update(part.data for part in subterms([a]) if part.is_const)
        return self.true if is_open and not a.is_const else super().fits(least, a, most, is_open)

    def note_bound(self, line: int, condition: Expr) -> None:
        self.bounds[line].add(condition)

    def note_range(self, turns: int) -> None:
        if turns > _MAX_TURNS:
            raise LongRange

    def _note_ends(self, a: Expr, b: Expr) -> None:
        for lower, upper in ((a, b), (b, a)):
            if lower.kind is Sort.INT and lower.high <= upper.low:
                self.capped.add(lower)
                self.floored.add(upper)
                if upper.is_const and not lower.is_const:
                    self.constants.add(upper.data)

    def eq(self, a: Expr, b: Expr) -> Expr:
        self._note_ends(a, b)
        return super().eq(a, b)

    def lt(self, a: Expr, b: Expr) -> Expr:
        self._note_ends(a, b)
        return super().lt(a, b)

    def le(self, a: Expr, b: Expr) -> Expr:
        self._note_ends(a, b)
        return super().le(a, b)

    def mod(self, a: Expr, b: Expr) -> Expr:
        self.capped.add(a)
        return super().mod(a, b)


class UndecidedTerms(RecordingTerms):
    """Lets no range decide a comparison, so that a narrow ``int`` hides no code, as behind ``sent - acked > 25``."""

    def eq(self, a: Expr, b: Expr) -> Expr:
        return self._undecided(Op.EQ, a, b, super().eq(a, b))

    def lt(self, a: Expr, b: Expr) -> Expr:
        return self._undecided(Op.LT, a, b, super().lt(a, b))

    def le(self, a: Expr, b: Expr) -> Expr:
        return self._undecided(Op.LE, a, b, super().le(a, b))

    def _undecided(self, op: Op, a: Expr, b: Expr, test: Expr) -> Expr:
        is_by_range = test.is_const and a is not b and any(x.kind is Sort.INT and not x.is_const for x in (a, b))
        return self._make(op, Sort.BOOL, (a, b), None, 0, 1) if is_by_range else test


@dataclass(frozen=True)
class _Form:
    """A value from ``low`` to ``high``, to which a subclass adds something."""

    low: int
    high: int


_TRUTH = frozenset([_Form(0, 1)])


@dataclass(frozen=True)
class _Number(_Form):
    slot: Slot


@dataclass(frozen=True)
class _Distance(_Form):
    """The difference of two numbers of a class."""

    slot: Slot


@dataclass(frozen=True)
class _Packed(_Form):
    """Some fields of an element, each with its shift and width. A bag adds 1 to it."""

    fields: tuple[tuple[int, int, frozenset[_Form]], ...]


@dataclass(eq=False)
class Uses:
    """What a model does with the numbers of a class; see ``NumberClass``. ``constants`` are those that they meet."""

    slots: set[Slot]
    anchor: int = NO_ANCHOR
    increase: int = 0
    reach: int = 0
    is_opaque: bool = False
    constants: set[int] = field(default_factory=set)


class NumberUses:
    """``of`` has the class of each slot. The system must come from ``RecordingTerms``.

    computed: the slots that are opaque however wide their type is, without those that are only united with them.
    """

    def __init__(self, system: TransitionSystem, slots: Mapping[Slot, Encoding]) -> None:
        self.of = {slot: Uses({slot}) for slot in slots}
        self._hidden: set[Slot] = set()
        self._forms: dict[Expr, frozenset[_Form]] = {}
        self._forms_of_operation: dict[object, frozenset[_Form]] = {}
        self._cells: dict[int | None, _Form] = {}
        self._declare(system, slots)

        updates = [update for step in system.instances for update in step.own_updates.items()]
        conditions_of_steps = [condition for step in system.instances for condition in (step.guard, step.error)]
        self._visit([*conditions_of_steps, *(value for _, value in updates)])
        for cell, form in dict.fromkeys((cell, form) for cell, value in updates for form in self._forms[value]):
            self._store(self._cells.get(cell), [form])
        for predicate in (*system.predicates, *system.later_predicates):
            self._visit([predicate.value, predicate.error])
        self._visit(step.condition for step in system.cut_off)
        if system.deadlines:
            for _, *conditions, shortest, longest in system.deadlines.timers.values():
                self._visit([*conditions, shortest, longest])
                self._hide(self._forms[shortest] | self._forms[longest])

        terms = system.terms
        assert isinstance(terms, RecordingTerms)
        self._visit([*terms.capped, *terms.floored])
        self.computed = frozenset(self._hidden)
        self._hide(form for number in terms.capped for form in self._forms[number])
        self._hide(form for number in terms.floored for form in self._forms[number] if isinstance(form, _Distance))

    @property
    def classes(self) -> list[Uses]:
        return list(dict.fromkeys(self.of.values()))

    def read_by(self, conditions: Iterable[Expr]) -> set[Uses]:
        """Return the classes whose numbers are compared."""
        tests = [part for part in subterms(conditions) if part.op in (Op.EQ, Op.LT, Op.LE)]
        self._visit(tests)
        return {self.of[slot] for test in tests for side in test.args for slot in _slots_in(self._forms[side])}

    def _declare(self, system: TransitionSystem, slots: Mapping[Slot, Encoding]) -> None:
        namesakes: dict[tuple[int, str], Slot] = {}
        for slot, encoding in slots.items():
            cell = system.cells[system.places[slot.variable][1][slot.leaf]]
            # A renaming of the nodes may swap the fields of a map in a message.
            self._unite(slot, namesakes.setdefault((cell.number, slot.name), slot))
            if encoding.type.least:
                self._meet(slot, max(encoding.type.least, 0))
            number = _Number(encoding.offset, encoding.offset, slot)
            if slot.field is None:
                self._cells[cell.number] = number
                continue

            bias = int(cell.kind is not Sort.FIFO)
            width = cell.leaf.bits if cell.kind is Sort.FIFO else (cell.leaf.high - 1).bit_length()  # type: ignore[union-attr]
            earlier = self._cells.get(cell.number)
            fields = earlier.fields if isinstance(earlier, _Packed) else ()
            packed = _Packed(bias, bias, (*fields, (encoding.shift, encoding.bits, frozenset([number]))))
            self._cells[cell.number] = _plus(number, bias, bias) if encoding.bits == width else packed

    # The classes.

    def _unite(self, first: Slot, second: Slot, reach: int = 0) -> None:
        kept = self.of[first]
        other = self.of[second]
        kept.reach = max(kept.reach, other.reach, reach)
        if other is not kept:
            kept.slots |= other.slots
            kept.constants |= other.constants
            kept.anchor = max(kept.anchor, other.anchor)
            kept.increase = max(kept.increase, other.increase)
            kept.is_opaque |= other.is_opaque
            self.of |= dict.fromkeys(other.slots, kept)

    def _meet(self, slot: Slot, constant: int) -> None:
        self.of[slot].anchor = max(self.of[slot].anchor, constant)
        self.of[slot].constants.add(constant)

    def _hide(self, forms: Iterable[_Form]) -> None:
        for slot in _slots_in(forms):
            self.of[slot].is_opaque = True
            self._hidden.add(slot)

    # The expressions.

    def _visit(self, roots: Iterable[Expr]) -> None:
        # Expressions are numbered as they are created, so this order has arguments first.
        for expr in sorted(subterms(roots), key=attrgetter("number")):
            if expr.op in _CONNECTIVES:  # no number flows through them
                self._forms[expr] = _TRUTH
            if expr in self._forms:
                continue
            operands = tuple(map(self._forms.__getitem__, expr.args))
            # Most expressions repeat an operation on the same forms, which tells nothing new about the classes.
            reads_arguments = expr.op in _SUMS or is_minimum(expr)
            operation = expr if reads_arguments else (expr.op, expr.data, expr.low, expr.high, operands)
            forms = self._forms_of_operation.get(operation)
            if forms is None:
                forms = self._forms_of_operation[operation] = frozenset(self._forms_of(expr, operands))
            self._forms[expr] = forms

    def _forms_of(self, expr: Expr, operands: Sequence[frozenset[_Form]]) -> Iterable[_Form]:
        plain = [_Form(expr.low, expr.high)]
        match expr.op:
            case Op.CELL | Op.FIFO_CELL if cell_of(expr) in self._cells:
                return [self._cells[cell_of(expr)]]
            case Op.FIFO_CELL:
                return [_Form(0, (1 << Terms.shape(expr)[0]) - 1)]
            case Op.EQ | Op.LT | Op.LE:
                self._compare(*operands)
            case Op.ITE if _is_capped_number(expr, operands):
                return [_Form(expr.low, min(arg.high for arg in expr.args[1:]))]  # it is at most the anchor
            case Op.ITE | Op.PICK:
                self._hide(operands[0])
                return frozenset().union(*operands[1:])
            case Op.NARROW | Op.FIFO_EMPTY | Op.PUSH | Op.PREPEND | Op.POP:
                return frozenset().union(*operands)
            case Op.ITEM:
                self._hide(operands[1])
                return operands[0]
            case Op.EXTRACT:
                return self._field(operands[0], 0, *expr.data)
            case Op.CONCAT:
                return [_Packed(0, 0, tuple(zip(accumulate([0, *expr.data]), expr.data, operands, strict=False)))]
            case Op.ADD | Op.SUB if expr.args[1].is_const or any(_slots_in(operands[0] | operands[1])):
                return [self._sum(a, b, expr) for a, b in product(*operands)]
            case op if op is not Op.LENGTH:
                self._hide(frozenset().union(*operands))
        return plain

    def _sum(self, a: _Form, b: _Form, expr: Expr) -> _Form:
        is_difference = expr.op is Op.SUB
        if type(b) is _Form:
            return _plus(a, -b.high, -b.low) if is_difference else _plus(a, b.low, b.high)
        if type(a) is _Form and not is_difference:
            return _plus(b, a.low, a.high)
        if is_difference and (type(a), type(b)) in ((_Form, _Distance), (_Form, _Number), (_Number, _Number)):
            assert isinstance(b, _Number | _Distance)
            if isinstance(a, _Number):
                self._unite(a.slot, b.slot)
            elif isinstance(b, _Number):  # the distance from a constant is one from the anchor
                self._meet(b.slot, 0)
            return _Distance(a.low - b.high, a.high - b.low, b.slot)
        self._hide([a, b])
        return _Form(expr.low, expr.high)

    def _field(self, forms: Iterable[_Form], bias: int, shift: int, bits: int) -> Iterator[_Form]:
        """Yield the forms of some bits of a value, after ``bias`` is subtracted from it."""
        mask = (1 << bits) - 1
        for form in forms:
            if type(form) is _Form and form.low == form.high:
                constant = form.low - bias >> shift & mask
                if form.low >= bias:  # else it is an empty place of a bag
                    yield _Form(constant, constant)
            elif isinstance(form, _Packed) and form.low == form.high == bias:
                overlapping = [part for part in form.fields if part[0] < shift + bits and shift < part[0] + part[1]]
                if [part[:2] for part in overlapping] == [(shift, bits)]:
                    yield from overlapping[0][2]
                else:
                    self._hide(inner for _, _, part in overlapping for inner in part)
                    yield _Form(0, mask)
            else:
                self._hide([form])
                yield _Form(0, mask)

    def _compare(self, left: Iterable[_Form], right: Iterable[_Form]) -> None:
        for pair in product(left, right):
            for a, b in (pair, pair[::-1]):
                offset = max(abs(a.high - b.low), abs(a.low - b.high))
                if isinstance(a, _Packed) and a.low == a.high:  # their order is that of their fields
                    for shift, bits, forms in a.fields:
                        self._compare(forms, self._field([b], a.low, shift, bits))
                elif isinstance(a, _Number) and isinstance(b, _Number):
                    self._unite(a.slot, b.slot, offset)
                elif isinstance(a, _Number) and type(b) is _Form:
                    self._meet(a.slot, b.high - a.low)
                elif isinstance(a, _Distance) and type(b) is _Form:
                    self._unite(a.slot, a.slot, offset)
                else:
                    self._hide([a])

    def _store(self, target: _Form | None, forms: Iterable[_Form]) -> None:
        for form in forms:
            if isinstance(target, _Packed):
                places = {(shift, bits): number for shift, bits, (number,) in target.fields}
                given = [part[:2] for part in form.fields] if isinstance(form, _Packed) else []
                for place in {*places, *given}:
                    self._store(places.get(place), self._field([form], target.low, *place))
            elif isinstance(target, _Number) and type(form) is _Form:
                self._meet(target.slot, form.high - target.low)
            elif isinstance(target, _Number) and isinstance(form, _Number):
                increase = form.high - target.low
                self._unite(target.slot, form.slot, increase)
                uses = self.of[form.slot]
                uses.increase = max(uses.increase, increase)
                if form.low < target.low:
                    self._hide([target])
            else:
                self._hide([form] if target is None else [form, target])


def _is_capped_number(expr: Expr, operands: Sequence[frozenset[_Form]]) -> bool:
    """A difference has no lowest value, so a cap leaves it unbounded."""
    if not is_minimum(expr) or not any(arg.is_const for arg in expr.args):
        return False
    return not any(isinstance(form, _Distance) for forms in operands for form in forms)


def _plus(form: _Form, low: int, high: int) -> _Form:
    return replace(form, low=form.low + low, high=form.high + high)


def _slots_in(forms: Iterable[_Form]) -> Iterator[Slot]:
    for form in forms:
        if isinstance(form, _Packed):
            yield from (slot for _, _, inner in form.fields for slot in _slots_in(inner))
        elif isinstance(form, _Number | _Distance):
            yield form.slot
