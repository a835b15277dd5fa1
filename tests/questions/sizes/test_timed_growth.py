"""A number that a timer raises gets its bound after a few searches, unless it ends soon."""

from contextlib import suppress

import pytest

from conclave.base.deadline import Deadline, GaveUp
from conclave.checking.dispatch import dispatch
from conclave.refuting.growth.timed_growth import find_timed_growth
from conclave.semantics.requests.request import Request
from conclave.verdicts.cutoffs import with_cutoffs
from conclave.workers.log import recording
from tests.language.snippets import load_class

WATCHED = """
from conclave import *

class Watched(Model):
    count = Var(int)
    seen = Var(int)

    @timeout(after=30)
    def write(self):
        x = self.count
        self.count = {written}

    @timeout(after={period})
    def read(self):
        x = self.count
        self.seen = {read}
"""


def answer(written, read, period, max_searches):
    model = load_class(WATCHED.format(written=written, read=read, period=period))()
    with recording() as searches:
        deadline = Deadline(is_needless=lambda: len(searches) > max_searches)
        return with_cutoffs(dispatch(Request(model, deadline=deadline), "explorer")).verdict("no model error")


@pytest.mark.parametrize(
    ("written", "read", "period"),
    [
        ("x + 1", "2 * x", 71),
        ("2 * x + 1", "x", 71),
        ("(x + 1) % 65536", "x", 71),
        ("(x + 1) % 65536", "x", 60),
        ("x - 1", "x", 71),
    ],
)
def test_a_number_without_a_near_end_gets_a_bound(written, read, period):
    verdict = answer(written, read, period, max_searches=5)
    assert verdict.sign == "◐" and verdict.qualifier.startswith(" while count")


@pytest.mark.parametrize(
    "written",
    ["(x + 1) % 40", "min(x + 1000, 20000)", pytest.param("min(x + 1, 1100)", marks=pytest.mark.full)],
)
def test_a_number_with_a_near_end_is_searched(written):
    assert answer(written, "x % 2", 71, max_searches=10).sign == "✓"


STOPPED = """
from conclave import *

class Stopped(Model):
    count = Var(int)
    polls = Var(int)

    @timeout(after=1000)
    def write(self):
        when({guard})
        self.count += 1 + self.count % 1

    @timeout(after={period})
    def poll(self):
        when({guard})
        self.polls += 1
"""


@pytest.mark.parametrize(
    ("guard", "period", "ends"),
    [
        ("self.count // 10_000 == 0", 2510, True),
        ("self.count + 10_000 > 0", 2510, False),
        ("self.count // 50 < 30", 2510, True),
        ("self.polls < 500", 2510, True),
        ("self.polls == 0", 1_100_010, True),
    ],
)
def test_a_number_that_a_constant_or_a_timer_stops_gets_no_bound(monkeypatch, guard, period, ends):
    climbs = []

    def watch(trace, size):
        climb = find_timed_growth(trace, size)
        if len(trace.steps) > 16:  # a shorter run is not continued
            climbs.append(climb)
        return climb

    monkeypatch.setattr("conclave.refuting.growth.timed_growth.find_timed_growth", watch)
    model = load_class(STOPPED.format(guard=guard, period=period))()
    with suppress(GaveUp):
        dispatch(Request(model, deadline=Deadline(is_needless=lambda: bool(climbs))), "explorer")
    assert (climbs[0] is None) == ends
