"""An expression that a user types is checked against a model, and evaluated in its states."""

import re
from dataclasses import dataclass
from enum import Enum
from typing import Any

import pytest

from conclave import Map, Model, Network, Optional, Param, Range, Set, Var, eventually, receive, rule, temporal, when
from conclave.base.errors import ModelFault, UsageError
from conclave.explaining.expressions.user_expressions import evaluator_of, formatter_of, parse_expression
from conclave.language.data.types import ORIGIN
from conclave.models.row_lease import RowLease

BONUS = 10
RANKS = [1, 0]


class Role(Enum):
    FOLLOWER = 0
    LEADER = 1


@dataclass(frozen=True)
class Vote:
    role: Role
    granted: bool


class Sample(Model):
    n = Param(2, "nodes")
    Node = Range(n)
    round = Var(Range(9), initial=3)
    term = Map(Node, Range(9), initial=lambda m: [i + 1 for i in m.Node])
    role = Map(Node, Role)
    boss = Var(Optional(Node))
    seen = Map(Node, Set(Node))
    vote = Var(Vote)
    net = Network(Node, carries=bool, capacity=1)

    @rule(i=Node)
    def stand(self, i):
        self.role[i] = Role.LEADER

    @receive(net)
    def hear(self, i, j, message):
        pass

    def total(self):
        return self.round + sum(self.term.values())

    @property
    def double(self):
        return 2 * self.round

    def is_leader(self, i):
        return self.role[i] == Role.LEADER

    def bump_later(self):
        return self.round > 5 and self._bump()

    def _bump(self):
        self.term[0] += 1

    def tell_later(self):
        if self.round > 5:
            self.net.send(0, 1, True)

    def guarded(self):
        when(self.round > 0)

    def note(self, least):
        seen = self.seen[0]
        if self.round > least:
            seen.add(1)

    def spin(self):
        while self.round > 5:
            pass

    @temporal
    def elects(self):
        return eventually(self.total)


def shown(text: str, model: Model | None = None, **values: Any) -> str:
    model = model or Sample()
    state = tuple((dict(zip(model.variables, next(model.initial_states()), strict=True)) | values).values())
    expression = parse_expression(text, model)
    return formatter_of(expression, model)(evaluator_of(expression, model)(state))


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("total", "6"),
        (" self.total() ", "6"),
        ("self.total + double + n + BONUS", "24"),
        ("max(term[0], self.term[1])", "2"),
        ("round(round / 2)", "2"),
        ("role[0]", "FOLLOWER"),
        ("role[0] == FOLLOWER != Role.LEADER", "True"),
        ("[is_leader(i) for i in Node]", "[False, False]"),
        ("map(is_leader, Node)", "[False, False]"),
        ("(term * 2 for term in term.values())", "[2, 4]"),
        ("{i: (role[i], boss) for i in Node}", "{0: (FOLLOWER, none), 1: (FOLLOWER, none)}"),
        ("max(Node, key=lambda i: term[i])", "1"),
        ("seen[0] | {1}", "{1}"),
        ("(vote, 1)", "(Vote(role=FOLLOWER, granted=False), 1)"),
        ("net.count(0, 1)", "0"),
    ],
)
def test_values(text: str, expected: str) -> None:
    assert shown(text) == expected


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("round +", "no Python expression"),
        ("round = 1", "no Python expression"),
        ("a\0", "no Python expression"),
        ("totl() + 1", "Sample has no variable or method totl; did you mean total?"),
        ("0 if boss is None else self.trem[0]", "did you mean term?"),
        ("boss == none", "did you mean None?"),
        ("exit()", "has no variable or method exit"),
        ("boss and is_leader()", "is_leader takes (i)"),
        ("total(1)", "total takes no arguments"),
        ("is_leader", "[is_leader(i) for i in Node]"),
        ("gets_through", "as in gets_through(0, 0)"),
        ("term(0)", "term is no method"),
        ("term[0] + term[2]", "2 is outside"),
        ("round + role[0]", "unsupported operand"),
        ("vote.grant", "grant"),
        ("stand(0)", "stand is a rule"),
        ("elects", "has no value in a single state"),
        ("bump_later", "bump_later changes the state"),
        ("tell_later()", "tell_later sends a message"),
        ("guarded", "guarded calls when()"),
        ("note(0)", "it changes the state"),
        ("boss and seen[0].add(1)", "seen[0].add changes the state"),
        ("boss and net.send(0, 1, True)", "net.send sends a message"),
        ("RANKS.pop()", "RANKS.pop changes a global"),
        ("(round := 1)", "leave out :="),
        ("net", "a network has no value"),
        ("self", "no value"),
        ("+".join(["round"] * 5000), "nested too deeply"),
    ],
    ids=lambda text: ascii(text[:30]),
)
def test_mistakes(text: str, message: str) -> None:
    with pytest.raises(UsageError, match=re.escape(message)):
        parse_expression(text, Sample())


@pytest.mark.parametrize(
    ("text", "fine", "failing", "problem"),
    [
        ("term[boss]", {"boss": 1}, {}, "None is outside"),
        ("boss + 1", {"boss": 1}, {}, "NoneType"),
        ("term[round]", {"round": 1}, {}, "3 is outside"),
        ("6 // round", {}, {"round": 0}, "division by zero"),
        ("note(5)", {}, {"round": 6}, "changes the state"),
        ("spin", {}, {"round": 6}, "while"),
    ],
)
def test_failure_in_some_states(text: str, fine: dict[str, int], failing: dict[str, int], problem: str) -> None:
    model = Sample()
    before = model.dump()
    assert shown(text, model, **fine) in ("2", "none")
    with pytest.raises(ModelFault, match=problem):
        shown(text, model, **failing)
    assert model.dump() == before


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("until[0]", "long ago"),
        ("max(until[0], until[1])", "1500"),
        ("[until[i] for i in Node]", "[long ago, 1500]"),
        ("until[1] - START", "1500"),
        ("until[1] + 1", "START + 1501"),
        ("until[0] - until[1]", "-(START + 1500)"),
    ],
)
def test_instants(text: str, expected: str) -> None:
    assert shown(text, RowLease(n=2), until=(0, ORIGIN + 1500)) == expected
