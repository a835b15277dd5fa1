"""Paxos, for one decision: several may lead, but one value is chosen.

Sources: L. Lamport, *The part-time parliament*, ACM TOCS 16(2), 1998, and *Paxos made simple*, ACM SIGACT News 32(4),
2001.

A proposer begins a ballot whose number is higher than all that it has heard of, and asks all nodes to PREPARE. A node
that has heard of no higher ballot PROMISEs to vote in no lower one, and says how it voted last. After a majority of
promises the proposer leads: it asks all to ACCEPT the value of the latest of these votes, or its own one if nobody has
voted. The value is chosen once a majority has ACCEPTED. Who has promised more to another proposer does not answer. A
proposer that hears of a higher ballot gives up its own, as the second paper advises. It begins again when nothing of
its last ballot is on its way any more, or when it takes the others for dead.

Here node 0 proposes the value 0, node 1 the value 1, and every proposer goes on until it knows which value is chosen.

What it assumes is a *disk*: a node that comes back knows its promise and its last vote. What it claims, and which
assumption each claim needs:

* *One value*: never are two values chosen, whatever is lost, late, repeated or taken for dead. Needs the disk; without
  it (``disk=false``), a node that comes back helps to choose another value.
* *Decision*: in the end a value is chosen, if a majority stays up. False with two proposers, without a single fault:
  each begins a higher ballot before the other one has its votes, and so on for ever. An election repairs that
  (``elected=true``): only the lowest proposer that is up proposes. It may be wrong at times: then two propose for a
  while, and still choose one value. Where two proposers never reach each other, it is wrong for ever.

It does not claim that there is one leader. ``--property uniqueness`` shows two.
"""

from __future__ import annotations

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
    """What a proposer does."""

    IDLE = 0
    PREPARING = 1
    """It asks for promises."""
    PROPOSING = 2
    """A majority has promised: it leads, and asks for votes."""
    DONE = 3
    """A majority has voted: it knows which value is chosen."""


class Kind(Enum):
    """What a message says."""

    PREPARE = 0
    """Promise to vote in no lower ballot than mine!"""
    PROMISE = 1
    """I do, and this was my last vote."""
    ACCEPT = 2
    """Vote for this value!"""
    ACCEPTED = 3
    """I have."""


class Paxos(Election):
    """A proposer adopts the value that may have been chosen in an earlier ballot."""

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

    # The highest ballot that a node has heard of: the number of the round, and whose ballot it is.
    round = Map(Election.Node, Round)
    promised = Map(Election.Node, Optional(Proposer))  # none: no promise yet
    vote = Map(Election.Node, Optional(Vote))  # the last one

    # What a proposer knows of its ballot, which is the highest that it has heard of.
    phase = Map(Election.Node, Phase)
    answers = Map(Election.Node, Set(Election.Node))  # who has promised, or voted
    latest = Map(Election.Node, Optional(Vote))  # of those that promises spoke of

    chosen = Set(Value)  # as any proposer has ever found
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
        """Note the latest vote; after a majority of promises, ask for votes for its value, or for the own one."""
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
        """After a majority of votes, the value is chosen."""
        self.answers[i].add(sender)
        vote = self.vote[i]
        if vote is not None and self.is_majority(len(self.answers[i])):
            self.chosen.add(vote.value)
            self.rest(i)
            self.phase[i] = Phase.DONE

    def is_majority(self, nodes: int) -> bool:
        """More than half of all nodes."""
        return 2 * nodes > self.n

    def rest(self, i: int) -> None:
        """The ballot is over."""
        self.phase[i] = Phase.IDLE
        self.answers[i].clear()
        self.latest[i] = None

    def is_silent(self, i: int, j: int) -> bool:
        """Whether nothing of the last ballot of ``i`` is on its way between it and ``j``, or ``i`` thinks so."""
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
        """Vote, which is a promise as well."""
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
        """Whether a vote is from a higher ballot than another."""
        return other is None or self.is_before(other.round, other.node, vote.round, vote.node)

    def is_before(self, round: int, proposer: int, other_round: int, other: int) -> bool:
        """Whether a ballot is lower than another."""
        return round < other_round or (round == other_round and proposer < other)

    def broadcast(self, i: int, kind: Kind, value: int | None) -> None:
        """Ask all others."""
        for j in self.Node:
            if j != i:
                self.tell(i, j, kind, self.round[i], value, None)

    def tell(self, i: int, j: int, kind: Kind, round: int, value: int | None, vote: Record | None) -> None:
        """Send a message; if the link is full, it is lost."""
        if self.net.count(i, j) < self.room:
            self.net.send(i, j, self.Message(kind=kind, round=round, value=value, vote=vote))

    def forget(self, i: int) -> None:
        """A crash ends the ballot of a proposer; what is on disk survives. Rounds go on in any case, as clocks do."""
        self.rest(i)
        if not self.disk:
            self.promised[i] = None
            self.vote[i] = None

    # From outside.

    def is_leader(self, i: int) -> bool:
        """A majority has promised to vote in no lower ballot. Several may lead."""
        return self.phase[i] == Phase.PROPOSING

    def leader_of(self, i: int) -> int | None:
        """Whose ballot it has promised."""
        return self.promised[i]

    def can_elect(self) -> bool:
        """A majority is up, and a proposer."""
        return self.majority_is_up() and any(self.is_alive(i) for i in self.Proposer)

    @invariant
    @told_by(lambda m: f"the values {' and '.join(str(value) for value in m.chosen)} are chosen")
    def one_value(self) -> bool:
        """At most one value is chosen."""
        return len(self.chosen) <= 1

    def is_decided(self) -> bool:
        """Some value is chosen."""
        return len(self.chosen) > 0

    @temporal(otherwise="no value is ever chosen")
    def decision(self) -> Formula | LeftOut:
        """In every fair run in which faults stop, a value is chosen, or a majority is down for good."""
        return provided_faults_stop(self, eventually(self.is_decided) | eventually_always(~atom(Paxos.can_elect)))

    # Why only one value is chosen, whatever n is: specs/proofs/paxos.py
    __proof__ = ProofIn("paxos", globals())
