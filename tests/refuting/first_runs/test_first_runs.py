"""The runs that a single check takes before it compiles anything."""

from typing import Any

import pytest

from conclave import Election, Map, Network, Param, receive, timeout, when, within
from conclave.base.deadline import Cause
from conclave.checking.run_engine import run_engine
from conclave.questions.unknown import all_unknown
from conclave.refuting.first_runs.first_runs import FirstRuns, take_first_runs
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Stop, Verdict
from conclave.verdicts.decision import decide
from tests.engines.probability.unlucky_election import Unlucky

Node = Election.Node


class Campaigns(Election):
    """The nodes below ``winners`` lead from epoch ``needed`` on. With no winners, the epochs grow forever."""

    winners = Param(0)
    needed = Param(1)
    latency = Param(5)

    epoch = Map(Node, int)
    leads = Map(Node, bool)
    net = Network(Node, carries=bool)

    @timeout(i=Node, after=1000)
    def campaign(self, i):
        when(not any(self.leads[j] for j in self.Node))
        self.advance(i)

    def advance(self, i):
        self.epoch[i] += 1
        for _ in range(3):
            self.net.send(i, (i + 1) % self.n, True)
        self.leads[i] = i < self.winners and self.epoch[i] >= self.needed

    @receive(net)
    def on_message(self, i, sender, message):
        turns = 0
        while turns < 5:
            turns += 1

    def is_leader(self, i):
        return self.leads[i]


class BoundedCampaigns(Campaigns):
    def advance(self, i):
        within(self.epoch[i] < 4)
        super().advance(i)


class Usurpers(Campaigns):
    @timeout(i=Node, after=1000)
    def campaign(self, i):
        when(not self.leads[i])
        self.advance(i)


def first_runs(cls: Any, *properties: str, is_bounded: bool = False, **parameters: int) -> FirstRuns:
    model = cls(n=2, slow_links=0, **parameters)
    return take_first_runs(Request(model, properties=properties, is_bounded=is_bounded), "auto")


@pytest.mark.parametrize("cls", [Campaigns, BoundedCampaigns])
def test_a_model_that_never_elects_gets_a_lasso(cls: Any) -> None:
    (violation,) = first_runs(cls, "termination").violations
    assert violation.outcome is Outcome.VIOLATED and violation.beyond
    assert violation.trace is not None and violation.trace.loop_start is not None


def test_a_loop_that_ends_in_a_late_round_is_no_lasso() -> None:
    assert not first_runs(Campaigns, "termination", winners=1, needed=500).violations


def test_a_bounded_check_gets_no_run_beyond_its_bound() -> None:
    assert not first_runs(BoundedCampaigns, "termination", is_bounded=True).violations


def test_an_invariant_is_reported_at_once() -> None:
    heard: list[Verdict] = []
    request = Request(Usurpers(n=2, slow_links=0, winners=2), properties=["uniqueness"], on_verdict=heard.append)
    take_first_runs(request, "auto")
    assert [(verdict.property, verdict.outcome) for verdict in heard] == [("uniqueness", Outcome.VIOLATED)]


def test_the_runs_give_the_first_sizes() -> None:
    sizes = first_runs(Campaigns, winners=1, needed=6).sizes
    assert sizes is not None
    assert sizes["int"] == 7 and sizes["net"] >= 3
    assert [count for name, count in sizes.items() if "while" in name] == [5]


def test_a_check_that_runs_out_of_states_keeps_the_lasso() -> None:
    request = Request(Campaigns(n=2, slow_links=0), properties=["termination"], threads=1, is_single=True, max_states=1)
    assert run_engine(request, "auto").verdict("termination").outcome is Outcome.VIOLATED


def test_an_unknown_says_that_no_run_has_had_a_leader() -> None:
    def notes(winners: int) -> list[str]:
        request = Request(Campaigns(n=2, slow_links=0, winners=winners), properties=["uniqueness"])
        unknown = all_unknown(request, "auto", Stop(Cause.TIME, "out of time"))
        return [*decide(unknown, take_first_runs(request, "auto").evidence(unknown)).notes]

    assert any("no node became leader" in note for note in notes(winners=0))
    assert not any("no node became leader" in note for note in notes(winners=1))


def test_bad_luck_refutes_no_claim_with_probability_one() -> None:
    request = Request(Unlucky(shortest=151))
    assert all(prop.is_almost_sure for prop, _ in request.selection.temporal if prop.name == "termination")
    found = take_first_runs(request, "auto")
    assert found.sizes is not None
    assert "termination" not in {violation.property for violation in found.violations}
