"""Estimates the final number of states of a breadth-first search from how its growth has slowed.

Level sizes usually follow a bell curve. The squared growth rate then falls linearly in the logarithm of the number of
states found, and the search ends roughly where a least-squares fit reaches 0. Most searches have a longer tail, so the
estimate tends to be low.

The forecast sets the budget of the explorer's speculative work: detecting symmetry and optimizing the code.
"""

import math
from collections.abc import Hashable
from copy import deepcopy
from dataclasses import dataclass, field, replace

from conclave.semantics.requests.progress import Progress

_WINDOW = math.log(30)
"""The fit uses the samples since the search had 30 times fewer states."""
_MAX_STATES = 1e30
_MIN_SAMPLES = 8
_MIN_SAMPLE_DISTANCE = 0.01
"""In the logarithm of the number of states, so that frequent reports do not outweigh the others."""
_MIN_STATES = 50_000
"""In the first levels, even a small search grows fast."""
_USUAL_SLOPE = 5
"""Stands in for the fit while there are few samples. The questions of ``benchmarks.default`` have 3 to 30 and more."""
_TAIL_FACTOR = 2
"""The states that are still to come are about this many times the estimate."""
_GRAPH_FACTOR = 2
_GRAPH_SECONDS_PER_STATE = 1.5e-6
"""Temporal properties take about this many times as long as the search, but no longer for a model with slow steps."""
_MAX_STATE_BYTES = 25
"""Memory per forecast state. A state takes 10 to 16 bytes, and the forecast is too low by at least half."""
SPECULATION_SHARE = 0.25
"""The share of its expected time by which speculative work may delay a search."""
SLOWDOWN = 1 / 3
"""Seconds that the explorer loses for each second in which another process shares its cores."""
PROOF_SHARE = 1 / 3
"""The share of a check with durations that all proofs of reductions may take."""
PREPARATION_SECONDS = 1.0
"""What comes before a search that grows long: mostly its compilation."""


@dataclass
class ProofAccount:
    """The searches of a check earn the work that the proofs of their reductions spend, in nominal seconds."""

    earned: float = 0.0
    spent: dict[str, float] = field(default_factory=dict)
    """By the name of the proof."""
    failed_limit: float = 0.0
    """The work of the last attempt at the symmetry of zones that was cut short."""
    searched: float = 0.0
    """The work of the current search."""

    @property
    def allowed(self) -> float:
        return self.earned * PROOF_SHARE / (1 - PROOF_SHARE)

    @property
    def credit(self) -> float:
        return self.allowed - sum(self.spent.values())

    def begin_search(self) -> None:
        self.earned += PREPARATION_SECONDS
        self.searched = 0.0

    def note_search(self, seconds: float) -> None:
        """Record the work of the current search so far. It falls when that search begins again."""
        self.earned += max(seconds - self.searched, 0.0)
        self.searched = seconds

    def charge(self, proof: str, seconds: float) -> None:
        self.spent[proof] = self.spent.get(proof, 0.0) + seconds

    def include(self, other: ProofAccount) -> None:
        self.earned += other.earned
        for proof, seconds in other.spent.items():
            self.charge(proof, seconds)


@dataclass
class SearchHistory:
    """What the earlier searches and rounds of sizes of one check have learned, and what their speculation has cost."""

    spent: float = 0.0
    explorer: Progress | None = None
    """The explorer's latest report."""
    compiled: int = 0
    """The work of the compiler so far; see ``semantics/compiler/meter.py``."""
    expected_states: float = 0
    """What the searches so far suggest as the size of the model. Larger sizes never make it smaller."""
    drops_messages: bool = False
    """Whether a search has found it worthwhile to drop obsolete messages, so that the next one does so at once."""
    symmetries: dict[Hashable, bool] = field(default_factory=dict)
    """What earlier proofs of symmetry have found. With other sizes, it only tells which are worth another proof."""
    has_many_zones: bool = False
    """Whether a search of zones has needed its reductions, so that the next one begins with them."""
    proofs: ProofAccount = field(default_factory=ProofAccount)
    outgrown_seconds: float = 0.0
    """By the clock, the searches that were repeated with larger sizes. Only the reason of an *unknown* reads it."""
    has_many_states: bool = False
    """Whether the model is too large for the interpreter, however long it takes to compile."""

    def for_further_search(self) -> SearchHistory:
        """Return a new history for a larger variant of the model, which begins with the same reductions."""
        return SearchHistory(
            has_many_states=True,
            drops_messages=self.drops_messages,
            has_many_zones=self.has_many_zones,
            proofs=deepcopy(self.proofs),
        )

    @property
    def credit(self) -> float:
        """The seconds of delay that speculation may still cause. If the states will not fit, it is the only hope."""
        if self.explorer is None:
            return 0.0
        return SPECULATION_SHARE * self.explorer.expected_seconds - self.spent if self.explorer.will_fit else math.inf


def rough_growth(progress: Progress) -> float:
    """Guess from a single report by which factor the number of states will still grow."""
    if progress.states < _MIN_STATES:
        return 1.0
    expanded = max(1, progress.states - progress.frontier)
    exponent = _USUAL_SLOPE * math.log(progress.states / expanded) ** 2
    return math.exp(min(exponent, math.log(_MAX_STATES)))


class Forecast:
    """The forecast of a search that began ``started`` seconds into the check."""

    def __init__(self, started: float = 0.0, needs_graph: bool = False) -> None:
        self._samples: list[tuple[float, float]] = []
        self._started = started
        self._needs_graph = needs_graph

    def added_to(self, progress: Progress, search_seconds: float) -> Progress:
        """Record a report, and return it with the forecast. ``search_seconds`` is the time spent on searching."""
        self.record(progress)
        found = max(1, progress.states)
        estimate = self.states

        if estimate:
            growth = 1 + _TAIL_FACTOR * max(0.0, estimate / found - 1)
        else:
            growth = max(_TAIL_FACTOR, rough_growth(progress))
        graph_seconds = 0.0
        if self._needs_graph:
            graph_seconds = min(_GRAPH_FACTOR * search_seconds, _GRAPH_SECONDS_PER_STATE * found)
        seconds = self._started + (search_seconds + graph_seconds) * growth

        state_bytes = min(_MAX_STATE_BYTES, 2 * progress.memory / found)  # with symmetry, most states take no memory
        return replace(progress, expected_seconds=seconds, will_fit=estimate * state_bytes <= progress.limit)

    def record(self, progress: Progress) -> None:
        if 0 < progress.frontier < progress.states and not progress.is_reclaiming:
            log_states = math.log(progress.states)
            if not self._samples or log_states > self._samples[-1][0] + _MIN_SAMPLE_DISTANCE:
                self._samples.append((log_states, math.log1p(-progress.frontier / progress.states) ** 2))

    @property
    def states(self) -> float:
        """The estimated final number of states; 0 if there are too few samples."""
        recent = [sample for sample in self._samples if sample[0] > self._samples[-1][0] - _WINDOW]
        if len(recent) < _MIN_SAMPLES or recent[-1][0] - recent[0][0] < 1:
            return 0

        mean_x, mean_y = (sum(sample[k] for sample in recent) / len(recent) for k in (0, 1))
        slope = sum((x - mean_x) * (y - mean_y) for x, y in recent) / sum((x - mean_x) ** 2 for x, _ in recent)
        end = mean_x - mean_y / slope if slope < 0 else math.inf  # growth that does not slow has no end in sight
        return math.exp(min(max(end, recent[-1][0]), math.log(_MAX_STATES)))
