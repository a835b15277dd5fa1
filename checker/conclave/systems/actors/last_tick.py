"""Where runs in absolute time may end: beyond twice the longest duration, or no property holds.

Twice, since a lease has to expire, and the lease of the successor too.
"""

import os
from typing import NamedTuple

from conclave.base.deadline import Cause
from conclave.base.errors import Position
from conclave.semantics.results.last_tick import ends_at_last_tick
from conclave.semantics.results.verdict import Outcome, Run, Stop, withheld

MAX_EXTENDED_TICK = 150
"""A search goes further only if ``last_tick`` is given."""


class Duration(NamedTuple):
    """Something that code waits for or compares with: in ticks for actors, in milliseconds for programs."""

    length: int
    position: Position | None = None


def longest_of(*durations: Duration) -> Duration:
    return max(durations, key=lambda duration: duration.length, default=Duration(0))


def last_tick_for(ticks: int) -> int:
    return 2 * ticks + 1


def too_early(last_tick: int, duration: str, position: Position | None, remedy: str) -> Stop:
    place = f" ({os.path.basename(position.file)}:{position.line})" if position else ""
    problem = f"runs end at last_tick={last_tick}, before a duration of {duration}{place} has passed twice"
    return Stop(Cause.HORIZON, f"{problem}; {remedy}, or accept this bound with --bounded")


def withhold(result: Run, stop: Stop) -> Run:
    """Turn each "holds up to the last tick" into "unknown"."""
    return withheld(result, stop, lambda verdict: verdict.outcome is Outcome.HOLDS and ends_at_last_tick(verdict))
