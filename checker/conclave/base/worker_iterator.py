"""Iterates in a worker, for native code that cannot be interrupted."""

from collections.abc import Generator, Iterator
from contextvars import Context
from itertools import islice
from typing import TypeVar

from conclave.base.channel import Channel
from conclave.base.waiting import iterate_in_thread
from conclave.base.worker import Worker

T = TypeVar("T")


def iterate_in_worker(name: str, items: Iterator[T], *expected: type[Exception]) -> Generator[T, None, None]:
    """Compute each item when it is asked for. Raises the ``expected`` exceptions, or like ``Worker.receive``."""

    def serve(channel: Channel) -> None:
        while True:
            channel.receive()
            try:
                channel.send([*islice(items, 1)])  # an empty list stands for the end
            except expected as problem:
                kind = next(kind for kind in expected if isinstance(problem, kind))  # a library's own may not pickle
                channel.send(kind(str(problem)))

    try:
        worker = Worker(name, lambda channel: Context().run(serve, channel))
    except OSError:  # no process can be started
        yield from iterate_in_thread(items)
        return

    with worker:
        while answer := worker.ask():
            if isinstance(answer, Exception):
                raise answer
            yield from answer
