"""Election by a lock: a record that is tied to a session and acquired by compare-and-set.

Source: *Sessions and distributed locks* and *Application leader election* in the documentation of Consul, where a
session acquires a key; read at commit 0b742a0. In etcd, a key with a lease and a transaction does the same.

A client that reads an empty record writes its name into it, unless another client was faster. It leads until it resigns
or its session may have expired. The service clears the record when the session expires.

Properties, and the assumptions they need:

* There are never two leaders. As in ``latch``, this needs clocks that run at the same rate, or a ``margin``. Without a
  margin, ``lock_delay`` helps: it blocks the lock for a while after a session has expired.
* Eventually some client leads.
"""

from conclave import Bool, Coordination, Election, Map, lemma, rule, when


class Lock(Coordination, survives="crashes=1 party_cuts=1"):
    """The client whose name is in the record leads.

    Leaves out: failures of the service, which is itself replicated, and writes of a paused leader (see ``lease``). Only
    its timeout ends a session; Consul's default health check may end it sooner. Client and service begin to count a
    session in the same instant.
    """

    __assumes__ = {
        (
            "only its timeout ends a session",
            "only its timeout ends a session; Consul's default health check may end it sooner",
        ): "",
        (
            "a leader steps down by its own clock",
            "a leader steps down by its own clock; etcd's Session.Done may come over 1 s after the session has ended",
        ): "",
    }

    may_acquire = Map(Election.Node, Bool)  # the client has read an empty record
    leads = Map(Election.Node, Bool)
    releases = Map(Election.Node, Bool)  # it has resigned, and has to empty the record

    @rule(i=Election.Node)
    def look(self, i: int) -> None:
        """A client reads that nobody holds the lock."""
        when(self.can_call(i) and not self.leads[i] and not self.may_acquire[i] and self.holder is None)
        self.may_acquire[i] = self.read(i) is None

    @rule(i=Election.Node)
    def acquire(self, i: int) -> None:
        """A client writes its name into the record."""
        when(self.can_call(i) and self.may_acquire[i] and not self.releases[i] and self.delay == 0)
        self.may_acquire[i] = False
        self.leads[i] = self.take(i)

    def take(self, i: int) -> bool:
        """Try to acquire the lock, and return whether that succeeded."""
        return self.compare_and_set(i, i)

    @rule(fair=None, i=Election.Node)
    def resign(self, i: int) -> None:
        """A leader stops."""
        when(self.leads[i])
        self.leads[i] = False
        self.releases[i] = True

    @rule(i=Election.Node)
    def release(self, i: int) -> None:
        """A client that has resigned empties the record, if it is its own."""
        when(self.releases[i] and self.can_call(i))
        self.releases[i] = False
        if self.is_own(i):
            self.write(None)

    def is_own(self, i: int) -> bool:
        return self.holder == i

    def on_expired(self, i: int) -> None:
        self.leads[i] = False
        self.may_acquire[i] = False

    def is_leader(self, i: int) -> bool:
        return self.leads[i] and self.holds_session(i)

    def takes_turns(self) -> bool:
        """Return True: a leader may resign at any time."""
        return True

    def leader_of(self, i: int) -> int | None:
        return i if self.is_leader(i) else None

    # Uniqueness for every n: conclave run lock party_cuts=unlimited --engine every-n --property uniqueness

    @lemma
    def the_record_names_the_leader(self) -> bool:
        """The record names every leader whose session exists, and it names only one client."""
        return all(self.holder == i for i in self.Node if self.leads[i] and self.has_session[i])

    @lemma
    def sessions_outlast_leaders(self) -> bool:
        """The session of a client exists for as long as the client believes in it.

        Clocks drift by no more than the margin.
        """
        return all(
            self.has_session[i]
            and (self.is_connected[i] or self.patience[i] + self.margin <= self.session_left[i] + self.drifted())
            for i in self.Node
            if self.holds_session(i)
        )

    @lemma
    def connected_clients_have_a_session(self) -> bool:
        """A client that is connected has a session, and believes in it."""
        return all(self.has_session[i] and self.expects_session[i] for i in self.Node if self.is_connected[i])

    @lemma
    def leaders_expect_their_session(self) -> bool:
        """A client that gives up its session no longer leads."""
        return all(self.expects_session[i] for i in self.Node if self.leads[i])

    @lemma
    def only_an_empty_record_is_taken(self) -> bool:
        """If nobody has written the record since a client read it, the record is empty."""
        return all(self.holder is None for i in self.Node if self.has_read[i])

    @lemma
    def who_releases_has_resigned(self) -> bool:
        """A client that is going to empty the record does not lead."""
        return not any(self.leads[i] and self.releases[i] for i in self.Node)
