"""A primary and its standby, with durations."""

from conclave import Election, Map, Network, Optional, Param, Party, receive, restart_timer, timeout, when


class Standby(Election):
    """Node 1 takes over after a silence, and node 0 yields when it hears of that."""

    n = Param(2)
    silence = Param(300)
    leads = Map(Election.Node, bool, initial=[True, False])
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=100)
    def beat(self, i):
        when(self.leads[i])
        self.net.send(i, 1 - i, None)

    @receive(net)
    def on_beat(self, i, sender, message):
        self.leads[i] = self.leads[i] and i > sender
        restart_timer(self.take_over, i)

    @timeout(i=Election.Node, after=silence)
    def take_over(self, i):
        when(not self.leads[i])
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]


class Racing(Standby):
    """Both start as standbys, and wait for a random time."""

    leads = Map(Election.Node, bool)

    @timeout(i=Election.Node, after=(200, 400), random=True)
    def take_over(self, i):
        super().take_over(i)
        self.net.send(i, 1 - i, None)


class TwoNetworks(Standby):
    """A log travels beside the heartbeats."""

    log = Network(Election.Node, carries=None)

    def beat(self, i):
        super().beat(i)
        self.log.send(i, 1 - i, None)

    @receive(log)
    def on_log(self, i, sender, message):
        pass


class Redundant(TwoNetworks):
    """The log counts as a sign of life."""

    def on_log(self, i, sender, message):
        restart_timer(self.take_over, i)


class Mixed(Standby):
    """The silence has no length."""

    def on_beat(self, i, sender, message):
        self.leads[i] = self.leads[i] and i > sender

    @timeout(i=Election.Node)
    def take_over(self, i):
        super().take_over(i)


class Witnessed(Standby):
    """The standby leaves the decision to an external process, which never takes it."""

    witness = Party("witness")

    def take_over(self, i):
        when(not self.leads[i])


class Deserted(Standby):
    """The primary sends nothing, and ignores its successor."""

    claims = ("stability",)
    leader = Map(Election.Node, Optional(Election.Node), initial=0)

    def beat(self, i):
        when(self.leads[i])

    def take_over(self, i):
        super().take_over(i)
        self.leader[i] = i

    def leader_of(self, i):
        return self.leader[i]


class Peeking(Standby):
    """A node knows at once that it is replaced."""

    def is_leader(self, i):
        return self.leads[i] and (i == 1 or not self.leads[1])


class Counting(Standby):
    """The standby waits for three silences in a row."""

    missed = Map(Election.Node, int)

    def on_beat(self, i, sender, message):
        super().on_beat(i, sender, message)
        self.missed[i] = 0

    def take_over(self, i):
        when(not self.leads[i])
        self.missed[i] += 1
        self.leads[i] = self.missed[i] == 3
