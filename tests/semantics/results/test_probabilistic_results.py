"""Numbers that are known exactly, or nearly."""

from __future__ import annotations

from fractions import Fraction

import pytest

from conclave.semantics.results.probabilistic_results import Value

pytestmark = pytest.mark.quick


@pytest.mark.parametrize(
    ("low", "high", "words"),
    [
        ("8/3", "8/3", "8/3"),
        ("16", "16", "16"),
        ("11.99999999999", "12.00000000001", "≈12.000000000"),
        ("2.66665", "2.66672", "≈2.667"),
        ("1", "2", "1 to 2"),
    ],
)
def test_only_certain_digits_are_shown(low: str, high: str, words: str) -> None:
    assert str(Value(Fraction(low), Fraction(high))) == words
