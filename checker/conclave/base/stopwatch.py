"""Where the time of a check goes, for ``conclave run --plan``. Each second counts for the innermost block."""

import time
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass

COMPILATION = "compilation"
AUDIT = "audit"
REDUCTIONS = "proofs of reductions"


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


@contextmanager
def recording_activities() -> Iterator[dict[str, Lap]]:
    activities = defaultdict[str, Lap](Lap)
    token = _ACTIVITIES.set(activities)
    try:
        yield activities
    finally:
        _ACTIVITIES.reset(token)
