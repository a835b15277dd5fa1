"""Takes the runs of an experiment, and summarizes them.

No model says how long it takes to notice a fault: it may count many short timeouts. So a few long *pilot* runs come
first, and show how long a run has to wait. A run that has not recovered is taken again with more patience, as long as
others have recovered late. One more long run shows the period of a settled cluster. The seed determines all of this,
unless the time limit or Ctrl-C ends it.
"""

import time
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import closing
from math import inf
from random import Random

import numpy as np
from numpy.typing import NDArray

from conclave.base.deadline import (
    REPORT_SECONDS,
    Cause,
    Deadline,
    GaveUp,
    Interrupted,
    OutOfTime,
    check_deadlines,
    interruptible,
)
from conclave.base.numerals import format_count, plural
from conclave.engines.zones.failovers import MEASUREMENT, Waits
from conclave.engines.zones.kernels_failovers import (
    AT_ONCE,
    IF_FORCED,
    NOT_AT_ALL,
    RECOVERED,
    UNRECOVERED,
    UNSETTLED,
    WITHOUT_FAULT,
)
from conclave.explaining.failover.distribution import Distribution, mean_of
from conclave.explaining.failover.experiment import Experiment
from conclave.explaining.failover.failures import (
    BROKE_INVARIANT,
    FAILURES,
    LATE,
    NEVER_LED,
    NEVER_RECOVERED,
    TWO_LEADERS,
    Measurements,
    stays_without_leader,
)
from conclave.explaining.failover.periods import Period
from conclave.explaining.failover.precision import is_precise
from conclave.explaining.failover.result import FailoverTimes
from conclave.explaining.failover.sampler import Sampler
from conclave.explaining.failover.subject import Failovers
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request

DEFAULT_RUNS = 10_000
_PATIENCE = 50
"""Times the longest duration. The pilot runs also ask a leader to last so long."""
_MARGIN = 4
"""The patience is at least so many times the slowest recovery."""
_MAX_PATIENCE = 64
"""Times the first one."""
_MAX_PERIOD = 2000
"""Times the longest cycle. The runs would be too few if they covered a longer one."""


def sample_failovers(
    request: Request, experiment: Experiment, runs: int | None, seed: int, share: Deadline | None = None
) -> FailoverTimes:
    """Take so many runs; by default ``DEFAULT_RUNS``, or fewer if they are long or their figures stand.

    request: has the limits.
    share: once this time is over, no further batch of runs begins.

    Raise ``GaveUp`` if no fault can strike, or if the leaders take turns by design, and ``UsageError`` if a fault
    heals at once.
    """
    subject = Failovers.of(experiment.model)
    with interruptible(request.deadline), closing(subject.sampler(request, experiment)) as sampler:
        sampling = _Sampling(request, experiment, sampler, seed)
        ended_by = None
        try:
            sampling.take(runs, share or Deadline())
        except (OutOfTime, Interrupted) as ending:
            if not sampling.measured.size:
                raise
            ended_by = ending.cause
    return sampling.result(ended_by, is_shortened=len(sampling.measured) < (runs or DEFAULT_RUNS))


class _Sampling:
    """The runs so far. ``measured`` has an entry for each of ``_seeds``."""

    def __init__(self, request: Request, experiment: Experiment, sampler: Sampler, seed: int) -> None:
        self._request = request
        self._experiment = experiment
        self._seed = seed
        self._random = Random(seed)
        self._seeds: list[int] = []
        self.measured = _table([])
        self._reported_at = time.perf_counter()
        self._sampler = sampler
        self._uncovered_period: int | None = None
        self._examined: set[int] = set()
        self._pilot_seeds = self._new_seeds(sampler.pilots)
        self._waits = self._waits_of_pilots()

    def take(self, given_runs: int | None, share: Deadline) -> None:
        """Take the runs, and repeat those that need more patience."""
        runs = given_runs or DEFAULT_RUNS
        while len(self.measured) < runs and (given_runs or not self._has_enough()):
            if self.measured.size and share.is_over:
                raise OutOfTime.after(share)
            seeds = self._new_seeds(min(self._sampler.batch, runs - len(self.measured)))
            batch = self._measure(seeds, self._waits)
            self._require_lasting_faults(seeds, batch)
            self._seeds += seeds
            self.measured = np.concatenate([self.measured, batch])
            self._report(f"{format_count(len(self.measured))} of {plural(runs, 'run')}")

        most = _MAX_PATIENCE * self._waits.patience
        while self._waits.patience < min(_MARGIN * _slowest(self.measured), most):
            waits = self._waits._replace(patience=_MARGIN * self._waits.patience)
            repeated = dict(self._repeated(waits))
            self.measured = _table([repeated.get(k, one) for k, one in enumerate(self.measured)])
            self._waits = waits

    def _measure(self, seeds: Sequence[int], waits: Waits) -> Measurements:
        return self._sampler.table(seeds, waits, self._experiment.deadline)

    def _require_lasting_faults(self, seeds: Sequence[int], batch: Measurements) -> None:
        """A fault may heal at once only rarely, so examine a run for each new set of rules at a strike."""
        by_rules = dict(zip(batch["rules_at_strikes"].tolist(), seeds, strict=True))
        if new := [seed for rules, seed in by_rules.items() if rules not in self._examined]:
            self._sampler.require_lasting_faults([*self._pilot_seeds, *new], self._waits)
            self._examined.update(by_rules)

    def _has_enough(self) -> bool:
        return int(self.measured["events"].sum()) >= self._sampler.default_events or is_precise(self.measured)

    def _repeated(self, waits: Waits) -> Iterator[tuple[int, np.void]]:
        lost = [k for k, one in enumerate(self.measured) if one["ending"] == UNRECOVERED]
        for first in range(0, len(lost), self._sampler.batch):
            batch = lost[first : first + self._sampler.batch]
            yield from zip(batch, self._measure([self._seeds[k] for k in batch], waits), strict=True)
            self._report(f"{format_count(first)} of {plural(len(lost), 'run')} again, with more patience")

    def _new_seeds(self, count: int) -> list[int]:
        return [self._random.getrandbits(64) for _ in range(count)]

    def _waits_of_pilots(self) -> Waits:
        """A node may wait as long as the fastest first election takes, and a calm may end as late as any has."""
        longest = self._sampler.longest_duration
        seeds = self._pilot_seeds
        pilots = self._pilots(seeds, longest)
        elections = pilots["election"][pilots["election"] >= 0]
        scale = max(longest, int(elections.min()) if elections.size else 0)

        period = Period()
        settled = np.flatnonzero(pilots["ending"] != UNSETTLED)
        if not settled.size and elections.size and not pilots["has_two_leaders"].any():
            self._refuse_turns(_MARGIN * _PATIENCE * longest)
        if settled.size and not self._experiment.is_cold:
            period = self._sampler.period(seeds[settled[0]], _waits_of_pilot(longest))
        if period.longest_cycle > scale:
            scale = period.longest_cycle
            pilots = self._pilots(seeds, scale)

        window = period.joint * -(-scale // period.joint)
        if window > _MAX_PERIOD * scale:
            self._uncovered_period = window
            window = _MAX_PERIOD * scale
        rest = 2 * max(scale, int(pilots["broken_calm"].max()))
        return Waits(scale, rest, max(_PATIENCE * scale, _MARGIN * _slowest(pilots)), window)

    def _pilots(self, seeds: Sequence[int], longest: int) -> Measurements:
        return self._measure(seeds, _waits_of_pilot(longest))

    def _refuse_turns(self, patience: int) -> None:
        """Raise ``GaveUp`` if the model allows that no leader lasts."""
        if self._experiment.model.takes_turns():
            waited = self._experiment.with_unit(self._in_unit(patience))
            runs = f"{plural(self._sampler.pilots, 'random run')} of {waited}"
            problem = f"the cluster does not settle: in {runs}, no leader that all follow lasts"
            raise GaveUp(f"{problem}; conclave run shows whether it can, and --cold measures without a settled leader")

    def _report(self, activity: str) -> None:
        check_deadlines()
        if time.perf_counter() - self._reported_at >= REPORT_SECONDS:
            request = self._request
            request.report_progress(Progress(request.title, seconds=request.deadline.elapsed, activity=activity))
            self._reported_at = time.perf_counter()

    def _in_unit(self, ticks: int) -> float:
        time = ticks * self._sampler.tick
        return int(time) if time.denominator == 1 or time >= 100 else float(f"{float(time):.3g}")

    def result(self, ended_by: Cause | None, is_shortened: bool) -> FailoverTimes:
        everything = self.measured
        runs = everything[everything["ending"] != WITHOUT_FAULT]
        has_two_leaders = TWO_LEADERS.mask(everything)
        if not runs.size and not (has_two_leaders | BROKE_INVARIANT.mask(everything)).any():
            waited = self._experiment.with_unit(self._in_unit(self._waits.patience))
            problem = f"{' and '.join(self._experiment.strikes)} cannot strike within {waited} in a settled cluster"
            raise GaveUp(f"{problem}: give another fault, or add one that makes it possible, such as crashes=1")
        missed = {name: runs["missed_strikes"] >> k & 1 for k, name in enumerate(self._experiment.strikes)}
        is_lost = NEVER_RECOVERED.mask(runs)
        is_unled = NEVER_LED.mask(runs)
        failed = {failure: np.flatnonzero(failure.mask(everything)) for failure in FAILURES}
        broken = Counter(everything["broken_invariant"][failed[BROKE_INVARIANT]].tolist())
        tick = float(self._sampler.tick)

        def distribution(values: NDArray[np.generic], is_endless: NDArray[np.bool_]) -> Distribution:
            return Distribution(np.sort(np.where(is_endless | is_unled, inf, values)))

        has_messages = bool(self._experiment.model.networks)
        rates = runs["messages_at_rest"][~is_unled] / (self._waits.scale * tick)
        at_once, *left_out = map(self._sampler.own_steps, (AT_ONCE, IF_FORCED, NOT_AT_ALL))
        return FailoverTimes(
            model=self._request.name,
            seed=self._seed,
            runs=everything.size,
            without_leader=distribution(runs["outage"] * tick, stays_without_leader(runs)),
            until_all_follow=distribution(runs["recovery"] * tick, is_lost),
            messages=distribution(runs["messages"], is_lost) if has_messages else None,
            recovered=int(((everything["ending"] == RECOVERED) & ~has_two_leaders).sum()),
            never_recovered=failed[NEVER_RECOVERED].size,
            never_had_leader=failed[NEVER_LED].size,
            two_leaders=failed[TWO_LEADERS].size,
            missed_deadline=failed[LATE].size,
            invariants={self._experiment.invariants[number - 1].name: count for number, count in broken.items()},
            message_rate=mean_of(rates) if has_messages and not self._experiment.is_cold else None,
            experiment=self._experiment,
            unelectable=int((is_lost & (runs["can_elect"] == 0)).sum()),
            tied=int((runs["ties"] > 0).sum()),
            without_fault=everything.size - runs.size,
            missed={name: int(bits.sum()) for name, bits in missed.items() if bits.any()},
            rest=self._in_unit(self._waits.rest),
            patience=self._in_unit(self._waits.patience),
            uncovered_period=self._uncovered_period and self._in_unit(self._uncovered_period),
            waits=self._waits,
            failed_seeds={failure: self._seeds[places[0]] for failure, places in failed.items() if places.size},
            steps_at_once=at_once,
            steps_left_out=tuple(name for names in left_out for name in names),
            warnings=self._sampler.warnings,
            is_shortened=is_shortened,
            is_precise=is_precise(everything),
            ended_by=ended_by,
        )


def _waits_of_pilot(longest: int) -> Waits:
    return Waits(longest, _PATIENCE * longest, _MARGIN * _PATIENCE * longest, longest)


def _table(measured: Sequence[np.void]) -> Measurements:
    return np.array(measured, MEASUREMENT)


def _slowest(runs: Measurements) -> int:
    return int(runs["recovery"][runs["ending"] == RECOVERED].max(initial=0))
