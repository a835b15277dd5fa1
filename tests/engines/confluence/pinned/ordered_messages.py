"""The order of two messages decides where the runs end, so they do not commute."""

# ruff: noqa

from conclave import *


class M(Crashes):
    Time = Counter(spread=2)
    Message = Record(kind=Range(3), time=Time)
    clock = Map(Crashes.Node, Time)
    budget = Map(Crashes.Node, Range(3), initial=lambda m: [1, 1, 1])
    net = Network(Crashes.Node, carries=Message)

    def say(self, i, j, kind):
        self.net.send(i, j % 3, self.Message(kind=kind, time=self.clock[i]))

    def spend(self, i, kind, targets):
        if self.budget[i] > 0:
            self.budget[i] -= 1
            for j in targets:
                self.say(i, j, kind)

    @rule(i=Crashes.Node, fair="strong")
    def start(self, i):
        when(self.budget[i] > 0)
        self.spend(i, 0, [j for j in [i + 1, i + 2] if j % 3 != i])

    @receive(net)
    def on_message(self, i, sender, message):
        self.spend(i, 2, [j for j in [i + 1, i + 1] if j % 3 != i])
        if message.kind == 2 and True:
            self.clock[i] += 1
