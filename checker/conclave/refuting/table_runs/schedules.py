"""All that a run leaves to chance, as data. ``Schedules`` draws it.

Timers, links and processes are numbered in this order, and each such *slot* has its own sequence of choices. So a
change to one part of a schedule leaves the choices of the other slots in place.
"""

from collections.abc import Sequence
from random import Random
from typing import NamedTuple

from conclave.engines.tables.layout import CRASH, RESTART, Layout
from conclave.language.model import Model
from conclave.language.params import UNLIMITED
from conclave.language.timeouts.parameters import SLOW_LINKS

STALL = "a stall"
RELEASE = "the end of a stall"
RANKS = 254

_POOL = 256
_SPANS = (2, 2, 2, 4, 4, 4, 8, 8, 8, 16, 16, 32, 32, 64, 128)
"""For each process, the steps among which the faults are placed."""
_SHORT_PATIENCE = 10
_WANDERING_PATIENCE = 40
_LONG_PATIENCE = 150
"""In steps for each pair of processes. Timers with different periods take long to meet again."""
_MOST_FAULTS = 3
"""Of one kind, if the model allows more."""


class Choice(NamedTuple):
    """part: from 0 to 1, a place in the range of a duration, within the latency, or among the outcomes of a step.

    rank: orders the steps of one instant.
    """

    part: float
    rank: int


class Fault(NamedTuple):
    """It is due after so many steps, and ``part`` of the time until the next.

    kind: the name of a rule, ``STALL`` or ``RELEASE``.
    pick: chooses among the processes or links that it can strike.
    """

    step: int
    kind: str
    part: float
    pick: int
    prefers_leader: bool = False


class Schedule(NamedTuple):
    """start: chooses an initial state.

    early: by slot, the first choices.
    late: by slot, the one choice that follows these, and all of them from the step ``calm`` on.
    faults: in their order.
    patience: the steps after ``calm`` in which a loop may close.
    rounds: a loop in which numbers grow ends the run after so many.
    wanders: the early choices go on after ``calm``. With coarse ticks, states recur all the same.
    """

    start: int
    early: tuple[Sequence[Choice], ...]
    late: tuple[Choice, ...]
    faults: tuple[Fault, ...]
    calm: int
    patience: int
    rounds: int
    wanders: bool = False


class Schedules:
    """Each run has one manner for all durations and one for all delays, since bugs mostly need extremes to meet."""

    def __init__(self, model: Model, layout: Layout, random: Random) -> None:
        self._random = random
        self._counts = len(layout.timers), len(layout.links), len(layout.cells)
        self._processes = len(layout.cells)
        self._budgets = {action.rule.name: _budget(model, action.rule.bound) for action in layout.faults}
        self._budgets[STALL] = _budget(model, SLOW_LINKS) if layout.links else 0

        def mixed() -> float:
            return random.choice((0, 1, random.random()))

        manners = (lambda: 0), (lambda: 1), (lambda: random.randrange(2)), random.random, mixed
        ranks = range(RANKS // 2), range(RANKS // 2, RANKS), range(RANKS)
        self._pools = [
            [[Choice(part(), rank) for rank in random.choices(some, k=2 * _POOL)] for part in manners] for some in ranks
        ]

    def draw(self, is_patient: bool, max_span: int = 1 << 20) -> Schedule:
        """A patient run leaves room for a long loop. ``max_span`` limits the steps among which faults are placed."""
        random = self._random
        span = max(min(self._processes * random.choice(_SPANS), max_span), 1)
        faults = self._faults(span)
        calm = (faults[-1].step if faults else 0) + random.randrange(span)

        of_timers, of_links = random.choice(((0, 1), (1, 0), (2, 2), (2, 2)))  # which come first in an instant
        pools = random.choice(self._pools[of_timers]), random.choice(self._pools[of_links]), self._pools[2][3]
        wanders = is_patient and not random.randrange(2)
        length = min(calm, _POOL) if random.randrange(4) else 0
        patience = _LONG_PATIENCE if is_patient else _SHORT_PATIENCE
        if wanders:
            length = _POOL
            patience = _WANDERING_PATIENCE
        early: list[Sequence[Choice]] = []
        late: list[Choice] = []
        for pool, count in zip(pools, self._counts, strict=True):
            offsets = random.choices(range(_POOL), k=count)
            early += [pool[offset : offset + length] for offset in offsets]
            late += [pool[offset] for offset in offsets]

        patience *= self._processes**2
        rounds = random.choice((4, 4, 12, 40))
        return Schedule(random.getrandbits(16), tuple(early), tuple(late), faults, calm, patience, rounds, wanders)

    def _faults(self, span: int) -> tuple[Fault, ...]:
        random = self._random
        faults: list[Fault] = []
        restarts = self._budgets.get(RESTART, 0)
        for kind, budget in self._budgets.items():
            for _ in range(0 if kind == RESTART else budget):
                if not random.randrange(4):
                    continue
                step = random.randrange(span) if random.randrange(8) else 0
                faults.append(self._fault(kind, step))
                later = step + 1 + random.randrange(span << random.randrange(3))
                if kind == STALL and random.randrange(3):  # else it lasts as long as it may
                    faults.append(self._fault(RELEASE, later))
                if kind == CRASH and restarts and random.randrange(4):
                    restarts -= 1
                    faults.append(self._fault(RESTART, random.choice((step, later))))
        return tuple(sorted(faults, key=lambda fault: fault.step))

    def _fault(self, kind: str, step: int) -> Fault:
        random = self._random
        part = random.choice((0, 0, 1, random.random()))
        return Fault(step, kind, part, random.getrandbits(16), prefers_leader=random.random() < 0.6)


def _budget(model: Model, parameter: str | None) -> int:
    """A fault without a parameter has a guard that limits it."""
    budget = 1 if parameter is None else model.parameters.get(parameter, 1)
    return _MOST_FAULTS if budget == UNLIMITED else min(int(budget), _MOST_FAULTS)
