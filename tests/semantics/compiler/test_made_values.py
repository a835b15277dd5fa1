"""Sets that rules make, and queues used as logs: as Python has them, in all states that are reached."""

from __future__ import annotations

from enum import Enum

import pytest

from conclave import Bool, Fifo, Map, Model, Optional, Param, Range, Record, Set, Var, invariant, rule, when
from conclave.language.properties import invariants_of
from tests.language.snippets import expect
from tests.language.snippets import rule as in_rule
from tests.random_cases import cases
from tests.semantics.compiler.comparing import difference


class Color(Enum):
    RED = 3
    GREEN = 1
    BLUE = -2


class Votes(Model):
    """Quorums as sets: of nodes, of values of a type of their own, of records; combined, compared, counted."""

    n = Param(3)
    Node = Range(n)
    Wish = Record(who=Node, urgent=Bool)

    vote = Map(Node, Optional(Node))
    color = Map(Node, Color)
    heard = Set(Node)
    late = Set(Range(1, 5))
    wishes = Set(Wish)
    out = Var(Range(64))

    @rule(i=Node, j=Node)
    def choose(self, i: int, j: int) -> None:
        when(self.vote[i] is None)
        self.vote[i] = j
        self.color[i] = Color.GREEN if i == j else Color.BLUE

    @rule(way=Range(12))
    def go(self, way: int) -> None:
        when(self.out == 0)
        for_0 = {i for i in self.Node if self.vote[i] == 0}
        self.out = 1 + len(for_0)
        if way == 0:
            self.heard = for_0
            self.out = 2 + len(set(self.vote[i] for i in for_0 | self.heard)) + 4 * len(set(self.heard))  # noqa: C401
        elif way == 1:
            self.heard = {i for i in range(1, 3) if self.vote[i] is not None}
            self.late = {i + 1 for i in self.heard}
        elif way == 2:
            self.out = 1 + len({self.color[i] for i in self.Node}) + 8 * len({self.vote[i] for i in self.Node})
        elif way == 3:
            self.heard = {0} | for_0 | {i for i in self.Node for j in self.Node if self.vote[j] == i and i > j}
        elif way == 4:
            self.wishes = {self.Wish(who=i, urgent=self.vote[i] == i) for i in self.Node if self.vote[i] is not None}
        elif way == 5:
            self.late = {i + 2 for i in for_0}  # 4 at most
        elif way == 6:
            self.late = {2 * i for i in for_0}  # 0 is outside
        elif way == 7:
            self.out = 2 + (for_0 <= {0, 1}) + 2 * (for_0 == {1, 2}) + 4 * (for_0 == self.heard) + 8 * (1 in for_0)
        elif way == 8:
            self.out = 2 + sum(for_0) + 8 * any(self.vote[i] == i for i in for_0) + 16 * max(for_0, default=0)
        elif way == 9:
            have = {0}
            for i in self.Node:
                if self.vote[i] == 1:
                    have = have | {i}
            self.out = 2 + len(have) + 4 * len({i // 2 for i in have})
        elif way == 10:
            self.heard = self.heard ^ for_0 ^ {1}
            self.out = 2 + (not for_0 - {0}) + len({1, 2 - len(for_0), len(for_0)})
        else:
            self.out = 2 + len(set(range(0))) + (self.heard >= for_0) + 2 * (for_0 < self.heard)

    @invariant
    def few(self) -> bool:
        return len({self.vote[i] for i in self.Node if self.vote[i] is not None}) < 3


class Log(Model):
    """A queue as a list: its last element, its beginning, its end cut off; and compared with another."""

    Entry = Record(term=Range(3), by=Bool)
    log = Map(Range(2), Fifo(Range(3), capacity=3))
    short = Fifo(Range(3), capacity=2)
    entries = Fifo(Entry, capacity=2)
    maybe = Var(Optional(Fifo(Range(3), capacity=3)))
    out = Var(Range(40))

    @rule(i=Range(2), x=Range(3))
    def append(self, i: int, x: int) -> None:
        when(self.out == 0 and len(self.log[i]) < 3 - i)
        self.log[i].append(x)
        if len(self.entries) == 2:
            del self.entries[:1]
        self.entries.append(self.Entry(term=x, by=i == 1))

    @rule(way=Range(14), k=Range(-4, 5))
    def go(self, way: int, k: int) -> None:
        when(self.out == 0)
        self.out = 1
        log = self.log[0]
        if way == 0:
            self.out = 2 + log[k]
        elif way == 1:
            del self.log[0][k:]
        elif way == 2:
            del self.log[0][:k]
        elif way == 3:
            del self.log[0][k]
        elif way == 4:
            self.log[1] = self.log[0][:k]
        elif way == 5:
            self.short = log[k:]
        elif way == 6:
            self.out = 2 + sum(log[k:2]) + 10 * (log[:k] == self.log[1][:k]) + 20 * (self.log[1] == log)
        elif way == 7:
            del self.log[0][k:2]
        elif way == 8:
            self.out = 2 + len(log[1:k]) + 4 * (2 in log[:k])
        elif way == 9:
            for x in log[k:]:
                if len(self.log[1]) < 3:
                    self.log[1].append(x)
        elif way == 10:
            self.out = 2 + self.entries[-1].term + 4 * self.entries[-1].by
        elif way == 11:
            self.maybe = log[: len(log) - 1]
            self.out = 2 + (self.short == self.log[0]) + 2 * (log[:] != self.log[1])
        elif way == 12:
            self.maybe = self.log[1]
            del self.maybe[k:]
            self.out = 2 + len(self.maybe[-2:])
        else:
            self.out = 2 + (log[len(log) - 2 :] == (1, 2))


@pytest.mark.parametrize("model", [Votes, Log], ids=lambda model: model.__name__)
def test_sets_and_queues_are_those_of_python(model: type[Model]) -> None:
    problem, figures = difference(model(), invariants_of(model()), most=cases(800))
    assert not problem
    assert figures["faults"] > 10 and figures["steps"] > 800


REFUSED = [
    "self.seen[i] = {self.status[j] for j in self.Node}  #! values of Status and of Range(0, 3) have no common type",
    "for j in {j for j in self.Node if j != i}: self.count = j  #! a set made here, which has no order | in sorted(",
    "self.count = sum({(j, i) for j in self.Node})  #! a tuple where a number is needed",
    "when(any(3 // j == 1 for j in {k for k in range(3)}))  #! may go wrong or changes the state | sorted(...)",
    "when(any(j == i for j in {self.leader[k] for k in self.Node} | {self.status[i]}))  #! is never equal to",
    "self.count = self.leader[0:1]  #! a slice of self.leader | make a list",
    "self.queue = self.queue[: self.leader[i]]  #! self.leader[i], which may be None, in a slice | or 0",
    "del self.seen[i][1:]  #! del of an element of self.seen[0] | use discard",
]


@pytest.mark.parametrize("line", REFUSED)
def test_what_is_no_set_or_log_is_refused(line: str) -> None:
    expect(in_rule(line))
