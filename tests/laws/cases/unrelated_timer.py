"""All asks may expire before an answer arrives, however long the timer of the statistics is."""

from conclave import Election, Map, Network, Param, receive, timeout, when


class LateAnswer(Election):
    n = Param(2)

    tries = Map(Election.Node, int)
    follows = Map(Election.Node, bool)
    leads = Map(Election.Node, bool, initial=[True, False])
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node)
    def ask(self, i):
        when(not self.leads[i] and not self.follows[i])
        if self.tries[i] < 3:
            self.tries[i] += 1
            self.net.send(i, 0, None)
        else:
            self.leads[i] = True

    @timeout(i=Election.Node, after=60_000)
    def write_statistics(self, i):
        when(self.leads[i])

    @receive(net)
    def on_message(self, i, sender, message):
        if i == 0:
            self.net.send(0, sender, None)
        else:
            self.follows[i] = True

    def is_leader(self, i):
        return self.leads[i]
