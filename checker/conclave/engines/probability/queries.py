"""Reachability probabilities and expected costs in an MDP, minimized and maximized over fair schedulers.

``ReachabilityQuery`` reduces each question to a problem that ``values.py`` solves without regard to fairness. Fairness
enters through the *traps*: a fair scheduler can miss the goal only by staying in one, so the minimum probability is 1
minus the maximum probability of reaching a trap. End components are collapsed first, which makes the solution of the
equations unique. For costs, only those without cost are collapsed, and one with a cost makes the maximum unbounded.

``witness_run`` turns an optimal scheduler into a run that can be shown.
"""

from collections.abc import Iterable, Sequence
from functools import cached_property
from itertools import pairwise
from math import ceil
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.engines.liveness.graph.csr import BoolArray, Int64Array, UInt32Array, region_of
from conclave.engines.liveness.graph.fairness import FairnessGroups
from conclave.engines.liveness.graph.lasso import Path
from conclave.engines.liveness.graph.shortest_paths import breadth_first
from conclave.engines.probability.distribution import cost_distribution
from conclave.engines.probability.end_components import (
    QuotientMdp,
    collapse,
    find_traps,
    maximal_end_components,
    select_branches,
)
from conclave.engines.probability.mdp import MAX_TOTAL_ODDS, ModelMdp
from conclave.engines.probability.values import MdpSolver, Solution
from conclave.semantics.results.probabilistic_results import Average, Distribution, Value


class ReachabilityQuery:
    """The problem of reaching ``goal`` from ``initial`` under fair schedulers.

    A *trap* is an end component before the goal in which a fair run can stay forever.
    """

    def __init__(
        self,
        mdp: ModelMdp,
        fairness: FairnessGroups,
        initial: Int64Array,
        goal: BoolArray,
        growing: Iterable[tuple[FairnessGroups, Sequence[BoolArray]]] = (),
        solver: MdpSolver | None = None,
    ) -> None:
        """``growing`` lists the fairness constraints of runs that take certain transitions infinitely often."""
        self.mdp = mdp
        self.initial = initial
        self.goal = goal
        self.solver = solver or MdpSolver(lambda message: None)

        tree = breadth_first(mdp.branches[mdp.choices], mdp.targets, region_of(~goal), initial[~goal[initial]])
        self.before_goal: BoolArray = tree.depth >= 0
        self.components = maximal_end_components(mdp, self.before_goal)
        self.traps = find_traps(mdp, self.components, fairness)
        if self.components.exist:
            for growth_fairness, raising in growing:
                needed = [mdp.may_take(grows) for grows in raising]
                self.traps |= find_traps(mdp, self.components, growth_fairness, needed)

    def probability(self) -> tuple[Value, Value]:
        """Return the minimum and the maximum probability of reaching the goal."""
        if not self.traps.any():
            return Value.exactly(1), Value.exactly(1)
        # A fair scheduler can miss the goal only by staying in a trap.
        failure = self._max_failure[0]
        return Value(1 - failure.high, 1 - failure.low), self._max_success[0]

    @cached_property
    def _max_failure(self) -> tuple[Value, Solution]:
        return self._max_probability(self.traps, self.goal)

    @cached_property
    def _max_success(self) -> tuple[Value, Solution]:
        return self._max_probability(self.goal, np.zeros_like(self.goal))

    def _max_probability(self, target: BoolArray, absorbing: BoolArray) -> tuple[Value, Solution]:
        """Maximize the probability of reaching ``target`` before ``absorbing``."""
        quotient = collapse(self.mdp, self.before_goal, absorbing, self.components, target)
        return self.solver.value(quotient, np.zeros(quotient.targets.size, np.uint32), True, self.initial, trap_value=1)

    def average(self, counter: str, costs: NDArray[Any], has_maximum: bool = True) -> tuple[Average, Path | None]:
        """Return the minimum and maximum expected cost, given that every fair scheduler reaches the goal.

        If they differ, also return a run of the worst-case scheduler that costs at least the expectation, if
        that run is short. Pass ``has_maximum=False`` if the maximum is known to be infinite.
        """
        quotient, weights, is_unbounded = self._cost_quotient(costs)
        low, best = self.solver.value(quotient, weights, maximize=False, initial=self.initial)
        if is_unbounded or not has_maximum:
            return Average(counter, low, None), None

        high, worst = self.solver.value(quotient, weights, maximize=True, initial=self.initial, minimum=best)
        if low == high:
            return Average(counter, low, high), None

        weights = self.mdp.weights(costs)
        threshold = ceil(high.low)
        return Average(counter, low, high), witness_run(self.mdp, worst, self.initial, self.goal, weights, threshold)

    @cached_property
    def almost_sure(self) -> ReachabilityQuery | None:
        """The query restricted to the schedulers that reach the goal with probability 1; None if there are none."""
        probability, solution = self._max_success
        if probability.low < 1:
            return None

        number = solution.mdp.state_map
        is_sure = (number >= 0) & (solution.values == solution.scale)[number]
        mdp = restrict_to(self.mdp, is_sure, self.goal)
        initial = self.initial[is_sure[self.initial]]
        return ReachabilityQuery(mdp, FairnessGroups.none(0), initial, self.goal, solver=self.solver)

    def uniform_average(self, costs: NDArray[Any]) -> Value | None:
        """Return the expected cost under uniform choice of initial state and steps; None if runs may never arrive."""
        chain = self._uniform_chain
        if chain.traps.any():
            return None
        quotient, weights, _ = chain._cost_quotient(costs)
        return self.solver.value(quotient, weights, maximize=True, initial=self.initial, is_mean=True)[0]

    @cached_property
    def _uniform_chain(self) -> ReachabilityQuery:
        return ReachabilityQuery(uniform_chain(self.mdp), FairnessGroups.none(0), self.initial, self.goal)

    def path_into_trap(self) -> Path:
        """Return a run of the worst-case scheduler into a trap."""
        return witness_run(self.mdp, self._max_failure[1], self.initial, self.traps)

    def distribution(self, average: Average, costs: NDArray[Any]) -> Distribution | None:
        """Return the distribution of the cost; None if its mean is unbounded or the model has no random choice."""
        if average.most is None or not self.mdp.is_probabilistic:
            return None
        quotient, weights, _ = self._cost_quotient(costs)
        return cost_distribution(average.what, quotient, weights, quotient.state_map[self.initial], average.most.high)

    def may_take(self, transitions: BoolArray) -> bool:
        """Return whether any of these transitions is enabled before the goal."""
        return bool(self.before_goal[self.mdp.sources[self.mdp.may_take(transitions)]].any())

    def costly_cycle_states(self, costs: NDArray[Any]) -> BoolArray:
        """Return the states in which a scheduler can incur cost without leaving their end component."""
        mask = np.zeros(self.mdp.states, np.bool_)
        if self.components.exist:
            mask[self.mdp.sources[self.mdp.may_take(costs) & self.components.stays]] = True
        return mask

    def _cost_quotient(self, costs: NDArray[Any]) -> tuple[QuotientMdp, UInt32Array, bool]:
        """Collapse the zero-cost end components. Return the quotient, its weights, and whether cost is unbounded."""
        weights = self.mdp.weights(costs)
        quotient = self._plain_quotient
        if self.components.exist:
            free = maximal_end_components(self.mdp, self.before_goal, weights == 0)
            quotient = collapse(self.mdp, self.before_goal, self.goal, free, np.zeros_like(self.goal))
        return quotient, weights[quotient.origin], bool(self.costly_cycle_states(costs).any())

    @cached_property
    def _plain_quotient(self) -> QuotientMdp:
        return collapse(self.mdp, self.before_goal, self.goal, self.components, np.zeros_like(self.goal))


def uniform_chain(mdp: ModelMdp) -> ModelMdp:
    """Return the Markov chain of the scheduler that picks uniformly among the enabled choices."""
    totals = mdp.totals if mdp.odds is None else mdp.totals.astype(object)
    # Scale the odds of a state's choices to a common total, so that each choice weighs the same.
    lcm = np.repeat(np.lcm.reduceat(totals, mdp.choices[:-1]), np.diff(mdp.choices))
    odds = np.repeat(lcm // totals, np.diff(mdp.branches))
    if mdp.odds is not None:
        odds = odds * mdp.odds
    odds = odds.astype(np.int64) if odds.max() <= MAX_TOTAL_ODDS else odds.astype(object)

    arrays = np.arange(mdp.states + 1), mdp.branches[mdp.choices], mdp.targets
    return ModelMdp(*arrays, np.full(mdp.states, -1), mdp.transitions, odds=odds)


def restrict_to(mdp: ModelMdp, states: BoolArray, goal: BoolArray) -> ModelMdp:
    """Remove the choices that may leave ``states`` before the goal, and drop all fairness constraints."""
    kept = np.flatnonzero(mdp.all_branches(states[mdp.targets]) | (goal | ~states)[mdp.sources])
    branches, origin = select_branches(mdp, kept)
    arrays = np.searchsorted(kept, mdp.choices), branches, mdp.targets[origin]
    return ModelMdp(*arrays, np.full(kept.size, -1), mdp.transitions[origin], odds=mdp.odds_of(origin))


# Witness runs.

MAX_WITNESS_BRANCHES = 1 << 24
"""If the search would need more branches, the cost threshold of a witness is ignored."""
MAX_WITNESS_STEPS = 200
"""If meeting the threshold takes more steps, it is ignored: the run would mostly repeat itself."""


def witness_run(
    mdp: ModelMdp,
    solution: Solution,
    initial: Int64Array,
    until: BoolArray,
    weights: UInt32Array | None = None,
    threshold: int = 0,
) -> Path:
    """Return a shortest run of the solution's scheduler that reaches ``until`` and costs at least ``threshold``.

    ``weights`` is indexed by the branches of ``mdp``. The run's steps are labeled with transition indices.
    """
    if weights is not None and threshold > MAX_WITNESS_STEPS * int(weights.max(initial=0)):
        return witness_run(mdp, solution, initial, until)

    quotient = solution.mdp
    chosen = solution.scheduler()
    start = initial[quotient.state_map[initial] == solution.best_initial(quotient.state_map[initial])][:1]
    taken = np.repeat(quotient.stays, np.diff(mdp.branches))
    taken[quotient.origin[select_branches(quotient, chosen[chosen >= 0])[1]]] = True

    state_offsets = mdp.branches[mdp.choices]
    kept = np.flatnonzero(taken & ~np.repeat(until, np.diff(state_offsets)))
    first = np.searchsorted(kept, state_offsets)
    if weights is None or kept.size * (threshold + 1) > MAX_WITNESS_BRANCHES:
        weights = np.zeros(mdp.targets.size, np.uint32)
        threshold = 0

    # Search the product of the states with the cost so far, capped at the threshold.
    span = threshold + 1
    sizes = np.repeat(np.diff(first), span)
    offsets = np.concatenate([[0], np.cumsum(sizes)])
    branches = kept[np.repeat(np.repeat(first[:-1], span) - offsets[:-1], sizes) + np.arange(offsets[-1])]
    sums = np.repeat(np.tile(np.arange(span), mdp.states), sizes) + weights[branches]
    targets = (mdp.targets[branches].astype(np.int64) * span + np.minimum(sums, threshold)).astype(np.uint32)

    tree = breadth_first(offsets, targets, np.zeros(sizes.size, np.int32), start * span)
    ends = np.flatnonzero(until) * span + threshold
    ends = ends[tree.depth[ends] >= 0]
    path = tree.path(int(ends[np.argmin(tree.depth[ends])]))
    if threshold and len(path) - 1 > MAX_WITNESS_STEPS:
        return witness_run(mdp, solution, initial, until)

    run = []
    for source, target in pairwise(path):
        edge = offsets[source] + np.argmax(targets[offsets[source] : offsets[source + 1]] == target)
        run.append((int(mdp.transitions[branches[edge]]), target // span))
    return Path(path[0] // span, tuple(run))
