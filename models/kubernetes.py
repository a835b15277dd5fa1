"""Kubernetes' leader election, by which controllers and schedulers have one of them work.

Source: the package ``tools/leaderelection`` of Kubernetes' library client-go.

A record at the API server names the leader, who renews it every ``retry_period``. If it cannot, it tries for as long as
``renew_deadline``, and gives up. Nobody trusts the times that the record holds: who sees that it has changed looks at
its own clock, and takes over when it has not changed for as long as ``lease_duration``. By default these are 2, 10 and
15 seconds; a tick stands for about 4.

What it claims, and which assumption each claim needs:

* Never two leaders. Needs a ``lease_duration`` that is longer than ``retry_period`` and ``renew_deadline`` together,
  since the deadline counts only from when a renewal is due. client-go checks less: that it is longer than
  ``renew_deadline``. What it is longer by is what clocks may drift apart. And it needs leaders that give up in time:
  one that stands still leads on when it wakes up. client-go has no fencing tokens, and says so.
* Somebody leads, and stays until it crashes or is cut off from the API server. Needs nothing else.

What is left out: answers that take long (client-go counts from the answer, so that they add to its deadline), and
leaders that give their lease back when they end. One that gives up ends, too; here it is a candidate again at once.
"""

from __future__ import annotations

from conclave import UNLIMITED, Bool, Election, Map, Optional, Param, Timer, Var, fault, lemma, rule, when
from conclave.errors import UsageError


class Kubernetes(Election):
    """The node that renews a record in time leads; a node that sees no renewal for long takes it over."""

    lease_duration = Param(4, "ticks without a renewal after which another node takes over", least=1)
    renew_deadline = Param(2, "ticks that a leader tries to renew before it gives up", least=1)
    retry_period = Param(1, "ticks between two renewals", least=1)
    outages = Param(0, "times in a run that the API server does not answer a node for a while", least=0, unlimited=True)

    holder = Var(Optional(Election.Node))  # as the record says
    has_seen = Map(Election.Node, Bool)  # whether the record is still as the node has seen it last
    patience = Timer(Election.Node, most=lease_duration)  # 0: the node may take over what it has seen
    leads = Map(Election.Node, Bool)
    deadline = Timer(Election.Node, most=lambda m: m.retry_period + m.lease_duration)  # 0: the leader gives up
    cut_off = Map(Election.Node, Bool)  # from the API server
    outages_left: int

    def check_parameters(self) -> None:
        """What client-go demands, too."""
        if self.lease_duration <= self.renew_deadline:
            raise UsageError(
                "a leader has to give up before others take over: make lease_duration greater than renew_deadline"
            )
        if 5 * self.renew_deadline <= 6 * self.retry_period:
            raise UsageError("a leader needs time to renew: make renew_deadline greater than 1.2 times retry_period")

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
        """A node writes the record, which others have yet to see."""
        self.holder = i
        for j in self.Node:
            self.has_seen[j] = False
        self.deadline[i] = self.retry_period + self.tries_for()

    def tries_for(self) -> int:
        """Ticks that a leader tries to renew, after the retry period."""
        return self.renew_deadline

    @fault(i=Election.Node)
    def outage(self, i: int) -> None:
        """The API server does not answer a node any more."""
        when(self.outages != 0 and not self.cut_off[i])
        if self.outages != UNLIMITED:  # here, so that it counts if another rule calls this one
            when(self.outages_left > 0)
            self.outages_left -= 1
        self.cut_off[i] = True

    @rule(i=Election.Node, by=None)
    def outage_ends(self, i: int) -> None:
        """The API server answers the node again."""
        when(self.cut_off[i])
        self.cut_off[i] = False

    def forget(self, i: int) -> None:
        """All that a node knows is in its memory."""
        self.leads[i] = False
        self.has_seen[i] = False

    def is_leader(self, i: int) -> bool:
        """Whether the node has the lease, and has not given up."""
        return self.leads[i]

    def leader_of(self, i: int) -> int | None:
        """Oneself or nobody: whom others see in the record changes nothing."""
        return i if self.leads[i] else None

    def announces(self) -> bool:
        """A leader tells nobody."""
        return False

    # Why there is one leader, whatever n is: conclave run kubernetes --engine every-n --property uniqueness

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
