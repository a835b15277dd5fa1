"""Runs an actor on a real network, with asyncio, a TCP connection to each peer, and a file as its disk.

The host upholds the checker's assumptions: steps are atomic, disk writes are durable before later messages leave, and
links are FIFO. Nothing is encrypted or authenticated.
"""

import asyncio
import logging
import random
import socket
import struct
from collections.abc import Callable, Hashable, Sequence
from contextlib import suppress
from typing import Any

from conclave.base.errors import UsageError
from conclave.systems.actors.config import ActorConfig
from conclave.systems.actors.disk_file import DiskFile
from conclave.systems.actors.runtime import Runtime
from conclave.systems.actors.wire import Codec, Malformed, Unencodable

Address = tuple[str, int]

MAX_MESSAGE_BYTES = 1 << 20
_BACKLOG = 1000
"""Maximum number of queued messages per link; further ones are dropped."""
_SUSPICION_TICKS = 5
"""A peer is suspected after this many ticks without a message or heartbeat."""

log = logging.getLogger("conclave")


class Host(Runtime):
    """Runs one node or party. ``tick`` and ``patience`` (the initial wait for peers) are in seconds."""

    def __init__(
        self, config: ActorConfig, me: int, addresses: Sequence[Address], file: DiskFile, tick: float, patience: float
    ) -> None:
        self._codec = Codec(dict.fromkeys(config.classes))
        self._file = file
        self._addresses = addresses
        self._tick = tick
        self._patience = patience
        super().__init__(config, me, file.load(self._codec))

        self._timers: dict[Hashable, asyncio.TimerHandle] = {}
        self._outboxes = [asyncio.Queue[bytes](_BACKLOG) for _ in addresses]
        self._connected = [asyncio.Event() for _ in addresses]
        self._incoming: set[asyncio.StreamWriter] = set()

        self._has_started = asyncio.Event()
        self._has_failed = asyncio.Event()
        self._failure: BaseException | None = None
        self._last_heard = [0.0] * len(addresses)
        self._epoch = 0.0
        self._logged_view: Any = None, 0
        self.end_request(is_answered=True)

    async def run(self) -> None:
        """Run until cancelled. An exception in a handler is re-raised here."""
        self._loop = asyncio.get_running_loop()
        host, port = self._addresses[self.me]
        try:
            server = await asyncio.start_server(self._receive_loop, host, port, limit=MAX_MESSAGE_BYTES)
        except OSError as error:
            raise UsageError(f"cannot listen on {host}:{port}: {error.strerror}; choose another port") from None
        log.info("%s listens on %s:%d", self.config.names[self.me], host, port)

        links = [asyncio.create_task(self._send_loop(j)) for j in range(self.config.size)]
        try:
            self._file.claim()
            if self._file.saved is None:  # as in the model, no message is lost just because its receiver starts late
                with suppress(TimeoutError):
                    await asyncio.wait_for(asyncio.gather(*(event.wait() for event in self._connected)), self._patience)
            self._last_heard = [self._loop.time()] * self.config.size
            self._step(self.start, self._file.saved is not None)
            self._has_started.set()
            await self._has_failed.wait()
            assert self._failure is not None
            raise self._failure
        finally:
            self._has_failed.set()
            self._has_started.set()
            for link in links:
                link.cancel()
            for timer in self._timers.values():
                timer.cancel()
            server.close()
            for connection in self._incoming:
                connection.close()
            await asyncio.gather(*links, return_exceptions=True)

    def _step(self, handler: Callable[..., None], *arguments: Any) -> None:
        if self._has_failed.is_set():
            return
        try:
            handler(*arguments)
            self._file.save(self._codec, self.disk)
        except Exception as failure:  # the step is half done, which only a crash makes harmless
            self._failure = failure
            self._has_failed.set()
            return
        self._log_change_of_view()

    def _log_change_of_view(self) -> None:
        assert self.actor is not None
        view = self.actor.leader, self.actor.term
        if view == self._logged_view:
            return
        self._logged_view = view

        leader, term = view
        if leader == self.me:
            status = "leads"
        elif leader is None:
            status = "knows of no leader"
        else:
            status = f"follows node {leader}"
        log.info("%s %s%s", self.config.names[self.me], status, f" in term {term}" if term else "")

    # Network. Each line is [sender, message], or [sender] as a heartbeat.

    def send(self, target: int, message: Any) -> None:
        name = self.config.names[target]
        # The model assumes that what was written before a message is durable when the message leaves.
        self._file.save(self._codec, self.disk)
        try:
            line = self._codec.encode([self.me, message])
        except Unencodable as error:
            log.warning("dropped a message to %s: it holds %s", name, error)
            return

        if len(line) > MAX_MESSAGE_BYTES:
            log.warning("dropped a message to %s: it has more than %d bytes", name, MAX_MESSAGE_BYTES)
        elif self._outboxes[target].full():
            log.warning("dropped a message to %s: %d are waiting already", name, _BACKLOG)
        else:
            self._outboxes[target].put_nowait(line)

    async def _send_loop(self, target: int) -> None:
        """Forward the outbox of one peer. Messages are dropped while that peer is down."""
        outbox = self._outboxes[target]
        line = b""
        while True:
            with suppress(OSError):
                async with asyncio.timeout(max(_SUSPICION_TICKS * self._tick, 1)):
                    reader, writer = await asyncio.open_connection(*self._addresses[target])
                _reject_self_connection(writer)
                self._connected[target].set()
                try:
                    while not reader.at_eof():
                        writer.write(line or self._codec.encode([self.me]))
                        line = b""
                        await writer.drain()
                        with suppress(TimeoutError):
                            async with asyncio.timeout(self._tick):
                                line = await outbox.get()
                    continue  # the peer may already be back
                finally:
                    writer.close()
            line = b""
            while not outbox.empty():
                outbox.get_nowait()
            await asyncio.sleep(self._tick / 4)

    async def _receive_loop(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._incoming.add(writer)
        is_too_long = False
        with suppress(OSError, asyncio.IncompleteReadError, asyncio.CancelledError):
            await self._has_started.wait()
            while not self._has_failed.is_set():
                try:
                    line = await reader.readuntil()
                except asyncio.LimitOverrunError as error:
                    if not is_too_long:
                        log.warning("dropped a message of more than %d bytes", MAX_MESSAGE_BYTES)
                    is_too_long = True
                    # The rest of this line is read and dropped, so that the next message is found.
                    await reader.readexactly(error.consumed)
                    continue
                if not is_too_long:
                    self._on_line(line)
                is_too_long = False
        self._incoming.discard(writer)
        writer.close()

    def _on_line(self, line: bytes) -> None:
        try:
            match self._codec.decode(line):
                case [int(sender), *message] if len(message) < 2 and 0 <= sender < self.config.size:
                    self._last_heard[sender] = self._loop.time()
                case _:
                    raise Malformed("it is not [sender, message]")
        except Malformed as error:
            log.warning("dropped a malformed message: %s", error)
            return
        if message:
            self._step(self.deliver, int(sender), message[0])

    # Timers, choices and clock

    def start_timer(self, name: Hashable, ticks: int | None) -> None:
        self.cancel_timer(name)
        seconds = self._tick * (random.uniform(1, 3) if ticks is None else ticks)
        self._timers[name] = self._loop.call_later(seconds, self._step, self.expire, name)

    def cancel_timer(self, name: Hashable) -> None:
        if name in self._timers:
            self._timers.pop(name).cancel()

    def choose(self, options: Sequence[Any], at_random: bool) -> int:
        return random.randrange(len(options))

    def suspects(self, j: int) -> bool:
        return self._loop.time() - self._last_heard[j] > _SUSPICION_TICKS * self._tick

    def now(self) -> int:
        self._epoch = self._epoch or self._loop.time()
        return int((self._loop.time() - self._epoch) / self._tick)

    def end_request(self, is_answered: bool) -> None:
        # A reply to an earlier life of this process may still arrive, so the number is random and not counted.
        self.request_number = random.SystemRandom().getrandbits(52)


def _reject_self_connection(writer: asyncio.StreamWriter) -> None:
    """TCP can connect a socket to itself while the peer is down, which takes the peer's port. Reset it and raise."""
    if writer.get_extra_info("sockname") == writer.get_extra_info("peername"):
        writer.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        writer.transport.abort()
        raise ConnectionRefusedError
