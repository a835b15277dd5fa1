"""Each node of the core language is translated as Python runs it, or refused by name."""

from __future__ import annotations

from enum import Enum
from typing import get_args

import pytest

from conclave import Bool, Map, Model, Param, Range, Record, Set, Var, ever, invariant, lemma, rule, when
from conclave.base.errors import ModelMistake, UsageError
from conclave.checking.run_engine import run_engine
from conclave.engines.every_n.invariants.proof import ProofGap
from conclave.engines.every_n.prover import InvariantProver
from conclave.engines.every_n.translation.calls import BUILTINS
from conclave.engines.every_n.translation.reductions import REDUCTIONS
from conclave.engines.every_n.translation.transitions import translate_rules
from conclave.engines.every_n.translation.translator import NODES
from conclave.semantics.frontend import core, library
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from tests.engines.every_n import late_claims
from tests.random_models import RandomModel


def test_every_node_has_an_entry() -> None:
    assert {*core.Expression.__subclasses__(), *core.Statement.__subclasses__()} == set(NODES)
    assert set(get_args(core.Reduction)) == set(REDUCTIONS)
    assert set(BUILTINS) <= set(library.BUILTINS)


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize("of", late_claims.ALL)
def test_a_false_property_is_not_proved_even_without_validation(of: type[late_claims.Claim]) -> None:
    try:
        assert isinstance(InvariantProver(of()).prove(of.claim), ProofGap)
    except ModelMistake as mistake:
        assert "cannot be translated for every n" in mistake.problem
        assert mistake.position is not None and mistake.position.file == late_claims.__file__


@pytest.mark.full
@pytest.mark.parametrize("of", late_claims.ALL)
def test_the_properties_are_false(of: type[late_claims.Claim]) -> None:
    assert "claim" in run_engine(Request(of(n=of.fails_at), properties=["claim"]), "explorer").violated


@pytest.mark.parametrize(
    ("statement", "named"),
    [
        ("while self.x < 3: self.x += 1", "while self.x < 3:, a while loop,"),
        ("self.x = sorted(self.s)[1]", "sorted(self.s)[1]"),
        ("self.x = len({j // 2: 1 for j in self.s}.values())", "computed twice"),
        ("self.x = [1, 2, 3][1:][0]", "a slice"),
        ("self.x = sum(k for k, j in enumerate(self.Node))", "enumerate(self.Node)"),
        ("self.x = min(self.s, key=lambda j: j % 2)", "may depend on the order"),
        ("self.x = self.x * self.x", "a product of two unknown numbers"),
        ("self.s.add(0, 1)", "with these arguments"),
        ("self.x = self.s", "with a value of another type|no simple value"),
        ("one = self.s; one.add(0)", "one.add"),
        ("one = self.m; one[0] = 1", "not reached through self"),
        ("one = self.m; self.m[0] = 1; self.x = one[0]", "a map that has changed"),
        ("self.x = len(self.s | {self.grow()})", "one operand changes another"),
        ("self.x = len([v for v in ever(self.m[0])])", "ever"),
    ],
)
def test_untranslatable_code_is_refused_with_its_line(statement: str, named: str) -> None:
    source = f"""from conclave import *
class M(Model):
    n = Param(3)
    Node = Range(n)
    x, s, m = Var(Range(4), initial=Anything), Set(Node, initial=Anything), Map(Node, Range(4))
    @rule
    def go(self):
        {statement}
    def grow(self):
        self.s.add(0)
        return 0
"""
    with pytest.raises(ModelMistake, match="cannot be translated for every n") as found:
        translate_rules(RandomModel(source, ()).model())
    assert any(one in found.value.problem for one in named.split("|"))
    assert found.value.position is not None and found.value.position.line == 8


class Small(Model):
    """Nodes are declared, and no variable is about them."""

    n = Param(3)
    Node = Range(n)
    votes = Set(Range(n))
    x = Var(Range(n // 2 + 2))

    @rule(i=Range(n))
    def vote(self, i: int) -> None:
        when(self.x <= self.n // 2)
        self.votes.add(i)
        self.x += 1

    @invariant
    def sums(self) -> bool:
        return sum(j == 0 for j in self.votes) <= 1 and sum(self.x > k for k in (0, 1)) <= 2


def test_sums_over_sets_and_tuples_are_proved() -> None:
    assert run_engine(Request(Small(), properties=["sums"]), "every-n").verdict("sums").outcome is Outcome.HOLDS


def test_nodes_that_are_an_enum_are_refused() -> None:
    class Named(Model):
        n = Param(2)
        Node = Enum("Node", "A B")
        on = Map(Node, Bool)

    with pytest.raises(UsageError, match=r"needs Node = Range\(n\)"):
        translate_rules(Named())


class Earlier(Model):
    n = Param(3)
    Node = Range(n)
    a, b = Map(Node, Range(2)), Map(Node, Range(2))
    pair = Map(Node, Record(one=Range(2), other=Range(2)))

    @rule(i=Node)
    def go(self, i: int) -> None:
        self.a[i] = self.b[i] = self.pair[i].one = 1


class OfTwoNodes(Earlier):
    @lemma
    def claim(self) -> bool:
        return all(one.a == one.b for i in self.Node for j in self.Node for one in ever(self.a[i], self.b[j]))


class OfFields(Earlier):
    @lemma
    def claim(self) -> bool:
        return all(x == y for i in self.Node for x in ever(self.pair[i].one) for y in ever(self.pair[i].other))


@pytest.mark.parametrize("of", [OfTwoNodes, OfFields])
def test_a_history_tracks_whole_variables_of_one_node(of: type[Model]) -> None:
    with pytest.raises(ModelMistake, match="whole variables of one node"):
        InvariantProver(of())
