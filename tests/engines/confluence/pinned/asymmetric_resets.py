"""The lamp of one node is live, and a confluent condition tests that lamp in place of the stage."""

# ruff: noqa

from conclave import *


class M(Crashes):
    n = Param(3)
    crashes = Param(0)
    restarts = Param(0)
    Time = Range(1)
    Message = Record(kind=Range(3), time=Time)
    k_phase = Map(Crashes.Node, Range(3))
    r_heard = Map(Crashes.Node, Set(Crashes.Node))
    g_total = Map(Crashes.Node, int)
    e_clock = Map(Crashes.Node, Time)
    h_budget = Map(Crashes.Node, Range(3), initial=lambda m: [1, 1, 1])
    o_net = Network(Crashes.Node, carries=Message, capacity=5)
    u_flag = Var(Bool)
    x_log = Var(Fifo(Range(3), capacity=2))

    def say(self, i, j, kind):
        self.o_net.send(i, j % 3, self.Message(kind=kind, time=self.e_clock[i]))

    def spend(self, i, kind, targets):
        if self.h_budget[i] > 0:
            self.h_budget[i] -= 1
            for j in targets:
                self.say(i, j, kind)

    timer = Timer(Crashes.Node, most=1)

    @rule(i=Crashes.Node, fair=None)
    def start(self, i):
        when(self.h_budget[i] > 0)
        when(len(self.r_heard[i]) == 2)
        self.o_net.drop((i + 2) % 3, i)
        self.timer[i] = 1
        self.spend(i, 1, [j for j in [0] if j % 3 != i])

    @rule(i=Crashes.Node)
    def expire(self, i):
        when(self.k_phase[i] == 1 and self.k_phase[i] <= 0)
        when(self.timer[i] == 0)
        self.k_phase[i] += 1

    @receive(o_net, fair="strong")
    def on_message(self, i, sender, message):
        if message.kind == 0 and True:
            self.spend(i, 1, [j for j in [i + 1] if j % 3 != i])
        if message.kind == 1 and True:
            self.spend(i, 1, [j for j in [i + 1, i + 1] if j % 3 != i])
        if message.kind == 2 and self.k_phase[i] >= 1:
            self.spend(i, 1, [j for j in [i + 1, i + 1] if j % 3 != i])

    def p(self):
        return any(m.kind == 0 for m in self.o_net.between((1 + 2) % 3, 1)) or self.k_phase[1] == 2

    def q(self):
        return self.k_phase[1] <= 1 or all(m.kind != self.k_phase[0] for m in self.o_net.between((0 + 2) % 3, 0))

    def r(self):
        return self.k_phase[2] != 2 or self.o_net.count(0, (0 + 1) % 3) <= 1

    @reachable
    def safe(self):
        return not self.r()

    @temporal
    def claim_0(self):
        return always_eventually(self.p)

    @temporal
    def claim_1(self):
        return until(self.p, self.q)

    u_lamp = Map(Crashes.Node, Bool, initial=True)
    y_stage = Map(Crashes.Node, Range(3))

    @rule(i=Crashes.Node)
    def advance(self, i):
        when(self.y_stage[i] < 2)
        self.y_stage[i] += 1
        self.u_lamp[i] = (self.y_stage[i] != 1) == True

    k_hour = Var(Range(4))

    @rule(fair=None)
    def strike(self):
        when(self.k_hour < 3)
        self.k_hour += 1

    @invariant
    def apart(self):
        waiting = sum(self.y_stage[i] == 1 for i in self.Node)
        return waiting < 3 or self.k_hour < 3

    def shines(self):
        return self.u_lamp[1] != True

    @temporal
    def claim_lamp(self):
        return until(self.shines, self.q)
