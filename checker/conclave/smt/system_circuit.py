"""A transition system as a circuit over the bits of one state, which can be instantiated over any other state."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property

import z3

from conclave.compiler.system import CellState
from conclave.runs.horizon import HORIZONS
from conclave.smt.bit_blasting import BitBlaster
from conclave.smt.circuit import Circuit, Cone, Literal, cone_of, instantiate
from conclave.smt.encoding import Encoding
from conclave.smt.numbers import Term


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


class SystemCircuit:
    """A circuit whose first inputs are the state bits. ``bit_ranges`` gives the bits of each encoding constant."""

    def __init__(self, encoding: Encoding) -> None:
        self.encoding = encoding
        self._circuit = Circuit()
        self._inputs: list[Literal] = []
        self.bit_ranges: list[range] = []
        names = {}
        for constant in encoding.now.terms:
            width = 1 if z3.is_bool(constant) else constant.size()
            bits = [self._circuit.input() for _ in range(width)]
            self.bit_ranges.append(range(len(self._inputs), len(self._inputs) + width))
            self._inputs += bits
            names[constant.decl().name()] = bits
        self._blaster = BitBlaster(self._circuit, names)

    @property
    def bits(self) -> int:
        """The number of bits in a state."""
        return len(self._inputs)

    def cone(self, *terms: Term) -> Cone:
        """Bit-blast Boolean terms over the encoding's ``now``."""
        return cone_of(self._circuit, [self._blaster.truth(term) for term in terms])

    def at(self, cone: Cone, state: Sequence[Literal], circuit: Circuit) -> list[Literal]:
        """Instantiate ``cone`` in another circuit, over the bits ``state``."""
        return instantiate(cone, [0, *state], circuit)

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
                    if literal != self._inputs[bit]:
                        changes[bit] = literal
            cone = cone_of(self._circuit, [self._blaster.truth(encoded.enabled), *changes.values()])
            read = sum(1 << number - 1 for number in cone.inputs)
            steps.append(CircuitStep(index, cone, tuple(changes), sum(1 << bit for bit in changes), read))
        return steps

    def bits_of(self, cells: CellState) -> list[Literal]:
        """Convert cell values to state bits."""
        numbers = self.encoding.now.numbers(cells)
        return [n >> k & 1 for n, span in zip(numbers, self.bit_ranges, strict=True) for k in range(len(span))]

    def cells(self, bits: Sequence[int]) -> CellState:
        """Convert state bits to cell values."""
        return self.encoding.now.cells(sum(bits[bit] << k for k, bit in enumerate(span)) for span in self.bit_ranges)
