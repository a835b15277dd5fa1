from conclave import Election, Map, Network, receive, restart_timer, timeout, when


class Rivals(Election):
    leads = Map(Election.Node, bool)
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=(151, 300), random=True)
    def stand(self, i):
        when(not self.leads[i])
        self.leads[i] = True
        for j in self.Node:
            if j != i:
                self.net.send(i, j, None)

    @receive(net)
    def give_way(self, i, sender, message):
        self.leads[i] = False
        restart_timer(self.stand, i)

    def is_leader(self, i):
        return self.leads[i]
