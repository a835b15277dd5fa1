"""A reduced search of a model with timeouts, strong fairness or chance gives the explorer's verdicts, or none."""

from collections import Counter
from dataclasses import replace

import pytest

from conclave.checking.adapters.por.endless_runs import EndlessRuns
from conclave.checking.run_engine import run_engine
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from tests.engines.confluence.against_explorer import both_engines, model_of
from tests.generation import retries as generated
from tests.generation.examples import batches, map_examples
from tests.generation.retries import LEADS, Action, Retries, retries
from tests.language.snippets import load_class

KEEPS_PHASE = (0, 1, 2, LEADS)


def compare(election: Retries) -> None:
    truth, reduced = both_engines(model_of(election))
    for verdict in reduced.verdicts:
        if verdict.outcome is not Outcome.UNKNOWN:
            known = truth.verdict(verdict.property)
            is_starved = known.outcome is Outcome.UNKNOWN and verdict.outcome is Outcome.VIOLATED
            assert is_starved or verdict.outcome is known.outcome, verdict.property


@pytest.mark.soundness
@batches(3, middle=20, full=80)
def test_generated_elections(seeds: range, monkeypatch: pytest.MonkeyPatch) -> None:
    has_lasting = Counter()
    lasting_transitions = EndlessRuns.lasting_transitions

    def spy(*arguments):
        lasting = lasting_transitions(*arguments)
        has_lasting[bool(lasting.any())] += 1
        return lasting

    monkeypatch.setattr(EndlessRuns, "lasting_transitions", spy)
    map_examples(compare, retries(), seeds=seeds)
    assert has_lasting[True] and has_lasting[False], has_lasting


def cycling(cycle: str, way_out: Action, is_almost_sure: bool = False, **parameters: int) -> Retries:
    """Nodes go back and forth between two phases, and ask a question each time round."""
    actions = Action(cycle, 0, "True", 1, 1, asks=True), Action(cycle, 1, "True", 0, LEADS, asks=False), way_out
    return Retries({"n": 2, **parameters}, is_almost_sure, "(i + 1) % self.n", actions, KEEPS_PHASE, KEEPS_PHASE)


def leaving(decorator: str, condition: str = "True") -> Action:
    return Action(decorator, 0, condition, LEADS, LEADS, asks=False)


NOBODY_WAITS = "not any(self.waiting[j] for j in self.Node)"
CASES = {
    "a strongly fair rule": (cycling(generated.RULE, leaving(generated.STRONG_RULE)), True),
    "a weakly fair rule": (cycling(generated.RULE, leaving(generated.RULE)), False),
    "a rule that only answers enable": (cycling(generated.RULE, leaving(generated.STRONG_RULE, NOBODY_WAITS)), False),
    "a timeout": (cycling(generated.TIMEOUT, leaving(generated.TIMEOUT), early_timeouts=1), True),
    "a weakly fair timeout": (cycling(generated.TIMEOUT, leaving(generated.WEAK_TIMEOUT), early_timeouts=0), False),
    "chance": (cycling(generated.RANDOM_RULE, leaving(generated.UNFAIR_RULE), is_almost_sure=True), True),
    "chance, if every run counts": (cycling(generated.RANDOM_RULE, leaving(generated.UNFAIR_RULE)), False),
}


@pytest.mark.parametrize("way_out", CASES)
def test_what_ends_a_cycle(way_out: str) -> None:
    election, ends = CASES[way_out]
    truth, reduced = both_engines(model_of(election))
    assert reduced.figures.states < truth.figures.states
    assert [run.verdict("termination").outcome is Outcome.HOLDS for run in (truth, reduced)] == [ends, ends]


@pytest.mark.parametrize("wavers", [False, True])
def test_a_leader_that_goes_on_with_heartbeats(wavers: bool) -> None:
    """If it wavers, it leads at each halt, but not while it awaits an answer. Only confluent steps end these states."""
    heartbeat = Action(generated.TIMEOUT, LEADS, "True", 2 if wavers else LEADS, LEADS, asks=True)
    actions = Action(generated.TIMEOUT, 0, "i == 0", LEADS, LEADS, asks=True), heartbeat
    election = Retries({"n": 2, "early_timeouts": 0}, False, "1", actions, KEEPS_PHASE, (0, 1, LEADS, LEADS))
    truth, reduced = both_engines(model_of(election))
    assert reduced.figures.states < truth.figures.states
    assert [run.verdict("stays").outcome is Outcome.HOLDS for run in (truth, reduced)] == [not wavers, not wavers]


def test_timeouts_expire_together() -> None:
    election = cycling(generated.TIMEOUT, leaving(generated.TIMEOUT), early_timeouts=0)
    runs = both_engines(model_of(replace(election, avoided="self.waiting[0] and self.waiting[1]")))
    assert [run.verdict("avoids").outcome for run in runs] == [Outcome.VIOLATED, Outcome.VIOLATED]


def test_a_variable_is_live_if_timeouts_wait_for_the_step_that_sets_it() -> None:
    """Nothing reads ``is_set``. If it were reset, ``set_it`` would always have an effect, and delay the timeout."""
    source = """
from conclave import *
class Idle(Election):
    is_set = Map(Election.Node, bool)
    leads = Map(Election.Node, bool)
    net = Network(Election.Node, carries=bool)
    @rule(i=Election.Node)
    def set_it(self, i):
        self.is_set[i] = True
    @timeout(i=Election.Node)
    def stand(self, i):
        when(not self.leads[i])
        self.leads[i] = True
        self.net.send(i, 1 - i, True)
    @receive(net)
    def ignore(self, i, sender, message):
        pass
    def is_leader(self, i):
        return self.leads[i]
"""
    request = Request(
        load_class(source)(n=2, early_timeouts=0), properties=["uniqueness"], options={"reduced_only": True}
    )
    assert run_engine(request, "por").verdict("uniqueness").outcome is Outcome.VIOLATED


DROPPING = """
from conclave import *
class Dropping(Election):
    phase = Map(Election.Node, Range(4))
    is_set = Map(Election.Node, bool)
    net = Network(Election.Node, carries=None, {network})
    @timeout(i=Election.Node, by=None)
    def stand(self, i):
        when(self.phase[i] < 2)
        if self.phase[i] == 0:
            self.net.send(i, i, None)
        self.phase[i] += 1
    @rule(i=Election.Node)
    def tidy(self, i):
        {statement}
        self.net.drop(i, i)
    @receive(net)
    def hear(self, i, sender, message):
        when(self.phase[i] == 2)
        self.phase[i] = 3
    def is_leader(self, i):
        return self.phase[i] == 3
"""


@pytest.mark.parametrize("network", ["order=FIFO", "order=ANY", "order=ANY, losses=UNLIMITED, duplicates=UNLIMITED"])
@pytest.mark.parametrize("statement", ["when(self.phase[i] == 1)", "self.is_set[i] = True"])
def test_timeouts_do_not_wait_for_a_step_that_only_drops_messages(network: str, statement: str) -> None:
    """A node leads if it times out again before it drops its message, which so is neither confluent nor awaited."""
    model = load_class(DROPPING.format(network=network, statement=statement))(n=2, early_timeouts=0)
    truth, reduced = both_engines(model, "uniqueness")
    assert truth.verdict("uniqueness").outcome is Outcome.VIOLATED
    assert reduced.verdict("uniqueness").outcome is not Outcome.HOLDS


PROPOSING = """
from conclave import *
class Proposing(Election):
    leads = Map(Election.Node, bool)
    chosen = Map(Election.Node, bool)
    is_open = Var(bool)
    net = Network(Election.Node, carries=None)
    @rule(i=Election.Node)
    def choose(self, i):
        when(not any(self.chosen[j] for j in self.Node))
        self.chosen[i] = True
        self.net.send(i, i, None)
    @receive(net)
    def ignore(self, i, sender, message):
        pass
    @timeout
    def open_vote(self):
        when(not self.is_open)
        self.is_open = True
    @rule(i=Election.Node, k=Election.Node, fair="strong per rule and node")
    def propose(self, i, k):
        when(self.is_open and i == {proposers}[k])
        self.is_open = False
        self.leads[k] = self.chosen[k] and not self.leads[k]
    def is_leader(self, i):
        return self.leads[i]
"""


@pytest.mark.parametrize("proposers", [(0, 1, 2), (0, 1, 1), (0, 0, 1), (0, 1, 0)])
def test_symmetric_steps_with_asymmetric_fairness(proposers: tuple[int, ...]) -> None:
    """A node that proposes two others may neglect the chosen one forever."""
    model = load_class(PROPOSING.format(proposers=proposers))(n=3, early_timeouts=0)
    runs = both_engines(model, "termination")
    ends = len(set(proposers)) == 3
    assert "symmetry" in runs[1].verdict("termination").scope
    assert [run.verdict("termination").outcome is Outcome.HOLDS for run in runs] == [ends, ends]
