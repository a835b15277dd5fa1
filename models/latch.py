"""ZooKeeper's election recipe: the client with the lowest-numbered file leads.

Sources: the recipe *leader election* in the documentation of ZooKeeper 3.8.4; ``Election`` in the package
``client/v3/concurrency`` of etcd 3.7.1, where a key's creation revision is its number.

Every client creates an ephemeral file (a *znode*), which the service numbers, and deletes with the client's session.
The client with the lowest number leads. Every other client watches the file just before its own, so only one client
wakes up when a leader leaves.

Properties, and the assumptions they need:

* There are never two leaders: a leader steps down when its session may have expired by its own clock. Needs clocks that
  run at the same rate, or a ``margin`` as large as their ``drift`` during a session. Also needs a client to find its
  own file before it leads. etcd's ``Campaign`` only waits until the older keys are gone, so it succeeds even if the
  session has ended meanwhile: see ``latch-own-file-unchecked``.
* Eventually some client leads: one request both sets a watch and checks that the file exists, so no deletion is missed.
"""

from enum import Enum

from conclave import Coordination, Election, Map, invariant, lemma, rule, when
from conclave.models.lock import Lock


class Phase(Enum):
    """The next action of a client."""

    CREATE = 0
    LIST = 1
    """The client has a file, and looks up its predecessor."""
    WATCH = 2
    WAIT = 3
    LEAD = 4


class Latch(Coordination, survives="party_cuts=1"):
    """The client whose file has the lowest number leads, and each other one watches the file before its own.

    Leaves out: failures of the service, which is itself replicated, clients that resign, and files that someone else
    deletes. Client and service begin to count a session in the same instant. A real client counts from the last
    response, which comes later. ZooKeeper's client reports a lost connection after two thirds of the session. etcd's
    client tests once a second whether the whole session has passed (``client/v3/lease.go``), so it may lead beside its
    successor.
    """

    __assumes__ = {
        (
            "a leader steps down by its own clock",
            "a leader steps down by its own clock; etcd's Session.Done may come over 1 s after the session has ended",
        ): "",
        (
            "clients check their own file, unlike etcd's Campaign",
            "a client leads only if it finds its own file, and starts over when its session ends; etcd's Campaign does "
            "neither, and can succeed without a key (see latch-own-file-unchecked)",
        ): "",
        (
            "nobody else deletes a client's file",
            "nobody else deletes a client's file or revokes its session; etcd's Election does not watch a leader's key",
        ): "",
    }

    phase = Map(Election.Node, Phase)

    @rule(i=Election.Node)
    def create_file(self, i: int) -> None:
        """A client joins the election."""
        when(self.phase[i] == Phase.CREATE and self.can_call(i))
        self.create(i)
        self.phase[i] = Phase.LIST

    @rule(i=Election.Node)
    def list_files(self, i: int) -> None:
        """A client looks which files there are."""
        when(self.phase[i] == Phase.LIST and self.can_call(i))
        position = self.position(i)
        if position == 0:
            self.phase[i] = Phase.LEAD
        elif position is not None:
            self.note(i, self.watched(position))
            self.phase[i] = Phase.WATCH

    def watched(self, place: int) -> int:
        """Return the position of the file to watch, for a client whose own file is at ``place``."""
        return place - 1

    @rule(i=Election.Node)
    def watch_file(self, i: int) -> None:
        """A client watches a file, if that still exists."""
        when(self.phase[i] == Phase.WATCH and self.can_call(i))
        self.phase[i] = Phase.WAIT if self.watch(i) else self.missed(i)

    def missed(self, i: int) -> Phase:
        """Return the next phase if the file to watch has already been deleted."""
        return Phase.LIST

    def on_event(self, i: int) -> None:
        if self.phase[i] == Phase.WAIT:
            self.phase[i] = Phase.LIST

    def on_expired(self, i: int) -> None:
        self.phase[i] = Phase.CREATE

    def is_leader(self, i: int) -> bool:
        return self.phase[i] == Phase.LEAD and self.holds_session(i)

    def leader_of(self, i: int) -> int | None:
        return i if self.is_leader(i) else None

    @invariant
    def one_wakes_up(self) -> bool:
        """At most one client is told that a file is deleted."""
        return sum(self.has_event[i] for i in self.Node) <= 1

    # Uniqueness for every n: conclave run latch party_cuts=unlimited --engine every-n --property uniqueness

    @lemma
    def the_first_file_is_the_leaders(self) -> bool:
        """The first file belongs to the leader, as long as its session exists: new files come behind all others."""
        return all(
            len(self.files) > 0 and self.files[0] == i
            for i in self.Node
            if self.phase[i] == Phase.LEAD and self.has_session[i]
        )

    @lemma
    def leaders_expect_their_session(self) -> bool:
        """A client that gives up its session no longer leads."""
        return all(self.expects_session[i] for i in self.Node if self.phase[i] == Phase.LEAD)

    # The lemmas about sessions are shared with Lock.
    sessions_outlast_leaders = Lock.sessions_outlast_leaders
    connected_clients_have_a_session = Lock.connected_clients_have_a_session
