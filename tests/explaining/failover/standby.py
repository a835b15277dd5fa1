"""Elections whose failover can be computed by hand."""

from fractions import Fraction

from conclave import (
    Election,
    Map,
    Network,
    Param,
    Range,
    Var,
    Weighted,
    fault,
    receive,
    restart_timer,
    rule,
    timeout,
    when,
    within,
)


class Standby(Election):
    """Node 0 leads, and node 1 takes over ``silence`` after the last heartbeat has arrived."""

    time_unit = "ms"
    n = Param(2)
    period = Param(100)
    silence = Param(330)
    leads = Map(Election.Node, bool, initial=lambda m: [True] + [False] * (m.n - 1))
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=period)
    def beat(self, i):
        when(self.leads[i])
        for j in self.Node:
            if j != i:
                self.net.send(i, j, None)

    @timeout(i=Election.Node, after=silence)
    def watch(self, i):
        when(i == 1 and not self.leads[i])
        self.take_over(i)

    @receive(net)
    def hear(self, i, sender, message):
        self.on_beat(i, sender)

    def on_beat(self, i, sender):
        restart_timer(self.watch, i)

    def take_over(self, i):
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]


class Counting(Standby):
    """The standby waits for 30 silences, so no duration tells how long it takes to notice a fault."""

    missed = Var(Range(31))

    def on_beat(self, i, sender):
        self.missed = 0
        restart_timer(self.watch, i)
        if sender > i:
            self.leads[i] = False

    def take_over(self, i):
        self.missed += 1
        self.leads[i] = self.missed == 30


class Gambler(Standby):
    """Each silence ends with a takeover only by chance. The model is searched for two tries."""

    odds = Param(3, "against a takeover")
    tries = Var(Range(3))
    is_trying = Var(bool)

    def take_over(self, i):
        within(self.tries < 2)
        self.tries += 1
        self.is_trying = True

    @rule(wins=Weighted({True: lambda m: Fraction(1, m.odds + 1), False: ...}), by=None)
    def gamble(self, wins):
        when(self.is_trying)
        self.is_trying = False
        self.leads[1] = wins


class Resigning(Standby):
    """The leader may resign, by a fault without a parameter."""

    @fault()
    def resign(self):
        when(self.leads[0])
        self.leads[0] = False


class Jamming(Standby):
    """Nobody leads at first. If node 1 is the first of the two to stand, nobody ever does."""

    leads = Map(Election.Node, bool)
    is_open = Var(bool, initial=True)
    is_jammed = Var(bool)

    @timeout(i=Election.Node, after=(100, 200))
    def stand(self, i):
        if self.is_open:
            self.is_open = False
            self.is_jammed = i == 1
            self.leads[0] = i == 0

    def take_over(self, i):
        self.leads[i] = not self.is_jammed


class Asleep(Standby):
    """The standby keeps looking at random times, but never takes over."""

    @timeout(i=Election.Node, after=(100, 200))
    def look(self, i):
        pass

    def take_over(self, i):
        pass


class Yielding(Standby):
    """Node 0 steps down when it hears node 1."""

    def on_beat(self, i, sender):
        super().on_beat(i, sender)
        self.leads[i] = self.leads[i] and sender < i
