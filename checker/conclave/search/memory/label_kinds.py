"""Maps labels to kinds. The kind of a label is its rule and its group for sleep sets."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

import numpy as np
from numpy.typing import NDArray

from conclave.native.kernels.structs import GROUP_BITS, MOST_GROUPS

if TYPE_CHECKING:
    from conclave.search.memory.sleep_sets import Footprint


MOST_SKIP_BYTES = MOST_GROUPS // 8
"""Maximum size of a sleep set."""


class Kinds:
    """The kind of each label, and the sleep set after a step of each group.

    Until ``learn`` is called, all labels are in one group, whose sleep set is empty.
    """

    def __init__(self, rule_start: NDArray[np.uint32]) -> None:
        rules = len(rule_start) - 1
        rule_of = np.repeat(np.arange(rules, dtype=np.uint32), np.diff(rule_start).astype(np.int64))
        self.of = rule_of << np.uint32(GROUP_BITS)
        self.below = np.zeros(MOST_GROUPS, np.uint64)
        self.commute = False

    @property
    def skip_bytes(self) -> int:
        """Bytes per stored sleep set."""
        return -(-int(self.below.max()).bit_length() // 8)

    def learn(self, footprints: Sequence[Footprint]) -> None:
        """Group the labels by which steps commute."""
        from conclave.search.memory.sleep_sets import commuting

        grouping = commuting(footprints)
        group_of = np.zeros(len(self.of), np.uint32)
        for footprint, group in zip(footprints, grouping.group, strict=True):
            group_of[footprint.first : footprint.first + footprint.count] = group
        self._set(group_of, grouping.below)

    def as_dict(self) -> dict[str, Any] | None:
        """Serialize the groups. Saved sleep sets refer to them, and another process might group differently."""
        if not self.commute:
            return None
        return {"groups": (self.of & np.uint32(MOST_GROUPS - 1)).tolist(), "below": self.below.tolist()}

    def restore(self, content: dict[str, Any] | None) -> None:
        if content is not None:
            self._set(np.array(content["groups"], np.uint32), content["below"])

    def _set(self, group_of: NDArray[np.uint32], sleep_sets: Sequence[int]) -> None:
        self.of |= group_of
        self.below[: len(sleep_sets)] = sleep_sets
        self.commute = True
