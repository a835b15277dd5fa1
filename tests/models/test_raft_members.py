"""When Raft with changing members owes a leader."""

from __future__ import annotations

from random import Random

import pytest

from conclave import Election, Set, check, when
from conclave.models.raft_members import RaftJoint, RaftMembers
from conclave.semantics.interpreter.interpreter import Interpreter
from tests.random_cases import large


class Recorded(RaftMembers):
    """Notes the members of each entry at the moment at which it is committed."""

    agreed = Set(Election.Node, initial=lambda m: set(range(m.members)))

    def commit(self, i):
        for k in range(len(self.committed), len(self.log[i])):
            if self.may_commit(i, k) and self.is_quorum(i, self.followers_with(i, k)):
                self.agreed = self.config[i][k]
        super().commit(i)


class RecordedJoint(Recorded, RaftJoint):
    """The same with joint consensus."""


def has_change_under_way(model, i):
    """Whether a node has an uncommitted entry with other members, or is between two sets of members."""
    is_joint = isinstance(model, RaftJoint) and not model.lacks(i) and model.old_of(i) != model.members_of(i)
    return is_joint or any(members != model.agreed for members in model.config[i][len(model.committed) :])


@pytest.mark.parametrize("cls", [Recorded, large(RecordedJoint)])
def test_a_leader_is_required_if_a_majority_of_the_committed_members_is_up(cls):
    model = cls(n=3, members=2, learners=True, entries=4, early_timeouts=0)
    interpreter, random, with_stale_node = Interpreter(model), Random(0), 0
    for _ in range(25):
        state = next(model.initial_states())
        for _ in range(12):
            outcomes = [outcome for outcome in interpreter.outcomes(state) if outcome.step.rule != "write"]
            state = random.choice(outcomes).state if outcomes else state
            for down in model.Node:
                model.load(state)
                model.alive[down] = False
                live = [i for i in model.Node if i != down]
                if not any(has_change_under_way(model, i) for i in live):
                    has_majority = 2 * sum(i in model.agreed for i in live) > len(model.agreed)
                    assert model.can_elect() or not has_majority
                    with_stale_node += has_majority and any(model.members_of(i) != model.agreed for i in live)
    assert with_stale_node > 0


class Promoting(RaftMembers):
    """Only adds members. A node crashes only when both first members know that node 2 is one."""

    def change_to(self, i, members):
        when(len(members) > len(self.members_of(i)))
        super().change_to(i, members)

    def crash(self, i):
        when(2 in self.members_of(0) and 2 in self.members_of(1))
        super().crash(i)


class SilentLearner(Promoting):
    """A node that has missed its promotion does not vote (issue 57 of tikv/raft-rs)."""

    def is_free(self, j, candidate):
        return j in self.members_of(j) and super().is_free(j, candidate)


@pytest.mark.full
@pytest.mark.parametrize(
    ("cls", "holds"), [pytest.param(Promoting, True, marks=pytest.mark.full), (SilentLearner, False)]
)
def test_a_node_that_has_missed_its_promotion_is_no_excuse(cls, holds):
    parameters = {"n": 3, "members": 2, "learners": True, "crashes": 1, "early_timeouts": 0, "entries": 3}
    assert check(cls, properties="recovery", **parameters).holds == holds
