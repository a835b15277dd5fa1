"""Single-decree Paxos: several nodes may lead, but only one value is chosen.

Sources: L. Lamport, *The part-time parliament*, ACM TOCS 16(2), 1998, and *Paxos made simple*, ACM SIGACT News 32(4),
2001.

A proposer starts a ballot higher than any it has seen, and sends PREPARE to all nodes. A node that has seen no higher
ballot PROMISEs not to vote in a lower one, and reports its last vote. With a majority of promises the proposer leads:
it asks all nodes to ACCEPT the value of the latest reported vote, or its own value if there is none. The value is
chosen once a majority has ACCEPTED. Nodes ignore requests below their promise. A proposer that sees a higher ballot
abandons its own, as the second paper advises. It retries when no message of its last ballot is in transit, or when it
suspects the other nodes.

Here node 0 proposes value 0, node 1 proposes value 1, and every proposer continues until it learns the chosen value.
The algorithm assumes *stable storage* for a node's promise and last vote. Properties, and the assumptions they need:

* *One value*: at most one value is chosen, despite loss, delay, duplication and wrong suspicions. Needs stable storage:
  with ``disk=false``, a restarted node helps to choose a second value.
* *Decision*: eventually a value is chosen, if a majority stays up. Two proposers violate this even without faults, by
  preempting each other's ballots forever. With ``elected=true``, only the lowest live proposer proposes. If that
  election is temporarily wrong, two nodes propose for a while and still choose one value. If two proposers never reach
  each other, it stays wrong forever.

Uniqueness of the leader is not claimed: ``--property uniqueness`` shows two leaders.
"""

from enum import Enum

from conclave import (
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
    atom,
    eventually,
    eventually_always,
    invariant,
    receive,
    rule,
    temporal,
    when,
)
from conclave.language.properties import LeftOut, told_by
from conclave.specs.election import provided_faults_stop
from conclave.specs.proofs import ProofIn


class Phase(Enum):
    """The progress of a proposer through its ballot."""

    IDLE = 0
    PREPARING = 1
    """The proposer collects promises."""
    PROPOSING = 2
    """A majority has promised: the proposer leads and collects votes."""
    DONE = 3
    """A majority has voted: the proposer knows the chosen value."""


class Kind(Enum):
    """The message type."""

    PREPARE = 0
    """Phase 1a: a request not to vote in any lower ballot."""
    PROMISE = 1
    """Phase 1b: the promise, with the sender's last vote."""
    ACCEPT = 2
    """Phase 2a: a request to vote for a value."""
    ACCEPTED = 3
    """Phase 2b: the vote."""


class Paxos(Election, survives="crashes=1 restarts=1 losses=1"):
    """A proposer adopts the value that may have been chosen in an earlier ballot.

    Leaves out: sequences of values (Multi-Paxos), changes of the membership, rejections and durations. Only a proposer
    learns the chosen value. The election of ``elected=true`` has no messages: a failure detector decides it. A message
    to a full link is dropped, and a node keeps its highest round in a crash, even with ``disk=false``.
    """

    __rivals__ = {"wrong_suspicions": 1}  # safety needs no timing, so the default check tries this too
    __assumes__ = {
        (
            "retries wait for messages",
            "synchronous: a proposer retries only when no message of its ballot is in transit",
        ): "is_silent",
        ("a full link drops messages", "a full link drops a new message"): "tell",
    }

    claims = ()

    proposers = Param(2, "nodes that propose: node 0 the value 0, and so on", least=1)
    elected = Param(False, "whether an election says who proposes: the lowest proposer that is up")
    disk = Param(True, "whether a node still knows its promise and its vote after a crash")
    spread = Param(2, "how far the numbers of ballots may be apart", least=1)
    room = Param(4, "messages that a link holds", least=1)

    Round = Counter(spread)
    Proposer = Range(lambda m: min(m.proposers, m.n))
    Value = Range(lambda m: min(m.proposers, m.n))
    Vote = Record(round=Round, node=Proposer, value=Value)
    Message = Record(kind=Kind, value=Optional(Value), round=Round, vote=Optional(Vote))

    # The highest ballot that a node has seen: its round number and its proposer.
    round = Map(Election.Node, Round)
    promised = Map(Election.Node, Optional(Proposer))  # none: no promise yet
    vote = Map(Election.Node, Optional(Vote))  # the last one

    # A proposer's state for its own ballot, which is the highest that it has seen.
    phase = Map(Election.Node, Phase)
    answers = Map(Election.Node, Set(Election.Node))  # the nodes that have promised, or voted
    latest = Map(Election.Node, Optional(Vote))  # the latest vote reported in a promise

    chosen = Set(Value)  # history variable: the values that any proposer has found chosen
    net = Network(
        Election.Node,
        carries=Message,
        capacity=room,
        order=Election.order,
        losses=Election.losses,
        duplicates=Election.duplicates,
    )

    # A proposer.

    @rule(i=Proposer, by="i")
    def prepare(self, i: int) -> None:
        """Begin a ballot that is higher than all that the node has heard of."""
        when(self.phase[i] != Phase.DONE and all(self.is_silent(i, j) for j in self.Node))
        when(not self.elected or all(self.suspects(i, j) for j in range(i)))
        self.round[i] += 1
        self.promised[i] = i
        self.phase[i] = Phase.PREPARING
        self.answers[i].clear()
        self.latest[i] = None
        self.broadcast(i, Kind.PREPARE, None)
        self.on_promise(i, i, self.vote[i])

    @receive(net)
    def on_answer(self, i: int, sender: int, message: Record) -> None:
        """Count a promise or a vote for the present ballot; others are dropped."""
        when(message.kind == Kind.PROMISE or message.kind == Kind.ACCEPTED)
        if self.is_own(message.round, i, i):
            if message.kind == Kind.PROMISE and self.phase[i] == Phase.PREPARING:
                self.on_promise(i, sender, message.vote)
            elif message.kind == Kind.ACCEPTED and self.phase[i] == Phase.PROPOSING:
                self.on_vote(i, sender)

    def on_promise(self, i: int, sender: int, vote: Record | None) -> None:
        """Count a promise. With a majority, propose the value of the latest reported vote, or the node's own value."""
        self.answers[i].add(sender)
        if vote is not None and self.is_later(vote, self.latest[i]):
            self.latest[i] = vote
        if self.is_majority(len(self.answers[i])):
            latest = self.latest[i]
            value = i if latest is None else latest.value
            self.phase[i] = Phase.PROPOSING
            self.answers[i].clear()
            self.latest[i] = None
            self.broadcast(i, Kind.ACCEPT, value)
            self.vote[i] = self.Vote(round=self.round[i], node=i, value=value)
            self.on_vote(i, i)

    def on_vote(self, i: int, sender: int) -> None:
        """Count a vote. With a majority, the value is chosen."""
        self.answers[i].add(sender)
        vote = self.vote[i]
        if vote is not None and self.is_majority(len(self.answers[i])):
            self.chosen.add(vote.value)
            self.rest(i)
            self.phase[i] = Phase.DONE

    def is_majority(self, nodes: int) -> bool:
        return 2 * nodes > self.n

    def rest(self, i: int) -> None:
        """End the proposer's ballot."""
        self.phase[i] = Phase.IDLE
        self.answers[i].clear()
        self.latest[i] = None

    def is_silent(self, i: int, j: int) -> bool:
        """Return whether ``i`` wrongly suspects ``j``, or no message of its last ballot is in transit between them."""
        return self.suspected[i][j] or not (
            any(message.kind == Kind.PREPARE or message.kind == Kind.ACCEPT for message in self.net.between(i, j))
            or any(message.kind == Kind.PROMISE or message.kind == Kind.ACCEPTED for message in self.net.between(j, i))
        )

    # An acceptor.

    @receive(net)
    def on_request(self, i: int, sender: int, message: Record) -> None:
        """Promise, or vote; a request of a lower ballot is dropped."""
        when(message.kind == Kind.PREPARE or message.kind == Kind.ACCEPT)
        if message.kind == Kind.PREPARE:
            if self.is_above(message.round, sender, i):
                self.follow(i, sender, message.round)
                self.tell(i, sender, Kind.PROMISE, message.round, None, self.vote[i])
        elif self.is_above(message.round, sender, i) or self.is_own(message.round, sender, i):
            self.accept(i, self.Vote(round=message.round, node=sender, value=message.value))
            self.tell(i, sender, Kind.ACCEPTED, message.round, None, None)

    def accept(self, i: int, vote: Record) -> None:
        """Record a vote, which also counts as a promise."""
        self.follow(i, vote.node, vote.round)
        self.vote[i] = vote

    def follow(self, i: int, proposer: int, round: int) -> None:
        """Promise; a proposer gives up its own ballot for a higher one."""
        self.round[i] = round
        self.promised[i] = proposer
        if self.phase[i] != Phase.DONE:
            self.rest(i)

    def is_above(self, round: int, proposer: int, i: int) -> bool:
        """Whether a ballot is higher than the one that node ``i`` has promised."""
        promised = self.promised[i]
        return promised is None or self.is_before(self.round[i], promised, round, proposer)

    def is_own(self, round: int, proposer: int, i: int) -> bool:
        """Whether a ballot is the one that node ``i`` has promised."""
        return round == self.round[i] and self.promised[i] == proposer

    def is_later(self, vote: Record, other: Record | None) -> bool:
        return other is None or self.is_before(other.round, other.node, vote.round, vote.node)

    def is_before(self, round: int, proposer: int, other_round: int, other: int) -> bool:
        return round < other_round or (round == other_round and proposer < other)

    def broadcast(self, i: int, kind: Kind, value: int | None) -> None:
        for j in self.Node:
            if j != i:
                self.tell(i, j, kind, self.round[i], value, None)

    def tell(self, i: int, j: int, kind: Kind, round: int, value: int | None, vote: Record | None) -> None:
        """Send a message; if the link is full, it is lost."""
        if self.net.count(i, j) < self.room:
            self.net.send(i, j, self.Message(kind=kind, round=round, value=value, vote=vote))

    def forget(self, i: int) -> None:
        """Abort the node's ballot, and keep what is on stable storage. Like clocks, rounds always survive a crash."""
        self.rest(i)
        if not self.disk:
            self.promised[i] = None
            self.vote[i] = None

    # Properties, and the interface to the election properties.

    def is_leader(self, i: int) -> bool:
        """Return whether a majority has promised the node's ballot. Several nodes may lead at once."""
        return self.phase[i] == Phase.PROPOSING

    def leader_of(self, i: int) -> int | None:
        """Return the proposer of the ballot that the node has promised."""
        return self.promised[i]

    def can_elect(self) -> bool:
        return self.majority_is_up() and any(self.is_alive(i) for i in self.Proposer)

    @invariant
    @told_by(lambda m: f"the values {' and '.join(str(value) for value in m.chosen)} are chosen")
    def one_value(self) -> bool:
        """At most one value is chosen."""
        return len(self.chosen) <= 1

    def is_decided(self) -> bool:
        return len(self.chosen) > 0

    @temporal(otherwise="no value is ever chosen")
    def decision(self) -> Formula | LeftOut:
        """If faults stop, a value is chosen, unless a majority stays down."""
        return provided_faults_stop(self, eventually(self.is_decided) | eventually_always(~atom(Paxos.can_elect)))

    # At most one chosen value, for every n: specs/proofs/paxos.py
    __proof__ = ProofIn("paxos", globals())
