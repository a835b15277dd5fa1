"""A loop of growth that is too long to list says how long it is."""

import pytest

from conclave import Fifo, Model, Param, Range, Var, check, rule, when

pytestmark = pytest.mark.soundness


class Laps(Model):
    length = Param(2)
    place = Var(Range(length))
    laps = Fifo(bool)

    @rule(start=Range(length))
    def move(self, start):
        when(self.place == start)
        self.place = (self.place + 1) % self.length
        if self.place == 0:
            self.laps.append(True)


@pytest.mark.parametrize("length", range(7, 11))
def test_a_loop_is_listed_whole_or_counted(length):
    reason = check(Laps, length=length, engine="explorer", seconds=20).verdict("no model error").reason
    loop = reason.partition("can be repeated")[0].rpartition("loop")[2]
    assert loop.count("move(") == length or f"of {length} steps (the last {loop.count('move(')} are" in loop
