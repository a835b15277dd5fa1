"""Programs whose timelines the tests know in advance."""

import socket
import time

from conclave import Param, Party, Program, RedisServer


class Heartbeat(Program):
    """Node 0 always leads. Another node takes over if a heartbeat is overdue."""

    period = Param(1, least=1)
    claims = ("uniqueness",)

    def main(self):
        sock = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        sock.bind(("0.0.0.0", 9000 + self.me))
        while self.me == 0:
            self.leader = 0
            sock.sendto(b"beat", ("127.0.0.1", 9001))  # the heartbeat
            time.sleep(self.period)
        sock.settimeout(self.period + 1)
        try:
            while True:
                sock.recv(10)
        except TimeoutError:
            self.leader = self.me  # the takeover


class Forgotten(Program):
    """A leader renews its key so many times, and then forgets to."""

    store = Party("redis", actor=RedisServer)
    renewals = Param(1, least=0)
    claims = ("uniqueness",)

    def main(self):
        sock = socket.create_connection(("localhost", 6379))
        while self.leader is None:
            time.sleep(self.me)
            sock.sendall(b"SET leader %d NX EX 2\r\n" % self.me)
            self.leader = self.me if sock.recv(99).startswith(b"+OK") else None
        for _ in range(self.renewals):
            time.sleep(1)
            sock.sendall(b"EXPIRE leader 2\r\n")
            sock.recv(99)


class Dividing(Program):
    def main(self):
        time.sleep(2)
        self.share(0)

    def share(self, peers):
        return 1 / peers


class Lingering(Program):
    """The nodes lead one after the other, by the clock."""

    claims = ("uniqueness",)

    def main(self):
        time.sleep(2 * self.me)
        self.leader = self.me
        time.sleep(1)
        self.leader = None
