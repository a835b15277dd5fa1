"""A distributed search that survives the loss of workers by saving its levels periodically.

If a worker is lost, the search restarts from the saved levels on the machines that remain. The coordinator stores the
levels as an ordinary checkpoint, which a single machine can also resume.
"""

import time
from collections.abc import Callable
from contextlib import ExitStack, suppress

from conclave.base.deadline import NoProcessor
from conclave.base.errors import UsageError
from conclave.engines.search.cluster.cluster_search import ClusterSearch, WorkerLost, Workers
from conclave.engines.search.disk.checkpoint import Checkpoint
from conclave.engines.search.disk.files import RowFile
from conclave.engines.search.disk.level_start import LevelStart
from conclave.engines.search.memory.search_problem import SearchProblem
from conclave.engines.search.search import SearchStatus

MAX_ATTEMPTS = 4
"""Restarts without an intervening save after which the search gives up."""


class FaultTolerantSearch:
    """A ``PersistentSearch`` on a cluster.

    start_workers: returns new workers, which hold only the initial states.
    is_kept_for_user: whether the user requested the checkpoint; otherwise it is removed at the end.
    every: approximate seconds between saves.
    """

    disk_error = ""

    def __init__(
        self,
        problem: SearchProblem,
        start_workers: Callable[[], Workers],
        checkpoint: Checkpoint,
        is_kept_for_user: bool,
        every: float,
        decided_after: int | None,
    ) -> None:
        self._problem = problem
        self._start_workers = start_workers
        self._decided_after = decided_after
        self._checkpoint = checkpoint
        self._is_kept_for_user = is_kept_for_user
        self._every = every

        self._levels: list[RowFile] = []
        self._progress: LevelStart | None = None
        self._attempts = 0

        self.directory = checkpoint.directory
        self.notes = checkpoint.notes
        self._save_seconds = 0.0
        self.resources = ExitStack()
        self.save_error = ""

        content = checkpoint.content
        if content is not None:
            if content["kind"] != "memory":
                raise UsageError(f"the search in {checkpoint.directory} has gone over to disk: go on without --cluster")
            self._levels = [checkpoint.files[name] for name in content["levels"]]
            self._progress = LevelStart.from_dict(content["progress"])

        self.current = self._restart()
        self.resumed = None if content is None else self.current.states

    def advance(self, seconds: float) -> SearchStatus:
        try:
            status = self.current.advance(seconds)
            if self._checkpoint.is_unconfirmed:
                self._confirm(status)
                return status

            wait = max(self._every, 10 * self._save_seconds)  # spend at most a tenth of the time on saving
            if self.current.can_save and time.perf_counter() - self._saved_at >= wait:
                self._save()
            return status
        except WorkerLost:
            self._recover()
            return self.current.status

    def replace_code(self, step: int, check: int) -> None:
        """Do nothing: local code addresses are meaningless on other machines."""

    def save_at_stop(self) -> None:
        """Do nothing: an interrupt may leave the workers in the middle of an exchange."""

    def close(self, is_done: bool) -> None:
        with self.resources:
            self.current.workers.close()
            if is_done or not self._is_kept_for_user:
                self._checkpoint.remove()
            self._checkpoint.close()

    @property
    def has_checkpoint(self) -> bool:
        return self._is_kept_for_user and self._checkpoint.exists

    # Internals

    def _recover(self) -> None:
        """Go on from the last save with new workers, after one was lost."""
        self.current.workers.close()
        lost_at = self.current.depth

        try:
            self.current = self._restart()
            saved_at = 0 if self._progress is None else self._progress.depth
            self.notes.append(f"a worker was lost at depth {lost_at}, and the search went on from depth {saved_at}")
        except MemoryError:
            self.current.mark_out_of_memory()
        except NoProcessor as error:
            self.notes.append(f"a worker was lost at depth {lost_at}; {error}")

    def _restart(self) -> ClusterSearch:
        """Start a search from the last save. Raises ``MemoryError`` if it does not fit or keeps losing workers."""
        while self._attempts < MAX_ATTEMPTS:
            self._attempts += 1
            self._saved_at = time.perf_counter()

            # A worker may be lost during the restart, too.
            with suppress(WorkerLost):
                workers = self._start_workers()
                try:
                    return ClusterSearch(self._problem, workers, self._decided_after, self._levels, self._progress)
                except BaseException:
                    workers.close()
                    raise
        raise MemoryError(f"workers were killed {MAX_ATTEMPTS} times")

    def _confirm(self, status: SearchStatus) -> None:
        """Compare level sizes with an unconfirmed checkpoint. Raises ``UsageError`` if they differ."""
        try:
            self.resumed = self._checkpoint.confirm(self.current.level_sizes, status is SearchStatus.DONE)
        except UsageError:
            self.close(is_done=False)
            raise

    def _save(self) -> None:
        started = time.perf_counter()
        search = self.current

        try:
            progress = search.level_start()
            # A copy, so that a restart never uses the levels of a save that failed.
            levels = [*self._levels]
            for level in range(len(levels), progress.depth + 1):
                levels.append(self._checkpoint.store.write(search.words, search.level_blocks(level)))
            self._checkpoint.commit_levels(levels, progress.as_dict())
            self._levels = levels
            self._progress = progress
            self._attempts = 0
        except OSError as error:
            self.save_error = str(error)

        self._saved_at = time.perf_counter()
        self._save_seconds = self._saved_at - started
