"""Where the time of a check goes, for ``--plan`` and for an *unknown*. Each second counts for the innermost block."""

import time
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass

COMPILATION = "compilation"
AUDIT = "audit"
REDUCTIONS = "proofs of reductions"
WAITING = "waiting for cheaper searches"


@dataclass
class Lap:
    """``seconds`` leaves out those of the blocks within."""

    seconds: float = 0.0


_LAP: ContextVar[Lap] = ContextVar("lap")
_ACTIVITIES: ContextVar[dict[str, Lap]] = ContextVar("activities")


@contextmanager
def timing(lap: Lap) -> Iterator[None]:
    outer = _LAP.get(Lap())
    token = _LAP.set(lap)
    started = time.perf_counter()
    try:
        yield
    finally:
        elapsed = time.perf_counter() - started
        lap.seconds += elapsed
        outer.seconds -= elapsed
        _LAP.reset(token)


@contextmanager
def activity(name: str) -> Iterator[None]:
    """Count the time of a block, or of a decorated function, under this name."""
    with timing(_ACTIVITIES.get(defaultdict(Lap))[name]):
        yield


def seconds_in(name: str) -> float:
    """Return the time of an activity in the innermost recording, without its blocks that are under way."""
    return _ACTIVITIES.get({}).get(name, Lap()).seconds


@contextmanager
def recording_activities() -> Iterator[dict[str, Lap]]:
    """Record the activities of the block. An outer recording gets them at its end."""
    activities = defaultdict[str, Lap](Lap)
    token = _ACTIVITIES.set(activities)
    try:
        yield activities
    finally:
        _ACTIVITIES.reset(token)
        for name, lap in activities.items():
            _ACTIVITIES.get(defaultdict(Lap))[name].seconds += lap.seconds
