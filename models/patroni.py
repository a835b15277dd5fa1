"""Patroni: a lock in etcd determines which member of a PostgreSQL cluster accepts writes.

Source: Patroni 4.1.4 (``patroni/ha.py``). The rules quote its log lines in parentheses.

Each member is an agent and a database. The agent that holds the lock renews it in every loop, and its database accepts
writes. When the lock expires, the first healthy agent to acquire it promotes its database. An agent that cannot reach
etcd demotes its database, here always before the lock expires.

Properties, and the assumptions they need:

* Two databases never accept writes at once. Needs running agents: a hung agent (``hangs``) misses the expiry of its
  lock, and its database accepts writes beside the new primary until the agent resumes. A watchdog makes that rarer.
  Also needs a primary that loses etcd to demote in time, which no setting of Patroni ensures.
* Eventually one database accepts writes, and all members follow it.

Two leaders without a bug: ``conclave run patroni hangs=1``. The agent hangs and loses the lock, but its database stays
primary.
"""

from conclave import Bool, Election, Map, Optional, Param, Var, fault, lemma, override, rule, when


class Patroni(Election, survives="crashes=1 restarts=1 party_cuts=1"):
    """The member that holds the lock in the DCS is the primary.

    Leaves out: replication lag, and all durations: the lock may expire as soon as its owner stops renewing it. etcd
    itself does not fail; with ``party_cuts=1``, one member cannot reach it. ``patroni-timed`` has the timeouts and the
    watchdog.
    """

    __assumes__ = {
        (
            "a healthy holder keeps its lock",
            "the lock expires only if its holder is down, hangs or is cut off",
        ): "renews",
        (
            "a cut-off primary stops before its lock expires",
            "a primary that loses etcd stops taking writes before its lock expires, which no setting of Patroni "
            "ensures (see patroni-timed)",
        ): "",
        (
            "no agent dies alone; no failsafe_mode or pause mode",
            "an agent is not killed while its database goes on, failsafe_mode is off, and the cluster is not paused",
        ): "",
    }

    hangs = Param(0, "times in a run that an agent hangs while its database goes on", least=0, unlimited=True)
    party_cuts = Param(0, "times in a run that a member does not reach etcd for a while", least=0, unlimited=True)
    __store_fault__ = "outage"  # party_cuts limits this fault
    hand_overs = Param(0, "times in a run that an operator asks the primary to hand over", least=0, unlimited=True)

    lock = Var(Optional(Election.Node))
    writes = Map(Election.Node, Bool)  # whether the database takes writes
    is_hanging = Map(Election.Node, Bool)
    is_cut_off = Map(Election.Node, Bool)
    sees = Map(Election.Node, Optional(Election.Node))  # who holds the lock, as the agent knows

    def acts(self, i: int) -> bool:
        """Whether an agent runs and reaches the DCS."""
        return self.alive[i] and not self.is_hanging[i] and not self.is_cut_off[i]

    @rule(i=Election.Node)
    def take(self, i: int) -> None:
        """An agent gets the lock (promoted self to leader by acquiring session lock)."""
        when(self.acts(i) and (self.lock is None or not self.renews()))
        self.lock = i
        self.sees[i] = i
        self.writes[i] = True

    def renews(self) -> bool:
        return any(self.lock == i and self.acts(i) for i in self.Node)

    @rule(i=Election.Node)
    def look(self, i: int) -> None:
        """An agent sees another owner (no action. I am a secondary, and following a leader)."""
        when(self.acts(i) and self.sees[i] != self.lock)
        self.sees[i] = self.lock
        self.writes[i] = self.writes[i] and self.lock == i  # Demoting self (immediate-nolock)

    @override  # the model has no timers, so that no node is ever paused
    @rule(i=Election.Node)
    def resume(self, i: int) -> None:
        """An agent still has the lock (promoted self to leader because I had the session lock)."""
        when(self.acts(i) and self.lock == i and not self.writes[i])
        self.sees[i] = i
        self.writes[i] = True

    @override
    @fault(i=Election.Node)
    def hang(self, i: int) -> None:
        """An agent stands still, while its database goes on."""
        when(self.alive[i] and not self.is_hanging[i])
        self.is_hanging[i] = True

    @rule(i=Election.Node)
    def go_on(self, i: int) -> None:
        """An agent goes on."""
        when(self.is_hanging[i])
        self.is_hanging[i] = False

    @fault(i=Election.Node)
    def outage(self, i: int) -> None:
        """A member does not reach the DCS, and takes no writes any more (Demoting self (offline))."""
        when(self.acts(i))
        self.is_cut_off[i] = True
        self.writes[i] = False

    @rule(i=Election.Node)
    def outage_ends(self, i: int) -> None:
        """A member reaches the DCS again."""
        when(self.is_cut_off[i] and not self.is_hanging[i])
        self.is_cut_off[i] = False

    @fault(i=Election.Node)
    def hand_over(self, i: int) -> None:
        """A primary makes its database a replica, and gives the lock back (Leader key released)."""
        when(self.acts(i) and self.lock == i)
        self.lock = None
        self.sees[i] = None
        self.writes[i] = False

    def forget(self, i: int) -> None:
        """Reset the member: the agent and its database crash together."""
        self.writes[i] = False
        self.is_hanging[i] = False
        self.is_cut_off[i] = False
        self.sees[i] = None

    def is_leader(self, i: int) -> bool:
        return self.writes[i]

    def leader_of(self, i: int) -> int | None:
        return self.sees[i]

    # Uniqueness for every n: conclave run patroni --engine every-n --property uniqueness

    @lemma
    def only_the_owner_writes(self) -> bool:
        """A database takes writes only while its agent runs, reaches the DCS and owns the lock.

        Nobody else gets the lock from an agent that renews it.
        """
        return all(self.lock == i and self.acts(i) for i in self.Node if self.writes[i])
