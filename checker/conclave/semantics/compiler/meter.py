"""Counts the work of the compiler, so that what is done about a slow compilation does not depend on the machine."""

import math
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field

WORK_PER_SECOND = 40_000
"""Roughly, on one slow core."""

_MIN_RULE_WORK = WORK_PER_SECOND // 8
"""With less work on a rule, its first instances say too little about the others."""


@dataclass
class Meter:
    """The work so far. Evaluating a node of the core language is one unit, and so is building an expression.

    ``on_limit`` is called once, when the work passes ``limit``. It may raise an exception to end the compilation.
    """

    limit: float = math.inf
    on_limit: Callable[[], object] = bool
    work: int = 0
    waiting: Callable[[], Iterable[int]] = tuple
    """Yields the rule of each instance that the compiler has yet to execute."""

    _rule: int | None = None
    _begun_at: int = 0
    _rule_work: Counter[int | None] = field(default_factory=Counter)
    _instances: Counter[int | None] = field(default_factory=Counter)

    def __post_init__(self) -> None:
        self._begun_at = self.work

    def add(self, work: int) -> None:
        total = _total.get()
        if total is not None and total is not self:
            total.add(work)

        self.work += work
        if self.work > self.limit:
            self.limit = math.inf
            self.on_limit()

    def begin(self, rule: int | None) -> None:
        """Charge the following work to one more instance of a rule, or to no rule."""
        self._rule_work[self._rule] += self.work - self._begun_at
        self._instances[rule] += 1
        self._rule = rule
        self._begun_at = self.work
        self.add(1)  # even an instance that is skipped takes time

    def remaining(self) -> float:
        """Return a low estimate of the work that is left. The current task is taken to be half done."""
        current = self.work - self._begun_at
        works = self._rule_work + Counter({self._rule: current})
        means = {
            rule: work / self._instances[rule]
            for rule, work in works.items()
            if rule is not None and work >= _MIN_RULE_WORK
        }
        return current + sum(means.get(rule, 0) for rule in self.waiting())


_total: ContextVar[Meter | None] = ContextVar("total", default=None)


@contextmanager
def metered(total: Meter) -> Iterator[Meter]:
    """Add the work of all compilations in the block to ``total``, and not to that of an outer block."""
    token = _total.set(total)
    try:
        yield total
    finally:
        _total.reset(token)
