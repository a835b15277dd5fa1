"""Names the steps of a run on the tables as the interpreter does: with waits, stalls, and the ways to expire."""

from collections.abc import Iterator
from typing import NamedTuple

from conclave.engines.tables.tables import NodeTables, Outcome
from conclave.language.classes.bound_rules import Expiry
from conclave.language.steps import Argument, Step
from conclave.language.timeouts.durations import Duration
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import wait
from conclave.refuting.table_runs.runs import TableRun
from conclave.semantics.traces.random_loops import chooses_at_random, drawn_timers


class NamedRun(NamedTuple):
    """has_tie, has_draw: whether the loop has one. A draw is a random choice or duration."""

    steps: list[Step]
    loop_start: int | None
    has_tie: bool
    has_draw: bool


def named_run(tables: NodeTables, run: TableRun) -> NamedRun:
    naming = _Naming(tables, run)
    steps = [*naming.steps(0, run.loop_start if run.has_loop else len(run.steps))]
    loop_start = len(steps) if run.has_loop else None
    naming.has_tie = naming.has_draw = False
    if run.has_loop:
        steps += naming.steps(run.loop_start, run.loop_end)
    return NamedRun(steps, loop_start, naming.has_tie, naming.has_draw)


class _Naming:
    def __init__(self, tables: NodeTables, run: TableRun) -> None:
        self.has_tie = False
        self.has_draw = False
        self._model = tables.model
        self._layout = tables.layout
        self._timing = timing_of(tables.model)
        self._run = run
        self._drawing = {rule.name for rule in tables.model.rules if chooses_at_random(rule)}
        self._drawn_timers = drawn_timers(tables.model)
        self._now = 0
        self._started = {timer: (0, duration) for local in run.first for timer, duration in local.running}
        self._expired: dict[int, int] = {}

    def steps(self, start: int, end: int) -> Iterator[Step]:
        for place in range(start, end):
            time, slot, outcome, _ = self._run.steps[place]
            if time > self._now:
                yield wait(self._model, time - self._now)
                self._now = time
            yield self._stall(slot) if outcome is None else self._step(slot, outcome)
            for changed in [outcome, *self._run.noticed.get(place, ())] if outcome else ():
                self._started |= {timer: (time, duration) for timer, duration in changed.started}

    def _stall(self, slot: int) -> Step:
        network, source, target = self._layout.links[slot - len(self._layout.timers)]
        ends = self._model.networks[network].node
        arguments = Argument("source", ends, source), Argument("target", ends, target)
        return Step(self._timing.links[network].slow_link, arguments)

    def _step(self, slot: int, outcome: Outcome) -> Step:
        assert outcome.step is not None
        self.has_draw |= outcome.step.rule in self._drawing
        if not 0 <= slot < len(self._layout.timers) or self._layout.timers[slot].timer is None:
            return outcome.step
        return Step(outcome.step.rule + self._expiry(slot).value, outcome.step.arguments)

    def _expiry(self, slot: int) -> Expiry:
        """Like ``Moment.expiry``."""
        timers = [action.timer for action in self._layout.timers]
        timer = timers[slot]
        assert timer is not None
        since, duration = self._started[slot]
        latency = self._timing.latency
        is_tie = False
        if timer.timeout.can_tie and (not timer.timeout.has_deadline or timer.stretch.is_wider(duration, latency)):
            recent = (timers[k] for k, time in self._expired.items() if self._now - time <= latency)
            is_tie = any(other is not None and timer.ties_with(other) for other in recent)
            self._expired[slot] = self._now
        self.has_tie |= is_tie
        self.has_draw |= duration.shortest < duration.longest and timer in self._drawn_timers
        if since == self._now and duration != Duration(0, 0):
            return Expiry.TOGETHER_AT_ONCE if is_tie else Expiry.AT_ONCE
        return Expiry.TOGETHER if is_tie else Expiry.ON_TIME
