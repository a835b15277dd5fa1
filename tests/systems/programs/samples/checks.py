"""The programs of this directory, as their authors would check them."""

import time

from conclave import Param, Party, Program


class Threads(Program):
    script = "votes_tcp.py"
    generous = Param(False)
    claims = ("uniqueness",)

    def arguments(self):
        return [self.me, self.n, *["generous"] * self.generous]

    @property
    def leader(self):
        return self.globals["voter"].leader


class Asyncio(Program):
    script = "votes_asyncio.py"
    how = Param(0)
    claims = ("uniqueness",)

    def arguments(self):
        return [self.me, self.n, ("atomic", "unsynced", "in_place", "late")[self.how]]

    @property
    def leader(self):
        return self.globals["leader"]


class Heartbeats(Program):
    script = "heartbeats.py"
    timeout = Param(2)

    def arguments(self):
        return [self.me, self.n, self.timeout]

    @property
    def leader(self):
        return self.globals["leader"]


class Granter(Program):
    def main(self):
        import lease_http

        lease_http.grant_forever()


class Lease(Program):
    n = Param(2)
    looks_at_clock = Param(True)
    granter = Party("granter", actor=Granter)
    claims = ("uniqueness",)

    def main(self):
        import lease_http

        self.holder = lease_http.Holder(self.me)
        self.holder.start()

    @property
    def leader(self):
        until = self.holder.valid_until
        return self.me if (time.monotonic() < until if self.looks_at_clock else until) else None
