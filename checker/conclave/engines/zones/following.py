"""Makes a run of the model from a schedule.

If a ``drift_rate`` stretches the phases, the times are rounded, and only a guide: before each step, the run waits until
its timers are in the phases of the path. The interpreter takes every step and wait, so the run has real clocks.
"""

from collections import Counter
from collections.abc import Iterable

from conclave.engines.zones.automaton import Kind, Move
from conclave.engines.zones.concrete import ConcreteRun
from conclave.engines.zones.schedule import Event, Schedule
from conclave.engines.zones.space import ZoneSpace
from conclave.engines.zones.undecided import Undecided, UnrealPath
from conclave.language.model import Model
from conclave.language.timeouts.rates import drift_rate_of
from conclave.language.timeouts.timer_clocks import MAX_LAG
from conclave.language.timeouts.waits import has_drifting_timers, wait


def run_of(space: ZoneSpace, model: Model, schedule: Schedule) -> ConcreteRun:
    """Return the run of the model that follows a schedule.

    Raise ``FullLink`` if the obsolete messages do not fit.
    """
    if space.automaton.is_folded:
        raise Undecided("a path over folded links need not be a run")
    kind = _DriftingRun if has_drifting_timers(model) else ConcreteRun
    run = kind(space, model, schedule.start)
    run.follow(schedule.prefix)
    if schedule.loop:
        run.repeat(schedule.loop)
    return run


class _DriftingRun(ConcreteRun):
    """Raises ``UnrealPath`` if the clocks of the model put the events into another order."""

    def __init__(self, space: ZoneSpace, model: Model, start: int) -> None:
        super().__init__(space, model, start)
        assert self._phases is not None
        self._cuts = self._phases.cuts
        self._phase_of = self._phases.phase_of
        self._delay = 0
        self._crossed: Counter[int | None] = Counter()
        """The cuts that the path has crossed since the last step, for each time."""

    def follow(self, events: Iterable[Event]) -> None:
        super().follow(events)
        self._catch_up()

    def _wait(self, ticks: int) -> None:
        self._delay += ticks

    def _take_move(self, location: int, move: Move) -> None:
        if move.kind is Kind.CROSSING:
            self._crossed.update(bound.slot.cell for bound in move.bounds if not bound.is_upper)
        elif move.kind is Kind.STEP:
            self._catch_up()
            for _ in range(MAX_LAG):
                if self.first_outcome(filter(None, [self.step_from(location, move)])) is not None:
                    super()._take_move(location, move)
                    return
                self._pass(1, self._present_phases())
            raise UnrealPath

    def _present_phases(self) -> dict[int, int]:
        return {cell: self._phase_of(cell, self.cells[cell]) for cell in self._cuts}

    def _catch_up(self) -> None:
        """Wait until the crossings have happened, and then for as much of the delay as these phases allow."""
        goal = {cell: phase - self._crossed[cell] for cell, phase in self._present_phases().items()}
        while self._present_phases() != goal:
            if not self._pass(None, goal):
                raise UnrealPath
        while self._delay > 0 and self._is_waiting and self._pass(self._delay, goal):
            pass
        self._delay = 0
        self._crossed.clear()

    def _pass(self, most: int | None, goal: dict[int, int]) -> bool:
        """Let some ticks pass, unless a step is due or a timer would leave its phase in ``goal``."""
        fastest = 1 + drift_rate_of(self._model)
        distances = (self.cells[cell] - cut for cell, cuts in self._cuts.items() for cut in cuts)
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
