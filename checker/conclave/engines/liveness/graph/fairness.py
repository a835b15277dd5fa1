"""Weak and strong fairness constraints on groups of transition labels."""

from collections.abc import Sequence
from dataclasses import dataclass

import numpy as np
from numpy.typing import ArrayLike

from conclave.engines.liveness.graph.csr import NO_STEP, STUTTER, BoolArray, Graph, Int32Array
from conclave.language.rules import Fairness


@dataclass(frozen=True)
class FairnessGroups:
    """A partition of labels into groups, each weakly or strongly fair.

    A transition takes the group of its label. A state enables the groups of its outgoing transitions. A fair run
    takes a group infinitely often if it is eventually always enabled (weak), or enabled infinitely often (strong).

    group_of_label: the group of each label, or -1 if no fairness is assumed, as for faults.
    kinds: the strength of each group.
    """

    group_of_label: Int32Array
    kinds: tuple[Fairness, ...] = ()

    def __post_init__(self) -> None:
        assert self.group_of_label.max(initial=-1) < self.groups

    @staticmethod
    def from_array(group_of_label: ArrayLike, kinds: Sequence[Fairness]) -> FairnessGroups:
        return FairnessGroups(np.ascontiguousarray(group_of_label, np.int32), tuple(kinds))

    @staticmethod
    def none(labels: int) -> FairnessGroups:
        """Return constraints under which every run is fair."""
        return FairnessGroups(np.full(labels, -1, np.int32))

    @property
    def groups(self) -> int:
        return len(self.kinds)

    @property
    def is_strong(self) -> BoolArray:
        return np.array([kind is Fairness.STRONG for kind in self.kinds], np.bool_)

    def group(self, label: int) -> int:
        """Return the group of ``label``, or -1 if it has none or stands for stuttering."""
        if label in (STUTTER, NO_STEP):
            return -1
        return int(self.group_of_label[label])

    def enabled(self, graph: Graph, state: int) -> frozenset[int]:
        return frozenset(self.group(label) for label, _ in graph.successors(state)) - {-1}
