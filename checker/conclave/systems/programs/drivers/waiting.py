"""Executed within ``psycopg.waiting``, whose functions wake up every 0.1 s to notice Ctrl-C.

That would become the tick of everything. These wait only for the socket, and for a timeout that the program has set.
"""

import asyncio
import select
from collections.abc import Generator
from contextlib import closing
from selectors import EVENT_READ, EVENT_WRITE
from time import monotonic
from typing import Any

from psycopg import errors

from conclave.systems.programs import departures
from conclave.systems.programs.machine.scheduler import assume

_DEFAULT_CONNECT_TIMEOUT = 130

_Operation = Generator[Any, Any, Any]
"""Yields the events that it waits for; while it connects, with the socket."""


def wait(gen: _Operation, fileno: int | None, interval: float = 0, timeout: float | None = None) -> Any:
    deadline = None if timeout is None else monotonic() + timeout
    try:
        wanted = next(gen)
        while True:
            socket, events = wanted if fileno is None else (fileno, wanted)
            wanted = gen.send(_in_time(_events(socket, events, _left(deadline))))
    except StopIteration as end:
        return end.value


async def wait_async(gen: _Operation, fileno: int | None, interval: float = 0, timeout: float | None = None) -> Any:
    deadline = None if timeout is None else monotonic() + timeout
    try:
        wanted = next(gen)
        while True:
            socket, events = wanted if fileno is None else (fileno, wanted)
            await _until_ready(socket, events, _left(deadline))
            wanted = gen.send(_in_time(_events(socket, events, 0)))
    except StopIteration as end:
        return end.value


def wait_conn(gen: _Operation, interval: float = 0, timeout: float | None = None) -> Any:
    with closing(gen):
        return wait(gen, None, timeout=_unless_default(timeout))


async def wait_conn_async(gen: _Operation, interval: float = 0, timeout: float | None = None) -> Any:
    with closing(gen):
        return await wait_async(gen, None, timeout=_unless_default(timeout))


def _unless_default(timeout: float | None) -> float | None:
    if timeout != _DEFAULT_CONNECT_TIMEOUT:
        return timeout
    assume(departures.PSYCOPG_TIMEOUT.format(seconds=timeout))
    return None


def _left(deadline: float | None) -> float | None:
    return None if deadline is None else max(deadline - monotonic(), 0)


def _in_time(events: int) -> int:
    if not events:
        raise errors._WaitTimeout("wait timeout expired")
    return events


def _events(socket: int, wanted: int, timeout: float | None) -> int:
    readers = [socket] if wanted & EVENT_READ else []
    writers = [socket] if wanted & EVENT_WRITE else []
    try:
        readers, writers, _ = select.select(readers, writers, [], timeout)
    except OSError as error:
        raise errors.OperationalError("connection socket closed") from error
    return EVENT_READ * len(readers) | EVENT_WRITE * len(writers)


async def _until_ready(socket: int, wanted: int, timeout: float | None) -> None:
    loop = asyncio.get_running_loop()
    ready = asyncio.Event()
    timer = None if timeout is None else loop.call_later(timeout, ready.set)
    if wanted & EVENT_READ:
        loop.add_reader(socket, ready.set)
    if wanted & EVENT_WRITE:
        loop.add_writer(socket, ready.set)
    try:
        await ready.wait()
    finally:
        loop.remove_reader(socket)
        loop.remove_writer(socket)
        if timer:
            timer.cancel()
