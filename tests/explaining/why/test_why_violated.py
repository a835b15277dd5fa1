"""A few sentences about the causes of a violation, from what the run shows alone."""

from __future__ import annotations

import re
from typing import Any

import pytest

from conclave import Bool, Election, Map, Model, Network, Optional, Range, check, receive, rule, when
from conclave.explaining.why.counterfactual import Counterfactual
from conclave.explaining.why.why_violated import explain_violation
from conclave.language.model import State
from conclave.language.properties import Property, Scope
from conclave.loading.find_model import find_model
from conclave.semantics.results.statements import in_words
from conclave.semantics.traces.trace import Trace
from tests.command.reports.examples import Hasty, run
from tests.explaining.why.asking import outputs
from tests.random_cases import large

AVOIDED = "This run needs that event, and has no violation without it."


def told(trace: Trace) -> tuple[str, frozenset[int]]:
    def two_lead(state: State) -> bool:
        leaders = [i for i in trace.nodes if trace.view(state, "is_leader", i) and trace.view(state, "is_alive", i)]
        return len(leaders) > 1

    words, marked = explain_violation(
        Counterfactual(trace, Property("one leader", Scope.ALWAYS, lambda m: not two_lead(m.dump())))
    )
    return in_words(words), marked.aside


def test_both_leaders_are_named() -> None:
    words, aside = told(run(Hasty(n=3), "ask(i=0)", "ask(i=2)", "win(i=0)", "ask(i=1)", "win(i=1)"))
    assert words == ("Node 0 leads from step 3 on, through win(i=0). Node 1 leads from step 5 on, through win(i=1).")
    assert aside == {2}


def test_informed_node_is_not_called_uninformed() -> None:
    names = ("ask(i=0)", "win(i=0)", "ask(i=1)", "on_message(i=1, sender=0", "on_message(i=1, sender=0", "win(i=1)")
    words, _ = told(run(Hasty(n=2), *names))
    assert words == "Node 0 leads from step 2 on, through win(i=0). Node 1 leads from step 6 on, through win(i=1)."


def test_a_node_that_was_down_is_a_reason() -> None:
    found = check("bully", n=2, crashes=1, restarts=1).verdict("uniqueness")
    assert "Node 1 is down from step 1 to 4, so ELECTION from node 0 to node 1 is lost." in found.why


def test_steps_are_irrelevant_only_if_the_violation_remains_without_them() -> None:
    names = ("ask(i=0)", "ask(i=1)", "on_message(i=1, sender=0", "win(i=0)", "on_message(i=1, sender=0", "win(i=1)")
    trace = run(Hasty(n=2), *names)
    assert told(trace)[1] == {3, 5}


class Queue(Model):
    """Two words on a link that keeps their order."""

    Node = Range(2)
    heard = Map(Node, Range(2))
    net = Network(Node, carries=Range(2), capacity=2)

    @rule
    def speak(self) -> None:
        self.net.send(0, 1, 0)
        self.net.send(0, 1, 1)

    @receive(net)
    def hear(self, i: int, sender: int, message: int) -> None:
        self.heard[i] = message

    def heard_last(self) -> bool:
        return self.heard[1] == 1


def test_blocking_steps_are_relevant() -> None:
    trace = run(Queue(), "speak", "hear", "hear")
    words, marked = explain_violation(
        Counterfactual(trace, Property("not last", Scope.ALWAYS, lambda m: not m.heard_last()))
    )
    assert marked.aside == frozenset(), "the second word cannot come before the first"
    assert in_words(words) == "In step 3, heard[1] becomes 1, after the message 1 from node 0."


@pytest.mark.middle
@pytest.mark.parametrize(
    ("name", "words"),
    [
        large("raft-vote-not-on-disk", "Node 1 crashes in step 3 and forgets voted_for"),
        ("lease-counted-from-answer", "Node 0 is paused from step 2 to 6."),
        large("raft-vote-counted-twice", "VOTE_RESP (term=1) from node 0 to node 1 is duplicated in step "),
        large("raft-pre-vote-in-old-term", "VOTE (term=1) from node 1 to node 2 is lost in step 5"),
        ("raft-votes-despite-leader", "Nodes 0 and 2 never reach each other."),
    ],
)
def test_the_causes_of_real_mistakes(name: str, words: str) -> None:
    mistake: Any = find_model(name)
    (verdict,) = check(name, properties=mistake.shows, **mistake.where).violated.values()
    assert words in verdict.why


@pytest.mark.middle
@pytest.mark.parametrize(
    ("name", "words"),
    [
        large("raft-vote-forgotten", "voted_for[2] = none since step 5 (on_leader"),
        ("lock-deletes-the-lock-of-others", "holder = none since step 11 (release"),
    ],
)
def test_the_slice_shows_a_mistaken_reset(name: str, words: str) -> None:
    mistake: Any = find_model(name)
    (verdict,) = check(name, properties=mistake.shows, **mistake.where).violated.values()
    assert words in "\n".join(outputs(verdict))


def test_lost_message_explains_missing_progress() -> None:
    found = check("chang-roberts", n=3, crashes=1).verdict("agreement")
    assert found.why == ("ELECTION 3 from id 1 to id 2 is lost in step 3, as id 2 is down since step 1. " + AVOIDED)


def test_harmless_state_loss_is_no_cause() -> None:
    """Whoever draws again forgets its number each time; nobody else rests on that."""
    found = check("randomized", n=2, numbers=3, duplicates=1, order="any").verdict("uniqueness")
    assert "resets" not in found.why and "is duplicated" in found.why


@pytest.mark.middle
def test_unnoticed_leader_crash() -> None:
    found = check("chang-roberts", n=3, crashes=1, announcement=True).verdict("no dead leader")
    assert found.why == "Id 3 is down since step 5. " + AVOIDED


class Hub(Election):
    """The other nodes bid; node 0 tells them who has won."""

    bids = Map(Election.Node, Bool)
    winner = Map(Election.Node, Optional(Election.Node))
    net = Network(Election.Node, carries=Election.Node)

    @rule(i=Election.Node)
    def bid(self, i: int) -> None:
        when(i != 0 and not self.bids[i])
        self.bids[i] = True

    @rule
    def decide(self) -> None:
        when(self.winner[0] is None and all(self.bids[j] for j in self.Node if j != 0))
        self.winner[0] = self.n - 1
        for j in self.Node:
            if j != 0:
                self.net.send(0, j, self.n - 1)

    @receive(net)
    def on_winner(self, i: int, sender: int, winner: int) -> None:
        self.winner[i] = winner

    def is_leader(self, i: int) -> bool:
        return self.winner[i] == i

    def leader_of(self, i: int) -> int | None:
        return self.winner[i]


def test_a_message_to_a_node_that_is_down_is_not_blamed_for_that() -> None:
    """Had node 2 stayed up, it would not matter whether it hears that it leads."""
    found = check(Hub, n=3, crashes=1, properties="no dead leader").verdict("no dead leader")
    assert found.why == "Node 2 is down since step 3. " + AVOIDED


def test_a_reason_is_not_given_twice() -> None:
    """Node 0 misses the message, as it is down: that it is down is no second reason."""
    found = check(Hub, n=2, crashes=1, restarts=1, properties="no dead end").verdict("no dead end")
    assert len(re.findall("is down", found.why)) == 1


def test_state_loss_is_not_attributed_to_the_sender() -> None:
    """``After a message from node 1, because it forgets`` would blame node 1."""
    found = check("randomized", n=2, numbers=3, crashes=1, restarts=1, properties="uniqueness").verdict("uniqueness")
    assert "Node 0 crashes in step 2 and forgets status." in found.why


@pytest.mark.quick
@pytest.mark.parametrize(
    ("name", "asked", "parameters", "words"),
    [
        (
            "paxos",
            "decision",
            {"n": 2},
            "This run needs its order of steps, and has no violation if each happens as soon as it is enabled",
        ),
        (
            "chang-roberts",
            "no dead end (0.8)",  # a restart is a way out of it, so one crash does not suffice
            {"n": 3, "announcement": True, "crashes": 2, "restarts": 2},
            "Id 2 is down since step 1 and id 1 is down since step 2.",
        ),
        (
            "randomized",
            "recovery",
            {"n": 2, "numbers": 3, "crashes": 1, "restarts": 1},
            "No fault is needed. Nodes 0 and 1 choose the same value, 1, infinitely often.",
        ),
    ],
)
def test_no_single_event_is_to_blame(name: str, asked: str, parameters: dict[str, Any], words: str) -> None:
    assert check(name, properties=asked, engine="explorer", **parameters).verdict(asked).why.startswith(words)


@pytest.mark.parametrize(
    ("name", "asked", "parameters", "pattern"),
    [
        ("paxos", "decision", {"n": 2}, r"(?s)if self.is_above.*round\[0\] becomes 2 in step 4"),
        ("lamport-literal", "agreement", {"n": 2, "duplicates": 1}, r"stand\(i=0\) could .* is disabled"),
    ],
)
def test_what_keeps_a_run_from_its_goal(name: str, asked: str, parameters: dict[str, Any], pattern: str) -> None:
    assert re.search(
        pattern, "\n".join(outputs(check(name, properties=asked, engine="explorer", **parameters).verdict(asked)))
    )


def test_ties() -> None:
    found = check("randomized", n=2).verdict("termination")
    assert found.why == "Nodes 0 and 1 choose the same value, 1, infinitely often."


def test_the_loss_that_leaves_no_way_to_a_leader() -> None:
    found = check("chang-roberts", n=3, losses=1).verdict("no dead end")
    assert re.search(r"ELECTION 3 from id \d to id \d is lost in step 2\. This run needs", found.why)


def test_without_a_confirmed_cause_nothing_is_said() -> None:
    never = Property("never", Scope.QUIESCENT, lambda m: False)
    for trace in (run(Hasty(n=2), "ask(i=0)"), run(Hasty(n=2))):
        words, marked = explain_violation(Counterfactual(trace, never))
        assert words == [] and marked == trace
