"""The parts of a ``Clock``: its timers, the ages of its messages, and the variables that hold them.

``semantics/interpreter/clocked_steps.py`` says how steps change these variables. All their numbers count ticks.

A timer counts up, and may expire at any count within its range. Drawing a duration at the start and counting down would
give the same runs, but with a state for each draw, and with many initial states.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from fractions import Fraction
from functools import cached_property
from itertools import product
from math import ceil, floor
from typing import Any, NamedTuple

from conclave.language.classes.bound_rules import Rule
from conclave.language.data.types import Plain, Type
from conclave.language.steps import Argument
from conclave.language.timeouts.durations import Duration

REAL_TIME_RUNS = "_real_time_runs"
NODE_CLOCK_RUNS = "_node_clock_runs"
"""Timers of one tick, which are 0 between steps. A step that lets time pass finds those started on whose clocks
something waits, and whichever it counts down has advanced. So ``tick`` and the faults of drift need to know only of
``Timer``."""

SLOW_LINKS_LEFT = "_slow_links_left"
LEADERLESS_TICKS = "_leaderless_ticks"
"""With ``leader_within``, the time for which a leader has been owed. It stops one tick beyond the limit."""
AFTER_TIE = -1
"""As that time: the outage has had a tie, and is not counted."""


NO_DURATION = 0
"""As the code of a duration: it is invalid, or none is kept."""
RESTARTED = -1
"""As the kept duration, until the step ends: ``restart_timer`` was called."""


class Stretch(NamedTuple):
    """The least and the greatest factor from a duration to real time, and the ticks that widen it on each side."""

    least: Fraction = Fraction(1)
    most: Fraction = Fraction(1)
    slack: int = 0
    may_round: bool = False

    @property
    def grain(self) -> int:
        """The ticks of which a duration must be a multiple, so that a fixed rate rounds nothing."""
        return self.most.denominator if self.least == self.most and not self.may_round else 1

    def of(self, duration: Duration) -> Duration:
        shortest = max(floor(duration.shortest * self.least) - self.slack, 0)
        return Duration(shortest, ceil(duration.longest * self.most) + self.slack)

    @property
    def margin(self) -> int:
        """The ticks at each end of a stretched duration that may be due to slack and rounding."""
        return self.slack + (self.least != self.most or self.may_round)

    def is_wider(self, stretched: Duration, ticks: int) -> bool:
        """Return whether a range spans more than ``ticks`` even on the fastest clock. Drift is no chance."""
        return (stretched.longest - self.margin) * self.least > (stretched.shortest + self.margin + ticks) * self.most


UNSTRETCHED = Stretch()


class HiddenVariable(NamedTuple):
    """``declaration`` tells a symmetry which of the variable's keys are nodes."""

    type: Type
    declaration: Any
    initial: Plain = None


@dataclass(frozen=True, eq=False)
class Timeout:
    """What the timers of one rule share. Its variables are nested maps, with a level for each of ``keys``."""

    rule: Rule
    most: int
    """No timer waits longer."""
    function: Callable[..., Any] | None = None
    """Computes the duration, if that depends on the state."""
    can_tie: bool = False
    can_be_instant: bool = False
    """Whether its range can begin with 0."""
    has_deadline: bool = True
    """False without ``after=``: only fairness makes it expire."""

    @cached_property
    def keys(self) -> tuple[int, ...]:
        return timer_keys(self.rule)

    @cached_property
    def waited(self) -> str:
        """The time since the timer started; 0 while it is stopped."""
        return f"_{self.rule.name}_waited"

    @cached_property
    def kept(self) -> str:
        """The code of the duration with which the timer started, but only while ``function`` gives another one.

        Thus no initial value depends on other variables, and a duration that stays the same costs no bits.
        """
        return f"_{self.rule.name}_duration"

    @cached_property
    def recent(self) -> str:
        """The number of instants, this one included, in which another expiry ties with this timer's last."""
        return f"_{self.rule.name}_recent"

    @cached_property
    def postponed(self) -> str:
        """In the copy for zones, the ticks of the suspends that have begun since the timer started."""
        return f"_{self.rule.name}_postponed"

    @property
    def bits(self) -> int:
        """The width of each end of a duration in its code. The lowest bit of a code is 1."""
        return max(self.most.bit_length(), 1)

    def encode(self, duration: Duration) -> int:
        return 1 | duration.shortest << 1 | duration.longest << 1 + self.bits

    def decode(self, code: int) -> Duration:
        longest, shortest = divmod(code >> 1, 1 << self.bits)
        return Duration(shortest, longest)


@dataclass(frozen=True, eq=False)
class RuleTimer:
    """The timer of a timeout for one choice of its keys."""

    timeout: Timeout
    arguments: tuple[Argument, ...]
    duration: Duration | None
    """None if it depends on the state."""
    process: Argument | None
    node: int | None
    """The index of the node on whose clock it runs; None for real time."""
    clock: str = ""
    """The name of the clock to which ``drift_rate`` applies; empty if the timer only limits a fault."""
    stretch: Stretch = UNSTRETCHED
    """``duration`` includes it."""

    @cached_property
    def indices(self) -> tuple[int, ...]:
        return indices_of(self.arguments)

    @cached_property
    def draws(self) -> list[tuple[Argument, ...]]:
        """The arguments of the rule, for each value of those that it draws when the timer expires."""
        given = dict(zip(self.timeout.keys, self.arguments, strict=True))
        choices = (
            [given[k]] if k in given else [Argument(drawn.name, drawn.type, value) for value in drawn.values()]
            for k, drawn in enumerate(self.timeout.rule.parameters)
        )
        return list(product(*choices))

    def ties_with(self, other: RuleTimer) -> bool:
        is_own = self.process is not None and other.process is not None and self.process.value == other.process.value
        return other.timeout.can_tie and other is not self and not is_own


@dataclass(frozen=True)
class TimedLinks:
    """The variables of a network whose messages must arrive in time. Each is a map from source and target.

    older: for each k below the latency, the messages that have waited more than k ticks. A FIFO link has them at its
        head, so their number is enough. For an unordered link, it is a bag.
    stall: how much longer the link may stall.
    slow_link: the name of the fault.
    stall_ends: the name of the step that ends a stall without a receipt. A model has none if only a receipt or a
        permanent fault can empty a link. Such a fault then ends the stall, which would only add states.
    ages: in place of ``older`` if the latency has too many ticks, the ages above 0 from the head of a FIFO link on.
        An unordered link has an age for each message of its sorted bag. Only the interpreter keeps them.
    """

    older: tuple[str, ...]
    stall: str
    slow_link: str
    ages: str = ""
    stall_ends: str = ""

    @property
    def variables(self) -> tuple[str, ...]:
        return (self.ages, self.stall) if self.ages else (*self.older, self.stall)


def timer_keys(rule: Rule) -> tuple[int, ...]:
    """Return the places of the parameters that tell the timers of a rule apart."""
    return tuple(k for k, parameter in enumerate(rule.parameters) if not parameter.is_random)


def indices_of(arguments: Sequence[Any]) -> tuple[int, ...]:
    return tuple(argument.type.index(argument.value) for argument in arguments)
