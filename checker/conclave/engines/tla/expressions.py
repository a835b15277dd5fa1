"""Translates compiled expressions into terms over variables that keep their shapes.

An expression is a number, a truth value or a queue of numbers. ``Translator`` finds the codec of each part that reads a
variable, and then writes comparisons and assignments with the values themselves, as in ``role[0] = "LEADER"``. Only
arithmetic on such a value needs its number.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from functools import cache, reduce

from conclave.engines.tla.syntax import (
    EMPTY,
    TRUE,
    Inexpressible,
    Names,
    Term,
    arithmetic,
    assignment,
    atom,
    call,
    choice,
    conjunction,
    disjunction,
    equivalence,
    fragment,
    listed,
    literal,
    negation,
    plus,
    relation,
    require_32_bits,
    selected,
)
from conclave.engines.tla.values import (
    NUMBER,
    TRUTH,
    Code,
    Codec,
    Conversions,
    assembled,
    item,
    leaves,
    members_of,
    packed,
    places,
    selectors,
)
from conclave.language.data.data_types import WideSetType
from conclave.language.data.ever_sent import SentSetType
from conclave.language.data.types import Type
from conclave.semantics.transitions.expr import Expr, Op, Sort, cell_of, is_minimum
from conclave.semantics.transitions.system import TransitionSystem

_INFIX = {Op.ADD: "+", Op.SUB: "-", Op.MUL: "*", Op.FLOORDIV: r"\div", Op.MOD: "%"}
_CALLS = {Op.FLOORDIV: "Div", Op.MOD: "Mod", Op.BITAND: "BitAnd", Op.BITOR: "BitOr", Op.BITXOR: "BitXor"}
_CALLS |= {Op.BIT: "Bit", Op.POPCOUNT: "Ones"}
_OF_SETS = {Op.BITAND: r"\intersect", Op.BITOR: r"\union", Op.BITXOR: ""}
_NUMBERS = Codec(Code.QUEUE, NUMBER.type)


class Translator:
    """variables: the name in TLA+ of each variable that is not constant, or has counters."""

    def __init__(self, system: TransitionSystem, names: Names) -> None:
        self._system = system
        self.conversions = Conversions(names)
        varying = {system.cells[cell].variable for cell in system.variable_cells} or system.places.keys()
        varying = {*varying, *(variable.name for variable in system.model.counting)}
        self.variables = {name: names.new(name) for name in system.places if name in varying}
        if not self.variables:
            raise Inexpressible("the model has no variables")
        self._cells: dict[int, tuple[Term, Codec]] = {}
        for name, own in self.variables.items():
            typ, cells = system.places[name]
            self._cells |= zip(cells, leaves(typ, atom(own)), strict=True)
        # An expression is a graph with shared parts.
        self.truth = cache(self._truth)
        self.number = cache(self._number)
        self.value = cache(self._value)
        self._codec = cache(self._find_codec)
        self._read = cache(self._find_read)

    # What an expression stands for.

    def _find_read(self, expr: Expr) -> tuple[Term, Codec, int] | None:
        """Return the cell, message or field that an expression reads, and what it subtracts from its number."""
        if (cell := cell_of(expr)) is not None:
            return *self._cells[cell], 0
        if expr.op is Op.ITEM:
            queue = self._codec(expr.args[0]) or _NUMBERS
            codec = packed(queue.type)
            place = self.number(self._system.terms.add(expr.args[1], self._system.terms.int(1)))
            return item(self.value(expr.args[0], queue), place, codec.blank), codec, 0
        if expr.op is Op.EXTRACT and (whole := self._codec(expr.args[0])) and whole.code is Code.PACKED:
            fields = zip(leaves(whole.type, self.value(expr.args[0], whole), True), places(whole.type), strict=True)
            return next(((*field, low) for field, (*bits, low) in fields if tuple(bits) == expr.data), None)
        if (slot := _less_one(expr)) and (whole := self._codec(slot)) and whole.code is Code.SLOT:
            codec = packed(whole.type)
            return call("Unless", EMPTY, self.value(slot, whole), codec.blank), codec, 0
        return None

    def _find_codec(self, expr: Expr) -> Codec | None:
        """Return the codec that covers all values of an expression, unless these are plain numbers."""
        if read := self._read(expr):
            return None if read[1].is_number else read[1]
        if expr.op in (Op.NARROW, Op.PUSH, Op.PREPEND, Op.POP):
            return self._codec(expr.args[0])
        if expr.op not in (Op.ITE, Op.PICK, *_OF_SETS):
            return None
        parts = expr.args if expr.op in _OF_SETS else expr.args[1:]
        codec = next(filter(None, map(self._codec, parts)), None)
        if codec is None or expr.kind is Sort.FIFO:
            return codec
        if expr.op in _OF_SETS:
            return codec if codec.is_mask and expr.high in codec.numbers else None
        return codec if all(self._fits(part, codec) for part in parts) else None

    def _fits(self, expr: Expr, codec: Codec) -> bool:
        return self._codec(expr) == codec or (expr.is_const and codec.constant(expr.data) is not None)

    # The three kinds of terms.

    def _truth(self, expr: Expr) -> Term:
        match expr.op:
            case Op.NOT:
                return negation(self.truth(expr.args[0]))
            case Op.AND | Op.OR:
                return (conjunction if expr.op is Op.AND else disjunction)(*map(self.truth, expr.args))
            case Op.EQ:
                return self._equality(*sorted(expr.args, key=lambda part: part.is_const))
            case Op.LT | Op.LE:
                return relation(self.number(expr.args[0]), "<" if expr.op is Op.LT else "<=", self.number(expr.args[1]))
        return self.value(expr, TRUTH)

    def _equality(self, a: Expr, b: Expr) -> Term:
        if a.kind is Sort.BOOL:
            return equivalence(self.truth(a), self.truth(b))
        if b.is_const and b.data in (0, 1) and (member := self._membership(a)):
            return equivalence(member, literal(bool(b.data)))
        codec = self._codec(a)
        if codec is not None and self._fits(b, codec):
            pair = self.value(a, codec), self.value(b, codec)
            return equivalence(*pair) if codec == TRUTH else relation(pair[0], "=", pair[1])
        return relation(self.number(a), "=", self.number(b))

    def _membership(self, bit: Expr) -> Term | None:
        if bit.op is Op.EXTRACT and bit.data[1] == 1 and (codec := self._codec(bit.args[0])) and codec.is_mask:
            members = members_of(codec.type)[bit.data[0] :]
            return relation(members[0], r"\in", self.value(bit.args[0], codec)) if members else None
        return None

    def _number(self, expr: Expr) -> Term:
        if expr.is_const:
            return literal(expr.data)
        if expr.kind is Sort.BOOL:
            return choice(self.truth(expr), literal(1), literal(0))
        if read := self._read(expr):
            return plus(self.conversions.to_number(read[1], read[0]), -read[2])
        if expr.op in (Op.ADD, Op.SUB, Op.MUL, Op.BIT, Op.CONCAT):
            require_32_bits(expr.low, expr.high)
        first = expr.args[0]
        match expr.op:
            case Op.ITE | Op.PICK | Op.NARROW:
                return self.value(expr, NUMBER)
            case Op.LENGTH:
                return call("Len", self.value(first, self._codec(first) or _NUMBERS))
            case Op.POPCOUNT if (codec := self._codec(first)) and codec.is_mask:
                return call("Cardinality", self.value(first, codec))
            case Op.EXTRACT:
                require_32_bits(1 << sum(expr.data) - 1)
                return call("Bits", self.number(first), *map(literal, expr.data))
            case Op.CONCAT:
                return self._concatenation(expr.args, expr.data)
            case Op.ADD if expr.args[1].is_const:
                return plus(self.number(first), expr.args[1].data)
            case op if op in _INFIX and (op not in _CALLS or expr.args[1].low > 0):
                return arithmetic(self.number(first), _INFIX[op], self.number(expr.args[1]))
            case op if op in _CALLS:
                return call(_CALLS[op], *map(self.number, expr.args))
        raise Inexpressible("the steps of real code are found while it runs, so they cannot be written down")

    def _concatenation(self, parts: Sequence[Expr], widths: Sequence[int]) -> Term:
        terms = self._system.terms
        digits = (terms.extract(part, 0, width) for part, width in zip(parts, widths, strict=True))
        shifted = (terms.mul(digit, terms.int(1 << sum(widths[:k]))) for k, digit in enumerate(digits))
        return self.number(reduce(terms.add, shifted))

    def _value(self, expr: Expr, codec: Codec) -> Term:
        """Return the value for which an expression stands. Outside the range of the codec, any will do."""
        read = self._read(expr)
        if read and read[1] == codec and not read[2]:
            return read[0]
        if expr.is_const:
            return codec.constant(expr.data) or codec.first
        if expr.op in (Op.ITE, Op.PICK, Op.NARROW) and not read:
            return self._selection(expr, codec)
        if codec.code is Code.QUEUE:
            return self._queue(expr, codec)
        if codec == TRUTH:
            return self.truth(expr) if expr.kind is Sort.BOOL else self._equality(expr, self._system.terms.int(1))
        if codec.is_mask and expr.op in _OF_SETS:
            a, b = (self.value(self._system.terms.extract(one, 0, codec.type.bits), codec) for one in expr.args)
            symmetric = arithmetic(arithmetic(a, "\\", b), r"\union", arithmetic(b, "\\", a))
            return symmetric if expr.op is Op.BITXOR else arithmetic(a, _OF_SETS[expr.op], b)
        if codec.code is Code.SLOT and expr.op is Op.ADD and expr.args[1].is_const and expr.args[1].data == 1:
            return self.value(expr.args[0], packed(codec.type))
        if codec.code is Code.PACKED:
            terms = self._system.terms
            fields = (terms.add(terms.extract(expr, at, bits), terms.int(low)) for at, bits, low in places(codec.type))
            return assembled(codec.type, lambda inner: self.value(next(fields), inner), True)
        return self.conversions.to_value(codec, self.number(expr))

    def _selection(self, expr: Expr, codec: Codec) -> Term:
        first, *cases = expr.args
        if expr.op is Op.NARROW:
            return self.value(first, codec)
        values = [self.value(case, codec) for case in cases]
        if codec.is_number and is_minimum(expr):
            return call("Min", *values)
        if expr.op is Op.ITE:
            return choice(self.truth(first), *values)
        tests = (self.truth(self._system.terms.eq(first, self._system.terms.int(k))) for k in range(1, len(cases)))
        return reduce(lambda rest, case: choice(case[0], case[1], rest), zip(tests, values[1:], strict=True), values[0])

    def _queue(self, expr: Expr, codec: Codec) -> Term:
        element = packed(codec.type)
        if expr.op is Op.FIFO_EMPTY:
            return listed("<<", (), ">>")
        if read := self._read(expr):
            number = self.conversions.to_number(packed(read[1].type), selected(read[0], "[_k]"))
            return atom(r"[_k \in DOMAIN ", read[0], " |-> ", self.conversions.to_value(element, number), "]")
        rest = self.value(expr.args[0], codec)
        if expr.op is Op.POP:
            return call("Rest", rest)
        added = self.value(expr.args[1], element)
        return call("Append", rest, added) if expr.op is Op.PUSH else arithmetic(atom("<<", added, ">>"), r"\o", rest)

    # Assignments.

    def next_values(self, updates: Mapping[int, Expr]) -> dict[str, Term]:
        """Return the next value of each variable that changes."""
        values = {}
        for name, own in self.variables.items():
            typ, cells = self._system.places[name]
            changes = [*self._changes(typ, atom(own), (), cells, updates)]
            if changes and changes[0][0]:
                entries = (fragment("!", *path, " = ", value) for path, value in changes)
                values[name] = listed(f"[{own} EXCEPT ", entries, "]")
            elif changes:
                values[name] = changes[0][1]
        return values

    def assignments(self, values: Mapping[str, Term], but: Collection[str] = ()) -> Term:
        """Assign these values, and leave the other variables unchanged, ``but`` for those that the caller assigns."""
        parts = (assignment(atom(f"{self.variables[name]}'"), value) for name, value in values.items())
        kept = [atom(own) for name, own in self.variables.items() if name not in values and name not in but]
        return conjunction(*parts, listed("UNCHANGED <<", kept, ">>") if kept else TRUE)

    def _changes(
        self, typ: Type, old: Term, path: tuple[Term, ...], cells: Sequence[int], updates: Mapping[int, Expr]
    ) -> Iterator[tuple[tuple[Term, ...], Term]]:
        if updates.keys().isdisjoint(cells):
            return
        if parts := selectors(typ):
            start = 0
            for selector, part in parts:
                own = cells[start : (start := start + part.width)]
                yield from self._changes(part, selected(old, selector), (*path, selector), own, updates)
        elif isinstance(typ, SentSetType | WideSetType):
            pairs = ((one, updates[cell]) for one, cell in zip(members_of(typ), cells, strict=True) if cell in updates)
            yield path, reduce(lambda rest, pair: call("With", rest, pair[0], self.value(pair[1], TRUTH)), pairs, old)
        else:
            rest = iter(cells)

            def leaf(codec: Codec) -> Term:
                cell = next(rest)
                return self.value(updates[cell], codec) if cell in updates else self._cells[cell][0]

            yield path, assembled(typ, leaf)


def _less_one(expr: Expr) -> Expr | None:
    """Return x if the expression is x - 1, as the content of a slot is."""
    if expr.op is Op.NARROW and expr.low == 0 and (inner := expr.args[0]).op in (Op.ADD, Op.SUB):
        step = inner.args[1]
        return inner.args[0] if step.is_const and step.data == (1 if inner.op is Op.SUB else -1) else None
    return None
