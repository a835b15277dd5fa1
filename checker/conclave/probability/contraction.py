"""What is left of a process when only the way to a goal counts: each place where nobody can stay is one state."""

from __future__ import annotations

from dataclasses import dataclass

import numpy as np

from conclave.liveness.graph import BoolArray, Int64Array
from conclave.probability.process import Process
from conclave.probability.staying import EndComponents

GOAL, TRAP = 0, 1
"""The numbers of two states that are never left."""


@dataclass(frozen=True)
class Contraction(Process):
    """A process in which a run is over at the goal and, where that is said, in a trap.

    number: for each state of the original its own, or -1 if it is left out. origin: for each branch the original one.
    stays: the choices of the original that lead nowhere.
    """

    number: Int64Array
    origin: Int64Array
    stays: BoolArray

    def only(self, choices: Int64Array) -> Contraction:
        """The same where a scheduler has chosen already: a choice for each state, or -1."""
        has_one = choices >= 0
        kept = choices[has_one]
        branches, places = branches_of(self, kept)
        offsets = np.concatenate([[0], np.cumsum(has_one)])
        arrays = offsets, branches, self.targets[places], self.number, self.origin[places], self.stays
        return Contraction(*arrays, odds=self.odds_of(places))


def branches_of(process: Process, choices: Int64Array) -> tuple[Int64Array, Int64Array]:
    """The branches of some choices alone: offsets, and where each was."""
    sizes = np.diff(process.branches)[choices]
    offsets = np.concatenate([[0], np.cumsum(sizes)])
    return offsets, np.repeat(process.branches[choices] - offsets[:-1], sizes) + np.arange(offsets[-1])


def contracted(
    process: Process, before: BoolArray, goal: BoolArray, components: EndComponents, trap: BoolArray | None = None
) -> Contraction:
    """The states before a goal, with each end component as one state that has to be left; those of ``trap`` as one."""
    number: Int64Array = np.full(process.states, -1, np.int64)
    number[before] = np.arange(int(before.sum()))
    member = np.flatnonzero(components.of_state >= 0)
    if member.size:
        first = np.full(int(components.of_state.max()) + 1, process.states)
        np.minimum.at(first, components.of_state[member], number[member])
        number[member] = first[components.of_state[member]]
    if trap is not None:
        number[trap] = -1
    left = number >= 0
    used = np.zeros(process.states, np.bool_)
    used[number[left]] = True
    number[left] = (np.cumsum(used) + 1)[number[left]]
    number[goal] = GOAL
    if trap is not None:
        number[trap] = TRAP
    sources = number[process.sources]
    kept = np.flatnonzero((sources > TRAP) & ~components.stays)
    if member.size:
        kept = kept[np.argsort(sources[kept], kind="stable")]
    branches, origin = branches_of(process, kept)
    states = int(used.sum()) + 2
    choices = np.searchsorted(sources[kept], np.arange(states + 1))
    targets = number[process.targets[origin]].astype(np.uint32)
    return Contraction(choices, branches, targets, number, origin, components.stays, odds=process.odds_of(origin))
