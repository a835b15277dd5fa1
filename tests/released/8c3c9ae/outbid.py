from conclave import Model, Var, invariant, rule, within


class Outbid(Model):
    """The invariant is true within the bound, and false two steps beyond it."""

    bid = Var(int)

    @rule
    def outbid(self):
        within(self.bid < 2)
        self.bid += 1

    @invariant
    def is_cheap(self):
        return self.bid < 4
