"""Iterates in a worker, for native code that cannot be interrupted."""

from collections.abc import Generator, Iterator
from itertools import islice

from conclave.base.channel import Channel
from conclave.base.deadline import Deadline, OutOfTime, under_deadline
from conclave.base.waiting import iterate_in_thread
from conclave.base.work import WorkerMeter, spend_all
from conclave.base.worker import Worker


def iterate_in_worker[T](name: str, items: Iterator[T], *expected: type[Exception]) -> Generator[T]:
    """Compute each item when it is asked for. Raises the ``expected`` exceptions, or like ``Worker.receive``."""
    meter = WorkerMeter()
    kinds: tuple[type[Exception], ...] = (*expected, OutOfTime)

    def fetch() -> list[T] | Exception:
        try:
            with under_deadline(Deadline(is_needless=meter.is_spent)):
                return [*islice(items, 1)]  # an empty list stands for the end
        except kinds as problem:
            kind = next(kind for kind in kinds if isinstance(problem, kind))  # a library's own may not pickle
            return kind(str(problem))

    def serve(channel: Channel) -> None:
        while True:
            channel.receive()
            answer = fetch()
            channel.send((answer, meter.report()))

    try:
        worker = Worker(name, lambda channel: meter.context().run(serve, channel))
    except OSError:  # no process can be started
        yield from iterate_in_thread(items)
        return

    with worker:
        while True:
            answer, work = worker.ask()
            spend_all(work)
            if isinstance(answer, Exception):
                raise answer
            if not answer:
                return
            yield from answer
