"""The lock may stay closed for any time, which these ticks allow only with ties."""

from conclave import Election, Optional, Param, Party, Var, timeout, when


class LockDelay(Election):
    n = Param(2)
    latency = Param(100)
    store = Party("store")
    is_open = Var(bool)
    holder = Var(Optional(Election.Node))

    @timeout(s=store)
    def end_delay(self, s):
        when(not self.is_open)
        self.is_open = True

    @timeout(i=Election.Node, after=(100, 300), random=True)
    def retry(self, i):
        when(self.holder is None)
        if self.is_open:
            self.holder = i

    def is_leader(self, i):
        return self.holder == i
