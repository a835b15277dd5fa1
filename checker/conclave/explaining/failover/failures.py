"""The ways in which a run can fail, each with the properties that rule it out."""

from collections.abc import Callable
from dataclasses import dataclass

import numpy as np
from numpy.typing import NDArray

from conclave.engines.zones.kernels_failovers import UNRECOVERED, UNSETTLED
from conclave.semantics.results.outage import TIME_LIMIT

Measurements = NDArray[np.void]


@dataclass(frozen=True)
class Failure:
    """``key`` is its attribute of ``FailoverTimes``, and ``mask`` selects the runs that have it.

    events: the field of a measurement that says after how many events it shows, if one state shows it.
    """

    key: str
    words: str
    properties: tuple[str, ...]
    mask: Callable[[Measurements], NDArray[np.bool_]]
    events: str | None = None


TWO_LEADERS = Failure(
    "two_leaders",
    "had two leaders",
    ("uniqueness",),
    lambda runs: runs["has_two_leaders"] != 0,
    "events_until_two_leaders",
)
BROKE_INVARIANT = Failure(
    "violated_invariant",
    "violated an invariant",
    (),
    lambda runs: runs["broken_invariant"] != 0,
    "events_until_broken_invariant",
)
"""Its properties are the ``invariants`` of the result."""
NEVER_LED = Failure(
    "never_had_leader", "never had a leader", ("recovery", "termination"), lambda runs: runs["ending"] == UNSETTLED
)
NEVER_RECOVERED = Failure(
    "never_recovered", "never recovered", ("recovery",), lambda runs: runs["ending"] == UNRECOVERED
)
LATE = Failure("missed_deadline", "missed the deadline", (TIME_LIMIT,), lambda runs: runs["is_late"] != 0)
FAILURES = (TWO_LEADERS, BROKE_INVARIANT, NEVER_LED, NEVER_RECOVERED, LATE)
"""The worst comes first."""


def stays_without_leader(runs: Measurements) -> NDArray[np.bool_]:
    """Select the runs whose time without a leader counts as infinite."""
    return NEVER_LED.mask(runs) | (NEVER_RECOVERED.mask(runs) & runs["is_outage_open"].astype(np.bool_))
