"""Bit-blasts Z3 terms, and so a whole transition system, into an and-inverter graph over the bits of one state.

``BitBlaster`` translates Boolean and bit-vector terms with textbook circuits: ripple-carry adders, shift-and-add
multipliers and barrel shifters. ``SystemCircuit`` applies it to an ``Encoding``, once. Each rule instance becomes a
``CircuitStep``, with a cone for its guard and next state, and masks of the bits that it reads and writes.

The SAT-based methods work on these circuits. They unroll a system by copying cones, which needs no Z3 terms, and tell
from the masks which steps are independent.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property, partial, reduce
from typing import Any

import z3

from conclave.base.deadline import check_deadlines
from conclave.engines.smt.circuit import FALSE, TRUE, Circuit, Cone, Literal, cone_of, instantiate
from conclave.engines.smt.encoding import Encoding
from conclave.engines.smt.numbers import Term
from conclave.semantics.interpreter.horizon import HORIZONS
from conclave.semantics.transitions.system import CellState

Bits = list[Literal]
"""A bit-vector as literals, least significant bit first."""


class BitBlaster:
    """Translates terms, with memoization. ``names`` maps the name of each Z3 constant to its bits."""

    def __init__(self, circuit: Circuit, names: Mapping[str, Bits]) -> None:
        self._circuit = circuit
        self._names = names
        self._cache: dict[int, Bits] = {}  # by the address of a term
        self._roots: list[Term] = []  # they keep their parts alive, or Z3 would reuse the addresses

    def truth(self, term: Term) -> Literal:
        return self.bits(term)[0]

    def bits(self, term: Term) -> Bits:
        """Return the bits of ``term``. A Boolean has one bit."""
        cache = self._cache
        context = term.ctx.ref()
        self._roots.append(term)

        # An explicit stack, since terms can be nested more deeply than Python allows recursion. It holds Z3's pointers:
        # a Python object for each edge would take most of the time.
        stack: list[tuple[Any, list[Any] | None]] = [(term.as_ast(), None)]
        while stack:
            ast, children = stack.pop()
            if ast.value in cache:
                continue

            if children is None:
                children = [z3.Z3_get_app_arg(context, ast, k) for k in range(z3.Z3_get_app_num_args(context, ast))]
                stack.append((ast, children))
                stack += [(child, None) for child in children]
            else:
                check_deadlines()
                cache[ast.value] = self._blast(context, ast, [cache[child.value] for child in children])
        return cache[term.as_ast().value]

    def _blast(self, context: Any, ast: Any, args: list[Bits]) -> Bits:
        declaration = z3.Z3_get_app_decl(context, ast)
        kind = z3.Z3_get_decl_kind(context, declaration)
        circuit = self._circuit
        if kind == z3.Z3_OP_UNINTERPRETED:
            return list(self._names[z3.Z3_get_symbol_string(context, z3.Z3_get_decl_name(context, declaration))])
        if kind == z3.Z3_OP_BNUM:
            value = int(z3.Z3_get_numeral_string(context, ast))
            return [value >> k & 1 for k in range(z3.Z3_get_bv_sort_size(context, z3.Z3_get_sort(context, ast)))]

        if kind in _BOOLEAN_OPS:
            return [_BOOLEAN_OPS[kind](circuit, [arg[0] for arg in args])]
        if kind in _BITWISE_OPS:
            return [reduce(lambda a, b: _BITWISE_OPS[kind](circuit, a, b), bits) for bits in zip(*args, strict=True)]
        if kind in _ARITHMETIC_OPS:
            return _ARITHMETIC_OPS[kind](circuit, args)

        parameter = partial(z3.Z3_get_decl_int_parameter, context, declaration)
        if kind in (z3.Z3_OP_EQ, z3.Z3_OP_DISTINCT):
            return [self._equal(*args) ^ (kind == z3.Z3_OP_DISTINCT)]
        if kind == z3.Z3_OP_ITE:
            return [circuit.ite(args[0][0], a, b) for a, b in zip(args[1], args[2], strict=True)]
        if kind == z3.Z3_OP_CONCAT:
            return [bit for arg in reversed(args) for bit in arg]
        if kind == z3.Z3_OP_EXTRACT:
            return args[0][parameter(1) : parameter(0) + 1]
        if kind == z3.Z3_OP_ZERO_EXT:
            return args[0] + [FALSE] * parameter(0)
        if kind == z3.Z3_OP_BNOT:
            return [bit ^ 1 for bit in args[0]]
        raise AssertionError(f"no circuit is known for {z3.Z3_func_decl_to_string(context, declaration)}")

    def _equal(self, a: Bits, b: Bits) -> Literal:
        return self._circuit.all_of(self._circuit.xor(x, y) ^ 1 for x, y in zip(a, b, strict=True))


_BOOLEAN_OPS: dict[int, Callable[[Circuit, Bits], Literal]] = {
    z3.Z3_OP_TRUE: lambda circuit, args: TRUE,
    z3.Z3_OP_FALSE: lambda circuit, args: FALSE,
    z3.Z3_OP_NOT: lambda circuit, args: args[0] ^ 1,
    z3.Z3_OP_AND: Circuit.all_of,
    z3.Z3_OP_OR: Circuit.any_of,
    z3.Z3_OP_IMPLIES: lambda circuit, args: circuit.or_(args[0] ^ 1, args[1]),
    z3.Z3_OP_XOR: lambda circuit, args: circuit.xor(*args),
}
_BITWISE_OPS: dict[int, Callable[[Circuit, Literal, Literal], Literal]] = {
    z3.Z3_OP_BAND: Circuit.and_,
    z3.Z3_OP_BOR: Circuit.or_,
    z3.Z3_OP_BXOR: Circuit.xor,
}


def _sum(circuit: Circuit, a: Sequence[Literal], b: Sequence[Literal], carry: Literal = FALSE) -> Bits:
    bits = []
    for x, y in zip(a, b, strict=True):
        half_sum = circuit.xor(x, y)
        bits.append(circuit.xor(half_sum, carry))
        carry = circuit.or_(circuit.and_(x, y), circuit.and_(half_sum, carry))
    return bits


def _difference(circuit: Circuit, a: Bits, b: Bits) -> Bits:
    # In two's complement, a - b = a + ~b + 1.
    return _sum(circuit, a, [bit ^ 1 for bit in b], TRUE)


def _product(circuit: Circuit, a: Bits, b: Bits) -> Bits:
    total = [FALSE] * len(a)
    for k, bit in enumerate(b):
        total = _sum(circuit, total, [FALSE] * k + [circuit.and_(bit, x) for x in a[: len(a) - k]])
    return total


def _at_most(circuit: Circuit, a: Bits, b: Bits) -> Literal:
    # The most significant bit that differs decides, and it comes last.
    result = TRUE
    for x, y in zip(a, b, strict=True):
        result = circuit.ite(circuit.xor(x, y), y, result)
    return result


def _barrel_shift(circuit: Circuit, a: Bits, amount: Bits, up: bool) -> Bits:
    for k, bit in enumerate(amount):
        distance = min(1 << k, len(a))
        if up:
            shifted = [FALSE] * distance + a[: len(a) - distance]
        else:
            shifted = a[distance:] + [FALSE] * distance
        a = [circuit.ite(bit, x, y) for x, y in zip(shifted, a, strict=True)]
    return a


_ARITHMETIC_OPS: dict[int, Callable[[Circuit, list[Bits]], Bits]] = {
    z3.Z3_OP_BADD: lambda circuit, args: reduce(partial(_sum, circuit), args),
    z3.Z3_OP_BSUB: lambda circuit, args: reduce(partial(_difference, circuit), args),
    z3.Z3_OP_BNEG: lambda circuit, args: _difference(circuit, [FALSE] * len(args[0]), args[0]),
    z3.Z3_OP_BMUL: lambda circuit, args: reduce(partial(_product, circuit), args),
    z3.Z3_OP_ULEQ: lambda circuit, args: [_at_most(circuit, *args)],
    z3.Z3_OP_UGEQ: lambda circuit, args: [_at_most(circuit, *reversed(args))],
    z3.Z3_OP_ULT: lambda circuit, args: [_at_most(circuit, *reversed(args)) ^ 1],
    z3.Z3_OP_UGT: lambda circuit, args: [_at_most(circuit, *args) ^ 1],
    z3.Z3_OP_SLEQ: lambda circuit, args: [_at_most(circuit, *_unsigned(args))],
    z3.Z3_OP_SGEQ: lambda circuit, args: [_at_most(circuit, *reversed(_unsigned(args)))],
    z3.Z3_OP_SLT: lambda circuit, args: [_at_most(circuit, *reversed(_unsigned(args))) ^ 1],
    z3.Z3_OP_SGT: lambda circuit, args: [_at_most(circuit, *_unsigned(args)) ^ 1],
    z3.Z3_OP_BSHL: lambda circuit, args: _barrel_shift(circuit, args[0], args[1], up=True),
    z3.Z3_OP_BLSHR: lambda circuit, args: _barrel_shift(circuit, args[0], args[1], up=False),
}


def _unsigned(args: list[Bits]) -> list[Bits]:
    """Flip the sign bits, so that unsigned comparison gives the signed order."""
    return [[*arg[:-1], arg[-1] ^ 1] for arg in args]


@dataclass(frozen=True)
class CircuitStep:
    """A rule instance as a circuit.

    instance: its index in the encoding.
    cone: its outputs are the guard, then the next value of each state bit in ``writes``.
    write_mask, read_mask: bit sets over the bits of the state.
    """

    instance: int
    cone: Cone
    writes: tuple[int, ...]
    write_mask: int
    read_mask: int

    @property
    def enabled(self) -> Literal:
        return self.cone.outputs[0]


class SystemCircuit:
    """A circuit whose first inputs are the state bits. ``bit_ranges`` gives the bits of each encoding constant."""

    def __init__(self, encoding: Encoding) -> None:
        self.encoding = encoding
        self.circuit = Circuit()
        """Callers may add gates, but no inputs."""
        self.inputs: list[Literal] = []
        """The bits of the state."""
        self.bit_ranges: list[range] = []

        names = {}
        for constant in encoding.now.terms:
            width = 1 if z3.is_bool(constant) else constant.size()
            bits = [self.circuit.input() for _ in range(width)]
            self.bit_ranges.append(range(len(self.inputs), len(self.inputs) + width))
            self.inputs += bits
            names[constant.decl().name()] = bits

        self._names = names
        self._blaster = BitBlaster(self.circuit, names)
        self._supports = [0, *(1 << bit for bit in range(self.bits))]

    @property
    def bits(self) -> int:
        """The number of bits in a state."""
        return len(self.inputs)

    def cone(self, *terms: Term) -> Cone:
        """Bit-blast Boolean terms over the encoding's ``now``."""
        return cone_of(self.circuit, [self._blaster.truth(term) for term in terms])

    def literal(self, term: Term) -> Literal:
        """Bit-blast a Boolean term over the encoding's ``now``."""
        return self._blaster.truth(term)

    def terms(self, literals: Sequence[Literal]) -> list[Term]:
        """The inverse of ``literal``."""
        gates = [z3.BoolVal(False)]
        for constant in self.encoding.now.terms:
            if z3.is_bool(constant):
                gates.append(constant)
            else:
                gates += [z3.Extract(k, k, constant) == 1 for k in range(constant.size())]
        by_number = dict(enumerate(gates))

        def term(literal: Literal) -> Term:
            return z3.Not(by_number[literal >> 1]) if literal & 1 else by_number[literal >> 1]

        for number, a, b in cone_of(self.circuit, literals).gates:
            by_number[number] = z3.And(term(a), term(b))
        return [term(literal) for literal in literals]

    def cell_bits(self, cell: int) -> Bits:
        """Return the bits of a cell: none for a constant; for a queue, the flags and then the elements."""
        return [bit for term in self.encoding.now.cell_terms.get(cell, ()) for bit in self._names[term.decl().name()]]

    @cached_property
    def types(self) -> list[Literal]:
        """The conjuncts of the type invariant."""
        return [self.literal(part) for part in self.encoding.well_typed.children()]

    def support(self, literal: Literal) -> int:
        """Return the bit set of the state bits on which ``literal`` may depend."""
        supports = self._supports
        for number in range(len(supports), (literal >> 1) + 1):
            a, b = self.circuit.gates[number]
            supports.append(supports[a >> 1] | supports[b >> 1])
        return supports[literal >> 1]

    def may_change(self, step: CircuitStep, literal: Literal) -> bool:
        return bool(self.support(literal) & step.write_mask)

    def at(self, cone: Cone, state: Sequence[Literal], circuit: Circuit) -> list[Literal]:
        """Instantiate ``cone`` in another circuit, over the bits ``state``."""
        return instantiate(cone, [0, *state], circuit)

    def after(self, step: CircuitStep, literals: Sequence[Literal]) -> list[Literal]:
        """Return the values of ``literals`` after the step, as literals about the state before it."""
        state = self.inputs.copy()
        for bit, value in zip(step.writes, step.cone.outputs[1:], strict=True):
            state[bit] = value
        return self.at(cone_of(self.circuit, literals), state, self.circuit)

    @cached_property
    def steps(self) -> list[CircuitStep]:
        """All rule instances except the horizon pseudo-rules, which have no successor."""
        steps = []
        for index, encoded in enumerate(self.encoding.instances):
            if self.encoding.system.rules[encoded.instance.rule] in HORIZONS:
                continue

            changes: dict[int, Literal] = {}
            for constant, term in encoded.updates.items():
                for bit, literal in zip(self.bit_ranges[constant], self._blaster.bits(term), strict=True):
                    if literal != self.inputs[bit]:
                        changes[bit] = literal

            cone = cone_of(self.circuit, [self._blaster.truth(encoded.enabled), *changes.values()])
            read_mask = sum(1 << (number - 1) for number in cone.inputs)  # gate 0 is the constant, not a state bit
            write_mask = sum(1 << bit for bit in changes)
            steps.append(CircuitStep(index, cone, writes=tuple(changes), write_mask=write_mask, read_mask=read_mask))
        return steps

    def bits_of(self, cells: CellState) -> list[Literal]:
        """Convert cell values to state bits."""
        numbers = self.encoding.now.numbers(cells)
        return [n >> k & 1 for n, span in zip(numbers, self.bit_ranges, strict=True) for k in range(len(span))]

    def cells(self, bits: Sequence[int]) -> CellState:
        """Convert state bits to cell values."""
        return self.encoding.now.cells(sum(bits[bit] << k for k, bit in enumerate(span)) for span in self.bit_ranges)
