"""Takes live runs one after the other, and turns what they find into verdicts."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from copy import deepcopy
from dataclasses import dataclass, replace
from functools import partial
from itertools import takewhile
from random import Random
from typing import NamedTuple

from conclave.actors.binding import rebind
from conclave.actors.last_tick import Duration
from conclave.actors.sandbox import Retuned
from conclave.base.deadline import Deadline, OutOfTime, deadline_scope, without_deadlines
from conclave.base.numerals import plural
from conclave.language.properties import NO_MODEL_ERROR, Property
from conclave.programs.live.behavior import LiveBehavior
from conclave.programs.live.binding import LiveSystem
from conclave.programs.live.run import Choice, LiveRun, Rules
from conclave.programs.live.shrinking import shrink
from conclave.programs.live.swarm import Swarm, possible_faults, run_plainly, run_with_long_fault
from conclave.programs.world import World
from conclave.runs.engine_names import SIMULATE
from conclave.runs.refutation import confirm_violation
from conclave.runs.replay import ReplayError, trace_step
from conclave.runs.scope_text import Extent, Method
from conclave.runs.trace import DeferredChanges, Trace
from conclave.runs.verdict import Verdict, VerdictBuilder

LONG_RUN = 4000
"""The steps of the first long run. Each later one is twice as long, up to ``MAX_LENGTH``."""
MAX_LENGTH = 30_000
_LONG_FAULT = 1000
"""The steps for which a long fault lasts if no other node takes over."""
_FIRST_SPAN = 30
_SAMPLE_RUNS = 20
_SHRINKING_STEPS = 500
"""For shorter runs that violate the same property; and as many again for leaving steps out."""
_STATES_PER_MODEL = 20_000
"""The tables of a model keep every state. After so many, the runs go on with a new model."""
_SEPARATE_FROM = 150
"""To replay a run of so many steps, it pays to import the libraries for each process."""
_REPLAYS = 3
"""A program that depends on addresses may need several attempts to repeat a run."""


class Finding(NamedTuple):
    """A run that violates a property. It counts time in the ticks of ``world``."""

    name: str
    choices: list[Choice]
    world: World


@dataclass
class Tally:
    """How much the runs so far have covered."""

    runs: int = 0
    steps: int = 0
    max_steps: int = 0
    max_seconds: float = 0.0
    """On the programs' own clock."""
    processor_seconds: float = 0.0
    longest: Duration | None = None
    """The longest duration met. None until the long plain run and the runs with long faults have ended."""
    is_sample: bool = False
    """Whether enough runs have ended to find a violation that is frequent. It does not depend on the clock."""

    def __str__(self) -> str:
        seconds = self.max_seconds
        if seconds >= 2 * 3600:
            duration = plural(int(seconds / 3600), "hour")
        elif seconds >= 2 * 60:
            duration = plural(int(seconds / 60), "minute")
        else:
            duration = f"{seconds:.3g} s"
        return f"{plural(self.runs, 'run')} of up to {duration}"


class LiveSimulation:
    """Live runs, each of at most ``max_length`` steps. They take over the libraries of the model."""

    def __init__(self, model: LiveSystem, properties: Sequence[Property], seed: int, max_length: int) -> None:
        behavior = live_behavior(model)
        separate = behavior.with_new_libraries(behavior.world, are_separate=True, keeps_first=True)
        behavior.close()
        self._rules = Rules(rebind(model, separate))

        self._open = [prop for prop in properties if not prop.is_about_steps]
        self._random = Random(seed)
        self._max_length = max_length
        self._span = _FIRST_SPAN
        self.found: set[str] = set()
        self.tally = Tally()
        self.is_awaited: Callable[[], bool] = bool
        """Whether a verdict waits for the long runs, which then come first."""
        self._current: LiveRun | None = None
        self._started = time.process_time()

    def findings(self) -> Iterator[Finding | None]:
        """Run forever. Yield a shrunk run for each property that is violated, and None after each run."""
        for drive in self._schedule():
            run = self._perform(drive)
            for name in [name for name in run.violations if name not in self.found]:
                self.found.add(name)
                yield self._shrunk(name, run.choices[: run.violations[name]])
                self._open = [prop for prop in self._open if prop.name != name]
            self.tally.is_sample = self.tally.runs >= _SAMPLE_RUNS or self.tally.steps >= LONG_RUN // 2
            yield None

    def _schedule(self) -> Iterator[Callable[[LiveRun], None]]:
        """Long runs and short ones get about the same number of steps. Faults need short ones, so these may lead."""
        length = min(LONG_RUN, self._max_length)
        if possible_faults(self._rules):
            yield lambda run: run_plainly(run, min(4 * _FIRST_SPAN, length))
            yield from takewhile(lambda _: not self.is_awaited(), self._short_runs(LONG_RUN))
        yield from self._to_its_end(partial(run_plainly, length=length))
        for fault in possible_faults(self._rules):
            steps = min(_LONG_FAULT, length // 2)
            yield from self._to_its_end(partial(run_with_long_fault, name=fault.name, length=steps))
        self.tally.longest = self._rules.model._constants.world.longest_duration()

        while True:
            yield from self._short_runs(length)
            length = min(2 * length, MAX_LENGTH, self._max_length)
            yield lambda run: Swarm(run, self._random, span=length // 3 + 1).run(length)  # noqa: B023

    def _to_its_end(self, drive: Callable[[LiveRun], None]) -> Iterator[Callable[[LiveRun], None]]:
        """A run stops at a violation or a witness, so it is repeated for the other properties."""
        known = None
        while known != len(self.found):
            known = len(self.found)
            yield drive

    def _short_runs(self, steps: int) -> Iterator[Callable[[LiveRun], None]]:
        end = self.tally.steps + self.tally.runs + max(steps, 1)
        while self.tally.steps + self.tally.runs < end:  # a run may have no step
            yield lambda run: Swarm(run, self._random, self._span).run(min(20 * self._span, self._max_length))

    def _perform(self, drive: Callable[[LiveRun], None]) -> LiveRun:
        """Take one run. It begins again whenever the programs show a new need, such as a finer tick."""
        while True:
            run = None
            try:
                run = self._current = self._new_run()
                drive(run)
                return run
            except Retuned:
                run = None
                self._rules = Rules(rebind(self._rules.model))
            finally:
                if run is not None:  # also one that the deadline ends
                    self._count(run)

    def _new_run(self) -> LiveRun:
        model = self._rules.model
        behavior = live_behavior(model)
        behavior.close()
        if len(behavior.states) > _STATES_PER_MODEL:
            self._rules = Rules(rebind(model, behavior.restarted()))
        return LiveRun(self._rules, self._open)

    def progress(self) -> Tally:
        """Return the tally with the run that is going on. Any thread may ask."""
        return self._tally_with(self._current)

    def _tally_with(self, run: LiveRun | None) -> Tally:
        tally = replace(self.tally, processor_seconds=time.process_time() - self._started)
        if run is not None:
            seconds = run.now * run.rules.model._constants.world.tick / 1000
            tally.runs += 1
            tally.steps += len(run.steps)
            tally.max_steps = max(tally.max_steps, len(run.steps))
            tally.max_seconds = max(tally.max_seconds, seconds)
        return tally

    def _count(self, run: LiveRun) -> None:
        self._current = None
        self.tally = self._tally_with(run)
        if run.first_leader is not None:  # it follows the time to the first leader, slowly
            self._span = max(10, (3 * self._span + 2 * run.first_leader) // 4)

    def _shrunk(self, name: str, choices: list[Choice]) -> Finding:
        world = self._rules.model._constants.world
        finding = Finding(name, choices, deepcopy(world))
        if len(choices) > _SHRINKING_STEPS // 2:
            return finding

        try:
            # Most steps of a run only wait for its fault. Other runs have that earlier.
            budget = _SHRINKING_STEPS
            while budget > 0 and choices:
                run = self._new_run()
                Swarm(run, self._random, span=len(choices) // 3 + 1).run(len(choices) - 1)
                budget -= len(run.steps) + 1
                if name in run.violations:
                    choices = run.choices[: run.violations[name]]
                    finding = finding._replace(choices=choices)
            return finding._replace(choices=shrink(choices, name, self._new_run, _SHRINKING_STEPS))
        except Retuned:  # later runs count in other ticks
            self._rules = Rules(rebind(self._rules.model))
            return finding


def live_behavior(model: LiveSystem) -> LiveBehavior:
    behavior = model._tables.behavior
    assert isinstance(behavior, LiveBehavior)
    return behavior


def confirm(model: LiveSystem, finding: Finding, prop: Property, seed: int, limit: Deadline) -> Verdict | None:
    """Repeat a run on new processes with new libraries, and return its verdict; None if it does not repeat in time."""
    with without_deadlines(), suppress(OutOfTime), deadline_scope(limit):
        return _confirm(model, finding, prop, seed)
    return None


def _confirm(model: LiveSystem, finding: Finding, prop: Property, seed: int) -> Verdict | None:
    are_separate = len(finding.choices) >= _SEPARATE_FROM
    behavior = live_behavior(model).with_new_libraries(deepcopy(finding.world), are_separate)
    failures = 0
    while failures < _REPLAYS:
        fresh = rebind(model, behavior)
        try:
            verdict = _replayed(fresh, finding, prop, seed)
        except Retuned:  # the new libraries have imported a module
            behavior = live_behavior(fresh).restarted()
            continue
        if verdict is not None:
            return verdict
        failures += 1
        behavior = live_behavior(fresh).restarted()
    return None


def _replayed(model: LiveSystem, finding: Finding, prop: Property, seed: int) -> Verdict | None:
    run = LiveRun(Rules(model), ())
    steps = []
    for number, choice in enumerate(finding.choices, 1):
        before = run.state
        if not run.follow(choice) or run.last_outcome is None:
            return None
        rule = run.rules.by_name[choice.rule]
        steps.append(trace_step(model, rule, number, before, run.last_outcome, DeferredChanges))
    trace = Trace(model, run.rules.initial, tuple(steps), None)

    extent = Extent(Method.RANDOM_RUNS, steps=max(len(run.steps), 1), details=(f"seed {seed}",))
    builder = VerdictBuilder(SIMULATE, model, extent, finds_shortest=False)
    if trace.fault is not None:
        return builder.model_error(NO_MODEL_ERROR, trace.fault, trace)
    try:
        return confirm_violation(builder, prop, trace)
    except ReplayError:
        return None
