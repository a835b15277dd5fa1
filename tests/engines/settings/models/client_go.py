"""A Kubernetes lease in milliseconds. Its holder may lose the API server, and a rival polls with a jitter."""

from conclave import Election, Map, Param, Var, fault, restart_timer, timeout, when

Node = Election.Node
HOLDER = 0
RIVAL = 1


class ClientGo(Election):
    n = Param(2)
    lease = Param(15000)
    deadline = Param(10000)
    retry = Param(2000)
    cut_offs = Param(0)

    is_active = Map(Node, bool, initial=[True, False])
    is_offline = Var(bool)
    has_news = Var(bool)
    seems_free = Var(bool)

    @timeout(i=Node, after=retry)
    def renew(self, i):
        when(i == HOLDER and self.is_active[i])
        when(not self.is_offline and not self.is_active[RIVAL])
        self.has_news = True
        restart_timer(self.step_down, i)

    @timeout(i=Node, after=retry + deadline)
    def step_down(self, i):
        when(i == HOLDER and self.is_active[i])
        self.is_active[i] = False

    @timeout(i=Node, after=(retry, 2.2 * retry))
    def poll(self, i):
        when(i == RIVAL and not self.is_active[i])
        if self.has_news:
            self.has_news = False
            self.seems_free = False
            restart_timer(self.expire, i)
        elif self.seems_free:
            self.is_active[i] = True

    @timeout(i=Node, after=lease)
    def expire(self, i):
        when(i == RIVAL and not self.seems_free)
        self.seems_free = True

    @fault
    def cut_off(self):
        self.is_offline = True

    def is_leader(self, i):
        return self.is_active[i]
