"""A follower never reconnects, so its cut excuses no time without a leader."""

from conclave import Coordination, Map, Param, timeout, when


class LostConnection(Coordination):
    n = Param(2)
    leads = Map(Coordination.Node, bool)

    @timeout(i=Coordination.Node, after=3)
    def acquire(self, i):
        when(not self.leads[i])
        if self.can_call(i) and self.read(i) is None:
            self.leads[i] = self.compare_and_set(i, i)

    def reconnect(self, i):
        if self.leads[i]:
            super().reconnect(i)

    def on_expired(self, i):
        self.leads[i] = False

    def is_leader(self, i):
        return self.leads[i] and self.holds_session(i)
