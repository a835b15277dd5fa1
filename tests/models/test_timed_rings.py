"""The rings with heartbeats send as many messages as the textbooks say, and fail over in the time of their waits."""

import pytest

from conclave import Param, Range, Var, check, invariant
from conclave.errors import UsageError
from conclave.loading.find_model import find_model, shipped_models
from conclave.models.chang_roberts_timed import ChangRobertsTimed
from conclave.models.ring_timed import RingTimed


def counted(model):
    class Counted(model):
        """Counts the messages before the first heartbeat, without the acknowledgements."""

        most = Param(0)
        sent = Var(Range(32))
        has_beaten = Var(bool)

        def transmit(self, i):
            super().transmit(i)
            if not self.has_beaten:
                self.sent += 1

        def beat(self, i):
            self.has_beaten = True
            super().beat(i)

        @invariant
        def few_messages(self):
            return self.sent <= self.most

    return Counted


@pytest.mark.parametrize(
    ("model", "parameters", "most"),
    [
        (RingTimed, {"n": 3}, 3 * 2 * 3),
        (ChangRobertsTimed, {"n": 3}, 3 * 4 // 2 + 3),
        (ChangRobertsTimed, {"n": 4, "identities": (1, 2, 3, 4)}, 2 * 4 - 1 + 4),
        (ChangRobertsTimed, {"n": 5, "identities": (3, 7, 12, 5, 9), "initiators": (12,)}, 5 + 5),
    ],
)
def test_the_most_messages_of_an_election(model, parameters, most):
    cls = counted(model)
    assert check(cls, most=most, properties="few messages", **parameters).holds
    assert check(cls, most=most - 1, properties="few messages", **parameters).violated


@pytest.mark.parametrize(("model", "skips"), [(RingTimed, 2), (ChangRobertsTimed, 1)])
def test_without_a_latency_a_failover_takes_the_silence_and_the_skips(model, skips):
    """The survivor skips the crashed node in its election, and in Ring also in one that announces the crashed node."""
    run = check(model, n=2, crashes=1, latency=0, silence=1700, answer=40, properties="recovery")
    assert run.failover.time == 1700 + skips * 40


def test_the_mixin_is_no_model():
    assert "successors" not in shipped_models()
    with pytest.raises(UsageError, match="there is no model successors"):
        find_model("successors")
