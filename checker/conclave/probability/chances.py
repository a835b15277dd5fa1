"""Reachability probabilities and expected costs in an MDP, minimized and maximized over fair schedulers."""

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
    """The problem of reaching ``goal`` from ``initial`` under fair schedulers.

    A *trap* is an end component before the goal in which a fair run can stay forever.
    """

    def __init__(
        self,
        mdp: Steps,
        fairness: Fairness,
        initial: Int64Array,
        goal: BoolArray,
        growing: Iterable[tuple[Fairness, Sequence[BoolArray]]] = (),
        solver: Solver | None = None,
    ) -> None:
        """``growing`` lists the fairness constraints of runs that take certain transitions infinitely often."""
        self.steps, self.initial, self.goal = mdp, initial, goal
        self.solver = solver or Solver(lambda message: None)
        region = np.where(goal, np.int32(-1), np.int32(0))
        tree = search(mdp.branches[mdp.choices], mdp.targets, region, initial[~goal[initial]])
        self.before: BoolArray = tree.depth >= 0
        self.idle = end_components(mdp, self.before)
        self.traps = traps(mdp, self.idle, fairness)
        for growth_fairness, raising in growing if self.idle.exist else ():
            needed = [~mdp.all_of(mdp.weights(grows) == 0) for grows in raising]
            self.traps |= traps(mdp, self.idle, growth_fairness, needed)

    def probability(self) -> tuple[Value, Value]:
        """Return the minimum and the maximum probability of reaching the goal."""
        if not self.traps.any():
            return Value.exactly(1), Value.exactly(1)
        failure = self._failing[0]
        return Value(1 - failure.high, 1 - failure.low), self._arriving[0]

    @cached_property
    def _failing(self) -> tuple[Value, Solution]:
        return self._reaching(self.traps, self.goal)

    @cached_property
    def _arriving(self) -> tuple[Value, Solution]:
        return self._reaching(self.goal, np.zeros_like(self.goal))

    def _reaching(self, target: BoolArray, absorbing: BoolArray) -> tuple[Value, Solution]:
        """Maximize the probability of reaching ``target`` before ``absorbing``."""
        quotient = contracted(self.steps, self.before, absorbing, self.idle, target)
        return self.solver.value(quotient, np.zeros(quotient.targets.size, np.uint32), True, self.initial, at_trap=1)

    def average(self, counter: str, costs: NDArray[Any], has_most: bool = True) -> tuple[Average, Path | None]:
        """Return the minimum and maximum expected cost, given that every fair scheduler reaches the goal.

        If they differ, also return a run of the worst-case scheduler that costs at least the expectation. Pass
        ``has_maximum=False`` if the maximum is known to be infinite.
        """
        quotient, weights, is_unbounded = self._ways(costs)
        low, best = self.solver.value(quotient, weights, False, self.initial)
        if is_unbounded or not has_most:
            return Average(counter, low, None), None
        high, worst = self.solver.value(quotient, weights, True, self.initial, least=best)
        if low == high:
            return Average(counter, low, high), None
        weights, threshold = self.steps.weights(costs), ceil(high.low)
        return Average(counter, low, high), run_of(self.steps, worst, self.initial, self.goal, weights, threshold)

    @cached_property
    def when_certain(self) -> Prospect | None:
        """The query restricted to the schedulers that reach the goal with probability 1; None if there are none."""
        probability, solution = self._arriving
        if probability.low < 1:
            return None
        number = solution.process.number
        is_sure = (number >= 0) & (solution.values == solution.one)[number]
        mdp = staying_within(self.steps, is_sure, self.goal)
        return Prospect(mdp, Fairness.none(0), self.initial[is_sure[self.initial]], self.goal, solver=self.solver)

    def average_at_random(self, costs: NDArray[Any]) -> Value | None:
        """Return the expected cost under uniform choice of initial state and steps; None if runs may never arrive."""
        chain = self._at_random
        if chain.traps.any():
            return None
        quotient, weights, _ = chain._ways(costs)
        return self.solver.value(quotient, weights, True, self.initial, is_mean=True)[0]

    @cached_property
    def _at_random(self) -> Prospect:
        return Prospect(at_random(self.steps), Fairness.none(0), self.initial, self.goal)

    def way_into_trap(self) -> Path:
        """Return a run of the worst-case scheduler into a trap."""
        return run_of(self.steps, self._failing[1], self.initial, self.traps)

    def distribution(self, average: Average, costs: NDArray[Any]) -> Distribution | None:
        """Return the distribution of the cost; None if its mean is unbounded or the model has no random choice."""
        if average.most is None or not self.steps.draws:
            return None
        quotient, weights, _ = self._ways(costs)
        return distribution_of(average.what, quotient, weights, quotient.number[self.initial], average.most.high)

    def may_take(self, transitions: BoolArray) -> bool:
        """Return whether any of these transitions is enabled before the goal."""
        is_enabled = np.logical_or.reduceat(
            self.steps.weights(transitions) > 0, self.steps.branches[self.steps.choices[:-1]]
        )
        return bool((is_enabled & self.before).any())

    def looping(self, costs: NDArray[Any]) -> BoolArray:
        """Return the states in which a scheduler can incur cost without leaving their end component."""
        mask = np.zeros(self.steps.states, np.bool_)
        if self.idle.exist:
            mask[self.steps.sources[~self.steps.all_of(self.steps.weights(costs) == 0) & self.idle.stays]] = True
        return mask

    def _ways(self, costs: NDArray[Any]) -> tuple[Contraction, UInt32Array, bool]:
        """Collapse the zero-cost end components. Return the quotient, its weights, and whether cost is unbounded."""
        weights = self.steps.weights(costs)
        quotient = self._straight
        if self.idle.exist:
            free = end_components(self.steps, self.before, weights == 0)
            quotient = contracted(self.steps, self.before, self.goal, free)
        return quotient, weights[quotient.origin], bool(self.looping(costs).any())

    @cached_property
    def _straight(self) -> Contraction:
        return contracted(self.steps, self.before, self.goal, self.idle)


def at_random(mdp: Steps) -> Steps:
    """Return the Markov chain of the scheduler that picks uniformly among the enabled choices."""
    totals = mdp.totals if mdp.odds is None else mdp.totals.astype(object)
    lcm = np.repeat(np.lcm.reduceat(totals, mdp.choices[:-1]), np.diff(mdp.choices))
    odds = np.repeat(lcm // totals, np.diff(mdp.branches)) * (1 if mdp.odds is None else mdp.odds)
    odds = odds.astype(np.int64) if odds.max() <= COARSE else odds.astype(object)
    arrays = np.arange(mdp.states + 1), mdp.branches[mdp.choices], mdp.targets
    return Steps(*arrays, np.full(mdp.states, -1), mdp.transitions, odds=odds)


def staying_within(mdp: Steps, states: BoolArray, goal: BoolArray) -> Steps:
    """Remove the choices that may leave ``states`` before the goal, and drop all fairness constraints."""
    kept = np.flatnonzero(mdp.all_of(states[mdp.targets]) | (goal | ~states)[mdp.sources])
    branches, origin = branches_of(mdp, kept)
    arrays = np.searchsorted(kept, mdp.choices), branches, mdp.targets[origin]
    return Steps(*arrays, np.full(kept.size, -1), mdp.transitions[origin], odds=mdp.odds_of(origin))


# Witness runs.

LARGE = 1 << 24
"""If the search would need more branches, the cost threshold of a witness is ignored."""


def run_of(
    mdp: Steps,
    solution: Solution,
    initial: Int64Array,
    until: BoolArray,
    weights: UInt32Array | None = None,
    threshold: int = 0,
) -> Path:
    """Return a shortest run of the solution's scheduler that reaches ``until`` and costs at least ``threshold``.

    ``weights`` is indexed by the branches of ``mdp``. The run's steps are labeled with transition indices.
    """
    quotient, chosen = solution.process, solution.choices()
    start = initial[quotient.number[initial] == solution.first(quotient.number[initial])][:1]
    taken = np.repeat(quotient.stays, np.diff(mdp.branches))
    taken[quotient.origin[branches_of(quotient, chosen[chosen >= 0])[1]]] = True
    state_offsets = mdp.branches[mdp.choices]
    kept = np.flatnonzero(taken & ~np.repeat(until, np.diff(state_offsets)))
    first = np.searchsorted(kept, state_offsets)
    if weights is None or kept.size * (threshold + 1) > LARGE:
        weights, threshold = np.zeros(mdp.targets.size, np.uint32), 0
    # Search the product of the states with the cost so far, capped at the threshold.
    span = threshold + 1
    sizes = np.repeat(np.diff(first), span)
    offsets = np.concatenate([[0], np.cumsum(sizes)])
    branches = kept[np.repeat(np.repeat(first[:-1], span) - offsets[:-1], sizes) + np.arange(offsets[-1])]
    sums = np.repeat(np.tile(np.arange(span), mdp.states), sizes) + weights[branches]
    targets = (mdp.targets[branches].astype(np.int64) * span + np.minimum(sums, threshold)).astype(np.uint32)
    tree = search(offsets, targets, np.zeros(sizes.size, np.int32), start * span)
    ends = np.flatnonzero(until) * span + threshold
    ends = ends[tree.depth[ends] >= 0]
    path = tree.path(int(ends[np.argmin(tree.depth[ends])]))
    run = []
    for source, target in pairwise(path):
        edge = offsets[source] + np.argmax(targets[offsets[source] : offsets[source + 1]] == target)
        run.append((int(mdp.transitions[branches[edge]]), target // span))
    return Path(path[0] // span, tuple(run))
