"""A search on many machines that outlives each of them: its levels are saved now and then.

Where a part is lost, all begin again with the levels that were saved, in as many parts as there are machines for then.
Levels are saved where the command runs, as a checkpoint like any other, which one machine alone can take up, too.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from contextlib import ExitStack, suppress
from pathlib import Path

from conclave.base.deadline import NoProcessor
from conclave.base.errors import UsageError
from conclave.search.cluster.cluster_search import ClusterSearch, Crew, PartLost
from conclave.search.disk.checkpoint import Checkpoint
from conclave.search.disk.files import RowFile
from conclave.search.disk.level_start import LevelStart
from conclave.search.memory.search_problem import SearchProblem
from conclave.search.search import Status

MOST_ATTEMPTS = 4
"""Where parts are lost so often before anything more could be saved, they would be lost again."""


class LastingSearch:
    """A ``LongSearch``.

    hire: gives parts to work with, none of which has states but initial ones. checkpoint: what to go on from, if there
    is anything, and to save to. is_kept_for_user: whether it was asked for. every: seconds between two saves, about.
    """

    problem = ""

    def __init__(
        self,
        problem: SearchProblem,
        hire: Callable[[], Crew],
        checkpoint: Checkpoint,
        is_kept_for_user: bool,
        every: float,
        decided_after: int | None,
    ) -> None:
        self._subject, self._hire, self._decided_after = problem, hire, decided_after
        self._checkpoint, self._is_kept_for_user, self._every = checkpoint, is_kept_for_user, every
        self._levels: list[RowFile] = []
        self._progress: LevelStart | None = None
        self._attempts = 0
        self.notes = checkpoint.notes
        """What was lost, and what was done to go on from the checkpoint."""
        self._saving_takes = 0.0
        self.held = ExitStack()
        """What is to be closed at the end."""
        self.unsaved = ""
        """What the system said when a checkpoint could not be written; the search went on without it."""
        content = checkpoint.content
        if content is not None:
            if content["kind"] != "memory":
                raise UsageError(f"the search in {checkpoint.directory} has gone over to disk: go on without --cluster")
            self._levels = [checkpoint.files[name] for name in content["levels"]]
            self._progress = LevelStart.of_dict(content["progress"])
        self.current = self._begun()
        self.resumed = None if content is None else self.current.states
        """The states that were known from the checkpoint, if the search went on from one."""

    def advance(self, seconds: float) -> Status:
        """Explore for about so many seconds, and say what it came to so far."""
        try:
            status = self.current.advance(seconds)
            if self._checkpoint.is_in_doubt:
                self._confirm(status)
                return status
            wait = max(self._every, 10 * self._saving_takes)  # saving is not to take more than a tenth of the time
            if self.current.may_save and time.perf_counter() - self._saved_at >= wait:
                self._save()
            return status
        except PartLost:
            self.current.crew.close()
            lost_at = self.current.depth
            try:
                self.current = self._begun()
                saved_at = 0 if self._progress is None else self._progress.depth
                self.notes.append(f"a worker was lost at depth {lost_at}, and the search went on from depth {saved_at}")
            except MemoryError:
                self.current.give_up()
            except NoProcessor as late:
                self.notes.append(f"a worker was lost at depth {lost_at}; {late}")
            return self.current.status

    def go_over_to(self, step: int, check: int) -> None:
        """Other code for the same step and check is of no use to other machines."""

    def close(self, is_done: bool) -> None:
        """End it, whatever it came to; is_done: all has been found out, so that nothing is to be kept."""
        with self.held:
            self.current.crew.close()
            if is_done or not self._is_kept_for_user:
                self._checkpoint.remove()
            self._checkpoint.close()

    @property
    def directory(self) -> Path:
        """Where levels are saved."""
        return self._checkpoint.directory

    @property
    def is_kept(self) -> bool:
        """Whether there is a checkpoint to go on from."""
        return self._is_kept_for_user and self._checkpoint.exists

    # Inside

    def _begun(self) -> ClusterSearch:
        """The search, where it was saved last; ``MemoryError`` where it does not fit, or is lost each time."""
        while self._attempts < MOST_ATTEMPTS:
            self._attempts += 1
            self._saved_at = time.perf_counter()
            with suppress(PartLost):
                crew = self._hire()
                try:
                    return ClusterSearch(self._subject, crew, self._decided_after, self._levels, self._progress)
                except BaseException:
                    crew.close()
                    raise
        raise MemoryError(f"workers were killed {MOST_ATTEMPTS} times")

    def _confirm(self, status: Status) -> None:
        """Compare with a checkpoint that is in doubt; raises ``UsageError`` where it is of another model."""
        try:
            self.resumed = self._checkpoint.confirm([*self.current.level_sizes.values()], status is Status.DONE)
        except UsageError:
            self.close(is_done=False)
            raise

    def _save(self) -> None:
        begun = time.perf_counter()
        search = self.current
        try:
            progress = search.level_start()
            levels = [*self._levels]
            for level in range(len(levels), progress.depth + 1):
                levels.append(self._checkpoint.store.write(search.words, search.level_blocks(level)))
            self._checkpoint.commit_levels(levels, progress.as_dict())
            self._levels, self._progress, self._attempts = levels, progress, 0
        except OSError as problem:
            self.unsaved = str(problem)
        self._saved_at = time.perf_counter()
        self._saving_takes = self._saved_at - begun
