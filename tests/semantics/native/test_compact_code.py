"""Code that is emitted in a shorter form has the values of its expressions, and grows with their size."""

from itertools import product
from random import Random

import pytest

from conclave.language.data.types import ScalarLeaf
from conclave.semantics.native.compiled import compile_native
from conclave.semantics.transitions.evaluate_expr import evaluate
from conclave.semantics.transitions.expr import Sort, Terms
from conclave.semantics.transitions.system import Cell, Instance
from tests.semantics.native.calling import native_steps
from tests.semantics.native.expressions import bare_system

pytestmark = pytest.mark.soundness


def flags(terms, count):
    cells = [Cell(k, f"flag{k}", "flags", ScalarLeaf(0, 1), True) for k in range(count)]
    return cells, [terms.cell(k, 0, 1, Sort.BOOL) for k in range(count)]


def with_one_step(terms, cells, guard, updates):
    return compile_native(bare_system(cells, [Instance(0, 0, (), guard, terms.int(0), (), terms.false, updates)], []))


def growing_cases(count):
    """Each case asks about a sum that extends that of the case before, as the overflows of one link do."""
    terms = Terms()
    cells, bits = flags(terms, 8)
    total = terms.int(0)
    cases = []
    for k in range(count):
        total = terms.ite(bits[k % 5], terms.add(total, terms.int(k + 1)), total)
        has_remainder = terms.eq(terms.mod(total, terms.int(23)), terms.int(k % 22 + 1))
        cases.append(terms.and_(bits[5 + k % 3], has_remainder))
    guard = terms.or_(*cases)
    return guard, with_one_step(terms, cells, guard, {0: terms.true})


def test_cases_that_build_on_each_other_keep_their_value():
    guard, native = growing_cases(60)
    states = [*product((0, 1), repeat=8)]
    expected = [bool(evaluate([guard], state)[0]) for state in states]
    assert [bool(native_steps(native, state)) for state in states] == expected
    assert 20 < sum(expected) < 236


def test_their_code_grows_linearly():
    short, long = (growing_cases(count)[1].assembly.count("\n") for count in (60, 120))
    assert long < 2.2 * short


@pytest.mark.parametrize("distance", [1, -1, 64, -70])
def test_bits_move_within_and_between_words(distance):
    terms = Terms()
    cells, bits = flags(terms, 150)
    sources = {k: (k + distance) % 150 for k in range(150) if k % 7}
    native = with_one_step(terms, cells, terms.true, {k: bits[source] for k, source in sources.items()})
    random = Random(distance)
    for _ in range(20):
        state = tuple(random.choices((0, 1), k=150))
        assert native_steps(native, state) == [(0, tuple(state[sources.get(k, k)] for k in range(150)))]
    assert native.assembly.count("\n") < 2 * len(sources)
