"""Maximal end components of an MDP, the traps among them (where a fair run can stay), and their quotient.

An end component is a set of states and choices that is strongly connected and that no branch leaves. With probability
1, the states and choices that a run visits infinitely often form one (L. de Alfaro, *Formal verification of
probabilistic systems*, Stanford 1997).
"""

from collections.abc import Sequence
from dataclasses import dataclass

import numpy as np

from conclave.engines.liveness.graph.csr import BoolArray, Int32Array, Int64Array
from conclave.engines.liveness.graph.fairness import FairnessGroups
from conclave.engines.liveness.graph.kernel_calls import call
from conclave.engines.liveness.graph.scc import find_sccs
from conclave.engines.probability.kernels_mdp import prune_leaving_states
from conclave.engines.probability.mdp import Mdp, ModelMdp

GOAL = 0
TRAP = 1
"""The two absorbing states."""


@dataclass(frozen=True)
class EndComponents:
    """The maximal end component of each state (or -1), and the mask of the choices that stay in theirs."""

    of_state: Int32Array
    stays: BoolArray

    @property
    def exist(self) -> bool:
        return bool((self.of_state >= 0).any())


def maximal_end_components(mdp: Mdp, inside: BoolArray, allowed: BoolArray | None = None) -> EndComponents:
    """Decompose the states ``inside`` by iterated SCC refinement, using only the ``allowed`` branches, if given."""
    region = inside.astype(np.uint8)
    arrays = mdp.choices, mdp.branches, mdp.targets
    component = np.full(mdp.states, -1, np.int32)
    stays = np.zeros(mdp.branches.size - 1, np.bool_)

    if not call(prune_leaving_states, *arrays, mdp.states, region):
        return EndComponents(component, stays)

    component[region == 1] = 0
    sources = mdp.sources
    branch_source = np.repeat(sources, np.diff(mdp.branches))
    while True:
        # Drop the choices that may leave their component. That may split it, which makes further choices leave.
        is_inner = (component[mdp.targets] == component[branch_source]) & (component[branch_source] >= 0)
        stays = mdp.enforceable(mdp.all_branches(is_inner if allowed is None else is_inner & allowed))
        can_stay = np.zeros(mdp.states, np.bool_)
        can_stay[sources[stays]] = True

        kept = np.repeat(stays, np.diff(mdp.branches))
        degrees = np.bincount(branch_source[kept], minlength=mdp.states)
        offsets = np.concatenate([[0], np.cumsum(degrees)])
        regions = np.where(can_stay, component, np.int32(-1))
        refined, _, _ = find_sccs(offsets, mdp.targets[kept], regions, np.flatnonzero(can_stay))
        if np.array_equal(can_stay, component >= 0) and refined.max(initial=-1) == component.max(initial=-1):
            return EndComponents(refined, stays)
        component = refined


def find_traps(
    mdp: ModelMdp, components: EndComponents, fairness: FairnessGroups, needed: Sequence[BoolArray] = ()
) -> BoolArray:
    """Return the states of the maximal end components that contain a fair end component.

    needed: sets of choices, each of which the run must take infinitely often.
    """
    groups = mdp.groups(fairness)
    strong = fairness.is_strong
    sources = mdp.sources
    is_fair = np.zeros(mdp.states, np.bool_)
    of_state = components.of_state
    stays = components.stays

    while (of_state >= 0).any():
        sizes = np.bincount(of_state[of_state >= 0])
        fair_choices = np.flatnonzero((of_state[sources] >= 0) & (groups >= 0))
        # For each group enabled in a component: how many states enable it, and whether it can be taken inside.
        keys, key_index = np.unique(
            of_state[sources[fair_choices]].astype(np.int64) * strong.size + groups[fair_choices], return_inverse=True
        )
        enabling = np.unique(sources[fair_choices] * keys.size + key_index)  # A state may have several of a group.
        enabled_count = np.bincount(enabling % max(keys.size, 1), minlength=keys.size)
        component, group = np.divmod(keys, max(strong.size, 1))
        is_starved = np.bincount(key_index, stays[fair_choices], keys.size) == 0

        is_unfair = np.zeros(sizes.size, np.bool_)
        is_unfair[component[is_starved & ~strong[group] & (enabled_count == sizes[component])]] = True
        for required in needed:
            is_met = np.zeros(sizes.size, np.bool_)
            is_met[of_state[sources[stays & required & (of_state[sources] >= 0)]]] = True
            is_unfair |= ~is_met

        # Streett refinement: remove the states that enable a starved, strongly fair group.
        is_removed = np.zeros(mdp.states, np.bool_)
        is_removed[sources[fair_choices[(is_starved & strong[group])[key_index]]]] = True
        shrinks = np.zeros(sizes.size, np.bool_)
        shrinks[of_state[is_removed]] = True

        member = of_state >= 0
        is_fair[member] |= ~(is_unfair | shrinks)[of_state[member]]
        undecided = member & ~is_removed
        undecided[member] &= (shrinks & ~is_unfair)[of_state[member]]
        refined = maximal_end_components(mdp, undecided, np.repeat(stays, np.diff(mdp.branches)))
        of_state = refined.of_state
        stays = refined.stays

    if not is_fair.any():
        return is_fair
    # From anywhere in a maximal end component, a scheduler can reach its fair part with probability 1.
    return np.isin(components.of_state, np.unique(components.of_state[is_fair]))


@dataclass(frozen=True)
class QuotientMdp(Mdp):
    """An MDP whose end components are collapsed: runs end in ``GOAL`` or ``TRAP``, and the Bellman solution is unique.

    state_map: the quotient state of each original state, or -1 if it is omitted.
    origin: the original branch of each branch.
    stays: the original choices that stay within their end component, and were removed.
    """

    state_map: Int64Array
    origin: Int64Array
    stays: BoolArray

    def under_scheduler(self, choices: Int64Array) -> QuotientMdp:
        """Return the Markov chain that results from fixing one choice per state (-1 for none)."""
        has_choice = choices >= 0
        kept = choices[has_choice]
        branches, origin = select_branches(self, kept)
        offsets = np.concatenate([[0], np.cumsum(has_choice)])
        arrays = offsets, branches, self.targets[origin], self.state_map, self.origin[origin], self.stays
        return QuotientMdp(*arrays, odds=self.odds_of(origin))


def select_branches(mdp: Mdp, choices: Int64Array) -> tuple[Int64Array, Int64Array]:
    """Return the branch offsets of the given choices alone, and the original index of each branch."""
    sizes = np.diff(mdp.branches)[choices]
    offsets = np.concatenate([[0], np.cumsum(sizes)])
    return offsets, np.repeat(mdp.branches[choices] - offsets[:-1], sizes) + np.arange(offsets[-1])


def collapse(
    mdp: Mdp, before_goal: BoolArray, goal: BoolArray, components: EndComponents, trap: BoolArray
) -> QuotientMdp:
    """Collapse the goal, the ``trap`` states, and each end component before the goal into one state each."""
    # Every member of an end component gets the number of the first.
    state_map: Int64Array = np.full(mdp.states, -1, np.int64)
    state_map[before_goal] = np.arange(int(before_goal.sum()))
    member = np.flatnonzero(components.of_state >= 0)
    if member.size:
        first = np.full(int(components.of_state.max()) + 1, mdp.states)
        np.minimum.at(first, components.of_state[member], state_map[member])
        state_map[member] = first[components.of_state[member]]

    # Close the gaps in the numbering, leaving 0 and 1 to ``GOAL`` and ``TRAP``.
    state_map[trap] = -1
    is_kept = state_map >= 0
    used = np.zeros(mdp.states, np.bool_)
    used[state_map[is_kept]] = True
    state_map[is_kept] = (np.cumsum(used) + 1)[state_map[is_kept]]
    state_map[goal] = GOAL
    state_map[trap] = TRAP

    sources = state_map[mdp.sources]
    kept = np.flatnonzero((sources > TRAP) & ~components.stays)
    if member.size:
        kept = kept[np.argsort(sources[kept], kind="stable")]  # The choices of a merged state must be adjacent.
    branches, origin = select_branches(mdp, kept)
    states = int(used.sum()) + 2
    choices = np.searchsorted(sources[kept], np.arange(states + 1))
    targets = state_map[mdp.targets[origin]].astype(np.uint32)
    return QuotientMdp(choices, branches, targets, state_map, origin, components.stays, odds=mdp.odds_of(origin))
