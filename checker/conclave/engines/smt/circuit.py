"""And-inverter graphs (AIGs) with structural hashing, as in ABC and AIGER.

A literal is twice the number of a gate, plus one if negated. Gate 0 is false. Constants are propagated as gates are
built, which keeps circuits small.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass

Literal = int

FALSE: Literal = 0
TRUE: Literal = 1


class Circuit:
    """An and-inverter graph. ``gates`` maps the number of each AND gate to its two inputs."""

    def __init__(self) -> None:
        self.gates: dict[int, tuple[Literal, Literal]] = {}
        self._unique: dict[tuple[Literal, Literal], Literal] = {}
        self._last = 0

    def __len__(self) -> int:
        """The number of gates, including the inputs and the constant false."""
        return self._last + 1

    def input(self) -> Literal:
        self._last += 1
        return 2 * self._last

    def and_(self, a: Literal, b: Literal) -> Literal:
        # Ordering the operands makes the key unique, and puts a constant first.
        if a > b:
            a, b = b, a
        if a <= TRUE:
            return b if a else FALSE
        if a == b:
            return a
        if a ^ b == 1:  # a literal and its negation
            return FALSE

        gate = self._unique.get((a, b))
        if gate is None:
            self._last += 1
            gate = 2 * self._last
            self._unique[a, b] = gate
            self.gates[self._last] = a, b
        return gate

    def or_(self, a: Literal, b: Literal) -> Literal:
        return self.and_(a ^ 1, b ^ 1) ^ 1

    def ite(self, condition: Literal, a: Literal, b: Literal) -> Literal:
        if a == b:
            return a
        return self.or_(self.and_(condition, a), self.and_(condition ^ 1, b))

    def xor(self, a: Literal, b: Literal) -> Literal:
        return self.ite(a, b ^ 1, b)

    def all_of(self, literals: Iterable[Literal]) -> Literal:
        """Return the conjunction, as a balanced tree."""
        level = list(literals) or [TRUE]
        while len(level) > 1:
            odd = level[len(level) & ~1 :]  # the last literal, if it has no partner
            level = [self.and_(a, b) for a, b in zip(level[::2], level[1::2], strict=False)] + odd
        return level[0]

    def any_of(self, literals: Iterable[Literal]) -> Literal:
        return self.all_of(literal ^ 1 for literal in literals) ^ 1

    def evaluate(self, inputs: Mapping[int, int]) -> list[int]:
        """Return the value of every gate, given the values of the inputs by gate number."""
        value = [0] * len(self)
        for number in range(1, len(self)):
            gate = self.gates.get(number)
            if gate is None:
                value[number] = int(inputs[number])
            else:
                a, b = gate
                value[number] = (value[a >> 1] ^ (a & 1)) & (value[b >> 1] ^ (b & 1))
        return value


@dataclass(frozen=True)
class Cone:
    """The fan-in cone of some literals, which can be instantiated over other inputs.

    inputs: the numbers of the primary inputs in the cone.
    gates: its AND gates, in topological order.
    """

    inputs: tuple[int, ...]
    gates: tuple[tuple[int, Literal, Literal], ...]
    outputs: tuple[Literal, ...]


def cone_of(circuit: Circuit, outputs: Sequence[Literal]) -> Cone:
    seen = {0}
    inputs = []
    gates: list[tuple[int, Literal, Literal]] = []
    stack = [literal >> 1 for literal in outputs]

    while stack:
        number = stack.pop()
        # A negated number marks a gate whose inputs have been emitted.
        if number < 0:
            gates.append((-number, *circuit.gates[-number]))
        elif number not in seen:
            seen.add(number)
            if number in circuit.gates:
                a, b = circuit.gates[number]
                stack += (-number, a >> 1, b >> 1)
            else:
                inputs.append(number)
    return Cone(tuple(sorted(inputs)), tuple(gates), tuple(outputs))


def instantiate(cone: Cone, inputs: Sequence[Literal], circuit: Circuit) -> list[Literal]:
    """Copy ``cone`` into ``circuit`` with ``inputs[k]`` in place of input k, and return its outputs."""
    value: dict[int, Literal] = {0: FALSE}
    for number in cone.inputs:
        value[number] = inputs[number]
    and_ = circuit.and_
    for number, a, b in cone.gates:
        value[number] = and_(value[a >> 1] ^ (a & 1), value[b >> 1] ^ (b & 1))
    return [value[literal >> 1] ^ (literal & 1) for literal in cone.outputs]
