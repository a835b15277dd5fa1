from conclave import Election, Map, Optional, Var, rule, when, within


class Outbid(Election):
    bid = Map(Election.Node, int)
    leader = Var(Optional(Election.Node))

    @rule(i=Election.Node)
    def outbid(self, i):
        when(self.leader is None and not self.is_ahead(i))
        self.bid[i] = max(self.bid.values()) + 1

    @rule(i=Election.Node)
    def win(self, i):
        when(self.leader is None and self.is_ahead(i))
        self.leader = i

    def is_ahead(self, i):
        return all(self.bid[i] > self.bid[j] for j in self.Node if j != i)

    def is_leader(self, i):
        return self.leader == i


class Bounded(Outbid):
    @rule(i=Election.Node)
    def outbid(self, i):
        when(self.leader is None and not self.is_ahead(i))
        within(max(self.bid.values()) < 3)
        self.bid[i] = max(self.bid.values()) + 1


class Owned(Outbid):
    """Each bid belongs to one node. The remainder rules out saturated gaps."""

    @rule(i=Election.Node)
    def outbid(self, i):
        when(self.leader is None and not self.is_ahead(i))
        highest = max(self.bid.values())
        self.bid[i] = highest - highest % self.n + self.n + i
