"""Redis Sentinel: the sentinels elect one of themselves to replace an unresponsive primary.

Source: ``src/sentinel.c`` of Redis 7.0.15. Its log lines are quoted in parentheses.

A sentinel that gets no reply from the primary considers it down (+sdown). If ``quorum`` sentinels agree, it starts a
new epoch, votes for itself and requests votes. Each sentinel votes once per epoch, for the first requester. A candidate
with a majority, and at least ``quorum`` votes, promotes a replica. The new primary's address spreads with the epoch as
its version, and the highest version wins.

The nodes are the sentinels, so ``n`` and ``crashes`` count those. Of the Redis ``servers``, one may also fail by
default (``failures``). Epochs are unbounded counters.

Properties, and the assumptions they need:

* At most one sentinel is elected per epoch. Needs every failover to be voted on: a manual one takes no votes, so two
  may be elected in the same epoch (``manual_failovers``).
* There are never two primaries. Needs the old primary to be permanently down. A paused one accepts writes beside the
  new one until a sentinel demotes it (``naps``).
* A failed primary is eventually replaced while a majority of the sentinels is up. Needs candidacies not to collide
  infinitely often, which is why their delays are random (``rivals``).

Two leaders without a bug: ``conclave run sentinel failures=0 naps=1``. The sentinels replace a paused primary, which
resumes and accepts writes.
"""

from enum import Enum

from conclave import (
    Bool,
    Counter,
    Election,
    Formula,
    Map,
    Network,
    Optional,
    Param,
    Range,
    Record,
    Set,
    always_eventually,
    fault,
    invariant,
    receive,
    rule,
    temporal,
    when,
)
from conclave.specs.proofs import ProofIn


class Phase(Enum):
    """The progress of a sentinel through a failover."""

    WATCH = 0
    CANDIDATE = 1
    ELECTED = 2


class Kind(Enum):
    """The message type."""

    ASK = 0
    VOTE = 1


class Sentinel(Election, survives="crashes=1 restarts=1"):
    """The sentinel that a majority votes for promotes a replica.

    Leaves out: the data, the choice of a suitable replica, the delay between attempts, and the inactivity after a pause
    (TILT). Sentinels know at once whether others consider the primary down; a real one trusts a reply for 5 s. A real
    candidate votes for itself a moment later, and only if it knows of no vote for another.
    """

    __assumes__ = {
        (
            "timeouts wait for messages",
            "synchronous: a sentinel waits for the votes and the news of others",
        ): "try_failover ask_again give_up demote",
        ("news spreads in one step", "a sentinel learns the view of another in one step"): "stand hello hear_epoch",
        ("a full link drops messages", "a full link drops a new message"): "tell",
        (
            "sentinels reach every server",
            "every sentinel reaches every server; a primary that is cut off or slow goes on taking writes (see naps=)",
        ): "",
        ("lost writes are not checked", "no data: a failover may lose acknowledged writes"): "",
    }

    claims = ("uniqueness",)

    servers = Param(2, "Redis servers; the first is the primary at first", least=2)
    quorum = Param(2, "sentinels that have to hold the primary for down", least=1)
    failures = Param(1, "times in a run that a server ends for good", least=0)
    naps = Param(0, "times in a run that a server is paused for a while", least=0)
    manual_failovers = Param(
        0, "times in a run that an operator asks a sentinel for a failover", least=0, unlimited=True
    )
    rivals = Param(0, "times in a run that a sentinel stands although another one does", least=0, unlimited=True)
    aborts = Param(0, "times in a run that a sentinel gives up although it need not", least=0, unlimited=True)
    spread = Param(2, "epochs that sentinels may be apart", least=1)

    Server = Range(servers)
    Epoch = Counter(spread)

    runs = Map(Server, Bool, initial=True)
    naps_now = Map(Server, Bool)
    is_primary = Map(Server, Bool, initial=lambda m: [k == 0 for k in range(m.servers)])

    # On stable storage.
    epoch = Map(Election.Node, Epoch)
    voted_in = Map(Election.Node, Epoch)
    voted_for = Map(Election.Node, Optional(Election.Node))
    primary = Map(Election.Node, Server)
    version = Map(Election.Node, Epoch)  # the epoch in which that primary was promoted

    is_down = Map(Election.Node, Bool)  # whether the sentinel considers the primary down
    phase = Map(Election.Node, Phase)
    failover_epoch = Map(Election.Node, Epoch)  # the epoch of its candidacy; later ones may begin meanwhile
    votes = Map(Election.Node, Set(Election.Node))
    Message = Record(kind=Kind, epoch=Epoch, candidate=Optional(Election.Node))
    net = Network(
        Election.Node,
        carries=Message,
        capacity=lambda m: 1 + min(abs(m.duplicates), 1),
        order=Election.order,
        losses=Election.losses,
        duplicates=Election.duplicates,
    )

    # The servers.

    @fault(k=Server)
    def failure(self, k: int) -> None:
        """A server ends for good."""
        when(self.runs[k])
        self.runs[k] = False
        self.naps_now[k] = False

    @fault(k=Server)
    def nap(self, k: int) -> None:
        """A server is paused."""
        when(self.answers(k))
        self.naps_now[k] = True

    @rule(k=Server, by=None)
    def wake_up(self, k: int) -> None:
        """A paused server resumes in its old role."""
        when(self.naps_now[k])
        self.naps_now[k] = False

    def answers(self, k: int) -> bool:
        return self.runs[k] and not self.naps_now[k]

    @rule(i=Election.Node)
    def see(self, i: int) -> None:
        """A sentinel notices that the primary does not answer, or that it answers again (+sdown, -sdown)."""
        when(self.is_down[i] == self.answers(self.primary[i]))
        self.is_down[i] = not self.is_down[i]

    # The election.

    @rule(fair="strong", i=Election.Node)
    def try_failover(self, i: int) -> None:
        """A sentinel stands when no other one does (+try-failover)."""
        when(not any(self.phase[j] != Phase.WATCH and self.talks(i, j) for j in self.Node))
        when(
            not any(self.version[j] > self.version[i] and self.talks(i, j) for j in self.Node)
        )  # it hears of that first
        self.stand(i)

    @fault(i=Election.Node)
    def rival(self, i: int) -> None:
        """A sentinel stands at any other time."""
        when(self.alive[i])
        self.stand(i)

    def stand(self, i: int) -> None:
        """Become a candidate in a new epoch, if enough sentinels consider the primary down (+odown)."""
        when(self.phase[i] == Phase.WATCH and self.is_down[i])
        agreeing = {j for j in self.Node if i == j or (self.talks(i, j) and self.is_down[j])}
        when(len(agreeing) >= self.quorum)
        self.begin_epoch(i)
        self.phase[i] = Phase.CANDIDATE
        self.votes[i] = {i}
        for j in self.Node:
            if j != i:
                self.tell(i, j, Kind.ASK, self.epoch[i], None)

    def begin_epoch(self, i: int) -> None:
        """Begin an epoch, and vote for oneself (+new-epoch, +vote-for-leader)."""
        self.epoch[i] += 1
        self.failover_epoch[i] = self.epoch[i]
        self.voted_in[i] = self.epoch[i]
        self.voted_for[i] = i

    def tell(self, i: int, j: int, kind: Kind, epoch: int, candidate: int | None) -> None:
        """Send a message, unless one is in transit: sentinels repeat their requests anyway."""
        if self.net.count(i, j) == 0:
            self.net.send(i, j, self.Message(kind=kind, epoch=epoch, candidate=candidate))

    @rule(i=Election.Node, j=Election.Node)
    def ask_again(self, i: int, j: int) -> None:
        """A candidate asks once more."""
        when(self.phase[i] == Phase.CANDIDATE and self.talks(i, j) and self.may_get_vote(i, j))
        when(self.net.count(i, j) == 0 and self.net.count(j, i) == 0)
        self.tell(i, j, Kind.ASK, self.failover_epoch[i], None)

    def may_get_vote(self, i: int, j: int) -> bool:
        """Whether a candidate lacks the vote of ``j`` and may get it."""
        is_free = self.voted_in[j] < self.failover_epoch[i] and self.epoch[j] <= self.failover_epoch[i]
        has_voted = self.voted_in[j] == self.failover_epoch[i] and self.voted_for[j] == i
        return j not in self.votes[i] and (is_free or has_voted)

    @receive(net)
    def on_ask(self, i: int, sender: int, message: Record) -> None:
        """A sentinel votes, if it has a vote, and tells for whom it has voted (+new-epoch, +vote-for-leader)."""
        when(message.kind == Kind.ASK)
        if self.epoch[i] <= message.epoch and self.voted_in[i] < message.epoch:
            self.epoch[i] = message.epoch
            self.voted_in[i] = message.epoch
            self.voted_for[i] = sender
        self.tell(i, sender, Kind.VOTE, self.voted_in[i], self.voted_for[i])

    @receive(net)
    def on_vote(self, i: int, sender: int, message: Record) -> None:
        """A candidate hears for whom another sentinel has voted (... voted for ...)."""
        when(message.kind == Kind.VOTE)
        if self.phase[i] == Phase.CANDIDATE and message.candidate == i and message.epoch == self.failover_epoch[i]:
            self.votes[i].add(sender)

    @rule(i=Election.Node)
    def win(self, i: int) -> None:
        """A candidate has enough votes (+elected-leader)."""
        when(self.phase[i] == Phase.CANDIDATE and self.is_elected(i))
        self.phase[i] = Phase.ELECTED

    def is_elected(self, i: int) -> bool:
        """Whether the votes are those of a majority, and of at least the quorum."""
        return 2 * len(self.votes[i]) > self.n and len(self.votes[i]) >= self.quorum

    @rule(i=Election.Node)
    def give_up(self, i: int) -> None:
        """A candidate gets no more votes (-failover-abort-not-elected)."""
        when(self.phase[i] == Phase.CANDIDATE and not self.is_elected(i))
        when(not any(self.talks(i, j) and self.may_get_vote(i, j) for j in self.Node))
        self.end(i)

    @fault(i=Election.Node)
    def abort(self, i: int) -> None:
        """A sentinel gives up at any other time (-failover-abort-no-good-slave is another reason)."""
        when(self.phase[i] != Phase.WATCH)
        self.end(i)

    @fault(i=Election.Node)
    def manual_failover(self, i: int) -> None:
        """An operator asks for a failover, which takes no votes (Executing user requested FAILOVER)."""
        when(self.alive[i] and self.phase[i] == Phase.WATCH)
        self.begin_epoch(i)
        self.phase[i] = Phase.ELECTED

    # The failover.

    @rule(i=Election.Node, k=Server)
    def promote(self, i: int, k: int) -> None:
        """The elected sentinel makes a replica the primary (+promoted-slave, +switch-master)."""
        when(self.phase[i] == Phase.ELECTED and k != self.primary[i] and self.answers(k))
        self.is_primary[k] = True
        self.follow(i, k)
        self.version[i] = self.failover_epoch[i]
        self.end(i)

    @rule(i=Election.Node)
    def find_no_replica(self, i: int) -> None:
        """No replica is left (-failover-abort-no-good-slave)."""
        when(self.phase[i] == Phase.ELECTED)
        when(not any(k != self.primary[i] and self.answers(k) for k in self.Server))
        self.end(i)

    @rule(i=Election.Node, j=Election.Node)
    def hello(self, i: int, j: int) -> None:
        """A sentinel hears of a newer primary from another one (+config-update-from, +switch-master)."""
        when(self.talks(i, j) and self.version[i] < self.version[j])
        self.version[i] = self.version[j]
        self.follow(i, self.primary[j])
        if self.epoch[i] < self.epoch[j]:
            self.epoch[i] = self.epoch[j]
        self.end(i)

    def follow(self, i: int, k: int) -> None:
        self.primary[i] = k
        self.is_down[i] = False

    @rule(i=Election.Node, j=Election.Node)
    def hear_epoch(self, i: int, j: int) -> None:
        """A sentinel hears of a later epoch (+new-epoch)."""
        when(self.talks(i, j) and self.epoch[i] < self.epoch[j] and self.version[i] == self.version[j])
        self.epoch[i] = self.epoch[j]

    @rule(i=Election.Node, k=Server)
    def demote(self, i: int, k: int) -> None:
        """A sentinel makes an old primary a replica (+convert-to-slave)."""
        when(self.answers(k) and self.is_primary[k] and k != self.primary[i] and self.phase[i] == Phase.WATCH)
        when(self.answers(self.primary[i]) and self.is_primary[self.primary[i]])
        when(all(self.version[j] <= self.version[i] for j in self.Node))  # it waits for news first
        self.is_primary[k] = False

    def end(self, i: int) -> None:
        """Go back to watching."""
        self.phase[i] = Phase.WATCH
        self.failover_epoch[i] = self.epoch[i]
        self.votes[i].clear()

    def talks(self, i: int, j: int) -> bool:
        return i != j and self.alive[j] and self.reaches(i, j) and self.reaches(j, i)

    def forget(self, i: int) -> None:
        """Reset the volatile state. Epochs, votes and the primary are on stable storage."""
        self.is_down[i] = False
        self.end(i)

    # Properties.

    @invariant
    def one_primary(self) -> bool:
        """At most one server that answers takes writes."""
        return sum(self.answers(k) and self.is_primary[k] for k in self.Server) <= 1

    @temporal(otherwise="nothing takes writes any more")
    def failover(self) -> Formula:
        """A primary always answers again, unless a failover is impossible."""
        return always_eventually(Sentinel.has_primary)

    def has_primary(self) -> bool:
        """Return whether a primary responds, or no failover is possible."""
        answering = sum(self.answers(k) for k in self.Server)
        up = sum(self.alive[i] for i in self.Node)
        return (
            answering == 0
            or 2 * up <= self.n
            or up < self.quorum
            or any(self.answers(k) and self.is_primary[k] for k in self.Server)
        )

    def is_leader(self, i: int) -> bool:
        return self.phase[i] == Phase.ELECTED

    def leader_of(self, i: int) -> int | None:
        return i if self.phase[i] == Phase.ELECTED else None

    def term_of(self, i: int) -> int:
        return self.failover_epoch[i]

    def announces(self) -> bool:
        """Return False: the elected sentinel announces only the new primary, not itself."""
        return False

    # One elected sentinel per epoch, for every n: specs/proofs/sentinel.py
    __proof__ = ProofIn("sentinel", globals())
