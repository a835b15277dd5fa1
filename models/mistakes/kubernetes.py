"""Known bugs in uses of Kubernetes' leader election."""

from conclave.models.kubernetes import Kubernetes


class LongDeadline(Kubernetes):
    """A leader that cannot renew its lease tries for as long as the lease lasts, and others take over before.

    A leader must step down before its lease expires, so client-go refuses such settings. Kubernetes' own validation let
    them pass until 2022 (https://github.com/kubernetes/kubernetes/pull/111758).
    """

    shows = "uniqueness"
    where = {"n": 2, "party_cuts": 1}

    def tries_for(self) -> int:
        return self.lease_duration
