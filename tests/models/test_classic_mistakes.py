"""Each classic mistake, planted in a subclass of a shipped model, violates a property that the model itself has."""

import inspect
from functools import cache

import pytest

from conclave.checking.run_engine import run_engine
from conclave.loading.find_model import find_model
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from tests.editing import edited
from tests.language.snippets import load_class

MAX_STATES = 1_000_000
FAILED = (Outcome.VIOLATED, Outcome.MODEL_ERROR)

QUORUM = "a quorum too small"
SECOND = "a second vote"
OLD = "an old message counted"
REVERSED = "a comparison reversed"
TIMER = "a timer not restarted"
STAYS = "no stepping down"

# The method, a part of its text, and what replaces that.
EDITS = {
    ("bully", QUORUM): ("no_answer", "all(", "any("),
    ("bully", OLD): ("on_message", "self.phase[i] == Phase.ASKING", "True"),
    ("bully", REVERSED): ("lead", "is_above(i, j)", "is_above(j, i)"),
    ("bully", STAYS): ("on_message", "= sender", "= i if self.is_leader(i) else sender"),
    ("bully-timed", REVERSED): ("hold_election", "j > i", "j < i"),
    ("bully-timed", TIMER): ("follow", "restart_timer(self.no_heartbeat, i)", "pass"),
    ("lamport", QUORUM): ("win", "all(j == i or self.suspects(i, j) or", "any(j != i and"),
    ("lamport", OLD): ("on_objection", " and self.beats(time, sender, self.stamp[i], i)", ""),
    ("lamport", REVERSED): ("on_victory", "time >=", "time <"),
    ("lamport", STAYS): ("give_way", "= Status.WAITING", "= self.status[i]"),
    ("lamport-timed", TIMER): ("follow", "restart_timer(self.stand, i)", "pass"),
    ("lamport-timed", STAYS): ("on_message", "self.follow(i, None)", "pass"),
    ("ring", QUORUM): ("on_message", "self.has_come_round(i, message)", "len(message.passed) > 0"),
    ("ring", REVERSED): ("highest", "max(j for j in self.Node if j == i", "min(j for j in self.Node if j == i"),
    ("ring", STAYS): ("follow", "= leader", "= i if self.is_leader(i) else leader"),
    ("ring-timed", REVERSED): ("on_message", "max(", "min("),
    ("ring-timed", TIMER): ("forward", "restart_timer(self.no_heartbeat, i)", "pass"),
    ("chang-roberts-timed", TIMER): ("forward", "restart_timer(self.no_heartbeat, i)", "pass"),
    ("chang-roberts", REVERSED): ("on_identity", "candidate > self", "candidate < self"),
    ("chang-roberts", QUORUM): ("on_identity", "candidate == self", "candidate <= self"),
    ("randomized", QUORUM): ("count", "all(self.heard[i][j] > 0", "any(self.heard[i][j] > 0"),
    ("randomized", OLD): ("count", "self.heard[i][j] = 0", "pass"),
    ("randomized", REVERSED): ("on_draw", "round != (", "round == ("),
    ("randomized-timed", REVERSED): ("on_message", "message.round > self", "message.round < self"),
    ("randomized-timed", TIMER): ("follow", "restart_timer(self.no_heartbeat, i)", "pass"),
    ("raft", QUORUM): ("is_quorum", "2 * count >", "3 * count >="),
    ("raft", SECOND): ("is_free", "self.voted_for[i] == candidate", "True"),
    ("raft", OLD): ("counts", "message.term == self.term[i]", "True"),
    ("raft", REVERSED): ("on_leader", "message.term >=", "message.term <="),
    ("raft", STAYS): ("follow", "= Role.FOLLOWER", "= Role.LEADER if self.is_leader(i) else Role.FOLLOWER"),
    ("raft-timed", QUORUM): ("has_quorum", "+ 1", "+ 2"),
    ("raft-timed", SECOND): ("on_current", " and not self.has_voted[i]", ""),
    ("raft-timed", OLD): ("on_message", "term == self.term[i]", "term == self.term[i] or message.kind == Kind.VOTE"),
    ("raft-timed", TIMER): ("on_current", "restart_timer(self.stand, i)", "pass"),
    ("raft-timed", STAYS): ("on_message", "self.become(i, Role.FOLLOWER)", "pass"),
    ("paxos", QUORUM): ("is_majority", "2 * nodes >", "3 * nodes >="),
    ("paxos", SECOND): ("on_request", "self.is_own(message.round, sender, i)", "True"),
    ("paxos", OLD): ("on_answer", "self.is_own(message.round, i, i)", "True"),
    ("paxos", REVERSED): ("is_later", "or self.is_before", "or not self.is_before"),
    ("zookeeper", QUORUM): ("is_majority", "2 * servers >", "3 * servers >="),
    ("zookeeper", REVERSED): ("is_newer", "a.epoch > b.epoch", "a.epoch < b.epoch"),
    ("zookeeper", STAYS): ("has_lost", "self.is_behind(i) or (is_late and not self.has_majority(i))", "False"),
}
# Two mistakes do no harm here. A proposer of Paxos that stays in its phase still drops the answers to its old ballot,
# and a ZooKeeper server that is elected by old votes serves only if a majority follows it.

CRASH = {"crashes": 1}
RESTART = {"n": 2, "crashes": 1, "restarts": 1}  # only then has a leader to yield; with 3 nodes, the model fails too
ROWS_OF_FAULTS = {
    ("bully", STAYS): RESTART,
    ("ring", STAYS): RESTART,
    ("randomized", REVERSED): {},
    ("raft-timed", TIMER): {"slow_links": 0},
}


def planted(name, mistake):
    method, old, new = EDITS[name, mistake]
    cls = find_model(name)
    versions = (vars(base)[method] for base in cls.__mro__ if method in vars(base))
    function = next(version for version in versions if old in inspect.getsource(version))
    text = edited(inspect.getsource(function), old, new)
    imports = f"from {function.__module__} import *\nfrom {cls.__module__} import {cls.__name__}"
    return load_class(f"{imports}\nclass Planted({cls.__name__}):\n{text[text.index('    def ') :]}")


def failures(cls, **parameters):
    run = run_engine(Request(cls(**parameters), threads=1, max_states=MAX_STATES), "auto")
    return {verdict.property for verdict in run.verdicts if verdict.outcome in FAILED}


failures_of_shipped = cache(failures)


def case(name, mistake):
    if (name, mistake) == ("raft", SECOND):
        return name, mistake
    is_large = name in ("raft-timed", "zookeeper", "lamport") and mistake != QUORUM
    return pytest.param(name, mistake, marks=pytest.mark.full if is_large else pytest.mark.middle)


@pytest.mark.parametrize(("name", "mistake"), [case(*key) for key in EDITS])
def test_the_default_check_finds_it(name, mistake):
    parameters = ROWS_OF_FAULTS.get((name, mistake), CRASH)
    assert failures(planted(name, mistake), **parameters) - failures_of_shipped(find_model(name), **parameters)
