"""Runs a ``Server`` without a check, and starts the real servers that it is compared with."""

import socket
import subprocess
import time
from collections import defaultdict
from contextlib import contextmanager
from types import SimpleNamespace

PATIENCE = 180


class Driven:
    """The runtime of one server. ``output`` has what it has written to each connection."""

    def __init__(self, cls):
        self.cls = cls
        self.disk = {}
        self.world = SimpleNamespace(assumptions=set(), features=set())
        self.restart()

    def restart(self):
        self.output = defaultdict(bytes)
        self.closed = set()
        self.server = self.cls()
        self.server._runtime = self
        self.server.on_start()

    def write(self, connection, data):
        if connection not in self.closed:
            self.output[connection] += data

    def hang_up(self, connection):
        self.closed.add(connection)

    def choose(self, options, at_random):
        return 0

    def ask(self, data, connection=(0, 0), cut=0):
        """Send bytes, in two parts if there is a ``cut``, and return the answer."""
        for part in filter(None, (data[:cut], data[cut:])):
            self.server.on_data(connection, part)
        return self.output.pop(connection, b"")

    def elapse(self, milliseconds):
        self.server.on_elapsed(milliseconds)
        while 0 in self.server.deadlines():
            self.server.on_deadline()


def every_outcome(cls, scenario):
    """Return what a function of a new ``Driven`` gives with each sequence of the server's choices."""
    outcomes = set()
    beginnings = [[]]
    for given in beginnings:  # the list grows during the loop
        made = []

        def choose(options, at_random, given=given, made=made):
            if len(made) < len(given):
                made.append(given[len(made)])
            else:
                beginnings.extend([*made, other] for other in range(1, len(options)))
                made.append(0)
            return made[-1]

        driven = Driven(cls)
        driven.choose = choose
        outcomes.add(scenario(driven))
    return outcomes


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


@contextmanager
def running(command, log, is_ready):
    """Run a real server until the block ends. It is killed, as in a crash."""
    with log.open("ab") as output, subprocess.Popen(list(map(str, command)), stdout=output, stderr=output) as process:
        try:
            limit = time.monotonic() + PATIENCE
            while not _succeeds(is_ready):
                assert process.poll() is None and time.monotonic() < limit, log.read_text()[-2000:]
                time.sleep(0.3)
            yield
        finally:
            process.kill()


def _succeeds(is_ready):
    try:
        return is_ready()
    except OSError:
        return False
