from conclave import Coordination, Election, Map, Param, Party, fault, rule, when


class Logged(Coordination):
    """Has a service and a Party, so that cuts and party_cuts were two parameters."""

    log = Party("log")
    leads = Map(Coordination.Node, bool)

    @rule(i=Coordination.Node)
    def take(self, i):
        when(self.can_call(i) and self.reaches(i, self.log) and self.holder is None)
        self.write(i)
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]


class Own(Election):
    """Its cuts and outages are its own."""

    cuts = Param(0)
    outages = Param(0)
    leads = Map(Election.Node, bool)

    @fault(i=Election.Node)
    def cut(self, i):
        self.leads[i] = True

    @fault(i=Election.Node)
    def outage(self, i):
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]
