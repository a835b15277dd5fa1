"""ZooKeeper's Fast Leader Election, as in version 3.8.

Source: Apache ZooKeeper 3.8.4, ``FastLeaderElection``, ``Vote`` and ``QuorumPeer``. The fields of a notification are
named as in its log.

A LOOKING server starts a round, votes for itself, and notifies all others. It adopts every better vote that it receives
(by epoch, then log length, then server number) and notifies all again. Once a majority shares its vote, it waits
briefly for a better one, and then leads or follows. A server that has a leader replies to LOOKING servers, which join
that leader if a majority follows it and the leader confirms. These replies may be from different rounds; only the epoch
matters, since each epoch has one leader.

Everything after the election is one step (``serve``): a leader with a majority of followers starts an epoch and
synchronizes their logs. It steps down if a follower has a newer log, or if it gets no majority in time.

Properties, and the assumptions they need:

* At most one leader serves per epoch, and no follower is ahead of its leader. Needs only stable storage (see
  ``disk=false``): notifications may be delayed or lost, and timeouts may be wrong.
* Eventually all servers follow one leader, including restarted ones. Needs eventually accurate timeouts: here they
  expire when nothing is in transit, or on a wrong suspicion. If some links never work, a majority still finds a leader,
  but a server that cannot reach it keeps looking forever.
* The final wait (``final_wait``) saves rounds; no property depends on it.

The newest notification to a crashed server is delivered after its restart, so it may hear of a finished election.

With ``detailed``, the model also shows behavior seen in real logs: a server counts its own vote only after receiving
its own notification, and a reply sent during a change may report the old state, or a mix of old and new.
"""

from enum import Enum
from typing import Any

from conclave import (
    UNLIMITED,
    Bool,
    Election,
    Map,
    Network,
    Optional,
    Param,
    Range,
    Record,
    invariant,
    lemma,
    receive,
    rule,
    when,
    within,
)
from conclave.errors import UsageError

Heard = Any
"""The type of a table that holds, for each server, the last notification from each other server."""


class State(Enum):
    """The state of a server, as reported in its notifications."""

    LOOKING = 0
    FOLLOWING = 1
    LEADING = 2


class Zookeeper(Election, survives="crashes=1 restarts=1"):
    """Servers adopt the best vote that they hear of, and follow the server that a majority votes for.

    Leaves out: observers, weights, membership changes, and durations such as tickTime, initLimit and syncLimit. Logs
    grow only by epochs. A full link drops its contents in favor of the newest notification; a real sender queues only
    the newest.
    """

    __rivals__ = {"final_wait": False}  # safety needs no timing, so the default check tries this too
    __assumes__ = {
        (
            "timeouts wait for messages",
            "synchronous: a timeout waits until no notification is in transit",
        ): "is_quiet is_calm reconsider",
        (
            "followers sync in one step",
            "a leader and its followers see and synchronize each other in one step",
        ): "has_lost serve",
        (
            "links keep the newest notification",
            "a full link keeps the newest notification, and a restarted server gets the last one again",
        ): "send wake",
        (
            "fixed members with one vote each; time limits are not checked",
            "all servers have the same members and one vote each; tickTime, initLimit and syncLimit are not checked",
        ): "",
    }

    led = Param(False, "whether the highest server leads at first, and all follow it")
    zxids: tuple[int, ...] = Param((), "how long the log of each server is at first; left out: all alike")
    final_wait = Param(True, "whether the final wait is longer than any notification takes")
    disk = Param(True, "whether a server still knows its log after a crash")
    detailed = Param(False, "whether servers hear their own notifications late, and answer amid changes")
    rounds = Param(3, "rounds that are looked at", least=1)
    epochs = Param(2, "epochs that are looked at", least=1)
    room = Param(3, "notifications that a link holds", least=1)

    Round = Range(rounds + 1)
    Epoch = Range(epochs + 1)
    Zxid = Range(lambda m: max(m.zxids, default=0) + 1)
    Vote = Record(leader=Election.Node, zxid=Zxid, epoch=Epoch)
    Notification = Record(state=State, leader=Election.Node, round=Round, zxid=Zxid, epoch=Epoch)

    # On stable storage.
    epoch = Map(Election.Node, Epoch, initial=lambda m: int(m.led))
    zxid = Map(Election.Node, Zxid, initial=lambda m: m.zxids or 0)

    state = Map(Election.Node, State, initial=lambda m: [m.first_state(i) for i in m.Node])
    round = Map(Election.Node, Round, initial=lambda m: int(m.led))  # 0: has not begun to look
    vote = Map(Election.Node, Vote, initial=lambda m: m.Vote(leader=m.n - 1, epoch=1) if m.led else m.Vote())
    votes = Map(Election.Node, Map(Election.Node, Optional(Notification)))  # the last ones of this round
    leaders = Map(Election.Node, Map(Election.Node, Optional(Notification)))  # the last ones from servers with a leader
    told = Map(Election.Node, Map(Election.Node, Optional(Notification)))  # the last ones sent to each server
    before = Map(Election.Node, Optional(Notification))  # the notification about the previous leader
    waiting = Map(Election.Node, Bool)  # in the final wait for a better vote
    serving = Map(Election.Node, Bool, initial=lambda m: [m.first_state(i) == State.LEADING for i in m.Node])
    net = Network(
        Election.Node,
        carries=Notification,
        capacity=room,
        order=Election.order,
        losses=Election.losses,
        duplicates=Election.duplicates,
    )

    def first_state(self, i: int) -> State:
        if not self.led:
            return State.LOOKING
        return State.LEADING if i == self.n - 1 else State.FOLLOWING

    def check_parameters(self) -> None:
        """Check that ``zxids`` gives a log length for every server."""
        if self.zxids and (len(self.zxids) != self.n or min(self.zxids) < 0):
            example = ",".join(str(i % 2) for i in self.Node)
            raise UsageError(
                f"zxids: give a number from 0 on for each of the {self.n} servers, such as zxids={example}"
            )

    # Looking for a leader.

    @rule(fair="strong", i=Election.Node)
    def look(self, i: int) -> None:
        """Begin a round: after a start, or for want of a leader or of followers."""
        when(self.round[i] == 0 or (self.state[i] != State.LOOKING and self.has_lost(i)))
        within(self.round[i] < self.rounds)
        if self.detailed:
            self.before[i] = self.note(i) if self.round[i] > 0 else self.Notification(leader=i, epoch=self.epoch[i])
        self.state[i] = State.LOOKING
        self.serving[i] = False
        self.round[i] += 1
        self.propose(i, self.own(i))

    @rule(fair="strong", i=Election.Node)
    def ask_again(self, i: int) -> None:
        """No notification has come for a while: tell all others once more."""
        when(self.state[i] == State.LOOKING and self.round[i] > 0 and self.is_calm())
        self.broadcast(i)

    @rule(fair="strong", i=Election.Node)
    def decide(self, i: int) -> None:
        """The final wait is over, and no better vote has come."""
        when(self.waiting[i] and (self.is_quiet() or not self.final_wait))
        self.settle(i)

    @rule(fair="strong", i=Election.Node)
    def reconsider(self, i: int) -> None:
        """A better vote has come during the final wait."""
        when(
            self.waiting[i]
            and any(self.beats(note, self.vote[i]) for j in self.Node for note in self.net.between(j, i))
        )
        self.waiting[i] = False

    @receive(net)
    def on_looking(self, i: int, sender: int, note: Record) -> None:
        """A server looks, too: answer if it is behind, else adopt its vote or count it."""
        when(note.state == State.LOOKING)
        if self.round[i] == 0:
            return  # this server has not started yet
        if self.state[i] != State.LOOKING or note.round < self.round[i]:
            self.tell(i, sender)
        if self.state[i] == State.LOOKING and self.listens(i, note) and note.round >= self.round[i]:
            if note.round > self.round[i]:
                self.enter(i, note.round)
                self.propose(i, self.voted(note) if self.beats(note, self.own(i)) else self.own(i))
            elif self.beats(note, self.vote[i]):
                self.propose(i, self.voted(note))
            self.count(i, sender, note)

    @receive(net)
    def on_answer(self, i: int, sender: int, note: Record) -> None:
        """A server has a leader: follow that one if a majority does, and if it leads."""
        when(note.state != State.LOOKING)
        if self.round[i] > 0 and self.state[i] == State.LOOKING and self.listens(i, note):
            self.leaders[i][sender] = note
            if note.round == self.round[i]:
                self.votes[i][sender] = note
            if self.joins_this_round(i, note) or self.joins(i, self.leaders, note):
                self.round[i] = note.round
                self.vote[i] = self.voted(note)
                self.settle(i)

    def listens(self, i: int, note: Record) -> bool:
        """Return whether the server handles ``note``. In the final wait, a better vote waits for ``reconsider``."""
        when(not self.waiting[i] or not self.beats(note, self.vote[i]))
        return not self.waiting[i]

    def enter(self, i: int, later: int) -> None:
        """Join a later round, and discard the votes of the current one."""
        self.round[i] = later
        if self.detailed:
            self.broadcast(i)  # a concurrent request gets the old vote
        self.forget_votes(i)

    def count(self, i: int, voter: int, note: Record) -> None:
        """Record a vote. Once a majority shares the vote of ``i``, start the final wait."""
        self.votes[i][voter] = note
        self.waiting[i] = self.is_majority(self.supporters(i, self.votes, self.note(i)))

    def joins_this_round(self, i: int, note: Record) -> bool:
        """Return whether a majority of this round has the same leader. Followers may report different epochs."""
        agreeing = sum(self.agrees(self.votes[i][j], note) or self.names(self.votes[i][j], note) for j in self.Node)
        return bool(note.round == self.round[i] and self.is_majority(agreeing) and self.is_led(i, self.votes, note))

    def names(self, a: Record | None, b: Record) -> bool:
        """Return whether ``a`` comes from a server with a leader, and names the same leader as ``b``."""
        return bool(a is not None and a.state != State.LOOKING and a.leader == b.leader)

    def joins(self, i: int, heard: Heard, note: Record) -> bool:
        """Return whether a majority has the same leader, and that leader has confirmed it."""
        return self.is_majority(self.supporters(i, heard, note)) and self.is_led(i, heard, note)

    def supporters(self, i: int, heard: Heard, note: Record) -> int:
        """Return how many servers have sent ``i`` a notification that agrees with ``note``."""
        return sum(self.agrees(heard[i][j], note) for j in self.Node)

    def agrees(self, a: Record | None, b: Record) -> bool:
        """Return whether two votes are equal. For servers that have a leader, only leader and epoch count."""
        if a is None:
            return False
        if a.state == State.LOOKING or b.state == State.LOOKING:
            return bool(a.round == b.round and self.voted(a) == self.voted(b))
        return bool(a.leader == b.leader and a.epoch == b.epoch)

    def is_led(self, i: int, heard: Heard, note: Record) -> bool:
        """Return whether the leader has confirmed that it leads. A server itself leads only in the same round."""
        if note.leader == i:
            return bool(note.round == self.round[i])
        leader = heard[i][note.leader]
        return leader is not None and leader.state == State.LEADING

    def propose(self, i: int, vote: Record) -> None:
        """Adopt a vote and broadcast it."""
        self.vote[i] = vote
        self.broadcast(i)

    def settle(self, i: int) -> None:
        """End the election: lead or follow, according to the server's vote."""
        self.state[i] = State.LEADING if self.vote[i].leader == i else State.FOLLOWING
        self.forget_others(i)

    # With a leader.

    @rule(i=Election.Node)
    def serve(self, i: int) -> None:
        """A majority follows: begin an epoch, and bring the logs of all followers up to date."""
        when(self.state[i] == State.LEADING and self.has_majority(i) and not self.is_behind(i))
        when(not self.serving[i] or any(self.follows(j, i) and not self.is_synced(j, i) for j in self.Node))
        if not self.serving[i]:
            within(self.epoch[i] < self.epochs)
            self.serving[i] = True
            self.epoch[i] += 1
            self.zxid[i] = 0
        for j in self.Node:
            if j == i or self.follows(j, i):
                self.epoch[j] = self.epoch[i]
                self.zxid[j] = 0
                if not self.detailed:
                    self.vote[j] = self.own(i)

    def is_synced(self, j: int, i: int) -> bool:
        """Whether a follower knows of the epoch that its leader has begun."""
        return bool(self.epoch[j] == self.epoch[i] and (self.detailed or self.vote[j].epoch == self.epoch[i]))

    def has_lost(self, i: int) -> bool:
        """Whether a server has to look for a leader again."""
        leader = self.vote[i].leader
        if leader == i:
            is_late = self.is_calm() or any(self.suspected[i][j] for j in self.Node)
            return self.is_behind(i) or (is_late and not self.has_majority(i))
        return self.suspects(i, leader) or (self.is_calm() and self.state[leader] != State.LEADING)

    def has_majority(self, i: int) -> bool:
        """Whether a majority follows ``i``, itself included."""
        return self.is_majority(sum(j == i or self.follows(j, i) for j in self.Node))

    def is_behind(self, i: int) -> bool:
        """Whether a follower has a newer log."""
        return any(self.follows(j, i) and self.is_newer(self.own(j), self.own(i)) for j in self.Node)

    def follows(self, j: int, i: int) -> bool:
        """Return whether ``j`` is connected to ``i`` as a follower, and ``i`` has not started a new round since."""
        is_follower = self.state[j] == State.FOLLOWING and self.vote[j].leader == i and not self.suspects(i, j)
        return is_follower and (not self.detailed or self.round[j] == self.round[i])

    # Timeouts.

    def is_quiet(self) -> bool:
        """Return whether no notification is in transit."""
        return all(self.net.count(i, j) == 0 for i in self.Node for j in self.Node)

    def is_calm(self) -> bool:
        """Return whether the network is quiet and no server is in the final wait, which is the shortest timeout."""
        return self.is_quiet() and not any(self.waiting[i] for i in self.Node)

    # Votes.

    def is_majority(self, servers: int) -> bool:
        return 2 * servers > self.n

    def own(self, i: int) -> Record:
        """Return the server's vote for itself."""
        return self.Vote(leader=i, zxid=self.zxid[i], epoch=self.epoch[i])

    def voted(self, note: Record) -> Record:
        """Return the vote that a notification carries."""
        return self.Vote(leader=note.leader, zxid=note.zxid, epoch=note.epoch)

    def beats(self, a: Record, b: Record) -> bool:
        """Return whether vote ``a`` is better than ``b``: by log, then by server number."""
        return self.is_newer(a, b) or (not self.is_newer(b, a) and a.leader > b.leader)

    def is_newer(self, a: Record, b: Record) -> bool:
        """Whether a vote is for a newer log than another."""
        return bool(a.epoch > b.epoch or (a.epoch == b.epoch and a.zxid > b.zxid))

    def broadcast(self, i: int) -> None:
        for j in self.Node:
            self.tell(i, j)

    def note(self, i: int) -> Record:
        """Return the notification that reports the server's current state and vote."""
        return self.noted(self.state[i], self.vote[i], self.round[i], self.vote[i].epoch)

    def noted(self, state: State, vote: Record, round: int, epoch: int) -> Record:
        return self.Notification(state=state, leader=vote.leader, round=round, zxid=vote.zxid, epoch=epoch)

    def tell(self, i: int, j: int) -> None:
        """Send the current notification to ``j``, which may be ``i`` itself."""
        if i == j and not self.detailed:
            self.count(i, i, self.note(i))
        else:
            self.send(i, j, self.note(i))
            if self.detailed and self.state[i] != State.LOOKING:
                self.tell_amid_changes(i, j, self.state[i], self.before[i])

    def tell_amid_changes(self, i: int, j: int, state: State, old: Record | None) -> None:
        """Send the stale notifications that occur because a server records its new leader and epoch late."""
        if old is not None and self.epoch[i] <= self.vote[i].epoch:
            self.send(i, j, self.noted(state, old, old.round, old.epoch))
        for epoch in self.Epoch:
            if self.vote[i].epoch < epoch <= self.epoch[i]:
                self.send(i, j, self.noted(state, self.vote[i], self.round[i], epoch))

    def send(self, i: int, j: int, note: Record) -> None:
        """Send a notification. A full link keeps only the newest one."""
        if i != j and (self.restarts == UNLIMITED or (self.restarts != 0 and self.restarts_left > 0)):
            self.told[i][j] = note
        if self.net.count(i, j) == self.room:
            self.net.drop(i, j)
        self.net.send(i, j, note)

    # Crash and restart.

    def forget(self, i: int) -> None:
        """Reset the volatile state. Only the log is on stable storage."""
        self.state[i] = State.LOOKING
        self.round[i] = 0
        self.vote[i] = self.Vote()
        self.serving[i] = False
        self.forget_others(i)
        for j in self.Node:
            self.told[i][j] = None
        if not self.disk:
            self.epoch[i] = 0
            self.zxid[i] = 0

    def forget_others(self, i: int) -> None:
        """Discard all received notifications, and end the final wait."""
        self.waiting[i] = False
        self.forget_votes(i)
        for j in self.Node:
            self.leaders[i][j] = None

    def forget_votes(self, i: int) -> None:
        for j in self.Node:
            self.votes[i][j] = None

    def wake(self, i: int) -> None:
        """Make all servers resend their last notification to ``i``, since they cannot know whether it arrived."""
        for j in self.Node:
            note = self.told[j][i]
            if note is not None:
                self.send(j, i, note)
        if self.restarts != UNLIMITED and self.restarts_left == 0:
            for j in self.Node:
                for k in self.Node:
                    self.told[j][k] = None  # never needed again

    # Properties, and the interface to the election properties.

    def is_leader(self, i: int) -> bool:
        """Return whether a majority has joined the server's epoch. Others may be LEADING without a majority."""
        return self.serving[i]

    def leader_of(self, i: int) -> int | None:
        leader: int = self.vote[i].leader
        return None if self.state[i] == State.LOOKING or (leader == i and not self.serving[i]) else leader

    def term_of(self, i: int) -> int:
        """Return the epoch. Leaders of different epochs may coexist until the old one notices."""
        return self.epoch[i]

    def can_elect(self) -> bool:
        return self.majority_is_up()

    @invariant
    def no_follower_is_ahead(self) -> bool:
        """No follower has a newer log than its leader.

        All that comes after an election relies on that.
        """
        return not any(self.state[i] == State.LEADING and self.is_behind(i) for i in self.Node)

    # One leader per epoch, for every n: conclave run zookeeper --engine every-n --property uniqueness

    @lemma
    def a_majority_knows_the_epoch(self) -> bool:
        """A majority has reached the epoch of any server that leads.

        The next leader needs a majority, too, so that one of its followers has reached that epoch. It may not be behind
        this follower, and begins a later epoch.
        """
        return all(
            self.is_majority(sum(self.epoch[j] >= self.epoch[i] for j in self.Node))
            for i in self.Node
            if self.serving[i]
        )

    @lemma
    def leaders_do_not_look(self) -> bool:
        """A server that leads is neither down nor looking for a leader."""
        return all(self.alive[i] and self.state[i] == State.LEADING for i in self.Node if self.serving[i])

    @lemma
    def only_who_looks_waits(self) -> bool:
        """Only a server that looks for a leader waits for better votes.

        So the end of this wait, after which a server leads or follows, comes to no leader.
        """
        return all(self.state[i] == State.LOOKING for i in self.Node if self.waiting[i])

    @lemma
    def no_note_to_oneself(self) -> bool:
        """No server notifies itself, or means to do so after a restart."""
        return all(self.told[i][i] is None and self.net.count(i, i) == 0 for i in self.Node)
