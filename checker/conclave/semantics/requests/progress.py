"""Progress reports of a running search."""

from collections import deque
from collections.abc import Callable
from dataclasses import dataclass
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from conclave.semantics.results.outage import Outage

RATE_WINDOW_SECONDS = 3.0
"""Minimum length of the sliding window over which the rate is averaged."""


@dataclass(frozen=True)
class Progress:
    """A snapshot of a running search.

    memory: bytes in use, out of ``limit``.
    rate: recent transitions per second.
    is_reclaiming: whether the search must free memory before it can continue.
    violated: the properties with a known violation.
    """

    title: str
    states: int = 0
    transitions: int = 0
    depth: int = 0
    frontier: int = 0
    memory: int = 0
    limit: int = 0
    rate: float = 0.0
    seconds: float = 0.0
    is_reclaiming: bool = False
    violated: tuple[str, ...] = ()
    unit: str = "state"
    """What ``states`` counts."""
    has_all_states: bool = False
    """Whether the search is complete, so that this report is about building the state graph."""
    is_between_milestones: bool = False
    """Whether the counts depend on the speed of the machine, so that no verdict may depend on them."""
    activity: str = ""
    """The current activity of an engine that counts no states."""
    question: str = ""
    """The earlier question that has its turn. The counts are those of the user's, which waits meanwhile."""
    left_out: frozenset[str] = frozenset()
    """The properties that turned out not to be checked in this configuration."""
    is_promising: bool = False
    """Whether the engine will probably find a proof."""
    expected_seconds: float = 0.0
    """The explorer's forecast of its total time."""
    will_fit: bool = True
    """False if the explorer's states will probably not fit into memory."""
    concurrency: float = 0.0
    """The share of the pairs of steps that commute in every state, or 0 while the search is small."""
    runs: int = 0
    """The number of live runs that have ended."""
    work_of_runs: float = 0.0
    swept: str | None = None
    """What the sweep of live runs has covered, once it has ended."""
    outage: Outage | None = None
    describe_growth: Callable[[], str] = str
    """Says which number has kept growing in a search of actors, if any. That repeats a long history."""

    @property
    def is_milestone(self) -> bool:
        """Whether every machine makes this report, after the same work."""
        return not (self.activity or self.is_between_milestones or self.has_all_states)


ProgressCallback = Callable[[Progress], None]


class RateMeter:
    """Measures transitions per second over a sliding window. Times come from ``time.perf_counter``."""

    def __init__(self, start: float) -> None:
        self._samples: deque[tuple[float, int]] = deque([(start, 0)])

    def update(self, now: float, transitions: int) -> float:
        """Record the total number of transitions at time ``now``, which must not decrease, and return the rate."""
        if transitions < self._samples[-1][1]:  # The search was rolled back to a checkpoint.
            self._samples = deque([(self._samples[-1][0], transitions)])
        self._samples.append((now, transitions))

        # The oldest sample goes only if the rest still span the window.
        while len(self._samples) > 2 and now - self._samples[1][0] >= RATE_WINDOW_SECONDS:
            self._samples.popleft()
        then, before = self._samples[0]
        return (transitions - before) / max(now - then, 1e-6)
