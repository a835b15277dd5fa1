"""The side searches of a check that run on a Ray cluster. The check never depends on them."""

from collections.abc import Callable, Hashable, Iterator, Mapping
from dataclasses import replace
from functools import partial
from pickle import PicklingError
from typing import Any

from conclave.base.coroutine import Send
from conclave.base.errors import UsageError
from conclave.base.numerals import plural
from conclave.base.ray_streams import Jobs, RayStreams
from conclave.checking.asking.log import PlanEntry, record, recording
from conclave.checking.asking.sent_request import SentRequest
from conclave.checking.loading.find_model import files_read
from conclave.semantics.compiler.reuse import reusing_systems
from conclave.semantics.requests.request import Request

RemoteWork = Callable[[Request], Iterator[object]]
"""It must be picklable, and so must its values."""


class ClusterTasks:
    """Connects only in ``start``, which a short check never reaches."""

    def __init__(self, address: str) -> None:
        self._address = address
        self._streams: RayStreams | None = None
        self._values: dict[Any, list[Any]] = {}
        self._problem: Exception | None = None
        self.is_unused = True

    def start(self, request: Request, work: Mapping[Any, RemoteWork], spare_work: Mapping[Any, RemoteWork]) -> None:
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

    def is_running_elsewhere(self, key: Hashable) -> bool:
        return self._streams is not None and self._streams.is_running_elsewhere(key)

    def collect(self) -> dict[Any, list[Any]]:
        """Return the values so far, by the key of their work."""
        if self._streams is not None:
            self._streams.receive(self._keep)
            self._problem = self._streams.problem
        return self._values.copy()

    def _keep(self, key: Hashable, message: tuple[list[PlanEntry], object]) -> None:
        entries, value = message
        self._values.setdefault(key, []).append(value)
        for entry in entries:
            record(replace(entry, engine=f"{entry.engine} on Ray", is_in_background=True))

    def stop(self) -> None:
        if self._streams is not None:
            self._streams.stop()

    def describe(self) -> str:
        """Return what the cluster has contributed."""
        hosts = [] if self._streams is None else list(self._streams.hosts.values())
        used = "the cluster took no side search"
        if hosts:
            used = f"the cluster took {len(hosts)} of the side searches, on {plural(len(set(hosts)), 'machine')}"
        return used if self._problem is None else f"{used}, and had a problem: {self._problem}"


def _jobs(request: SentRequest, work: Mapping[Any, RemoteWork]) -> Jobs:
    return {key: partial(_send_values, request, one) for key, one in work.items()}


def _send_values(request: SentRequest, work: RemoteWork, memory: int, send: Send) -> None:
    with recording() as entries, reusing_systems():
        for value in work(request.load(memory)):
            send((entries.copy(), value))
            entries.clear()
