from conclave import Election, Map, Network, receive, restart_timer, timeout, when


class Standby(Election):
    leads = Map(Election.Node, bool, initial=lambda m: [i == 0 for i in m.Node])
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=50)
    def beat(self, i):
        when(i == 0)
        self.net.send(0, 1, None)

    @timeout(i=Election.Node, after=150)
    def take_over(self, i):
        when(not self.leads[i])
        self.leads[i] = True

    @receive(net)
    def on_heartbeat(self, i, sender, message):
        restart_timer(self.take_over, i)

    def is_leader(self, i):
        return self.leads[i]
