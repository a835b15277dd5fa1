"""A symmetric protocol whose path of representatives to its model error cannot be lifted."""

# ruff: noqa

from conclave import *


class M(Crashes):
    n = Param(3)
    crashes = Param(0)
    restarts = Param(0)
    Time = Counter(spread=2)
    Message = Record(kind=Range(3), time=Time)
    phase = Map(Crashes.Node, Range(3))
    heard = Map(Crashes.Node, Set(Crashes.Node))
    total = Map(Crashes.Node, Range(3))
    clock = Map(Crashes.Node, Time)
    budget = Map(Crashes.Node, Range(3), initial=lambda m: [1, 1, 1])
    net = Network(Crashes.Node, carries=Message, capacity=2)
    flag = Var(Bool)
    log = Var(Fifo(Range(3), capacity=2))

    def say(self, i, j, kind):
        self.net.send(i, j % 3, self.Message(kind=kind, time=self.clock[i]))

    def spend(self, i, kind, targets):
        if self.budget[i] > 0:
            self.budget[i] -= 1
            for j in targets:
                self.say(i, j, kind)

    timer = Timer(Crashes.Node, most=1)

    @rule(i=Crashes.Node, prompt=True)
    def start(self, i):
        when(self.budget[i] > 0)
        self.clock[i] += 1
        self.timer[i] = 1
        self.spend(i, 0, [j for j in [i + 1] if j % 3 != i])

    @rule(i=Crashes.Node)
    def expire(self, i):
        when(self.phase[i] == 1 and any(m.kind == 1 for m in self.net.between((i + 2) % 3, i)))
        when(self.timer[i] == 0)
        self.phase[i] += 1

    @receive(net, prompt=True)
    def on_message(self, i, sender, message):
        if message.kind == 0 and self.total[i] != 1:
            self.say(i, i + 1, 1)
        if message.kind == 1 and self.alive[(i + 1) % 3]:
            self.log.append(self.phase[i])
        if message.kind == 2 and True:
            self.heard[i].add(sender)

    def p(self):
        return any(self.phase[i] == 2 for i in self.Node if self.alive[i]) or False

    def q(self):
        return all(len(self.log) < 1 for i in self.Node if self.alive[i]) or False

    def r(self):
        return any(self.phase[i] >= 0 for i in self.Node if self.alive[i]) or False

    @invariant
    def safe(self):
        return self.r()

    @temporal
    def claim_0(self):
        return always(self.p)

    @temporal
    def claim_1(self):
        return until(self.p, self.q)
