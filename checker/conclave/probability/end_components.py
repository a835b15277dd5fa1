"""Maximal end components of an MDP, and the traps among them: those in which a fair run can stay forever.

An end component is a set of states and choices that is strongly connected and that no branch leaves. With probability
1, the states and choices that a run visits infinitely often form one (L. de Alfaro, *Formal verification of
probabilistic systems*, Stanford 1997).
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

import numpy as np

from conclave.liveness.graph.csr import BoolArray, Int32Array
from conclave.liveness.graph.fairness import FairnessGroups, FairnessKind
from conclave.liveness.graph.kernel_calls import call
from conclave.liveness.graph.scc import find_sccs
from conclave.probability.kernels_mdp import prune_leaving_states
from conclave.probability.mdp import Mdp, ModelMdp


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
        is_inner = (component[mdp.targets] == component[branch_source]) & (component[branch_source] >= 0)
        stays = mdp.all_branches(is_inner if allowed is None else is_inner & allowed)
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
    strong = np.array([kind is FairnessKind.STRONG for kind in fairness.kinds], np.bool_)
    sources, is_fair = mdp.sources, np.zeros(mdp.states, np.bool_)
    of_state, stays = components.of_state, components.stays
    while (of_state >= 0).any():
        sizes = np.bincount(of_state[of_state >= 0])
        fair_choices = np.flatnonzero((of_state[sources] >= 0) & (groups >= 0))
        # For each group enabled in a component: how many states enable it, and whether it can be taken inside.
        keys, key_index, enabled_count = np.unique(
            of_state[sources[fair_choices]].astype(np.int64) * strong.size + groups[fair_choices],
            return_inverse=True,
            return_counts=True,
        )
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
        refined = maximal_end_components(mdp, undecided)
        of_state, stays = refined.of_state, refined.stays
    return np.isin(components.of_state, np.unique(components.of_state[is_fair])) if is_fair.any() else is_fair
