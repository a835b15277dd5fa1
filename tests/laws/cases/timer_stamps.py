"""A Timer model counts with timestamps, and the bound stops time."""

from conclave import Election, Map, Param, Timer, rule, when, within

Node = Election.Node


class CountedTimer(Election):
    n = Param(2)
    last = Param(3)
    leads = Map(Node, bool, initial=[True, False])
    seq = Map(Node, int)
    now = Map(Node, int)
    heard = Map(Node, int)
    wait = Timer(Node, most=2)

    @rule(i=Node, prompt=True)
    def period(self, i):
        when(self.wait[i] == 0)
        self.wait[i] = 2
        if i == 0:
            within(self.seq[i] < self.last)
            self.seq[i] += 1
            if self.reaches(0, 1):
                self.heard[1] = self.now[1]
        elif not self.leads[i]:
            self.now[i] += 1
            self.leads[i] = self.now[i] - self.heard[i] >= 30

    def is_leader(self, i):
        return self.leads[i]
