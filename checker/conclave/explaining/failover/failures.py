"""The ways in which a run can fail, each with the properties that rule it out."""

from collections.abc import Callable
from dataclasses import dataclass

import numpy as np
from numpy.typing import NDArray

from conclave.engines.zones.kernels_failovers import UNRECOVERED, UNSETTLED
from conclave.language.model import Model
from conclave.semantics.results.election_properties import unclaimed_properties

Measurements = NDArray[np.void]


@dataclass(frozen=True)
class Failure:
    """``key`` is its attribute of ``FailoverTimes``, and ``mask`` selects the runs that have it."""

    key: str
    words: str
    properties: tuple[str, ...]
    mask: Callable[[Measurements], NDArray[np.bool_]]

    def claims_in(self, model: Model) -> list[str]:
        """Return those of the properties that the model claims."""
        unclaimed = unclaimed_properties(type(model))
        return [name for name in self.properties if name not in unclaimed]


TWO_LEADERS = Failure("two_leaders", "had two leaders", ("uniqueness",), lambda runs: runs["has_two_leaders"] != 0)
NEVER_LED = Failure(
    "never_had_leader", "never had a leader", ("recovery", "termination"), lambda runs: runs["ending"] == UNSETTLED
)
NEVER_RECOVERED = Failure(
    "never_recovered", "never recovered", ("recovery",), lambda runs: runs["ending"] == UNRECOVERED
)
FAILURES = (TWO_LEADERS, NEVER_LED, NEVER_RECOVERED)
"""The worst comes first."""
