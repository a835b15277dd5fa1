"""The deciding lines of safety violations. Each expected step and value follows from its model's shortest run."""

from typing import Any, Literal

import pytest

from conclave import (
    Election,
    Map,
    Model,
    Network,
    Optional,
    Param,
    Range,
    Timer,
    Var,
    always,
    check,
    invariant,
    receive,
    rule,
    step_property,
    temporal,
    timeout,
    when,
)
from conclave.base.errors import Position
from conclave.engines.counterexamples.slicing.entries import Entry, Role
from conclave.engines.counterexamples.slicing.selection import select_findings
from conclave.semantics.results.deciding_lines import DecidingLine, Reading


def brief(model: Any, prop: str, **parameters: Any) -> str:
    """Return the findings and lines that the default output shows."""
    verdict = next(one for one in check(model, properties=prop, **parameters).verdicts if one.trace is not None)
    rows = []
    for finding in verdict.deciding_lines:
        if not finding.is_detail:
            rows.append(finding.text)
            lines = (line for line in finding.lines if not line.is_detail)
            rows += (f"{line.source} | {'; '.join(map(str, line.readings))}" for line in lines)
    return "\n".join(rows)


class CheckThenAct(Election):
    holder = Var(Optional(Election.Node))
    saw_free = Map(Election.Node, bool)
    leads = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def look(self, i):
        when(self.holder is None)
        self.saw_free[i] = True

    @rule(i=Election.Node)
    def take(self, i):
        when(self.saw_free[i])
        self.holder = i
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]


def test_a_stale_flag_leads_to_its_condition_and_to_the_write_that_outdates_it():
    text = brief(CheckThenAct, "uniqueness", n=2)
    assert "when(self.holder is None) | holder = none from the start" in text
    assert "in step 3, through take" in text
    assert "but saw_free[" in text
    assert text.count("when(self.saw_free[i])") == 1
    assert "likewise node" in text


class Handover(Election):
    leads = Map(Election.Node, bool, initial=lambda m: [True, False])
    asked = Var(bool)
    busy = Var(bool, initial=True)
    net = Network(Election.Node, carries=Literal["ask", "grant"])

    @rule
    def ask(self):
        when(not self.asked)
        self.asked = True
        self.net.send(1, 0, "ask")

    @receive(net)
    def on_message(self, i, sender, message):
        if message == "grant":
            self.leads[i] = True
        elif self.leads[i]:
            self.net.send(i, sender, "grant")
            if not self.busy:
                self.leads[i] = False

    def is_leader(self, i):
        return self.leads[i]


@pytest.mark.middle
def test_the_slice_follows_a_message_and_shows_the_branch_that_skips_the_undoing():
    text = brief(Handover, "uniqueness", n=2)
    assert "node 1 leads since step 3, on grant from node 0, sent in step 2" in text
    assert "if self.leads[i] | leads[0] = True from the start" in text
    assert "if not self.busy | busy = True from the start" in text
    assert 'message == "grant"' not in text


class AlwaysGrants(Handover):
    @receive(Handover.net)
    def on_message(self, i, sender, message):
        if message == "ask":
            self.net.send(i, sender, "grant")
        else:
            self.leads[i] = True


@pytest.mark.middle
def test_a_dispatch_shows_if_it_is_the_only_condition_of_an_answer():
    assert 'if message == "ask"' in brief(AlwaysGrants, "uniqueness", n=2)


class EarlyTakeover(Election):
    margin = Param(4)
    left = Timer(most=6)
    leads = Map(Election.Node, bool)

    @timeout(i=Election.Node, after=lambda m, i: 1 + 2 * i)
    def take(self, i):
        when(not self.leads[i])
        if self.is_over():
            self.left = 6
            self.leads[i] = True

    @timeout(i=Election.Node, after=6)
    def step_down(self, i):
        when(self.leads[i])
        self.leads[i] = False

    def is_over(self):
        return self.left <= self.margin

    def is_leader(self, i):
        return self.leads[i]


@pytest.mark.middle
def test_timers_show_their_start_and_what_is_left_of_them():
    text = brief(EarlyTakeover, "uniqueness", n=2)
    assert "when take expires (timer ran 3 from the start)" in text
    assert "return self.left <= self.margin" in text
    assert "left = 4 down from 6 since step 2 (take" in text
    assert "margin = 4" in text
    assert "step_down(i=0)" in text
    assert "2 of 6" in text


class Tank(Model):
    is_open = Var(bool)
    level = Var(Range(4), initial=3)

    @rule
    def open(self):
        self.is_open = True

    @rule
    def drain(self):
        if self.is_open:
            self.empty()

    def empty(self):
        self.level = 0

    @invariant
    def filled(self):
        return self.level > 0

    @step_property
    def rises(self, after):
        return after.level >= self.level

    @temporal
    def lasts(self):
        return always(self.filled)


@pytest.mark.middle
@pytest.mark.parametrize("prop", ["filled", "rises", "lasts"])
def test_each_form_of_a_safety_property_leads_to_the_write(prop):
    text = brief(Tank, prop)
    assert "level becomes 0 in step 2, through drain" in text
    assert "if self.is_open | is_open = True since step 1 (open" in text


class Asserts(Tank):
    def empty(self):
        assert self.level < 2


class Overflows(Tank):
    def empty(self):
        self.level = self.level + 1


@pytest.mark.middle
@pytest.mark.parametrize(("model", "line"), [(Asserts, "assert self.level < 2"), (Overflows, "self.level + 1")])
def test_a_model_error_shows_its_line_and_the_conditions_that_lead_there(model, line):
    text = brief(model, "filled")
    assert f"{line} | level = 3 from the start" in text
    assert "if self.is_open | is_open = True since step 1 (open" in text


def waiting(node: int, term: int, line: int = 1, distance: int = 0) -> Entry:
    guard = DecidingLine(Position("model.py", line, 1), "when(ready)", False, (Reading(f"term[{node}]", str(term)),))
    return Entry(f"node {node} waits", distance=distance, node=node, lines=[guard], roles={guard: Role.MAIN})


def test_only_nodes_with_equal_values_are_folded():
    findings = select_findings([waiting(0, term=0), waiting(1, term=1), waiting(2, term=0)])
    assert [one.text for one in findings if not one.is_detail] == ["node 0 waits; likewise node 2", "node 1 waits"]


def test_a_folded_node_shows_its_step_if_that_differs():
    entries = [Entry(f"node {node} votes", node=node, step=step) for node, step in enumerate([4, 4, 7])]
    assert select_findings(entries)[0].text == "node 0 votes; likewise node 1 and node 2 (step 7)"


def test_the_twelve_nearest_lines_are_shown_and_the_others_are_kept_as_details():
    findings = select_findings([waiting(0, term=k, line=k, distance=10 - k) for k in range(10)])
    assert [one.is_detail for one in findings] == [True] * 4 + [False] * 6
