from conclave import Model, Network, Range, Var, invariant, receive, rule, within


class Bounded(Model):
    """The invariant holds only within the bound on the link."""

    has_queued = Var(bool)
    net = Network(Range(2), carries=bool)

    @rule
    def send(self):
        within(self.net.count(0, 1) < 2)
        self.has_queued = self.net.count(0, 1) >= 2
        self.net.send(0, 1, True)

    @receive(net)
    def on_message(self, i, sender, message):
        pass

    @invariant
    def prompt(self):
        return not self.has_queued
