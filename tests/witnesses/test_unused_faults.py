"""The limit of a fault gives no ◐ if no run has that fault, and only then.

Two slow links rule out the search with folded links, which would give its own ✓.
"""

import pytest

from conclave import (
    Clocks,
    Election,
    Network,
    Param,
    Range,
    Var,
    check,
    fault,
    invariant,
    reachable,
    receive,
    rule,
    timeout,
    when,
    within,
)
from conclave.checking.settings import scope
from conclave.semantics.results.cutoffs import CutoffKind
from conclave.verdicts.cutoffs import with_cutoffs
from conclave.verdicts.decision import decide
from conclave.verdicts.evidence import Carries, LookedBeyond, OfStandIn, RelatedAnswer, Relation, StandIn
from tests.witnesses.marks import marks

pytestmark = pytest.mark.soundness

SAFE = "is safe"


class Sender(Election):
    """Node 0 counts up to 3, and sends a message at the count ``sends_at``."""

    n = Param(2)
    claims = ()
    latency = Param(1)
    period = Param(1000)
    sends_at = Param(4)
    count = Var(Range(4))
    has_heard = Var(bool)
    net = Network(Election.Node, carries=bool)

    @timeout(by=None, after=period)
    def step(self):
        when(self.count < 3)
        self.count += 1
        if self.count == self.sends_at:
            self.net.send(0, 1, True)

    @receive(net)
    def hear(self, i, sender, message):
        self.has_heard = True

    @invariant
    def is_safe(self):
        return self.count > 0 or not self.has_heard

    @reachable
    def hears_at_once(self):
        return self.has_heard and self.count == 0

    def is_leader(self, i):
        return i == 0


def limits(model, name=SAFE, **arguments):
    verdict = check(model, properties=name, threads=1, **arguments).verdict(name)
    assert verdict.is_proof
    return [cutoff.kind for cutoff in verdict.bounded_by]


@pytest.mark.parametrize("period", [1000, 2], ids=["zones", "ticks"])
def test_no_message_waits(period):
    assert marks(Sender, SAFE, "hears at once", slow_links=2, period=period) == "✓✗"


@pytest.mark.parametrize("period", [1000, 2], ids=["zones", "ticks"])
def test_a_message_waits(period):
    assert marks(Sender, SAFE, "hears at once", slow_links=2, period=period, sends_at=3, bounded=True) == "◐?"


def test_the_proof_assumes_no_length_of_a_stall():
    (assumed,) = (text for text in check(Sender, properties=SAFE, slow_links=2).assumptions if "stalls" in text)
    assert assumed.endswith("stalls for any time")


class LateSender(Sender):
    """Its message is sent only beyond the horizon."""

    count = Var(int)

    @timeout(by=None, after=Sender.period)
    def step(self):
        when(self.count < 5)
        within(self.count < 2)
        self.count += 1
        if self.count == self.sends_at:
            self.net.send(0, 1, True)


def test_a_message_waits_only_beyond_the_horizon():
    assert CutoffKind.STALL not in limits(LateSender, slow_links=2, bounded=True)


@pytest.mark.parametrize(
    "evidence",
    [
        lambda proof: LookedBeyond([SAFE], {SAFE: proof}, [SAFE]),
        lambda proof: RelatedAnswer(proof, Carries.RUNS),
        lambda proof: OfStandIn(StandIn(Relation.EQUIVALENT), proof, Carries.PROOFS),
    ],
    ids=["beyond the horizon", "a finer tick", "a stand-in"],
)
def test_a_message_waits_in_another_search_of_the_proof(evidence):
    silent, sending = (
        check(Sender, properties=SAFE, threads=1, slow_links=2, sends_at=count, bounded=True) for count in (4, 3)
    )
    assert with_cutoffs(silent).verdict(SAFE).sign == "✓"
    assert with_cutoffs(decide(silent, [evidence(sending.verdict(SAFE))])).verdict(SAFE).sign == "◐"


def test_a_message_may_wait_at_another_setting():
    silent = check(Sender, properties=SAFE, threads=1, slow_links=2)

    class Parametric:
        model = silent.model
        default_stall = None

    assert {cutoff.kind for cutoff in scope.cutoffs_in_box(Parametric, silent, ())} == {CutoffKind.STALL}


class Pausing(Sender, Clocks):
    """A node can be paused only at the count ``pauses_at``."""

    pauses_at = Param(4)

    @fault(i=Election.Node)
    def pause(self, i):
        when(self.count == self.pauses_at)
        super().pause(i)


def test_no_node_is_paused():
    assert limits(Pausing, pauses=1) == []


def test_a_node_is_paused():
    assert limits(Pausing, pauses=1, pauses_at=3, bounded=True) == [CutoffKind.STALL]


class NeverResuming(Pausing):
    @rule(i=Election.Node, by=None)
    def resume(self, i):
        super().resume(i)
        within(self.count < 3)


def test_a_bound_cuts_off_the_end_of_a_pause():
    assert CutoffKind.STALL in limits(NeverResuming, pauses=1, pauses_at=3, bounded=True)


class Burst(Sender):
    """Seven messages at once are more than a loss can reach into. Only a search tells that two counts stay equal."""

    claims = ("recovery",)
    stride = Param(1)
    other_count = Var(Range(4))

    @timeout(by=None, after=Sender.period)
    def step(self):
        when(self.count < 3)
        self.count += 1
        self.other_count = min(self.other_count + self.stride, 3)
        if self.count != self.other_count:
            for _ in range(7):
                self.net.send(0, 1, True)


@pytest.mark.parametrize(("stride", "expected"), [(1, []), (2, [CutoffKind.SIZE])])
def test_a_loss_in_the_middle_of_a_link(stride, expected):
    assert limits(Burst, "recovery", slow_links=0, losses=1, stride=stride) == expected
