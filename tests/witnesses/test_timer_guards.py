"""A timer stops when any guard of its timeout fails, wherever that guard stands."""

import pytest

from conclave import Election, Map, Model, Param, Range, Var, check, invariant, rule, timeout, when
from tests.witnesses.marks import marks

pytestmark = pytest.mark.soundness


class Blinking(Election):
    """A node is suspicious for 30 at a time, so only a shorter patience lets it take over."""

    n = Param(2)
    patience = Param(50)
    place = Param(0)
    is_calm = Map(Election.Node, bool)
    leads = Map(Election.Node, bool)

    @timeout(i=Election.Node, after=30)
    def blink(self, i):
        self.is_calm[i] = not self.is_calm[i]

    @timeout(i=Election.Node, after=patience)
    def take_over(self, i):
        when(not self.leads[i])
        self.leads[i] = True
        self.guard_at(0, i)
        if not self.is_calm[i]:
            self.leads[i] = True
        else:
            self.guard_at(1, i)
            if self.place == 1:
                return
        self.guard_at(2, i)

    def guard_at(self, place, i):
        when(place != self.place or not self.is_calm[i])

    def is_leader(self, i):
        return self.leads[i]


@pytest.mark.filterwarnings("ignore:no node leads")
@pytest.mark.parametrize("place", range(3))
def test_a_guard_behind_an_assignment_resets_the_timer(place):
    settings = {"place": place, "resolution": 10, "properties": "uniqueness"}
    assert check(Blinking, **settings).verdict("uniqueness").is_proof
    assert check(Blinking, patience=20, **settings).violated


class Queue(Model):
    """Six jobs wait until 41, so `close` comes at 41 + 73, after the alarm at 97. Its guard counts them in a loop.

    The jobs arrive only after a code of twelve digits, so that no random run gets there.
    """

    digits = Var(Range(14))
    jobs = Var(Range(1000))
    is_closed = Var(bool)
    has_rung = Var(bool)

    @rule(digit=Range(5))
    def dial(self, digit):
        when(self.digits < 12)
        self.digits = self.digits + 1 if digit == self.digits % 5 else 13
        self.jobs = 6 if self.digits == 12 else 0

    def count_jobs(self):
        count = 0
        while count != self.jobs:
            count += 1
        return count

    def is_open(self):
        return self.digits == 12 and not self.is_closed

    @timeout(after=41)
    def serve(self):
        when(self.jobs > 0)
        self.jobs = 0

    @timeout(after=73)
    def close(self):
        when(self.is_open() and self.count_jobs() == 0)
        self.is_closed = True

    @timeout(after=97)
    def ring(self):
        when(self.is_open() and not self.has_rung)
        self.has_rung = True

    @invariant
    def stays_silent(self):
        return not self.has_rung


def test_a_timer_waits_for_a_guard_whose_method_has_a_long_loop():
    assert marks(Queue, "stays silent") == "✗"
