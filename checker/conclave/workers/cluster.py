"""Workers on a Ray cluster for the tasks of a check. The check never depends on them."""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from functools import partial
from pickle import PicklingError

from conclave.base.coroutine import Send
from conclave.base.errors import UsageError
from conclave.base.numerals import plural
from conclave.base.ray_streams import Jobs, RayStreams
from conclave.base.work import Tally
from conclave.loading.find_model import files_read
from conclave.semantics.requests.request import Request
from conclave.workers.sent_request import SentRequest
from conclave.workers.task import Message, Task, send_values

RemoteWork = Callable[[Request], Iterator[object]]
"""It must be picklable."""


class ClusterWorkers:
    """Connects only in ``start``, which a short check never reaches. Its keys are the names of the tasks."""

    def __init__(self, address: str) -> None:
        self._address = address
        self._streams: RayStreams | None = None
        self._problem: Exception | None = None
        self.is_unused = True

    def start(self, request: Request, work: Mapping[str, RemoteWork], spare_work: Mapping[str, RemoteWork]) -> None:
        """Start the work in its order. ``spare_work`` fills the processors that remain."""
        self.is_unused = False
        try:
            jobs = partial(_jobs, SentRequest(request))
            self._streams = RayStreams(self._address, files_read(), jobs(work), jobs(spare_work), request.memory)
        except (UsageError, OSError, PicklingError) as problem:
            self._problem = problem

    @property
    def is_alive(self) -> bool:
        return self._streams is not None and not self._streams.is_finished

    def is_running_elsewhere(self, name: str) -> bool:
        return self._streams is not None and self._streams.is_running_elsewhere(name)

    def deliver(self, tasks: Mapping[str, Task]) -> None:
        """Give each task the messages that have arrived for it."""

        def take(name: str, message: Message) -> None:
            entries = [replace(entry, engine=f"{entry.engine} on Ray") for entry in message.entries]
            tasks[name].take(message._replace(entries=entries))

        if self._streams is not None:
            self._streams.receive(take)
            self._problem = self._streams.problem

    def stop(self) -> None:
        if self._streams is not None:
            self._streams.stop()

    def describe(self) -> str:
        """Return what the cluster has contributed."""
        hosts = [] if self._streams is None else list(self._streams.hosts.values())
        used = "the cluster took no attempt"
        if hosts:
            used = f"the cluster took {len(hosts)} of the attempts, on {plural(len(set(hosts)), 'machine')}"
        return used if self._problem is None else f"{used}, and had a problem: {self._problem}"


def _jobs(request: SentRequest, work: Mapping[str, RemoteWork]) -> Jobs:
    return {name: partial(_serve, name, request, one) for name, one in work.items()}


def _serve(name: str, request: SentRequest, work: RemoteWork, memory: int, send: Send) -> None:
    send_values(name, partial(work, request.load(memory)), Tally(), True, send)
