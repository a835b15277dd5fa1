"""Elections with Redis in several styles. Each is right, and has one mistake with ``wrong=true``."""

import asyncio
import time
import uuid

import redis
import redis.asyncio

from conclave import Param, Party, Program, RedisServer, invariant

RENEW = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('pexpire', KEYS[1], ARGV[2]) end return 0"


class Client(Program):
    n = Param(2)
    wrong = Param(False)
    store = Party("redis", actor=RedisServer)
    claims = ("uniqueness",)


class Renewing(Client):
    """SET NX PX, renewed by a script. The mistake: it renews too late."""

    def main(self):
        client, token = redis.Redis(decode_responses=True), uuid.uuid4().hex
        renew = client.register_script(RENEW)
        while True:
            leads = renew(["leader"], [token, 2000]) or client.set("leader", token, nx=True, px=2000)
            self.leader = self.me if leads else None
            time.sleep(3 if self.wrong else 1)


class Watching(Client):
    """A transaction. The mistake: it does not watch the key that it has read."""

    def main(self):
        with redis.Redis().pipeline() as pipe:
            pipe.watch("other" if self.wrong else "leader")
            if pipe.get("leader") is None:
                pipe.multi()
                pipe.set("leader", self.me)
                try:
                    pipe.execute()
                    self.leader = self.me
                except redis.WatchError:
                    pass


class Fencing(Client):
    """INCR gives the term. The mistake: it reads and writes the counter in two commands."""

    def main(self):
        client = redis.Redis.from_url("redis://localhost:6379/1")
        if self.wrong:
            client.set("term", term := int(client.get("term") or 0) + 1)
        else:
            term = client.incr("term")
        self.leader, self.term = self.me, term

    @invariant
    def terms_are_stored(actors):
        return all(one.term == 0 or (1, b"term") in actors.store.keys for one in actors)


class Awaiting(Client):
    """The lock of ``redis.asyncio``. The mistake: the work takes longer than the lease."""

    async def main(self):
        self.client = redis.asyncio.Redis()
        lock = self.client.lock("leader", timeout=2, sleep=1)
        await lock.acquire()
        self.leader = self.me
        await asyncio.sleep(3 if self.wrong else 1)
        self.leader = None
        await lock.release()


class Counting(Client):
    def main(self):
        client = redis.Redis()
        while True:
            client.incr("fence")
            time.sleep(1)
