"""Where runs in absolute time may end: beyond twice the longest duration, or no property holds.

Twice, since a lease has to expire, and the lease of the successor too.
"""

import os
from typing import NamedTuple

from conclave.base.deadline import Cause
from conclave.base.errors import Position
from conclave.semantics.results.last_tick import ends_at_last_tick
from conclave.semantics.results.reasons import Rerun, with_remedies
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


def give_last_tick(needed: int) -> Rerun:
    return Rerun(f"give last_tick={needed}", settings=(f"last_tick={needed}",))


def too_early(last_tick: int, duration: str, position: Position | None, remedy: str) -> Stop:
    place = f" ({os.path.basename(position.file)}:{position.line})" if position else ""
    problem = f"runs end at last_tick={last_tick}, before a duration of {duration}{place} has passed twice"
    return Stop(
        Cause.HORIZON, with_remedies(problem, remedy, Rerun("accept this bound with --bounded", ("--bounded",)))
    )


def withhold(result: Run, stop: Stop) -> Run:
    """Turn each "holds up to the last tick" into "unknown"."""
    return withheld(result, stop, lambda verdict: verdict.outcome is Outcome.HOLDS and ends_at_last_tick(verdict))
