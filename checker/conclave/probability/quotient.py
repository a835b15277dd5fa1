"""The end-component quotient of an MDP, on which the Bellman equations have a unique solution."""

from __future__ import annotations

from dataclasses import dataclass

import numpy as np

from conclave.liveness.graph.csr import BoolArray, Int64Array
from conclave.probability.end_components import EndComponents
from conclave.probability.mdp import Mdp

GOAL, TRAP = 0, 1
"""The two absorbing states."""


@dataclass(frozen=True)
class QuotientMdp(Mdp):
    """An MDP whose end components are collapsed, and whose runs end in ``GOAL`` or ``TRAP``.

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
    mdp: Mdp, before_goal: BoolArray, goal: BoolArray, components: EndComponents, trap: BoolArray | None = None
) -> QuotientMdp:
    """Collapse the goal, the ``trap`` states, and each end component before the goal into one state each."""
    state_map: Int64Array = np.full(mdp.states, -1, np.int64)
    state_map[before_goal] = np.arange(int(before_goal.sum()))
    member = np.flatnonzero(components.of_state >= 0)
    if member.size:
        first = np.full(int(components.of_state.max()) + 1, mdp.states)
        np.minimum.at(first, components.of_state[member], state_map[member])
        state_map[member] = first[components.of_state[member]]
    if trap is not None:
        state_map[trap] = -1
    is_kept = state_map >= 0
    used = np.zeros(mdp.states, np.bool_)
    used[state_map[is_kept]] = True
    state_map[is_kept] = (np.cumsum(used) + 1)[state_map[is_kept]]
    state_map[goal] = GOAL
    if trap is not None:
        state_map[trap] = TRAP
    sources = state_map[mdp.sources]
    kept = np.flatnonzero((sources > TRAP) & ~components.stays)
    if member.size:
        kept = kept[np.argsort(sources[kept], kind="stable")]
    branches, origin = select_branches(mdp, kept)
    states = int(used.sum()) + 2
    choices = np.searchsorted(sources[kept], np.arange(states + 1))
    targets = state_map[mdp.targets[origin]].astype(np.uint32)
    return QuotientMdp(choices, branches, targets, state_map, origin, components.stays, odds=mdp.odds_of(origin))
