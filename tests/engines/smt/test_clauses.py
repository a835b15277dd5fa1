"""The compact encoding of random circuits, against their truth tables."""

from itertools import product
from random import Random

from hypothesis import given, note

from conclave.engines.smt.circuit import Circuit
from conclave.engines.smt.lemmas.clauses import CompactEncoder
from conclave.engines.smt.limits import Limits
from conclave.engines.smt.sat import sat_solver
from tests.generation.drawing import randoms, seeded
from tests.random_cases import cases


@seeded(cases(40))
@given(randoms())
def test_the_clauses_force_the_value_of_each_encoded_gate(random: Random) -> None:
    circuit = Circuit()
    inputs = [circuit.input() for _ in range(4)]
    literals = inputs.copy()
    for _ in range(30):
        gate, arity = random.choice([(circuit.and_, 2), (circuit.xor, 2), (circuit.ite, 3)])
        operands = [random.choice(literals) ^ random.getrandbits(1) for _ in range(arity)]
        literals.append(gate(*operands))
        note(f"{literals[-1]} = {gate.__name__}{operands}")

    encoder = CompactEncoder(circuit, sat_solver(Limits()))
    # A later call may ask for a gate that an earlier one has merged into another.
    asked = [*literals[-3:], *random.sample(range(2 * len(circuit)), 5)]
    encoded = [*encoder.encode(asked[:3]), *encoder.encode(asked[3:])]

    for bits in product((0, 1), repeat=len(inputs)):
        gates = circuit.evaluate({literal >> 1: bit for literal, bit in zip(inputs, bits, strict=True)})
        expected = [bool(gates[literal >> 1] ^ literal & 1) for literal in asked]
        assumed = encoder.encode([literal ^ 1 ^ bit for literal, bit in zip(inputs, bits, strict=True)])
        assert encoder.solver.is_sat(assumed)
        assert [encoder.value(literal) for literal in asked] == expected
        for literal, value in zip(encoded, expected, strict=True):
            assert not encoder.solver.is_sat([*assumed, -literal if value else literal])
