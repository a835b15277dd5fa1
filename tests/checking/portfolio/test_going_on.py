"""The default engine uses the time that it has, but not on what is known, and suggests only what can work."""

from __future__ import annotations

from dataclasses import replace

import pytest

from conclave import Election, Map, Model, Network, Param, Range, Var, invariant, receive, rule, when
from conclave.base.deadline import Cause, Deadline
from conclave.checking.adapters.auto import portfolio, stopping
from conclave.checking.adapters.auto.account import with_next_step
from conclave.checking.adapters.auto.policy import PortfolioPolicy
from conclave.checking.run_engine import run_engine
from conclave.questions.unknown import all_unknown
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Stop
from tests.checking.adapters.steered_portfolio import MUCH, bmc_says, only
from tests.verdicts.timing.elections import Impatient


class Heartbeats(Model):
    """The link grows forever, and only one node ever hears anything."""

    Node = Range(2)
    has_heard = Map(Node, bool)
    net = Network(Node, carries=bool)

    @rule
    def beat(self):
        self.net.send(0, 1, True)

    @receive(net)
    def on_beat(self, i, sender, message):
        self.has_heard[i] = True

    @invariant
    def one_hears(self):
        return not self.has_heard[0]


def among(monkeypatch: pytest.MonkeyPatch, *names: str) -> None:
    entrants_for = portfolio.entrants_for
    monkeypatch.setattr(
        portfolio, "entrants_for", lambda request: [e for e in entrants_for(request) if e.name in names]
    )
    monkeypatch.setattr(stopping, "ENDLESS_PATIENCE_SECONDS", 600)


@pytest.mark.parametrize("seconds", [None, 600])
def test_a_prover_goes_on_if_a_link_grows_forever(seconds, monkeypatch):
    among(monkeypatch, "bdd")
    request = Request(Heartbeats(), properties=["one hears"], memory=MUCH, deadline=Deadline(seconds))
    assert run_engine(request, "explorer").verdict("one hears").cause is Cause.UNBOUNDED

    verdict = run_engine(request, "auto").verdict("one hears")
    assert (verdict.outcome, verdict.engine) == (Outcome.HOLDS, "bdd")


def test_the_link_that_grows_is_named_although_everything_is_proved(monkeypatch):
    among(monkeypatch, "bdd")
    run = run_engine(Request(Heartbeats(), properties=["one hears"], memory=MUCH), "auto")
    assert run.holds
    assert any("the link of net from 0 to 1 grows without bound: beat()" in note for note in run.notes)


def test_without_a_time_limit_the_remedy_for_growth_waits_for_no_random_runs(monkeypatch):
    among(monkeypatch, "simulate")
    verdict = run_engine(Request(Heartbeats(), properties=["one hears"], memory=MUCH), "auto").verdict("one hears")
    assert verdict.cause is Cause.UNBOUNDED
    assert "grows without bound" in verdict.reason


class Dithering(Election):
    """Nobody ever leads."""

    n = Param(2)
    mood = Var(bool)

    @rule
    def waver(self):
        self.mood = not self.mood

    def is_leader(self, i):
        return False

    def leader_of(self, i):
        return None


def test_a_loop_that_refutes_termination_ends_the_search_for_one_that_refutes_recovery(monkeypatch):
    request = Request(Dithering(), properties=["termination", "recovery"], memory=MUCH)
    loop = run_engine(request.for_properties(["termination"]), "explorer").verdict("termination")

    def search(asked):
        asked.listener.on_verdict(loop)
        asked.listener.on_progress(Progress("", states=9, violated=("termination",), will_fit=False))
        asked.listener.on_progress(Progress("", states=10, violated=("termination",), will_fit=False))
        assert asked.deadline.remaining == 0
        unknown = all_unknown(asked, "explorer", Stop(Cause.TIME, "stopped"))
        return replace(unknown, verdicts=tuple(loop if v.property == "termination" else v for v in unknown.verdicts))

    only(monkeypatch)
    run = portfolio.Portfolio(request.with_listener(on_verdict=lambda _: None)).check(search)
    assert run.verdict("recovery").outcome is Outcome.VIOLATED


@pytest.mark.parametrize(("timing", "is_stopped"), [({}, True), ({"early_timeouts": 1}, False)])
def test_the_end_of_the_time_is_kept_for_a_proof_that_has_to_be_tested(timing, is_stopped, monkeypatch):
    request = Request(
        Impatient(**timing), properties=["uniqueness", "termination"], memory=MUCH, deadline=Deadline(1e5)
    )

    def search(asked):
        asked.listener.on_progress(Progress("", states=9))
        assert asked.deadline.remaining > 0
        request.deadline.started -= request.deadline.remaining - 60
        asked.listener.on_progress(Progress("", states=10))
        assert (asked.deadline.remaining == 0) == is_stopped
        return all_unknown(asked, "explorer", Stop(Cause.TIME, "out of time"))

    monkeypatch.setattr(stopping, "_RESERVED_SECONDS", 100)
    bmc_says(monkeypatch, Outcome.HOLDS)
    assert portfolio.Portfolio(request).check(search).verdict("uniqueness").outcome is Outcome.HOLDS


class Sorting(Model):
    """``every-n`` cannot translate this."""

    n = Param(3)
    Node = Range(n)
    rank = Map(Node, Range(4))

    @rule(i=Node)
    def promote(self, i):
        when(self.rank[i] < 2)
        self.rank[i] = min(sorted(self.rank[j] for j in self.Node)[1] + 1, 3)

    @invariant
    def low(self):
        return all(self.rank[i] < 4 for i in self.Node)


def test_no_engine_is_suggested_that_refuses_the_model():
    request = Request(Sorting(), properties=["low"])
    policy = PortfolioPolicy(request.selection.names, portfolio.entrants_for(request))
    for entrant in policy.entrants:
        entrant.seconds = 1
        entrant.is_promising = entrant.name == "every-n"
    policy.contenders()

    (note,) = with_next_step(all_unknown(request, "explorer", Stop(Cause.TIME, "out of time")), policy).notes
    engine = note.partition("--engine ")[2].split()[0]
    assert run_engine(request, engine).verdict("low").is_final
