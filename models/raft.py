"""Raft's election, with the message flow of etcd.

Sources: D. Ongaro and J. Ousterhout, *In search of an understandable consensus algorithm*, USENIX ATC 2014; D. Ongaro,
*Consensus: bridging theory and practice*, Stanford 2014 (PreVote: 9.6); etcd's package ``raft`` 3.7.0. A step
here corresponds to etcd's handling of one message (``raft.Step``) or one timeout. For durations, see ``etcd``.

A node that hears from no leader for a while starts a new term, votes for itself, and requests votes (VOTE). A node
votes once per term, and only for a candidate whose log is at least as up to date as its own. A candidate with a
majority leads that term and announces it (APP). A node that sees a higher term becomes a follower in it. Terms and
votes are on stable storage. etcd servers enable all of these options (PreVote since 3.5):

* ``prevote``: a node starts a new term only after checking that it would get the votes (PRE_VOTE).
* ``check_quorum``: a leader steps down if it does not hear from a majority.
* ``lease``: a node that hears from a leader ignores vote requests, except in a leadership transfer. In etcd this comes
  with CheckQuorum.

Properties, and the assumptions they need:

* A term has at most one leader, and a leader has all committed entries. Needs only stable storage: nodes may crash and
  restart, messages may be delayed, lost or duplicated, and timeouts may be arbitrarily wrong.
* A leader is elected, and replaced after a crash. Needs timeouts that are eventually far enough apart, which is why
  they are random: no node times out during an election, and every node gets a turn. ``early_timeouts`` bounds the
  number of other timeouts in a run; without a bound they split votes forever.
* Eventually one node leads a majority permanently. Needs all three options if some nodes never reach each other:
  without ``lease`` and ``prevote`` leaders keep changing, and without ``check_quorum`` a leader that cannot commit may
  stay.
"""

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
    """The role of a node in its term."""

    FOLLOWER = 0
    PRE_CANDIDATE = 1
    """The node checks whether it would be elected."""
    CANDIDATE = 2
    LEADER = 3


class Kind(Enum):
    """The message type, named as in etcd: VOTE is MsgVote."""

    VOTE = 0
    VOTE_RESP = 1
    PRE_VOTE = 2
    PRE_VOTE_RESP = 3
    PRE_VOTE_REJECT = 4
    """MsgPreVoteResp that rejects, with the higher term."""
    APP = 5
    """MsgApp or MsgHeartbeat from a leader."""
    APP_RESP = 6


class Raft(Election, survives="crashes=1 restarts=1 partitions=1"):
    """A node with the votes of a majority leads for one term.

    Leaves out: durations (see ``raft-timed``), log replication (``raft-log``), membership changes (``raft-members``),
    and heartbeats or rejections that have no effect. Logs may differ initially, and never change. A message to a full
    link is dropped, as in etcd. A leader of an older term is always notified, as in the paper; etcd does that only with
    CheckQuorum or PreVote, which its servers use.
    """

    __rivals__ = {"early_timeouts": 2}  # safety needs no timing, so the default check tries this too
    __assumes__ = {
        (
            "timeouts wait for messages",
            "synchronous: a timeout waits until no message is in transit, and no leader is heard",
        ): "timeout",
        (
            "nodes know at once whom they hear",
            "nodes know at once whom they hear, and who needs a heartbeat",
        ): "heartbeat reaches_quorum is_in_lease",
        ("full or cut links drop messages", "a full or cut link drops a new message"): "tell",
        (
            "a restart loses no write",
            "a restarted node still has its term, vote and log: no write is left unsynced",
        ): "",
    }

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
    Log = Range(logs)  # a higher log is more up to date, and contains all lower ones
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
    voters = Map(Election.Node, Range(lambda m: m.n + 1), initial=lambda m: m.n)  # number of voting members: all
    votes = Map(Election.Node, Set(Election.Node))  # the votes that a candidate has received
    was_wished = Map(Election.Node, Bool)  # the candidacy is a leadership transfer (campaignTransfer)
    early_timeouts_left: int
    take_overs_left: int
    net = Network(
        Election.Node,
        carries=Message,
        capacity=lambda m: m.room + min(abs(m.duplicates), 1),  # a duplicate fits beside the original
        order=Election.order,
        losses=Election.losses,
        duplicates=Election.duplicates,
    )

    @initial
    def began_well(self) -> bool:
        """An initial leader has all committed entries."""
        return self.leader_completeness()

    # Rules.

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

    # Helpers.

    def on_vote_request(self, i: int, candidate: int, request: Record) -> None:
        """Grant the node's vote if it is still free and the candidate's log is up to date."""
        if request.term > self.term[i]:
            self.follow(i, request.term, None)
        if request.term == self.term[i] and self.is_free(i, candidate) and self.is_fresh(i, request.log):
            self.voted_for[i] = candidate
            self.tell(i, candidate, Kind.VOTE_RESP, request.term)

    def on_pre_vote_request(self, i: int, candidate: int, request: Record) -> None:
        """Reply whether the node would vote in the proposed term. Notify a candidate whose term is stale."""
        has_vote = request.term > self.term[i] or (request.term == self.term[i] and self.is_free(i, candidate))
        if has_vote and self.is_fresh(i, request.log):
            self.tell(i, candidate, Kind.PRE_VOTE_RESP, request.term)
        elif request.term <= self.term[i]:
            self.tell(i, candidate, Kind.PRE_VOTE_REJECT, self.term[i])

    def is_free(self, i: int, candidate: int) -> bool:
        """Return whether the node can still give its vote in this term to the candidate."""
        return self.voted_for[i] == candidate or (self.voted_for[i] is None and self.leader[i] is None)

    def is_fresh(self, i: int, log: int) -> bool:
        """Return whether a candidate's log is at least as up to date as that of ``i``."""
        return bool(log >= self.log[i])

    def counts(self, i: int, message: Record) -> bool:
        """Return whether a reply is a vote in the node's current election."""
        is_vote = message.kind == Kind.VOTE_RESP and message.term == self.term[i]
        would_vote = message.kind == Kind.PRE_VOTE_RESP and message.term >= self.term[i]
        return (self.role[i] == Role.CANDIDATE and is_vote) or (self.role[i] == Role.PRE_CANDIDATE and would_vote)

    def has_won(self, i: int) -> bool:
        return self.is_quorum(i, len(self.votes[i]))

    def campaign(self, i: int) -> None:
        """Start an election, with a pre-vote if that is enabled."""
        if self.prevote and not self.is_quorum(i, 1):
            self.ask(i, Role.PRE_CANDIDATE, Kind.PRE_VOTE, self.term[i] + 1)
        else:
            self.stand(i)

    def stand(self, i: int) -> None:
        """Start a new term as a candidate and vote for oneself."""
        self.term[i] += 1
        self.voted_for[i] = i
        self.ask(i, Role.CANDIDATE, Kind.VOTE, self.term[i])
        if self.is_quorum(i, 1):
            self.lead(i)

    def ask(self, i: int, role: Role, kind: Kind, term: int) -> None:
        """Take on ``role`` and request a vote or pre-vote from all other nodes."""
        self.role[i] = role
        self.leader[i] = None
        self.was_wished[i] = False
        self.votes[i] = {i}
        self.tell_all(i, kind, term)

    def lead(self, i: int) -> None:
        """Become the leader and announce that."""
        self.role[i] = Role.LEADER
        self.leader[i] = i
        self.votes[i].clear()
        self.tell_all(i, Kind.APP, self.term[i])

    def follow(self, i: int, term: int, leader: int | None) -> None:
        """Become a follower in ``term``. Entering a new term frees the node's vote."""
        if self.term[i] != term:
            self.term[i] = term
            self.voted_for[i] = None
        self.role[i] = Role.FOLLOWER
        self.leader[i] = leader
        self.votes[i].clear()

    def tell_all(self, i: int, kind: Kind, term: int) -> None:
        for j in self.Node:
            if j != i:
                self.tell(i, j, kind, term)

    def tell(self, i: int, j: int, kind: Kind, term: int) -> None:
        """Send a message, unless there is no link, or it is full."""
        if self.are_linked(i, j) and self.has_room(i, j):
            self.net.send(i, j, self.Message(kind=kind, term=term, log=self.log[i]))

    def has_room(self, i: int, j: int) -> bool:
        """Return whether the link from ``i`` to ``j`` has capacity for another message."""
        return self.net.count(i, j) < self.room

    def is_quorum(self, i: int, count: int) -> bool:
        """Return whether ``count`` votes are a quorum in the view of node ``i``."""
        return count >= self.quorum if self.quorum > 0 else 2 * count > self.voters[i]

    def reaches_quorum(self, i: int) -> bool:
        """Return whether the node can communicate with a quorum, counting itself."""
        return self.is_quorum(i, sum(self.alive[j] and self.reaches(i, j) and self.reaches(j, i) for j in self.Node))

    def hears(self, i: int, leader: int) -> bool:
        """Return whether heartbeats from ``leader`` reach the node in time."""
        return (
            self.alive[leader]
            and self.role[leader] == Role.LEADER
            and self.reaches(leader, i)
            and not self.suspected[i][leader]
        )

    def is_in_lease(self, i: int) -> bool:
        """Return whether the node has recently heard from its leader."""
        return self.lease and any(self.leader[i] == j and self.hears(i, j) for j in self.Node)

    def forget(self, i: int) -> None:
        """Reset the volatile state. Term, vote and log are on stable storage."""
        self.role[i] = Role.FOLLOWER
        self.leader[i] = None
        self.votes[i].clear()

    # Properties, and the interface to the election properties.

    def is_leader(self, i: int) -> bool:
        return self.role[i] == Role.LEADER

    def leader_of(self, i: int) -> int | None:
        return self.leader[i]

    def term_of(self, i: int) -> int:
        return self.term[i]

    def can_elect(self) -> bool:
        """Return whether a majority is up, and at least ``quorum`` nodes."""
        return self.majority_is_up() and sum(self.alive[i] for i in self.Node) >= self.quorum

    def leads_a_quorum(self, i: int) -> bool:
        """Whether the node leads and can commit."""
        return self.role[i] == Role.LEADER and self.reaches_quorum(i)

    def logs_in_words(self) -> str:
        """Describe the leaders and all logs."""
        leaders = ", ".join(f"node {i} leads with log {self.log[i]}" for i in self.Node if self.role[i] == Role.LEADER)
        return f"{leaders}; the logs are {', '.join(str(self.log[i]) for i in self.Node)}"

    @invariant
    @told_by(logs_in_words)
    def leader_completeness(self) -> bool:
        """A leader has every committed entry: no majority has a newer log."""
        return not any(
            self.role[i] == Role.LEADER and 2 * sum(self.log[j] > self.log[i] for j in self.Node) > self.n
            for i in self.Node
        )

    @temporal(otherwise="no node leads permanently, or none can commit")
    def lasting_leader(self) -> Formula:
        """If faults stop, one node keeps leading a majority, if one can.

        From some point on, it leads whenever a leader can be elected.
        """
        faults = step(*(rule.name for rule in self.rules if rule.kind is RuleKind.FAULT))
        lasts = [
            eventually_always(atom(Raft.leads_a_quorum, arguments=(i,)) | ~atom(Raft.can_elect)) for i in self.Node
        ]
        return implies(eventually_always(~faults), reduce(or_, lasts))

    # One leader per term, for every n: specs/proofs/raft.py
    __proof__ = ProofIn("raft", globals())
