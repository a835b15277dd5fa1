"""A zone covers another only if it allows all of its steps, whichever clock makes the difference."""

import pytest

from conclave import Election, Map, Optional, Param, Range, Var, invariant, rule, timeout, when
from conclave.checking.dispatch import dispatch
from conclave.semantics.requests.request import Request

pytestmark = pytest.mark.soundness

LAST_ROUND = 5


class Handicap(Election):
    """Two ways lead to the location in which all nodes run, and only the second lets the underdog win.

    On the first, the other nodes start early by any time, which gives a wide zone. The second has more steps, so the
    search finds it later. Its narrow zone exceeds the wide one only by the underdog's head start.
    """

    n = Param(3)
    underdog = Param(0)
    head_start = Param(0)

    round = Var(Range(LAST_ROUND + 1))
    is_announced = Var(bool)
    is_running = Map(Election.Node, bool)
    winner = Var(Optional(Election.Node))

    @timeout(by=None, after=1)
    def postpone(self):
        when(not self.is_announced and self.round < LAST_ROUND)
        self.round += 1

    @timeout(by=None, after=1)
    def announce(self):
        when(not self.is_announced and self.round in (0, LAST_ROUND))
        self.is_announced = True

    @timeout(i=Election.Node, after=(1, 30))
    def start_early(self, i):
        when(self.is_announced and self.round == 0 and i != self.underdog and not self.is_running[i])
        self.is_running[i] = True

    @timeout(i=Election.Node, after=lambda m, i: 20 - m.head_start)
    def start_ahead(self, i):
        when(self.is_announced and self.round == LAST_ROUND and i == self.underdog and not self.is_running[i])
        self.is_running[i] = True

    @timeout(by=None, after=20)
    def start_all(self):
        when(self.is_announced and not all(self.is_running.values()))
        self.round = 0
        for i in self.Node:
            self.is_running[i] = True

    @timeout(i=Election.Node, after=lambda m, i: (101, 100, 500)[(i - m.underdog) % 3])
    def finish(self, i):
        when(self.is_running[i] and self.winner is None)
        self.winner = i

    def is_leader(self, i):
        return self.winner == i

    @invariant
    def underdog_loses(self):
        return self.winner != self.underdog


class Gate(Election):
    """A gate opens at time 20, or after a detour at ``opening``. The underdog wins only if it starts at once then."""

    n = Param(2)
    opening = Param(20)

    round = Var(Range(LAST_ROUND + 1))
    is_open = Var(bool)
    is_running = Var(bool)
    is_over = Var(bool)
    has_won = Var(bool)

    @timeout(by=None, after=(1, 30))
    def detour(self):
        when(not self.is_open and self.round < LAST_ROUND)
        self.round += 1

    @timeout(by=None, after=20)
    def open_directly(self):
        when(not self.is_open and self.round == 0)
        self.is_open = True

    @timeout(by=None, after=opening)
    def open_after_detour(self):
        when(not self.is_open)
        if self.round == LAST_ROUND:
            self.is_open = True
            self.round = 0

    @timeout(by=None, after=10)
    def finish(self):
        when(self.is_running and not self.is_over)
        self.has_won = True

    def is_leader(self, i):
        return i == 0

    @invariant
    def underdog_loses(self):
        return not self.has_won


class LateGate(Gate):
    """Only the zone of the later opening has the clock of ``start`` at its lower bound."""

    is_too_early = Var(bool)

    @timeout(by=None, after=(21, 35))
    def start(self):
        when(not self.is_running and not self.is_too_early)
        self.is_running = self.is_open
        self.is_too_early = not self.is_open

    @timeout(by=None, after=10)
    def end(self):
        when(self.is_open and not self.is_over)
        self.is_over = True


class EarlyGate(Gate):
    """The opening starts no clock, so its two zones differ only in their earliest time."""

    @rule(by=None, fair=None)
    def start(self):
        when(self.is_open and not self.is_running)
        self.is_running = True

    @timeout(by=None, after=29)
    def end(self):
        when(not self.is_over)
        self.is_over = True


def sign_of(model: Election) -> str:
    result = dispatch(Request(model, properties=["underdog loses"], prefers_zones=True), "explorer")
    assert result.figures.has_zones
    return result.verdict("underdog loses").sign


def test_one_tick_of_any_clock_decides_a_race() -> None:
    assert [sign_of(Handicap(underdog=node, head_start=1)) for node in range(3)] == ["✗"] * 3
    assert sign_of(Handicap(head_start=0)) == "✓"


def test_a_clock_at_its_lower_bound_is_not_covered_by_a_younger_one() -> None:
    assert [sign_of(LateGate(opening=time)) for time in (20, 21)] == ["✓", "✗"]


def test_a_zone_is_not_covered_by_one_that_begins_later() -> None:
    assert [sign_of(EarlyGate(opening=time)) for time in (20, 19)] == ["✓", "✗"]
