"""The artificial limits of a proof, as its line states them. ``checking/cutoffs.py`` lists them."""

from collections.abc import Iterable
from dataclasses import dataclass
from enum import Enum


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
    ENVIRONMENT = "environment"
    """A limit of the environment in which actors and programs run."""


HORIZON_KINDS = frozenset({CutoffKind.WITHIN, CutoffKind.SPREAD, CutoffKind.LAST_TICK})
_WHILE = "while "


@dataclass(frozen=True)
class Cutoff:
    """A limit that belongs to the search and not to the question, and that may have cut off a step.

    text: the words after "holds", with the limit as a number in the user's terms: "for stalls up to 2110".
    """

    kind: CutoffKind
    text: str

    @property
    def can_be_widened(self) -> bool:
        """Whether ``--wider`` applies to it."""
        return self.kind in HORIZON_KINDS or self.kind in (CutoffKind.STALL, CutoffKind.EARLY_TIMEOUTS)


def describe_cutoffs(cutoffs: Iterable[Cutoff]) -> str:
    """Return text such as "up to term 12, and for stalls up to 2110"."""
    phrases: list[str] = []
    for text in (cutoff.text for cutoff in cutoffs):
        if phrases and phrases[-1].startswith(_WHILE) and text.startswith(_WHILE):
            phrases[-1] += f" and {text.removeprefix(_WHILE)}"
        else:
            phrases.append(text)
    *others, last = phrases
    return f"{', '.join(others)}, and {last}" if others else last
