"""Takes live runs one after the other, and keeps what they find.

``LiveSimulation._schedule`` yields *drives*, functions that each steer one run: a short plain run, the sweep
(``sweep.py``) mixed with random runs (``swarm.py``), a long run for each fault, and then ever longer random runs. Its
shares count steps, not seconds. ``findings`` performs the drives, shrinks each run that violates a property, and keeps
a ``Tally`` of what was covered. If the programs retune the world, only the present run begins again.
"""

import gc
import math
import time
from abc import ABC, abstractmethod
from collections.abc import Callable, Generator, Iterator, Sequence
from contextlib import suppress
from copy import deepcopy
from dataclasses import dataclass, replace
from functools import partial
from itertools import chain
from random import Random

from conclave.base.errors import ModelMistake
from conclave.base.numerals import plural
from conclave.base.text import Text
from conclave.base.work import ACTOR_MOVE, Allowance, spending
from conclave.language.properties import Property
from conclave.semantics.results.outage import Outage
from conclave.semantics.results.reasons import detail
from conclave.systems.actors.binding import rebind
from conclave.systems.actors.sandbox import Retuned
from conclave.systems.programs.leaderless import LEADER_WITHIN
from conclave.systems.programs.live.behavior import LiveBehavior
from conclave.systems.programs.live.binding import LiveSystem, live_behavior, run_behavior
from conclave.systems.programs.live.replay import Leaderless, LiveViolation
from conclave.systems.programs.live.run import Choice, LiveRun, Rules
from conclave.systems.programs.live.shrinking import shrink
from conclave.systems.programs.live.swarm import Swarm, possible_faults, run_plainly, run_with_long_fault
from conclave.systems.programs.live.sweep import Drive, Sweep
from conclave.systems.programs.remarks import describe_leaderless, describe_tiny_tick

LONG_RUN = 4000
"""The steps of the first long run. Each later one is twice as long, up to ``MAX_LENGTH``."""
MAX_LENGTH = 30_000
_LONG_FAULT = 1000
"""The steps for which a long fault lasts if no other node takes over."""
_FIRST_SPAN = 30
_BRIEF_SPAN = 100
"""If an election takes more than half as many steps, no run is brief."""
_SAMPLE_RUNS = 20
_STATES_PER_MODEL = 20_000
"""The tables of a model keep every state. After so many, the runs go on with a new model."""
_SHRINKING_STEPS = 500
"""For shorter runs that violate the same property, and as many again for leaving steps out."""
_FIRST_RUN = 60
"""The steps of the first run, which shows most of what the programs need."""
_SMALL_SWEEP = 2000
"""Beside a sweep of up to so many steps, random runs get half as many: they combine faults, and vary the order of
events. Beyond that, their steps grow with the square root, so that a large sweep ends soon."""
_STEP_WORK = 1e-4
_MOVE_WORK = 1.5e-3
"""In nominal seconds, each step, and each move that a process executes since no table has it. For the programs in
``examples/``, the sum is within a factor of two of the processor time."""


@dataclass
class Tally:
    """How much the runs so far have covered."""

    runs: int = 0
    steps: int = 0
    max_steps: int = 0
    max_seconds: float = 0.0
    """On the programs' own clock."""
    work: float = 0.0
    """In nominal seconds (``base/work.py``), so it is the same on every machine."""
    processor_seconds: float = 0.0
    has_long_runs: bool = False
    """Whether the long plain run and the runs with long faults have ended."""
    is_sample: bool = False
    """Whether enough runs have ended to find a violation that is frequent. It does not depend on the clock."""
    swept: str = ""
    """What the sweep has covered, once it ``is_swept``."""
    is_swept: bool = False
    sweep_progress: str = ""
    brief_runs: int = 0
    """The runs that end soon after a first election, and so cover far less than the others."""
    has_had_leader: bool = False
    closest_call: int | None = None
    """The fewest milliseconds from the end of a live node's lead to that of another in the same term."""
    leaderless_cause: str = ""
    tiny_tick: str = ""
    """What the world of the runs says about these two. The search may not have come so far."""

    def has_spent(self, work: float) -> bool:
        """Return whether the runs have done so much work, or have reached its backstop."""
        return self.work >= work or self.processor_seconds >= Allowance(work).backstop_seconds

    def __str__(self) -> str:
        return self.text

    @property
    def text(self) -> str:
        seconds = self.max_seconds
        if seconds >= 2 * 3600:
            duration = plural(int(seconds / 3600), "hour")
        elif seconds >= 2 * 60:
            duration = plural(int(seconds / 60), "minute")
        else:
            duration = f"{seconds:.3g} s"
        runs = f"{plural(self.runs, 'run')} of up to {duration}"
        if self.sweep_progress and not self.is_swept:
            return Text(runs, detail(f"; {self.sweep_progress}"))
        swept = f", with {self.swept}" if self.swept else ""
        shorter = f"; this includes {plural(self.brief_runs, 'brief run')}" if self.brief_runs else ""
        return Text(runs, detail(swept + shorter))


class Simulation(ABC):
    """The random runs of one check. Its caller may set the attributes after ``leaderless``."""

    def __init__(self) -> None:
        self.found: set[str] = set()
        self.tally = Tally()
        self._started = time.process_time()
        self.leaderless: Leaderless | None = None
        """The run with the longest time without a leader."""
        self.is_awaited: Callable[[], bool] = bool
        """Whether a verdict waits for the long runs, which then come first."""
        self.on_violation: Callable[[LiveViolation], object] = bool
        """Receives each run before it is shrunk, since the check may end meanwhile."""
        self.needs_plain_run = True
        self.brief_until = 0
        """After the sweep, runs are brief until there have been so many."""
        self.cores = 1

    @abstractmethod
    def findings(self) -> Generator[LiveViolation | None]:
        """Run forever. Yield a shrunk run for each property that is violated, and None after each run."""

    def progress(self) -> Tally:
        """Return the tally with the run that is going on. Any thread may ask."""
        return replace(self.tally, processor_seconds=time.process_time() - self._started)


class LiveSimulation(Simulation):
    """Live runs, each of at most ``max_length`` steps. They take over the libraries of the model."""

    def __init__(self, model: LiveSystem, properties: Sequence[Property], seed: int, max_length: int) -> None:
        super().__init__()
        self._rules = Rules(rebind(model, run_behavior(model).restarted()))
        self._open = [prop for prop in properties if not prop.is_about_steps]
        self._random = Random(seed)
        self._max_length = max_length
        self._span = _FIRST_SPAN
        self._has_run_ended = False
        """Whether some run could not go on. Then the long runs may be short."""
        self._sweep = Sweep(model._constants.world, max_length)
        self._current: LiveRun | None = None
        self._meter = Allowance(math.inf)

    def findings(self) -> Generator[LiveViolation | None]:
        for drive in self._schedule():
            run = self._perform(drive)
            self._note_outage(run)
            for name in [name for name in run.violations if name not in self.found]:
                self.found.add(name)
                yield self._shrunk(name, run.choices[: run.violations[name]])
                self._open = [prop for prop in self._open if prop.name != name]
            self.tally.is_sample = self.tally.runs >= _SAMPLE_RUNS or self.tally.steps >= LONG_RUN // 2
            yield None

    def _schedule(self) -> Iterator[Drive]:
        """The sweep comes first. Then long runs and short ones get about the same number of steps."""
        length = min(LONG_RUN, self._max_length)
        yield lambda run: run_plainly(run, min(_FIRST_RUN, length))

        long_runs = self._long_runs(length)
        short_runs = self._short_runs(LONG_RUN if possible_faults(self._rules) else 0)
        for drive in chain(self._swept_runs(), self._brief_runs(), short_runs):
            if self.is_awaited() or self.tally.steps > MAX_LENGTH:  # a large sweep must not keep them back
                yield from long_runs
            yield drive
        yield from long_runs

        while True:
            length = min(2 * length, MAX_LENGTH, self._max_length)
            yield from self._short_runs(length)
            yield lambda run: Swarm(run, self._random, span=length // 3 + 1).run(length)  # noqa: B023

    def _swept_runs(self) -> Iterator[Drive]:
        drawn = 0
        for drive in self._sweep.runs():
            self.tally.sweep_progress = self._sweep.progress()
            yield from self._to_its_end(drive)
            before = self.tally.steps
            swept = before - drawn
            if 2 * drawn < min(swept, math.sqrt(_SMALL_SWEEP * swept)) and possible_faults(self._rules):
                yield from self._short_runs(1)
                drawn += self.tally.steps - before
        self.tally = replace(self.tally, swept=self._sweep.coverage(), is_swept=True)

    def _long_runs(self, length: int) -> Iterator[Drive]:
        if not self._has_run_ended:
            run_behavior(self._rules.model).expect_steps(length)
        if self.needs_plain_run:
            yield from self._to_its_end(partial(run_plainly, length=length))
        for fault in possible_faults(self._rules):
            steps = min(_LONG_FAULT, length // 2)
            yield from self._to_its_end(partial(run_with_long_fault, name=fault.name, length=steps))
        self.tally.has_long_runs = True

    def _note_outage(self, run: LiveRun) -> None:
        """Only the sweep waits for a leader. Any other run may end just after it has lost one."""
        world = run.rules.model._constants.world
        is_given_up = run is self._sweep.given_up
        gap = run.open_gap if is_given_up or LEADER_WITHIN in run.violations else run.gaps.longest
        if gap is None:
            return

        outage = Outage(gap.ticks * world.tick, gap.is_open, is_given_up and self._sweep.is_stalled(run))
        if self.leaderless is None or outage.rank > self.leaderless.outage.rank:
            self.leaderless = Leaderless(
                outage, run.choices[: gap.steps], deepcopy(world), run.first_leader is not None
            )

    def _to_its_end(self, drive: Drive) -> Iterator[Drive]:
        """A run stops at a violation or a witness, so it is repeated for the other properties."""
        known = None
        while known != len(self.found):
            known = len(self.found)
            yield drive

    def _brief_runs(self) -> Iterator[Drive]:
        """These have about twice the steps of a first election. They share most of them, so many orders cost little."""

        def drive(run: LiveRun) -> None:
            Swarm(run, self._random, self._span // 4).run(min(self._span, self._max_length))
            self.tally.brief_runs += 1

        while self.tally.runs < self.brief_until and self._span <= _BRIEF_SPAN:
            yield drive

    def _short_runs(self, steps: int) -> Iterator[Drive]:
        end = self.tally.steps + self.tally.runs + max(steps, 1)
        while self.tally.steps + self.tally.runs < end:  # a run may have no step
            yield lambda run: Swarm(run, self._random, self._span).run(min(20 * self._span, self._max_length))

    def _perform(self, drive: Drive) -> LiveRun:
        """Take one run. It begins again whenever the programs show a new need, such as a finer tick."""
        while True:
            run = None
            try:
                run = self._current = self._new_run()
                with spending(self._meter), run_behavior(run.rules.model).stepping():
                    drive(run)
                return run
            except Retuned:
                run = None
                self._rules = Rules(rebind(self._rules.model))
            finally:
                if run is not None:  # also one that the deadline ends
                    self._count(run)

    def _new_run(self) -> LiveRun:
        behavior = run_behavior(self._rules.model)
        behavior.end_run()
        behavior.expect_steps(self.tally.steps)
        if behavior.size > _STATES_PER_MODEL:
            self._forget_steps()
            gc.collect()
        return LiveRun(self._rules, self._open)

    def _forget_steps(self) -> None:
        model = self._rules.model
        self._rules = Rules(rebind(model, run_behavior(model).restarted()))

    def progress(self) -> Tally:
        return self._tally_with(self._current)

    def _tally_with(self, run: LiveRun | None) -> Tally:
        tally = super().progress()
        if run is not None:
            seconds = run.now * run.rules.model._constants.world.tick / 1000
            tally.runs += 1
            tally.has_had_leader |= run.first_leader is not None
            world = run.rules.model._constants.world
            tally.leaderless_cause = "" if tally.has_had_leader else describe_leaderless(world)
            tally.tiny_tick = describe_tiny_tick(world)
            tally.steps += len(run.steps)
            tally.max_steps = max(tally.max_steps, len(run.steps))
            tally.max_seconds = max(tally.max_seconds, seconds)
            tally.work = _STEP_WORK * (tally.runs + tally.steps) + _MOVE_WORK * self._meter.counts[ACTOR_MOVE]
        return tally

    def _count(self, run: LiveRun) -> None:
        self._current = None
        self._has_run_ended |= run.is_over
        self.tally = self._tally_with(run)
        if run.first_leader is not None:  # it follows the time to the first leader, slowly
            self._span = max(10, (3 * self._span + 2 * run.first_leader) // 4)

    def _shrunk(self, name: str, choices: list[Choice]) -> LiveViolation:
        world = self._rules.model._constants.world
        finding = LiveViolation(name, choices, deepcopy(world))
        self.on_violation(finding)
        if len(choices) > _SHRINKING_STEPS // 2 or self.tally.runs == 1:  # the first run is short and plain
            return finding
        return self._shortened(finding, _SHRINKING_STEPS)._replace(unshrunk=choices)

    def _shortened(self, finding: LiveViolation, steps: int) -> LiveViolation:
        name = finding.name
        choices = finding.choices
        try:
            # Most steps of a run only wait for its fault. Other runs have that earlier.
            budget = steps
            while budget > 0 and choices:
                run = self._new_run()
                Swarm(run, self._random, span=len(choices) // 3 + 1).run(len(choices) - 1)
                budget -= len(run.steps) + 1
                if name in run.violations:
                    choices = run.choices[: run.violations[name]]
                    finding = finding._replace(choices=choices)
            return finding._replace(choices=shrink(choices, name, self._new_run, steps))
        except Retuned:  # later runs count in other ticks
            self._rules = Rules(rebind(self._rules.model))
            return finding


def warmed_up(model: LiveSystem) -> LiveBehavior:
    """Return a behavior without processes whose libraries and world have what the first steps of a plain run need."""
    live_behavior(model).separate_libraries()
    while True:
        model = rebind(model, live_behavior(model).restarted())
        with suppress(Retuned):
            with suppress(ModelMistake):  # a check meets it again, and may find a violation first
                run_plainly(LiveRun(Rules(model), ()), _FIRST_RUN)
            return live_behavior(model).restarted()
