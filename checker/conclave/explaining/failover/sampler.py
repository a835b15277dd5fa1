"""The interface of what takes the runs of an experiment."""

from abc import ABC, abstractmethod
from collections.abc import Sequence
from fractions import Fraction
from typing import TYPE_CHECKING, ClassVar

import numpy as np

from conclave.engines.zones.failovers import MEASUREMENT, Waits
from conclave.engines.zones.kernels_failovers import WITHOUT_FAULT
from conclave.explaining.failover.failures import Measurements, stays_without_leader
from conclave.explaining.failover.periods import Period

if TYPE_CHECKING:
    from conclave.language.diagnostics.warnings import ModelWarning
    from conclave.semantics.traces.trace import Trace


class Sampler(ABC):
    """Takes the runs of one experiment."""

    pilots: ClassVar[int]
    batch: ClassVar[int]
    """The budget and the time limit are checked after so many runs."""
    default_events: ClassVar[int]

    tick: Fraction
    """In the model's unit."""
    longest_duration: int
    """In ticks."""
    warnings: tuple[ModelWarning, ...] = ()

    @abstractmethod
    def measure_all(self, seeds: Sequence[int], waits: Waits) -> list[np.void]:
        """Return the ``MEASUREMENT`` of each seed.

        Raise ``ModelMistake`` if a step fails, and ``GaveUp`` if a run cannot go on.
        """

    def table(self, seeds: Sequence[int], waits: Waits, deadline: Fraction | None) -> Measurements:
        """Return the measurements as one array, with the runs marked that miss a deadline in the model's unit."""
        runs = np.array(self.measure_all(seeds, waits), MEASUREMENT)
        if deadline is not None:
            is_long = (runs["outage"] > deadline // self.tick) & (runs["ending"] != WITHOUT_FAULT)
            runs["is_late"] = is_long | stays_without_leader(runs)
        return runs

    def period(self, seed: int, waits: Waits) -> Period:
        """Return how the cluster repeats in a run that settles. By default, the nodes start at random moments."""
        return Period()

    def require_lasting_faults(self, seeds: Sequence[int], waits: Waits) -> None:  # noqa: B027 (most are built in)
        """Raise ``UsageError`` if the runs of these seeds show a fault that heals at once."""

    @abstractmethod
    def trace(self, seed: int, waits: Waits, events: str | None) -> Trace | None:
        """Return the run of a seed, up to the ``events`` of a ``Failure``; None if the interpreter cannot take it."""

    def own_steps(self, pace: int) -> tuple[str, ...]:
        """Return the rules of the algorithm that have no duration, and are taken in this way."""
        return ()

    def close(self) -> None:  # noqa: B027 (most have nothing to end)
        """End the processes that the runs have needed."""
