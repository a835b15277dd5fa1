"""The store counts, and the standby compares. A stall of ten periods gives two leaders."""

from conclave import Election, Map, Network, Param, Party, Var, receive, timeout


class LeaseAge(Election):
    n = Param(2)
    ttl = Param(10)
    store = Party("store")
    age = Var(int)
    leads = Map(Election.Node, bool, initial=[True, False])
    net = Network(Election.Node, store, carries=None)

    @timeout(s=store, after=100)
    def grow_older(self, s):
        self.age += 1

    @timeout(i=Election.Node, after=100)
    def poll(self, i):
        if self.leads[i]:
            self.net.send(i, self.store, None)
        elif self.age >= self.ttl:
            self.leads[i] = True

    @receive(net)
    def on_renewal(self, s, sender, message):
        self.age = 0

    def is_leader(self, i):
        return self.leads[i]
