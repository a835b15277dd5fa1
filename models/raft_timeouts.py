"""Raft's randomized timeouts, in ticks: how often are votes split?

Source: D. Ongaro, J. Ousterhout, *In search of an understandable consensus algorithm*, USENIX ATC 2014, section 5.2.
Every server chooses a random timeout. A server that has not voted when its timeout expires votes for itself and
requests the votes of the others. A request takes 1 to ``latency`` ticks. If no candidate gets a majority, all choose
again.

Only the ratio ``width`` / ``latency`` matters: timeouts of 150 to 300 ms with requests of at most 10 ms are ``width=15
latency=1``, or more finely ``width=30 latency=2``. With three servers and the slowest network, votes are split if all
timeouts expire within ``latency`` ticks, which has probability ((W - L) ((L + 1)³ - L³) + L³) / W³.
"""

from conclave import Bool, Map, Model, Optional, Param, Range, Timer, Uniform, rule, when


class RaftTimeouts(Model):
    """Nodes choose random timeouts, become candidates and vote; after a split vote they choose again.

    Leaves out: terms, heartbeats, logs and faults: no server crashes, and every request arrives. A vote counts as soon
    as it is cast, and after a split vote all servers start again together. The rest of the election is in ``raft``.
    """

    __assumes__ = {
        (
            "requests reach every server in time",
            "no messages: a request reaches every server within the latency",
        ): "grant grant_at_last",
    }

    counted = {"rounds": "draw(i=0)", "ticks": "tick"}

    n = Param(3, "servers", least=2)
    width = Param(8, "time-outs are drawn from so many ticks", least=1)
    latency = Param(1, "ticks that a request for votes takes at most", least=1)

    Node = Range(n)

    drawn = Map(Node, Bool)
    timeout = Timer(Node, most=width)
    vote = Map(Node, Optional(Node))
    request = Timer(Node, most=latency)  # of a candidate; at 0 it has reached all servers

    @rule(i=Node, ticks=Uniform(Range(1, width + 1)), prompt=True)
    def draw(self, i: int, ticks: int) -> None:
        """A server draws its time-out."""
        when(not self.drawn[i])
        self.drawn[i] = True
        self.timeout[i] = ticks

    @rule(i=Node, prompt=True)
    def stand(self, i: int) -> None:
        """A time-out ends: the server votes for itself, and asks the others."""
        when(self.drawn[i] and self.timeout[i] == 0 and self.vote[i] is None)
        self.vote[i] = i
        self.request[i] = self.latency

    @rule(i=Node, candidate=Node)
    def grant(self, i: int, candidate: int) -> None:
        """The request of a candidate arrives early, the first that a server gets."""
        when(self.request[candidate] < self.latency)
        self.follow(i, candidate)

    @rule(i=Node, candidate=Node, prompt=True)
    def grant_at_last(self, i: int, candidate: int) -> None:
        """It arrives as late as possible."""
        when(self.request[candidate] == 0)
        self.follow(i, candidate)

    def follow(self, i: int, candidate: int) -> None:
        """Vote for a candidate, unless the server has already voted."""
        when(self.vote[candidate] == candidate and self.vote[i] is None)
        self.vote[i] = candidate
        self.timeout[i] = 0

    @rule(prompt=True)
    def split(self) -> None:
        """All have voted, and nobody has a majority."""
        when(all(self.vote[i] is not None for i in self.Node) and not self.is_decided())
        for i in self.Node:
            self.drawn[i] = False
            self.vote[i] = None
            self.request[i] = 0

    def is_decided(self) -> bool:
        """Return whether some candidate has a majority."""
        return any(2 * sum(self.vote[i] == candidate for i in self.Node) > self.n for candidate in self.Node)
