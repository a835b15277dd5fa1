"""A fault of the model's own is measured while it lasts, or refused if it would last no time."""

import pytest

from conclave import (
    Election,
    Map,
    Network,
    Optional,
    Party,
    Range,
    Set,
    Timer,
    Var,
    fault,
    measure_failover,
    receive,
    rule,
    timeout,
    when,
)
from conclave.errors import UsageError
from conclave.models.kubernetes import Kubernetes
from tests.explaining.failover.standby import Standby

pytestmark = pytest.mark.filterwarnings("ignore::conclave.errors.ConclaveWarning")


class Disk(Standby):
    """Node 0 neither leads nor beats while its disk stalls, which here is forever."""

    is_stalled = Var(bool)

    @fault()
    def disk_stall(self):
        self.set_stalled(True)

    def set_stalled(self, is_stalled):
        self.is_stalled = is_stalled

    def stalls(self):
        return self.is_stalled

    def mend(self):
        when(self.stalls())
        self.set_stalled(False)

    def beat(self, i):
        when(self.is_leader(i))
        super().beat(i)

    def is_leader(self, i):
        return self.leads[i] and not (i == 0 and self.stalls())


class ByRule(Disk):
    @rule()
    def back(self):
        self.mend()


class ByPromptRule(Disk):
    @rule(prompt=True)
    def back(self):
        self.mend()


class ByParty(Disk):
    operator = Party("operator")

    @rule(o=operator)
    def back(self, o):
        self.mend()


class InTwoSteps(Disk):
    is_noticed = Var(bool)

    @rule()
    def notice(self):
        when(self.stalls() and not self.is_noticed)
        self.is_noticed = True

    @rule()
    def back(self):
        when(self.is_noticed)
        self.mend()


class ByMessage(Disk):
    calls = Network(Election.Node, carries=None)

    def disk_stall(self):
        super().disk_stall()
        self.calls.send(1, 0, None)

    @receive(calls)
    def back(self, i, sender, message):
        self.set_stalled(False)


class ByFault(Disk):
    @fault()
    def back(self):
        self.mend()


class InSet(ByRule):
    working = Set(Election.Node, initial={0, 1})

    def set_stalled(self, is_stalled):
        self.working = {1} if is_stalled else {0, 1}

    def stalls(self):
        return 0 not in self.working


class Counted(ByRule):
    """No variable returns to its value, and the node goes on leading."""

    changes = Var(Range(3))

    def set_stalled(self, is_stalled):
        self.changes = 1 if is_stalled else 2

    def stalls(self):
        return self.changes == 1

    def beat(self, i):
        when(not self.stalls())
        super().beat(i)

    def is_leader(self, i):
        return self.leads[i]


class AlsoAtStart(ByRule):
    is_stalled = Var(bool, initial=True)


class OnlyIfMild(Disk):
    is_mild = Var(bool)

    @fault(is_mild=bool)
    def disk_stall(self, is_mild):
        self.is_stalled = True
        self.is_mild = is_mild

    @rule()
    def back(self):
        when(self.is_mild)
        self.mend()


@pytest.mark.parametrize(
    "cls", [ByRule, ByPromptRule, ByParty, InTwoSteps, ByMessage, ByFault, InSet, Counted, AlsoAtStart, OnlyIfMild]
)
def test_a_fault_that_heals_at_once_is_refused(cls):
    with pytest.raises(UsageError, match=r"disk_stall would last no time, since back has no duration.*after="):
        measure_failover(cls, faults=["disk_stall", *["back"] * (cls is ByFault)], runs=20)


class RarelyMild(OnlyIfMild):
    @fault(kind=Range(100))
    def disk_stall(self, kind):
        self.is_stalled = True
        self.is_mild = kind == 0


def test_a_fault_that_rarely_heals_at_once_is_refused():
    with pytest.raises(UsageError, match="disk_stall would last no time"):
        measure_failover(RarelyMild, faults=["disk_stall"], runs=1000, seed=1)


def test_it_is_refused_after_a_cold_start_too():
    with pytest.raises(UsageError, match="would last no time"):
        measure_failover(ByRule, faults=["disk_stall"], cold=True, runs=20)


class ByTimeout(Disk):
    @timeout(after=1000)
    def back(self):
        self.mend()


class ByTimer(Disk):
    left = Timer(most=1000)

    def disk_stall(self):
        super().disk_stall()
        self.left = 1000

    @rule(prompt=True)
    def back(self):
        when(self.left == 0)
        self.mend()


class IfItLikes(Disk):
    @rule(fair=None)
    def back(self):
        self.mend()


@pytest.mark.parametrize(("cls", "two_leaders"), [(ByTimeout, 50), (ByTimer, 50), (ByFault, 0), (IfItLikes, 0)])
def test_a_fault_that_lasts_is_measured(cls, two_leaders):
    """The standby takes over 330 after the last heartbeat, and node 0 leads again if its disk comes back."""
    times = measure_failover(cls, faults=["disk_stall"], runs=50)
    assert 330 - 100 <= min(times.without_leader.values) < max(times.without_leader.values) <= 330
    assert times.two_leaders == two_leaders


def test_a_message_with_a_latency_lets_the_fault_last():
    times = measure_failover(ByMessage, faults=["disk_stall"], latency=20, least_latency=20, runs=20)
    assert set(times.without_leader.values) == {20}


class Grab(Election):
    """Any node takes a free lock at once, sometimes the one that has just lost it."""

    holder = Var(Optional(Election.Node))
    renewed = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def take(self, i):
        when(self.holder is None)
        self.holder = i

    @timeout(i=Election.Node, after=10)
    def renew(self, i):
        when(self.holder == i)
        self.renewed[i] = True

    @fault()
    def revoke(self):
        self.holder = None

    def is_leader(self, i):
        return self.holder == i


def test_an_election_without_a_duration_is_no_repair():
    assert measure_failover(Grab, faults=["revoke"], runs=50).without_leader.mean == 0


class Renamed(Kubernetes):
    outage_ends = None

    @rule(i=Election.Node, by=None)
    def answer_again(self, i):
        when(self.cut_off[i])
        self.cut_off[i] = False


def test_the_end_of_a_cut_from_the_store_may_have_any_name():
    """The lease of 4 counts from the last renewal, which was at most 1 before the outage."""
    times = measure_failover(Renamed, party_cuts=1, runs=200).without_leader.values
    assert 4 - 1 <= min(times) < 3.5 < max(times) <= 4
