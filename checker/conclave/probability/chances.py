"""How likely a goal is, and how soon it is reached: over all fair schedulers."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from functools import cached_property
from itertools import pairwise
from math import ceil
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.liveness.fairness import Fairness
from conclave.liveness.graph import BoolArray, Int64Array, UInt32Array
from conclave.liveness.lasso import Path
from conclave.liveness.shortest_paths import search
from conclave.probability.contraction import Contraction, branches_of, contracted
from conclave.probability.distribution import distribution_of
from conclave.probability.process import COARSE, Steps
from conclave.probability.staying import end_components, traps
from conclave.probability.values import Solution, Solver
from conclave.runs.chances import Average, Distribution, Value


class Prospect:
    """The way to a goal, from some initial states, in a process in which only fair schedulers choose."""

    def __init__(
        self,
        steps: Steps,
        fairness: Fairness,
        initial: Int64Array,
        goal: BoolArray,
        growing: Iterable[tuple[Fairness, Sequence[BoolArray]]] = (),
        solver: Solver | None = None,
    ) -> None:
        """growing: what is owed in place of ``fairness`` in runs that take some of certain transitions for ever."""
        self.steps, self.initial, self.goal = steps, initial, goal
        self.solver = solver or Solver(lambda doing: None)
        region = np.where(goal, np.int32(-1), np.int32(0))
        ways = search(steps.branches[steps.choices], steps.targets, region, initial[~goal[initial]])
        self.before: BoolArray = ways.depth >= 0
        self.idle = end_components(steps, self.before)
        self.traps = traps(steps, self.idle, fairness)
        for owed, raising in growing if self.idle.exist else ():
            needed = [~steps.all_of(steps.weights(grows) == 0) for grows in raising]
            self.traps |= traps(steps, self.idle, owed, needed)

    def probability(self) -> tuple[Value, Value]:
        """That of reaching the goal, with the worst and the best fair scheduler."""
        if not self.traps.any():
            return Value.exactly(1), Value.exactly(1)
        fails = self._failing[0]
        return Value(1 - fails.high, 1 - fails.low), self._arriving[0]

    @cached_property
    def _failing(self) -> tuple[Value, Solution]:
        return self._reaching(self.traps, self.goal)

    @cached_property
    def _arriving(self) -> tuple[Value, Solution]:
        return self._reaching(self.goal, np.zeros_like(self.goal))

    def _reaching(self, wanted: BoolArray, over: BoolArray) -> tuple[Value, Solution]:
        """The largest probability of one place, where runs are over at another."""
        ways = contracted(self.steps, self.before, over, self.idle, wanted)
        return self.solver.value(ways, np.zeros(ways.targets.size, np.uint32), True, self.initial, at_trap=1)

    def average(self, what: str, of_transitions: NDArray[Any], has_most: bool = True) -> tuple[Average, Path | None]:
        """How much weight there is on the way, where all fair runs get there. has_most: unless it is known not to.

        Where that is up to the scheduler, also a run of the worst one that takes no less than it does on average.
        """
        ways, weights, is_endless = self._ways(of_transitions)
        least, best = self.solver.value(ways, weights, False, self.initial)
        if is_endless or not has_most:
            return Average(what, least, None), None
        most, worst = self.solver.value(ways, weights, True, self.initial, least=best)
        if least == most:
            return Average(what, least, most), None
        weights, wanted = self.steps.weights(of_transitions), ceil(most.low)
        return Average(what, least, most), run_of(self.steps, worst, self.initial, self.goal, weights, wanted)

    @cached_property
    def when_certain(self) -> Prospect | None:
        """The way of those schedulers alone that get to the goal with probability 1; None if there is none."""
        likely, solution = self._arriving
        if likely.low < 1:
            return None
        number = solution.process.number
        sure = (number >= 0) & (solution.values == solution.one)[number]
        steps = staying_within(self.steps, sure, self.goal)
        return Prospect(steps, Fairness.none(0), self.initial[sure[self.initial]], self.goal, solver=self.solver)

    def average_at_random(self, of_transitions: NDArray[Any]) -> Value | None:
        """How much there is on average where every possible step, and every initial state, is as likely.

        None where such runs may never get there.
        """
        chain = self._at_random
        if chain.traps.any():
            return None
        ways, weights, _ = chain._ways(of_transitions)
        return self.solver.value(ways, weights, True, self.initial, is_mean=True)[0]

    @cached_property
    def _at_random(self) -> Prospect:
        return Prospect(at_random(self.steps), Fairness.none(0), self.initial, self.goal)

    def way_into_trap(self) -> Path:
        """A run to where a fair one can stay for ever without the goal, as the worst scheduler makes it."""
        return run_of(self.steps, self._failing[1], self.initial, self.traps)

    def distribution(self, average: Average, of_transitions: NDArray[Any]) -> Distribution | None:
        """How many runs get there with how much weight; None where it is up to schedulers, or may grow for ever."""
        if average.most is None or not self.steps.draws:
            return None
        ways, weights, _ = self._ways(of_transitions)
        return distribution_of(average.what, ways, weights, ways.number[self.initial], average.most.high)

    def may_take(self, transitions: BoolArray) -> bool:
        """Whether some of these transitions can be taken before the goal."""
        of_state = np.logical_or.reduceat(
            self.steps.weights(transitions) > 0, self.steps.branches[self.steps.choices[:-1]]
        )
        return bool((of_state & self.before).any())

    def looping(self, of_transitions: NDArray[Any]) -> BoolArray:
        """The states from which a scheduler can add weight and come back, as often as it likes."""
        found = np.zeros(self.steps.states, np.bool_)
        if self.idle.exist:
            found[self.steps.sources[~self.steps.all_of(self.steps.weights(of_transitions) == 0) & self.idle.stays]] = (
                True
            )
        return found

    def _ways(self, of_transitions: NDArray[Any]) -> tuple[Contraction, UInt32Array, bool]:
        """The way to the goal, where nobody stays for nothing; its weights; and whether one may go round for more."""
        weights = self.steps.weights(of_transitions)
        ways = self._straight
        if self.idle.exist:
            idle = end_components(self.steps, self.before, weights == 0)
            ways = contracted(self.steps, self.before, self.goal, idle)
        return ways, weights[ways.origin], bool(self.looping(of_transitions).any())

    @cached_property
    def _straight(self) -> Contraction:
        """The way to the goal, nobody being able to stay before."""
        return contracted(self.steps, self.before, self.goal, self.idle)


def at_random(steps: Steps) -> Steps:
    """The same process where a scheduler tosses dice: in each state, every possible step is as likely."""
    totals = steps.totals if steps.odds is None else steps.totals.astype(object)
    common = np.repeat(np.lcm.reduceat(totals, steps.choices[:-1]), np.diff(steps.choices))
    odds = np.repeat(common // totals, np.diff(steps.branches)) * (1 if steps.odds is None else steps.odds)
    odds = odds.astype(np.int64) if odds.max() <= COARSE else odds.astype(object)
    arrays = np.arange(steps.states + 1), steps.branches[steps.choices], steps.targets
    return Steps(*arrays, np.full(steps.states, -1), steps.transitions, odds=odds)


def staying_within(steps: Steps, states: BoolArray, goal: BoolArray) -> Steps:
    """The same process without the choices that may leave some states before the goal, and without fairness."""
    kept = np.flatnonzero(steps.all_of(states[steps.targets]) | (goal | ~states)[steps.sources])
    branches, places = branches_of(steps, kept)
    arrays = np.searchsorted(kept, steps.choices), branches, steps.targets[places]
    return Steps(*arrays, np.full(kept.size, -1), steps.transitions[places], odds=steps.odds_of(places))


# Runs that show what a scheduler does.

LARGE = 1 << 24
"""Where more branches would have to be looked at, a run may take less than is wanted."""


def run_of(
    steps: Steps,
    solution: Solution,
    initial: Int64Array,
    until: BoolArray,
    weights: UInt32Array | None = None,
    wanted: int = 0,
) -> Path:
    """The shortest run of the scheduler of a solution to some states, of those that take as much weight as is wanted.

    weights: of the branches of ``steps``. The steps of the run are given by their transitions.
    """
    ways, chosen = solution.process, solution.choices()
    start = initial[ways.number[initial] == solution.first(ways.number[initial])][:1]
    taken = np.repeat(ways.stays, np.diff(steps.branches))
    taken[ways.origin[branches_of(ways, chosen[chosen >= 0])[1]]] = True
    of_state = steps.branches[steps.choices]
    kept = np.flatnonzero(taken & ~np.repeat(until, np.diff(of_state)))
    first = np.searchsorted(kept, of_state)
    if weights is None or kept.size * (wanted + 1) > LARGE:
        weights, wanted = np.zeros(steps.targets.size, np.uint32), 0
    # each state once for every weight so far, up to what is wanted
    span = wanted + 1
    sizes = np.repeat(np.diff(first), span)
    offsets = np.concatenate([[0], np.cumsum(sizes)])
    branches = kept[np.repeat(np.repeat(first[:-1], span) - offsets[:-1], sizes) + np.arange(offsets[-1])]
    sums = np.repeat(np.tile(np.arange(span), steps.states), sizes) + weights[branches]
    targets = (steps.targets[branches].astype(np.int64) * span + np.minimum(sums, wanted)).astype(np.uint32)
    tree = search(offsets, targets, np.zeros(sizes.size, np.int32), start * span)
    ends = np.flatnonzero(until) * span + wanted
    ends = ends[tree.depth[ends] >= 0]
    path = tree.path(int(ends[np.argmin(tree.depth[ends])]))
    made = []
    for source, target in pairwise(path):
        edge = offsets[source] + np.argmax(targets[offsets[source] : offsets[source + 1]] == target)
        made.append((int(steps.transitions[branches[edge]]), target // span))
    return Path(path[0] // span, tuple(made))
