"""Jobs on a Ray cluster that yield values, for a process that has work of its own and never waits for them.

A process that is connected to Ray must not fork. So a worker, the *gateway*, holds the connection and passes the values
on. Ray ends the jobs when the gateway ends.
"""

import os
import signal
import socket
from collections.abc import Callable, Hashable, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from enum import Enum, auto
from functools import partial
from itertools import islice
from pathlib import Path
from typing import Any

from conclave.base.channel import Channel
from conclave.base.coroutine import Coroutine, Send
from conclave.base.deadline import GaveUp, uninterrupted
from conclave.base.errors import ConclaveError
from conclave.base.process_memory import with_descendants
from conclave.base.ray_cluster import open_cluster
from conclave.base.stack import call_on_large_stack
from conclave.base.worker import FreshWorker

Job = Callable[[int, Send], None]
"""Takes the bytes that it may use, and a function that sends a value. It must be picklable."""
Jobs = Mapping[Any, Job]


class _Event(Enum):
    START = auto()
    VALUE = auto()
    END = auto()


class RayStreams:
    """Starts the jobs in their order, one on each processor. Raises ``OSError`` if the gateway cannot start.

    spare_jobs: only as many of them run as the other jobs leave processors free.
    memory: the bytes that the jobs may use on each machine.
    """

    def __init__(self, address: str, files: Mapping[Path, bytes], jobs: Jobs, spare_jobs: Jobs, memory: int) -> None:
        self._gateway = FreshWorker("the Ray client", partial(_relay, address, files, jobs, spare_jobs, memory))
        self.hosts: dict[Hashable, str] = {}
        """The machine of each job that has started."""
        self.problem: Exception | None = None
        """The first that has ended a job, or all of them."""
        self._ended: set[Hashable] = set()

    @property
    def is_finished(self) -> bool:
        return self._gateway.is_finished

    def is_running_elsewhere(self, key: Hashable) -> bool:
        is_running = key in self.hosts and key not in self._ended and not self.is_finished
        return is_running and self.hosts[key] != socket.gethostname()

    def receive(self, on_value: Callable[[Any, Any], None]) -> None:
        """Pass on each value that has arrived, after the key of its job."""
        with uninterrupted():
            try:
                for key, event, content in self._gateway.messages():
                    if event is _Event.START:
                        self.hosts[key] = content
                    elif event is _Event.VALUE:
                        on_value(key, content)
                    else:
                        self._ended.add(key)
                        self.problem = self.problem or content
            except (GaveUp, ConclaveError) as problem:
                self.problem = self.problem or problem

    def stop(self) -> None:
        """End the gateway with the local cluster that it may have started, whose agents would linger."""
        if self.is_finished:
            return
        with uninterrupted():
            for process in with_descendants(self._gateway.pid):
                with suppress(ProcessLookupError):
                    os.kill(process, signal.SIGKILL)
            self._gateway.stop()


def _relay(address: str, files: Mapping[Path, bytes], jobs: Jobs, spare: Jobs, memory: int, channel: Channel) -> None:
    with open_cluster(address, files) as cluster:
        chosen = [*jobs.items(), *islice(spare.items(), max(0, cluster.free - len(jobs)))]
        share = min(cluster.memory(memory), cluster.memory())
        with ThreadPoolExecutor(cluster.processors) as threads:
            for key, job in chosen:
                threads.submit(_relay_job, key, cluster.stream(_events, job, share), channel)


def _relay_job(key: Hashable, events: Iterator[tuple[_Event, object]], channel: Channel) -> None:
    try:
        for event, content in events:
            channel.send((key, event, content))
    except Exception as problem:
        summary = str(problem).rpartition("\n")[2]  # without a traceback
        channel.send((key, _Event.END, GaveUp(summary)))
    else:
        channel.send((key, _Event.END, None))


def _events(job: Job, memory: int) -> Iterator[tuple[_Event, object]]:
    """Run a job on a machine of the cluster."""
    yield _Event.START, socket.gethostname()
    work = Coroutine("a search", lambda send: call_on_large_stack(partial(job, memory, send)))
    while not work.is_finished:
        work.take_turn()
        yield from ((_Event.VALUE, value) for value in work.messages())
