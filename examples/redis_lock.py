"""The lock of redis-py, unmodified. It holds without faults; with pauses=1, a node outlives its lease."""

import time
from contextlib import suppress

import redis

from conclave import Party, Program, RedisServer


class Worker(Program):
    store = Party("redis", actor=RedisServer)
    claims = ("uniqueness",)

    def main(self):
        with suppress(redis.exceptions.LockNotOwnedError), redis.Redis().lock("leader", timeout=3, sleep=1):
            self.leader = self.me
            time.sleep(1)
            self.leader = None
