"""Redlock (redlock-py, unmodified) on three servers. With reboots=1, one forgets its lock, and two nodes lead."""

import time

from redlock import Redlock

from conclave import Param, Party, Program, RedisServer


class Worker(Program):
    reboots = Param(0, "crashes and restarts of servers")
    Servers = Party("redis", actor=RedisServer, count=3, crashes=reboots, restarts=reboots)
    claims = ("uniqueness",)

    def main(self):
        servers = [{"port": 6379 + k, "protocol": 2, "driver_info": None} for k in range(3)]  # without handshakes
        if lock := Redlock(servers, retry_count=1, retry_delay=1).lock("leader", 3000):
            self.leader = self.me
            time.sleep(lock.validity // 1000)
            self.leader = None
