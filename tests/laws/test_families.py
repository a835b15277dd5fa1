"""The laws would be vacuous for a family whose members all have the same verdicts."""

import pytest

from tests.laws.question import HOLDS, VIOLATED, answer
from tests.laws.subjects import TIMED_FAMILIES, UNTIMED_FAMILIES, generated, subject


@pytest.mark.full
@pytest.mark.parametrize("family", TIMED_FAMILIES + UNTIMED_FAMILIES)
def test_a_property_holds_for_some_members_and_is_violated_by_others(family: str) -> None:
    holding = set()
    violated = set()
    for name in generated(family):
        found = answer(subject(name))
        holding |= found.having(HOLDS)
        violated |= found.having(VIOLATED)
        if holding & violated:
            break
    assert holding & violated
