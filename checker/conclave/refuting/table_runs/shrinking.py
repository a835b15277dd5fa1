"""Makes a counterexample smaller by random changes to its schedule: first fewer faults, then fewer steps."""

from collections import Counter
from collections.abc import Callable
from itertools import pairwise
from random import Random

from conclave.base.deadline import check_deadlines
from conclave.engines.tables.layout import Layout
from conclave.refuting.table_runs.runs import Ending, TableRun
from conclave.refuting.table_runs.schedules import RANKS, RELEASE, STALL, Choice, Schedule, Schedules

type Attempt = Callable[[Schedule, int], TableRun | None]
"""Returns the run of a schedule if that is a counterexample with at most so many steps."""

_ATTEMPTS_IN_VAIN = 400
"""In a row. A counterexample of twenty steps rarely gets smaller after half of them."""


class Shrinker:
    def __init__(self, layout: Layout, schedules: Schedules, random: Random, attempt: Attempt) -> None:
        self._layout = layout
        self._schedules = schedules
        self._random = random
        self._attempt = attempt

    def shrink(self, best: TableRun, is_spent: Callable[[], bool]) -> TableRun:
        changes = [self._anew, self._anew, self._skip, self._skip, self._move_fault, self._drop_fault, self._simplify]
        changes += [self._simplify, self._calm_sooner]
        in_vain = 0
        while in_vain < _ATTEMPTS_IN_VAIN and best.steps and not is_spent():
            check_deadlines()
            schedule = self._random.choice(changes)(best)
            # A run with fewer faults is better even if it is longer.
            slack = 3 if len(schedule.faults) < len(best.schedule.faults) else 1
            found = self._attempt(schedule, slack * len(best.steps) + 1)
            in_vain += 1
            if found is not None and _cost(found) <= _cost(best):  # an equal one may lead to a better one
                in_vain = in_vain if _cost(found) == _cost(best) else 0
                best = found
        return best

    def without_stalls(self, found: TableRun, is_spent: Callable[[], bool]) -> TableRun:
        """Return a counterexample of other runs that have no stall, or else this one. It may well be much longer."""
        while found.stalls and not is_spent():
            check_deadlines()
            fresh = self._schedules.draw(is_patient=not self._random.randrange(4))
            faults = tuple(fault for fault in fresh.faults if fault.kind not in (STALL, RELEASE))
            other = self._attempt(fresh._replace(faults=faults), fresh.calm + fresh.patience)
            if other is not None and other.faults <= found.faults:
                return other
        return found

    def _anew(self, run: TableRun) -> Schedule:
        fresh = self._schedules.draw(is_patient=True, max_span=_length(run) // 2 + 1)
        return fresh._replace(calm=fresh.faults[-1].step if fresh.faults else 0, rounds=run.schedule.rounds)

    def _skip(self, run: TableRun) -> Schedule:
        """Delete the choices of some steps in a row, and let the later faults come so much sooner."""
        schedule = run.schedule
        start = self._random.randrange(_length(run) or 1)
        end = start + 1 + self._random.randrange(1 + (_length(run) >> self._random.randrange(4)))
        within = self._choices_used(run, start, end)
        before = self._choices_used(run, 0, start)
        before.update(timer for local in run.first for timer, _ in local.running)
        early = [(*own[: before[k]], *own[before[k] + within[k] :]) for k, own in enumerate(schedule.early)]

        def sooner(step: int) -> int:
            return step if step <= start else max(step - (end - start), start)

        faults = tuple(fault._replace(step=sooner(fault.step)) for fault in schedule.faults)
        return schedule._replace(early=tuple(early), faults=faults, calm=sooner(schedule.calm))

    def _choices_used(self, run: TableRun, start: int, end: int) -> Counter[int]:
        outcomes = [outcome for _, _, outcome, _ in run.steps[start:end] if outcome is not None]
        used = Counter(timer for outcome in outcomes for timer, _ in outcome.started)
        used.update(len(self._layout.timers) + letter.link for outcome in outcomes for letter in outcome.sent)
        return used

    def _move_fault(self, run: TableRun) -> Schedule:
        faults = [*run.schedule.faults]
        if not faults:
            return self._simplify(run)
        random = self._random
        k = random.randrange(len(faults))
        step = random.choice((random.randint(0, faults[k].step), max(faults[k].step - random.randrange(4), 0)))
        faults[k] = faults[k]._replace(step=step, part=0, pick=faults[k].pick + random.randrange(2))
        return run.schedule._replace(faults=tuple(sorted(faults, key=lambda fault: fault.step)))

    def _drop_fault(self, run: TableRun) -> Schedule:
        faults = run.schedule.faults
        if not faults:
            return self._simplify(run)
        k = self._random.randrange(len(faults))
        return run.schedule._replace(faults=(*faults[:k], *faults[k + 1 :]))

    def _simplify(self, run: TableRun) -> Schedule:
        """Give one slot, all timers or all links the same extreme throughout."""
        random = self._random
        early = [*run.schedule.early]
        late = [*run.schedule.late]
        timers = len(self._layout.timers)
        one = [random.randrange(len(late))]
        part = random.randrange(2)
        for slot in random.choice((one, one, one, range(timers), range(timers, timers + len(self._layout.links)))):
            early[slot] = ()
            late[slot] = Choice(part, random.choice((late[slot].rank, random.randrange(RANKS))))
        return run.schedule._replace(early=tuple(early), late=tuple(late))

    def _calm_sooner(self, run: TableRun) -> Schedule:
        schedule = run.schedule
        calm = self._random.randint(0, min(schedule.calm, _length(run)))
        return schedule._replace(calm=calm, patience=schedule.patience + schedule.calm - calm)


def _length(run: TableRun) -> int:
    return run.loop_end if run.has_loop else len(run.steps)


def _cost(run: TableRun) -> tuple[int, int, bool, int]:
    """As in ``questions/simplest.py``. A wait is a step, too."""
    times = [0, *(time for time, _, _, _ in run.steps[: _length(run)])]
    waits = sum(earlier != later for earlier, later in pairwise(times))
    return run.faults, run.stalls, run.ending is Ending.GROWING_LOOP, _length(run) + waits
