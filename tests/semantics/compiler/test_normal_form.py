"""Endless numbers: compiled as interpreted, and alike whatever the lowest of them is."""

from __future__ import annotations

from collections import Counter as Counts
from random import Random
from typing import Any

import pytest
from hypothesis import strategies as st

from conclave import (
    ANY,
    FIFO,
    Among,
    Anything,
    Bag,
    Counter,
    Crashes,
    Fifo,
    Map,
    Network,
    Optional,
    Param,
    Range,
    Record,
    Set,
    Var,
    invariant,
    reachable,
    receive,
    rule,
    step_property,
    when,
)
from conclave.base.errors import ModelMistake
from conclave.language.model import Model
from conclave.language.properties import invariants_of
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.traces.absolute_counters import with_absolute_counters
from conclave.semantics.traces.replay import replay
from tests.against_python import FIRST_SCOPES, compare
from tests.generation.counters import with_counters
from tests.generation.examples import choices, map_examples
from tests.random_cases import cases
from tests.random_models import random_models
from tests.semantics.compiler.comparing import difference
from tests.semantics.compiler.counter_bags import Logs

pytestmark = pytest.mark.soundness


class Everywhere(Crashes):
    """Endless numbers of two kinds, wherever there may be some."""

    order = Param(FIFO)
    Term = Counter(spread=2)
    Clock = Counter(spread=3)
    Vote = Record(term=Term, kind=Range(2), seen=Optional(Clock))
    term = Map(Crashes.Node, Term)
    clock = Map(Crashes.Node, Optional(Clock), initial=0)
    best = Var(Optional(Vote))
    votes = Bag(Vote, most=2)
    waiting = Fifo(Term, capacity=2)
    net = Network(Crashes.Node, carries=Vote, capacity=2, order=order)

    @rule(i=Crashes.Node)
    def stand(self, i: int) -> None:
        self.term[i] = max(self.term[j] for j in self.Node) + 1
        for j in self.Node:
            if j != i and self.net.count(i, j) < 2:
                self.net.send(i, j, self.Vote(term=self.term[i], kind=j % 2, seen=self.clock[i]))

    @receive(net)
    def hear(self, i: int, sender: int, vote: Any) -> None:
        if vote.term >= self.term[i]:
            self.term[i] = vote.term
            self.best = vote
        own = self.clock[i]
        if vote.seen is not None:
            self.clock[i] = vote.seen + 1 if own is None or own < vote.seen else own + vote.kind
        if len(self.votes) < 2:
            self.votes.add(vote)

    @rule(i=Crashes.Node, way=Range(5))
    def change(self, i: int, way: int) -> None:
        if way == 0:
            when(len(self.waiting) < 2 and self.term[i] - min(self.term[j] for j in self.Node) > 0)
            self.waiting.append(self.term[i])
        elif way == 1:
            when(len(self.waiting) > 0)
            if self.waiting.popleft() == self.term[i]:
                self.best = None
        elif way == 2:
            when(self.best is not None and self.best in self.votes)
            self.votes.remove(self.best)
        elif way == 3:
            when(self.term[i] in self.waiting)
            self.clock[i] = None
        else:
            self.votes.clear()

    def forget(self, i: int) -> None:
        self.clock[i] = None

    @invariant
    def nobody_is_behind(self) -> bool:
        return all(self.term[i] >= self.term[0] for i in self.Node)

    @invariant
    def the_best_is_known(self) -> bool:
        return self.best is None or any(self.best.term <= self.term[i] for i in self.Node)


ENVIRONMENTS: list[dict[str, Any]] = [
    {},
    {"crashes": 1},
    {"crashes": 1, "restarts": 1, "order": ANY},
]


@pytest.mark.costly
@pytest.mark.parametrize("environment", ENVIRONMENTS, ids=str)
def test_compiled_as_interpreted(environment: dict[str, Any]) -> None:
    model = Everywhere(n=2, **environment)
    problem, figures = difference(model, invariants_of(model), most=100)
    assert not problem
    assert figures["states"] == 100


@pytest.mark.parametrize("environment", ENVIRONMENTS, ids=str)
def test_unnormalized_counters_lead_to_the_same_states(environment: dict[str, Any]) -> None:
    """``with_absolute_counters`` demands that of each step."""
    grown = 0
    for seed in range(cases(12)):
        rng, model = Random(seed), Everywhere(n=3, **environment)
        interpreter, state, steps = Interpreter(model), next(model.initial_states()), []
        for _ in range(40):
            found = [one for one in interpreter.outcomes(state) if one.state is not None]
            chosen = rng.choice(found)
            assert chosen.state is not None
            state = chosen.state
            steps.append(chosen.step)
        told = with_absolute_counters(replay(model, next(model.initial_states()), steps))
        model.load(told.states[-1])
        grown = max(grown, *(model.term[i] for i in model.Node))
    holds_back = environment == {"crashes": 1}  # others look at the term of a node that is down for good
    assert grown > 3 or holds_back, "beyond the spread"


class Alone(Crashes):
    """A crash changes no number, but who still has one."""

    Term = Counter(spread=2)
    term = Map(Crashes.Node, Term)

    @rule(i=Crashes.Node)
    def up(self, i: int) -> None:
        self.term[i] += 1


@pytest.mark.middle
def test_random_models_with_unbounded_counters() -> None:
    """Every way to go through them finds the same: see ``tests/test_random_models.py``."""
    models = st.builds(with_counters, random_models(), choices())
    total = sum(map_examples(compare, models, FIRST_SCOPES, seeds=range(cases(20))), Counts[str]())
    assert total["searches"] > 1
    assert total["refused"] < 3


def test_dead_counters_do_not_hold_back_normalization() -> None:
    problem, figures = difference(Alone(n=2, crashes=1), [], most=300)
    assert not problem
    # both up: one of them is at 0, the other at 0, 1 or 2; then one is down, and the other is the lowest
    assert figures["states"] == 5 + 2


class Ticks(Crashes):
    term = Map(Crashes.Node, Counter(spread=2))

    @rule(i=Crashes.Node)
    def tick(self, i: int) -> None:
        self.term[i] += 1


class MayLead(Ticks):
    @reachable
    def is_ahead(self) -> bool:
        return self.term[0] > self.term[1]


class KeepsOrder(Ticks):
    @step_property
    def stays_ahead(self, after: Any) -> bool:
        return self.term[0] <= self.term[1] or after.term[0] >= after.term[1]


@pytest.mark.parametrize(("kind", "is_forgotten"), [(Ticks, True), (MayLead, False), (KeepsOrder, False)])
def test_a_property_that_is_not_checked_keeps_the_dead_counters_it_reads(kind: type[Model], is_forgotten: bool) -> None:
    """Otherwise the states would depend on the properties that an engine supports."""
    (term,) = compile_model(kind(n=2, crashes=1), []).model.counting
    assert term.ignores_dead == is_forgotten


def refused(kind: type[Model]) -> str:
    with pytest.raises(ModelMistake) as caught:
        difference(kind(), [])
    return str(caught.value)


def test_the_absolute_value_of_a_counter_is_refused() -> None:
    class Base(Model):
        Term = Counter(spread=2)
        x = Var(Term)
        y = Var(Term)
        z = Var(Range(9))

    class Compares(Base):
        @rule
        def go(self) -> None:
            when(self.x == 1)

    class Computes(Base):
        @rule
        def go(self) -> None:
            self.z = self.x % 2

    class Falls(Base):
        @rule
        def go(self) -> None:
            self.x = self.x - 1

    class Sets(Base):
        @rule
        def go(self) -> None:
            self.x = 0

    class Loops(Base):
        @rule
        def go(self) -> None:
            for t in self.Term:
                when(t < self.x)

    class LeavesOut(Base):
        Vote = Record(term=Base.Term, z=Range(2))
        vote = Var(Vote)

        @rule
        def go(self) -> None:
            self.vote = self.Vote(z=1)

    class Chooses(Base):
        @rule(t=Base.Term)
        def go(self, t: int) -> None:
            self.x = t

    class Keys(Base):
        by_term = Map(Base.Term, Range(2))

    class Members(Base):
        seen = Set(Base.Term)

    class BeginsLate(Base):
        x = Var(Base.Term, initial=1)
        y = Var(Base.Term, initial=2)

    assert "1 cannot be compared with Term: a Counter keeps only differences" in refused(Compares)
    assert "a Term only grows" in refused(Computes)
    assert "a Term only grows" in refused(Falls)
    assert "0 is no value of Term" in refused(Sets)
    assert "holds unbounded counters, which cannot be listed" in refused(Loops)
    assert "a record without term" in refused(LeavesOut)
    assert "t of go is an unbounded counter" in refused(Chooses)
    assert "uses an unbounded counter as a key or element" in refused(Keys)
    assert "uses an unbounded counter as a key or element" in refused(Members)
    assert "the lowest Term is 1 at first" in refused(BeginsLate)


class LateInTheEnd(Model):
    """Of its 4000 initial states, the last half begins with 1."""

    Term = Counter()
    term = Var(Term, initial=Among([0, 1]))
    other = Var(Range(2000), initial=Anything)


def test_all_initial_states_begin_with_0() -> None:
    with pytest.raises(ModelMistake, match="the lowest Term is 1 at first"):
        compile_model(LateInTheEnd())


def test_a_bag_stays_sorted_when_its_counters_die() -> None:
    assert any(one.name == "log" and one.ignores_dead for one in compile_model(Logs(n=2, crashes=1), []).model.counting)
    problem, _ = difference(Logs(n=2, crashes=1), [], most=300)
    assert not problem
