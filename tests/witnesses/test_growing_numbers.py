"""A number without a range keeps its exact value if a run can count it back, or compute with it."""

import pytest

from conclave import Model, Param, Range, Var, invariant, rule, when
from tests.witnesses.marks import marks

pytestmark = pytest.mark.soundness


class Stock(Model):
    """Goods are stored, and then sold one by one. The 25th sale needs a stock of 25."""

    way = Param(0)
    stock = Var(int)
    removed = Var(int)
    sold = Var(Range(26))

    @rule
    def store(self):
        when(self.sold == 0)
        self.stock += 1

    @rule
    def sell(self):
        when(self.stock > self.removed and self.sold < 25)
        self.sold += 1
        if self.way == 0:
            self.stock -= 1
        elif self.way == 1:
            self.stock = self.stock - 1
        else:
            self.removed += 1

    @invariant
    def sells_less(self):
        return self.sold < 25


@pytest.mark.parametrize("way", range(3), ids=["decrement", "difference", "another number catches up"])
def test_a_number_that_is_counted_back_is_not_saturated_too_early(way):
    assert marks(Stock, "sells less", way=way) == "✗"
