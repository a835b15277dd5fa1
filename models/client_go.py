"""Kubernetes' leader election with its timestamps, its polling and its default times, in milliseconds.

Source: the package ``tools/leaderelection`` of Kubernetes' library client-go, at commit 32ce75a7 (July 2026). A
candidate waits for the lease in the record, which is the holder's. Before v0.27, it waited for its own
(``own_lease=true``), and did not round it. The settings of the nodes differ only during an upgrade.

The leader writes its wall clock into a record every ``retry``. A candidate polls the record, and uses the timestamp
only to notice a change. It takes over if it has seen none for ``lease``, by its own monotonic clock. With
``party_cuts=1``, a node loses the API server for a while.

The record holds the lease in whole seconds, rounded down, and a candidate compares timestamps in whole seconds. Of all
phases of the clock, the model takes the worst: a second begins with the timestamp that the candidate has last noticed.

Properties, and the assumptions they need:

* There are never two leaders. Needs the rounded lease to be at least ``retry + deadline``, since the leader sleeps
  before its deadline begins. If ``retry`` is below 1000, its first multiple from 1000 on takes its place. The excess is
  the tolerated drift. The wall clocks may differ, but one that jumps back can repeat a timestamp. Also needs leaders
  that are never paused, since a leader has to notice its deadline.
* With ``restarts``, the rounded lease must be at least ``retry + deadline + 999``. A node that restarts with the same
  identity takes its lease back at once, and no candidate notices that write within the second of the previous one.
* The lease must also cover ``response`` and ``demotion``, which are 0 by default. client-go counts from the response to
  a write, and does not wait for the leader's work to stop. No setting bounds both delays.
* After a crash, another node leads in less than the rounded lease plus ``4.4 * retry + 4 * response``.
"""

from conclave import Election, Instant, Map, Optional, Param, Party, Var, rule, timeout, when
from conclave.errors import UsageError
from conclave.language.faults.upgrades import Release, version_of
from conclave.language.faults.version_views import as_version, releases_in

SECOND = 1000


class ClientGo(Election, survives="party_cuts=1 drift_rate=1%"):
    """The leader renews a timestamp; a candidate counts the lease from when it saw that timestamp change.

    Leaves out: ``ReleaseOnCancel``, coordinated elections, and the ``Recovery`` of v0.38. The first renewal, which
    follows the acquisition at once, never fails. The library's ``Run`` returns when the lease is lost; here it is
    called again at once. A leader no longer leads in the instant of its deadline, so a lease that ends then suffices.
    In ``kubernetes``, a takeover may come first within that tick, so the lease needs one tick more.
    """

    __assumes__ = {
        ("a call is one step", "a call of the API server takes effect or fails in one step"): "renew poll stop_sooner",
        (
            "calls take at most {response}",
            "the calls of one poll or renewal take at most {response}; the election sets no deadline for a poll",
        ): "",
        (
            "work stops within {demotion} of the deadline",
            "a leader's work stops within {demotion} after its deadline; client-go does not bound that, and "
            "ReleaseOnCancel adds to it; with Recovery, the work goes on, and only writes through WriteGate stop",
        ): "",
        (
            "a deadline precedes a takeover in the same instant",
            "a leader stops before a takeover in the instant of its deadline; the model kubernetes allows both orders, "
            "so its lease needs one tick more",
        ): "",
        (
            "restarts keep the identity, and need up to 1 s more lease",
            "a node restarts with the same identity; if it does so within the second of its last write, no candidate "
            "notices its next one, so a check with restarts= needs a lease that is up to 1 s longer",
        ): "",
        (
            "a release has one set of settings",
            "the settings of the nodes differ only during an upgrade, in which a candidate waits for the holder's "
            "lease, or with own_lease for its own",
        ): "",
    }
    __unsafe_delays__ = ("response", "demotion")

    time_unit = "ms"

    lease = Param(15000, "LeaseDuration: time without a renewal after which a candidate takes over", least=1)
    deadline = Param(10000, "RenewDeadline: time that a leader tries to renew before it steps down", least=1)
    retry = Param(2000, "RetryPeriod: time between two renewals", least=1)
    response = Param(0, "longest time that the calls of one poll or renewal take", least=0, time=True)
    demotion = Param(0, "longest time from a leader's deadline until its work has stopped", least=0, time=True)
    own_lease = Param(False, "a candidate waits for its own lease instead of that in the record, as before v0.27")

    server = Party("server")
    holder = Var(Optional(Election.Node))
    renew_time = Var(Instant)
    # This stands for the lease in the record, since an instant can only be added to a number with few values.
    lease_release = Var(Release, initial="new")

    observed = Map(Election.Node, Instant)  # the renew_time of the last change that the node has noticed
    observed_holder = Map(Election.Node, Optional(Election.Node))
    observed_at = Map(Election.Node, Instant)  # when it noticed that change
    until = Map(Election.Node, Instant)
    has_polled = Map(Election.Node, bool)
    has_acquired = Map(Election.Node, bool)  # and has not yet noticed that its deadline has passed

    def check_parameters(self) -> None:
        """Apply the checks of client-go and of the API server."""
        if self.lease < SECOND:
            raise UsageError(f"the API server rejects lease={self.lease}, which is 0 whole seconds: give at least 1s")
        if self.lease <= self.deadline:
            raise UsageError(f"client-go rejects lease={self.lease}: make it greater than deadline={self.deadline}")
        if 5 * self.deadline <= 6 * self.retry:
            raise UsageError(
                f"client-go rejects deadline={self.deadline}: make it greater than 1.2 times retry={self.retry}"
            )

    @timeout(i=Election.Node, after=lambda m, i: (m.retry, m._longest_gap(m.retry)))
    def renew(self, i: int) -> None:
        """A leader tries to renew its lease."""
        when(self.is_leader(i))
        if self.reaches(i, self.server) and self.holder == i:
            self.update(i)

    @rule(i=Election.Node, fair=None)
    def stop_sooner(self, i: int) -> None:
        """A leader's deadline has passed, and its delays were shorter than the longest."""
        when(self.monotonic(i) < self.until[i])
        # A leader that can renew waits for that renewal, which a quick response would have brought forward, too.
        can_renew = self.reaches(i, self.server) and self.holder == i
        when(self.monotonic(i) + self.demotion + (0 if can_renew else self.response) >= self.until[i])
        self.until[i] = 0

    def __switched_off__(self) -> tuple[str, ...]:
        return ("stop_sooner",) if self.response == self.demotion == 0 else ()

    @rule(i=Election.Node, prompt=True)
    def poll_at_once(self, i: int) -> None:
        """A node that has started, or has lost its lease, polls without waiting."""
        when(not self.is_leader(i) and (self.has_acquired[i] or not self.has_polled[i]))
        self.has_polled[i] = True
        self.has_acquired[i] = False
        self.poll(i)

    # The jitter is up to 1.2 periods, rounded up.
    @timeout(i=Election.Node, after=lambda m, i: (m.retry, m._longest_gap((m.retry * 22 + 9) // 10)))
    def poll(self, i: int) -> None:
        """A candidate reads the record, and takes a lease that is free, its own, or expired."""
        when(not self.is_leader(i))
        if not self.reaches(i, self.server):
            return
        is_same_second = self.observed[i] <= self.renew_time < self.observed[i] + _second(self)
        if not is_same_second or self.observed_holder[i] not in (None, self.holder):
            self.observed[i] = self.renew_time
            self.observed_holder[i] = self.holder
            self.observed_at[i] = self.monotonic(i)
        if self.holder is None or self.holder == i or self.has_expired(i):
            self.update(i)
            self.has_acquired[i] = True

    def _longest_gap(self, sleep: int) -> int:
        """Return the time between two attempts, if one takes effect when it begins, and the next when it ends."""
        return sleep + 2 * self.response

    def has_expired(self, i: int) -> bool:
        """Return whether the node takes the lease in the record for expired."""
        if self.own_lease:
            return self._has_waited_for(self, i)
        for release in releases_in(self)[:-1]:
            if self.lease_release == release:
                return self._has_waited_for(as_version(self, release), i)
        return self._has_waited_for(as_version(self, "new"), i)

    def _has_waited_for(self, version: ClientGo, i: int) -> bool:
        return self.monotonic(i) >= self.observed_at[i] + version.lease - version.lease % _second(version)

    def update(self, i: int) -> None:
        """Write the record, and lead until the deadline of the next renewal, with the longest delays."""
        self.holder = i
        self.renew_time = self.now(i)
        self.lease_release = version_of(self, i)
        self.until[i] = self.monotonic(i) + self.response + self.retry + self.deadline + self.demotion

    def forget(self, i: int) -> None:
        """Reset the node: all of its state is volatile."""
        self.observed[i] = 0
        self.observed_holder[i] = None
        self.observed_at[i] = 0
        self.until[i] = 0
        self.has_polled[i] = False
        self.has_acquired[i] = False

    def is_leader(self, i: int) -> bool:
        return self.monotonic(i) < self.until[i] or (self.has_acquired[i] and self.is_paused(i))


def _second(model: ClientGo) -> int:
    """Only a subclass can have a lease below a second. It counts in a unit of its own, so nothing is rounded."""
    return SECOND if model.lease >= SECOND else 1
