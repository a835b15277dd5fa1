"""The behavioral difference between two versions of a model: observable runs that only one of them has."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager, nullcontext
from dataclasses import dataclass
from itertools import groupby, pairwise

import numpy as np

from conclave.audit.by_coverage import audit_search
from conclave.base.deadline import GaveUp, until
from conclave.base.errors import ModelFault
from conclave.checking.comparing.bisimulation import Behavior, classes_of
from conclave.checking.comparing.observations import (
    MESSAGES,
    PROPERTIES,
    QUIET,
    STUCK,
    Names,
    columns_of,
    seen_of,
    titles_asked,
    told,
)
from conclave.checking.comparing.trace_inclusion import run_of_one_only
from conclave.language.tables import has_tables
from conclave.liveness.run_graph import RunGraph
from conclave.runs.replay import replay
from conclave.runs.request import Request
from conclave.runs.trace import Trace
from conclave.search.exploration import explore

SEEN = (MESSAGES, PROPERTIES)

Tree = Callable[[], AbstractContextManager[None]]
"""Enters the source tree of a version; see ``ModelVersion.entered``."""


@dataclass(frozen=True)
class Parting:
    """A shortest run that the other version cannot match. ``last`` describes the observable effect of its last step."""

    trace: Trace
    last: str


@dataclass(frozen=True)
class BehaviorDifference:
    """The outcome of checking trace inclusion in both directions.

    only_old, only_new: a run that only this version has, if there is one.
    unknown: why the comparison is incomplete, or "".
    """

    only_old: Parting | None = None
    only_new: Parting | None = None
    unknown: str = ""

    @property
    def is_none(self) -> bool:
        return self.only_old is None and self.only_new is None and not self.unknown


class _Version:
    """A version with its complete state graph and the observations of each state."""

    def __init__(self, request: Request, shared: set[str], observed: Sequence[str], table: Names) -> None:
        exploration = explore(request)
        if not exploration.is_complete:
            if exploration.search.error_state >= 0:
                raise ModelFault(f"{request.name} has a model error: fix it first")
            raise GaveUp(f"{request.name} has too many states for the time and memory given")
        self.runs = RunGraph(exploration)
        graph = self.runs.graph
        self._columns, self._names = list(columns_of(self.runs, observed, table, shared)), table
        if not has_tables(request.model):
            audit_search(exploration)
        self.behavior = Behavior(
            np.asarray(graph.offsets, np.int64),
            np.asarray(graph.targets, np.int64),
            np.asarray(graph.initial, np.int64),
            seen_of(graph.states, self._columns, table),
        )
        self._bare = seen_of(graph.states, [c for c in self._columns if c[0] not in (STUCK, QUIET)], table)
        """The observation of each state, ignoring whether a run may end there."""

    def parting(self, states: Sequence[int] | None, counterpart: _Version) -> Parting | None:
        """Replay the path through ``states``, if any, and describe how it departs from ``other``."""
        if states is None:
            return None
        graph = self.runs.graph
        steps = []
        for state, target in pairwise(states):
            start, end = int(graph.offsets[state]), int(graph.offsets[state + 1])
            edge = start + int(np.flatnonzero(graph.targets[start:end] == target)[0])
            steps.append((int(graph.labels[edge]), int(target)))
        trace = replay(self.runs.exploration.model, *self.runs.run(int(states[0]), tuple(steps)))
        before = self.looks(states[-2]) if steps else counterpart.looks(int(counterpart.behavior.initial[0]))
        after = self.looks(states[-1])
        text = told(before, after, self._names)
        if not after.get(STUCK) and not after.get(QUIET) and self._ends_elsewhere(states, counterpart):
            text += f"{text and '; '}the run goes on, where it may end in the other version"
        return Parting(trace, text)

    def _ends_elsewhere(self, states: Sequence[int], counterpart: _Version) -> bool:
        """Return whether ``other`` has a run with the same observations, which must then differ in that it may end."""
        wanted = [key for key, _ in groupby(self._bare[states].tolist())]
        behavior, observations = counterpart.behavior, counterpart._bare
        sources = np.repeat(np.arange(len(observations)), np.diff(behavior.offsets))
        reached = np.zeros(len(observations), np.bool_)
        reached[behavior.initial] = True
        for k, observation in enumerate(wanted):
            if k:
                reached[behavior.targets[reached[sources]]] = True
            reached &= observations == observation
            size = -1
            while size != reached.sum():
                size = reached.sum()
                reached[behavior.targets[reached[sources]]] = True  # close under unobservable steps
                reached &= observations == observation
        return bool(reached.any())

    def looks(self, state: int) -> dict[str, int]:
        return {title: int(values[state]) for title, values in self._columns}


def difference(
    old: Request, new: Request, observed: Sequence[str] = SEEN, in_old: Tree = nullcontext, in_new: Tree = nullcontext
) -> BehaviorDifference:
    """Check trace inclusion in both directions between two versions with the same parameters.

    ``observed`` selects what is compared; see ``observations.py``. Like the explorer, this may raise ``ModelMistake``
    and ``UsageError``.
    """
    table = Names()
    try:
        with until(old.deadline):
            with in_new():
                new_titles = titles_asked(new.model)
            with in_old():
                shared = new_titles & titles_asked(old.model)
                before = _Version(old, shared, observed, table)
            with in_new():
                after = _Version(new, shared, observed, table)
            old_classes, new_classes = classes_of(before.behavior, after.behavior)
            only_old = run_of_one_only(before.behavior, after.behavior, old_classes, new_classes)
            only_new = run_of_one_only(after.behavior, before.behavior, new_classes, old_classes)
    except (GaveUp, MemoryError, ModelFault) as problem:
        return BehaviorDifference(unknown=str(problem))
    with in_old():
        old_run = before.parting(only_old, after)
    with in_new():
        return BehaviorDifference(old_run, after.parting(only_new, before))
