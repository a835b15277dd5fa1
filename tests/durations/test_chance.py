"""Probabilities and expected times of models with durations."""

from __future__ import annotations

import pytest

from conclave import Model, Network, Param, Range, Uniform, Var, receive, timeout, when
from conclave.checking.quantitative.probabilities import compute_chances
from conclave.engines.liveness.run_graph import RunGraph
from conclave.engines.search.exploration import explore
from conclave.errors import UsageError
from conclave.semantics.requests.request import Request
from conclave.semantics.results.probabilistic_results import Chances
from tests.durations import traps
from tests.random_cases import middle


class Dice(Model):
    counted = {"ticks": "tick"}
    faces = Param(2)
    longest = Param(3)
    slow_links = Param(0)

    stage = Var(Range(3))
    net = Network(Range(2), carries=None)

    @timeout(face=Uniform(Range(faces)), after=(2, longest))
    def throw(self, face):
        when(self.stage == 0)
        if face == 0:
            self.stage = 1
            self.net.send(0, 1, None)

    @receive(net)
    def hear(self, i, sender, message):
        self.stage = 2

    def is_heard(self):
        return self.stage == 2


def chances_of(model: Model, until: str) -> Chances:
    return compute_chances(RunGraph(explore(Request(model, memory=64 << 20, threads=1), ())), until)


@pytest.mark.parametrize(("faces", "longest", "latency"), [(2, 3, 1), middle(3, 5, 0), middle(6, 3, 2)])
def test_deadlines_bound_the_expected_time(faces: int, longest: int, latency: int) -> None:
    ticks = chances_of(Dice(faces=faces, longest=longest, latency=latency), "is_heard").averages[0]
    assert ticks.most is not None, ticks.why_no_most
    assert (ticks.least.low, ticks.most.low) == (2 * faces, longest * faces + latency)


@pytest.mark.parametrize("model", [traps.ZeroPeriod, middle(traps.PingPong), middle(traps.BusyPrompt)])
def test_no_probability_is_due_to_time_that_stops(model: type[Model]) -> None:
    with pytest.raises(UsageError, match="time cannot pass"):
        chances_of(model(), "is_ringing")
