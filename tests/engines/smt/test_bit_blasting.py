"""Every operator of Z3 that models are translated to means the same as a circuit."""

from __future__ import annotations

import random
from collections.abc import Callable
from typing import Any

import pytest
import z3

from conclave.engines.smt.bit_blasting import BitBlaster
from conclave.engines.smt.circuit import Circuit

pytestmark = pytest.mark.soundness

WIDTH = 4
NUMBERS: dict[str, Callable[[Any, Any], Any]] = {
    "+": lambda a, b: a + b + b,
    "-": lambda a, b: a - b,
    "negative": lambda a, b: -a,
    "*": lambda a, b: a * b,
    "&": lambda a, b: a & b,
    "|": lambda a, b: a | b,
    "^": lambda a, b: a ^ b,
    "~": lambda a, b: ~a,
    "shift up": lambda a, b: a << b,
    "shift down": lambda a, b: z3.LShR(a, b),
    "concat": lambda a, b: z3.Concat(z3.Extract(2, 1, a), b),
    "wider": lambda a, b: z3.ZeroExt(2, a),
    "choice": lambda a, b: z3.If(z3.ULT(a, b), a, b),
    "compared": lambda a, b: z3.If(
        z3.And(z3.ULE(a, b), z3.Or(z3.UGE(a, b), z3.UGT(b, a)), z3.Implies(a <= b, z3.Xor(a < b, a == b))), a, b
    ),
    "signed": lambda a, b: z3.If(z3.Not(z3.Or(a > b, z3.And(a >= b, z3.Distinct(a, b)))), a, b),
}


@pytest.mark.parametrize("name", NUMBERS)
def test_operators(name: str) -> None:
    a, b = z3.BitVecs("a b", WIDTH)
    term = NUMBERS[name](a, b)
    circuit = Circuit()
    inputs = {letter: [circuit.input() for _ in range(WIDTH)] for letter in "ab"}
    bits = BitBlaster(circuit, inputs).bits(term)
    for x, y in random.Random(name).choices([(x, y) for x in range(16) for y in range(16)], k=60):
        given = {
            bit >> 1: number >> k & 1 for number, letter in ((x, "a"), (y, "b")) for k, bit in enumerate(inputs[letter])
        }
        value = circuit.evaluate(given)
        found = sum((value[bit >> 1] ^ (bit & 1)) << k for k, bit in enumerate(bits))
        known = z3.simplify(z3.substitute(term, (a, z3.BitVecVal(x, WIDTH)), (b, z3.BitVecVal(y, WIDTH))))
        assert found == known.as_long()
