"""Counterexamples of elections have no needless fault: within the horizon, beyond it, and for the shipped mistakes."""

from __future__ import annotations

from collections import Counter
from typing import Any

import pytest

from conclave import Actor, Bool, Election, Map, Network, Range, Var, check, fault, receive, rule, when, within
from conclave.checking.run_engine import run_engine
from conclave.explaining.shrinking.simplification import simplify_traces
from conclave.language.parameter_text import parameters_from_keywords
from conclave.language.timers import has_instants
from conclave.loading.find_model import find_model, shipped_mistakes
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from tests.random_cases import large, middle


def faults_of(verdict: Any) -> list[str]:
    return [step.rule.name for step in verdict.trace if step.is_fault_of_environment]


class Polling(Election):
    """Node 0 polls whenever the network is quiet, and any node may lead only then. A crash saves two messages."""

    leads = Map(Election.Node, Bool)
    net = Network(Election.Node, carries=bool)

    def is_quiet(self) -> bool:
        return all(self.net.count(0, j) + self.net.count(j, 0) == 0 for j in self.Node)

    @rule(i=Election.Node)
    def poll(self, i: int) -> None:
        when(i == 0 and self.is_quiet())
        for j in range(1, self.n):
            self.net.send(0, j, True)

    @receive(net)
    def answer(self, i: int, sender: int, is_question: bool) -> None:
        if is_question:
            self.net.send(i, sender, False)

    @rule(i=Election.Node)
    def lead(self, i: int) -> None:
        when(self.is_quiet() and not self.leads[i])
        self.leads[i] = True

    def is_leader(self, i: int) -> bool:
        return self.leads[i]


@pytest.mark.parametrize("may_search", [False, middle(True)])
@pytest.mark.parametrize("engine", ["explorer", middle("simulate"), middle("bmc")])
def test_a_node_that_stays_up_takes_its_fair_steps(engine: str, may_search: bool) -> None:
    found = run_engine(Request(Polling(n=4, crashes=2), properties=["termination"]), engine)
    assert engine != "explorer" or faults_of(found.verdict("termination"))
    shown: Any = simplify_traces(found, may_search=may_search).verdict("termination")
    assert Counter(step.rule.name for step in shown.trace) == {"poll": 1, "answer": 6}
    assert shown.why.startswith("No fault is needed.")


class Outbidding(Election):
    """A node leads if no bid has reached its own."""

    bid = Map(Election.Node, int)
    is_beaten = Map(Election.Node, Bool, initial=True)
    leads = Map(Election.Node, Bool)
    net = Network(Election.Node, carries=int)

    @rule(i=Election.Node)
    def outbid(self, i: int) -> None:
        when(self.is_beaten[i])
        within(self.bid[i] < 2)
        self.bid[i] += 1
        self.is_beaten[i] = False
        for j in set(self.Node) - {i}:
            self.net.send(i, j, self.bid[i])

    @receive(net)
    def on_bid(self, i: int, sender: int, bid: int) -> None:
        if bid >= self.bid[i]:
            self.is_beaten[i] = True

    @rule(i=Election.Node)
    def lead(self, i: int) -> None:
        when(not self.is_beaten[i])
        self.leads[i] = True

    def is_leader(self, i: int) -> bool:
        return self.leads[i]


@pytest.mark.middle
def test_a_loop_beyond_the_horizon_has_no_needless_crash() -> None:
    run = check(Outbidding(n=3, crashes=1), properties=["termination"], engine="explorer")
    verdict = run.verdict("termination")
    assert verdict.beyond and not faults_of(verdict)


@pytest.mark.middle
def test_recovery_is_searched_without_crashes_and_the_run_that_ends_is_noted() -> None:
    result = check("randomized", n=3, crashes=1, properties=["recovery"], engine="explorer")
    assert not faults_of(result.verdict("recovery"))
    assert any("a run that ends also violates recovery" in note for note in result.notes)


class Impatient(Actor):
    """Node 1 takes over after four timeouts, or at once after a restart."""

    def on_start(self) -> None:
        self.leader = 0
        self.timeouts = 0
        if self.me == 1:
            self.set_timer("wait")

    def on_restart(self) -> None:
        self.leader = self.me

    def on_timeout(self, timer: str) -> None:
        self.timeouts += 1
        if self.timeouts == 4:
            self.leader = self.me
        else:
            self.set_timer("wait")


@pytest.mark.middle
def test_actors_are_searched_with_fewer_faults() -> None:
    result = check(Impatient, n=2, crashes=1, restarts=1, properties=["uniqueness"], engine="explorer")
    verdict = result.verdict("uniqueness")
    assert faults_of(verdict) == ["crash", "restart"]
    assert verdict.why == (
        "Node 1 leads from step 2 on, when it restarts. Node 0 has led from the start. "
        "Node 1 crashes in step 1 and loses its volatile state. With crashes=0 restarts=0, uniqueness fails, too."
    )


class Overrun(Election):
    x = Var(Range(4))

    @rule
    def step(self) -> None:
        assert self.x < 3
        self.x += 1

    @fault
    def skip(self) -> None:
        self.x = 3

    def is_leader(self, i: int) -> bool:
        return False


def test_a_model_error_after_a_fault_without_a_budget() -> None:
    verdict = check(Overrun, engine="explorer").verdict("no model error")
    assert faults_of(verdict) == ["skip"]
    assert verdict.why.startswith("The fault skip() happens in step 1. Without skip, no model error fails, too.")


BUDGETS = {
    "cut": "party_cuts",
    "outage": "party_cuts",
    "crash": "crashes",
    "lose": "losses",
    "suspect_wrongly": "wrong_suspicions",
    "crash_store": "store_crashes",
    "cut_from_party": "party_cuts",
}


@pytest.mark.parametrize(
    "name", [large(n) if n.startswith(("raft", "zoo", "paxos")) else n for n in shipped_mistakes()]
)
def test_a_mistake_needs_each_fault_that_is_shown(name: str) -> None:
    """With one fault less than the run has, a complete search finds no violation, or else *Why* says so."""
    mistake: Any = find_model(name)
    parameters = parameters_from_keywords(mistake, mistake.where)
    found = run_engine(Request(mistake(**parameters), properties=[mistake.shows]))
    original: Any = found.verdict(mistake.shows)
    shown: Any = simplify_traces(found).verdict(mistake.shows)
    if has_instants(mistake):  # A run from zones need not be a shortest one.
        assert len(shown.trace) <= len(original.trace)
    elif original.trace.loop_start is None:
        assert len(shown.trace) == len(original.trace)
    assert shown.why

    budgets = (BUDGETS.get(rule, f"{rule}s") for rule in faults_of(shown) if rule != "restart_store")
    used = Counter(budgets)
    outcomes = []
    for budget, number in used.items():
        fewer = mistake(**{**parameters, **used, budget: number - 1})
        result = run_engine(Request(fewer, properties=[mistake.shows], is_bounded=True))
        outcomes += [verdict.outcome for verdict in result.verdicts if verdict.property == mistake.shows]
    assert Outcome.UNKNOWN not in outcomes
    assert (Outcome.VIOLATED in outcomes) == ("fails, too" in shown.why)
