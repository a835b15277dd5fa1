"""Actors that read their clock."""

from conclave import Actor, Param


class Waiting(Actor):
    n = Param(2)
    claims = ("uniqueness",)

    async def run(self):
        self.leader = 0
        self.seen = self.now()
        await self.sleep(3)
        await self.sleep(3)
        await self.sleep(3)
        while True:
            self.seen = self.now()
            await self.sleep(1)


class Tallying(Waiting):
    async def run(self):
        self.leader = 0
        self.rounds = 0
        while True:
            self.seen = self.now()
            self.rounds += 1
            await self.sleep(1)
