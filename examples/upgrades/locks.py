"""A controller's lock moves from a ConfigMap to a Lease (kubernetes issue 107454, cert-manager pull request 4935).

Each of the three releases is safe alone. Without the one that holds both locks, an old and a new pod both lead.
"""

from conclave import Election, Instant, Map, Optional, Param, Party, Var, timeout


class ConfigMapLock(Election):
    """The holder of a ConfigMap leads."""

    time_unit = "s"
    lease = Param(15, "life of a renewal")
    retry = Param(5, "time between attempts")

    server = Party("server")
    map_holder = Var(Optional(Election.Node))
    map_expiry = Var(Instant)
    until = Map(Election.Node, Instant)

    @timeout(i=Election.Node, after=retry)
    def attempt(self, i):
        if self.reaches(i, self.server) and self.is_free(i):
            self.write(i)
            self.until[i] = self.now(i) + self.lease

    def is_free(self, i):
        return self.map_holder == i or self.now(i) >= self.map_expiry

    def write(self, i):
        self.map_holder = i
        self.map_expiry = self.now(i) + self.lease

    def forget(self, i):
        self.until[i] = 0

    def is_leader(self, i):
        return self.now(i) < self.until[i]


class MultiLock(ConfigMapLock):
    """The leader holds both objects."""

    lease_holder = Var(Optional(Election.Node))
    lease_expiry = Var(Instant)

    def is_free(self, i):
        return super().is_free(i) and self.lease_is_free(i)

    def lease_is_free(self, i):
        return self.lease_holder == i or self.now(i) >= self.lease_expiry

    def write(self, i):
        super().write(i)
        self.write_lease(i)

    def write_lease(self, i):
        self.lease_holder = i
        self.lease_expiry = self.now(i) + self.lease


class LeaseLock(MultiLock):
    """The holder of a Lease leads."""

    def is_free(self, i):
        return self.lease_is_free(i)

    def write(self, i):
        self.write_lease(i)
