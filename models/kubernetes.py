"""Kubernetes' leader election, which keeps one replica of a controller or scheduler active.

Source: the package ``tools/leaderelection`` of Kubernetes' library client-go, at commit 32ce75a7 (July 2026).

A record at the API server names the leader, which renews it every ``retry_period``. If renewal fails, the leader
retries for ``renew_deadline`` and then steps down. Nodes do not trust the timestamps in the record: each notes on its
own clock when the record changes, and takes over after ``lease_duration`` without a change. Here all three are
in ticks, and a tick is one or more whole seconds, as you choose. To check your own times, or the library's defaults of
2, 10 and 15 seconds, use ``client-go``.

Properties, and the assumptions they need:

* There are never two leaders. Needs ``lease_duration`` to exceed ``retry_period`` plus ``renew_deadline``, since the
  deadline counts from when a renewal is due; client-go also accepts one that just exceeds ``renew_deadline``. The
  excess is the tolerated clock drift. Also needs leaders to step down in time: a paused leader still leads when it
  resumes. client-go documents that it has no fencing tokens. If the lease equals the sum, a takeover and the leader's
  deadline fall into one tick, in either order. The model ``client-go`` puts the deadline first, and so accepts that
  lease.
* Some node leads, until it crashes or cannot reach the API server. Needs nothing else.

Two leaders without a bug:
``conclave run kubernetes n=2 party_cuts=1 lease_duration=4 renew_deadline=3 retry_period=2``. client-go accepts these
times, but counts its deadline only from when the next renewal is due.
"""

from conclave import UNLIMITED, Bool, Election, Map, Optional, Param, Timer, Var, fault, lemma, rule, when
from conclave.errors import UsageError
from conclave.language.diagnostics.warnings import ModelWarning, warn

_TIE = ModelWarning(
    "tie",
    "lease_duration equals retry_period + renew_deadline, so takeover and deadline share a tick, in either order",
    "add a tick, or check real times with client-go, which puts the deadline first and accepts such a lease",
)


class Kubernetes(Election, survives="crashes=1 party_cuts=1"):
    """The node that renews a record in time leads; a node that sees no renewal for long takes it over.

    Leaves out: slow responses (client-go counts from the response, so they extend its deadline), leaders that release
    the lease on exit, and the rounding of the lease and the timestamps to whole seconds, which ``client-go`` has. The
    library's ``Run`` returns when the leader steps down; here it becomes a candidate again at once.
    """

    __assumes__ = {
        (
            "a write is one step",
            "a write to the API server is one step, and outdates what all nodes have seen",
        ): "update",
        (
            "no response is slow; work stops at the deadline",
            "no response is slow, and a leader's work stops at its deadline; client-go bounds neither, and the model "
            "client-go has both delays",
        ): "",
        (
            "a tick is one or more whole seconds",
            "the lease is whole seconds, and renewals are a second or more apart; for other times, run client-go",
        ): "",
        (
            "all nodes have the same settings",
            "all nodes have the same settings; while they differ, a candidate waits for the holder's lease, or before "
            "v0.27 for its own",
        ): "",
    }

    lease_duration = Param(4, "ticks without a renewal after which another node takes over", least=1)
    renew_deadline = Param(2, "ticks that a leader tries to renew before it gives up", least=1)
    retry_period = Param(1, "ticks between two renewals", least=1)
    party_cuts = Param(
        0, "times in a run that the API server does not answer a node for a while", least=0, unlimited=True
    )
    __store_fault__ = "outage"  # party_cuts limits this fault

    holder = Var(Optional(Election.Node))  # as the record says
    has_seen = Map(Election.Node, Bool)  # the record is unchanged since the node last read it
    patience = Timer(Election.Node, most=lease_duration)  # 0: the node may take over if the record is unchanged
    leads = Map(Election.Node, Bool)
    deadline = Timer(Election.Node, most=lambda m: m.retry_period + m.lease_duration)  # 0: the leader gives up
    cut_off = Map(Election.Node, Bool)  # from the API server
    outages_left: int

    def check_parameters(self) -> None:
        """Apply the checks of client-go, and warn of the one lease for which the model ``client-go`` differs."""
        if self.lease_duration <= self.renew_deadline:
            raise UsageError(
                "a leader has to give up before others take over: make lease_duration greater than renew_deadline"
            )
        if 5 * self.renew_deadline <= 6 * self.retry_period:
            raise UsageError("a leader needs time to renew: make renew_deadline greater than 1.2 times retry_period")
        is_tie = self.lease_duration == self.retry_period + self.renew_deadline
        if is_tie and self.party_cuts and type(self) is Kubernetes:  # a subclass may count its deadline otherwise
            warn(self, _TIE)

    @rule(i=Election.Node)
    def see_record(self, i: int) -> None:
        """A node sees that the record has changed, and waits for as long as a lease lasts."""
        when(not self.cut_off[i] and not self.leads[i] and not self.has_seen[i] and self.holder is not None)
        self.has_seen[i] = True
        self.patience[i] = self.lease_duration

    @rule(i=Election.Node)
    def take(self, i: int) -> None:
        """A node takes a lease that nobody has, that has its own name, or that has not been renewed for long."""
        when(not self.cut_off[i] and not self.leads[i])
        when(self.holder is None or self.holder == i or (self.has_seen[i] and self.patience[i] == 0))
        self.leads[i] = True
        self.update(i)
        self.deadline[i] = min(self.deadline[i], self.tries_for())  # the first renewal is due at once

    @rule(i=Election.Node, prompt=True)
    def renew(self, i: int) -> None:
        """A leader renews its lease."""
        when(not self.cut_off[i] and self.leads[i] and self.holder == i and self.deadline[i] <= self.tries_for())
        self.update(i)

    @rule(i=Election.Node, prompt=True)
    def give_up(self, i: int) -> None:
        """A leader has tried to renew for long enough."""
        when(self.leads[i] and self.deadline[i] == 0)
        self.leads[i] = False

    def update(self, i: int) -> None:
        """Write the record. No other node has seen the new version yet."""
        self.holder = i
        for j in self.Node:
            self.has_seen[j] = False
        self.deadline[i] = self.retry_period + self.tries_for()

    def tries_for(self) -> int:
        """Return how many ticks a leader keeps trying to renew after the retry period."""
        return self.renew_deadline

    @fault(i=Election.Node)
    def outage(self, i: int) -> None:
        """The API server does not answer a node any more."""
        when(self.__store_cuts__() != 0 and not self.cut_off[i])
        if self.__store_cuts__() != UNLIMITED:  # here, so that it counts if another rule calls this one
            when(self.outages_left > 0)
            self.outages_left -= 1
        self.cut_off[i] = True

    @rule(i=Election.Node, by=None)
    def outage_ends(self, i: int) -> None:
        """The API server answers the node again."""
        when(self.cut_off[i])
        self.cut_off[i] = False

    def forget(self, i: int) -> None:
        """Reset the node: all of its state is volatile."""
        self.leads[i] = False
        self.has_seen[i] = False

    def is_leader(self, i: int) -> bool:
        return self.leads[i]

    def leader_of(self, i: int) -> int | None:
        """Return ``i`` or None: the name that followers see in the record has no effect."""
        return i if self.leads[i] else None

    def announces(self) -> bool:
        return False

    def __reaches_service__(self, i: int) -> bool:
        return not self.cut_off[i]

    # Uniqueness for every n: conclave run kubernetes --engine every-n --property uniqueness

    @lemma
    def the_record_names_the_leader(self) -> bool:
        """If a node leads, the record names it."""
        return all(self.holder == i for i in self.Node if self.leads[i])

    @lemma
    def a_leader_stops_before_others_take_over(self) -> bool:
        """A leader gives up before any node that has seen its record may take the lease."""
        return all(
            self.deadline[i] < self.patience[j]
            for i in self.Node
            if self.leads[i]
            for j in self.Node
            if self.has_seen[j]
        )

    @lemma
    def a_leader_stops_in_time(self) -> bool:
        """A leader tries to renew its lease no longer than it may."""
        return all(self.deadline[i] <= self.retry_period + self.tries_for() for i in self.Node if self.leads[i])

    @lemma
    def leaders_are_up(self) -> bool:
        """A leader is live."""
        return all(self.alive[i] for i in self.Node if self.leads[i])
