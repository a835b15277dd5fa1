"""Every operator, as a Z3 term, has the value that direct evaluation gives it."""

from __future__ import annotations

from random import Random
from typing import Any

import pytest
import z3
from hypothesis import given, settings
from hypothesis import strategies as st

from conclave.engines.smt.numbers import Number, rebase
from conclave.engines.smt.queue_slots import SlotQueue
from conclave.engines.smt.translate import Translator
from conclave.engines.smt.variables import literal
from conclave.semantics.transitions.evaluate_expr import evaluate
from conclave.semantics.transitions.expr import Sort
from tests.random_cases import cases
from tests.semantics.native.expressions import random_case, undefined

pytestmark = pytest.mark.soundness


def plain(value: Any) -> Any:
    """The value of a translated expression without variables."""
    if isinstance(value, Number):
        width = max(1, value.width)
        return value.low + z3.simplify(rebase(value, value.low, width)).as_long()
    if isinstance(value, SlotQueue):
        count = sum(z3.is_true(z3.simplify(used)) for used in value.used)
        items = [z3.simplify(item).as_long() for item in value.items]
        assert all(item == 0 for item in items[count:]), "an unused slot is not 0"
        return tuple(items[:count]) if value.bits else (0,) * count
    return z3.is_true(z3.simplify(value))


@settings(max_examples=cases(150))
@given(st.integers(0, 2**32))
def test_values_are_those_of_direct_evaluation(seed: int) -> None:
    case = random_case(Random(seed))
    cells = case.system.cells
    known = {number: literal(cells[number], value) for number, value in enumerate(case.state)}
    translator = Translator(known)
    for root in case.roots:
        if not undefined(root, case.state):
            expected = evaluate([root], case.state)[0]
            found = plain(translator.value(root))
            assert found == (bool(expected) if root.kind is Sort.BOOL else expected), root
