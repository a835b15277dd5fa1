"""The lock may stay closed for 3000, which these ticks allow only with ties."""

from conclave import Election, Map, Optional, Param, Party, Var, timeout, when


class RangedLockDelay(Election):
    n = Param(2)
    latency = Param(100)
    slow_links = Param(0)
    soonest = Param(100)
    store = Party("store")
    is_open = Var(bool)
    asks = Map(Election.Node, bool)
    holder = Var(Optional(Election.Node))

    @timeout(s=store, after=(soonest, 3000))
    def end_delay(self, s):
        when(not self.is_open)
        self.is_open = True

    @timeout(i=Election.Node, after=(100, 300), random=True)
    def retry(self, i):
        when(self.holder is None)
        self.asks[i] = self.is_open

    @timeout(s=store, after=0)
    def grant(self, s):
        when(any(self.asks[i] for i in self.Node))
        if self.asks[0] != self.asks[1]:
            self.holder = 0 if self.asks[0] else 1
        for i in self.Node:
            self.asks[i] = False

    def is_leader(self, i):
        return self.holder == i
