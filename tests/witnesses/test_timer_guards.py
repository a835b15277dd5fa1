"""A timer stops when any guard of its timeout fails, wherever that guard stands."""

import pytest

from conclave import Election, Map, Param, check, timeout, when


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


@pytest.mark.soundness
@pytest.mark.parametrize("place", range(3))
def test_a_guard_behind_an_assignment_resets_the_timer(place):
    settings = {"place": place, "resolution": 10, "properties": "uniqueness"}
    assert check(Blinking, **settings).holds
    assert check(Blinking, patience=20, **settings).violated
