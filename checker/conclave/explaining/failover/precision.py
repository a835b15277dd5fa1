"""Decides whether the runs so far suffice, if the user has not given their number.

They do once the confidence interval of each time is narrow. This reads only measurements, so the seed decides it.
"""

import numpy as np

from conclave.engines.zones.kernels_failovers import RECOVERED
from conclave.explaining.failover.distribution import Distribution, Estimate
from conclave.explaining.failover.failures import FAILURES, Measurements

_LEAST_RUNS = 1000
"""So many show a failure that one run in 300 has, with a confidence of 95 %."""
_TOLERANCES = {"mean": 0.02, "median": 0.02, "p99": 0.05, "p999": 0.05}
"""How far each end of an interval may be from its figure, as a share of the figure."""
_LONG_RUN = 200
"""In events. The last figure needs almost 6 000 runs, which would take many seconds if they are longer."""


def is_precise(runs: Measurements) -> bool:
    """Return whether the figures stand. They never do after a failure, since its share needs all runs."""
    if runs.size < _LEAST_RUNS or (runs["ending"] != RECOVERED).any():
        return False
    if any(failure.mask(runs).any() for failure in FAILURES):
        return False
    tolerances = dict(_TOLERANCES)
    if runs["events"].mean() > _LONG_RUN:
        del tolerances["p999"]
    times = [Distribution(np.sort(runs[name]).astype(np.float64)) for name in ("outage", "recovery")]
    return all(_is_within(one.estimate(figure), share) for one in times for figure, share in tolerances.items())


def _is_within(estimate: Estimate | None, share: float) -> bool:
    if estimate is None:
        return False
    return max(estimate.high - estimate.value, estimate.value - estimate.low) <= share * estimate.value
