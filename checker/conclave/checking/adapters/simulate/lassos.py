"""Finds counterexamples to LTL formulas in random runs: a run that may end, or a fair loop back to a state it visited.

The interpreter evaluates the atoms, which is far slower than the native walk. So only some runs are examined, and of
those first the loop alone: if that satisfies the formula, the run mostly does.
"""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import lru_cache, partial
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from conclave.base.deadline import check_deadlines
from conclave.base.errors import ModelFault
from conclave.engines.counterexamples.confirm import Observer, confirm_lasso
from conclave.engines.liveness.ltl.lasso_check import ObservedRun, Position, evaluate, starved_groups
from conclave.engines.search.random_walk import Walker
from conclave.engines.search.shrinking import delete_steps
from conclave.language.formulas.formula import atoms_of
from conclave.semantics.traces.replay import ReplayError, replay

if TYPE_CHECKING:
    from conclave.language.formulas.formula import Formula
    from conclave.language.model import State
    from conclave.language.steps import Step
    from conclave.semantics.native.compiled import NativeSystem
    from conclave.semantics.traces.trace import Trace

_CACHED_POSITIONS = 20_000
_CACHED_LOOPS = 1_000
"""Random runs often end in the same loops. Smaller caches save memory, but fewer runs are then searched."""
_CACHED_COST = 0.25
_EVALUATED_COST = 10
_OBSERVED_COST = 100
_FAIRNESS_COST = 1_000
"""The work for a position in native steps: to visit it, and for the formula, its atoms and its enabled steps.

They stand in for a clock, so that a seed gives the same result on every machine. If they are too low, the search for
lassos slows the runs; if too high, it skips more of them. No benchmark measures them.
"""
_SHRINKING_STEPS = 20_000
"""Limits the work on shortening a lasso. With less, counterexamples are longer."""


class _Lasso(NamedTuple):
    """Positions in a run. If they are equal, the run ends there."""

    loop_start: int
    end: int


class _Visit(NamedTuple):
    """A packed state, and the label of the step from it, or None if the run stutters."""

    state: bytes
    label: int | None


class LassoFinder:
    """Examines runs for one formula with resolved atoms. ``work`` is its cost so far, in native steps.

    Raises ``ModelMistake`` for an atom that the compiler refuses.
    """

    def __init__(self, native: NativeSystem, formula: Formula) -> None:
        # The interpreter accepts any Python, even a test of a counter's value, which normalized states do not keep.
        for atom in atoms_of(formula).values():
            native.system.compile_predicate(atom.name, atom.predicate, atom.arguments)

        self.work = 0.0
        self._native = native
        self.formula = formula
        self._observer = Observer(native.system.model)
        self._position = lru_cache(_CACHED_POSITIONS)(self._observe_atoms)
        self._loop_violates = lru_cache(_CACHED_LOOPS)(partial(self._violates, loop_start=0))

    def counterexample(self, walker: Walker) -> Trace | None:
        """Return a confirmed counterexample that is made from the last run of ``walker``, or None."""
        lasso = self._violating_lasso(walker)
        if lasso is None:
            return None

        trace = self._confirmed(walker, lasso)
        if trace is None:
            return None
        shorter = self._shrunk(walker, lasso)
        return trace if shorter is None else shorter

    def _shrunk(self, walker: Walker, lasso: _Lasso) -> Trace | None:
        start = walker.visited[0].copy()
        follower = Walker(self._native, (), lasso.end, recorded_steps=lasso.end)

        def violating_length(has_failed: bool) -> int:
            found = None if has_failed else self._violating_lasso(follower)
            return -1 if found is None else found.end

        path = delete_steps(follower, start, walker.path(lasso.end), violating_length, _SHRINKING_STEPS)
        follower.follow(start, path)
        shorter = self._violating_lasso(follower)
        return None if shorter is None else self._confirmed(follower, shorter)

    def _confirmed(self, walker: Walker, lasso: _Lasso) -> Trace | None:
        """Replay a lasso. Only this shows whether counters grow in the loop, which changes what is fair."""
        visits = _visits(walker, lasso)
        decoded = [self._decode(visit) for visit in visits]
        steps = [step for _, step in decoded if step is not None]
        trace = replay(self._native.system.model, decoded[0][0], steps, lasso.loop_start)

        self.work += _FAIRNESS_COST * len(visits)
        with suppress(ReplayError):
            confirm_lasso(trace, self.formula)
            return trace
        return None

    def _violating_lasso(self, walker: Walker) -> _Lasso | None:
        with suppress(ModelFault):  # the explorer reports an atom that cannot be evaluated
            for lasso in self._lassos(walker):
                visits = _visits(walker, lasso)
                loop = visits[lasso.loop_start :]
                if self._loop_violates(loop) and self._violates(visits, lasso.loop_start) and self._is_fair(loop):
                    return lasso
        return None

    def _lassos(self, walker: Walker) -> Iterator[_Lasso]:
        """Yield the places where the run may end, its first loop, and its longest loop, which is the fairest."""
        system = self._native.system
        states = walker.visited
        labels = walker.path(len(states) - 1)
        self.work += _CACHED_COST * len(states)

        # The labels after those of the model's rules cross the horizon, and leave the state as it is.
        crossings = np.flatnonzero(labels >= system.rule_start[len(system.model.rules)])
        length = int(crossings[0]) if crossings.size else len(labels)
        yield from (_Lasso(end, end) for end in walker.quiescent_positions() if end <= length)

        first_visits: dict[bytes, int] = {}
        returns = (_Lasso(first_visits.setdefault(states[k].tobytes(), k), k) for k in range(length + 1))
        loops = [lasso for lasso in returns if lasso.loop_start < lasso.end]
        if loops:
            yield from dict.fromkeys([loops[0], max(loops, key=lambda lasso: lasso.end - lasso.loop_start)])

    def _violates(self, visits: Sequence[_Visit], loop_start: int) -> bool:
        self.work += _OBSERVED_COST + _EVALUATED_COST * len(visits)
        positions = tuple(map(self._position, visits))
        return not evaluate(ObservedRun(positions, loop_start, None), self.formula)[0]

    def _is_fair(self, loop: Sequence[_Visit]) -> bool:
        distinct = dict.fromkeys(loop)
        self.work += _FAIRNESS_COST * len(distinct)
        positions = tuple(self._observer.observe(*self._decode(visit), self.formula) for visit in distinct)
        return not starved_groups(ObservedRun(positions, 0, None), self._observer.kinds)

    def _observe_atoms(self, visit: _Visit) -> Position:
        check_deadlines()
        self.work += _OBSERVED_COST
        return replace(self._observer.observe_atoms(*self._decode(visit), self.formula), state=None)

    def _decode(self, visit: _Visit) -> tuple[State, Step | None]:
        system = self._native.system
        cells = self._native.layout.unpack(np.frombuffer(visit.state, np.uint64))
        return system.decode(cells), None if visit.label is None else system.step(visit.label, cells)


def _visits(walker: Walker, lasso: _Lasso) -> tuple[_Visit, ...]:
    states = walker.visited
    labels: list[int | None] = [*walker.path(lasso.end).tolist()]
    if lasso.loop_start == lasso.end:
        labels.append(None)
    return tuple(_Visit(states[k].tobytes(), label) for k, label in enumerate(labels))
