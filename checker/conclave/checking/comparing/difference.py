"""Two versions of a model side by side: what each can do that the other cannot, as seen from outside."""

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
"""Enters the tree of files that a version belongs to; see ``Version.entered``."""


@dataclass(frozen=True)
class Parting:
    """A shortest run that the other version has no match for. last: what its last step makes seen, in words."""

    trace: Trace
    last: str


@dataclass(frozen=True)
class BehaviorDifference:
    """What two versions can do. only_old, only_new: what the other cannot do, if there is anything.

    unknown: why it could not be told; empty if it could.
    """

    only_old: Parting | None = None
    only_new: Parting | None = None
    unknown: str = ""

    @property
    def is_none(self) -> bool:
        """Whether each can do everything that the other can."""
        return self.only_old is None and self.only_new is None and not self.unknown


class _Version:
    """A version with all its states and steps."""

    def __init__(self, request: Request, shared: set[str], what: Sequence[str], names: Names) -> None:
        exploration = explore(request)
        if not exploration.is_complete:
            if exploration.search.error_state >= 0:
                raise ModelFault(f"{request.name} has a model error: fix it first")
            raise GaveUp(f"{request.name} has too many states for the time and memory given")
        self.runs = RunGraph(exploration)
        graph = self.runs.graph
        self._columns, self._names = list(columns_of(self.runs, what, names, shared)), names
        if not has_tables(request.model):
            audit_search(exploration)
        self.behavior = Behavior(
            np.asarray(graph.offsets, np.int64),
            np.asarray(graph.targets, np.int64),
            np.asarray(graph.initial, np.int64),
            seen_of(graph.states, self._columns, names),
        )
        self._bare = seen_of(graph.states, [one for one in self._columns if one[0] not in (STUCK, QUIET)], names)
        """What is seen of each state but for whether runs may end there."""

    def parting(self, states: Sequence[int] | None, other: _Version) -> Parting | None:
        """The run through these states, replayed, if there is one. other: what it is compared with."""
        if states is None:
            return None
        graph = self.runs.graph
        steps = []
        for state, target in pairwise(states):
            start, end = int(graph.offsets[state]), int(graph.offsets[state + 1])
            edge = start + int(np.flatnonzero(graph.targets[start:end] == target)[0])
            steps.append((int(graph.labels[edge]), int(target)))
        trace = replay(self.runs.exploration.model, *self.runs.run(int(states[0]), tuple(steps)))
        before = self.looks(states[-2]) if steps else other.looks(int(other.behavior.initial[0]))
        after = self.looks(states[-1])
        words = told(before, after, self._names)
        if not after.get(STUCK) and not after.get(QUIET) and self._ends_elsewhere(states, other):
            words += f"{words and '; '}the run goes on, where it may end in the other version"
        return Parting(trace, words)

    def _ends_elsewhere(self, states: Sequence[int], other: _Version) -> bool:
        """Whether the same is seen of a run of the other version, which may end there."""
        wanted = [key for key, _ in groupby(self._bare[states].tolist())]
        behavior, seen = other.behavior, other._bare
        sources = np.repeat(np.arange(len(seen)), np.diff(behavior.offsets))
        there = np.zeros(len(seen), np.bool_)
        there[behavior.initial] = True
        for k, look in enumerate(wanted):
            if k:
                there[behavior.targets[there[sources]]] = True
            there &= seen == look
            size = -1
            while size != there.sum():
                size = there.sum()
                there[behavior.targets[there[sources]]] = True  # also by steps that are not seen
                there &= seen == look
        return bool(there.any())

    def looks(self, state: int) -> dict[str, int]:
        """What is seen of a state, by title."""
        return {title: int(values[state]) for title, values in self._columns}


def difference(
    old: Request, new: Request, what: Sequence[str] = SEEN, in_old: Tree = nullcontext, in_new: Tree = nullcontext
) -> BehaviorDifference:
    """What each of two versions can do that the other cannot.

    Their parameters should be the same. what: what is seen, see ``observations.py``. Raises ``ModelMistake`` and
    ``UsageError`` as the explorer does.
    """
    names = Names()
    try:
        with until(old.deadline):
            with in_new():
                asked_by_new = titles_asked(new.model)
            with in_old():
                shared = asked_by_new & titles_asked(old.model)
                one = _Version(old, shared, what, names)
            with in_new():
                other = _Version(new, shared, what, names)
            classes, others = classes_of(one.behavior, other.behavior)
            only_old = run_of_one_only(one.behavior, other.behavior, classes, others)
            only_new = run_of_one_only(other.behavior, one.behavior, others, classes)
    except (GaveUp, MemoryError, ModelFault) as problem:
        return BehaviorDifference(unknown=str(problem))
    with in_old():
        old_run = one.parting(only_old, other)
    with in_new():
        return BehaviorDifference(old_run, other.parting(only_new, one))
