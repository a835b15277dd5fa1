"""Redlock: a lock over several independent stores.

Sources: *Distributed locks with Redis*, in the documentation of Redis as of June 2025; M. Kleppmann, *How to do
distributed locking*, 2016; S. Sanfilippo's reply, *Is Redlock safe?*, 2016.

A node sets an expiring key in each store that has none, one store at a time. With a majority of the keys it leads until
the first one may expire, counted from before it was set. Otherwise it removes its keys and retries later.

Properties, and the assumptions they need:

* There are never two leaders. Needs stores whose clocks never jump and whose keys are on stable storage; otherwise a
  store gives away a key that a leader relies on. Clocks may drift apart by up to ``margin`` while a lock is held.
* Some node leads. This is not guaranteed: three nodes may each get one of three keys infinitely often, as may two nodes
  while a store is down. In practice, random retry delays make that unlikely.
"""

from conclave import (
    UNLIMITED,
    Election,
    Map,
    Optional,
    Param,
    Party,
    Set,
    Timer,
    fault,
    lemma,
    rule,
    when,
)


class Redlock(Election, survives="crashes=1 pauses=1"):
    """A node that has locked a majority of the stores leads until the first of its locks may expire.

    Leaves out: leaders that unlock or extend their lock, and the writes that the lock protects. Each store replies
    within a tick, unless the node is paused. There are no fencing tokens; ``lease-no-fencing`` shows the consequences.
    """

    __assumes__ = {
        (
            "stores keep their keys in a crash",
            "a store keeps its keys in a crash, which needs appendonly yes and appendfsync always",
        ): "",
        (
            "work stops with the lock, even in a pause",
            "a leader's work stops when its lock ends, even if it is paused",
        ): "",
    }

    stores = Param(3, "stores, each with a key that expires", least=1)
    duration = Param(2, "ticks after which a key expires", least=1)
    margin = Param(0, "ticks before that at which a leader gives up", least=0)
    jumps = Param(
        0, "times in a run that a store's clock jumps forward, past the end of its key", least=0, unlimited=True
    )
    store_crashes = Param(0, "times in a run that a store goes down and comes back", least=0)

    Store = Party("store", count=stores, crashes=store_crashes, restarts=store_crashes)
    holder = Map(Store, Optional(Election.Node))
    key = Timer(Store, most=duration)  # 0: it has expired
    locked = Map(Election.Node, Set(Store))
    validity = Timer(Election.Node, most=duration)  # time left, counted from locking the first store
    jumps_left: int

    @rule(i=Election.Node, s=Store, prompt=True)
    def lock(self, i: int, s: int) -> None:
        """SET key me NX PX duration: a node locks a store that is free."""
        when(self.is_up(s) and self.key[s] == 0 and not self.is_leader(i))
        when(self.validity[i] == 0 or (len(self.locked[i]) > 0 and s not in self.locked[i]))
        if self.validity[i] == 0:
            self.validity[i] = self.duration
            self.locked[i].clear()
        self.locked[i].add(s)
        self.holder[s] = i
        self.key[s] = self.duration

    @rule(i=Election.Node)
    def let_go(self, i: int) -> None:
        """A node that cannot get enough stores unlocks those that it has, and waits before it tries again."""
        when(len(self.locked[i]) > 0 and self.validity[i] > 0)
        when(not self.is_majority(sum(s in self.locked[i] or self.key[s] == 0 for s in self.Store)))
        for s in self.Store:
            if s in self.locked[i] and self.holder[s] == i:
                self.key[s] = 0
        self.locked[i].clear()

    @fault(s=Store)
    def jump(self, s: int) -> None:
        """The clock of a store jumps forward, and its key expires early."""
        when(self.jumps != 0 and self.key[s] > 0)
        if self.jumps != UNLIMITED:  # here, so that it counts if another rule calls this one
            when(self.jumps_left > 0)
            self.jumps_left -= 1
        self.key[s] = 0

    def is_majority(self, count: int) -> bool:
        return 2 * count > self.stores

    def forget(self, i: int) -> None:
        """Reset the node: all of its state is volatile."""
        self.locked[i].clear()
        self.validity[i] = 0

    def is_leader(self, i: int) -> bool:
        """Whether the node has locked enough stores, and none of them can have expired."""
        return self.validity[i] > self.margin and self.is_majority(len(self.locked[i]))

    def leader_of(self, i: int) -> int | None:
        """Return ``i`` or None: nodes do not communicate with each other."""
        return i if self.is_leader(i) else None

    def takes_turns(self) -> bool:
        """Return True: nobody extends the lock."""
        return True

    def announces(self) -> bool:
        return False

    # Uniqueness for every n: conclave run redlock --engine every-n --property uniqueness

    @lemma
    def locks_last(self) -> bool:
        """A store that a node has locked keeps the node's key for as long as the node counts on it.

        Two majorities of the stores have one in common, and its key names one node.
        """
        return all(
            self.holder[s] == i and self.validity[i] <= self.key[s] + self.drifted()
            for i in self.Node
            for s in self.Store
            if s in self.locked[i] and self.validity[i] > self.margin
        )
