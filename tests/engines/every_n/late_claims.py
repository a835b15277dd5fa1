"""Claims that are false, most of them only with many nodes: one for each way in which a translation can misread Python.

``fails_at``: a number of nodes with which the explorer finds the violation.
"""

from __future__ import annotations

from conclave import (
    ANY,
    UNLIMITED,
    Bool,
    Map,
    Model,
    Network,
    Optional,
    Param,
    Party,
    Range,
    Record,
    Set,
    Var,
    fault,
    invariant,
    lemma,
    receive,
    rule,
    when,
)


class Claim(Model):
    """Claims that nothing bad happens."""

    fails_at = 8
    n = Param(3, least=1)
    Node = Range(n)
    bad = Var(Bool)

    @invariant
    def claim(self) -> bool:
        return not self.bad


class Continue(Claim):
    @rule(i=Claim.Node)
    def go(self, i):
        count = 0
        for k in range(3):
            if i > 6 + k:
                continue
            count += 1
        self.bad = count < 3


class SetBesideOr(Claim):
    waiting = Set(Claim.Node)

    @rule
    def go(self):
        when(self.waiting or self.n == 8)
        self.bad = True


class ElementOutsideItsType(Claim):
    slots = Set(Range(7))

    @rule(i=Claim.Node)
    def go(self, i):
        when(i >= 7 and self.slots != {i})
        self.bad = True


class Key(Claim):
    Value = Range(3)

    @rule
    def go(self):
        if self.n > 7:
            self.bad = min((j for j in self.Value), key=lambda j: -j) == 2


class OperandsInOrder(Claim):
    x = Var(Range(2))

    def flip(self):
        self.x = 1 - self.x
        return self.x

    @rule
    def go(self):
        if self.n > 7:
            self.bad = self.x != self.flip()


class ParameterForEachNode(Claim):
    weight = Param(1, per=Claim.Node)

    @rule
    def go(self):
        self.bad = len(self.weight) > 7


class PartyThatCrashesLate(Claim):
    store = Party("store", crashes=Claim.n // 8)

    @rule
    def go(self):
        self.bad = not self.is_up(self.store)


class StartsByN(Claim):
    level = Var(Range(3), initial=lambda m: None if m.n > 7 else 2)

    @rule
    def go(self):
        self.bad = self.level == 0


class FieldWithItsOwnStart(Claim):
    fails_at = 1
    pair = Var(Record(low=Var(Range(3), initial=2), members=Set(Range(2), initial={1})))

    @rule
    def go(self):
        self.bad = 1 in self.pair.members


class ReadsItsOwnWrite(Claim):
    """The only step that changes x would be impossible if x never changed."""

    x = Var(Range(2))

    @rule(i=Claim.Node)
    def go(self, i):
        when(i >= 7)
        self.x = 1
        when(self.x == 1)
        self.bad = True


class WithLinks(Claim):
    net = Network(Claim.Node, carries=Bool, capacity=2)

    @receive(net)
    def hear(self, i, sender, message):
        when(False)

    @lemma
    def counted(self):
        return self.net.count(0, 0) <= 2 or True


class CountInALoop(WithLinks):
    got = Map(Claim.Node, Bool)

    @rule
    def go(self):
        if self.n > 7:
            self.net.send(0, 1, True)
            for j in self.Node:
                self.got[j] = self.net.count(0, 1) > 0
                self.net.drop(0, 1)
            self.bad = not self.got[1]


class SumOfMessages(WithLinks):
    @rule
    def go(self):
        if self.n > 7:
            self.net.drop(0, 1)
            self.net.send(0, 1, True)
            self.bad = sum(2 for _ in self.net.between(0, 1)) != 1


class ArrivesAgain(Claim):
    fails_at = 1
    net = Network(Claim.Node, carries=Bool, order=ANY, losses=UNLIMITED, duplicates=UNLIMITED)
    other = Network(Claim.Node, carries=Bool, capacity=1)
    stage = Var(Range(3))

    @rule
    def go(self):
        when(self.stage == 0)
        self.stage = 1
        self.net.send(0, 0, True)

    @receive(net)
    def hear(self, i, sender, message):
        self.bad = self.stage == 2
        self.stage = 2

    @lemma
    def counted(self):
        return self.other.count(0, 0) <= 5


class CountOutOfALoop(Claim):
    def below_the_last(self):
        for j in self.Node:
            if j == self.n - 1:
                return sum(k + 6 < j for k in self.Node)
        return 0

    @rule
    def go(self):
        self.bad = self.below_the_last() > 0


class NoneAmongRecords(Claim):
    Pair = Record(a=Bool)
    seen = Set(Pair)
    last = Var(Optional(Pair))

    @rule
    def go(self):
        self.seen.add(self.Pair())
        if self.n > 7:
            self.bad = self.last not in self.seen


class CountedOnOnePath(Claim):
    slips = Param(2)
    slips_left: int

    @fault(i=Claim.Node)
    def slip(self, i):
        if i < 7:
            self.slips_left = 0

    @rule
    def go(self):
        self.bad = self.slips_left == 1


class AfterHundredsOfSteps(Claim):
    fails_at = 1
    x = Var(Range(400))

    @rule
    def go(self):
        when(self.x < 399)
        for k in (1, 2):
            if self.x == 350 + k:
                self.x += 1
                continue
        self.x += 1
        self.bad = self.x == 354


ALL = [one for one in (*Claim.__subclasses__(), *WithLinks.__subclasses__()) if one is not WithLinks]
