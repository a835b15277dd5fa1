"""A Timer model counts in a set, and the bound stops time."""

from conclave import Election, Map, Param, Range, Set, Timer, rule, when, within

Node = Election.Node


class CountedTimer(Election):
    n = Param(2)
    last = Param(3)
    leads = Map(Node, bool, initial=[True, False])
    seq = Map(Node, int)
    missed = Map(Node, Set(Range(31)))
    wait = Timer(Node, most=2)

    @rule(i=Node, prompt=True)
    def period(self, i):
        when(self.wait[i] == 0)
        self.wait[i] = 2
        if i == 0:
            within(self.seq[i] < self.last)
            self.seq[i] += 1
            if self.reaches(0, 1):
                self.missed[1] = set()
        elif not self.leads[i]:
            self.missed[i].add(len(self.missed[i]))
            self.leads[i] = len(self.missed[i]) >= 30

    def is_leader(self, i):
        return self.leads[i]
