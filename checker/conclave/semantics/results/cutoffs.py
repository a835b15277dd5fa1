"""The artificial limits of a proof, as its line states them. ``verdicts/cutoffs.py`` lists them."""

from collections.abc import Iterable
from dataclasses import dataclass, field
from enum import Enum
from itertools import groupby


class CutoffKind(Enum):
    """The values are those of ``--json``, so they never change."""

    WITHIN = "within"
    SPREAD = "spread"
    LAST_TICK = "last tick"
    STALL = "stall"
    EARLY_TIMEOUTS = "early timeouts"
    SIZE = "size"
    """The capacity of a link or a queue, or the room of an ``int``."""
    RESOLUTION = "resolution"
    """The length of a tick, where ticks are not exact."""
    OFFSETS = "clock offsets"
    """The offsets of wall clocks that are tried within the skew."""
    SUSPENDS = "suspend lengths"
    RACES = "races"
    SETTLED = "settled"
    ENVIRONMENT = "environment"
    """A limit of the environment in which actors and programs run."""


HORIZON_KINDS = frozenset({CutoffKind.WITHIN, CutoffKind.SPREAD, CutoffKind.LAST_TICK})


@dataclass(frozen=True)
class Cutoff:
    """A limit that belongs to the search and not to the question, and that may have cut off a step.

    text: the words after "holds", with the limit as a number in the user's terms: "for stalls up to 2110".
    condition: what is true within the limit, if the text has the form of ``cutoff_while``.
    is_widest: whether the limit has the largest value that ``--wider`` can give it.
    stall: the length of the stalls in the text, in the unit of the model's durations.
    """

    kind: CutoffKind
    text: str
    condition: str = field(default="", repr=False, compare=False)
    is_widest: bool = field(default=False, repr=False, compare=False)
    stall: float | None = field(default=None, repr=False, compare=False)

    @property
    def can_be_widened(self) -> bool:
        """Whether ``--wider`` applies to it."""
        of_time = CutoffKind.STALL, CutoffKind.EARLY_TIMEOUTS, CutoffKind.OFFSETS, CutoffKind.SUSPENDS
        return self.kind in {*HORIZON_KINDS, *of_time}


def cutoff_while(kind: CutoffKind, condition: str) -> Cutoff:
    return Cutoff(kind, f"while {condition}", condition)


def describe_cutoffs(cutoffs: Iterable[Cutoff]) -> str:
    """Return text such as "up to term 12, and for stalls up to 2110"."""
    phrases: list[str] = []
    for are_conditions, group in groupby(cutoffs, lambda cutoff: bool(cutoff.condition)):
        if are_conditions:
            phrases.append(f"while {' and '.join(cutoff.condition for cutoff in group)}")
        else:
            phrases += (cutoff.text for cutoff in group)
    *others, last = phrases
    return f"{', '.join(others)}, and {last}" if others else last
