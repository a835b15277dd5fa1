"""Options with which a search survives running out of memory, a killed process or a lost machine."""

from collections.abc import Callable, Sequence
from contextlib import ExitStack
from dataclasses import dataclass, field, replace
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING

from conclave.engines.search.source_info import SourceInfo
from conclave.language.data.variant import Variant
from conclave.semantics.requests.request import CHECKPOINT_SECONDS

if TYPE_CHECKING:
    from conclave.engines.search.cluster.fault_tolerant_search import FaultTolerantSearch
    from conclave.engines.search.memory.search_problem import SearchProblem
    from conclave.engines.search.memory.sleep_sets import Footprint
    from conclave.engines.search.resumable import ResumableSearch
    from conclave.language.properties import Property
    from conclave.semantics.native.compiled import NativeSystem
    from conclave.semantics.requests.request import Request


@dataclass(frozen=True)
class Persistence:
    """The directories of a resumable search. At least one is required.

    disk: holds temporary files once memory runs out. It is ignored if there is a checkpoint.
    checkpoint: the search is saved here at intervals of about ``every`` seconds, and resumed from here.
    """

    disk: Path | None = None
    checkpoint: Path | None = None
    every: float = CHECKPOINT_SECONDS
    source: SourceInfo = field(default_factory=SourceInfo)

    def begin(
        self,
        request: Request,
        properties: Sequence[Property],
        native: NativeSystem,
        problem: SearchProblem,
        footprints: Callable[[], Sequence[Footprint]],
        decided_after: int | None,
    ) -> ResumableSearch:
        """Start or resume the search. Raises ``UsageError`` if the directory is unusable or holds something else."""
        from conclave.engines.search.checkpoint_upgrade import open_checkpoint
        from conclave.engines.search.resumable import ResumableSearch

        memory = request.memory
        threads = request.threads
        if self.checkpoint is None:
            return ResumableSearch(
                problem, memory, self.disk, threads=threads, footprints=footprints, decided_after=decided_after
            )

        checkpoint = open_checkpoint(self.checkpoint, request.title, properties, native, problem, self.source)
        try:
            return ResumableSearch(
                problem,
                memory,
                checkpoint=checkpoint,
                every=self.every,
                threads=threads,
                footprints=footprints,
                decided_after=decided_after,
            )
        except BaseException:
            checkpoint.close()
            raise


def checkpoint_sizes(directory: Path | str) -> tuple[dict[str, int], Variant]:
    """Return the open sizes and the variant recorded in the checkpoint in ``directory``, if there is one."""
    from conclave.engines.search.disk.checkpoint import read_identity
    from conclave.language.data.stored_sizes import parse_stored_sizes

    return parse_stored_sizes(read_identity(Path(directory)).get("sizes", {}))


@dataclass(frozen=True)
class OnCluster:
    """Like ``Persistence``, for the cluster at ``address``. Without a checkpoint, a temporary directory is used."""

    address: str
    checkpoint: Path | None = None
    every: float = 10.0
    source: SourceInfo = field(default_factory=SourceInfo)

    def begin(
        self,
        request: Request,
        properties: Sequence[Property],
        native: NativeSystem,
        problem: SearchProblem,
        footprints: Callable[[], Sequence[Footprint]],
        decided_after: int | None,
    ) -> FaultTolerantSearch:
        """Start or resume the search. Raises ``UsageError`` if the cluster or the checkpoint is unusable."""
        from conclave.base.ray_cluster import open_cluster, version_digest
        from conclave.engines.search.checkpoint_upgrade import open_checkpoint
        from conclave.engines.search.cluster.fault_tolerant_search import FaultTolerantSearch
        from conclave.engines.search.cluster.ray_workers import RayWorkers, RemoteProblem

        # Addresses of code mean nothing on another machine. Each worker compiles the assembly.
        remote = RemoteProblem(native.assembly, replace(problem, step=0, check=0), footprints(), version_digest())

        with ExitStack() as resources:
            cluster = resources.enter_context(open_cluster(self.address, {}, request.deadline))
            directory = self.checkpoint or Path(resources.enter_context(TemporaryDirectory(prefix="conclave-")))
            checkpoint = open_checkpoint(directory, request.title, properties, native, problem, self.source)
            resources.callback(checkpoint.close)

            def start_workers() -> RayWorkers:
                return RayWorkers(cluster, remote, request.threads, request.memory, request.deadline)

            search = FaultTolerantSearch(
                problem,
                start_workers,
                checkpoint,
                is_kept_for_user=self.checkpoint is not None,
                every=self.every,
                decided_after=decided_after,
            )
            # Up to here, an error closes the cluster and the checkpoint. From here on, closing the search does.
            search.resources = resources.pop_all()
            return search
