"""Counters in the messages of a link without a capacity do not prevent the reduction, and it changes no verdict."""

from collections import Counter as Tally
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Annotated

import pytest

from conclave import (
    Bool,
    Counter,
    Crashes,
    Map,
    Model,
    Network,
    Optional,
    Range,
    Set,
    Var,
    check,
    invariant,
    receive,
    rule,
    when,
)
from conclave.checking.run_engine import run_engine
from conclave.engines.bdd.subject import SLOTS
from conclave.language.properties import NO_MODEL_ERROR
from conclave.loading.find_model import find_model
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from tests.engines.confluence.counter_protocols import FORMATS, counter_protocols
from tests.generation.examples import batches, map_examples
from tests.random_models import RandomModel

MEMORY = 1 << 30


def model_of(source: str, file: Path) -> Model:
    file.write_text(source)
    return find_model(str(file))()


def compare(made: RandomModel, folder: Path) -> Tally[str]:
    """Compare the engines on a random protocol, and count what the reduced search has shown."""
    model = model_of(made.source, folder / f"protocol_{abs(hash(made))}.py")
    request = Request(model, memory=MEMORY, threads=1, has_company=True, max_states=200_000)
    reduced = run_engine(request.with_options({"reduced_only": True}), "por")
    if reduced.figures is None:
        assert "finds no step" in reduced.verdicts[0].reason
        return Tally(["no reduction"])

    truth = run_engine(request.with_options({"exhaustive": True, "no_symmetry": True}), "explorer")
    shown = Tally[str]()
    for verdict in reduced.verdicts:
        real = truth.verdict(verdict.property)
        if Outcome.UNKNOWN not in (verdict.outcome, real.outcome):
            assert verdict.outcome is real.outcome
            assert verdict.horizon or not real.horizon
            shown[real.outcome.value] += 1

    assert truth.figures is not None
    if truth.figures.complete:
        assert reduced.verdict(NO_MODEL_ERROR.name).outcome is Outcome.HOLDS
        shown["fewer states"] += reduced.figures.states < truth.figures.states
        if not any("never read" in note for note in reduced.notes):
            assert reduced.figures.terminal == truth.figures.terminal
            assert reduced.figures.quiescent == truth.figures.quiescent
    return shown


@pytest.mark.soundness
@batches(len(FORMATS), full=300)
def test_random_protocols(seeds: range, tmp_path: Path) -> None:
    shown = Tally[str]()
    for k, form in enumerate(FORMATS):
        turn = seeds[k :: len(FORMATS)]
        shown = sum(map_examples(partial(compare, folder=tmp_path), counter_protocols(form), seeds=turn), shown)
    assert seeds.start or (shown["fewer states"] >= 3 and shown["holds"]), shown


Term = Counter(spread=2)


@dataclass(frozen=True)
class Ask:
    term: Annotated[int, Term]


@dataclass(frozen=True)
class Vote:
    term: Annotated[int, Term]
    is_granted: bool


class SmallRaft(Model):
    """Each node becomes a candidate once."""

    Node = Range(3)
    term = Map(Node, Term)
    has_stood = Map(Node, Bool)
    voted_for = Map(Node, Optional(Node))
    votes = Map(Node, Set(Node))
    net = Network(Node, carries=Ask | Vote)

    @rule(i=Node)
    def time_out(self, i):
        when(not self.has_stood[i])
        self.has_stood[i] = True
        self.term[i] += 1
        self.voted_for[i] = i
        self.votes[i] = {i}
        for j in self.Node:
            if j != i:
                self.net.send(i, j, Ask(self.term[i]))

    @receive(net)
    def hear(self, i, sender, message):
        if message.term > self.term[i]:
            self.term[i] = message.term
            self.voted_for[i] = None
            self.votes[i].clear()
        match message:
            case Ask(term):
                is_granted = term == self.term[i] and self.may_vote(i)
                if is_granted:
                    self.voted_for[i] = sender
                self.net.send(i, sender, Vote(self.term[i], is_granted))
            case Vote(term, True) if term == self.term[i]:
                self.votes[i].add(sender)

    def may_vote(self, i):
        return self.voted_for[i] is None

    @invariant
    def safe(self):
        return not any(
            len(self.votes[i]) > 1 and len(self.votes[j]) > 1 and self.term[i] == self.term[j]
            for i in self.Node
            for j in range(i)
        )


class VotesTwice(SmallRaft):
    def may_vote(self, i):
        return self.voted_for[i] != i


@pytest.mark.middle
def test_raft_with_terms_in_a_union_is_reduced() -> None:
    reduced = check(SmallRaft, engine="por")
    assert reduced.holds
    assert reduced.verdict("safe").engine == "por"
    assert 5 * reduced.figures.states < check(SmallRaft, engine="explorer").figures.states


@pytest.mark.soundness
def test_a_second_vote_is_found() -> None:
    verdict = check(VotesTwice, engine="por").verdict("safe")
    assert (verdict.outcome, verdict.engine) == (Outcome.VIOLATED, "por")


class LongLink(Model):
    """The one stale term is the last of more messages than the proof compiles slots for."""

    Node = Range(2)
    term = Map(Node, Term)
    has_sent = Var(Bool)
    is_stale = Var(Bool)
    net = Network(Node, carries=Term)

    @rule
    def flood(self):
        when(not self.has_sent)
        self.has_sent = True
        for _ in range(SLOTS + 1):
            self.net.send(0, 1, self.term[0] + 1)
        self.net.send(0, 1, self.term[0])
        for i in self.Node:
            self.term[i] += 1

    @receive(net)
    def hear(self, i, sender, term):
        if term < self.term[i]:
            self.is_stale = True

    @invariant
    def safe(self):
        return not self.is_stale


@pytest.mark.soundness
def test_a_stale_counter_far_behind_the_head_is_seen() -> None:
    verdict = check(LongLink, engine="por").verdict("safe")
    assert (verdict.outcome, verdict.engine, len(verdict.trace)) == (Outcome.VIOLATED, "por", SLOTS + 3)


class Overtaken(Model):
    """Node 1 has room to overtake the term in the message only after a normalization, which lowers that term too."""

    Node = Range(2)
    Epoch = Counter(spread=1)
    epoch = Map(Node, Epoch)
    ticks = Map(Node, Range(3))
    is_stale = Map(Node, Bool)
    net = Network(Node, carries=Epoch)

    @rule(i=Node, fair=None)
    def tick(self, i):
        when(self.ticks[i] <= i)
        self.ticks[i] += 1
        self.epoch[i] += 1
        if i == 0:
            self.net.send(0, 1, self.epoch[0])

    @receive(net)
    def hear(self, i, sender, epoch):
        if epoch < self.epoch[i]:
            self.is_stale[i] = True

    @invariant
    def safe(self):
        return not self.is_stale[1]


def test_a_message_that_becomes_stale_after_a_normalization_is_not_received_early() -> None:
    assert check(Overtaken, engine="por").verdict("safe").outcome is Outcome.VIOLATED


class Tells(Crashes):
    term = Map(Crashes.Node, Term)
    has_sent = Map(Crashes.Node, Bool)
    net = Network(Crashes.Node, carries=Optional(Term))

    @rule(i=Crashes.Node)
    def tell(self, i):
        when(not self.has_sent[i])
        self.has_sent[i] = True
        self.term[i] += 1
        self.net.send(i, 1 - i, self.term[i])

    @receive(net)
    def hear(self, i, sender, term):
        if term is not None:
            self.term[i] = max(self.term[i], term)


class WaitsForLink(Tells):
    @rule(i=Crashes.Node)
    def time_out(self, i):
        when(not self.has_sent[i] and all(term is None for term in self.net.between(1 - i, i)))
        self.has_sent[i] = True
        self.term[i] += 1


@pytest.mark.soundness
def test_crashes_do_not_hide_a_quantifier_over_a_link() -> None:
    assert check(WaitsForLink, engine="por", n=2, crashes=1).verdicts[0].engine == "por"


class ReadsCrashedNode(Tells):
    """A search with short links never reads the term of a crashed node, and so forgets it."""

    @rule(i=Crashes.Node)
    def copy(self, i):
        when(self.net.count(i, 1 - i) > SLOTS)
        self.term[i] = self.term[1 - i]


def test_the_proof_and_the_search_forget_the_same_counters() -> None:
    run = check(ReadsCrashedNode, engine="por", n=2, crashes=1)
    assert any("may read a counter of a crashed node" in note for note in run.notes), run.notes
