"""Garcia-Molina's original Bully election, in which a candidate halts all other nodes before it leads.

Source: H. Garcia-Molina, *Elections in a distributed computing system*, IEEE Trans. Computers C-31(1), 1982: the
environment with assumptions 8 and 9 (bounded delay, prompt replies), and the procedures Election, Halt,
New_coordinator, Ready, Recovery, Check and Timeout. ``bully`` has the textbook form.

A node is down (or just restarted), in an election, in a reorganization, or normal. A candidate probes the higher nodes
one by one, and yields to the first that replies. If none does, it *halts* all lower nodes: each stops its work,
including its own election, and records who halted it. When all live ones have replied, the candidate is the coordinator
and sends them *I am elected*; a node accepts that only from the node that halted it last. A final *ready* makes them
normal. If one of them does not reply, the candidate starts over. The coordinator periodically checks that all nodes are
normal, and holds an election if not. The others hold one when they hear from no coordinator.

A remote call is two messages, a request and DONE. As in the paper, a node makes one call at a time. A call also waits
for any earlier call to the same node to finish, so that replies cannot be confused.

The algorithm assumes no loss, duplication or reordering, bounded delay and immediate replies, so timeouts are never
wrong. Here a timeout may expire only when neither request nor reply is in transit, or early on a wrong suspicion.

Properties, and the assumptions they need:

* *Assertion 1*: any two nodes that are in a reorganization or normal agree on the coordinator. Unlike in the textbook
  form, this survives any number of crashes and restarts. It needs accurate timeouts: a lost or slow message yields two
  coordinators. Duplication and reordering are harmless unless replies are confused; then a restart yields two.
* *Assertion 2*: without further failures, all live nodes become normal under one coordinator. Two coordinators never
  detect each other, since they only check whether other nodes are normal.
* The coordinator is the highest live node, if crashed nodes stay down. A restarted node takes over only after it has
  halted all others.
"""

from enum import Enum

from conclave import UNLIMITED, Election, Map, Network, Optional, Param, Set, invariant, receive, rule, when
from conclave.errors import UsageError


class Beginning(Enum):
    """The initial knowledge of the nodes."""

    NOBODY = 0
    """All nodes have just started."""
    LEADER = 1
    """All nodes are normal, and the highest one is the coordinator."""


class State(Enum):
    """The state of a node, as in the source."""

    DOWN = 0
    """Down, or restarted and not yet part of an election."""
    ELECTION = 1
    REORGANIZATION = 2
    NORMAL = 3


class Stage(Enum):
    """The progress of a candidate through the procedure Election."""

    ASKING = 0
    HALTING = 1
    ANNOUNCING = 2
    FINISHING = 3


class Kind(Enum):
    """The remote calls, and DONE as the reply to any of them."""

    ARE_YOU_THERE = 0
    HALT = 1
    NEW_COORDINATOR = 2
    READY = 3
    DONE = 4


class GarciaMolina(Election, survives="crashes=1"):
    """The highest live node halts all others before it leads them.

    Leaves out: durations, the task that Ready distributes, and calls that change nothing. So Are_you_normal, and
    Are_you_there to a node's own coordinator, are one step each, and occur only if the reply is not yes. Likewise, an
    election begins only if the next higher node is suspected, unless ``asks_in_vain`` is set. Variables whose values no
    longer matter are reset.
    """

    __assumes__ = {
        ("timeouts wait for replies", "synchronous: a call times out only if no reply can arrive"): "is_calling",
        ("a poll is one step", "the coordinator polls the state of a node in one step"): "check",
    }

    beginning = Param(Beginning.NOBODY, "what the nodes know initially")
    asks_in_vain = Param(False, "whether elections are held that end with the answer to the first question, too")

    state = Map(Election.Node, State, initial=lambda m: State.DOWN if m.beginning == Beginning.NOBODY else State.NORMAL)
    coordinator = Map(
        Election.Node,
        Optional(Election.Node),
        initial=lambda m: None if m.beginning == Beginning.NOBODY else m.n - 1,
    )  # in a reorganization and in the normal state
    halter = Map(Election.Node, Optional(Election.Node))  # who halted the node last, while it is in an election
    stage = Map(Election.Node, Stage)
    # the node that a candidate is calling; None for non-candidates
    callee = Map(Election.Node, Optional(Election.Node))
    up = Map(Election.Node, Set(Election.Node))  # the nodes that a candidate has halted
    net = Network(
        Election.Node,
        carries=Kind,
        capacity=lambda m: 2 + max(m.duplicates, 0),
        order=Election.order,
        losses=Election.losses,
        duplicates=Election.duplicates,
    )

    def check_parameters(self) -> None:
        """Require bounded duplicates, so that every link has capacity for replies."""
        if self.duplicates == UNLIMITED:
            raise UsageError("duplicates=unlimited would fill the links with copies: give a number")

    # Starting an election.

    @rule(i=Election.Node)
    def time_out(self, i: int) -> None:
        """A node comes up, or hears nothing from a coordinator: it holds an election."""
        when(self.state[i] == State.DOWN or self.state[i] == State.ELECTION or self.is_abandoned(i))
        self.begin(i)

    @rule(i=Election.Node, j=Election.Node)
    def check(self, i: int, j: int) -> None:
        """The coordinator finds a node that is not normal: it holds an election."""
        when(i != j and self.state[i] == State.NORMAL and self.coordinator[i] == i)
        when(not self.suspects(i, j) and self.state[j] != State.NORMAL)
        self.begin(i)

    def is_abandoned(self, i: int) -> bool:
        """Return whether ``i`` suspects its coordinator, or is the coordinator and has yielded to a higher node."""
        return any(
            self.coordinator[i] == j and (self.suspects(i, j) or (i == j and self.state[i] == State.REORGANIZATION))
            for j in self.Node
        )

    def begin(self, i: int) -> None:
        """Hold an election, unless one is in progress or the next higher node would reply."""
        when(self.callee[i] is None)
        when(self.asks_in_vain or all(not self.is_next(j, i) or self.suspects(i, j) for j in self.Node))
        self.ask(i, i)

    # The procedure Election, call by call. Each stage continues from ``last``, the node that was called last.

    def ask(self, i: int, last: int) -> None:
        """Probe the next higher node. After the last one, start halting the lower nodes."""
        for j in self.Node:
            if self.is_next(j, last):
                self.stage[i] = Stage.ASKING
                self.call(i, j, Kind.ARE_YOU_THERE)
                return
        self.state[i] = State.ELECTION
        self.halter[i] = i
        self.coordinator[i] = None
        self.halt(i, i)

    def halt(self, i: int, last: int) -> None:
        """Halt the next lower node. After the last one, become the coordinator and announce that."""
        for j in self.Node:
            if self.is_next(last, j):
                self.stage[i] = Stage.HALTING
                self.call(i, j, Kind.HALT)
                return
        self.state[i] = State.REORGANIZATION
        self.halter[i] = None
        self.coordinator[i] = i
        self.announce(i, i)

    def announce(self, i: int, last: int) -> None:
        """Send NEW_COORDINATOR to the next halted node. After the last one, start sending READY."""
        for j in self.Node:
            if self.is_highest_halted(i, j, last):
                self.stage[i] = Stage.ANNOUNCING
                self.call(i, j, Kind.NEW_COORDINATOR)
                return
        self.finish(i, i)

    def finish(self, i: int, last: int) -> None:
        """Send READY to the next halted node. After the last one, become normal."""
        for j in self.Node:
            if self.is_highest_halted(i, j, last):
                self.stage[i] = Stage.FINISHING
                self.call(i, j, Kind.READY)
                return
        self.state[i] = State.NORMAL
        self.stop(i)

    def stop(self, i: int) -> None:
        """Finish or abort the node's own election."""
        self.stage[i] = Stage.ASKING
        self.callee[i] = None
        self.up[i].clear()

    # The order of nodes.

    def is_above(self, j: int, i: int) -> bool:
        """Return whether ``j`` is a higher node than ``i``."""
        return j > i

    def is_next(self, j: int, i: int) -> bool:
        """Whether ``j`` is the lowest node above ``i``."""
        return self.is_above(j, i) and not any(self.is_above(j, k) and self.is_above(k, i) for k in self.Node)

    def is_highest_halted(self, i: int, j: int, last: int) -> bool:
        """Whether ``j`` is the highest node below ``last`` that ``i`` has halted."""
        return (
            j in self.up[i]
            and self.is_above(last, j)
            and not any(k in self.up[i] and self.is_above(last, k) and self.is_above(k, j) for k in self.Node)
        )

    # Calls.

    def call(self, i: int, j: int, request: Kind) -> None:
        """Call a procedure at ``j``, as soon as an earlier call to ``j`` is over."""
        when(not self.is_calling(i, j))
        self.callee[i] = j
        self.net.send(i, j, request)

    def is_calling(self, i: int, j: int) -> bool:
        """Return whether a request from ``i`` to ``j``, or its reply, is in transit."""
        return any(kind != Kind.DONE for kind in self.net.between(i, j)) or any(
            kind == Kind.DONE for kind in self.net.between(j, i)
        )

    def is_answer(self, i: int, j: int) -> bool:
        """Return whether DONE from ``j`` replies to the last call: no other message of that call is in transit."""
        return not self.is_calling(i, j)

    @rule(i=Election.Node, j=Election.Node)
    def no_answer(self, i: int, j: int) -> None:
        """A call was not answered in time: go on without that node, or start anew if it had been halted."""
        when(self.callee[i] == j)
        when(self.suspected[i][j] or not self.is_calling(i, j))
        if self.stage[i] == Stage.ASKING:
            self.ask(i, j)
        elif self.stage[i] == Stage.HALTING:
            self.halt(i, j)
        else:
            self.stop(i)
            self.ask(i, i)

    @receive(net)
    def on_message(self, i: int, sender: int, kind: Kind) -> None:
        """A node is called, or gets an answer; if it took the sender for dead, it knows better now."""
        self.suspected[i][sender] = False
        if kind == Kind.DONE:
            if self.callee[i] == sender and self.is_answer(i, sender):
                self.on_answer(i, sender)
            return
        if kind == Kind.HALT:
            self.on_halt(i, sender)
        elif kind == Kind.NEW_COORDINATOR:
            self.on_new_coordinator(i, sender)
        elif kind == Kind.READY:
            self.on_ready(i, sender)
        self.net.send(i, sender, Kind.DONE)

    def on_answer(self, i: int, j: int) -> None:
        """Yield if a higher node replied. If a lower node replied, continue the current stage."""
        if self.stage[i] == Stage.ASKING:
            self.stop(i)
        elif self.stage[i] == Stage.HALTING:
            self.up[i].add(j)
            self.halt(i, j)
        elif self.stage[i] == Stage.ANNOUNCING:
            self.announce(i, j)
        else:
            self.finish(i, j)

    def on_halt(self, i: int, sender: int) -> None:
        self.stop(i)
        self.state[i] = State.ELECTION
        self.halter[i] = sender
        self.coordinator[i] = None

    def on_new_coordinator(self, i: int, sender: int) -> None:
        """Accept the sender as coordinator if it halted this node last."""
        if self.state[i] == State.ELECTION and self.halter[i] == sender:
            self.state[i] = State.REORGANIZATION
            self.halter[i] = None
            self.coordinator[i] = sender

    def on_ready(self, i: int, sender: int) -> None:
        if self.state[i] == State.REORGANIZATION and self.coordinator[i] == sender:
            self.state[i] = State.NORMAL

    # Crash and restart.

    def forget(self, i: int) -> None:
        """Reset the node: all of its state is volatile. After a restart, ``time_out`` acts as the paper's Recovery."""
        self.stop(i)
        self.state[i] = State.DOWN
        self.halter[i] = None
        self.coordinator[i] = None

    # Properties, and the interface to the election properties.

    @invariant
    def assertion_1(self) -> bool:
        """No two nodes name different coordinators.

        A node names one while it is in a reorganization or normal.
        """
        return all(
            self.coordinator[i] is None or self.coordinator[j] is None or self.coordinator[i] == self.coordinator[j]
            for i in self.Node
            for j in self.Node
            if i < j
        )

    def is_leader(self, i: int) -> bool:
        return self.coordinator[i] == i

    def leader_of(self, i: int) -> int | None:
        return self.coordinator[i]

    def is_rightful(self, i: int) -> bool:
        return not any(self.is_above(j, i) and self.is_alive(j) for j in self.Node)
