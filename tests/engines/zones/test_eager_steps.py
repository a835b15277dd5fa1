"""Each condition of eager steps has a model of three nodes whose violation is lost without it.

The violation needs the order that an eager step would leave out: a search tries lower nodes and senders first.
"""

from contextlib import suppress

import numpy as np
import pytest

from conclave import (
    UNLIMITED,
    Anything,
    Election,
    Map,
    Network,
    Param,
    Range,
    Timer,
    Var,
    check,
    eventually,
    fault,
    initial,
    invariant,
    receive,
    restart_timer,
    rule,
    temporal,
    timeout,
    when,
)
from conclave.base import budgets
from conclave.checking.adapters.explorer.zones.eager import EagerFindings
from conclave.engines.audit.discrepancy import AuditError
from conclave.engines.zones.graph import ZoneGraph
from conclave.engines.zones.locality import Locality
from conclave.engines.zones.search import Region
from conclave.engines.zones.undecided import Undecided
from conclave.models.lamport_timed import LamportTimed
from conclave.models.ring_timed import RingTimed
from conclave.questions.ahead import JobsAhead
from tests.engines.zones.eager_searches import Searches

pytestmark = [pytest.mark.soundness, pytest.mark.filterwarnings("ignore::conclave.errors.ConclaveWarning")]


class Trio(Election):
    """Each node acts once, at its time in ``starts``. Node 0 leads, and at ``end`` each node that ``is_bad`` does."""

    n = Param(3)
    slow_links = Param(0)
    starts = (10, 10, 10)
    sends = ((), (), ())
    """By node, the pairs of a receiver and a message."""
    wait = 10
    end = 40

    x = Map(Election.Node, Range(8))
    has_started = Map(Election.Node, bool)
    is_armed = Map(Election.Node, bool)
    has_rung = Map(Election.Node, bool)
    is_over = Map(Election.Node, bool)
    leads = Map(Election.Node, bool, initial=[True, False, False])
    net = Network(Election.Node, carries=Range(4))

    @timeout(i=Election.Node, after=lambda m, i: m.starts[i])
    def start(self, i):
        when(not self.has_started[i])
        self.has_started[i] = True
        for receiver, message in self.sends[i]:
            self.net.send(i, receiver, message)
        self.act(i)

    @timeout(i=Election.Node, after=lambda m, i: m.wait)
    def ring(self, i):
        when(self.is_armed[i] and not self.has_rung[i])
        self.has_rung[i] = True
        self.on_ring(i)

    @timeout(i=Election.Node, after=lambda m, i: m.end)
    def judge(self, i):
        when(not self.is_over[i])
        self.is_over[i] = True
        self.leads[i] = self.leads[i] or self.is_bad(i)

    @receive(net)
    def on_message(self, i, sender, message):
        self.hear(i, message)

    def act(self, i):
        pass

    def on_ring(self, i):
        pass

    def hear(self, i, message):
        self.x[i] = message

    def is_bad(self, i):
        return self.x[i] == 1

    def is_leader(self, i):
        return self.leads[i]


RIVALS = (((2, 1),), ((2, 2),), ())
TO_ALL = tuple(tuple((j, i) for j in range(3) if j != i) for i in range(3))
ARMED = [False, False, True]


class KeepsTheLast(Trio):
    sends = RIVALS


class Forwards(Trio):
    """Node 2 has the same state in both orders, but node 1 keeps the last."""

    sends = RIVALS

    def hear(self, i, message):
        if i == 2:
            self.net.send(2, 1, message)
        else:
            self.x[i] = message


class RestartsIfSecond(Trio):
    """Message 2 restarts the timer only after message 1. Otherwise it rings at 20."""

    sends = RIVALS
    wait = 20
    end = 25
    is_armed = Map(Election.Node, bool, initial=ARMED)

    def hear(self, i, message):
        if message == 2 and self.x[i] == 1:
            restart_timer(self.ring, i)
        self.x[i] |= message

    def is_bad(self, i):
        return self.has_rung[i]


class LateHeartbeat(Trio):
    """It is sent at 8, may take until 11, and the timer rings at 10."""

    latency = Param(3)
    starts = (8, 9, 9)
    sends = (((2, 1),), (), ())
    end = 15
    is_armed = Map(Election.Node, bool, initial=ARMED)

    def hear(self, i, message):
        restart_timer(self.ring, i)

    def is_bad(self, i):
        return self.has_rung[i]


class TimelyHeartbeat(LateHeartbeat):
    """The timer is due when the heartbeat is sent, and need not ring."""

    latency = Param(0)
    starts = (10, 9, 9)

    def is_bad(self, i):
        return self.is_armed[i] and not self.has_rung[i]


class Handover(Trio):
    """Node 1 may take over before node 0 steps down."""

    sends = ((), (), ((0, 0), (1, 2)))

    def hear(self, i, message):
        self.leads[i] = message == 2


class NextTerms(Trio):
    """Two leaders raise their terms, and the lower one may do so first."""

    sends = ((), (), ((0, 3), (1, 2)))
    x = Map(Election.Node, Range(8), initial=[2, 1, 1])
    leads = Map(Election.Node, bool, initial=[True, True, False])

    def term_of(self, i):
        return self.x[i]

    def is_bad(self, i):
        return False


class Flickers(Trio):
    """In each round, node 2 follows nobody for a moment if message 2 comes first."""

    sends = RIVALS

    def act(self, i):
        self.has_started[i] = False

    def hear(self, i, message):
        self.x[i] = message if self.x[i] == 0 else 0

    def leader_of(self, i):
        return None if self.x[i] == 2 else 0

    def is_bad(self, i):
        return False


class ExpiresLate(Trio):
    """Node 0 sends between 10 and 20, and node 1 starts at 15."""

    starts = (5, 15, 30)
    wait = (5, 15)

    def act(self, i):
        self.is_armed[i] = i == 0

    def on_ring(self, i):
        self.net.send(i, 1, 1)

    def hear(self, i, message):
        self.x[i] = int(self.has_started[i])


class MattersLater(Trio):
    """Message 3 commutes with message 1 until message 2 has come."""

    sends = (((2, 1),), ((2, 2), (2, 3)), ())

    def hear(self, i, message):
        if message != 3:
            self.x[i] |= message
        elif self.x[i] == 2:
            self.x[i] |= 4

    def is_bad(self, i):
        return self.x[i] >= 4


class Relayed(Trio):
    """The rival of message 1 has yet to be sent."""

    sends = (((1, 1), (2, 2)), (), ())

    def hear(self, i, message):
        if i == 2:
            self.net.send(2, 1, message)
        else:
            self.x[i] = message


class RelayedByTimer(Relayed):
    """The rival is sent by a timer of 0 that has yet to start."""

    wait = 0

    def hear(self, i, message):
        if i == 2:
            self.is_armed[i] = True
        else:
            self.x[i] = message

    def on_ring(self, i):
        self.net.send(i, 1, 2)


class SlipsInBetween(Trio):
    slips = Param(1)
    sends = (((2, 2), (2, 3)), (), ())

    @fault(i=Election.Node)
    def slip(self, i):
        when(self.is_alive(i) and self.x[i] == 2)
        self.has_rung[i] = True

    def is_bad(self, i):
        return self.has_rung[i]


class SlipsWhenDown(SlipsInBetween):
    """A crash between two messages leaves a trace, although they send nothing."""

    crashes = Param(1)

    @fault(i=Election.Node)
    def slip(self, i):
        when(not self.is_alive(i) and self.x[i] == 2)
        self.net.send(i, 1, 1)

    def is_bad(self, i):
        return self.x[i] == 1


class SendsWhenDown(SlipsWhenDown):
    """The rival of message 1 comes from a node that has yet to crash, in the instant in which it has sent that."""

    starts = (10, 30, 10)
    sends = (((1, 1), (2, 3)), (), ())

    @fault(i=Election.Node)
    def slip(self, i):
        when(not self.is_alive(i) and self.x[i] == 3)
        self.net.send(i, 1, 2)

    def hear(self, i, message):
        self.has_rung[i] = self.has_rung[i] or (message == 1 and self.x[i] == 2)
        self.x[i] = message

    def is_bad(self, i):
        return self.has_rung[i]


class WakesInTime(Trio):
    """The rival of message 1 comes from a node that has yet to hear, crash and restart."""

    crashes = Param(1)
    restarts = Param(1)
    sends = (((1, 1), (2, 3)), (), ())

    def hear(self, i, message):
        self.has_rung[i] = self.has_rung[i] or (message == 1 and self.x[i] == 2)
        self.x[i] = message

    def wake(self, i):
        if self.x[i] == 3:
            self.net.send(i, 1, 2)

    def is_bad(self, i):
        return self.has_rung[i]


class HearsAfterItsRestart(Trio):
    """Node 1 passes a message on to node 2, which may restart first, but only after node 0 has told it, too."""

    crashes = Param(1)
    restarts = Param(1)
    sends = (((1, 0), (2, 2)), (), ())

    def hear(self, i, message):
        if i == 1:
            self.net.send(1, 2, 3)
        elif message == 2 and self.x[i] == 0:
            self.x[i] = 2
        elif message == 3 and self.x[i] == 4:
            self.x[i] = 1

    def wake(self, i):
        if self.x[i] == 2:
            self.x[i] = 4


class DiesBetweenAnswers(Trio):
    """Node 1 leads if it has an answer, and node 0 if it has none."""

    crashes = Param(1)
    sends = (((2, 0),), ((2, 1),), ())
    leads = Map(Election.Node, bool)

    def hear(self, i, message):
        if i != 2:
            self.x[i] = 1
        elif message == 0:
            self.net.send(2, 0, 0)
        else:
            self.net.send(2, 1, 0)

    def is_bad(self, i):
        return i == self.x[i]


class LateStamp(Trio):
    """The message is sent at 10, and starts a timer of 10 by 15. The other nodes start at 12."""

    latency = Param(5)
    starts = (10, 12, 12)
    sends = (((2, 1),), (), ())
    end = 24

    def hear(self, i, message):
        self.is_armed[i] = True

    def is_bad(self, i):
        return self.is_armed[i] and not self.has_rung[i]


class LatestStart(LateStamp):
    """The start at 12 restarts the timer, too, but the message may come later."""

    is_armed = Map(Election.Node, bool, initial=ARMED)
    wait = 16
    end = 30

    def hear(self, i, message):
        restart_timer(self.ring, i)

    def act(self, i):
        restart_timer(self.ring, i)


class SecondArms(LateStamp):
    """The later of the message and the start at 12 starts the timer."""

    def hear(self, i, message):
        self.x[i] += 1
        self.is_armed[i] = self.x[i] == 2

    def act(self, i):
        self.hear(i, 0)


class SecondSends(LateStamp):
    """The later of the two sends to node 1, where the message may arrive by 20."""

    end = 19

    def hear(self, i, message):
        self.x[i] += 1
        if i == 2 and self.x[i] == 2:
            self.net.send(2, 1, 0)

    def act(self, i):
        self.hear(i, 0)

    def is_bad(self, i):
        return i == 1 and self.x[i] < 2


class AnswersPromptly(LateStamp):
    """A step without a clock passes the message on, so it may reach node 1 by 20."""

    end = 19

    def hear(self, i, message):
        self.x[i] = 1

    @rule(i=Election.Node, prompt=True)
    def pass_on(self, i):
        when(i == 2 and self.x[i] == 1)
        self.x[i] = 2
        self.net.send(2, 1, 0)

    def is_bad(self, i):
        return i == 1 and self.x[i] == 0


class AnswersAfterZero(LateStamp):
    wait = 0
    end = 19

    def hear(self, i, message):
        self.is_armed[i] = i == 2
        self.x[i] = 1

    def on_ring(self, i):
        self.net.send(2, 1, 0)

    def is_bad(self, i):
        return i == 1 and self.x[i] == 0


class AnswersOverPromptLink(LateStamp):
    """Node 2 passes the message on to node 1, which takes it at once, but perhaps only at 15."""

    end = 14
    wire = Network(Election.Node, carries=None)

    def hear(self, i, message):
        self.wire.send(2, 1, None)

    @receive(wire, prompt=True)
    def on_wire(self, i, sender, message):
        self.x[i] = 1

    def is_bad(self, i):
        return i == 1 and self.x[i] == 0


class PromptBehindAnother(LateStamp):
    """The prompt message waits behind one that may take until 15."""

    end = 14
    sends = (((2, 1), (2, 2)), (), ())

    @receive(Trio.net)
    def on_message(self, i, sender, message):
        when(message == 1)

    @receive(Trio.net, prompt=True)
    def on_urgent(self, i, sender, message):
        when(message == 2)
        self.x[i] = 1

    def is_bad(self, i):
        return i == 2 and self.x[i] == 0


class PromptOnceTold(LateStamp):
    """Node 2 may take until 15 to pass on what is on the wire, but only while message 1 has not come."""

    end = 18
    wire = Network(Election.Node, carries=None)

    def act(self, i):
        if i == 0:
            self.wire.send(0, 2, None)

    def hear(self, i, message):
        self.x[i] = 1

    @receive(wire)
    def on_wire(self, i, sender, message):
        self.net.send(2, 1, 0)

    @receive(wire, prompt=True)
    def on_wire_when_told(self, i, sender, message):
        when(self.x[i] == 1)
        self.net.send(2, 1, 0)

    def is_bad(self, i):
        return i == 1 and self.x[i] == 0


class AnswersOverRelay(Trio):
    """Messages to node 2 pass node 0, which alone may crash: after its own message, and before the answer of node 1."""

    crashes = Param(1)
    sends = (((1, 0), (2, 1)), (), ())
    leads = Map(Election.Node, bool, initial=[False, True, False])

    def crash(self, i):
        when(i == 0)
        super().crash(i)

    def reaches(self, i, j):
        return super().reaches(i, j) and (j != 2 or self.is_alive(0))

    def hear(self, i, message):
        self.x[i] |= message
        if i == 1:
            self.net.send(1, 2, 2)


class RefusesAtFirst(Trio):
    """The first message may wait beyond its deadline, so that the rival at 12 overtakes it."""

    starts = (10, 12, 30)
    sends = RIVALS

    @receive(Trio.net, fair=None)
    def on_message(self, i, sender, message):
        self.hear(i, message)


WITNESSES = [
    KeepsTheLast,
    Forwards,
    RestartsIfSecond,
    LateHeartbeat,
    TimelyHeartbeat,
    Handover,
    NextTerms,
    Flickers,
    ExpiresLate,
    MattersLater,
    Relayed,
    RelayedByTimer,
    SlipsInBetween,
    SlipsWhenDown,
    SendsWhenDown,
    WakesInTime,
    HearsAfterItsRestart,
    DiesBetweenAnswers,
    LateStamp,
    LatestStart,
    SecondArms,
    SecondSends,
    AnswersPromptly,
    AnswersAfterZero,
    AnswersOverPromptLink,
    PromptBehindAnother,
    PromptOnceTold,
    AnswersOverRelay,
    RefusesAtFirst,
]


def false_property(model) -> str:
    return "recovery" if model is Flickers else "uniqueness"


@pytest.mark.parametrize("model", WITNESSES)
def test_no_false_property_is_proved(model):
    name = false_property(model)
    eager = Searches(model(), [name]).eager(has_hulls=False)
    assert eager.runs is not None and eager.search.fields.eager_zones
    assert name not in eager.verdicts or eager.verdicts[name].sign == "✗"


@pytest.mark.middle
@pytest.mark.parametrize("model", WITNESSES)
def test_single_ticks_refute_that_property(model):
    name = false_property(model)
    assert check(model, properties=name, engine="explorer", resolution=1).verdict(name).sign == "✗"


def test_steps_that_commute_are_taken_in_one_order():
    class Collects(Trio):
        sends = TO_ALL

        def hear(self, i, message):
            self.x[i] |= 1 << message

        def is_bad(self, i):
            return False

    searches = Searches(Collects(), ["uniqueness"])
    eager = searches.eager()
    assert eager.verdicts["uniqueness"].is_proof
    # Each of the three first starts has a chain of eight steps. In any order, a node has 1 + 4 states.
    assert eager.search.fields.stored <= 1 + 3 * 8 + 8 < 5**3 <= searches.exact().search.fields.stored


class PingPong(Trio):
    """Nodes 0 and 1 answer each other within one instant, while a message waits that makes node 2 a leader."""

    sends = (((1, 0), (2, 0)), (), ())

    def hear(self, i, message):
        if i == 2:
            self.leads[i] = True
        else:
            self.net.send(i, 1 - i, 0)


class LoopsUntilItRings(Trio):
    """Node 0 keeps asking node 1 within one instant, as long as the due timer of node 2 has not told it to stop."""

    starts = (10, 30, 30)
    is_armed = Map(Election.Node, bool, initial=ARMED)
    sends = (((1, 0),), (), ())

    def on_ring(self, i):
        self.net.send(i, 0, 2)

    def hear(self, i, message):
        if message == 2:
            self.x[i] = 2
        elif self.x[i] == 0:
            self.net.send(i, 1 - i, 0)


def test_a_cycle_of_eager_steps_proves_nothing():
    assert not any(verdict.is_proof for verdict in Searches(PingPong(), ["uniqueness"]).eager().verdicts.values())


def test_a_loop_within_one_instant_is_left_to_the_exact_search():
    eager = Searches(LoopsUntilItRings(), ["uniqueness", "recovery"]).eager()
    assert "uniqueness" in eager.verdicts and "recovery" not in eager.verdicts


class TwoPings(Trio):
    """Nodes 0 and 1 may ask node 2 again at once. If they take turns, some message is always due."""

    wait = (0, 3)
    start = None
    is_armed = Map(Election.Node, bool, initial=[True, True, False])

    def on_ring(self, i):
        self.net.send(i, 2, i)

    def hear(self, i, message):
        if i == 2:
            self.net.send(i, message, 0)
        else:
            self.has_rung[i] = False


class TwoAlarms(TwoPings):
    """The same with a latency: some timeout of 0 is always due."""

    latency = Param(1)

    def on_ring(self, i):
        self.has_started[i] = True

    @timeout(i=Election.Node, after=0)
    def reset(self, i):
        when(self.has_started[i])
        self.has_started[i] = self.has_rung[i] = False


@pytest.mark.parametrize("model", [TwoPings, TwoAlarms])
def test_eager_steps_hide_no_loop_in_which_something_is_always_due(model):
    searches = Searches(model(), ["uniqueness", "recovery"])
    assert searches.exact().undecided == ["recovery"]
    assert searches.eager().verdicts.keys() >= {"uniqueness"} and "recovery" not in searches.eager().verdicts


@pytest.mark.parametrize("hook", ["is_leader", "is_rightful"])
def test_a_hook_that_fails_only_after_a_crash_is_not_proved(hook):
    def fails(self, i):
        assert self.is_alive(0) or self.x[i] != 2
        return self.leads[i] or hook == "is_rightful"

    def collects(self, i, message):
        if i == 1:
            self.net.send(1, 2, message)
        else:
            self.x[i] |= message

    members = {"crashes": 1, "sends": (((2, 1), (1, 2)), (), ()), "leads": Map(Election.Node, bool, initial=True)}
    searches = Searches(hearing(collects, **members, **{hook: fails})(), ["validity"])
    assert searches.exact().verdicts["validity"].sign == "!"
    assert not any(one.is_proof for name, one in searches.eager().verdicts.items() if name == "validity")


class MayLeadAtFirst(Relayed):
    """Node 1 leads in the first initial state. In the other, it leads only if message 2 comes last."""

    is_late = Var(bool, initial=Anything)
    leads = Map(Election.Node, bool, initial=Anything)

    @initial
    def has_one_leader_at_most(self):
        return all(self.leads[i] == (i == 1 and not self.is_late) for i in self.Node)

    def is_bad(self, i):
        return self.x[i] == 2

    def is_last(self):
        return self.x[1] == 2

    @temporal
    def hears_it(self):
        return eventually(self.is_last)


@pytest.mark.parametrize("name", ["termination", "hears it"])
def test_a_goal_that_a_node_alone_cannot_judge_turns_eager_steps_off(name):
    assert Searches(MayLeadAtFirst(), [name], ends_at_goal=True).locality is None


def test_a_search_up_to_the_first_leader_has_eager_steps():
    eager = Searches(DiesBetweenAnswers(crashes=0), ["termination"], ends_at_goal=True).eager()
    assert eager.search.fields.eager_zones and eager.verdicts["termination"].is_proof


def test_a_loop_through_a_leader_that_only_a_further_search_meets_is_no_outage(monkeypatch):
    class Blinks(Trio):
        """Each node leads for an instant after every second start. Renamings make up a cycle of starts alone."""

        starts = (2, 2, 2)
        sends = tuple(tuple((j, 0) for j in range(3) if j != i) for i in range(3))
        wait = 0
        end = 4
        leads = Map(Election.Node, bool)

        def act(self, i):
            self.has_started[i] = False

        def is_bad(self, i):
            self.is_armed[i] = True
            return True

        def on_ring(self, i):
            self.leads[i] = self.is_armed[i] = self.has_rung[i] = self.is_over[i] = False

    outages = Searches(Blinks(), ["validity"], is_symmetric=True).eager().runs.outages
    assert outages.failover(is_exact=True).time == 4
    monkeypatch.setattr(ZoneGraph, "region", lambda *_: Region(np.empty(0, np.int64), is_inside=False))
    with suppress(Undecided):
        assert outages.failover(is_exact=True).time == 4


@pytest.mark.parametrize("is_full", [False, True])
def test_eager_steps_without_memory_leave_the_check_to_the_other_searches(is_full):
    eager = Searches(KeepsTheLast(), ["uniqueness"]).eager()
    eager.begin_without_hulls()
    assert eager.is_promising
    space = eager.search.space
    space.fields.limit = space.fields.free + (0 if is_full else space.memory // 2)
    if is_full:
        eager.advance(None, JobsAhead())
    assert not eager.are_behind() and not eager.is_promising


@pytest.mark.middle
@pytest.mark.parametrize(("model", "n", "is_costly"), [(RingTimed, 4, True), (LamportTimed, 5, False)])
def test_a_costly_lookahead_leaves_the_work_to_the_exact_search(monkeypatch, model, n, is_costly):
    """Both have an eager step in most zones. Yet on the ring, the exact search ends sooner."""
    advance = EagerFindings.advance

    class Long(BaseException):
        pass

    def until_long(eager, *arguments):
        advance(eager, *arguments)
        if eager.search.seconds > budgets.WORK_BEFORE_EAGER_STEPS:
            raise Long(eager.is_promising)

    monkeypatch.setattr(EagerFindings, "advance", until_long)
    with pytest.raises(Long) as ending:
        check(model, n=n, crashes=1, threads=1)
    assert ending.value.args == (not is_costly,)


def test_a_doomed_node_is_not_quiescent():
    class Acknowledges(Trio):
        crashes = Param(1)
        sends = (((2, 1),), (), ())
        judge = None

        def hear(self, i, message):
            self.x[i] = 1
            if i == 2:
                self.net.send(2, 1, 0)

        def leader_of(self, i):
            return 0 if i != 2 or self.x[i] == 1 else None

        def can_elect(self):
            return self.is_alive(0)

    eager = Searches(Acknowledges(), ["agreement"]).eager()
    assert eager.runs.zones.has_bars().any() and eager.verdicts["agreement"].is_proof


@pytest.mark.parametrize("name", ["is_in_order", "validity"])
def test_a_property_that_sees_the_order_stays_open(name):
    class Observed(Trio):
        sends = ((), (), ((0, 2), (1, 2)))

        @invariant
        def is_in_order(self):
            return self.x[0] >= self.x[1]

        def is_rightful(self, i):
            return self.x[0] >= self.x[1]

    verdicts = Searches(Observed(), [name, "uniqueness"]).eager().verdicts
    assert verdicts["uniqueness"].is_proof and name.replace("_", " ") not in verdicts


def hearing(function, **members):
    return type(function.__name__, (Trio,), {"hear": function, "sends": TO_ALL, **members})


def reads_another_node(self, i, message):
    self.x[i] = min(self.x[(i + 1) % 3] + message, 7)


def writes_another_node(self, i, message):
    self.has_started[(i + 1) % 3] = False


def restarts_the_timer_of_another(self, i, message):
    restart_timer(self.judge, (i + 1) % 3)


def counts_a_link(self, i, message):
    self.x[i] = min(self.net.count(0, i), 7)


def empties_a_link(self, i, message):
    self.net.drop(i, (i + 1) % 3)


def sends_for_another(self, i, message):
    if i == 2:
        self.net.send(1, 0, message)


def asks_who_is_up(self, i, message):
    self.x[i] = int(self.is_alive(0))


def keeps(self, i, message):
    self.x[i] = message


def tells_at_its_end(self, i):
    self.net.send(i, 0, 1)


OTHER_FEATURES = {
    **{one.__name__: hearing(one) for one in (reads_another_node, writes_another_node, restarts_the_timer_of_another)},
    **{one.__name__: hearing(one) for one in (counts_a_link, empties_a_link, sends_for_another)},
    "can_elect reads a node": hearing(keeps, can_elect=lambda self: self.x[2] != 1),
    "is_leader reads another node": hearing(keeps, is_leader=lambda self, i: self.x[2] == i),
    "term_of reads another node": hearing(keeps, term_of=lambda self, i: self.x[2] * i),
    "a Timer": hearing(keeps, left=Timer(Election.Node, most=3, initial=3), is_bad=lambda self, i: self.left[i] > 0),
    "a shared variable": hearing(
        keeps, last=Var(Range(3)), act=lambda self, i: setattr_last(self, i), is_bad=lambda self, i: self.last == 1
    ),
    **{name: hearing(keeps, **{name: 1}) for name in ("losses", "duplicates", "partitions", "pauses", "slow_links")},
    "partial sends": hearing(keeps, crashes=1, partial_sends=True),
    "any order": hearing(keeps, order="any"),
}


def setattr_last(model, i):
    model.last = i


@pytest.mark.costly
@pytest.mark.parametrize("name", OTHER_FEATURES)
def test_a_feature_that_is_not_allowed_turns_eager_steps_off(name):
    assert Searches(OTHER_FEATURES[name](), ["uniqueness"]).locality is None


@pytest.mark.parametrize("model", [hearing(asks_who_is_up), hearing(keeps, forget=tells_at_its_end)])
def test_a_crash_that_other_nodes_notice_has_to_come_first(model):
    searches = Searches(model(crashes=1), ["uniqueness"])
    zones = searches.eager().runs.zones
    (has_crash_left,) = zones.values([zones.space.system.terms.and_(*searches.locality.alive)])
    assert zones.is_eager().any() and not has_crash_left[zones.sources[zones.is_eager()]].any()


class RefundsCrash(Trio):
    """A crash between the two messages is free, so a second node may crash."""

    crashes = Param(1)
    sends = (((2, 1), (2, 2)), (), ())

    def forget(self, i):
        if self.x[i] == 1:
            self.crashes_left = 1

    @invariant
    def holds(self):
        return sum(self.is_alive(i) for i in self.Node) >= 2


class RelaysWhenDown(Trio):
    """Node 2 counts as alive after its crash, and only then passes on the rival of message 1."""

    crashes = Param(1)
    sends = Relayed.sends

    def crash(self, i):
        when(i == 2)
        super().crash(i)

    def is_alive(self, i):
        return i == 2 or self.alive[i]

    def hear(self, i, message):
        if i != 2:
            self.has_rung[i] = self.has_rung[i] or (message == 1 and self.x[i] == 2)
            self.x[i] = message
        elif not self.alive[i]:
            self.net.send(2, 1, message)

    def is_bad(self, i):
        return self.has_rung[i]


class FailsToForget(Trio):
    """The crash of node 0 is a model error if node 2 has its message before node 1."""

    sends = (((1, 2), (2, 2)), (), ())

    def crash(self, i):
        when(i == 0)
        super().crash(i)

    def forget(self, i):
        if self.has_started[i] and self.x[2] > self.x[1]:
            raise ValueError


@pytest.mark.parametrize(("model", "name"), [(RefundsCrash, "holds"), (RelaysWhenDown, "uniqueness")])
def test_a_crash_with_other_effects_than_the_usual_hides_no_violation(model, name):
    searches = Searches(model(), [name])
    assert searches.exact().verdicts[name].sign == "✗"
    verdicts = {} if searches.locality is None else searches.eager(has_hulls=False).verdicts
    assert name not in verdicts or verdicts[name].sign == "✗"


def test_a_crash_without_a_budget_is_not_local_if_another_node_can_make_it_fail():
    searches = Searches(FailsToForget(crashes=UNLIMITED), ["uniqueness"])
    assert searches.exact() is None and searches.locality is None


def test_a_declared_capacity_turns_eager_steps_off():
    class Narrow(KeepsTheLast):
        spare = Network(Election.Node, carries=None, capacity=1)

    assert Searches(Narrow(), ["uniqueness"]).locality is None


def test_the_audit_notices_an_eager_step_that_does_not_commute(monkeypatch):
    class Peeks(Trio):
        sends = ((), (), ((0, 2), (1, 2)))

        def hear(self, i, message):
            self.x[i] = self.x[1 - i] + message

    monkeypatch.setattr(Locality, "_reads_only_own", lambda *_: True)
    with pytest.raises(AuditError):
        Searches(Peeks(), ["uniqueness"]).eager()
