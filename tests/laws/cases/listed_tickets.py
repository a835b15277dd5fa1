"""Only the lowest ticket leads, whatever LAST is."""

from conclave import Election, Map, Optional, Param, Var, rule, when, within

LAST = 3
TICKETS = list(range(LAST + 1))


class ConstantBound(Election):
    n = Param(2)

    issued = Var(int)
    ticket = Map(Election.Node, Optional(int))
    leads = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def draw(self, i):
        when(self.ticket[i] is None)
        within(self.issued < LAST)
        self.issued += 1
        self.ticket[i] = self.issued

    @rule(i=Election.Node)
    def lead(self, i):
        when(self.ticket[i] is not None and not self.leads[i])
        when(not any(self.ticket[j] == t for t in TICKETS if t < self.ticket[i] for j in self.Node))
        self.leads[i] = True

    @rule(i=Election.Node)
    def resign(self, i):
        when(self.leads[i])
        self.leads[i] = False
        self.ticket[i] = None

    def is_leader(self, i):
        return self.leads[i]
