"""Kubernetes' leader election with its timestamps, its polling and its default times, in milliseconds.

Source: the package ``tools/leaderelection`` of Kubernetes' library client-go.

The leader writes its wall clock into a record every ``retry``. A candidate polls the record, and uses the timestamp
only to notice a change. It takes over if it has seen none for ``lease``, by its own monotonic clock. With
``party_cuts=1``, a node loses the API server for a while.

Properties, and the assumptions they need:

* There are never two leaders. Needs ``lease >= retry + deadline``, since the leader sleeps before its deadline begins.
  The excess is the tolerated drift. The wall clocks may differ.
* After a crash, another node leads in less than ``lease + 4.4 * retry``.

Not modeled: slow responses, and leaders that release the lease. A leader stops exactly at its deadline, even if it is
paused. The real one has to notice the deadline first, as in ``kubernetes.py``.
"""

from __future__ import annotations

from conclave import Election, Instant, Map, Optional, Param, Party, Var, timeout, when


class ClientGo(Election):
    """The leader renews a timestamp; a candidate counts the lease from when it saw that timestamp change."""

    __assumes__ = {"a call of the API server succeeds or fails at once": "renew poll"}

    lease = Param(15000, "LeaseDuration: time without a renewal after which a candidate takes over", least=1)
    deadline = Param(10000, "RenewDeadline: time that a leader tries to renew before it steps down", least=1)
    retry = Param(2000, "RetryPeriod: time between two renewals", least=1)

    server = Party("server")
    holder = Var(Optional(Election.Node))
    renew_time = Var(Instant)

    observed = Map(Election.Node, Instant)  # the last renew_time that the node has read
    observed_at = Map(Election.Node, Instant)  # when it first read that value
    until = Map(Election.Node, Instant)

    @timeout(i=Election.Node, after=retry)
    def renew(self, i: int) -> None:
        """A leader tries to renew its lease."""
        when(self.is_leader(i))
        if self.reaches(i, self.server) and self.holder == i:
            self.update(i)

    @timeout(i=Election.Node, after=(retry, retry * 22 // 10))  # with a jitter of up to 1.2 periods
    def poll(self, i: int) -> None:
        """A candidate reads the record, and takes a lease that is free, its own, or expired."""
        when(not self.is_leader(i))
        if not self.reaches(i, self.server):
            return
        if self.observed[i] != self.renew_time:
            self.observed[i] = self.renew_time
            self.observed_at[i] = self.monotonic(i)
        if self.holder is None or self.holder == i or self.has_expired(i):
            self.update(i)

    def has_expired(self, i: int) -> bool:
        """Return whether the node takes the lease in the record for expired."""
        return self.monotonic(i) >= self.observed_at[i] + self.lease

    def update(self, i: int) -> None:
        """Write the record, and lead until the deadline of the next renewal."""
        self.holder = i
        self.renew_time = self.now(i)
        self.until[i] = self.monotonic(i) + self.retry + self.deadline

    def forget(self, i: int) -> None:
        """Reset the node: all of its state is volatile."""
        self.observed[i] = 0
        self.observed_at[i] = 0
        self.until[i] = 0

    def is_leader(self, i: int) -> bool:
        return self.monotonic(i) < self.until[i]
