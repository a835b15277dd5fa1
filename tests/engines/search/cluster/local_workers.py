"""Parts of a search without a cluster: all in this process, one after the other."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from conclave.engines.search.cluster.cluster_search import WorkerLost
from conclave.engines.search.cluster.fault_tolerant_search import FaultTolerantSearch
from conclave.engines.search.cluster.partition import Partition, PartitionReport
from conclave.engines.search.disk.checkpoint import Checkpoint
from conclave.engines.search.disk.files import Words
from conclave.engines.search.memory.search_problem import SearchProblem
from conclave.engines.search.memory.sleep_sets import Footprint
from conclave.language.properties import Property
from conclave.semantics.native.compiled import NativeSystem
from conclave.semantics.requests.request import Request

MEMORY = 1 << 29


class LocalWorkers:
    """lost_after: a part is lost when it has been asked so often, in whatever way."""

    def __init__(
        self,
        problem: SearchProblem,
        footprints: Sequence[Footprint],
        size: int,
        lost_after: int | None = None,
        memory: int = MEMORY,
    ) -> None:
        self.size, self._left = size, lost_after
        self._parts = [Partition(problem, part, size, memory, footprints) for part in range(size)]
        self._incoming: list[list[Words]] = [[] for _ in self._parts]
        self._heard: list[PartitionReport] = []

    def explore(self, is_next_level: bool) -> None:
        found = [part.explore(is_next_level, rows) for part, rows in zip(self._parts, self._incoming, strict=True)]
        self._heard = [heard for heard, _ in found]
        self._incoming = [[rows[part] for _, rows in found] for part in range(self.size)]

    def reports(self, seconds: float) -> list[PartitionReport] | None:
        self._lose()
        return self._heard

    def call_all(self, name: str, *arguments: Any) -> list[Any]:
        return [self.call_one(part, name, *arguments) for part in range(self.size)]

    def call_one(self, partition: int, name: str, *arguments: Any) -> Any:
        self._lose()
        return getattr(self._parts[partition], name)(*arguments)

    def close(self) -> None:
        self._parts = []

    def _lose(self) -> None:
        if self._left is not None:
            self._left -= 1
            if self._left < 0:
                raise WorkerLost("killed by a test")


@dataclass
class InParts:
    """As ``OnCluster``. sizes: how many parts there are, at first and after each loss."""

    directory: Path
    sizes: Sequence[int] = (2,)
    losses: Sequence[int] = ()
    """After how many questions a part is lost, each time."""
    started: int = field(default=0, init=False)

    def begin(
        self,
        request: Request,
        properties: Sequence[Property],
        native: NativeSystem,
        problem: SearchProblem,
        footprints: Callable[[], Sequence[Footprint]],
        decided_after: int | None,
    ) -> FaultTolerantSearch:
        kept = Checkpoint(self.directory / "checkpoint", {"title": request.title})

        def start_workers() -> LocalWorkers:
            lost_after = self.losses[self.started] if self.started < len(self.losses) else None
            size = self.sizes[min(self.started, len(self.sizes) - 1)]
            self.started += 1
            return LocalWorkers(problem, footprints(), size, lost_after)

        return FaultTolerantSearch(problem, start_workers, kept, False, 0.0, decided_after)
