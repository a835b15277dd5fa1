"""Known bugs in implementations of Raft's election."""

from conclave import Election, Map, Range, Record
from conclave.models.raft import Kind, Raft, Role


class VoteNotOnDisk(Raft):
    """A node forgets in a crash whom it has voted for, and votes again in the same term.

    Two candidates can then each get a majority. The Raft paper (D. Ongaro and J. Ousterhout, 2014) has terms and votes
    on stable storage before any answer is sent (figure 2).
    """

    shows = "uniqueness"
    where = {"n": 3, "crashes": 1, "restarts": 1, "early_timeouts": 1}

    def forget(self, i: int) -> None:
        super().forget(i)
        self.voted_for[i] = None


class VoteForgotten(Raft):
    """A node forgets whom it has voted for when it hears from the leader, and votes again in the same term.

    A late request then gets the node's second vote, and two nodes lead in one term. Zeebe had this bug in 2020
    (https://github.com/camunda/camunda/issues/5356). Hazelcast forgot the vote when a leader stepped down (pull request
    16643, 2020).
    """

    shows = "uniqueness"
    where = {"n": 3, "early_timeouts": 1}

    def follow(self, i: int, term: int, leader: int | None) -> None:
        super().follow(i, term, leader)
        if leader is not None:
            self.voted_for[i] = None

    def is_free(self, i: int, candidate: int) -> bool:
        return self.voted_for[i] is None or self.voted_for[i] == candidate


class OldVotesCounted(Raft):
    """A candidate counts votes that it was given in an older term.

    The voter may have voted for another candidate in the new term, so two nodes lead in it. Random tests found this bug
    in akka-raft in 2015 (https://github.com/ktoso/akka-raft/issues/46).
    """

    shows = "uniqueness"
    where = {"n": 3, "early_timeouts": 2}

    def counts(self, i: int, message: Record) -> bool:
        return self.role[i] == Role.CANDIDATE and message.kind == Kind.VOTE_RESP


class VoteCountedTwice(Raft):
    """A candidate counts answers, not voters, so that an answer that arrives twice makes two votes.

    A candidate can then win without a majority, beside another leader of the same term. xraft had this bug in 2022
    (https://github.com/xnnyygn/xraft/issues/27).
    """

    shows = "uniqueness"
    where = {"n": 4, "links": "any", "duplicates": 2}

    answers = Map(Election.Node, Range(lambda m: m.n + 1))

    def ask(self, i: int, role: Role, kind: Kind, term: int) -> None:
        super().ask(i, role, kind, term)
        self.answers[i] = 1

    def has_won(self, i: int) -> bool:
        self.answers[i] += 1
        return self.is_quorum(i, self.answers[i])


class LogsNotCompared(Raft):
    """A node votes for the first candidate that asks, however old its log is, and committed entries are lost.

    The Raft paper (D. Ongaro and J. Ousterhout, 2014) has voters refuse a candidate whose log is behind their own
    (section 5.4.1). A majority has each committed entry, so the winner then has it, too.
    """

    shows = "leader completeness"
    where = {"n": 3, "logs": 2}

    def is_fresh(self, i: int, log: int) -> bool:
        return True


class PreVoteInOldTerm(Raft):
    """A node that is behind answers pre-votes in its own term, and the other one ignores that: nobody can be elected.

    With PreVote, a node starts a new term only if a majority says that it would vote for it. etcd had this bug in 2017
    (https://github.com/etcd-io/etcd/issues/8243). Pre-votes of older terms were ignored, too, so a node that was behind
    never learned of the newer term.
    """

    shows = "recovery"
    where = {"n": 3, "prevote": True, "has_leader": True, "crashes": 1, "losses": 1}

    def on_pre_vote_request(self, i: int, candidate: int, request: Record) -> None:
        if request.term > self.term[i] and self.is_fresh(i, request.log):
            self.tell(i, candidate, Kind.PRE_VOTE_RESP, self.term[i])


class VotesDespiteLeader(Raft):
    """A node that hears from the leader votes for another, so two nodes that are cut off replace each other forever.

    One link of three is broken. The Raft paper (D. Ongaro and J. Ousterhout, 2014) has a node ignore vote requests
    while it hears from a leader (section 6). PreVote alone does not help.
    """

    shows = "lasting leader"
    where = {"n": 3, "links": "any", "has_leader": True, "lease": True}

    def is_in_lease(self, i: int) -> bool:
        return False


class LeaderWithoutQuorum(Raft):
    """A leader without a majority stays, and its heartbeats keep the only electable node from becoming a candidate.

    With CheckQuorum, a leader that does not hear from a majority steps down; here it never does. H. Howard and I.
    Abraham describe this in *Raft does not guarantee liveness in the face of network faults*, 2020
    (https://decentralizedthoughts.github.io/2020-12-12-raft-liveness-full-omission/).
    """

    shows = "lasting leader"
    where = {
        "n": 4,
        "links": "any",
        "has_leader": True,
        "prevote": True,
        "lease": True,
        "check_quorum": True,
    }

    lose_quorum = None  # type: ignore[assignment]
