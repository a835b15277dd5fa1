"""Lemmas are asked by name, and only proofs for every n know what was ever held."""

from __future__ import annotations

import pytest

from conclave import Map, Model, Param, Range, check, ever, lemma, rule, when
from conclave.base.errors import ModelMistake


class Climb(Model):
    """Nodes climb."""

    n = Param(2, "nodes", least=1)
    Node = Range(n)
    height = Map(Node, Range(3))

    @rule(i=Node)
    def climb(self, i: int) -> None:
        when(self.height[i] < 2)
        self.height[i] += 1

    @lemma
    def all_are_low(self) -> bool:
        return all(self.height[i] < 2 for i in self.Node)

    @lemma
    def all_began_at_the_bottom(self) -> bool:
        return all(0 in ever(self.height[i]) for i in self.Node)


def test_a_lemma_is_checked_only_by_name() -> None:
    assert check(Climb).holds
    assert check(Climb, properties="all are low").violated["all are low"].trace is not None


def test_ever_cannot_be_evaluated_in_a_state() -> None:
    with pytest.raises(ModelMistake, match="use --engine every-n"):
        check(Climb, properties="all began at the bottom")
    assert check(Climb, properties="all began at the bottom", engine="every-n").holds
