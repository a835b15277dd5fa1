"""*Saturated gaps*: a finite form of the numbers that grow forever, such as terms and logical clocks.

The numbers of a *class* are only compared, copied, reset and increased. Up to its *anchor*, the largest constant that
they meet, they keep their values. Above it they keep their order, and each gap between two neighbors up to a limit. A
gap at that limit is *saturated*, and stands for any wider one, too.

The limit exceeds every offset in a comparison or an assignment. So the saturated form decides each guard, duration and
predicate, and a step moves no number across a saturated gap. If the step narrows one, the real gap may have any width
from that result up to the limit, and a search takes each. So every real run has a saturated one with the same steps.
If that choice never arises, the search is *exact*, and the converse holds, too.
"""

from collections.abc import Sequence
from ctypes import c_int64
from dataclasses import dataclass, field
from functools import cached_property
from itertools import pairwise
from typing import NamedTuple

from conclave.language.model import Model, State
from conclave.semantics.interpreter.number_slots import Slot, map_slots, matching_slots, slot_values

NO_ANCHOR = -1
"""The lowest number of such a class becomes 0."""


class NumberClass(NamedTuple):
    """``increase`` is the most that a step adds to a number, and ``reach`` the largest offset of any kind."""

    slots: frozenset[Slot]
    anchor: int
    increase: int
    reach: int


@dataclass(eq=False)
class Gaps:
    """real: the copy of the model in which runs are replayed. The methods take its states.

    The machine code sets the three flags during a search.
    """

    real: Model
    classes: Sequence[NumberClass]
    limit: int
    has_choice: c_int64 = field(default_factory=c_int64)
    lacks_room: c_int64 = field(default_factory=c_int64)
    has_too_many_choices: c_int64 = field(default_factory=c_int64)
    _known: dict[tuple[State, int], State] = field(default_factory=dict)

    @cached_property
    def class_of(self) -> dict[Slot, NumberClass]:
        return {slot: numbers for numbers in self.classes for slot in numbers.slots}

    def classes_in(self, model: Model) -> list[NumberClass]:
        """Return the classes with the slots of the copy that a search has compiled."""
        return [one._replace(slots=matching_slots(one.slots, self.real, model)) for one in self.classes]

    def saturated(self, state: State, limit: int | None = None) -> State:
        """With the limit 1, only the order remains."""
        key = state, limit or self.limit
        if key not in self._known:
            self._known[key] = self._saturated(*key)
        return self._known[key]

    def _saturated(self, state: State, limit: int) -> State:
        values = slot_values(self.real, state)
        images = {}
        for numbers in self.classes:
            above = sorted({value for slot, value in values if slot in numbers.slots and value > numbers.anchor})
            image = numbers.anchor
            for lower, value in pairwise([numbers.anchor, *above]):
                image += 1 if lower == NO_ANCHOR else min(value - lower, limit)
                images[numbers, value] = image

        def image_of(slot: Slot, value: int) -> int:
            return images.get((self.class_of[slot], value), value) if slot in self.class_of else value

        return map_slots(self.real, state, image_of)

    def repeats_forever(self, first: Sequence[State], second: Sequence[State]) -> bool:
        """Return whether a loop can go on after two rounds, each of which is given with its first and last state.

        If both take the same branches and add the same amounts, each number grows linearly with the rounds. If also no
        gap shrinks, and only those grow that no comparison can tell, all later rounds take these branches, too.
        """
        blurred = 1 + max(numbers.reach for numbers in self.classes)
        growths = []
        for earlier, later in zip(first, second, strict=True):
            if self.saturated(earlier, blurred) != self.saturated(later, blurred):
                return False
            pairs = zip(slot_values(self.real, earlier), slot_values(self.real, later), strict=True)
            changes = [(old, new - old, slot) for (slot, old), (_, new) in pairs]
            for numbers in self.classes:
                by_rank = sorted((old, growth) for old, growth, slot in changes if slot in numbers.slots)
                if any(lower > upper for lower, upper in pairwise([0, *(growth for _, growth in by_rank)])):
                    return False
            growths.append([growth for _, growth, _ in changes])
        return growths[0] == growths[-1]
