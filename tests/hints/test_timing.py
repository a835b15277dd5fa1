"""The notes on timing that is written by hand, and that following a note hides no bug."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from conclave import check
from conclave.explaining.advice.terms import declare_term
from tests.language.snippets import load_class
from tests.random_cases import cases

pytestmark = pytest.mark.usefixtures("trials")

VOTE = """
from conclave import *

class Vote(Election):
    claims = ("uniqueness", "termination")
    n = Param(2)
    Message = Record(is_vote=bool, term=int)
    term = Map(Election.Node, int)
    leads = Map(Election.Node, bool)
    net = Network(Election.Node, carries=Message)

    {decorator}
    def stand(self, i):
        when(not any(self.leads.values()))
        {guard}
        within(self.term[i] < 2)
        self.term[i] += 1
        self.net.send(i, 1 - i, self.Message(is_vote=False, term=self.term[i]))

    @receive(net)
    def on_message(self, i, sender, message):
        if not message.is_vote and message.term {comparison} self.term[i]:
            self.leads[i] = self.leads[i] and message.term == self.term[i]
            self.term[i] = message.term
            self.net.send(i, sender, self.Message(is_vote=True, term=message.term))
        elif message.is_vote and message.term == self.term[i]:
            self.leads[i] = True

    def is_quiet(self):
        return self.net.count(0, 1) + self.net.count(1, 0) == 0

    def is_leader(self, i):
        return self.leads[i]

    def term_of(self, i):
        return self.term[i]
"""
RULE = "@rule(i=Election.Node)"
RANDOM = "@timeout(i=Election.Node, random=True)"


def vote(decorator=RULE, guard="", votes_twice=False):
    return load_class(VOTE.format(decorator=decorator, guard=guard, comparison=">=" if votes_twice else ">"))


def test_a_split_vote_leads_to_a_timeout_that_ends_it():
    notes = check(vote()).notes
    assert any("in place of @rule for stand" in note and " hold" in note for note in notes)
    assert check(vote(RANDOM)).holds


@pytest.mark.parametrize(
    "guard",
    [
        "when(self.is_quiet())",
        "when(not self.net.between(0, 1) and not self.net.between(1, 0))",
        "waiting = self.net.count(0, 1) + self.net.count(1, 0); is_idle = waiting == 0; when(is_idle)",
    ],
)
def test_a_guard_that_hides_a_bug_is_named_and_the_remedy_shows_the_bug(guard):
    run = check(vote(guard=guard, votes_twice=True), properties="uniqueness")
    assert run.holds
    assert ["read the messages in transit" in line and "@timeout" in line for line in run.assumptions] == [True]
    assert "uniqueness" in check(vote(RANDOM, votes_twice=True)).violated


def test_a_bound_on_a_link_is_no_such_guard():
    run = check(vote(guard="within(self.net.count(i, 1 - i) < 2)"), properties="uniqueness")
    assert [one.stored for one in run.verdict("uniqueness").assumptions] == ["reads leads in stand"]


RETRY = """
from conclave import *

class Retry(Election):
    claims = ("uniqueness",)
    net = Network(Election.Node, carries=bool)

    {decorator}
    def retry(self, i):
        when(i == 0)
        self.net.send(0, 1, True)

    @receive(net)
    def on_message(self, i, sender, message):
        if i == 1:
            self.net.send(1, 2, True)

    def is_leader(self, i):
        return i == 0
"""


def test_a_link_that_fills_leads_to_a_timeout_and_not_to_a_guard():
    reason = check(load_class(RETRY.format(decorator=RULE)), engine="explorer").verdict("uniqueness").reason
    assert "If a timer drives retry, write @timeout" in reason and "when(" not in reason
    assert check(load_class(RETRY.format(decorator=RANDOM)), early_timeouts=1).holds


LEASE = """
from conclave import *

class Lease(Election):
    claims = ("recovery",)
    n = Param(1)
    lease = Timer(Election.Node, most=2)

    @rule(i=Election.Node, prompt={prompt})
    def renew(self, i):
        when(self.lease[i] < 2)
        self.lease[i] = 2

    def is_leader(self, i):
        return self.lease[i] > 0

    def leader_of(self, i):
        return i if self.is_leader(i) else None
"""


def test_a_loop_of_late_steps_is_a_violation_and_prompt_is_named_as_an_assumption():
    late = check(load_class(LEASE.format(prompt=False)))
    assert late.violated and not any("prompt" in note for note in late.notes)
    run = check(load_class(LEASE.format(prompt=True)))
    assert run.holds and ["while renew is enabled (prompt=True)" in line for line in run.assumptions] == [True]


CLOCKS = """
from conclave import *

class Numbers(Election):
    claims = ("uniqueness",)
    n = Param(2)
    {name} = Map(Election.Node, int)
    leads = Map(Election.Node, bool)
    net = Network(Election.Node, carries=int)

    @rule(i=Election.Node)
    def take(self, i):
        when(self.{name}[i] == 0)
        self.{name}[i] = i + {start}
        self.leads[i] = True
        self.net.send(i, 1 - i, self.{name}[i])

    @receive(net)
    def on_number(self, i, sender, number):
        {on_number}

    def is_leader(self, i):
        return self.leads[i]
"""


@settings(max_examples=cases(24), derandomize=True)
@given(st.sampled_from(["clock", "number", "round", "version"]), st.integers(1, 3), st.booleans())
def test_term_of_is_proposed_for_a_term_and_not_for_a_logical_clock(name, start, is_clock):
    on_number = f"self.{name}[i] = max(self.{name}[i], number) + 1"
    if not is_clock:
        on_number = f"self.leads[i] &= number < self.{name}[i]; self.{name}[i] = max(self.{name}[i], number)"
    run = check(load_class(CLOCKS.format(name=name, start=start, on_number=on_number)))
    verdict = run.violated["uniqueness"]
    proposals = [suggestion.label for suggestion in declare_term(run, verdict, verdict.trace)]
    assert len(proposals) == (not is_clock)
    assert all("allows one leader in each term" in label for label in proposals)
