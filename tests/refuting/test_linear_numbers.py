"""Linear numbers against plain integers."""

import operator
from itertools import product

import pytest

from conclave.refuting.walks.linear_numbers import NotLinear, Validity, coefficients, linear

RELATIONS = (operator.eq, operator.ne, operator.lt, operator.le, operator.gt, operator.ge)
LINES = list(product(range(-7, 8, 2), range(-2, 4)))


@pytest.mark.parametrize("relation", RELATIONS)
def test_a_comparison_notes_the_first_round_with_another_answer(relation):
    for (a, b), (c, d) in product(LINES, repeat=2):
        validity = Validity()
        answer = relation(linear(a, b, validity), linear(c, d, validity))
        changes = (k for k in range(30) if relation(a + b * k, c + d * k) != answer)
        assert validity.rounds == next(changes, None)


@pytest.mark.parametrize(
    "text", ["3 - x", "x + x - 1", "-2 * x", "x * 6 // 3", "(x * 4 + 3) % -2", "abs(x)", "max(x, 2)"]
)
def test_arithmetic_is_right_in_all_valid_rounds(text):
    for a, b in LINES:
        validity = Validity()
        start, slope = coefficients(eval(text, {"x": linear(a, b, validity)}))
        for k in range(validity.rounds or 20):
            assert start + slope * k == eval(text, {"x": a + b * k})


@pytest.mark.parametrize("text", ["x * x", "x % 2", "range(x)", "[1, 2][x]", "x in {9}", "int(x)", "x & 1", "x < 9.5"])
def test_no_operation_reads_the_value_of_one_round(text):
    with pytest.raises(NotLinear):
        eval(text, {"x": linear(1, 1, Validity())})
