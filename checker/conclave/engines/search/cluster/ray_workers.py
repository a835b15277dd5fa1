"""Runs the partitions of a search as Ray actors, one per processor, which exchange states directly."""

import pickle
from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Any

import numpy as np

from conclave.base.deadline import Deadline
from conclave.base.errors import UsageError
from conclave.base.ray_cluster import RayCluster, describe_broken_machine, require_same_version
from conclave.engines.search.cluster.cluster_search import WorkerLost
from conclave.engines.search.cluster.partition import Partition, PartitionReport
from conclave.engines.search.disk.files import Words
from conclave.engines.search.memory.search_problem import SearchProblem
from conclave.engines.search.memory.sleep_sets import Footprint
from conclave.semantics.native.jit import JitModule
from conclave.semantics.native.probes import read_records

_MAX_RELAYED_FRONTIER = 20_000
"""Up to this frontier size, states are relayed through the coordinator."""

_STARTUP_SECONDS = 10.0
"""If no further worker starts within this time, the search proceeds without the rest."""


@dataclass(frozen=True)
class RemoteProblem:
    """A search problem for another machine. It carries ``assembly``, since code addresses are only valid locally."""

    assembly: str
    problem: SearchProblem
    footprints: Sequence[Footprint]
    conclave: str
    """Digest of the coordinator's version of Conclave."""


class Worker:
    """The Ray actor that holds one partition."""

    def begin(self, problem: bytes) -> None:
        """Load the problem and compile its code."""
        self._remote: RemoteProblem = pickle.loads(problem)
        require_same_version(self._remote.conclave)
        self._code = JitModule(self._remote.assembly, optimized=True)

    def assign(self, index: int, partitions: int, memory: int) -> None:
        """Create the partition, with its initial states."""
        problem = replace(self._remote.problem, step=self._code.address("step"), check=self._code.address("check"))
        self._partition = Partition(problem, index, partitions, memory, self._remote.footprints)

    def explore(self, is_next_level: bool, *received: Words) -> tuple[PartitionReport | Words, ...]:
        """Call ``Partition.explore`` and flatten the result, so that Ray can route each array separately."""
        report, rows = self._partition.explore(is_next_level, received)
        return report, *rows

    def call(self, name: str, *arguments: Any) -> Any:
        """Call ``records`` or a method of the partition."""
        owner = self if name == "records" else self._partition
        return getattr(owner, name)(*arguments)

    def records(self) -> bytes:
        """Return the coverage records of the probes in this process."""
        return read_records(self._code.address("recorded"))


class RayWorkers:
    """``Workers`` on a Ray cluster. Raises ``NoProcessor`` if none starts before the deadline.

    max_workers: None uses all free processors.
    memory: bytes that the workers may use on each machine.
    """

    def __init__(
        self, machines: RayCluster, problem: RemoteProblem, max_workers: int | None, memory: int, deadline: Deadline
    ) -> None:
        self._machines = machines
        self._ray = machines.ray
        free = max(1, machines.free)
        actor = self._ray.remote(num_cpus=1)(Worker)
        self._workers = [actor.remote() for _ in range(min(max_workers or free, free))]
        self._pending: list[Any] = []

        try:
            self._start(self._ray.put(pickle.dumps(problem)), deadline)
            self.size = len(self._workers)
            share = machines.memory(memory)
            self._results([worker.assign.remote(k, self.size, share) for k, worker in enumerate(self._workers)])
        except BaseException:
            self.close()
            raise

        self._incoming: list[list[Any]] = [[] for _ in self._workers]
        self._frontier = 0
        self._is_direct = False

    def _start(self, problem: Any, deadline: Deadline) -> None:
        """Keep only the workers that start: another job may claim a processor first, or a machine may fail."""
        calls = [worker.begin.remote(problem) for worker in self._workers]
        self._machines.wait_for_any(calls, deadline)

        ready: list[Any] = []
        while len(ready) < len(calls):
            timeout = _STARTUP_SECONDS
            if deadline.remaining is not None:
                timeout = min(timeout, deadline.remaining)
            now_ready = self._ray.wait(calls, num_returns=len(ready) + 1, timeout=timeout)[0]
            if len(now_ready) == len(ready):
                break
            ready = now_ready

        self._machines.release([worker for worker, call in zip(self._workers, calls, strict=True) if call not in ready])
        self._workers = [worker for worker, call in zip(self._workers, calls, strict=True) if call in ready]
        self._results(ready)

    def explore(self, is_next_level: bool) -> None:
        """Start the next exchange. Small levels are relayed, since all-to-all transfers would dominate their time."""
        self._is_direct = self._frontier > _MAX_RELAYED_FRONTIER
        inputs = zip(self._workers, self._incoming, strict=True)
        if not self._is_direct:
            self._pending = [worker.explore.remote(is_next_level, *rows) for worker, rows in inputs]
            return

        outputs = self.size + 1  # the report, and the rows for each partition
        results = [worker.explore.options(num_returns=outputs).remote(is_next_level, *rows) for worker, rows in inputs]
        self._pending = [result[0] for result in results]
        # These are references, so the rows travel from worker to worker.
        self._incoming = [[result[index + 1] for result in results] for index in range(self.size)]

    def reports(self, seconds: float) -> list[PartitionReport] | None:
        if len(self._ray.wait(self._pending, num_returns=self.size, timeout=seconds)[0]) < self.size:
            return None

        reports = self._results(self._pending)
        if not self._is_direct:
            reports, *outgoing = map(list, zip(*reports, strict=True))
            self._incoming = [[np.concatenate(rows)] for rows in outgoing]
        self._frontier = sum(report.unexpanded + report.next_level_size + report.sent for report in reports)
        return reports

    def call_all(self, name: str, *arguments: Any) -> list[Any]:
        # Stored once, rather than serialized for each worker.
        sent = [self._ray.put(argument) for argument in arguments]
        return self._results([worker.call.remote(name, *sent) for worker in self._workers])

    def call_one(self, partition: int, name: str, *arguments: Any) -> Any:
        return self._results([self._workers[partition].call.remote(name, *arguments)])[0]

    def close(self) -> None:
        self._machines.release(self._workers)

    def _results(self, calls: list[Any]) -> list[Any]:
        from ray.exceptions import RayError, RayTaskError

        try:
            return list(self._ray.get(calls))
        except RayError as error:
            # An error of the task itself is the caller's. A RayError as the cause means lost input.
            if isinstance(error, RayTaskError) and not isinstance(error.cause, RayError):
                raise error.cause from None
            if "ModuleNotFoundError" in str(error):
                raise UsageError(describe_broken_machine(str(error))) from None
            raise WorkerLost(str(error)) from None
