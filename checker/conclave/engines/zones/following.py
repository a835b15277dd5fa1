"""Makes a run of the model from a schedule.

If a ``drift_rate`` stretches the phases, the times are rounded, and only a guide: before each step, the run waits until
its timers are in the phases of the path. The interpreter takes every step and wait, with rounded clocks.
"""

from collections import Counter
from collections.abc import Iterable
from contextlib import suppress
from typing import NamedTuple

from conclave.engines.zones.automaton import Kind, Move
from conclave.engines.zones.concrete import ConcreteRun
from conclave.engines.zones.schedule import Event, Schedule
from conclave.engines.zones.space import ZoneSpace
from conclave.engines.zones.undecided import Undecided, UnrealPath
from conclave.language.data.types import ORIGIN
from conclave.language.instants import WALL_CLOCK, is_reading
from conclave.language.model import Model
from conclave.language.timeouts.rates import drift_rate_of
from conclave.language.timeouts.stretching import fixed_rates
from conclave.language.timeouts.timer_clocks import MAX_LAG, monotonic_clocks
from conclave.language.timeouts.waits import has_drifting_timers, wait
from conclave.language.truncation import BOUNDARY
from conclave.semantics.transitions.evaluate_expr import evaluate
from conclave.semantics.transitions.system import CellState


class _Lateness(NamedTuple):
    """How a run departs from the delays of its schedule.

    ticks: what is added to each delay, as far as the deadlines and the phases allow.
    ends_at_crossing: whether the time after a crossing counts from it, however late the steps before it were.
    """

    ticks: int
    ends_at_crossing: bool = False


_ON_TIME = _Lateness(0)
_LATENESSES = (_ON_TIME, _Lateness(2), _Lateness(8), *(_Lateness(ticks, True) for ticks in (2, 8, 64)))
"""A schedule takes each step as early as it can, so rounding may put a deadline just ahead of a crossing or a step."""


def run_of(space: ZoneSpace, model: Model, schedule: Schedule) -> ConcreteRun:
    """Return the run of the model that follows a schedule.

    Raise ``FullLink`` if the obsolete messages do not fit.
    """
    if space.automaton.is_folded:
        raise Undecided("a path over folded links need not be a run")
    if not has_drifting_timers(model):
        return _following(ConcreteRun(space, model, schedule.start, schedule.age), schedule)
    for lateness in _LATENESSES if fixed_rates(model) else (_ON_TIME,):
        with suppress(UnrealPath):
            return _following(_DriftingRun(space, model, schedule.start, schedule.age, lateness), schedule)
    raise UnrealPath


def _following(run: ConcreteRun, schedule: Schedule) -> ConcreteRun:
    run.follow(schedule.prefix)
    if schedule.loop:
        run.repeat(schedule.loop)
    return run


class _DriftingRun(ConcreteRun):
    """Raises ``UnrealPath`` if the clocks of the model put the events into another order."""

    def __init__(self, space: ZoneSpace, model: Model, start: int, age: int, lateness: _Lateness) -> None:
        super().__init__(space, model, start, age)
        assert self._phases is not None
        self._times = self._phases.times
        self._rates = self._phases.rates
        self._flags = {flag.data: 0 for flags in self._rates.flags.values() for flag in flags.values()}
        self._cuts = self._phases.cuts
        self._phase_of = self._phases.phase_of
        self._lateness = lateness
        self._delay = 0
        self._crossed: Counter[int | None] = Counter()
        """The cuts that the path has crossed since the last step, for each time."""

    def follow(self, events: Iterable[Event]) -> None:
        super().follow(events)
        self._catch_up()

    def _wait(self, ticks: int) -> None:
        if ticks:
            self._delay += ticks + self._lateness.ticks

    def _take_move(self, location: int, move: Move) -> None:
        if move.kind is Kind.CROSSING:
            self._crossed.update(bound.slot.cell for bound in move.bounds if not bound.is_upper)
            if self._lateness.ends_at_crossing:
                self._delay = 0
        elif move.kind is Kind.STEP:
            self._catch_up()
            for _ in range(MAX_LAG):
                if self.first_outcome(filter(None, [self.step_from(location, move)])) is not None:
                    self._update_flags(move)
                    super()._take_move(location, move)
                    return
                self._pass(1, self._present_phases())
            raise UnrealPath

    def _update_flags(self, move: Move) -> None:
        """Note at which rates the instants age after a step."""
        updates = {flag: new for flag, new in move.instance.updates.items() if flag in self._flags}
        if updates:
            self._flags.update(zip(updates, evaluate([*updates.values()], self._on_own_clocks()), strict=True))

    def _present_phases(self) -> dict[int, int]:
        """Return the number of each time's phase. That of a boundary goes on falling when it wraps."""
        cells = self._on_own_clocks()
        phases = {cell: self._phase_of(cell, cells[cell]) for cell in self._cuts}
        for cell, time in self._times.items():
            if time.period:
                wraps = (self.state[[*self._model.variables].index(BOUNDARY)] - ORIGIN) // time.period
                phases[cell] -= wraps * len(self._cuts[cell])
        return phases

    def _on_own_clocks(self) -> CellState:
        """Return the cells of the last state, with each instant relative to the present reading of its clock."""
        state = dict(zip(self._model.variables, self.state, strict=True))
        ahead = {
            clock: reading - state[WALL_CLOCK]
            for variable, clocks in monotonic_clocks(self._model).items()
            for clock, reading in zip(clocks, state[variable], strict=True)
        }
        cells = [self._flags.get(cell, value) for cell, value in enumerate(self.cells)]
        for cell, time in self._times.items():
            if is_reading(cells[cell]):
                flagged = (clock for clock, flag in self._rates.flags.get(cell, {}).items() if cells[flag.data])
                cells[cell] -= ahead.get(next(flagged, time.clock), 0)
        return tuple(cells)

    def _catch_up(self) -> None:
        """Wait until the crossings have happened, and then for as much of the delay as these phases allow."""
        goal = {cell: phase - self._crossed[cell] for cell, phase in self._present_phases().items()}
        delay = self._delay
        while self._present_phases() != goal:
            if not self._pass(None, goal):
                raise UnrealPath
        if self._lateness.ends_at_crossing:
            self._delay = delay
        while self._delay > 0 and self._is_waiting and self._pass(self._delay, goal):
            pass
        self._delay = 0
        self._crossed.clear()

    def _pass(self, most: int | None, goal: dict[int, int]) -> bool:
        """Let some ticks pass, unless a step is due or a timer would leave its phase in ``goal``."""
        fastest = 1 + drift_rate_of(self._model)
        cells = self._on_own_clocks()
        distances = (
            cells[cell] - cut
            for cell, cuts in self._cuts.items()
            for cut in cuts
            if self._times[cell].stops or is_reading(cut)
        )
        to_cuts = (max(int((distance - MAX_LAG) / fastest), 1) for distance in distances if distance > 0)
        ticks = min(filter(None, [most, self.next_deadline, *to_cuts]), default=1)
        step = wait(self._model, ticks)
        if self.first_outcome([step]) is None:
            return False
        self._take([step])
        if any(phase < goal[cell] for cell, phase in self._present_phases().items()):
            del self._steps[-1], self._states[-1]
            return False
        self._delay -= ticks
        self._receive_obsolete()
        return True
