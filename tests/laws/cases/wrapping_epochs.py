"""Epochs are compared modulo ``size``, so that epoch gives two leaders. The bound stops them long before."""

from conclave import Election, Map, Param, Var, rule, when, within


class WrappingEpochs(Election):
    n = Param(2)
    last = Param(4, "the last epoch that is searched")
    size = Param(256, "epochs are compared modulo this")

    latest = Var(int)
    epoch = Map(Election.Node, int)
    leads = Map(Election.Node, bool)

    def is_newer(self, a, b):
        return a % self.size > b % self.size

    @rule(i=Election.Node, by=None)
    def hand_over(self, i):
        when(not self.leads[i] and self.is_alive(i))
        within(self.latest < self.last)
        self.latest += 1
        for j in self.Node:
            if self.is_newer(self.latest, self.epoch[j]):
                self.leads[j] = False
        self.epoch[i], self.leads[i] = self.latest, True

    def is_leader(self, i):
        return self.leads[i]

    claims = ("uniqueness",)
