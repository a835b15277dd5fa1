"""Programs that show what the faults of the network do."""

import contextlib
import socket
import time

from conclave import Param, Party, Program, Server, invariant, reachable

ADDRESS = ("127.0.0.1", 7000)


class Counter(Server):
    """Answers each byte with itself."""

    port = ADDRESS[1]

    def on_start(self):
        self.executed = b""

    def on_data(self, connection, data):
        self.executed += data
        self.write(connection, data)


class Client(Program):
    """Sends two requests, each on a connection of its own, and notes how they end."""

    n = Param(1)
    counter = Party("counter", actor=Counter)
    claims = ()

    def main(self):
        self.ends = []
        for request in (b"a", b"b"):
            self.ends.append(ask(request))

    @reachable
    def executed_without_a_reply(self, actors):
        return self.ends[:1] == ["no reply"] and b"a" in actors.counter.executed

    @reachable
    def overtaken(self, actors):
        return actors.counter is not None and actors.counter.executed == b"ba"

    @reachable
    def connecting_hangs(self):
        return "no connection" in self.ends

    @reachable
    def reset(self):
        return "reset" in self.ends

    @reachable
    def refused(self):
        return "refused" in self.ends

    @reachable
    def both_fail(self):
        return len(self.ends) == 2 and "reply" not in self.ends


def ask(request):
    stage = "no connection"
    try:
        with socket.create_connection(ADDRESS, timeout=2) as connection:
            stage = "no reply"
            connection.sendall(request)
            assert connection.recv(9) == request
    except ConnectionRefusedError:
        return "refused"
    except ConnectionResetError:
        return "reset"
    except TimeoutError:
        return stage
    return "reply"


class Stream(Program):
    """Node 0 writes numbers, one in each second. Whatever happens, node 1 reads a prefix of them."""

    n = Param(2)
    claims = ()
    received = b""
    is_broken = False

    def main(self):
        try:
            self.write() if self.me == 0 else self.read()
        except OSError:
            self.is_broken = True

    def write(self):
        time.sleep(1)
        with socket.create_connection(ADDRESS, timeout=1) as connection:
            for number in range(4):
                connection.sendall(bytes([number]))
                time.sleep(1)

    def read(self):
        with socket.create_server(ADDRESS) as server, server.accept()[0] as connection:
            while data := connection.recv(9):
                self.received += data
        self.has_ended = True

    @invariant
    def has_no_gap(self):
        return bytes(range(4)).startswith(self.received)

    @invariant
    def ends_only_when_complete(self):
        return not hasattr(self, "has_ended") or len(self.received) == 4


class Greeting(Program):
    """Each node says hello once, and leads unless it hears a higher one."""

    n = Param(2)
    claims = ("uniqueness",)

    def main(self):
        with socket.socket(type=socket.SOCK_DGRAM) as own:
            own.bind(("127.0.0.1", 7000 + self.me))
            own.settimeout(1)
            own.sendto(b"hello", ("127.0.0.1", 7001 - self.me))
            with contextlib.suppress(TimeoutError):
                if own.recv(9) and self.me == 0:
                    return
        self.leader = self.me


class Hermit(Program):
    n = Param(2)
    claims = ("uniqueness",)

    def main(self):
        time.sleep(1)
        self.leader = 0


class Registry(Program):
    def main(self):
        self.server = socket.create_server(ADDRESS)
        time.sleep(1)


class Visitor(Program):
    n = Param(2)
    registry = Party("registry", actor=Registry)
    claims = ()

    def main(self):
        socket.create_connection(ADDRESS).close()
