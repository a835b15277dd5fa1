"""Raft's election, with the message flow of etcd.

Sources: D. Ongaro and J. Ousterhout, *In search of an understandable consensus algorithm*, USENIX ATC 2014; D. Ongaro,
*Consensus: bridging theory and practice*, Stanford 2014 (PreVote: 9.6); etcd's package ``raft``. A step here is what
etcd does with one message (``raft.Step``) or one time-out.

Who hears from no leader for a while begins a new term, votes for itself, and asks all others for their votes (VOTE).
A node votes once in a term, and only for a candidate whose log is at least as fresh as its own. Whoever has the votes
of a majority leads in that term, and says so (APP). Who hears of a higher term follows in it; a leader steps down.

Terms and votes are on disk: a crash does not touch them. Servers of etcd have all of these on (PreVote since 3.5):

* ``prevote``: a node asks first whether it would get the votes (PRE_VOTE), and begins a new term only then.
* ``check_quorum``: a leader steps down that does not hear from a majority.
* ``lease``: a node that hears from a leader ignores vote requests, unless a leader hands over to the candidate. In etcd
  it comes with CheckQuorum.

What it claims, and which assumption each claim needs:

* Never two leaders in one term, and whoever leads has all that is committed. Needs the disk, and nothing else: nodes
  may crash and come back, messages may be late, get lost or arrive twice, and time-outs may be as wrong as they like.
* Somebody is elected, and after a crash somebody else. Needs time-outs that are apart in the end, which is what they
  are random for: nobody times out while an election is under way, and everybody has a turn. ``early_timeouts`` are all
  others, so many in a run; without end they split votes for ever.
* One node leads a majority for good in the end. Needs all three options where some nodes never reach each other:
  without ``lease`` and ``prevote`` leaders come and go, and without ``check_quorum`` one may stay that cannot commit.

What is left out: the replication of logs (they may differ at first, and stay as they are), changes of members,
heartbeats that would change nothing, and refusals that tell nothing new. A message to a full link is dropped, as etcd
does. A leader of an older term is always told so, as in the paper; etcd does that only with CheckQuorum or PreVote,
which its servers have.
"""

from __future__ import annotations

from enum import Enum
from functools import reduce
from operator import or_

from conclave import (
    UNLIMITED,
    Anything,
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
    atom,
    eventually_always,
    fault,
    implies,
    initial,
    invariant,
    receive,
    rule,
    step,
    temporal,
    when,
)
from conclave.language.properties import told_by
from conclave.language.rules import RuleKind
from conclave.specs.proofs import ProofIn


class Role(Enum):
    """What a node takes itself for."""

    FOLLOWER = 0
    PRE_CANDIDATE = 1
    """It asks whether it would be elected."""
    CANDIDATE = 2
    LEADER = 3


class Kind(Enum):
    """Messages by their names in etcd, where VOTE is MsgVote."""

    VOTE = 0
    VOTE_RESP = 1
    PRE_VOTE = 2
    PRE_VOTE_RESP = 3
    PRE_VOTE_REJECT = 4
    """MsgPreVoteResp that rejects, with the higher term."""
    APP = 5
    """A leader speaks: MsgApp or MsgHeartbeat."""
    APP_RESP = 6


class Raft(Election):
    """A node with the votes of a majority leads for one term."""

    prevote = Param(False, "whether nodes ask if they would be elected before they begin a new term")
    check_quorum = Param(False, "whether a leader steps down that does not hear from a majority")
    lease = Param(False, "whether a node that hears from a leader ignores vote requests")
    quorum = Param(0, "votes that elect; 0: those of a majority", least=0)
    logs = Param(1, "how many different logs there may be at first", least=1)
    has_leader = Param(False, "whether node 0 leads at first, and all others follow it")
    early_timeouts = Param(
        0,
        "times in a run that a node times out while it hears from a leader, or an election is under way",
        least=0,
        unlimited=True,
    )
    take_overs = Param(0, "times in a run that a leader hands over to another node", least=0, unlimited=True)
    room = Param(1, "messages that a link holds; one more is dropped", least=1)
    spread = Param(2, "terms that nodes may be apart", least=1)

    Term = Counter(spread)
    Log = Range(logs)  # a higher one is fresher, and holds all that is in a lower one
    Message = Record(kind=Kind, term=Term, log=Log)  # log: that of the sender

    term = Map(Election.Node, Term)
    voted_for = Map(Election.Node, Optional(Election.Node), initial=lambda m: 0 if m.has_leader else None)
    log = Map(Election.Node, Log, initial=Anything)
    role = Map(
        Election.Node,
        Role,
        initial=lambda m: [Role.LEADER if m.has_leader and i == 0 else Role.FOLLOWER for i in range(m.n)],
    )
    leader = Map(Election.Node, Optional(Election.Node), initial=lambda m: 0 if m.has_leader else None)
    voters = Map(Election.Node, Range(lambda m: m.n + 1), initial=lambda m: m.n)  # how many members vote: all
    votes = Map(Election.Node, Set(Election.Node))  # what a candidate has got
    was_wished = Map(Election.Node, Bool)  # it stands since the leader hands over (campaignTransfer)
    early_timeouts_left: int
    take_overs_left: int
    net = Network(
        Election.Node,
        carries=Message,
        capacity=lambda m: m.room + min(abs(m.duplicates), 1),  # a copy finds room beside the original
        order=Election.order,
        losses=Election.losses,
        duplicates=Election.duplicates,
    )

    @initial
    def began_well(self) -> bool:
        """Whoever leads at first was elected rightly."""
        return self.leader_completeness()

    # What a node does by itself.

    @rule(fair="strong", i=Election.Node)
    def timeout(self, i: int) -> None:
        """A node hears from no leader, and all is quiet."""
        when(not any(self.hears(i, j) for j in self.Node))
        when(all(self.net.count(j, k) == 0 for j in self.Node for k in self.Node))
        self.campaign(i)

    @fault(i=Election.Node)
    def early_timeout(self, i: int) -> None:
        """A node times out at any other time; a leader takes its majority for lost."""
        when(self.early_timeouts != 0 and self.alive[i] and (self.role[i] != Role.LEADER or self.check_quorum))
        if self.early_timeouts != UNLIMITED:  # here, so that it counts if another rule calls this one
            when(self.early_timeouts_left > 0)
            self.early_timeouts_left -= 1
        if self.role[i] == Role.LEADER:
            self.follow(i, self.term[i], None)
        else:
            self.campaign(i)

    @fault(i=Election.Node)
    def take_over(self, i: int) -> None:
        """A leader wants this node to lead (MsgTimeoutNow): it begins a new term at once, and does not ask first."""
        when(self.take_overs != 0 and self.alive[i] and self.role[i] == Role.FOLLOWER and self.leader[i] is not None)
        if self.take_overs != UNLIMITED:
            when(self.take_overs_left > 0)
            self.take_overs_left -= 1
        self.stand(i)
        self.was_wished[i] = True

    @rule(i=Election.Node, j=Election.Node)
    def heartbeat(self, i: int, j: int) -> None:
        """A leader speaks to one that does not follow it yet."""
        when(i != j and self.role[i] == Role.LEADER and (self.leader[j] != i or self.term[j] != self.term[i]))
        when(self.alive[j] and self.reaches(i, j) and self.net.count(i, j) == 0 and self.has_room(j, i))
        self.tell(i, j, Kind.APP, self.term[i])

    @rule(i=Election.Node)
    def lose_quorum(self, i: int) -> None:
        """A leader has not heard from a majority for a while."""
        when(self.check_quorum and self.role[i] == Role.LEADER and not self.reaches_quorum(i))
        self.follow(i, self.term[i], None)

    @receive(net)
    def on_request(self, i: int, sender: int, message: Record) -> None:
        """A node is asked for its vote, or whether it would vote."""
        when(message.kind == Kind.VOTE or message.kind == Kind.PRE_VOTE)
        if message.term <= self.term[i] or self.was_wished[sender] or not self.is_in_lease(i):
            if message.kind == Kind.VOTE:
                self.on_vote_request(i, sender, message)
            else:
                self.on_pre_vote_request(i, sender, message)

    @receive(net)
    def on_answer(self, i: int, sender: int, message: Record) -> None:
        """A node gets a vote, or hears of a higher term."""
        when(message.kind != Kind.VOTE and message.kind != Kind.PRE_VOTE and message.kind != Kind.APP)
        if message.term > self.term[i] and message.kind != Kind.PRE_VOTE_RESP:
            self.follow(i, message.term, None)
        elif self.counts(i, message):
            self.votes[i].add(sender)
            if self.has_won(i):
                if self.role[i] == Role.CANDIDATE:
                    self.lead(i)
                else:
                    self.stand(i)

    @receive(net)
    def on_leader(self, i: int, sender: int, message: Record) -> None:
        """A leader speaks; one that is behind is told so."""
        when(message.kind == Kind.APP)
        if message.term >= self.term[i]:
            self.follow(i, message.term, sender)
        else:
            self.tell(i, sender, Kind.APP_RESP, self.term[i])

    # What a node does in the course of that.

    def on_vote_request(self, i: int, candidate: int, request: Record) -> None:
        """A node gives its vote, if it has one."""
        if request.term > self.term[i]:
            self.follow(i, request.term, None)
        if request.term == self.term[i] and self.is_free(i, candidate) and self.is_fresh(i, request.log):
            self.voted_for[i] = candidate
            self.tell(i, candidate, Kind.VOTE_RESP, request.term)

    def on_pre_vote_request(self, i: int, candidate: int, request: Record) -> None:
        """A node says whether it would vote in a term that may be to come; one that is behind is told so."""
        has_vote = request.term > self.term[i] or (request.term == self.term[i] and self.is_free(i, candidate))
        if has_vote and self.is_fresh(i, request.log):
            self.tell(i, candidate, Kind.PRE_VOTE_RESP, request.term)
        elif request.term <= self.term[i]:
            self.tell(i, candidate, Kind.PRE_VOTE_REJECT, self.term[i])

    def is_free(self, i: int, candidate: int) -> bool:
        """Whether a node can give its vote of this term to a candidate."""
        return self.voted_for[i] == candidate or (self.voted_for[i] is None and self.leader[i] is None)

    def is_fresh(self, i: int, log: int) -> bool:
        """Whether the log of a candidate is at least as fresh as that of ``i``."""
        return bool(log >= self.log[i])

    def counts(self, i: int, message: Record) -> bool:
        """Whether an answer is a vote in the election that a node holds now."""
        is_vote = message.kind == Kind.VOTE_RESP and message.term == self.term[i]
        would_vote = message.kind == Kind.PRE_VOTE_RESP and message.term >= self.term[i]
        return (self.role[i] == Role.CANDIDATE and is_vote) or (self.role[i] == Role.PRE_CANDIDATE and would_vote)

    def has_won(self, i: int) -> bool:
        """Whether enough nodes have voted."""
        return self.is_quorum(i, len(self.votes[i]))

    def campaign(self, i: int) -> None:
        """A node wants to lead."""
        if self.prevote and not self.is_quorum(i, 1):
            self.ask(i, Role.PRE_CANDIDATE, Kind.PRE_VOTE, self.term[i] + 1)
        else:
            self.stand(i)

    def stand(self, i: int) -> None:
        """A node begins a new term and votes for itself."""
        self.term[i] += 1
        self.voted_for[i] = i
        self.ask(i, Role.CANDIDATE, Kind.VOTE, self.term[i])
        if self.is_quorum(i, 1):
            self.lead(i)

    def ask(self, i: int, role: Role, kind: Kind, term: int) -> None:
        """A node asks all others for their votes."""
        self.role[i] = role
        self.leader[i] = None
        self.was_wished[i] = False
        self.votes[i] = {i}
        self.tell_all(i, kind, term)

    def lead(self, i: int) -> None:
        """A node has the votes of a majority."""
        self.role[i] = Role.LEADER
        self.leader[i] = i
        self.votes[i].clear()
        self.tell_all(i, Kind.APP, self.term[i])

    def follow(self, i: int, term: int, leader: int | None) -> None:
        """A node follows in a term; its vote is free if that is new."""
        if self.term[i] != term:
            self.term[i] = term
            self.voted_for[i] = None
        self.role[i] = Role.FOLLOWER
        self.leader[i] = leader
        self.votes[i].clear()

    def tell_all(self, i: int, kind: Kind, term: int) -> None:
        """Send the same to all others."""
        for j in self.Node:
            if j != i:
                self.tell(i, j, kind, term)

    def tell(self, i: int, j: int, kind: Kind, term: int) -> None:
        """Send a message, unless there is no link, or it is full."""
        if self.are_linked(i, j) and self.has_room(i, j):
            self.net.send(i, j, self.Message(kind=kind, term=term, log=self.log[i]))

    def has_room(self, i: int, j: int) -> bool:
        """Whether the link from ``i`` to ``j`` takes one more message."""
        return self.net.count(i, j) < self.room

    def is_quorum(self, i: int, count: int) -> bool:
        """Whether so many votes elect, as far as a node knows."""
        return count >= self.quorum if self.quorum > 0 else 2 * count > self.voters[i]

    def reaches_quorum(self, i: int) -> bool:
        """Whether a node can talk to as many nodes as elect, itself included."""
        return self.is_quorum(i, sum(self.alive[j] and self.reaches(i, j) and self.reaches(j, i) for j in self.Node))

    def hears(self, i: int, leader: int) -> bool:
        """Whether heartbeats of a leader get to a node, in time."""
        return (
            self.alive[leader]
            and self.role[leader] == Role.LEADER
            and self.reaches(leader, i)
            and not self.suspected[i][leader]
        )

    def is_in_lease(self, i: int) -> bool:
        """Whether a node has heard from its leader lately."""
        return self.lease and any(self.leader[i] == j and self.hears(i, j) for j in self.Node)

    def forget(self, i: int) -> None:
        """Term, vote and log are on disk."""
        self.role[i] = Role.FOLLOWER
        self.leader[i] = None
        self.votes[i].clear()

    # How the election looks from outside.

    def is_leader(self, i: int) -> bool:
        """Whether the node leads."""
        return self.role[i] == Role.LEADER

    def leader_of(self, i: int) -> int | None:
        """Who spoke to the node as a leader of its term."""
        return self.leader[i]

    def term_of(self, i: int) -> int:
        """The term of the node."""
        return self.term[i]

    def can_elect(self) -> bool:
        """Whether a majority is up, or as many as it takes."""
        return self.majority_is_up() and sum(self.alive[i] for i in self.Node) >= self.quorum

    def leads_a_quorum(self, i: int) -> bool:
        """Whether the node leads and can commit."""
        return self.role[i] == Role.LEADER and self.reaches_quorum(i)

    def logs_in_words(self) -> str:
        """Who leads with which log, in words."""
        leaders = ", ".join(f"node {i} leads with log {self.log[i]}" for i in self.Node if self.role[i] == Role.LEADER)
        return f"{leaders}; the logs are {', '.join(str(self.log[i]) for i in self.Node)}"

    @invariant
    @told_by(logs_in_words)
    def leader_completeness(self) -> bool:
        """Whoever leads has all that is committed: no majority has a fresher log."""
        return not any(
            self.role[i] == Role.LEADER and 2 * sum(self.log[j] > self.log[i] for j in self.Node) > self.n
            for i in self.Node
        )

    @temporal(otherwise="leaders come and go forever, or none can commit")
    def lasting_leader(self) -> Formula:
        """If faults stop and a leader can be elected, one node eventually leads a majority permanently."""
        faults = step(*(rule.name for rule in self.rules if rule.kind is RuleKind.FAULT))
        lasts = [
            eventually_always(atom(Raft.leads_a_quorum, arguments=(i,)) | ~atom(Raft.can_elect)) for i in self.Node
        ]
        return implies(eventually_always(~faults), reduce(or_, lasts))

    # Why a term has one leader, whatever n is: specs/proofs/raft.py
    __proof__ = ProofIn("raft", globals())
