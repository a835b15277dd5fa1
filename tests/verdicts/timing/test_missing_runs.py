"""A property that needs some run is not violated because a default limit leaves that run out."""

import pytest

from conclave import check
from conclave.semantics.requests.widening import WIDENING_SECONDS
from tests.language.snippets import load_class
from tests.verdicts.timing.counting_standby import standby

PROPERTIES = """
    def has_taken_over(self):
        return self.leads[1]

    @reachable
    def witness(self):
        return self.leads[1]

    @temporal
    def formula(self):
        p = atom(self.has_taken_over)
        return {formula}
"""
RETRIES = """
from conclave import *

class Retries(Model):
    retries = Var(Range(4))
    is_answered = Var(bool)

    @rule
    def answer(self):
        when(not self.is_answered)
        self.is_answered = True

    @timeout
    def retry(self):
        when(not self.is_answered and self.retries < 2)
        self.retries += 1

    def gives_up(self):
        return self.retries == {retries}

    @temporal
    def formula(self):
        return EF(self.gives_up)
"""


def signs(formula, **options):
    """The standby takes over after 800, and the default stall is 200."""
    cls = standby("up", "alone", 8, 100, PROPERTIES.format(formula=formula))
    result = check(cls, properties=["witness", "formula"], engine="explorer", **options)
    return result.verdict("witness").sign + result.verdict("formula").sign


@pytest.mark.parametrize("fault", [{}, {"slow_links": 0, "pauses": 1}], ids=str)
def test_only_a_stall_that_is_given_refutes(fault):
    assert signs("EF(p)", **fault) == "??"
    assert signs("EF(p)", longest_stall=200, **fault) == "✗✗"


def test_wider_limits_find_the_run(monkeypatch):
    assert signs("~AG(~p)", wider=2) == "??"
    assert signs("~AG(~p)", wider=4) == "✓◐"
    monkeypatch.setenv(WIDENING_SECONDS, "600")
    cls = standby("up", "alone", 8, 100, PROPERTIES.format(formula="p"))
    assert check(cls, properties="witness").verdict("witness").has_witness


@pytest.mark.parametrize("formula", ["AG(EF(p))", "AG(p)"])
def test_a_violation_stands_if_no_stall_can_help(formula):
    assert signs(formula) == "?✗"


@pytest.mark.parametrize(("retries", "given", "sign"), [(2, {}, "?"), (2, {"early_timeouts": 1}, "✗"), (3, {}, "✗")])
def test_the_default_number_of_early_timeouts_refutes_nothing(retries, given, sign):
    assert check(load_class(RETRIES.format(retries=retries)), **given).verdict("formula").sign == sign
