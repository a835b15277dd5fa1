"""Circuits: what is known is used at once, equal gates are one, and a part means the same elsewhere."""

from __future__ import annotations

from itertools import product

from conclave.engines.smt.circuit import FALSE, TRUE, Circuit, cone_of, instantiate


def test_constant_folding_and_hashing_add_no_gates() -> None:
    circuit = Circuit()
    a, b = circuit.input(), circuit.input()
    assert circuit.and_(a, TRUE) == circuit.and_(a, a) == a
    assert circuit.and_(a, a ^ 1) == circuit.and_(b, FALSE) == FALSE
    assert circuit.all_of([]) == TRUE and circuit.any_of([]) == FALSE
    assert not circuit.gates
    assert circuit.and_(a, b) == circuit.and_(b, a)
    assert len(circuit.gates) == 1


def test_a_cone_is_instantiated_in_another_circuit() -> None:
    circuit, other = Circuit(), Circuit()
    a, b, c = (circuit.input() for _ in range(3))
    part = cone_of(circuit, [circuit.ite(a, b, c), circuit.xor(a, c) ^ 1])
    assert part.inputs == (1, 2, 3)
    x, y = other.input(), other.input()
    found = instantiate(part, [0, x, y ^ 1, TRUE], other)
    for p, q in product((0, 1), repeat=2):
        value = other.evaluate({x >> 1: p, y >> 1: q})
        assert [value[one >> 1] ^ (one & 1) for one in found] == [(1 - q) if p else 1, p]
