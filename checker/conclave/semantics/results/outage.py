"""The longest time without a leader, as a part of a result.

``Failover`` counts after the last fault in all runs of a model, and ``Outage`` in the live runs of a program.
``IsolatedFailover`` counts during a cut, a pause or a partition.
"""

from collections.abc import Callable
from dataclasses import dataclass, field, replace
from typing import Any

from conclave.base.exact import exact_text, marked_text
from conclave.base.text import Context, Text, join_clauses, render
from conclave.semantics.results.cutoffs import Cutoff, describe_cutoffs
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import join_with_or

NO_LIVE_LEADER = "no node leads in any live run"
"""The beginning of a note on programs."""
TIME_LIMIT = "leader within"
AFTER_LAST_FAULT = "after the last fault"
"""Goes with each failover time and each limit on it, since neither counts the time during a fault."""
WITHOUT_TIES = ", unless nodes time out together"
STORED_WITHOUT_TIES = " in periods without a tie"
"""Its form in a suite."""


def a_leader(counted: str) -> str:
    """Return "a leader", with the words of ``describe_counted_leader`` if there are any."""
    return f"a leader {counted}" if counted else "a leader"


@dataclass(frozen=True)
class Outage:
    """The longest time for which a live run had no leader, although no fault was in effect. It is a lower bound.

    is_open: the run still has no leader at its end.
    is_stalled: moreover nothing happens any more, or the time is many times the longest duration of the programs.
    is_swept: the runs include a whole sweep.
    counted: the words that say which leader counts, if not every one does.
    """

    milliseconds: int
    is_open: bool = False
    is_stalled: bool = False
    is_swept: bool = False
    counted: str = ""
    replay: Callable[[], Trace | None] | None = field(default=None, repr=False, compare=False)

    @property
    def seconds(self) -> float:
        return self.milliseconds / 1000

    @property
    def rank(self) -> tuple[bool, int]:
        return self.is_stalled, self.milliseconds

    def trace(self) -> Trace | None:
        """Return its run; None if that does not repeat, or has stayed in another process."""
        return self.replay() if self.replay else None

    def __str__(self) -> str:
        if self.is_stalled:
            return "no end seen"
        from conclave.semantics.traces.timeline import format_seconds

        length = format_seconds(self.milliseconds)
        return length if self.is_swept and not self.is_open else f"{length} or more"

    @property
    def text(self) -> str:
        """The time, and what it counts."""
        return str(self) if self.is_stalled else f"{self} {AFTER_LAST_FAULT}"

    @property
    def symptom(self) -> str:
        if not self.milliseconds:
            return "a run ends without a leader"
        from conclave.semantics.traces.timeline import format_seconds

        return f"a run still has no leader after {format_seconds(self.milliseconds)} without a fault"

    @property
    def note(self) -> str:
        length = f"{self}, {self.symptom}" if self.is_stalled else self.text
        return f"longest time without {a_leader(self.counted)} in live runs: {length} (--all shows the run)"

    def as_dict(self) -> dict[str, Any]:
        return {"seconds": self.seconds, "ended": not self.is_open, "swept": self.is_swept}


@dataclass(frozen=True)
class Failover:
    """The longest time without a leader in all runs of a model with durations, in their unit.

    time: None if it is unbounded.
    is_exact: False if runs beyond the horizon may take longer, or if it ``is_upper_bound``.
    trace: a run that attains it.
    excludes_ties: ties can prolong an outage without end, so the time is about the outages that have none.
    has_forced_ties: they can, and there is no such time, since an outage cannot avoid them.
    explanation: the waits of which the time consists, or the step that may wait forever.
    is_upper_bound: no run within the limits of the proof takes longer, but none is known to take that long.
    attained: beside an upper bound, the longest time of a known run, if runs have been searched.
    """

    time: float | None
    is_exact: bool = True
    trace: Trace | None = field(default=None, repr=False, compare=False)
    excludes_ties: bool = False
    has_forced_ties: bool = False
    explanation: str = field(default="", compare=False)
    is_upper_bound: bool = False
    attained: float | None = None

    def __str__(self) -> str:
        return self.length + self.caveat

    def as_upper_bound(self) -> Failover | None:
        """Return what the time says about a model with fewer runs, if anything."""
        if self.time is None or not (self.is_exact or self.is_upper_bound):
            return None
        return replace(self, is_exact=False, is_upper_bound=True, attained=None, trace=None, explanation="")

    def as_lower_bound(self) -> Failover | None:
        """Return what the time says about a model with more runs, if anything."""
        if self.is_upper_bound or self.time == 0:
            return None
        return self if self.time is None else replace(self, is_exact=False)

    @property
    def text(self) -> str:
        return Text(self.length, self.caveat)

    def text_in(self, unit: str | None) -> str:
        """Return the time, and what it counts."""
        counted = "" if self.time is None else f" {AFTER_LAST_FAULT}"
        return Text(self.length_in(unit), counted, self.caveat)

    def length_in(self, unit: str | None) -> str:
        return Text(self.length, f" {unit}" if unit and self.time is not None else "")

    @property
    def length(self) -> str:
        return self._length(marked_text(self.time))

    @property
    def stored(self) -> str:
        """The text that a suite records, whose time is exact."""
        if self.has_forced_ties:
            return "not bounded, since ties cannot be avoided"
        return self._length(exact_text(self.time)) + (STORED_WITHOUT_TIES if self.caveat else "")

    def _length(self, time: str) -> str:
        if self.has_forced_ties:
            return "not bounded, since nodes cannot avoid timing out together"
        if self.time is None:
            return "unbounded"
        if self.is_upper_bound:
            return f"at most {time}"
        return time if self.is_exact else f"at least {time}"

    @property
    def caveat(self) -> str:
        return WITHOUT_TIES if self.excludes_ties and self.time is not None else ""

    @property
    def note(self) -> str:
        definition = "the time without a leader counts from the start, or from the last leader or fault"
        explanation = self.explanation if self.is_exact else render(self.explanation, Context.LOWER_BOUND)
        if self.trace is None or self.time is None:
            return explanation or definition
        return join_clauses(explanation or ("" if self.is_exact else definition), "--all shows the run")

    def as_dict(self) -> dict[str, Any]:
        """Scripts take an inexact ``time`` for a lower bound, so it is one whenever one is known."""
        data: dict[str, Any] = {"time": self.time if self.attained is None else self.attained, "exact": self.is_exact}
        if self.excludes_ties:
            data["without_ties"] = True
        if self.is_upper_bound:
            data["upper_bound"] = self.time
            if self.attained is None:
                data["at_most"] = True
        return data


@dataclass(frozen=True)
class IsolatedFailover:
    """The longest time without a working leader while a node is isolated, and another could lead.

    faults: how a node may be isolated, as in "paused".
    failover: None if the time is not decided, or ``is_vacuous``.
    reason: why it is not decided, or is only a lower bound.
    is_vacuous: an election needs all nodes, so no other could lead.
    bounded_by: the artificial limits beyond which the time may be longer.
    left_out: the other temporary faults of the check, which these runs lack.
    """

    faults: tuple[str, ...]
    failover: Failover | None = None
    reason: str = ""
    is_vacuous: bool = False
    bounded_by: tuple[Cutoff, ...] = ()
    left_out: tuple[str, ...] = ()

    def text_in(self, unit: str | None) -> str:
        during = f"while a node is {join_with_or(self.faults)}"
        if self.is_vacuous:
            return f"{during}, no other can be elected"
        return Text(f"{during}, longest time without a working leader: ", self._length_in(unit))

    def brief_in(self, unit: str | None) -> str:
        """Return the same as ``text_in``, in fewer words if the time is known."""
        failover = self.failover
        if self.is_vacuous or failover is None or failover.time is None:
            return self.text_in(unit)
        limit = "up to " if failover.is_exact else ""
        return Text(
            f"while a node is {join_with_or(self.faults)}: no working leader for {limit}", self._length_in(unit)
        )

    def _length_in(self, unit: str | None) -> str:
        if self.failover is None:
            return Text("not decided (", self.reason, ")")
        text = Text(self.failover.length_in(unit), self.failover.caveat)
        if self.bounded_by:
            text = Text(text, ", ", describe_cutoffs(self.bounded_by))
        if self.left_out and self.failover.time is not None:
            text = Text(text, f", with no {join_with_or(self.left_out)}")
        return Text(text, f" ({self.reason})" if self.reason else "")
