"""``PostgresServer`` without programs: a test sends the statements, and lets time pass."""

from collections import defaultdict

from conclave import PostgresServer
from conclave.systems.actors.sandbox import Retuned
from conclave.systems.programs.servers.postgres.database import Database
from conclave.systems.programs.world import World
from tests.systems.programs.real_postgres import LOG_IN, answer, request

HOUR = 3_600_000
SCHEMA = """CREATE TABLE t (
    id int PRIMARY KEY, holder varchar(2) UNIQUE, n smallint NOT NULL DEFAULT 0 CHECK (n < 4),
    expires timestamptz DEFAULT now());
CREATE TABLE log (number serial, entry text)"""


class Model:
    """The runtime of a ``PostgresServer``. Ties end as they do for a client that has waited."""

    def __init__(self, world=None, schema=SCHEMA):
        self.world = world or new_world()
        self.disk = {}
        self.time = 0
        self.output = defaultdict(bytes)
        self._class = type("Database", (PostgresServer,), {"schema": schema})
        self.restart()

    def restart(self):
        self.server = self._class()
        self.server._runtime = self
        self.server.on_start()
        self.server.on_elapsed(0)
        self.open = set()
        self.output.clear()

    def write(self, connection, data):
        if connection in self.open:
            self.output[connection] += data

    def hang_up(self, connection):
        pass

    def choose(self, options, at_random):
        return 0

    def send(self, client, sql, arguments=()):
        """Return the answers that this statement causes, by client."""
        if (client, 0) not in self.open:
            self.server.on_data((client, 0), LOG_IN)
            self.open.add((client, 0))
        data = request(sql, arguments)
        self.server.on_data((client, 0), data[:7])
        self.server.on_data((client, 0), data[7:])
        return self.answers()

    def close(self, client):
        self.open.discard((client, 0))
        self.server.on_close((client, 0))
        return self.answers()

    def elapse(self, milliseconds):
        if self.world.is_absolute:
            self.time += milliseconds
        self.server.on_elapsed(0 if self.world.is_absolute else milliseconds)
        return self.answers()

    def answers(self):
        while 0 in self.server.deadlines():
            self.server.on_deadline()
        ready = [connection for connection, data in self.output.items() if answer(data)]
        return {connection[0]: answer(self.output.pop(connection)) for connection in ready}

    def sessions(self):
        return {connection[0]: one for connection, one in Database(self.server._state).sessions.items()}


def new_world():
    return World(defaultdict(int, tick_ms=HOUR))


def retuned(function):
    """Call a function with a world until that has all that the function needs."""
    world = new_world()
    while True:
        try:
            return function(world)
        except Retuned:
            pass
