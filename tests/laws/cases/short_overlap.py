"""Two nodes lead, since 1400 + 7400 > 8610. Rounded to thousands, the durations would be safe."""

from conclave import Election, Map, Param, Var, timeout, when


class Overlap(Election):
    n = Param(2)
    sleep = Param(1400)
    deadline = Param(7400)
    lease = Param(8610)
    leads = Map(Election.Node, bool, initial=[True, False])
    renews = Var(bool)

    @timeout(i=Election.Node, after=sleep)
    def try_to_renew(self, i):  # The store never answers.
        when(i == 0 and not self.renews)
        self.renews = True

    @timeout(i=Election.Node, after=deadline)
    def give_up(self, i):
        when(i == 0 and self.renews and self.leads[i])
        self.leads[i] = False

    @timeout(i=Election.Node, after=lease)
    def take_over(self, i):
        when(i == 1 and not self.leads[i])
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]
