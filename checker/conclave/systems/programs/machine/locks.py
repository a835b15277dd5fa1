"""The advisory locks of one file, as flock(2) and fcntl(2) describe them. The two kinds do not see each other."""

import math
from typing import NamedTuple

WHOLE = (0, math.inf)
OF_PROCESS = -1
"""Stands in the place of an open file, for a lock of ``lockf``."""


class Lock(NamedTuple):
    """A lock on the bytes from ``start`` up to ``end``. One of ``flock`` belongs to an open file, the ``handle``."""

    process: int
    handle: int
    start: int
    end: float
    is_exclusive: bool

    def has_owner_of(self, other: Lock) -> bool:
        return (self.process, self.handle) == (other.process, other.handle)

    def excludes(self, other: Lock) -> bool:
        is_same_kind = (self.handle == OF_PROCESS) == (other.handle == OF_PROCESS)
        overlaps = self.start < other.end and other.start < self.end
        return is_same_kind and overlaps and (self.is_exclusive or other.is_exclusive) and not self.has_owner_of(other)


Locks = tuple[Lock, ...]


def without(locks: Locks, released: Lock) -> Locks:
    """Return the locks after an owner has released a range. That may cut one of its locks in two."""
    kept = []
    for lock in locks:
        if not lock.has_owner_of(released):
            kept.append(lock)
            continue
        if lock.start < released.start:
            kept.append(lock._replace(end=min(lock.end, released.start)))
        if lock.end > released.end:
            kept.append(lock._replace(start=max(lock.start, int(released.end))))
    return tuple(sorted(kept))


def with_lock(locks: Locks, taken: Lock) -> Locks:
    return tuple(sorted((*without(locks, taken), taken)))
