"""Models that claim what is false for some number of nodes, each in a corner where a translation can go wrong."""

from __future__ import annotations

from enum import Enum

from conclave import (
    ANY,
    Anything,
    Bool,
    Election,
    Map,
    Network,
    Optional,
    Range,
    Record,
    Var,
    ever,
    invariant,
    lemma,
    receive,
    rule,
    when,
)


class Light(Enum):
    """Members with numbers."""

    RED = 0
    GREEN = 3


class Claim(Election):
    """Claims that nothing ever goes wrong."""

    claims = ()
    is_wrong = Var(Bool)

    @invariant
    def right(self) -> bool:
        """Nothing is wrong."""
        return not self.is_wrong

    def is_leader(self, i: int) -> bool:
        return i == 0

    def leader_of(self, i: int) -> int | None:
        return 0


class MemberValue(Claim):
    """The number of a member is compared."""

    light = Map(Election.Node, Light)

    @rule(i=Election.Node)
    def turn(self, i: int) -> None:
        when(self.light[i].value < 3)
        self.light[i] = Light.GREEN
        self.is_wrong = self.light[i].value == 3


class EmptyLink(Claim):
    """Nothing is on its way at first."""

    net = Network(Election.Node, carries=bool, order=ANY)

    @rule(i=Election.Node)
    def look(self, i: int) -> None:
        when(not self.net.between(i, i))
        self.is_wrong = True

    @receive(net)
    def hear(self, i: int, sender: int, word: bool) -> None: ...


class LeastOfNone(Claim):
    """No node has a flag, so that the least is the default."""

    flag = Map(Election.Node, Bool)
    low = Var(Range(9), initial=1)

    @rule
    def look(self) -> None:
        self.low = min((i for i in self.Node if self.flag[i]), default=7)
        self.is_wrong = self.low == 7


class AloneIsOrdered(Claim):
    """With one node there are no neighbors to compare."""

    level = Map(Election.Node, Range(3))

    @rule(i=Election.Node)
    def rise(self, i: int) -> None:
        when(self.n == 1)
        self.is_wrong = True

    @invariant
    def right(self) -> bool:
        return all(self.level[i] <= self.level[i + 1] for i in range(self.n - 1)) and not self.is_wrong


class LosesFromFourOn(Claim):
    """A network that loses a message only if there are four nodes."""

    net = Network(Election.Node, carries=bool, order=ANY, losses=lambda m: m.n // 4)

    @rule(i=Election.Node)
    def send(self, i: int) -> None:
        when(self.net.count(i, i) == 0)
        self.net.send(i, i, True)

    @receive(net)
    def hear(self, i: int, sender: int, word: bool) -> None: ...


class HeldAtFirst(Claim):
    """What a node holds at first, it has held."""

    vote = Map(Election.Node, Optional(Election.Node), initial=Anything)

    @rule(i=Election.Node)
    def win(self, i: int) -> None:
        when(self.vote[i] == i)
        self.is_wrong = True

    @lemma
    def nobody_voted(self) -> bool:
        """Nobody has ever voted."""
        return all(vote is None for i in self.Node for vote in ever(self.vote[i]))


class Copied(Claim):
    """A record that was noted before it changes; one of its fields never does."""

    Pair = Record(a=Range(3), b=Range(3))
    pair = Var(Pair)

    @rule
    def change(self) -> None:
        before = self.pair.copy()
        self.pair.a = 1
        self.is_wrong = before.a != self.pair.a


class CountedFromOne(Claim):
    """Nodes are numbered from 1 on: values are listed in their order."""

    Seat = Range(1, Election.n + 1)
    is_free = Map(Seat, Bool, initial=lambda m: [i == 0 for i in range(m.n)])

    @rule
    def sit(self) -> None:
        when(self.is_free[1])
        self.is_wrong = True


class AssertsInVain(Claim):
    """An assertion that Python does not get to excludes nothing."""

    flag = Map(Election.Node, Bool, initial=True)

    @rule(i=Election.Node)
    def look(self, i: int) -> None:
        when(self.flag[i] or self.fails(i))
        self.is_wrong = True

    def fails(self, i: int) -> bool:
        assert i < 0
        return True


class SameTwice(Claim):
    """A set that is written out has equal elements once."""

    @rule(i=Election.Node, j=Election.Node)
    def meet(self, i: int, j: int) -> None:
        self.is_wrong = len({i, j}) == 1


ALL = Claim.__subclasses__()
