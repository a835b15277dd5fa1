"""What a *holds* takes for granted: one value, which reports print, suites store, and ``gained`` compares.

For a new kind, add a member to ``AssumptionKind``, and give its assumptions to ``Run.with_assumptions``.
"""

import re
from collections.abc import Collection, Iterable
from dataclasses import dataclass, field, replace
from enum import Enum
from fractions import Fraction

from conclave.base.exact import exact, exact_text
from conclave.base.text import Summarized
from conclave.semantics.results.limits import Limit, LimitKind
from conclave.semantics.traces.trace_text import join_with_and


class AssumptionKind(Enum):
    """The values are those of suites and of ``--json``, so they never change."""

    ALMOST_SURE = "probability 1"
    EARLY_TIMEOUTS = "timing"
    """At most ``covered`` timeouts expire early, or else finitely many."""
    TIES_STOP = "ties stop"
    UNTIED_OUTAGES = "untied outages"
    COMMON_START = "common start"
    """Timers run from the start, and so in phase. Suites do not store this."""
    NO_DRIFT = "no drift"
    OFFSETS = "clock offsets"
    """Only some offsets of wall clocks are tried. A verdict has this as a cutoff, and suites store it as such."""
    WALL_CLOCKS = "wall clocks"
    """They agree, or none is behind ``START``."""
    SUSPENDS = "suspend lengths"
    """Likewise, only some lengths of suspends are tried."""
    CLOCKS_RUN_ON = "clocks run on"
    """No pause stops the clocks of its node. That is what ``pauses`` means, so suites do not store this."""
    WHOLE_UNITS = "whole units"
    """A clock shows whole numbers, so no reading lies strictly between two neighboring ones."""
    LATENCY = "latency"
    """Messages take at most ``covered``, in the unit of the model's durations."""
    SLOW_LINKS = "slow links"
    LONGEST_STALL = "longest stall"
    LONGEST_OUTAGE = "longest outage"
    NO_STARVATION = "no starvation"
    NO_TIES = "no ties"
    EXPIRES = "expires"
    WAITS = "timeouts wait"
    FAIR_CHOICES = "fair choices"
    """Only the state graph shows that a proof needs this, so only suites of the explorer store it."""
    STRONG_FAIRNESS = "strong fairness"
    """A proof has this unless its state graph shows that weak fairness suffices. Suites do not store this."""
    PROMPT = "prompt"
    SHORT_DELAYS = "short delays"
    """A bound on a link cuts off an urgent step, and so limits how late a message can be."""
    READS = "reads"
    """A node's step reads what no real node can know. The subject is the variable and the step."""
    OBSERVES = "observes"
    """Likewise for ``is_leader``, ``leader_of`` and ``term_of``, also if they ask the failure detector."""
    READS_INITIAL_FAULTS = "reads initial faults"
    """Likewise for faults that no step changes, such as the topology of ``links=any``. Suites do not store this."""
    WRITES = "writes"
    SENDS_FOR_OTHERS = "sends for others"
    DETECTOR = "suspects"
    REACHABLE = "reachable"
    """The faults of links spare an external process."""
    NOT_MODELED = "not modeled"
    """What a shipped model leaves out of its system, and could hide a violation. Suites do not store this."""
    DELAY = "delay"
    """A parameter stands for a delay that the real system does not bound, and that can give it two leaders.

    The subject is the parameter with its value. Suites store the parameters, and so do not store this.
    """
    ENVIRONMENT = "environment"
    """Where the environment of actors or programs departs from a real one."""


@dataclass(frozen=True)
class Assumption:
    """One thing that a proof takes for granted. Only ``kind``, ``subject`` and ``covered`` are compared.

    subject: what it is about, such as a rule. It has no ": ", and no line number, which any edit would change.
    covered: for an assumption of degree, a number that is larger if more runs are checked. None is above all numbers.
    text: a line after "assumed:". Assumptions with the same text share a line.
    condition: words for reports that have one line for a verdict, after "holds in runs with".
    names: what a bound depends on beside the names in its text.
    brief: a few plain words, which the terminal prints in place of the text or the condition.
    """

    kind: AssumptionKind | LimitKind
    subject: str = ""
    covered: float | None = None
    text: str = ""
    condition: str = ""
    names: tuple[str, ...] = ()
    brief: str = field(kw_only=True, repr=False, compare=False)

    def __post_init__(self) -> None:
        assert self.brief or not (self.text or self.condition), f"{self.name} has no brief form"

    @property
    def name(self) -> str:
        return f"{self.kind.value} {self.subject}".rstrip()

    @property
    def phrase(self) -> str:
        """What a list of assumptions says of it. It is empty for a bound that the user has chosen."""
        return Summarized(self.text or self.condition, self.brief)

    @property
    def stored(self) -> str:
        """Such as "ties stop stand" or "timing 3". What follows a colon is not compared."""
        if self.kind is LimitKind.WITHIN:  # its subject is a digest
            return ", ".join([f"{self.name}: {self.text}", *self.names])
        return self.name if self.covered is None else f"{self.name} {exact_text(self.covered)}"

    def __str__(self) -> str:
        if self.condition:
            return f"runs with {self.condition}" + (f" ({self.subject})" if self.subject else "")
        return self.text or self.stored


UNSTORED_KINDS = (
    AssumptionKind.COMMON_START,
    AssumptionKind.NOT_MODELED,
    AssumptionKind.DELAY,
    AssumptionKind.CLOCKS_RUN_ON,
    AssumptionKind.READS_INITIAL_FAULTS,
)
"""Suites and ``diff`` do not count them when they ask whether a proof has become weaker."""

ON_TIME = "timeouts expire on time"
COMMON_START = Assumption(
    AssumptionKind.COMMON_START, text="all nodes start in the same instant", brief="nodes start together"
)
DEFAULT_START = replace(COMMON_START, text=f"{COMMON_START.text} (see start_within=)")


def gained(assumptions: Iterable[Assumption], stored: Collection[str]) -> list[Assumption]:
    """Return the assumptions that make a proof weaker than one with the ``stored`` ones."""
    return [one for one in assumptions if not any(_follows_from(one, form) for form in stored)]


def _follows_from(assumption: Assumption, stored: str) -> bool:
    number = r"[0-9]{1,18}(?:\.[0-9]{1,30}|/[1-9][0-9]{0,18})?"
    match = re.fullmatch(rf"{re.escape(assumption.name)}(?: ({number}))?", stored.partition(": ")[0])
    if match is None:
        return False
    return assumption.covered is None or (match[1] is not None and assumption.covered >= exact(Fraction(match[1])))


def describe_delays(assumptions: Iterable[Assumption]) -> str:
    """Return the words after "holds" that name the delays which a proof takes as bounded, if it has any."""
    delays = [one.subject for one in assumptions if one.kind is AssumptionKind.DELAY]
    return f"for delays up to {join_with_and(delays)} (real ones can be longer)" if delays else ""


def timing_limits(assumptions: Iterable[Assumption]) -> tuple[Limit, ...]:
    """Return the limit that shows their conditions beside a verdict, if they have any."""
    conditions = [*dict.fromkeys(one.condition for one in assumptions if one.condition)]
    return (Limit(LimitKind.TIMING, f"runs with {join_with_and(conditions)}"),) if conditions else ()
