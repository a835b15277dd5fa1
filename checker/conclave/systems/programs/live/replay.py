"""Repeats a live run on new processes, with the interpreter taking every step."""

from collections.abc import Iterator
from contextlib import contextmanager, suppress
from copy import deepcopy
from dataclasses import dataclass
from typing import NamedTuple

from conclave.base.deadline import Deadline, OutOfTime, under_deadline, without_deadlines
from conclave.language.properties import NO_MODEL_ERROR, Property, TemporalProperty
from conclave.semantics.results.engine_names import SIMULATE
from conclave.semantics.results.outage import Outage
from conclave.semantics.results.refutation import confirm_violation
from conclave.semantics.results.scope_text import Extent, Method
from conclave.semantics.results.verdict import Outcome, Verdict, VerdictBuilder
from conclave.semantics.traces import replayer
from conclave.semantics.traces.replay import ReplayError, trace_step
from conclave.semantics.traces.trace import DeferredChanges, Trace
from conclave.systems.actors.binding import rebind
from conclave.systems.actors.sandbox import Retuned, without_collector
from conclave.systems.programs.live.binding import LiveSystem, run_behavior
from conclave.systems.programs.live.interface import RareDeviation
from conclave.systems.programs.live.run import Choice, LiveRun, Rules
from conclave.systems.programs.world import World

_REPLAYS = 3
"""A program that depends on addresses may need several attempts to repeat a run."""


class LiveViolation(NamedTuple):
    """A run that violates a property. It counts time in the ticks of ``world``."""

    name: str
    choices: list[Choice]
    world: World
    unshrunk: list[Choice] | None = None


class Leaderless(NamedTuple):
    """A run that ends with a time without a leader."""

    outage: Outage
    choices: list[Choice]
    world: World
    has_had_leader: bool


@dataclass(frozen=True)
class Replayer:
    """Repeats live runs. Its methods return None if a run does not repeat within the ``limit``."""

    model: LiveSystem
    limit: Deadline
    has_new_libraries: bool

    def confirm(
        self, finding: LiveViolation, prop: Property | TemporalProperty, details: tuple[str, ...]
    ) -> Verdict | None:
        extent = Extent(Method.RANDOM_RUNS, steps=max(len(finding.choices), 1), details=details)
        with self._in_time():
            for _, trace in self._attempts(finding):
                builder = VerdictBuilder(SIMULATE, trace.model, extent, finds_shortest=False)
                if trace.fault is not None:
                    return builder.model_error(NO_MODEL_ERROR, trace.fault, trace)
                with suppress(ReplayError, RareDeviation):
                    if isinstance(prop, Property):
                        return confirm_violation(builder, prop, trace)
                    reason = replayer.Replayer.of(trace.model).why_end_violates(prop.name, trace)
                    return builder.build(prop, Outcome.VIOLATED, reason, trace=trace) if reason else None

            mistake = run_behavior(self.model).unrepeated(finding.name)
            if mistake is None:
                return None
            if finding.unshrunk is None or finding.unshrunk == finding.choices:
                raise mistake
            return self.confirm(LiveViolation(finding.name, finding.unshrunk, finding.world), prop, details)
        return None

    def repeat(self, finding: LiveViolation) -> Trace | None:
        """Return the run, whether or not it violates the property."""
        with self._in_time():
            for _, trace in self._attempts(finding):
                return trace
        return None

    def trace(self, leaderless: Leaderless) -> Trace | None:
        outage = leaderless.outage
        with self._in_time():
            for run, trace in self._attempts(leaderless):
                gap = run.open_gap if outage.is_open else run.gaps.longest
                if gap is not None and gap.ticks * leaderless.world.tick == outage.milliseconds:
                    return trace
        return None

    @contextmanager
    def _in_time(self) -> Iterator[None]:
        with without_deadlines(), suppress(OutOfTime), under_deadline(self.limit), without_collector():
            yield

    def _attempts(self, found: LiveViolation | Leaderless) -> Iterator[tuple[LiveRun, Trace]]:
        behavior = run_behavior(self.model).in_world(deepcopy(found.world), self.has_new_libraries)
        behavior.expect_steps(len(found.choices))

        attempts = 0
        while attempts < _REPLAYS:
            fresh = rebind(self.model, behavior)
            with suppress(Retuned, RareDeviation):  # the former if the libraries have imported a module
                run = LiveRun(Rules(fresh), (), is_interpreted=True)
                with run_behavior(fresh).stepping():
                    trace = _followed(run, found.choices)
                run_behavior(fresh).end_replay()
                attempts += 1
                if trace is not None:
                    yield run, trace
            behavior = run_behavior(fresh).restarted()


def _followed(run: LiveRun, choices: list[Choice]) -> Trace | None:
    model = run.rules.model
    steps = []
    for number, choice in enumerate(choices, 1):
        before = run.state
        if not run.follow(choice) or run.last_outcome is None:
            return None
        rule = run.rules.by_name[choice.rule]
        steps.append(trace_step(model, rule, number, before, run.last_outcome, DeferredChanges))
    return Trace(model, run.rules.initial, tuple(steps), None)
