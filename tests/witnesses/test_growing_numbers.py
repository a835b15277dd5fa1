"""A number without a range is saturated only as far as no run can tell."""

import pytest

from conclave import Model, Network, Param, Range, Var, eventually, invariant, receive, rule, temporal, when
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


class Polling(Model):
    """Each request replaces the last. No request is sent twice, so even strong fairness delivers none."""

    serial = Var(int)
    first = Var(int)
    is_answered = Var(bool)
    net = Network(Range(2), carries=int, capacity=1)

    @rule
    def ask(self):
        when(not self.is_answered)
        self.serial += 1
        self.net.drop(0, 1)
        self.net.send(0, 1, self.serial)

    @receive(net, fair="strong")
    def answer(self, i, sender, serial):
        self.is_answered = serial > self.first

    def has_answer(self):
        return self.is_answered

    @temporal
    def gets_an_answer(self):
        return eventually(self.has_answer)


def test_saturated_messages_do_not_count_as_one_for_strong_fairness():
    assert marks(Polling, "gets an answer") != "✓"
