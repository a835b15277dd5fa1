"""What the runs of one configuration have shown."""

from dataclasses import dataclass, field
from typing import Any

from conclave.base.deadline import Cause
from conclave.engines.zones.failovers import Waits
from conclave.explaining.failover.distribution import Distribution, Estimate, share_of
from conclave.explaining.failover.experiment import Experiment
from conclave.explaining.failover.failures import BROKE_INVARIANT, FAILURES, Failure
from conclave.language.diagnostics.warnings import ModelWarning
from conclave.language.parameter_text import shown_parameters
from conclave.language.units import SECONDS
from conclave.semantics.results.election_properties import unclaimed_properties
from conclave.semantics.traces.display_hooks import render_text


@dataclass(frozen=True, repr=False)
class FailoverTimes:
    """The distribution of a failover in random runs. Times are in the model's ``unit``.

    runs: all that were taken.
    without_leader: the longest time without a working leader in each run.
    until_all_follow: from the fault until all that can hear it follow a leader that then lasts.
    messages: those that are sent in that time; None if the model has no network.
    message_rate: the messages for each unit of time before the fault; None also after a cold start.
    recovered: the runs in which such a leader came, and never two led at once.
    never_recovered: those in which no such leader came within ``patience`` after the faults had healed.
    never_had_leader: those in which none had come before the fault was due. Their times are infinite.
    two_leaders: those that violate ``uniqueness``. Their times count, and they may lack a lasting leader, too.
    missed_deadline: those whose ``without_leader`` exceeds ``leader_within``; ``missed_share`` is their share.
    invariants: by the name of another invariant, the runs in which it was the first to be violated.
    unelectable: the runs that never recovered, and in which ``can_elect`` is false at the end.
    tied: the runs in which random timers expired within a latency of each other.
    without_fault: the runs that have no times, since no fault could strike.
    missed: by the name of a fault, the runs in which it struck less often than it was asked to.
    rest: the time for which a leader has to last.
    uncovered_period: the joint period of the timers, if it is too long for the runs to cover it.
    waits, failed_seeds: these repeat the first run with each failure.
    steps_at_once, steps_left_out: the steps of the algorithm that have no duration, and faults that do not strike.
    is_shortened: whether the runs are fewer than asked for, since they are long, suffice, or were ``ended_by`` a limit.
    is_precise: whether they suffice, as ``precision.py`` decides.
    assignments: the parameters that the caller has given, as ``name=value``.
    """

    model: str
    seed: int
    runs: int
    without_leader: Distribution
    until_all_follow: Distribution
    messages: Distribution | None
    recovered: int
    never_recovered: int
    never_had_leader: int
    two_leaders: int
    missed_deadline: int
    invariants: dict[str, int]
    message_rate: Estimate | None
    experiment: Experiment = field(compare=False)
    unelectable: int
    tied: int
    without_fault: int
    missed: dict[str, int]
    rest: float
    patience: float
    uncovered_period: float | None
    waits: Waits
    failed_seeds: dict[Failure, int]
    steps_at_once: tuple[str, ...]
    steps_left_out: tuple[str, ...]
    warnings: tuple[ModelWarning, ...]
    is_shortened: bool
    is_precise: bool
    ended_by: Cause | None
    assignments: tuple[str, ...] = field(default=(), compare=False)

    def __repr__(self) -> str:
        return f"<failover of {self.model}: {self.recovered} of {self.runs} runs recovered>"

    def __str__(self) -> str:
        return render_text(self)

    def _repr_pretty_(self, printer: Any, is_cycle: bool) -> None:
        """Make IPython show the table."""
        printer.text(str(self))

    @property
    def unit(self) -> str | None:
        return self.experiment.unit

    @property
    def violated_invariant(self) -> int:
        return sum(self.invariants.values())

    @property
    def missed_share(self) -> Estimate | None:
        """Of the runs that have times; None without a deadline."""
        timed = self.runs - self.without_fault
        return None if self.experiment.deadline is None or not timed else share_of(self.missed_deadline, timed)

    def claims_against(self, failure: Failure) -> list[str]:
        """Return the properties that rule out a failure, and that the model claims."""
        unclaimed = unclaimed_properties(type(self.experiment.model))
        names = self.invariants if failure is BROKE_INVARIANT else failure.properties
        return [name for name in names if name not in unclaimed]

    def count(self, failure: Failure) -> int:
        return int(getattr(self, failure.key))

    @property
    def failures(self) -> list[Failure]:
        """Those that some run has, the worst first."""
        return [failure for failure in FAILURES if self.count(failure)]

    @property
    def violated(self) -> list[Failure]:
        """Those of them that the claims of the model rule out."""
        return [failure for failure in self.failures if self.claims_against(failure)]

    @property
    def passed(self) -> bool:
        """Whether no limit has ended the runs, a fault has struck in each, and none violates a claim or a deadline."""
        return not (self.violated or self.without_fault or self.ended_by)

    @property
    def rate_per_second(self) -> Estimate | None:
        """None also if the model has no unit."""
        if self.message_rate is None or self.unit is None:
            return None
        return Estimate(*(one / float(SECONDS[self.unit]) for one in vars(self.message_rate).values()))

    @property
    def messages_per_second(self) -> float | None:
        return None if self.rate_per_second is None else self.rate_per_second.value

    def as_dict(self) -> dict[str, Any]:
        deadline = self.experiment.deadline
        share = self.missed_share
        return {
            "model": self.model,
            "parameters": shown_parameters(self.experiment.model),
            "start": "cold" if self.experiment.is_cold else "settled",
            "faults": [*self.experiment.strikes],
            "time_unit": self.unit,
            "seed": self.seed,
            "runs": self.runs,
            "without_leader": self.without_leader.as_dict(),
            "until_all_follow": self.until_all_follow.as_dict(),
            "messages": self.messages and self.messages.as_dict(),
            "messages_per_second": self.messages_per_second,
            "messages_per_unit": self.message_rate and self.message_rate.value,
            "passed": self.passed,
            "recovered": self.recovered,
            "never_recovered": self.never_recovered,
            "never_had_leader": self.never_had_leader,
            "two_leaders": self.two_leaders,
            "violated_invariant": self.violated_invariant,
            "invariants": self.invariants,
            "unchecked": [*self.experiment.unchecked],
            "deadline": None if deadline is None else float(deadline),
            "missed_deadline": self.missed_deadline,
            "missed_share": share and share.value,
            "missed_share_interval": share and [share.low, share.high],
            "waited": self.patience,
            "tied": self.tied,
            "without_fault": self.without_fault,
            "missed": self.missed,
            "warnings": [warning.words for warning in self.warnings],
        }
