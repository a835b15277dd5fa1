"""An unknown names what took the time, as ``--plan`` lists it, and a smaller question, without a further line."""

from dataclasses import replace

import pytest

from conclave.base.deadline import Cause
from conclave.base.text import Text
from conclave.command.show_verdicts import verdicts_text
from conclave.command.time_spent import time_clauses
from conclave.loading.find_model import find_model
from conclave.questions.unknown import all_unknown, stop_with_remedy
from conclave.semantics.requests.request import Request
from conclave.semantics.results.reasons import TimeSpent
from conclave.semantics.results.weaker import WeakerAnswer
from conclave.workers.log import new_entry
from tests.language.own_names import define


def out_of_time(reason="out of time", n=5):
    model = find_model("bully-timed")(n=n, crashes=1, restarts=0, slow_links=1)
    return all_unknown(Request(model), "explorer", stop_with_remedy(Cause.TIME, reason))


def clauses(result, activities, *answers):
    """Two searches take 3 s of 10, and one in a worker does not count."""
    entry = new_entry("explorer", result.model)
    entries = [replace(entry, seconds=1), replace(entry, seconds=2), replace(entry, seconds=9, is_in_worker=True)]
    verdict = result.verdicts[0].revise_undecided(weaker=answers)
    return "".join(time_clauses(result.model, verdict, entries, activities, 10))


@pytest.mark.parametrize(
    ("n", "activities", "expected"),
    [
        (5, {"compilation": 2.5}, "; 30% went into searches; slow_links=0 asks less"),
        (5, {"compilation": 6}, "; 60% went into compilation; n=4 asks less"),
        (3, {"waiting for cheaper searches": 4}, "; 70% went into searches; slow_links=0 asks less"),
    ],
)
def test_the_longest_row_of_the_plan_is_named(n, activities, expected):
    assert clauses(out_of_time(n=n), activities) == expected


DRAWS = """
from conclave import *

class Tickets(Model):
    ticket = Var(Range({size}))

    @rule(number=Uniform(Range({size})))
    def draw(self, number):
        self.ticket = number
"""


@pytest.mark.parametrize(("size", "is_named"), [(16, False), (17, True)])
def test_a_wide_draw_is_named_first(size, is_named):
    request = Request(define(DRAWS.format(size=size))["Tickets"]())
    result = all_unknown(request, "explorer", stop_with_remedy(Cause.TIME, "out of time"))
    cause = f"; draw draws number from {size} values, and a smaller range asks less"
    assert clauses(result, {}) == cause * is_named + "; 30% went into searches"


def test_nothing_is_said_twice():
    result = out_of_time(Text("out of time", TimeSpent("; 70% of it went into compilation")), n=3)
    assert clauses(result, {}, WeakerAnswer({"slow_links": 0}, True, "")) == "; crashes=0 asks less"


def test_a_clause_moves_to_a_line_that_has_room(monkeypatch):
    monkeypatch.setattr("conclave.command.terminal.PIPED_WIDTH", 120)
    result = out_of_time("out of time" + "; and so on" * 6)
    lines = verdicts_text(result, on_time=["; n=4", "; 60% went into compilation", "; " + "x" * 120]).splitlines()
    assert len(lines) == len(verdicts_text(result).splitlines())
    assert lines[0].endswith("and so on; n=4")
    assert lines[1].endswith("for the same reason; 60% went into compilation")
