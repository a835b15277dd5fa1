"""Saves an exact search of zones with its hulls between two slices, and resumes both.

No verdict is saved. A resumed search replays its violations, and is audited and analyzed like any other.
Each class says itself what it saves (``engines/zones/snapshots.py``). This module decides when, and in which order::

    saved = SavedSearch(checkpoint, request, space, has_hulls=False)  # restores the space
    exact = ZoneFindings(request, model, conditions, ZoneSearch(space))
    if saved.resumed_at is not None:
        saved.resume(exact, None, walks, ahead)
    for _ in exact.search.slices():
        saved.save_if_due(exact, None)
"""

from collections.abc import Mapping
from functools import partial

from conclave.base.deadline import Cause, OutOfMemory
from conclave.base.numerals import plural
from conclave.checking.adapters.explorer.zones.ahead import PiecesAhead
from conclave.checking.adapters.explorer.zones.findings import MANY_ZONES, ZoneFindings
from conclave.checking.adapters.explorer.zones.hulls import HullFindings
from conclave.checking.zone_checkpoint import Snapshot, ZoneCheckpoint
from conclave.engines.liveness.graph.csr import Int64Array
from conclave.engines.zones.audit import Visit
from conclave.engines.zones.snapshots import digest_of
from conclave.engines.zones.space import ZoneSpace
from conclave.questions.ahead import JobsAhead
from conclave.semantics.requests.request import Request

_SPARE_SLICES = 3
"""A full heap has a half-expanded zone, and cannot be saved. So a search is saved once it lacks the room for so
many of its largest slices, which allows for a next slice that is larger."""
_EXACT = "exact"
_HULLS = "hulls"


class SavedSearch:
    """The searches of one space in a checkpoint. The space must be new, and gets the saved records at once."""

    def __init__(self, checkpoint: ZoneCheckpoint, request: Request, space: ZoneSpace, has_hulls: bool) -> None:
        self._checkpoint = checkpoint
        self._deadline = request.deadline
        self._space = space
        self._key = repr((digest_of(space), sorted(request.selection.names), request.tactics.max_states, has_hulls))
        self._snapshot = self._restore_space()
        self._was_nearly_full = False
        self._memory = space.memory
        self._largest_slice = 0
        self._is_restoring = bool(self._snapshot)
        self.resumed_at: int | None = self._snapshot.get("zones")
        """The number of zones that were loaded, if any."""

    def _restore_space(self) -> Snapshot:
        space = self._space
        snapshot = self._checkpoint.claim(self._key)
        if snapshot is None:
            space.move_heap()
            return {}
        if snapshot["bytes"] > space.capacity:
            self._checkpoint.note_stop(Cause.MEMORY, self._deadline)
            raise OutOfMemory(f"out of memory for the {plural(snapshot['zones'], 'zone')} of the checkpoint")
        if not space.move_heap(snapshot["address"]):
            self._checkpoint.discard(self._key, "the checkpoint needs memory addresses that this process cannot get")
            return {}
        space.restore(snapshot["space"], partial(self._checkpoint.load, snapshot))
        return snapshot

    @property
    def has_hulls(self) -> bool:
        """Whether the snapshot has a search of hulls."""
        return _HULLS in self._snapshot

    def resume(
        self, exact: ZoneFindings, hulls: HullFindings | None, walks: PiecesAhead[list[Visit]], ahead: JobsAhead
    ) -> None:
        """Bring new searches to the point at which they were saved."""
        searches = _by_name(exact, hulls)
        for name, found in searches.items():
            found.restore_search(self._snapshot[name], partial(self._load_arrays, name))
        self._checkpoint.notes.append(f"resumed at {plural(self._snapshot['zones'], 'zone')}")

        for name, found in searches.items():
            found.verdicts |= exact.verdicts
            found.replay_violations(self._snapshot[name])
        if hulls is not None:
            hulls.restore_ending(self._snapshot[_HULLS], walks, ahead)
        self._is_restoring = False

    def _load_arrays(self, name: str, arrays: Mapping[str, Int64Array]) -> None:
        self._checkpoint.load(self._snapshot, _prefixed(name, arrays))

    def save_if_due(self, exact: ZoneFindings, hulls: HullFindings | None) -> None:
        """Save at the interval, and before the memory ends."""
        self._largest_slice = max(self._largest_slice, self._space.memory - self._memory)
        self._memory = self._space.memory
        is_nearly_full = self._memory + _SPARE_SLICES * self._largest_slice > self._space.capacity
        if self._checkpoint.is_due or (is_nearly_full and not self._was_nearly_full):
            self._save(exact, hulls)
        self._was_nearly_full = is_nearly_full

    def save_if_large(self, exact: ZoneFindings, hulls: HullFindings | None) -> None:
        """Save a search that has ended, since the check may be cut short in a later one."""
        if sum(found.search.fields.stored for found in _by_name(exact, hulls).values()) > MANY_ZONES:
            self._save(exact, hulls)

    def save_at_stop(self, cause: Cause, exact: ZoneFindings, hulls: HullFindings | None) -> None:
        """Save a search that was cut short."""
        if self._checkpoint.note_stop(cause, self._deadline):
            self._save(exact, hulls)

    def _save(self, exact: ZoneFindings, hulls: HullFindings | None) -> None:
        space = self._space
        if space.fields.obstacle or self._is_restoring or not exact.search.fields.work:
            return
        searches = _by_name(exact, hulls)
        arrays = space.arrays()
        snapshot: Snapshot = {
            "address": space.address,
            "bytes": space.memory,
            "space": space.counters(),
            "work": sum(found.search.fields.work for found in searches.values()),
            "zones": max(found.search.fields.stored for found in searches.values()),
        }
        for name, found in searches.items():
            snapshot[name] = found.progress()
            arrays |= _prefixed(name, found.search.arrays())
        self._checkpoint.save(self._key, snapshot, arrays)


def _by_name(exact: ZoneFindings, hulls: HullFindings | None) -> dict[str, ZoneFindings]:
    return {_EXACT: exact} if hulls is None else {_EXACT: exact, _HULLS: hulls}


def _prefixed(name: str, arrays: Mapping[str, Int64Array]) -> dict[str, Int64Array]:
    """Put the name of a search before the names of its arrays, as in "exact passed"."""
    return {f"{name} {table}": array for table, array in arrays.items()}
