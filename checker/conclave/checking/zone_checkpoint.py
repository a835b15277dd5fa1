"""The checkpoint of a check by zones. It holds a snapshot of each long search, under a digest of its automaton.

The check itself does not see the option ``--checkpoint``, so it asks the same questions as without it. A resumed check
begins anew, and each search that finds its snapshot continues from there (``adapters/explorer/zones/resuming.py``).
"""

import os
import time
from collections.abc import Mapping
from contextvars import ContextVar
from dataclasses import replace
from pathlib import Path
from typing import Any

import numpy as np

from conclave.base.deadline import Cause, Deadline, uninterrupted
from conclave.checking.engine import engines
from conclave.checking.tick_features import with_tick_features
from conclave.engines.liveness.graph.csr import Int64Array
from conclave.engines.search.disk.checkpoint import HAS_ZONES, Checkpoint, Identity, read_identity
from conclave.engines.search.disk.files import RowFile
from conclave.engines.zones.snapshots import FORMAT, FORMAT_KEY, format_of
from conclave.questions.follow_up import Ask
from conclave.questions.time_method import CHECKPOINT_OPTIONS, TickFeature, method_on_one_machine
from conclave.semantics.requests.request import CHECKPOINT_SECONDS, Request
from conclave.semantics.results.verdict import Run
from conclave.workers.abandoning import Abandonable

Snapshot = dict[str, Any]
"""An entry of the manifest. Its key "files" names the file of each array, and "work" says how far the search was."""

_NO_MATCH = (
    "the checkpoint is of another model or of other options, or this version compiles the model differently, "
    "so the search began anew"
)

_SEARCH_PER_SAVE = 9
"""Each save writes all zones. With this ratio, periodic saves take at most a tenth of the time."""

_active: ContextVar[ZoneCheckpoint | None] = ContextVar("checkpoint of zones", default=None)


def check_with_checkpoint(request: Request, engine: str, check: Ask) -> Run:
    """Run ``check`` with a checkpoint of zones. A search of single states gets the options, and saves itself."""
    declared = {option.name: option for option in engines()[engine].options}
    directory, every = (request.option(declared[name]) for name in CHECKPOINT_OPTIONS)
    options = {name: value for name, value in request.options.items() if name not in CHECKPOINT_OPTIONS}
    plain = request.with_options(options)
    stored = read_identity(directory)
    if (stored and HAS_ZONES not in stored) or not method_on_one_machine(plain, engine).involves_zones:
        return check(request, engine)

    checkpoint = ZoneCheckpoint(plain, directory, CHECKPOINT_SECONDS if every is None else every)
    token = _active.set(checkpoint)
    try:
        with checkpoint.attempt:
            return checkpoint.conclude(check(plain, engine))
    finally:
        _active.reset(token)
        checkpoint.close()
    return with_tick_features(check(request, engine), checkpoint.obstacles)


def active_checkpoint() -> ZoneCheckpoint | None:
    """Return the checkpoint of the current check. A forked process has none, since a manifest has one writer."""
    checkpoint = _active.get()
    return checkpoint if checkpoint is not None and checkpoint.process == os.getpid() else None


def _identity(request: Request) -> Identity:
    from conclave.base.ray_cluster import version_digest
    from conclave.loading.dependencies import source_fingerprint

    return {
        HAS_ZONES: True,
        "title": request.title,
        "properties": ", ".join(sorted(prop.name for prop in request.selection.properties)),
        "problem": source_fingerprint(type(request.model)).digest,
        "conclave": version_digest(),
    }


class ZoneCheckpoint:
    """The snapshots in a directory. Raises ``UsageError`` if it is unusable, or belongs to another check."""

    def __init__(self, request: Request, directory: Path, every: float) -> None:
        identity = _identity(request)
        self._disk = Checkpoint(directory, identity)
        self._deadline = request.deadline
        self._every = every
        self._due = time.perf_counter() + every
        self.process = os.getpid()
        self.notes: list[str] = []
        self.attempt = Abandonable()
        self.obstacles: list[TickFeature] = []
        self._has_searches = False
        self._is_cut_short = False
        self._is_done = False

        content = self._disk.content
        self._snapshots: dict[str, Snapshot] = {}
        if content is not None and format_of(content) == FORMAT:
            self._snapshots = content["snapshots"]
        elif content is not None:
            self.notes.append("another version of Conclave has saved zones in another format, so the search began anew")
        self._unclaimed = set(self._snapshots)
        self._has_match = False

    def claim(self, key: str) -> Snapshot | None:
        """Return the snapshot that an earlier command has saved of a search, at most once."""
        self._has_searches = True
        if key not in self._unclaimed:
            return None
        self._unclaimed.remove(key)
        self._has_match = True
        return self._snapshots[key]

    def discard(self, key: str, reason: str) -> None:
        """Give up a snapshot that cannot be resumed."""
        del self._snapshots[key]
        self.notes.append(f"{reason}, so the search began anew")

    def leave_to_ticks(self, obstacle: TickFeature) -> None:
        """If zones cannot even begin, abandon the check, so that a search of ticks gets the directory."""
        if not self._has_searches and not self._snapshots:
            self._is_done = True
            self.obstacles.append(obstacle)
            self.attempt.abandon("the checkpoint needs ticks")

    def load(self, snapshot: Snapshot, arrays: Mapping[str, Int64Array]) -> None:
        """Fill the arrays from the files of a snapshot."""
        for name, array in arrays.items():
            self._disk.files[snapshot["files"][name]].read(0, array.view(np.uint64).reshape(-1, 1))

    @property
    def is_due(self) -> bool:
        return time.perf_counter() >= self._due

    def note_stop(self, cause: Cause, deadline: Deadline) -> bool:
        """Note that a search has stopped. Return whether a later command may get further, unlike after a budget."""
        is_share_of_limit = self._deadline.seconds is not None and deadline.has_grace and not deadline.is_cancelled
        may_go_on = cause is not Cause.TIME or self._deadline.is_over or is_share_of_limit
        self._is_cut_short |= may_go_on
        return may_go_on

    def save(self, key: str, snapshot: Snapshot, arrays: Mapping[str, Int64Array]) -> None:
        """Replace the snapshot of a search by a later one. If the disk fails, the earlier one stays."""
        if key in self._snapshots and self._snapshots[key]["work"] >= snapshot["work"]:
            return
        started = time.perf_counter()
        with uninterrupted():
            try:
                self._commit(key, snapshot, self._write(arrays))
            except OSError as error:
                problem = error.strerror or error
                self.notes.append(f"a checkpoint could not be written, and the search went on without: {problem}")
        ended = time.perf_counter()
        self._due = ended + max(self._every, _SEARCH_PER_SAVE * (ended - started))

    def _write(self, arrays: Mapping[str, Int64Array]) -> dict[str, RowFile]:
        files: dict[str, RowFile] = {}
        try:
            for name, array in arrays.items():
                files[name] = self._disk.store.write(1, [array.view(np.uint64).reshape(-1, 1)])
        except OSError:
            for file in files.values():
                file.path.unlink()
            raise
        return files

    def _commit(self, key: str, snapshot: Snapshot, written: Mapping[str, RowFile]) -> None:
        files = self._disk.files
        files |= {file.path.name: file for file in written.values()}
        names = {array: file.path.name for array, file in written.items()}
        snapshots = self._snapshots | {key: snapshot | {"files": names}}
        needed = [name for one in snapshots.values() for name in one["files"].values()]
        content = {"kind": "zones", FORMAT_KEY: FORMAT, "snapshots": snapshots}
        self._disk.commit(content, [files[name] for name in needed])
        self._snapshots = snapshots
        for name in files.keys() - needed:
            files.pop(name).path.unlink()

    def conclude(self, result: Run) -> Run:
        """Return the result with the notes about the checkpoint, which stays only if the check was cut short."""
        is_open = self._is_cut_short or result.interrupted or result.lacked_resources or self._deadline.is_over
        self._is_done = not is_open
        if self._unclaimed and not self._has_match and not is_open:
            self.notes.append(_NO_MATCH)
        if is_open and self._snapshots:
            self.notes.append(f"the same command goes on from the checkpoint in {self._disk.directory}")
        return replace(result, notes=(*result.notes, *dict.fromkeys(self.notes)))

    def close(self) -> None:
        """Release the directory, and remove the checkpoint if there is nothing to resume."""
        if self._is_done or not self._disk.exists:
            self._disk.remove()
        self._disk.close()
