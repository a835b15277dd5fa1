"""Counts work, so that a budget ends at the same point on every machine.

The compiler, the searches and the interpreter call ``spend``. Within ``spending``, that draws on an ``Allowance``, and
the deadline of the block passes when it is spent. Amounts are in *nominal seconds*: counts times fixed prices.

Work whose amount depends on the clock, on the threads or on a cache must not be counted; see ``unmetered``.
"""

from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import NamedTuple

from conclave.base.deadline import Deadline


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
RANDOM_STEP = Unit("step of a compiled random run", 1_000)
INTERPRETED_STEP = Unit("step of the interpreter", 75_000)
TIMED_EVENT = Unit("event of a run that follows zones", 650_000)
ACTOR_MOVE = Unit("move of an actor", 50_000)
SNAPSHOT_VALUE = Unit("value in the snapshot of an actor", 2_000)
RENAMED_TERM = Unit("expression in a proof of symmetry", 20_000)
SOLVER_QUERY = Unit("query of Z3", 3_000_000)
SOLVER_STEP = Unit("step of Z3", 200)


@dataclass
class Allowance:
    """A budget of ``seconds`` nominal seconds, and the work that has been charged to it."""

    seconds: float
    counts: Counter[Unit] = field(default_factory=Counter)
    _nanoseconds: int = 0

    @property
    def spent(self) -> float:
        return self._nanoseconds / 1e9

    @property
    def remaining(self) -> float:
        return self.seconds - self.spent

    def is_spent(self) -> bool:
        return self.remaining <= 0

    def charge(self, unit: Unit, count: int) -> None:
        self.counts[unit] += count
        self._nanoseconds += count * unit.nanoseconds


_allowances: ContextVar[tuple[Allowance, ...]] = ContextVar("allowances", default=())


def spend(unit: Unit, count: int = 1) -> None:
    """Charge work to all active allowances. The next poll of their deadlines notices if one is spent."""
    for allowance in _allowances.get():
        allowance.charge(unit, count)


def is_metered() -> bool:
    return bool(_allowances.get())


def is_work_spent() -> bool:
    return any(allowance.is_spent() for allowance in _allowances.get())


@contextmanager
def spending(allowance: Allowance, time_limit: float | None = None) -> Iterator[Deadline]:
    """Charge the work of the block to ``allowance``, and to those of outer blocks.

    Yield a deadline that passes when one of them is spent, or after ``time_limit`` seconds by the clock.
    """
    active = (*_allowances.get(), allowance)
    token = _allowances.set(active)
    try:
        yield Deadline(time_limit, is_needless=lambda: any(map(Allowance.is_spent, active)), has_grace=False)
    finally:
        _allowances.reset(token)


@contextmanager
def unmetered() -> Iterator[None]:
    """Charge nothing for a block, or for a decorated function."""
    token = _allowances.set(())
    try:
        yield
    finally:
        _allowances.reset(token)
