"""How a search is to outlive memory, the process that runs it, or the machine."""

from __future__ import annotations

import math
import tempfile
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from conclave.language.properties import Property
    from conclave.native.compiled import Native
    from conclave.runs.request import Request
    from conclave.search.cluster.lasting_search import LastingSearch
    from conclave.search.memory.search_problem import SearchProblem
    from conclave.search.memory.sleep_sets import Footprint
    from conclave.search.resumable import ResumableSearch

EVERY = 60.0
"""Seconds between two checkpoints, about, unless told otherwise."""


@dataclass(frozen=True)
class Source:
    """What is known of the text of a model; by default nothing.

    digest: of its code; empty if the text does not tell all that the model depends on. edited_at: when the last of the
    user's files was changed. corrected_after: the releases in which a shipped model in it had other steps.
    """

    digest: str = ""
    edited_at: float = math.inf
    corrected_after: frozenset[str] = frozenset()


@dataclass(frozen=True)
class Persistence:
    """disk: a directory for files where memory ends, removed at the end. checkpoint: a directory to keep the search in,
    and to go on from if it is kept there; where memory ends it holds the files too. every: seconds between two saves.

    At least one of the directories must be given; with a checkpoint, ``disk`` is not looked at.
    """

    disk: Path | None = None
    checkpoint: Path | None = None
    every: float = EVERY
    source: Source = Source()

    def begin(
        self,
        request: Request,
        properties: Sequence[Property],
        native: Native,
        problem: SearchProblem,
        footprints: Callable[[], Sequence[Footprint]],
        decided_after: int | None,
    ) -> ResumableSearch:
        """The search, begun or taken up again.

        Raises ``UsageError`` where the directory holds something else, or cannot be used.
        """
        from conclave.search.adoption import checkpoint_of
        from conclave.search.resumable import ResumableSearch

        memory, threads = request.memory, request.threads
        if self.checkpoint is None:
            return ResumableSearch(
                problem, memory, self.disk, threads=threads, footprints=footprints, decided_after=decided_after
            )
        kept = checkpoint_of(self.checkpoint, request.title, properties, native, problem, self.source)
        try:
            return ResumableSearch(problem, memory, None, kept, self.every, threads, footprints, decided_after)
        except BaseException:
            kept.close()
            raise


def sizes_kept(directory: Path | str) -> dict[str, int]:
    """The sizes that had been found when the checkpoint in a directory was written, if there is one."""
    from conclave.search.disk.checkpoint import identity_in

    sizes: dict[str, int] = identity_in(Path(directory)).get("sizes", {})
    return sizes


@dataclass(frozen=True)
class OnCluster:
    """As ``Persistence``, spread over the machines of a cluster.

    address: of the cluster. checkpoint: where levels are saved; a temporary directory if None. every: seconds between
    two saves, about.
    """

    address: str
    checkpoint: Path | None = None
    every: float = 10.0
    source: Source = Source()

    def begin(
        self,
        request: Request,
        properties: Sequence[Property],
        native: Native,
        problem: SearchProblem,
        footprints: Callable[[], Sequence[Footprint]],
        decided_after: int | None,
    ) -> LastingSearch:
        """The search, begun or taken up again; raises ``UsageError`` where there is no cluster or no checkpoint."""
        from conclave.base.machines import machines, own_digest
        from conclave.search.adoption import checkpoint_of
        from conclave.search.cluster.lasting_search import LastingSearch
        from conclave.search.cluster.ray_crew import PartedProblem, RayCrew

        asked = PartedProblem(native.assembly, replace(problem, step=0, check=0), footprints(), own_digest())
        with ExitStack() as held:
            there = held.enter_context(machines(self.address, {}, request.deadline))
            directory = self.checkpoint or Path(held.enter_context(tempfile.TemporaryDirectory(prefix="conclave-")))
            kept = checkpoint_of(directory, request.title, properties, native, problem, self.source)
            held.callback(kept.close)

            def hire() -> RayCrew:
                return RayCrew(there, asked, request.threads, request.memory, request.deadline)

            found = LastingSearch(problem, hire, kept, self.checkpoint is not None, self.every, decided_after)
            found.held = held.pop_all()
            return found
