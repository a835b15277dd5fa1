"""What is decided of runs on representatives is what is decided on all states."""

from __future__ import annotations

from random import Random

import pytest

from conclave import (
    Anything,
    Bool,
    Counter,
    Formula,
    Map,
    Model,
    Range,
    Var,
    atom,
    check,
    eventually,
    rule,
    temporal,
    when,
)
from conclave.checking.adapters.explorer.engine import ExplorerEngine
from conclave.checking.run_engine import run_engine
from conclave.engines.search.symmetry import symmetry_reduction
from conclave.models.randomized import Randomized
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Run
from tests.durations.elections.raft import Raft as TimedRaft
from tests.engines.search.symmetry.alike_models import alike_models
from tests.engines.search.symmetry.raft_election import RaftElection
from tests.generation.examples import batches, map_examples
from tests.language.snippets import load_class
from tests.random_cases import large
from tests.random_models import RandomModel

MEMORY = 24 << 20
MOST = 10_000
"""States of models that are looked at one by one, too."""

ONE_BY_ONE = "all states were searched one by one"


def verdicts(run: Run) -> dict[str, tuple[Outcome, bool]]:
    return {verdict.property: (verdict.outcome, bool(verdict.vacuous)) for verdict in run.verdicts}


@pytest.fixture(autouse=True)
def at_once(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(symmetry_reduction, "DETECT_AFTER", 0)
    monkeypatch.setattr(symmetry_reduction, "MIN_DETECTION_SECONDS", 100.0)


@pytest.mark.soundness
@batches(6, full=32)
def test_random_models(seeds: range) -> None:
    """Fair or not, with loops that nodes go round under other names; every counterexample is replayed."""

    def is_decided(made: RandomModel) -> bool:
        request = Request(made.model(), "model", (), MEMORY, threads=1)
        some = run_engine(request)
        figures = some.figures
        if figures is None or figures.representatives is None or figures.states > MOST or not figures.complete:
            return False
        whole = run_engine(request.with_options({"no_symmetry": True}))
        assert verdicts(some) == verdicts(whole)
        return not any(ONE_BY_ONE in note for note in some.notes)

    assert any(map_examples(is_decided, alike_models(False, False, True), seeds=seeds))


@pytest.mark.parametrize("model", [large(Randomized(n=3)), RaftElection(n=3)], ids=["randomized", "raft"])
def test_elections_need_no_more_than_representatives(model: Randomized | RaftElection) -> None:
    request = Request(model, "model", (), MEMORY, threads=1)
    some, whole = run_engine(request), run_engine(request.with_options({"no_symmetry": True}))
    assert some.figures is not None and some.figures.representatives is not None
    assert verdicts(some) == verdicts(whole)
    assert not any(ONE_BY_ONE in note for note in some.notes)
    lengths = [[len(verdict.trace) for verdict in run.verdicts if verdict.trace is not None] for run in (some, whole)]
    assert lengths[0] == lengths[1] != []


class HotPotato(Model):
    """Whoever has it may eat it, or pass it on."""

    Node = Range(3)
    at = Var(Node, initial=Anything)
    eaten = Var(Bool)

    @rule(fair=None, i=Node, j=Node)
    def pass_on(self, i: int, j: int) -> None:
        when(self.at == i != j and not self.eaten)
        self.at = j

    @rule(i=Node)
    def eat(self, i: int) -> None:
        when(self.at == i and not self.eaten)
        self.eaten = True

    @temporal
    def it_is_eaten(self) -> Formula:
        return eventually(atom(HotPotato.is_eaten))

    def is_eaten(self) -> bool:
        return self.eaten


class ColdPotato(HotPotato):
    """Whoever gets it again and again will eat it."""

    @rule(fair="strong", i=HotPotato.Node)
    def eat(self, i: int) -> None:
        super().eat(i)


@pytest.mark.parametrize(("model", "outcome"), [(HotPotato(), Outcome.VIOLATED), (ColdPotato(), Outcome.HOLDS)])
def test_nodes_take_turns(model: HotPotato, outcome: Outcome) -> None:
    """There is a single representative with the potato, in which somebody can eat: but it is never the same one."""
    run = run_engine(Request(model, "model", (), MEMORY, threads=1))
    assert run.figures is not None and (run.figures.states, run.figures.representatives) == (6, 2)
    told = run.verdicts[-1]
    assert told.outcome is outcome and not any(ONE_BY_ONE in note for note in run.notes)
    if told.trace is not None:
        assert (len(told.trace), told.trace.loop_start) == (2, 0)


class Tickets(Model):
    """Everybody may draw a higher ticket, for ever."""

    Node = Range(3)
    Ticket = Counter(spread=2)
    ticket = Map(Node, Ticket)
    served = Var(Bool)

    @rule(i=Node, fair=None)
    def draw(self, i: int) -> None:
        when(not self.served)
        self.ticket[i] = max(self.ticket[j] for j in self.Node) + 1

    @rule(i=Node)
    def serve(self, i: int) -> None:
        when(all(self.ticket[i] > self.ticket[j] for j in self.Node if j != i) and not self.served)
        self.served = True

    @temporal
    def somebody_is_served(self) -> Formula:
        return eventually(atom(Tickets.is_served))

    def is_served(self) -> bool:
        return self.served


def test_unbounded_counters_need_no_more_than_representatives() -> None:
    request = Request(Tickets(), "model", (), MEMORY, threads=1)
    some = run_engine(request)
    assert some.figures is not None and some.figures.representatives is not None
    assert verdicts(some) == verdicts(run_engine(request.with_options({"no_symmetry": True})))
    assert not any(ONE_BY_ONE in note for note in some.notes)


ROUNDS = """
from functools import reduce
from operator import or_
from conclave import *
class Rounds(Model):
    Node = Range({nodes})
    Round = {rounds}
    Call = Record(kind=Range(3), round=Round)
    round = Map(Node, Round)
    chief = Var(Optional(Node))
    net = Network(Node, carries=Call, order={order}, capacity=1)

    @rule(i=Node, j=Node, fair={stand})
    def stand(self, i, j):
        when(i != j and {may_stand} and not any(self.net.count(a, b) for a in self.Node for b in self.Node))
        {bound}
        self.round[i] += 1
        self.net.send(i, j, self.Call(kind=2, round=self.round[i]))

    @receive(net)
    def hear(self, i, sender, call):
        for k in {learners}:
            self.round[k] = max(self.round[k], call.round)
        self.chief = {winner}

    @{other}
    def other(self, i):
        {action}

    def leads(self, i):
        return self.chief == i
    def is_led(self):
        return self.chief is not None
    def lasting(self):
        return reduce(or_, [eventually_always(atom(Rounds.leads, arguments=(i,))) for i in self.Node])

    @temporal
    def elects(self):
        return eventually(self.is_led)
    @temporal
    def elects_again(self):
        return leads_to(~atom(Rounds.is_led), self.is_led)
    @temporal
    def lasts(self):
        return self.lasting()
    @temporal
    def lasts_if_left_alone(self):
        return implies(eventually_always(~step("other")), self.lasting())
"""


def model_with_rounds(seed: int) -> Model:
    choose = Random(seed).choice
    bounded = [("Range(6)", f"within(self.round[i] < {most})") for most in (2, 5, "1 + i")]
    rounds, bound = choose([("Counter(spread=1)", ""), ("Counter(spread=2)", ""), *bounded])
    source = ROUNDS.format(
        nodes=choose([2, 3, 3]),
        rounds=rounds,
        bound=bound,
        order=choose(["FIFO", "ANY"]),
        stand=choose(["'weak'", "'weak'", "'strong'", None]),
        may_stand=choose(["self.chief is None", "self.chief != i", "self.chief in (None, i)"]),
        learners=choose(["self.Node", "[i]", "[sender]"]),
        winner=choose(["sender", "i", "sender if self.round[i] == call.round else None"]),
        other=choose(["fault(i=Node)", "rule(i=Node)", "rule(i=Node, fair=None)"]),
        action=choose(["pass", "when(self.chief == i); self.chief = None", "when(self.is_led()); self.chief = i"]),
    )
    return load_class(source)()


def on_representatives(model: Model) -> bool:
    """Compare with the search of all states, and return whether representatives sufficed."""
    request = Request(model, "model", (), 1 << 30, threads=1)
    some, whole = (ExplorerEngine().check(request.with_options({"no_symmetry": off})) for off in (False, True))
    assert verdicts(some) == verdicts(whole)
    return some.figures.representatives is not None and not any(ONE_BY_ONE in note for note in some.notes)


@pytest.mark.soundness
@batches(5, full=24)
def test_counters_and_horizons(seeds: range) -> None:
    assert sum(on_representatives(model_with_rounds(seed)) for seed in seeds)


@pytest.mark.middle
@pytest.mark.parametrize("bug", ["none", "no_restart", "candidate_stops"])
def test_election_with_durations(bug: str) -> None:
    question = {"crashes": 1, "bug": bug, "engine": "explorer", "bounded": True}
    some, whole = (check(TimedRaft, **question, options={"no_symmetry": off}) for off in (False, True))
    assert verdicts(some) == verdicts(whole)
    assert str(some.verdict("recovery").failover) == str(whole.verdict("recovery").failover)
    assert some.figures.representatives and not any(ONE_BY_ONE in note for note in some.notes)


CAROUSEL = """
from functools import reduce
from itertools import *
from operator import or_
from conclave import *
class Carousel(Model):
    Node = Range(3)
    seat = Map(Node, Range(3), initial=Permutations)
    phase = Var(Range(3))

    @rule
    def turn(self):
        self.phase = (self.phase + 1) % 3
        for i in self.Node:
            self.seat[i] = (self.seat[i] + 1) % 3

    def agree(self, i, j):
        return self.phase != {phase} or self.seat[i] == self.seat[j]

    @temporal
    def some_pair_agrees(self):
        pairs = {pairs}(range(3), 2)
        return reduce(or_, [eventually_always(atom(Carousel.agree, arguments=pair)) for pair in pairs])
"""


@pytest.mark.soundness
@pytest.mark.parametrize("phase", range(3))
@pytest.mark.parametrize("pairs", ["combinations", "permutations"])
def test_goals_that_mean_the_same(phase: int, pairs: str) -> None:
    """``agree(0, 1)`` and ``agree(1, 0)`` have the same image. No two nodes ever share a seat."""
    model = load_class(CAROUSEL.format(phase=phase, pairs=pairs))()
    run = run_engine(Request(model, "model", (), MEMORY, threads=1))
    assert run.verdict("some_pair_agrees").outcome is Outcome.VIOLATED
