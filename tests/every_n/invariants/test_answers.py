"""Questions about every number of nodes are answered with few lemmas, and given up where few nodes are enough."""

from __future__ import annotations

import pytest

from conclave.every_n.invariants import answers
from conclave.every_n.invariants.answers import Answers
from conclave.every_n.invariants.goals import goal_of, lemmas_of
from conclave.every_n.invariants.proof import Gap
from conclave.every_n.prover import Prover
from conclave.every_n.translation.steps import rules_of
from conclave.models.ring import Ring
from conclave.specs.election import uniqueness


def test_few_lemmas_are_found_with_few_nodes(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(answers, "SOON", 1)  # no attempt with all of them succeeds
    rules = rules_of(Ring())
    stated = [one for name in Ring().lemma_names for one in lemmas_of(rules.vocabulary, getattr(Ring, name))]
    goal = goal_of(rules.vocabulary, uniqueness)
    step = next(one for one in rules.steps if one.name == "notice")
    found = Answers(rules).excluding([step.guard, *goal.broken_after(step)], [goal, *stated])
    assert found is not None
    assert len(found) == 1


def test_a_state_with_few_nodes_ends_the_search(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(answers, "SEEDS", (0,))  # the others are not needed
    prover = Prover(Ring(restarts=1, crashes=1))
    found = prover.prove(uniqueness)
    assert isinstance(found, Gap)
    assert "leader[1] is 1" in prover.obstacle(uniqueness, found)  # also where messages carry sets
