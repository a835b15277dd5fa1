"""A bound on races hides only runs with more of them, and no verdict conceals that."""

import pytest

from conclave import (
    Election,
    Network,
    Param,
    Range,
    Timer,
    Var,
    check,
    receive,
    timeout,
    when,
)
from conclave.base.thresholds import LOW_THRESHOLDS
from conclave.checking.adapters.explorer.zones import stages
from conclave.checking.adapters.explorer.zones.stages import StagedCheck
from conclave.questions.ahead import JobsAhead
from conclave.semantics.requests.request import Request
from tests.witnesses.marks import marks
from tests.witnesses.models import Broadcast

pytestmark = pytest.mark.soundness


class Retries(Broadcast):
    """Repeats the broadcast until a message overtakes another."""

    @timeout(by=None, after=100)
    def retry(self):
        when(self.stage == 2 and self.overtakers == 0)
        self.stage = 0
        for j in self.Node:
            self.has_heard[j] = False

    def is_leader(self, i):
        return i == 0 and self.overtakers > 0

    def leader_of(self, i):
        return 0 if self.overtakers > 0 else None


class Counts(Broadcast):
    """Has a long run after its election."""

    rounds = Var(Range(500))

    @timeout(by=None, after=100)
    def count(self):
        when(self.stage == 2 and self.alive[0] and self.rounds < 499)
        self.rounds += 1


class Fragile(Broadcast):
    """Fails in the third overtaking, which most random runs have."""

    overtakers = Var(Range(3))


class ShortLease(Election):
    n = Param(2)
    slow_links = Param(0)
    latency = Param(1)
    lease_time = Param(10)
    lease = Timer(Election.Node, most=10, initial=10)
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=3)
    def beat(self, i):
        when(i == 0)
        self.net.send(0, 1, None)

    @receive(net)
    def on_beat(self, i, sender, message):
        self.lease[i] = self.lease_time

    def is_leader(self, i):
        return i == 0 or self.lease[i] == 0


def test_each_overtaking_message_is_a_race() -> None:
    found = [marks(Broadcast, "orderly", "termination", "overtaken", slow_links=0, races=k) for k in range(3)]
    assert found == ["◐◐?", "◐◐✓", "✗✗✓"]


def test_a_timeout_before_a_delivery_is_a_race() -> None:
    assert [marks(Broadcast, "timely", n=2, patience=5, slow_links=0, races=k) for k in (0, 1)] == ["◐", "✗"]


def test_an_early_timeout_is_a_fault_and_no_race() -> None:
    assert marks(Broadcast, "timely", n=2, slow_links=0, early_timeouts=1, races=0) == "✗"


def test_a_model_error_beyond_the_races_is_no_bug_of_the_search() -> None:
    assert [marks(Fragile, "timely", n=6, slow_links=0, races=k) for k in (0, 1)] == ["◐", "◐"]


def test_a_short_timer_has_races_and_single_ticks() -> None:
    assert marks(ShortLease, "uniqueness", lease_time=10, races=0) in "✓◐"
    trace = check(ShortLease, properties=["uniqueness"], lease_time=2, races=0, threads=1).verdict("uniqueness").trace
    assert trace.depth == len(trace) > 2


def test_a_timeout_during_a_stall_is_none() -> None:
    """The real runs beside hulls have stalls."""
    request = Request(Broadcast(n=2), properties=["timely"], threads=1, races=0)
    assert "timely" in StagedCheck(request, JobsAhead()).run().violated


def test_an_unfinished_stage_shows_its_lassos(monkeypatch) -> None:
    monkeypatch.setenv(LOW_THRESHOLDS, "1")
    monkeypatch.setattr(stages, "_GROWTH", 1)
    request = Request(Counts(crashes=1, slow_links=0), properties=["termination"], threads=1, races=0)
    first = next(StagedCheck(request, JobsAhead()).stages())
    assert "termination" in first.violated and not first.is_complete


def test_only_a_stage_that_adds_nothing_is_exact() -> None:
    bounded, exact = (check(Broadcast, n=3, slow_links=0, races=k, threads=1).verdict("recovery") for k in (1, 2))
    assert [cutoff.text for cutoff in bounded.bounded_by] == ["with up to 1 race"]
    assert (str(bounded.failover), str(exact.failover), exact.bounded_by) == ("at least 200", "200", ())


def test_a_loop_that_a_race_leaves_is_no_dead_end() -> None:
    assert (
        marks(Retries, "no dead end", n=3, slow_links=0, races=0)
        == marks(Retries, "no dead end", n=3, slow_links=0)
        == "✓"
    )


def test_a_stage_leaves_such_a_loop_open() -> None:
    request = Request(Retries(n=3, slow_links=0), properties=["no dead end"], threads=1, races=0)
    verdict = StagedCheck(request, JobsAhead()).run().verdict("no dead end")
    assert "whether a loop can be left" in verdict.reason


def test_a_tie_that_further_races_repeat_breaks_no_time_limit() -> None:
    """Two races allow one split vote. With all races, split votes can repeat, so the limit leaves them out."""
    asked = {"n": 3, "slow_links": 0, "leader_within": 500, "properties": ["leader within", "recovery"], "threads": 1}
    bounded, exact = (check("raft-timed", races=races, **asked) for races in (2, None))
    assert [run.verdict("leader within").sign for run in (bounded, exact)] == ["◐", "✓"]
    assert str(bounded.failover) == f"at least {exact.failover}"
