"""Real durations on links that reorder, with crashes while sending. The borders follow from sums of the durations."""

import pytest

from conclave import (
    ANY,
    Counter,
    Election,
    Map,
    Network,
    Optional,
    Param,
    Var,
    always,
    invariant,
    receive,
    step,
    temporal,
    timeout,
    when,
)
from conclave.checking.dispatch import dispatch
from conclave.questions.time_method import time_method
from conclave.refuting.timed.timed_runs import TimedRuns
from conclave.semantics.requests.forecast import SearchHistory
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from tests.engines.zones.against_ticks import compare


def by_zones(model, name, **options):
    result = dispatch(Request(model, properties=[name], threads=1, **options), "explorer")
    assert result.figures.has_zones
    return result


class Serials(Election):
    n = Param(2)
    slow_links = Param(0)
    period = Param(101)
    serial = Map(Election.Node, int)
    is_overtaken = Var(bool)
    net = Network(Election.Node, carries=int, order=ANY)

    @timeout(i=Election.Node, after=period)
    def beat(self, i):
        when(i == 0)
        self.serial[0] += 1
        self.net.send(0, 1, self.serial[0])

    @receive(net)
    def hear(self, i, sender, serial):
        self.is_overtaken = serial < self.serial[i]
        self.serial[i] = serial

    def is_leader(self, i):
        return i == 0

    @invariant
    def in_order(self):
        return not self.is_overtaken


class Counted(Serials):
    Serial = Counter(spread=4)
    serial = Map(Election.Node, Serial)
    net = Network(Election.Node, carries=Serial, order=ANY)


@pytest.mark.parametrize("period", [101, 5001])
@pytest.mark.parametrize("cls", [Serials, Counted])
def test_a_heartbeat_is_overtaken_if_it_may_take_a_whole_period(cls, period):
    for latency, expected in ((period - 1, Outcome.HOLDS), (period + 1, Outcome.VIOLATED)):
        model = cls(period=period, latency=latency, crashes=1, partial_sends=True)
        assert by_zones(model, "in_order").verdict("in_order").outcome is expected


class Gossip(Election):
    """One node tells the others its own name, and a little later theirs."""

    n = Param(3)
    slow_links = Param(0)
    interval = Param(2)
    speaker = Var(Optional(Election.Node))
    is_done = Var(bool)
    first = Map(Election.Node, Optional(Election.Node))
    net = Network(Election.Node, carries=Election.Node)

    @timeout(i=Election.Node, after=1)
    def begin(self, i):
        when(self.speaker is None)
        self.speaker = i
        for j in self.Node:
            if j != i:
                self.net.send(i, j, i)

    @timeout(i=Election.Node, after=interval)
    def end(self, i):
        when(self.speaker == i and not self.is_done)
        self.is_done = True
        for j in self.Node:
            if j != i:
                self.net.send(i, j, j)

    @receive(net)
    def hear(self, i, sender, name):
        if self.first[i] is None:
            self.first[i] = name

    def is_leader(self, i):
        return self.speaker == i

    @invariant
    def few_are_misled(self):
        return sum(self.first[i] == i for i in self.Node) < 2


@pytest.mark.parametrize(("latency", "expected"), [(49, Outcome.HOLDS), (50, Outcome.VIOLATED)])
def test_symmetry_renames_the_messages(latency, expected):
    model = Gossip(n=4, interval=50, latency=latency, order=ANY, crashes=1, partial_sends=True)
    plain = by_zones(model, "few_are_misled", options={"exhaustive": True, "no_symmetry": True})
    reduced = by_zones(
        model, "few_are_misled", options={"exhaustive": True}, history=SearchHistory(has_many_zones=True)
    )
    assert plain.verdict("few_are_misled").outcome is reduced.verdict("few_are_misled").outcome is expected
    assert 4 * reduced.figures.states < plain.figures.states


@pytest.mark.parametrize("faults", [{"losses": 1, "duplicates": 1}, {"slow_links": 2, "longest_stall": 2}])
def test_symmetry_agrees_with_ticks(faults):
    pairs = compare(Gossip(latency=1, order=ANY, crashes=1, partial_sends=True, **faults), seed=1)
    assert pairs and all(expected is found for expected, found in pairs)


def test_a_timed_run_reorders_among_five_nodes():
    model = Gossip(n=5, interval=50, latency=51, order=ANY, crashes=1, partial_sends=True)
    runs = TimedRuns(Request(model, properties=["few_are_misled"], threads=1))
    assert next(runs.verdicts(runs=1000)).outcome is Outcome.VIOLATED


class Choosy(Gossip):
    @receive(Gossip.net)
    def hear(self, i, sender, name):
        when(name == i or self.first[i] is not None)
        self.first[i] = name


@pytest.mark.parametrize(("slow_links", "has_zones"), [(1, True), (2, False)])
def test_a_guard_on_the_message_allows_one_stall(slow_links, has_zones):
    model = Choosy(interval=30, latency=1, order=ANY, slow_links=slow_links, longest_stall=2)
    result = dispatch(Request(model, properties=["few_are_misled"], threads=1), "explorer")
    assert result.verdict("few_are_misled").outcome is Outcome.VIOLATED
    assert result.figures.has_zones == has_zones


class Named(Gossip):
    @temporal
    def unheard(self):
        return always(~step("hear(name=1)"))


def test_a_formula_that_names_a_message_needs_ticks():
    model = Named(interval=30, latency=1, order=ANY)
    assert time_method(Request(model, properties=["few_are_misled"])).is_by_zones
    result = dispatch(Request(model, properties=["unheard"], threads=1), "explorer")
    assert result.verdict("unheard").outcome is Outcome.VIOLATED
