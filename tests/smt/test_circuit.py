"""Circuits: what is known is used at once, equal gates are one, and a part means the same elsewhere."""

from __future__ import annotations

from itertools import product

from conclave.smt.circuit import FALSE, TRUE, Circuit, part_of, rebuild


def test_constant_folding_and_hashing_add_no_gates() -> None:
    circuit = Circuit()
    a, b = circuit.input(), circuit.input()
    assert circuit.both(a, TRUE) == circuit.both(a, a) == a
    assert circuit.both(a, a ^ 1) == circuit.both(b, FALSE) == FALSE
    assert circuit.all_of([]) == TRUE and circuit.any_of([]) == FALSE
    assert not circuit.gates
    assert circuit.both(a, b) == circuit.both(b, a)
    assert len(circuit.gates) == 1


def test_a_cone_is_instantiated_in_another_circuit() -> None:
    circuit, other = Circuit(), Circuit()
    a, b, c = (circuit.input() for _ in range(3))
    part = part_of(circuit, [circuit.choose(a, b, c), circuit.differ(a, c) ^ 1])
    assert part.inputs == (1, 2, 3)
    x, y = other.input(), other.input()
    found = rebuild(part, [0, x, y ^ 1, TRUE], other)
    for p, q in product((0, 1), repeat=2):
        value = other.evaluate({x >> 1: p, y >> 1: q})
        assert [value[one >> 1] ^ (one & 1) for one in found] == [(1 - q) if p else 1, p]
