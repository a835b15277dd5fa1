"""A leader may read for a lease after it has sent a heartbeat that its follower confirms. Milliseconds."""

from conclave import Election, Map, Network, Param, Range, Var, receive, restart_timer, timeout, when

Node = Election.Node
LEADER = 0
FOLLOWER = 1


class ReadLease(Election):
    n = Param(2)
    period = Param(2000)
    lease = Param(9000)
    wait = Param(10000)
    latency = Param(2)

    Parity = Range(2)
    parity = Var(Parity)
    is_pending = Var(bool)
    is_running = Map(Parity, bool)
    is_confirmed = Map(Parity, bool)
    is_replaced = Var(bool)
    net = Network(Node, carries=Parity)

    @timeout(i=Node, after=period)
    def beat(self, i):
        when(i == LEADER and not self.is_pending)
        self.parity = 1 - self.parity
        self.is_pending = True
        self.is_running[self.parity] = True
        self.is_confirmed[self.parity] = False
        restart_timer(self.expire, i, self.parity)
        self.net.send(i, FOLLOWER, self.parity)

    @timeout(i=Node, parity=Parity, after=lease)
    def expire(self, i, parity):
        when(i == LEADER and self.is_running[parity])
        self.is_running[parity] = False

    @timeout(i=Node, after=(wait, 2 * wait))
    def take_over(self, i):
        when(i == FOLLOWER and not self.is_replaced)
        self.is_replaced = True

    @receive(net)
    def hear(self, i, sender, parity):
        if i == LEADER:
            self.is_confirmed[parity] = True
            self.is_pending = False
        elif not self.is_replaced:
            self.net.send(i, LEADER, parity)
            restart_timer(self.take_over, i)

    def is_leader(self, i):
        has_lease = any(self.is_running[parity] and self.is_confirmed[parity] for parity in self.Parity)
        return has_lease if i == LEADER else self.is_replaced
