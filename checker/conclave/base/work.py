"""Counts work, so that a budget ends at the same point on every machine.

The compiler, the searches and the interpreter call ``spend``. Within ``spending``, that draws on an ``Allowance``, and
the deadline of the block passes when it is spent. Amounts are in *nominal seconds*: counts times fixed prices.

A ``Tally`` counts the same work without limiting it. It is the clock of the agenda (``checking/agenda/``).

Work whose amount depends on the clock, on the threads or on a cache must not be counted; see ``unmetered``.
So that such work cannot hang a check, each allowance also has a *backstop*: a generous limit by the clock.
"""

import time
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import contextmanager
from contextvars import Context, ContextVar
from dataclasses import dataclass, field
from math import inf
from typing import NamedTuple

from conclave.base.deadline import POLL_SECONDS, Deadline


class Unit(NamedTuple):
    """A kind of work. Its price is its typical processor time on a 2 GHz Xeon, with the audits that follow it."""

    name: str
    nanoseconds: int

    def seconds(self, count: int) -> float:
        return count * self.nanoseconds / 1e9


COMPILED_NODE = Unit("node or expression of the compiler", 25_000)
NATIVE_SYSTEM = Unit("system in machine code", 50_000_000)
ASSEMBLY_LINE = Unit("line of LLVM's assembly", 20_000)
SUCCESSOR_WORD = Unit("word of a successor state", 35)
GRAPH_EDGE = Unit("edge of a state graph, for one property", 100)
ZONE_COMPARISON = Unit("comparison of zones", 70)
STORED_ZONE = Unit("stored zone", 18_000)
ORDER_BIT = Unit("order bit of two times", 2_000_000)
OPEN_BOUND = Unit("operation on a bound with open durations", 15)
CYCLE_CONSTRAINT = Unit("constraint on a cycle of times that contradict each other", 1_500)
POLYTOPE_CORNER = Unit("corner of a polytope of settings, for one face", 1_500)
RANDOM_STEP = Unit("step of a compiled random run", 1_000)
INTERPRETED_STEP = Unit("step of the interpreter", 75_000)
TABLE_CALL = Unit("call of a method for the tables", 60_000)
TABLE_STEP = Unit("step of a run on the tables", 5_000)
RECORDED_STEP = Unit("step whose lines are recorded", 1_000_000)
EXAMINED_LINE = Unit("line whose obstacles are sought", 2_500_000)
FOLLOWED_VALUE = Unit("value that is followed to its sources", 4_000)
TRIAL_STEP = Unit("step of a changed counterexample", 100_000)
TIMED_WORD = Unit("word of a state, in a step of a timed run", 60)
TIMED_EVENT = Unit("event of a run that follows zones", 650_000)
ACTOR_MOVE = Unit("move of an actor", 50_000)
NODE_EVENT = Unit("event of an executable node", 200_000)
SNAPSHOT_VALUE = Unit("value in the snapshot of an actor", 2_000)
RENAMED_TERM = Unit("expression in a proof of symmetry", 20_000)
SOLVER_QUERY = Unit("query of Z3", 3_000_000)
SOLVER_STEP = Unit("step of Z3", 200)
SPACER_STEP = Unit("step of Spacer, in an attempt that fails", 500)
SAT_CLAUSE = Unit("clause for CaDiCaL", 5_000)
SAT_CALL = Unit("call of CaDiCaL", 1_000_000)
SAT_CONFLICT = Unit("conflict of CaDiCaL, in a call without an answer", 50_000)
BATCH_STEP = Unit("step that NumPy applies to a batch of states", 100_000)
BATCH_CELL = Unit("cell of a successor state in NumPy", 100)
ENCODED_EDGE = Unit("edge of a diagram of states, as a term of Z3", 70_000)
DIAGRAM_STEP = Unit("image or expression on decision diagrams", 50_000)
DIAGRAM_NODE = Unit("new node of a decision diagram", 300)
VISITED_NODE = Unit("visited node of a decision diagram", 60)
COPIED_NODE = Unit("node of a decision diagram that Python copies", 10_000)

BACKSTOP_FACTOR = 10
"""A machine may be so many times slower than the nominal one, and still reach the same limits."""
BACKSTOP_MARGIN_SECONDS = 20.0
"""For what a first check does once, such as importing solvers and compiling kernels."""
_LONGEST_WAIT_SECONDS = 1.0
"""A process that waits polls its deadlines far more often."""


class _RunningTime:
    """Measures real time, but not the pauses of this process: there it neither computes nor reads this clock."""

    def __init__(self) -> None:
        self._seconds = 0.0
        self._last_reading: tuple[float, float] | None = None

    @contextmanager
    def running(self) -> Iterator[None]:
        self._last_reading = time.monotonic(), time.process_time()
        try:
            yield
        finally:
            self.read()
            self._last_reading = None

    def read(self) -> float:
        if (last := self._last_reading) is not None:
            real_time, processor_time = last
            passed = time.monotonic() - real_time
            if passed >= POLL_SECONDS:  # the processor time is slow to read
                computed = max(time.process_time() - processor_time, 0.0)  # a fork starts at 0
                self._last_reading = time.monotonic(), time.process_time()
                self._seconds += min(passed, computed + _LONGEST_WAIT_SECONDS)
        return self._seconds


@dataclass
class Allowance:
    """A budget of ``seconds`` nominal seconds, and the work that has been charged to it.

    purpose: what a note calls the work if the backstop ends it.
    units: the only kinds of work that count, if not all do.
    """

    seconds: float
    purpose: str = "a further search"
    units: Collection[Unit] | None = None
    counts: Counter[Unit] = field(default_factory=Counter)
    _nanoseconds: int = 0
    clock: _RunningTime = field(default_factory=_RunningTime, compare=False)

    @property
    def spent(self) -> float:
        return self._nanoseconds / 1e9

    @property
    def remaining(self) -> float:
        return self.seconds - self.spent

    @property
    def backstop_seconds(self) -> float:
        return BACKSTOP_MARGIN_SECONDS + BACKSTOP_FACTOR * self.seconds

    def is_overdue(self) -> bool:
        return self.clock.read() >= self.backstop_seconds

    def is_spent(self) -> bool:
        return self.remaining <= 0 or self.is_overdue()

    def portion(self, share: float) -> Callable[[], bool]:
        """Return a test of whether a share of the work that is left now has been spent."""
        end = self.spent + share * self.remaining
        return lambda: self.spent >= end

    def charge(self, unit: Unit, count: int) -> None:
        if self.units is None or unit in self.units:
            self.counts[unit] += count
            self._nanoseconds += count * unit.nanoseconds


class Tally(Allowance):
    """Counts work without a limit, so the work need not behave as if it had one."""

    def __init__(self) -> None:
        super().__init__(inf)


class Total(Tally):
    """A tally that goes on counting while an inner one does."""


_allowances: ContextVar[tuple[Allowance, ...]] = ContextVar("allowances", default=())
_backstop_records: ContextVar[tuple[list[Allowance], ...]] = ContextVar("backstop records", default=())


def spend(unit: Unit, count: int = 1) -> None:
    """Charge work to all active allowances. The next poll of their deadlines notices if one is spent."""
    for allowance in _allowances.get():
        allowance.charge(unit, count)


def tally(unit: Unit, count: int = 1) -> None:
    """Charge work to the tallies alone, since a count of its own limits it."""
    for allowance in _allowances.get():
        if isinstance(allowance, Tally):
            allowance.charge(unit, count)


def spend_all(counts: Mapping[Unit, int]) -> None:
    for unit, count in counts.items():
        spend(unit, count)


def remaining_work() -> float:
    """Return the nominal seconds until an allowance is spent. They are infinite if the work is unmetered."""
    return min((allowance.remaining for allowance in _allowances.get()), default=inf)


def count_until_spent(unit: Unit) -> int | None:
    """Return how much of this work would spend an allowance, for a library that takes a limit. None if unmetered."""
    seconds = remaining_work()
    return None if seconds == inf else max(int(seconds / unit.seconds(1)), 0) + 1


def is_metered() -> bool:
    return not all(isinstance(allowance, Tally) for allowance in _allowances.get())


def is_work_spent() -> bool:
    return any(allowance.is_spent() for allowance in _allowances.get())


def portion(share: float) -> Callable[[], bool]:
    """Return a portion of the innermost allowance. Without one, it is never spent."""
    active = _allowances.get()
    return active[-1].portion(share) if active else bool


@contextmanager
def spending(allowance: Allowance, time_limit: float | None = None) -> Iterator[Deadline]:
    """Charge the work of the block to ``allowance``, and to those of outer blocks.

    Yield a deadline that passes when one of them is spent, or after ``time_limit`` seconds by the clock.
    """
    active = (*_allowances.get(), allowance)
    token = _allowances.set(active)
    try:
        with allowance.clock.running():
            yield Deadline(time_limit, is_needless=lambda: any(map(Allowance.is_spent, active)), has_grace=False)
    finally:
        _allowances.reset(token)
        if allowance.is_overdue():
            for overdue in _backstop_records.get():
                overdue.append(allowance)


@contextmanager
def part_of(deadline: Deadline, share: float, work: float = inf) -> Iterator[Deadline]:
    """Yield the deadline of a block that may take a share of the work that is left, or else of the time.

    If neither has a limit, the block gets ``work``.
    """
    seconds = 0.0 if deadline.is_interrupted else deadline.remaining
    if is_metered():
        work = share * max(remaining_work(), 0.0)
    elif seconds is not None or work == inf:
        yield deadline if seconds is None else Deadline(share * seconds)
        return
    with spending(Allowance(work), seconds) as part:
        yield part


@contextmanager
def recording_backstops() -> Iterator[list[Allowance]]:
    """Collect the allowances that reach their backstops in the block."""
    overdue: list[Allowance] = []
    token = _backstop_records.set((*_backstop_records.get(), overdue))
    try:
        yield overdue
    finally:
        _backstop_records.reset(token)


class WorkerMeter:
    """Carries the active allowances into a fork. The parent charges what the fork reports, and keeps the backstops."""

    def __init__(self) -> None:
        self._active = _allowances.get()
        self._reported = self._counts()

    def context(self) -> Context:
        """Return a context that has nothing but the allowances."""
        context = Context()
        context.run(_allowances.set, self._active)
        return context

    def is_spent(self) -> bool:
        return any(allowance.remaining <= 0 for allowance in self._active)

    def report(self) -> Counter[Unit]:
        """Return the work since the last report."""
        earlier = self._reported
        self._reported = self._counts()
        return self._reported - earlier

    def _counts(self) -> Counter[Unit]:
        return self._active[-1].counts.copy() if self._active else Counter()


@contextmanager
def tallying(counter: Tally | None) -> Iterator[None]:
    """Count the work of the block in this tally, or in none, in place of any other but a ``Total``. Limits stay."""
    limits = tuple(allowance for allowance in _allowances.get() if not isinstance(allowance, Tally))
    totals = (allowance for allowance in _allowances.get() if isinstance(allowance, Total))
    with _charging(limits if counter is None else (*totals, counter, *limits)):
        yield


@contextmanager
def unmetered() -> Iterator[None]:
    """Charge nothing for a block, or for a decorated function."""
    with _charging(()):
        yield


@contextmanager
def _charging(allowances: tuple[Allowance, ...]) -> Iterator[None]:
    token = _allowances.set(allowances)
    try:
        yield
    finally:
        _allowances.reset(token)
