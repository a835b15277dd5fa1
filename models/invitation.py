"""Garcia-Molina's Invitation algorithm: groups of nodes invite each other until one group remains.

Source: H. Garcia-Molina, *Elections in a distributed computing system*, IEEE Trans. Computers C-31(1), 1982: the
election for slow or lossy networks, with the procedures Check, Timeout, Merge, Ready, Invitation, Accept and Recovery.
``garcia-molina`` has the paper's other election, for accurate timeouts.

Without reliable failure detection, a single coordinator cannot be guaranteed at every instant. Instead, each node
belongs to a group with its own coordinator, and starts as a group of one. A coordinator periodically looks for other
coordinators and invites them, and its own members, to a new group. They forward the invitation to their members, and
accept. After waiting for replies, the coordinator sends READY to all that accepted. A member whose coordinator is down
or does not list it forms a group of one again, as does a coordinator that cannot reach a member.

Properties, and the assumptions they need:

* *Assertion 3*: all nodes of a group agree on the coordinator. This is trivial, since the group's identifier names it;
  ``uniqueness`` requires one leader per group. Several groups may coexist, and do during a partition. Beyond the paper,
  a coordinator lists every node that is normal in its group.
* *Assertion 4*: without further failures, all mutually reachable nodes end up in one group. A coordinator must wait
  long enough for higher ones to go first. With ``patient=false`` they invite each other forever, too busy to accept.
* Even then, a single group should remain reachable. But the paper lets a node accept a late invitation to a group that
  it founded itself. The node then waits forever for its own READY, and accepts no more invitations. This takes a wrong
  timeout, or a crash and a restart. ``declines_own=true`` fixes it.
"""

from enum import Enum

from conclave import (
    UNLIMITED,
    Election,
    Formula,
    LeftOut,
    Map,
    Network,
    Param,
    Range,
    Record,
    Set,
    eventually_always,
    invariant,
    left_out,
    receive,
    rule,
    temporal,
    when,
)
from conclave.errors import UsageError


class State(Enum):
    """The state of a node, as in the source."""

    NORMAL = 0
    ELECTION = 1
    """A coordinator has invited others, and waits for their answers."""
    REORGANIZATION = 2
    """A node has accepted an invitation, and waits until the new group is ready."""


class Kind(Enum):
    """The remote calls."""

    INVITATION = 0
    ACCEPT = 1
    READY = 2


class Invitation(Election, survives="crashes=1 restarts=1 partitions=1"):
    """Every node begins as a group of its own; coordinators invite other groups into theirs.

    Leaves out: durations, the task that Ready distributes, and the messages of read-only queries, which are one step
    each. A coordinator waits until no reply can arrive; a wrong suspicion ends the wait early.
    """

    __assumes__ = {
        (
            "timeouts wait for messages",
            "synchronous: a timeout waits for the messages in transit",
        ): "speaks_of waits_in_vain",
        (
            "a query is one step",
            "a query is answered in one step, after earlier calls",
        ): "merge time_out is_in_group is_leader",
    }

    patient = Param(True, "whether a coordinator waits long enough for higher ones to go first")
    declines_own = Param(False, "whether nodes decline invitations to their own group, which the source does not say")

    # A group is identified by its coordinator and a number. The paper's numbers grow forever. Since they are only
    # compared with each other, the model reuses numbers that no longer occur in the state.
    Number = Range(Election.n + 1)
    Message = Record(kind=Kind, coordinator=Election.Node, number=Number)

    state = Map(Election.Node, State)
    coordinator = Map(Election.Node, Election.Node, initial=lambda m: list(range(m.n)))
    number = Map(Election.Node, Number)
    members = Map(Election.Node, Set(Election.Node))  # of a coordinator: all others in its group
    net = Network(
        Election.Node,
        carries=Message,
        capacity=lambda m: 3 + max(m.duplicates, 0),
        order=Election.order,
        losses=Election.losses,
        duplicates=Election.duplicates,
    )

    def check_parameters(self) -> None:
        """Reject parameters under which stale messages pile up."""
        if self.duplicates == UNLIMITED or (self.restarts == UNLIMITED and self.n > 2):
            raise UsageError("unlimited duplicates or restarts would fill the links with old messages: give a number")

    # Coordinator.

    @rule(i=Election.Node)
    def merge(self, i: int) -> None:
        """A coordinator finds others, and invites them and its own members to a new group."""
        when(self.is_leader(i) and any(self.finds(i, j) for j in self.Node))
        when(not self.patient or not any(j > i and self.would_go_first(i, j) for j in self.Node))
        members = self.members[i]
        self.found(i)
        self.state[i] = State.ELECTION
        for j in self.Node:
            if self.finds(i, j) or j in members:
                when(self.net.count(i, j) == 0)  # a call waits until an earlier one is over
                self.call(i, j, Kind.INVITATION, i, self.number[i])

    def finds(self, i: int, j: int) -> bool:
        """Return whether ``j`` replies to a query from ``i`` that it is a coordinator."""
        return i != j and not self.suspects(i, j) and self.is_leader(j)

    def would_go_first(self, i: int, j: int) -> bool:
        """Whether ``j`` has a group of its own, or is about to."""
        return not self.suspects(i, j) and self.coordinator[j] == j

    @rule(i=Election.Node)
    def reorganize(self, i: int) -> None:
        """The answers are in: the new group begins, unless one of its members is gone already."""
        when(self.state[i] == State.ELECTION)
        when(not any(self.speaks_of(j, i, self.number[i]) and not self.suspected[i][j] for j in self.Node))
        if any(j in self.members[i] and self.suspects(i, j) for j in self.Node):
            self.found(i)
        else:
            for j in self.Node:
                if j in self.members[i]:
                    self.call(i, j, Kind.READY, i, self.number[i])
        self.state[i] = State.NORMAL

    @rule(i=Election.Node)
    def no_answer(self, i: int) -> None:
        """The coordinator does not reach a member that waits for its group to begin: it begins again, alone."""
        when(self.is_leader(i) and any(j in self.members[i] and self.waits_in_vain(j, i) for j in self.Node))
        self.found(i)

    def waits_in_vain(self, j: int, i: int) -> bool:
        """Return whether ``j`` has joined the group of ``i`` and no READY is in transit."""
        return (
            self.is_in_group(j, i, self.number[i])
            and self.state[j] == State.REORGANIZATION
            and self.net.count(i, j) == 0
        )

    # Member.

    @rule(i=Election.Node)
    def time_out(self, i: int) -> None:
        """The coordinator does not answer, or does not count the node among its members: go on alone."""
        j = self.coordinator[i]
        when(i != j and self.net.count(i, j) == 0)
        when(self.suspects(i, j) or not self.is_in_group(j, j, self.number[i]) or i not in self.members[j])
        self.found(i)
        self.state[i] = State.NORMAL

    @receive(net)
    def on_call(self, i: int, sender: int, call: Record) -> None:
        """Another node calls; if the node took it for dead, it knows better now."""
        self.suspected[i][sender] = False
        if call.kind == Kind.INVITATION:
            if self.state[i] == State.NORMAL and not (self.declines_own and call.coordinator == i):
                self.accept(i, call.coordinator, call.number)
        elif self.is_in_group(i, call.coordinator, call.number):
            if call.kind == Kind.ACCEPT and self.state[i] == State.ELECTION:
                self.members[i].add(sender)
            elif call.kind == Kind.READY and self.state[i] == State.REORGANIZATION:
                self.state[i] = State.NORMAL

    def accept(self, i: int, coordinator: int, number: int) -> None:
        """Join another group, and forward the invitation to the node's own members."""
        for j in self.Node:
            if j in self.members[i]:
                self.call(i, j, Kind.INVITATION, coordinator, number)
        self.state[i] = State.REORGANIZATION
        self.coordinator[i] = coordinator
        self.number[i] = number
        self.members[i].clear()
        self.call(i, coordinator, Kind.ACCEPT, coordinator, number)

    def call(self, i: int, j: int, kind: Kind, coordinator: int, number: int) -> None:
        self.net.send(i, j, self.Message(kind=kind, coordinator=coordinator, number=number))

    # Groups.

    def found(self, i: int) -> None:
        """Become the coordinator of a new group without members."""
        self.coordinator[i] = i
        self.number[i] = self.unused_number(i)
        self.members[i] = set()

    def unused_number(self, i: int) -> int:
        """Return the lowest group number of ``i`` that occurs in no other node and no message."""
        for number in self.Number:
            if not any(self.speaks_of(j, i, number) or (i != j and self.is_in_group(j, i, number)) for j in self.Node):
                return number
        return self.n + 1

    def is_in_group(self, j: int, coordinator: int, number: int) -> bool:
        """Return whether ``j`` considers itself a member of this group."""
        return self.coordinator[j] == coordinator and self.number[j] == number

    def speaks_of(self, j: int, coordinator: int, number: int) -> bool:
        """Return whether a message about this group is in transit from ``j``."""
        return any(
            call.coordinator == coordinator and call.number == number
            for k in self.Node
            for call in self.net.between(j, k)
        )

    # Crash and restart.

    def forget(self, i: int) -> None:
        """Reset the node. Only the group numbers that it has used survive a crash."""
        self.state[i] = State.NORMAL
        self.coordinator[i] = i
        self.number[i] = 0
        self.members[i].clear()

    def wake(self, i: int) -> None:
        """Restart as a group of one."""
        self.found(i)

    # Properties, and the interface to the election properties.

    @invariant
    def members_are_known(self) -> bool:
        """A coordinator knows all working members of its current group.

        It lists every node that is normal in the group, as long as it is in that group itself.
        """
        return all(
            i == j
            or not self.is_alive(j)
            or self.state[i] != State.NORMAL
            or not self.is_in_group(i, j, self.number[j])
            or not self.is_in_group(j, j, self.number[j])
            or i in self.members[j]
            for i in self.Node
            for j in self.Node
        )

    @temporal
    def assertion_4(self) -> Formula | LeftOut:
        """All nodes that are up eventually stay in one group."""
        faults = (self.crashes, self.restarts, self.wrong_suspicions, self.partitions, self.broken_links, self.losses)
        if UNLIMITED in faults:
            return left_out("faults need not stop")
        return eventually_always(self.is_one_group)

    def is_one_group(self) -> bool:
        """Whether all nodes that are up are normal members of one group."""
        return all(
            not self.is_alive(i)
            or not self.is_alive(j)
            or (self.leader_of(i) is not None and self.term_of(i) == self.term_of(j))
            for i in self.Node
            for j in self.Node
        )

    def is_leader(self, i: int) -> bool:
        """Whether the node is a coordinator, and its group is not about to change."""
        return self.state[i] == State.NORMAL and self.coordinator[i] == i

    def leader_of(self, i: int) -> int | None:
        return self.coordinator[i] if self.state[i] == State.NORMAL else None

    def term_of(self, i: int) -> int:
        """Return the group's identifier as the term, since each group has its own leader."""
        return self.coordinator[i] * (self.n + 1) + self.number[i]
