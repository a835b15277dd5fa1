"""A search that starts in memory, moves to disk when memory runs out, and saves checkpoints periodically.

``ResumableSearch`` drives a ``MemorySearch`` or a ``DiskSearch``. Complete levels are what the two have in common: the
move to disk copies them (``handover.py``), and repeats the expansion of the last one. Part of the memory is set aside
for that move. A checkpoint of a search in memory consists of the same levels, so it can be resumed in either place. A
search on disk saves a snapshot of its files.

If the disk fails, a search on disk ends with OUT_OF_DISK. One in memory continues without its checkpoint.
"""

import tempfile
import time
from collections.abc import Callable, Sequence
from contextlib import nullcontext
from dataclasses import replace
from math import inf
from pathlib import Path
from typing import Any

from conclave.base.deadline import uninterrupted
from conclave.base.errors import UsageError
from conclave.base.thresholds import has_low_thresholds
from conclave.engines.search.disk.checkpoint import Checkpoint
from conclave.engines.search.disk.disk_search import DiskSearch
from conclave.engines.search.disk.files import FileStore, RowFile
from conclave.engines.search.disk.level_start import LevelStart, level_start_of
from conclave.engines.search.handover import complete_levels, level_blocks, restore_levels
from conclave.engines.search.memory.memory_search import MemorySearch
from conclave.engines.search.memory.search_problem import SearchProblem
from conclave.engines.search.memory.sleep_sets import Footprint
from conclave.engines.search.search import Search, SearchStatus


class ResumableSearch:
    """A ``PersistentSearch`` on one machine. Raises ``UsageError`` if the disk is unusable.

    disk: directory for temporary files once ``memory`` bytes are exhausted.
    checkpoint: resumed if it exists, and saved at intervals of about ``every`` seconds. It also holds the files.
    """

    def __init__(
        self,
        problem: SearchProblem,
        memory: int,
        disk: Path | None = None,
        checkpoint: Checkpoint | None = None,
        every: float = 60.0,
        threads: int | None = None,
        footprints: Callable[[], Sequence[Footprint]] | None = None,
        decided_after: int | None = None,
    ) -> None:
        self._problem = problem
        self._memory = memory
        self._threads = threads
        self._footprints = footprints
        self._checkpoint = checkpoint
        self._every = every
        self._decided_after = decided_after

        self.directory = disk if checkpoint is None else checkpoint.directory
        self._temporary = _temporary_directory(disk) if disk is not None else None
        if self._temporary is not None:
            self._store = FileStore(Path(self._temporary.name), durable=False)
        elif checkpoint is not None:
            self._store = checkpoint.store

        self._levels: list[RowFile] = []
        """The levels saved in the checkpoint, while the search is in memory."""
        self._saved_at = time.perf_counter()
        self._save_seconds = 0.0
        self._is_consistent = True
        """False during work that an interrupt would leave half done. Such a search must not be saved."""

        self.resumed: int | None = None
        self.disk_error = ""
        self.notes: list[str] = [] if checkpoint is None else checkpoint.notes
        self.save_error = ""

        self._in_memory: MemorySearch | None = None
        self._on_disk: DiskSearch | None = None
        if checkpoint is not None and checkpoint.content is not None:
            self._resume(checkpoint.content, checkpoint.files)
            return
        try:
            self._in_memory = self._memory_search()
        except MemoryError:
            self._on_disk = self._disk_search(memory)
            self._on_disk.begin()

    @property
    def current(self) -> Search:
        search = self._on_disk or self._in_memory
        assert search is not None
        return search

    def advance(self, seconds: float) -> SearchStatus:
        try:
            status = self._run_slice(seconds)
            # With low thresholds, even a small search moves to disk.
            moves_early = status is SearchStatus.RUNNING and has_low_thresholds() and not self.current.is_resizing
            if (status is SearchStatus.OUT_OF_MEMORY or moves_early) and self._in_memory is not None:
                self._move_to_disk(self._in_memory)
                status = self.current.status
        except OSError as error:
            self.disk_error = str(error)
            return SearchStatus.OUT_OF_DISK

        if self._checkpoint is not None and self._checkpoint.is_unconfirmed:
            self._confirm(self._checkpoint, status)

        # Spend at most a tenth of the time on saving.
        wait = max(self._every, 10 * self._save_seconds)
        if status is SearchStatus.RUNNING and time.perf_counter() - self._saved_at >= wait:
            try:
                self._save()
            except OSError as error:
                # A search on disk needs that disk to go on. One in memory only lacks a checkpoint.
                if self._on_disk is not None:
                    self.disk_error = str(error)
                    return SearchStatus.OUT_OF_DISK
                self.save_error = str(error)
                self._saved_at = time.perf_counter()
        return status

    def replace_code(self, step: int, check: int) -> None:
        self._problem = replace(self._problem, step=step, check=check)
        self.current.replace_code(step, check)

    def save_at_stop(self) -> None:
        if self._is_consistent and self.current.status is SearchStatus.RUNNING:
            try:
                self._save()
            except OSError as error:
                self.save_error = str(error)

    def close(self, is_done: bool) -> None:
        if self._on_disk is not None:
            self._on_disk.close()
        if self._temporary is not None:
            self._temporary.cleanup()
        if self._checkpoint is not None:
            if is_done:
                self._checkpoint.remove()
            self._checkpoint.close()

    @property
    def has_checkpoint(self) -> bool:
        return self._checkpoint is not None and self._checkpoint.exists

    # Internals

    def _run_slice(self, seconds: float) -> SearchStatus:
        # Ctrl-C waits for the end of a slice in memory. One on disk may merge files for minutes.
        defers_interrupts = self._checkpoint is not None and self._on_disk is None
        with uninterrupted() if defers_interrupts else nullcontext():
            self._is_consistent = False
            status = self.current.advance(seconds)
            self._is_consistent = True
        return status

    def _memory_search(self) -> MemorySearch:
        memory = self._memory - _reserved_bytes(self._memory)
        return MemorySearch(self._problem, memory, self._decided_after, self._threads, self._footprints)

    def _disk_search(self, memory: int) -> DiskSearch:
        return DiskSearch(self._problem, memory, self._store, self._footprints, self._decided_after is not None)

    def _move_to_disk(self, search: MemorySearch) -> None:
        self._is_consistent = False
        # The search in memory is alive until it has been copied, so only the reserve is free.
        on_disk = self._disk_search(_reserved_bytes(self._memory))
        on_disk.take_over(complete_levels(search), level_start_of(search))
        self._drop_saved_levels()
        self._on_disk = on_disk
        self._in_memory = None
        on_disk.set_memory_limit(self._memory)
        self._is_consistent = True
        self._saved_at = -inf  # a save is due, since Ctrl-C rarely finds a search on disk between two slices

    def _drop_saved_levels(self) -> None:
        if self._checkpoint is not None:
            for level in self._levels:
                self._checkpoint.store.drop(level)
        self._levels = []

    def _resume(self, content: dict[str, Any], files: dict[str, RowFile]) -> None:
        if content["kind"] == "disk":
            self._on_disk = self._disk_search(self._memory)
            self._on_disk.restore(content["search"], files)
        else:
            self._levels = [files[name] for name in content["levels"]]
            progress = LevelStart.from_dict(content["progress"])
            try:
                search = self._memory_search()
                restore_levels(search, self._levels, progress)
                self._in_memory = search
            except MemoryError:
                self._on_disk = self._disk_search(self._memory)
                self._on_disk.take_over((level.blocks() for level in self._levels), progress)
                self._drop_saved_levels()
        self.resumed = self.current.states

    def _confirm(self, checkpoint: Checkpoint, status: SearchStatus) -> None:
        """Compare level sizes with an unconfirmed checkpoint. Raises ``UsageError`` if they differ."""
        try:
            self.resumed = checkpoint.confirm(self.current.level_sizes, status is SearchStatus.DONE)
        except UsageError:
            self.close(is_done=False)
            raise

    def _save(self) -> None:
        """Write a checkpoint, if one was requested and the search can resume from this point."""
        if self._checkpoint is None or self._checkpoint.is_unconfirmed:
            return

        started = time.perf_counter()
        if self._in_memory is not None:
            search = self._in_memory
            # A complete level never changes, so only the new ones are written.
            for level in range(len(self._levels), search.depth + 1):
                self._levels.append(self._checkpoint.store.write(search.words, level_blocks(search, level)))
            self._checkpoint.commit_levels(self._levels, level_start_of(search).as_dict())
        elif self._on_disk is not None and self._on_disk.can_save:
            self._is_consistent = False
            saved = self._on_disk.snapshot()
            self._checkpoint.commit({"kind": "disk", "search": saved}, self._on_disk.files)
            self._is_consistent = True
        else:
            return

        self._saved_at = time.perf_counter()
        self._save_seconds = self._saved_at - started


def _temporary_directory(disk: Path) -> tempfile.TemporaryDirectory[str]:
    """Create the directory up front, so that an unusable disk is reported early."""
    try:
        disk.mkdir(parents=True, exist_ok=True)
        return tempfile.TemporaryDirectory(prefix="conclave-", dir=disk)
    except OSError as error:
        raise UsageError(f"--disk {disk} cannot be used: {error}") from None


def _reserved_bytes(memory: int) -> int:
    """Return the memory set aside for the move to disk."""
    return max(memory // 16, min(memory // 4, 16 << 20))
