"""A ticket lock: a node draws the next number, and enters when that number is served."""

from conclave import Election, Map, Optional, Param, Var, rule, when, within


class Tickets(Election):
    skips = Param(False, "a node that gives up waiting advances the display, too")

    next_ticket = Var(int)
    serving = Var(int)
    ticket = Map(Election.Node, Optional(int))
    inside = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def draw(self, i):
        when(self.ticket[i] is None)
        within(self.next_ticket < 5)
        self.ticket[i] = self.next_ticket
        self.next_ticket += 1

    @rule(i=Election.Node)
    def enter(self, i):
        when(not self.inside[i] and self.ticket[i] == self.serving)
        self.inside[i] = True

    @rule(i=Election.Node)
    def leave(self, i):
        when(self.inside[i] or (self.skips and self.ticket[i] is not None))
        self.inside[i] = False
        self.ticket[i] = None
        self.serving += 1

    def is_leader(self, i):
        return self.inside[i]
