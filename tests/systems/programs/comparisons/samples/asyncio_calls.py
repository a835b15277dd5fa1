"""The names that generated calls of asyncio use. The loop runs only within ``run``."""

import asyncio
import socket
from types import SimpleNamespace

from stepping import PORTS, note, shown_error

HOST = "127.77.0.1"
SHORT = 0.002
LONG = 1000
ROUNDS = 12
"""These are enough for all that a call sets off."""

ends = {}
tasks = {}
own = SimpleNamespace()


def open_loop():
    own.loop = asyncio.new_event_loop()
    own.event = asyncio.Event()
    own.lock = asyncio.Lock()
    own.queue = asyncio.Queue(1)
    own.future = own.loop.create_future()
    asyncio.set_event_loop(own.loop)


def run(call):
    """Make a call within the loop, and let the loop do what follows from it."""

    async def main():
        try:
            return call()
        finally:
            for _ in range(ROUNDS):
                await asyncio.sleep(0)

    return own.loop.run_until_complete(main())


def begin(name, awaitable):
    """Await something in a task, whose result is noted."""
    tasks[name] = asyncio.ensure_future(awaitable)
    tasks[name].add_done_callback(lambda task: note(f"task {name}: {result_of(task)}"))


def result_of(future):
    if future.cancelled():
        return "cancelled"
    return shown_error(future.exception()) if future.exception() else repr(future.result())


def time_out(name):
    """Wait shortly for a task that has done all that it can do."""
    return own.loop.run_until_complete(asyncio.wait_for(asyncio.shield(tasks[name]), SHORT))


def keep(name, reader, writer):
    writer.get_extra_info("socket").setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    ends[name] = SimpleNamespace(reader=reader, writer=writer)


async def listen():
    own.server = await asyncio.start_server(lambda *streams: keep("server", *streams), HOST, PORTS[0])


async def connect():
    keep("client", *await asyncio.open_connection(HOST, PORTS[0]))


class Noting(asyncio.DatagramProtocol):
    def datagram_received(self, data, address):
        note(f"datagram {data} from {PORTS.index(address[1])}")

    def error_received(self, error):
        note(f"error {shown_error(error)}")

    def connection_lost(self, error):
        note(f"lost {error}")


async def open_datagrams(port, is_connected):
    remote = (HOST, PORTS[3 - port]) if is_connected else None
    ends[port] = (await own.loop.create_datagram_endpoint(Noting, (HOST, PORTS[port]), remote))[0]


async def hold(awaitable):
    async with own.lock:
        return await awaitable


async def limited(seconds, awaitable):
    async with asyncio.timeout(seconds):
        return await awaitable
