"""The count takes each value before the primary boots, but only a long stall after that gives two leaders."""

from conclave import Election, Map, Network, Param, Party, Var, receive, rule, timeout, when

N = Election.Node


class M(Election):
    n = Param(2)
    leads = Map(N, bool, initial=[True, False])
    witness = Party("witness")
    calls = Network(N, witness, carries=bool)
    joined = Var(bool)
    booted = Var(bool)
    asked = Var(bool)
    missed = Var(int)
    net = Network(N, carries=None)

    @timeout(i=N, after=100)
    def beat(self, i):
        when(i == 0 and self.booted)
        self.net.send(0, 1, None)

    @receive(net)
    def on_beat(self, i, sender, message):
        self.missed = 0
        self.joined = True

    @timeout(i=N, after=100)
    def probe(self, i):
        when(not self.leads[i])
        self.asked = True

    @rule(s=witness, down=bool, prompt=True)
    def answer(self, s, down):
        when(self.asked)
        self.asked = False
        self.calls.send(s, 1, down)

    @receive(calls)
    def on_answer(self, i, sender, down):
        if not self.leads[1]:
            self.missed = min(self.missed + 1, 14) if down else 0
            self.leads[1] = self.joined and self.missed >= 14

    @rule()
    def boot(self):
        when(not self.booted)
        self.booted = True

    def is_leader(self, i):
        return self.leads[i]
