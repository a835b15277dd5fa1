"""A search of zones forgets the variables that are never read again, and no others."""

import pytest

from conclave import (
    Election,
    Map,
    Network,
    Param,
    Range,
    eventually,
    invariant,
    receive,
    restart_timer,
    temporal,
    timeout,
    when,
)
from conclave.base.thresholds import LOW_THRESHOLDS
from conclave.checking.adapters.explorer.zones.check import ZoneCheck
from conclave.checking.run_engine import run_engine
from conclave.command.show_plan import reductions_table
from conclave.engines.zones.resets import reset_cells
from conclave.engines.zones.undecided import Undecided
from conclave.semantics.requests.request import Request
from conclave.workers.log import recording

pytestmark = [pytest.mark.soundness, pytest.mark.filterwarnings("ignore::conclave.errors.ConclaveWarning")]

Node = Election.Node


class Counts(Election):
    """Node 0 counts the notes that arrive before it closes its count. It leads from the start."""

    n = Param(3)
    slow_links = Param(0)
    has_sent = Map(Node, bool)
    is_closed = Map(Node, bool)
    count = Map(Node, Range(4))
    leads = Map(Node, bool, initial=[True, False, False])
    net = Network(Node, carries=None)

    @timeout(i=Node, after=(5, 15))
    def send(self, i):
        when(i > 0 and not self.has_sent[i])
        self.has_sent[i] = True
        self.net.send(i, 0, None)

    @timeout(i=Node, after=10)
    def close(self, i):
        when(i == 0 and not self.is_closed[i])
        self.is_closed[i] = True
        self.on_close(i)

    @receive(net)
    def on_note(self, i, sender, message):
        if not self.is_closed[i]:
            self.count[i] += 1

    def on_close(self, i):
        pass

    def is_leader(self, i):
        return self.leads[i]


class ReadByAnInvariant(Counts):
    @invariant
    def misses_a_note(self):
        return not (self.is_closed[0] and self.count[0] == 2)


class ReadByAFormula(Counts):
    def has_missed_a_note(self):
        return self.is_closed[0] and self.count[0] < 2

    @temporal
    def misses_a_note(self):
        return eventually(self.has_missed_a_note)


class ReadByADuration(Counts):
    @timeout(i=Node, after=lambda m, i: 1 if m.count[0] == 2 else 50)
    def usurp(self, i):
        when(i == 1 and self.is_closed[0] and not self.leads[i] and not self.is_closed[i])
        self.leads[i] = True

    @timeout(i=Node, after=20)
    def give_up(self, i):
        when(i == 1 and not self.is_closed[i])
        self.is_closed[i] = True


class EitherFlag(Counts):
    """Each flag is dead while the other is set."""

    first = Map(Node, bool)
    second = Map(Node, bool)

    def on_close(self, i):
        self.first[i] = self.second[i] = True

    @timeout(i=Node, after=20)
    def judge(self, i):
        when(i == 0 and not self.has_sent[i])
        self.has_sent[i] = True
        if self.first[i] or self.second[i]:
            self.leads[1] = True


class RestartsIfLow(Counts):
    """Right after ``usurp`` starts, its mark is that of a restart, so the count seems to have no effect."""

    def on_close(self, i):
        self.count[i] = 1

    @receive(Counts.net)
    def on_note(self, i, sender, message):
        if self.count[i] == 0:
            restart_timer(self.usurp, i)

    @timeout(i=Node, after=3)
    def usurp(self, i):
        when(i == 0 and self.is_closed[i] and not self.leads[1])
        self.leads[1] = True

    @timeout(i=Node, after=12)
    def send(self, i):
        when(i == 1 and not self.has_sent[i])
        self.has_sent[i] = True
        self.net.send(i, 0, None)

    @timeout(i=Node, after=14)
    def resign(self, i):
        when(i == 0 and self.leads[i])
        self.leads[i] = False


class CopiesItsTerm(Election):
    """The copy of a growing number is dead while the node is not busy."""

    n = Param(2)
    slow_links = Param(0)
    term = Map(Node, int)
    saved = Map(Node, int)
    is_busy = Map(Node, bool)
    leads = Map(Node, bool, initial=[True, False])

    @timeout(i=Node, after=(100, 131))
    def work(self, i):
        when(i == 0)
        if self.is_busy[i]:
            self.leads[1] = self.saved[i] > self.term[i]
        else:
            self.saved[i] = self.term[i]
            self.term[i] += 1
            self.term[1] = self.term[i]
        self.is_busy[i] = not self.is_busy[i]

    def is_leader(self, i):
        return self.leads[i]


@pytest.fixture
def searched(monkeypatch):
    """Return a function that gives the result of a check, and its first search of zones."""
    monkeypatch.setenv(LOW_THRESHOLDS, "1")
    checks = []
    run = ZoneCheck.run
    monkeypatch.setattr(ZoneCheck, "run", lambda check: checks.append(check) or run(check))

    def search(model, name, **options):
        checks.clear()
        request = Request(model, properties=[name], threads=1, prefers_zones=True, zones_may_drop_messages=False)
        return run_engine(request.with_options({"exhaustive": True, **options}), "explorer"), checks[0]

    return search


def forgotten(check):
    automaton = check._automaton
    return {automaton.control.cells[cell].variable for cell in reset_cells(automaton.resets)}


def test_a_stale_count_is_forgotten(searched):
    reduced, check = searched(Counts(), "uniqueness")
    plain, _ = searched(Counts(), "uniqueness", no_symmetry=True)
    assert "count" in forgotten(check)
    assert reduced.verdict("uniqueness").is_proof and reduced.figures.states < plain.figures.states


@pytest.mark.parametrize(
    ("model", "name"),
    [
        (ReadByAnInvariant, "misses_a_note"),
        (ReadByAFormula, "misses_a_note"),
        (ReadByADuration, "uniqueness"),
        (EitherFlag, "uniqueness"),
        (RestartsIfLow, "uniqueness"),
    ],
)
def test_no_violation_is_lost(searched, model, name):
    result, _ = searched(model(), name)
    assert [verdict.sign for verdict in result.verdicts if verdict.property.replace(" ", "_") == name] == ["✗"]


def test_the_audit_accepts_a_dead_copy_of_a_growing_number(searched):
    assert searched(CopiesItsTerm(), "uniqueness")[0].verdict("uniqueness").is_proof


def test_the_audit_does_not_ask_the_predicates_of_eager_steps(searched):
    check = searched(Counts(), "uniqueness")[1]
    known = len(check._automaton.control.later_predicates)
    assert check._locality is not None and len(check._automaton.control.later_predicates) == known


def test_a_later_predicate_may_not_read_a_dead_variable(searched):
    control = searched(Counts(), "uniqueness")[1]._automaton.control
    control.compile_predicate("closed", lambda m: m.leads[0])
    with pytest.raises(Undecided, match="forgotten"):
        control.compile_predicate("full", ReadByAFormula.has_missed_a_note)


def test_the_plan_says_what_is_on_and_why_the_rest_is_off(searched):
    with recording() as entries:
        searched(Counts(slow_links=1), "uniqueness")
    rows = dict(line.split("  ", 1) for line in reductions_table(entries).splitlines())
    assert rows["dead variables"].split() == ["on:", "count"]
    assert rows["eager steps"].strip() == "off: a link may stall, unless slow_links=0"
