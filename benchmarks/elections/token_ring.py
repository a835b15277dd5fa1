"""A token goes round a ring. A node may work while it has the token."""

from conclave import Election, Map, Network, receive, rule, when


class TokenRing(Election):
    has_token = Map(Election.Node, bool, initial=lambda m: [i == 0 for i in m.Node])
    working = Map(Election.Node, bool)
    net = Network(Election.Node, carries=None)

    @rule(i=Election.Node)
    def begin(self, i):
        when(self.has_token[i] and not self.working[i])
        self.working[i] = True

    @rule(i=Election.Node)
    def pass_on(self, i):
        when(self.has_token[i])
        self.working[i] = False
        self.has_token[i] = False
        self.net.send(i, (i + 1) % self.n, None)

    @receive(net)
    def take(self, i, sender, message):
        self.has_token[i] = True

    def is_leader(self, i):
        return self.working[i]
