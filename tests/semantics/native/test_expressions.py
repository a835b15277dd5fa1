"""Every operator as native code against its plain meaning, on random expressions."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from conclave.semantics.native.compiled import NativeSystem, compile_native
from conclave.semantics.transitions.evaluate_expr import evaluate
from conclave.semantics.transitions.expr import Op, postorder
from tests.generation.drawing import seeded
from tests.random_cases import cases
from tests.semantics.native.calling import native_mask, native_words, unpacked
from tests.semantics.native.expressions import Case, random_cases, undefined


@pytest.mark.soundness
@seeded(cases(150))
@given(st.sampled_from([False, False, False, True]), random_cases())
def test_random_expressions(is_optimized: bool, case: Case) -> None:
    native = compile_native(case.system, optimized=is_optimized)
    compare_steps(case, native)
    compare_predicates(case, native)


def compare_steps(case: Case, native: NativeSystem) -> None:
    """Each step writes the value of its expression, and nothing else."""
    found = native_words(native, case.state)
    instances = case.system.instances
    if any(evaluate([instance.error for instance in instances], case.state)):
        assert found is None
        return
    assert found is not None
    targets = dict(found)
    labels = []
    for instance, root, result in zip(instances, case.roots, case.results, strict=True):
        (enabled,) = evaluate([instance.guard], case.state)
        if not enabled:
            continue
        label = instance.label
        if instance.message_code is not None:
            label += evaluate([instance.message_code], case.state)[0]
        labels.append(label)
        if not undefined(root, case.state):
            (value,) = evaluate([root], case.state)
            expected = list(case.state)
            expected[result] = value if isinstance(value, tuple) else int(value)
            assert unpacked(native, targets[label]) == tuple(expected), root
    assert list(targets) == labels


def compare_predicates(case: Case, native: NativeSystem) -> None:
    """Each truth value has its bit, in both ways to ask for it."""
    violated = native_mask(native, native.check, case.state)
    holds = native_mask(native, native.predicates_address(case.system.predicates), case.state)
    faults = evaluate([predicate.error for predicate in case.system.predicates], case.state)
    assert violated >> 62 == holds >> 62 == any(faults)
    for bit, (predicate, fault) in enumerate(zip(case.system.predicates, faults, strict=True)):
        if not undefined(predicate.value, case.state):
            (value,) = evaluate([predicate.value], case.state)
            assert bool(violated >> bit & 1) is bool(not value or fault), predicate.value
            assert bool(holds >> bit & 1) is bool(value and not fault), predicate.value


def test_the_random_expressions_have_every_operator() -> None:
    seen = {}

    @seeded(40)
    @given(random_cases())
    def note_operators(case: Case) -> None:
        for root in case.roots:
            if not undefined(root, case.state):
                seen.update(dict.fromkeys(expr.op for expr in postorder([root])))

    note_operators()
    assert set(seen) == {op for op in vars(Op).values() if isinstance(op, Op)} - {Op.ENTRY}  # see test_tables.py
