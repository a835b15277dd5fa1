"""The simplest fraction of an interval, and the common denominator of rounded numbers."""

from __future__ import annotations

from fractions import Fraction
from math import ceil, lcm

import numpy as np
from hypothesis import given
from hypothesis import strategies as st

from conclave.engines.probability.values import common_denominator, simplest_fraction

small = st.fractions(0, 9, max_denominator=40)


@given(small, small)
def test_no_fraction_between_is_simpler(one: Fraction, other: Fraction) -> None:
    low, high = sorted([one, other])
    found = simplest_fraction(low, high)
    assert low <= found <= high
    assert not any(Fraction(ceil(low * below), below) <= high for below in range(1, found.denominator))


@given(st.lists(small, min_size=1, max_size=4))
def test_rounded_numbers_have_the_denominator_of_the_true_ones(numbers: list[Fraction]) -> None:
    rounded = np.array([float(number) for number in numbers]) + 1e-13
    assert common_denominator(rounded, 1e-11) == lcm(*(number.denominator for number in numbers))


def test_no_denominator_is_guessed_from_uncertain_numbers() -> None:
    assert common_denominator(np.sqrt([2.0, 3.0, 5.0, 7.0]), 1e-10) is None
