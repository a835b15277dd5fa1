"""A lock whose holder steps down if it cannot renew it."""

from conclave import Election, Map, Optional, Param, Party, Var, fault, restart_timer, timeout, when


class Lock(Election):
    """The holder renews every 2 and steps down 5 after its last renewal. The lock expires after 9; a poll takes 3."""

    n = Param(2)
    expires = Param(True)
    hiccups = Param(0)

    store = Party("store")
    holder = Var(Optional(Election.Node))
    leads = Map(Election.Node, bool)

    @timeout(i=Election.Node, after=3)
    def poll(self, i):
        when(not self.leads[i])
        if self.reaches(i, self.store) and self.holder is None:
            self.holder = i
            self.leads[i] = True

    @timeout(i=Election.Node, after=2)
    def renew(self, i):
        when(self.leads[i])
        if self.reaches(i, self.store) and self.holder == i:
            restart_timer(self.expire, self.store)
            restart_timer(self.step_down, i)

    @timeout(i=Election.Node, after=5)
    def step_down(self, i):
        when(self.leads[i])
        self.leads[i] = False

    @timeout(store=store, after=9)
    def expire(self, store):
        when(self.expires and self.holder is not None)
        self.holder = None

    @fault(i=Election.Node)
    def hiccup(self, i):
        restart_timer(self.poll, i)

    def is_leader(self, i):
        return self.leads[i]
