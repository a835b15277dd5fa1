"""Tendermint, one height, with lying nodes: the last `liars` nodes vote for everything."""

from typing import Literal

from conclave import Map, Model, Optional, Param, Range, Set, invariant, reachable, rule, when


class Tendermint(Model):
    n = Param(4, "validators")
    liars = Param(1, "Byzantine validators")
    rounds = Param(2, "rounds")
    locking = Param(True, "respect locks")
    Honest = Range(n - liars)
    Round = Range(rounds)
    Value = Range(2)

    round = Map(Honest, Round)
    step = Map(Honest, Literal["propose", "prevote", "precommit"])
    locked = Map(Honest, Optional(tuple[Round, Value]))
    decision = Map(Honest, Optional(Value))
    prevotes = Map(Round, Map(Value, Set(Honest)))
    precommits = Map(Round, Map(Value, Set(Honest)))

    def quorum(self, voters):
        return 3 * (len(voters) + self.liars) > 2 * self.n

    @rule(i=Honest, v=Value)
    def prevote(self, i, v):
        when(self.step[i] == "propose")
        r = self.round[i]
        if self.locking and (lock := self.locked[i]):
            locked_round, locked_value = lock
            when(v == locked_value or any(self.quorum(self.prevotes[vr][v]) for vr in range(locked_round, r)))
        self.prevotes[r][v].add(i)
        self.step[i] = "prevote"

    @rule(i=Honest, v=Value)
    def precommit(self, i, v):
        r = self.round[i]
        when(self.step[i] == "prevote" and self.quorum(self.prevotes[r][v]))
        self.locked[i] = (r, v)
        self.precommits[r][v].add(i)
        self.step[i] = "precommit"

    @rule(i=Honest)
    def next_round(self, i):
        when(self.round[i] + 1 < self.rounds and self.decision[i] is None)
        self.round[i] += 1
        self.step[i] = "propose"

    @rule(i=Honest, r=Round, v=Value)
    def decide(self, i, r, v):
        when(self.decision[i] is None and self.quorum(self.precommits[r][v]))
        self.decision[i] = v

    @invariant
    def agreement(self):
        return len({self.decision[i] for i in self.Honest} - {None}) <= 1

    @reachable
    def all_decide(self):
        return all(self.decision[i] is not None for i in self.Honest)
