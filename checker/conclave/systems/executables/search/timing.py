"""What a search assumes of time: nothing, or that it passes in ticks.

All deadlines are of the form "at least" or "at most". If ticks divide them all, each order of events that real times
allow is also possible at whole ticks (Henzinger, Manna and Pnueli, "What good are digital clocks?", 1992).
"""

import math
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from conclave.systems.actors.actor import Actor


def has_holds(parameters: Mapping[str, Any]) -> bool:
    """Return whether a stall or a pause may hold messages back."""
    return bool(parameters["slow_links"] or parameters["pauses"])


@dataclass
class Lessons:
    """What the searches of one configuration have learned.

    durations: in milliseconds, ``latency``, ``longest_stall`` and all bounds of timers.
    has_lengths: whether some timer is other than ``[0, null]``.
    has_ranges: whether some timer has a greatest length, and may expire before that.
    restarts_open_timer: whether a step restarts a running timer that has no greatest length.
    uses_seed: whether another seed has led to another reply.
    counts_lives: whether each life of a node has its own seed, so that its states differ from those of other lives.
    beyond_bound: the classes whose ``is_within`` has cut off a step.
    """

    durations: set[int]
    has_lengths: bool = False
    has_ranges: bool = False
    restarts_open_timer: bool = False
    uses_seed: bool = False
    counts_lives: bool = False
    beyond_bound: set[type[Actor]] = field(default_factory=set)

    @classmethod
    def of(cls, parameters: Mapping[str, Any]) -> Lessons:
        return cls({parameters["latency"], parameters["longest_stall"] if has_holds(parameters) else 0})

    @property
    def tick(self) -> int:
        """The longest tick that divides all durations."""
        return math.gcd(*self.durations) or 1
