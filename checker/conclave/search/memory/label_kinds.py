"""Maps labels to kinds. The kind of a label is its rule and its group for sleep sets."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

import numpy as np
from numpy.typing import NDArray

from conclave.native.kernels.structs import GROUP_BITS, MAX_GROUPS

if TYPE_CHECKING:
    from conclave.search.memory.sleep_sets import Footprint


MAX_SKIP_BYTES = MAX_GROUPS // 8
"""Maximum size of a sleep set."""


class LabelKinds:
    """The kind of each label, and the sleep set after a step of each group.

    Until ``learn`` is called, all labels are in one group, whose sleep set is empty.
    """

    def __init__(self, rule_start: NDArray[np.uint32]) -> None:
        rules = len(rule_start) - 1
        rule_of = np.repeat(np.arange(rules, dtype=np.uint32), np.diff(rule_start).astype(np.int64))
        self.by_label = rule_of << np.uint32(GROUP_BITS)
        self.sleep_sets = np.zeros(MAX_GROUPS, np.uint64)
        self.has_groups = False

    @property
    def skip_bytes(self) -> int:
        """Bytes per stored sleep set."""
        return -(-int(self.sleep_sets.max()).bit_length() // 8)

    def learn(self, footprints: Sequence[Footprint]) -> None:
        """Group the labels by which steps commute."""
        from conclave.search.memory.sleep_sets import group_footprints

        grouping = group_footprints(footprints)
        group_of = np.zeros(len(self.by_label), np.uint32)
        for footprint, group in zip(footprints, grouping.group, strict=True):
            group_of[footprint.first : footprint.first + footprint.count] = group
        self._set(group_of, grouping.sleep_sets)

    def as_dict(self) -> dict[str, Any] | None:
        """Serialize the groups. Saved sleep sets refer to them, and another process might group differently."""
        if not self.has_groups:
            return None
        return {"groups": (self.by_label & np.uint32(MAX_GROUPS - 1)).tolist(), "below": self.sleep_sets.tolist()}

    def restore(self, content: dict[str, Any] | None) -> None:
        if content is not None:
            self._set(np.array(content["groups"], np.uint32), content["below"])

    def _set(self, group_of: NDArray[np.uint32], sleep_sets: Sequence[int]) -> None:
        self.by_label |= group_of
        self.sleep_sets[: len(sleep_sets)] = sleep_sets
        self.has_groups = True
