"""What only a large search of zones does: a second process, room for backlogs, and matrices wider than a vector."""

import json

import pytest

from conclave import Election, Map, Network, Param, check, receive, timeout, when
from conclave.base.thresholds import LOW_THRESHOLDS
from conclave.checking.run_engine import run_engine
from conclave.command.as_json import run_as_dict
from conclave.engines.audit.discrepancy import AuditError
from conclave.engines.zones.search import ZoneSearch
from conclave.models.raft_timed import RaftTimed
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from conclave.workers.log import recording
from tests.engines.zones.timed_models import Pinged

ETCD = {"crashes": 1, "period": 100, "shortest": 1000, "longest": 2000, "latency": 5, "slow_links": 0}


def report(threads: int, **changes) -> dict:
    request = Request(RaftTimed(n=3, **ETCD), threads=threads, may_fork=True, is_bounded=True, **changes)
    return json.loads(json.dumps(run_as_dict(run_engine(request))))


def test_a_second_core_changes_no_result(monkeypatch) -> None:
    monkeypatch.setenv(LOW_THRESHOLDS, "1")
    alone, helped = report(1), report(2)
    assert "2010" in json.dumps(alone["without_leader"])
    for key in ("properties", "without_leader", "states", "transitions"):
        assert alone[key] == helped[key]


@pytest.mark.parametrize("threads", [1, 2])
def test_the_audit_notices_a_search_that_leaves_out_steps(threads, monkeypatch) -> None:
    def without_receipts(search, space, *arguments, usual=ZoneSearch.__init__, **keywords):
        usual(search, space, space.labels_of(lambda move: move.rule.network is None))

    monkeypatch.setenv(LOW_THRESHOLDS, "1")
    monkeypatch.setattr(ZoneSearch, "__init__", without_receipts)
    with pytest.raises(AuditError, match="its zones do not"):
        report(threads, properties=["uniqueness"])


def test_a_stall_needs_one_search() -> None:
    with recording() as entries:
        assert check(Pinged, longest_stall=1250, properties="uniqueness").holds
    # Whether attempts have begun by then depends on the clock.
    assert [entry.unit for entry in entries if not entry.is_in_worker] == ["step", "zone"]  # first runs, search


class Deferring(RaftTimed):
    """One message waits on its link until the receiver knows a leader."""

    has_asked = Map(Election.Node, bool)
    requests = Network(Election.Node, carries=bool)

    @timeout(i=Election.Node, after=50)
    def ask(self, i):
        when(i == 0 and not self.has_asked[i])
        self.has_asked[i] = True
        self.requests.send(i, 1, True)

    @receive(requests)
    def on_request(self, i, sender, message):
        when(self.leader[i] is not None)


@pytest.mark.soundness
@pytest.mark.middle
def test_a_message_that_ripens_forces_no_tie() -> None:
    settings = {"n": 2, "latency": 5, "slow_links": 0, "properties": "recovery", "bounded": True}
    assert check(Deferring, **settings).failover.time == check(Deferring, resolution=5, **settings).failover.time == 405


class Ladder(Election):
    """Node k starts its timer when that of node k - 1 has expired, beside a slow timer of each node."""

    slack = Param(0)
    has_expired = Map(Election.Node, bool)

    @timeout(i=Election.Node, after=(90, 110))
    def climb(self, i):
        when(not self.has_expired[i] and (i == 0 or self.has_expired[i - 1]))
        self.has_expired[i] = True

    @timeout(i=Election.Node, after=lambda m, i: 110 * (i + 1) + m.slack)
    def give_up(self, i):
        when(not self.has_expired[self.n - 1] and i == self.n - 1)
        raise AssertionError("too slow")

    @timeout(i=Election.Node, after=lambda m, i: 5003 + i)
    def idle(self, i):
        when(not self.has_expired[self.n - 1])

    def is_leader(self, i):
        return i == 0 and self.has_expired[self.n - 1]


@pytest.mark.soundness
@pytest.mark.middle
def test_a_bound_is_exact_across_more_than_sixteen_clocks() -> None:
    assert check(Ladder, n=19, slack=1, properties="recovery").failover.time == 19 * 110
    assert check(Ladder, n=19, properties="uniqueness").verdict("no model error").outcome is Outcome.MODEL_ERROR
