"""A number that ends too late for a search gets a bound, and one that a search can follow to its end gets none."""

import pytest

from conclave import check
from tests.language.snippets import load_class

COUNTERS = """
from conclave import *

class Counters(Model):
    Owner = Range({owners})
    count = Map(Owner, int)

    @rule(i=Owner)
    def advance(self, i):
        x = self.count[i]
        self.count[i] = {successor}

    @invariant
    def fine(self):
        x = self.count[0]
        return {condition}
"""
BACKOFF = """
from conclave import *

class Backoff(Model):
    waited = Var(int)
    delay = Var(int, initial=1)

    @rule
    def wait(self):
        self.waited += 1
        if self.waited >= self.delay:
            self.waited = 0
            self.delay *= 2
"""


def checked(successor, owners=1, condition="x >= 0"):
    cls = load_class(COUNTERS.format(successor=successor, owners=owners, condition=condition))
    return check(cls, engine="explorer", bounded=True)


@pytest.mark.parametrize(
    "successor",
    ["(x + 1) % 65536", "(x + 1) & 0xFFFF", "0 if x == 65535 else x + 1", "min(x + 1, 10**8)", "x * x + 2"],
)
def test_a_number_that_ends_too_late_gets_a_bound(successor):
    assert checked(successor, owners=2).verdict("fine").qualifier == " while count < 16"


@pytest.mark.parametrize("successor", ["min(2 * x + 1, 2**28)", "(2 * x + 1) % 2**28"])
def test_a_number_that_doubles_beyond_any_size_gets_a_bound(successor):
    assert checked(successor).verdict("fine").sign == "◐"


@pytest.mark.full
def test_a_search_that_outgrows_its_estimate_falls_back_to_the_bound():
    """The first values are far apart, but each number has 1 170 in all."""
    assert checked("(2 * x + 1) % 65521", owners=3).verdict("fine").qualifier == " while count < 16"


def test_a_number_that_doubles_in_ever_longer_rounds_gets_a_bound():
    assert check(load_class(BACKOFF), engine="explorer", bounded=True).verdict("no model error").sign == "◐"


@pytest.mark.parametrize(
    ("successor", "owners", "states"),
    [("(x + 1) % 65536", 1, 65536), ("min(x + 1, 5000)", 1, 5001), ("min(2 * x + 1, 2**20 - 1)", 2, 21**2)],
)
def test_an_affordable_end_is_searched(successor, owners, states):
    result = checked(successor, owners)
    assert result.verdict("fine").sign == "✓"
    assert result.figures.states == states


@pytest.mark.parametrize(
    ("successor", "owners", "values"),
    [("min(2 * x + 1, 30000)", 5, 16), ("min(max(2 * x, 100), 60000)", 5, 12), ("min(3 * x + 1, 10**6)", 4, 15)],
)
def test_capped_back_offs_have_few_values_and_are_searched(successor, owners, values):
    result = checked(successor, owners)
    assert result.verdict("fine").sign == "✓"
    assert result.figures.states == values**owners


@pytest.mark.parametrize("condition", ["not (x > 1e19)", "x != 1e19", "1e300 >= x", "self.count[1] - x > -1e19"])
def test_a_growing_number_passes_any_finite_float(condition):
    assert checked("x + 1", 2, condition).verdict("fine").sign == "◐"


def test_a_growing_number_stays_below_infinity():
    assert checked("x + 1", condition="x < 1e999").verdict("fine").sign == "✓"
