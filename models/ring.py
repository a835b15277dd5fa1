"""The ring election with options, bounds and proofs. Read ``plain/ring.py`` first: it has the algorithm.

Sources: G. Le Lann, *Distributed systems: towards a formal approach*, IFIP Congress 1977, for elections on a ring; A.
Tanenbaum and M. van Steen, *Distributed Systems*, for the form with a list.

Concurrent elections collect the same list and have the same result. An election takes 2n messages. The order of the
list is irrelevant, so the model uses a set. With ``identities``, the highest node is the one with the largest identity,
and ``initiators`` names identities.

Properties, and the assumptions they need:

* There are never two live leaders, and no leader is below a live node. Needs crash-stop nodes and no wrong suspicions.
* Eventually all nodes agree on a live leader. Also needs that no node crashes while a message is in transit to it or
  held by it. Such a message is lost, and after any loss the initiator waits forever, unless ``time_outs`` lets it start
  over once no message is in transit.
* A listed node may crash before it is announced. The others notice that and hold another election. A restart is worse:
  the result of an election that missed the restarted node may arrive after that of its own, and is accepted.
* Textbooks say that the message returns to "the process that started it all", which recognizes its own number on the
  list. Taken literally (``removal=starter``), the message circles forever if that process is down. By default any
  listed node removes it.
"""

from enum import Enum

from conclave import UNLIMITED, Election, Map, Network, Optional, Param, Range, Record, Set, rule, when, within
from conclave.errors import UsageError
from conclave.language.partitions import Topology
from conclave.models.beginnings import Beginning as Beginning
from conclave.models.beginnings import Beginnings
from conclave.models.plain.ring import Kind as Kind
from conclave.models.plain.ring import PlainRing
from conclave.specs.proofs import ProofIn


class Removal(Enum):
    """The node that takes a message off the ring."""

    LISTED = 0
    """The first node that the message reaches for the second time."""
    STARTER = 1
    """Only the node that held the election."""


class _Starter(Range):
    """A node, which reports show by its identity."""

    def texts(self, model: Ring) -> dict[int, str]:
        return dict(enumerate(map(str, model.__identities__()))) if model.removal == Removal.STARTER else {}


class Ring(Beginnings, PlainRing, survives="crashes=1 time_outs=true"):
    """ELECTION collects the live nodes on its way around the ring; COORDINATOR announces the highest.

    Leaves out: durations, and the acknowledgements by which a node would find a live successor, which ``ring-timed``
    has. A failure detector tells it which nodes to skip, and that the leader is down.
    """

    removal = Param(Removal.LISTED, "who takes a message off the ring")
    time_outs = Param(False, "whether a node that waits for a message that got lost starts again")

    Message = Record(
        kind=Kind,
        leader=Optional(Election.Node),  # in COORDINATOR only
        passed=Set(Election.Node),  # the nodes that the message has visited
        starter=_Starter(lambda m: m.n if m.removal == Removal.STARTER else 1),  # used only with removal=starter
    )

    waiting = Map(Election.Node, bool)  # it held an election and does not know the result
    leader = Map(
        Election.Node,
        Optional(Election.Node),
        initial=lambda m: [
            m.__highest__()
            if m.beginning == Beginning.LEADER or (m.beginning == Beginning.FAILED_LEADER and i != m.__highest__())
            else None
            for i in range(m.n)
        ],
    )
    net = Network(
        Election.Node,
        carries=Message,
        capacity=lambda m: m.room(),
        order=Election.order,
        losses=Election.losses,
        duplicates=Election.duplicates,
    )

    def has_bound(self) -> bool:
        """Return whether the number of messages in transit is bounded: faults are, and no message circles forever."""
        faults = (self.crashes, self.restarts, self.wrong_suspicions)
        return all(bound != UNLIMITED for bound in faults) and (self.removal == Removal.LISTED or self.crashes == 0)

    def room(self) -> int:
        """Return the capacity of a link: one message for every election that may be in progress.

        Every node holds one election, and each fault other than a crash may add one. Once per crash, each of these may
        announce a crashed node, so that all others hold another. A cut has both effects, for every node.
        """
        cuts = sum(max(bound, 0) for bound in (self.partitions, self.broken_links, self.cut_links))
        cuts += int(self.links == Topology.ANY)
        faults = sum(max(bound, 0) for bound in (self.restarts, self.wrong_suspicions, self.duplicates))
        elections = self.n * (1 + cuts) + faults
        return elections * (1 + ((max(self.crashes, 0) + cuts) * (self.n - 1) if self.has_bound() else 0))

    def check_parameters(self) -> None:
        """Check that initiators are nodes, and that duplicates are bounded, since they circle like any message."""
        if self.duplicates == UNLIMITED:
            raise UsageError("duplicates=unlimited would fill the ring with copies: give a number")
        super().check_parameters()

    def highest(self, i: int, message: Record) -> int:
        if self.identities == ():
            return super().highest(i, message)
        largest = max(self.identities[j] for j in self.Node if j == i or j in message.passed)
        return max(j for j in self.Node if self.identities[j] == largest)

    def is_rightful(self, i: int) -> bool:
        if self.identities == ():
            return super().is_rightful(i)
        return not any(self.identities[j] > self.identities[i] and self.is_alive(j) for j in self.Node)

    def notice(self, i: int) -> None:
        """A node finds that there is no leader and holds an election.

        If messages can pile up without end, their number bounds the model.
        """
        identity = i if self.identities == () else self.identities[i]
        when(not self.waiting[i] and (self.initiators == () or identity in self.initiators))
        leader = self.leader[i]
        when(leader is None or self.suspects(i, leader))
        if not self.has_bound():
            in_transit = sum(self.net.count(j, k) for j in self.Node for k in self.Node)
            within(in_transit < self.room())
        self.start(i)

    @rule(i=Election.Node)
    def time_out(self, i: int) -> None:
        """No message is on its way any more, and the node has not heard the result: it starts again."""
        when(self.time_outs and self.waiting[i])
        when(all(self.net.count(j, k) == 0 for j in self.Node for k in self.Node))
        self.start(i)

    def has_come_round(self, i: int, message: Record) -> bool:
        """Return whether the node should take the message off the ring."""
        return message.starter == i if self.removal == Removal.STARTER else i in message.passed

    # These methods also carry the starter along.

    def start(self, i: int) -> None:
        """Hold an election, and drop any wrong suspicion of the old leader."""
        leader = self.leader[i]
        self.leader[i] = None
        self.waiting[i] = True
        self.join(i, self.Message(kind=Kind.ELECTION, passed={i}, starter=i if self.removal == Removal.STARTER else 0))
        if leader is not None:
            self.suspected[i][leader] = False

    def conclude(self, i: int, message: Record) -> None:
        """Announce the highest listed node, after ELECTION has completed the ring."""
        highest = self.highest(i, message)
        self.follow(i, highest)
        self.pass_on(i, self.Message(kind=Kind.COORDINATOR, leader=highest, starter=message.starter))

    def pass_on(self, i: int, message: Record) -> bool:
        """Add ``i`` to the list and send the message to the next live node. Return False if there is none."""
        for k in range(1, self.n):
            j = (i + k) % self.n
            if not self.suspects(i, j):
                self.net.send(
                    i,
                    j,
                    self.Message(
                        kind=message.kind,
                        leader=message.leader,
                        passed=message.passed | {i},
                        starter=message.starter,
                    ),
                )
                return True
        return False

    # Uniqueness for every n: specs/proofs/ring.py
    __proof__ = ProofIn("ring", globals())
