"""The difference between two versions of a model: in verdicts, in costs, and in the runs that can be observed.

``behavior_difference`` explores both versions completely, labels each state with what is observable in it
(``observations.py``), and checks trace inclusion in both directions (``trace_inclusion.py``). The result has a
shortest run that only the old version has, and one that only the new version has, each replayed. If a graph does not
fit, the difference is unknown. Versions with durations that do the same are compared again, with their ticks visible.

``VersionChange`` is the whole answer of ``conclave diff``, whichever method has found it.
"""

from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager, nullcontext
from dataclasses import dataclass, field
from itertools import groupby, pairwise
from typing import NamedTuple

import numpy as np

from conclave.base.deadline import GaveUp, interruptible
from conclave.base.errors import ModelFault
from conclave.engines.audit.by_coverage import audit_search
from conclave.engines.liveness.run_graph import RunGraph
from conclave.engines.search.exploration import explore
from conclave.language.rules import Pace
from conclave.language.timeouts.rates import drift_rate_of
from conclave.regression.comparing.coverage import Line, reached_lines
from conclave.regression.comparing.observations import (
    MESSAGES,
    PROPERTIES,
    QUIESCENT,
    TERMINAL,
    ValueTable,
    columns_of,
    describe_change,
    observation_ids,
    temporal_titles,
)
from conclave.regression.comparing.trace_inclusion import ObservedGraph, bisimulation_classes, find_unmatched_run
from conclave.regression.suites.limits import count_zones
from conclave.semantics.interpreter.rebinder import Rebinder
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.request import Request
from conclave.semantics.results.cutoffs import HORIZON_KINDS
from conclave.semantics.results.passing import Status
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.traces.replay import replay
from conclave.semantics.traces.trace import Trace

DEFAULT_OBSERVED = (MESSAGES, PROPERTIES)

EnterTree = Callable[[], AbstractContextManager[None]]
"""Enters the source tree of a version; see ``ModelVersion.entered``."""


class Figure(NamedTuple):
    """A quantity, with its value in each version."""

    name: str
    old: str
    new: str

    def __str__(self) -> str:
        return f"{self.name}: {self.old} → {self.new}"


@dataclass(frozen=True)
class DistinguishingRun:
    """A run that the other version cannot match. ``effects`` describes what one can observe of its last step."""

    trace: Trace
    effects: tuple[str, ...]

    @property
    def last(self) -> str:
        return "; ".join(self.effects)


@dataclass(frozen=True)
class BehaviorDifference:
    """The outcome of checking trace inclusion in both directions.

    only_old, only_new: a run that only this version has, if there is one.
    unknown: why the comparison is incomplete, or "".
    reached: if state graphs were compared, the lines that the steps of each version have run.
    """

    only_old: DistinguishingRun | None = None
    only_new: DistinguishingRun | None = None
    unknown: str = ""
    reached: tuple[frozenset[Line] | None, frozenset[Line] | None] = field(default=(None, None), compare=False)

    @property
    def is_none(self) -> bool:
        return self.only_old is None and self.only_new is None and not self.unknown


class _ExploredVersion:
    """A version with its complete state graph and the observations of each state."""

    def __init__(self, request: Request, shared: set[str], observed: Sequence[str], table: ValueTable) -> None:
        exploration = explore(request.about(Rebinder.of(request.model).for_search()))
        if not exploration.is_complete:
            if exploration.search.error_state >= 0:
                raise ModelFault(f"{request.name} has a model error: fix it first")
            raise GaveUp(f"{request.name} has too many states for the time and memory given")

        self.runs = RunGraph(exploration)
        graph = self.runs.graph
        self._columns = list(columns_of(self.runs, observed, table, shared))
        self._names = table
        if Traits.of(request.model).has_compiled_steps:
            audit_search(exploration)
        self.reached = reached_lines(exploration)

        self.behavior = ObservedGraph(
            np.asarray(graph.offsets, np.int64),
            np.asarray(graph.targets, np.int64),
            np.asarray(graph.initial, np.int64),
            observation_ids(graph.states, self._columns, table),
        )

        columns = [column for column in self._columns if column[0] not in (TERMINAL, QUIESCENT)]
        self._without_ending = observation_ids(graph.states, columns, table)
        """The observation of each state, ignoring whether a run may end there."""

    @property
    def last_observation(self) -> int:
        return int(max(self.behavior.observations.max(), self._without_ending.max()))

    def show_time(self, observation: int) -> None:
        """Let each tick pass through a vertex with this observation. That of the state k is k plus their number."""
        graph = self.runs.graph
        system = self.runs.exploration.system
        ticks = [step.label for step in system.instances if system.rules[step.rule].timing is Pace.TICK]
        states = np.arange(graph.states)
        plain = self.behavior
        self.behavior = ObservedGraph(
            np.concatenate([plain.offsets, plain.offsets[-1] + 1 + states]),
            np.concatenate([plain.targets + graph.states * np.isin(graph.labels, ticks), states]),
            plain.initial,
            np.concatenate([plain.observations, np.full(graph.states, observation)]),
        )
        self._without_ending = np.concatenate([self._without_ending, np.full(graph.states, observation)])

    def distinguishing_run(
        self, states: Sequence[int] | None, counterpart: _ExploredVersion
    ) -> DistinguishingRun | None:
        """Replay the path through ``states``, if any, and describe how it departs from ``counterpart``."""
        if states is None:
            return None

        graph = self.runs.graph
        steps = []
        for state, target in pairwise(states):
            if state >= graph.states:  # the second half of a tick
                continue
            start = int(graph.offsets[state])
            end = int(graph.offsets[state + 1])
            edge = start + int(np.flatnonzero(self.behavior.targets[start:end] == target)[0])
            steps.append((int(graph.labels[edge]), int(graph.targets[edge])))
        trace = replay(self.runs.exploration.model, *self.runs.decode_path(int(states[0]), tuple(steps)))
        if states[-1] >= graph.states:
            return DistinguishingRun(trace, ("time passes, where the other version must act or has ended",))

        if steps:
            before = self.observe([state for state in states if state < graph.states][-2])
        else:  # the versions differ from the start
            before = counterpart.observe(int(counterpart.behavior.initial[0]))
        after = self.observe(states[-1])
        effects = describe_change(before, after, self._names)
        if not after.get(TERMINAL) and not after.get(QUIESCENT) and self._may_end_in(states, counterpart):
            effects.append("the run goes on, where it may end in the other version")
        return DistinguishingRun(trace, tuple(effects))

    def _may_end_in(self, states: Sequence[int], counterpart: _ExploredVersion) -> bool:
        """Return whether ``counterpart`` has a run with the same observations, which differs in that it may end."""
        # Steps that change no observation do not count, so repetitions are merged.
        wanted = [key for key, _ in groupby(self._without_ending[states].tolist())]
        behavior = counterpart.behavior
        observations = counterpart._without_ending
        sources = np.repeat(np.arange(len(observations)), np.diff(behavior.offsets))

        reached = np.zeros(len(observations), np.bool_)
        reached[behavior.initial] = True
        for k, observation in enumerate(wanted):
            if k:
                reached[behavior.targets[reached[sources]]] = True
            reached &= observations == observation
            size = -1
            while size != reached.sum():
                size = int(reached.sum())
                reached[behavior.targets[reached[sources]]] = True  # close under unobservable steps
                reached &= observations == observation
        return bool(reached.any())

    def observe(self, state: int) -> dict[str, int]:
        return {title: int(values[state]) for title, values in self._columns}


def behavior_difference(
    old: Request,
    new: Request,
    observed: Sequence[str] = DEFAULT_OBSERVED,
    in_old: EnterTree = nullcontext,
    in_new: EnterTree = nullcontext,
) -> BehaviorDifference:
    """Check trace inclusion in both directions between two versions with the same parameters.

    ``observed`` selects what is compared; see ``observations.py``. Like the explorer, this may raise ``ModelMistake``
    and ``UsageError``.
    """
    if drift_rate_of(old.model) or drift_rate_of(new.model):
        return BehaviorDifference(unknown="with a drift_rate, runs cannot be compared one by one")
    table = ValueTable.between(old.model, new.model)
    try:
        with interruptible(old.deadline):
            with in_new():
                new_titles = temporal_titles(new.model)
            with in_old():
                shared = new_titles & temporal_titles(old.model)
                before = _ExploredVersion(old, shared, observed, table)
            with in_new():
                after = _ExploredVersion(new, shared, observed, table)

            only_old, only_new = _unmatched_runs(before.behavior, after.behavior)
            tick = Traits.of(old.model).tick_length()
            if only_old is None and only_new is None and tick and tick == Traits.of(new.model).tick_length():
                unused = 1 + max(before.last_observation, after.last_observation)
                before.show_time(unused)
                after.show_time(unused)
                only_old, only_new = _unmatched_runs(before.behavior, after.behavior)
    except (GaveUp, MemoryError, ModelFault) as problem:
        return BehaviorDifference(unknown=str(problem))

    with in_old():
        old_run = before.distinguishing_run(only_old, after)
    with in_new():
        new_run = after.distinguishing_run(only_new, before)
    return BehaviorDifference(old_run, new_run, reached=(before.reached, after.reached))


def _unmatched_runs(old: ObservedGraph, new: ObservedGraph) -> tuple[Sequence[int] | None, Sequence[int] | None]:
    old_classes, new_classes = bisimulation_classes(old, new)
    only_old = find_unmatched_run(old, new, old_classes, new_classes)
    return only_old, find_unmatched_run(new, old, new_classes, old_classes)


@dataclass(frozen=True)
class VersionChange:
    """The results of two versions, and their difference. A trace must be read inside ``in_old`` or ``in_new``."""

    title: str
    old: Run
    new: Run
    difference: BehaviorDifference
    in_old: EnterTree
    in_new: EnterTree
    evidence: str = ""
    """How it is known that nothing has changed, if so, and up to which bounds."""
    is_exhaustive: bool = True
    """Whether the explorer gave all verdicts. Of those of several engines, only the outcomes are comparable."""
    figures: tuple[Figure, ...] = ()
    """The bounds, durations, assumptions, probabilities and expected costs that have changed."""

    @property
    def is_none(self) -> bool:
        return self.difference.is_none and not self.figures and not list(self.verdicts())

    @property
    def is_unknown(self) -> bool:
        pairs = [pair for _, *pair in self.verdicts()]
        decided = any(all(v is None or v.outcome is not Outcome.UNKNOWN for v in pair) for pair in pairs)
        if self.old.lacked_resources or self.new.lacked_resources:  # then the limits of a proof depend on the time
            decided = decided and any(_has_other_outcome(*pair) for pair in pairs)
        has_run = self.difference.only_old or self.difference.only_new
        return not (self.is_none or decided or has_run or self.figures)

    @property
    def status(self) -> Status:
        return Status.UNCHECKED if self.is_unknown else Status.of(self.is_none)

    def verdicts(self) -> Iterator[tuple[str, Verdict | None, Verdict | None]]:
        """Yield (name, old, new) for each property whose outcome, mark, vacuity or length of run has changed."""
        old = {verdict.property: verdict for verdict in self.old.verdicts}
        new = {verdict.property: verdict for verdict in self.new.verdicts}
        has_lengths = not count_zones(self.old, self.new)
        # The environment of actors and programs has limits that no model of rules has.
        has_marks = Traits.of(self.old.model).has_editable_rules == Traits.of(self.new.model).has_editable_rules
        for name in dict.fromkeys([*old, *new]):
            before = old.get(name)
            after = new.get(name)
            if self.is_exhaustive:
                if before is None or after is None or _key(before, has_lengths) != _key(after, has_lengths):
                    yield name, before, after
                elif has_marks and _mark(before) != _mark(after):
                    yield name, _first(before), _first(after)
            elif _has_other_outcome(before, after):
                yield name, before, after

    def undecided(self) -> list[str]:
        """Return the other properties whose verdict is unknown in a version."""
        changed = {name for name, _, _ in self.verdicts()}
        unknown = (v.property for v in (*self.old.verdicts, *self.new.verdicts) if not v.is_final)
        return [name for name in dict.fromkeys(unknown) if name not in changed]

    def costs(self) -> Iterator[tuple[str, str, str]]:
        """Yield (name, old, new) for the size of the state graph and the ranges of messages and steps per run."""
        if self.is_exhaustive and self.old.figures and self.new.figures and not count_zones(self.old, self.new):
            for size in ("states", "transitions"):
                yield size, str(getattr(self.old.figures, size)), str(getattr(self.new.figures, size))
        new = {cost.what: cost for cost in self.new.costs}
        for cost in self.old.costs:
            if cost.what in new:
                new_cost = new[cost.what]
                yield cost.what, f"{cost.fewest} to {cost.most}", f"{new_cost.fewest} to {new_cost.most}"


def _has_other_outcome(before: Verdict | None, after: Verdict | None) -> bool:
    """Return whether just one version fails. One engine may leave out a property that another proves."""
    failures = (Outcome.VIOLATED, Outcome.MODEL_ERROR)
    return sum(verdict is not None and verdict.outcome in failures for verdict in (before, after)) == 1


def _key(verdict: Verdict, with_length: bool) -> tuple[Outcome, int | None, bool]:
    """Leave out what depends on the time for widening."""
    length = None
    if with_length and verdict.trace is not None and verdict.trace.loop_start is None:
        length = None if verdict.needs_wider_limits else verdict.trace.depth
    return verdict.outcome, length, _first(verdict).vacuous is not None


def _mark(verdict: Verdict) -> tuple[bool, bool]:
    """Return whether a verdict has a ◐, and whether a bound on numbers is among the reasons."""
    kinds = {cutoff.kind for cutoff in _first(verdict).bounded_by}
    return bool(kinds), bool(kinds & HORIZON_KINDS)


def _first(verdict: Verdict) -> Verdict:
    """Return the verdict within its first limits, which do not depend on the machine."""
    return verdict if verdict.narrower is None else verdict.narrower
