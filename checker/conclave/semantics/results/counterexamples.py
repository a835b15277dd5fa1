"""Counterexamples to one property that differ by the rules and faults that they use, and whether there are more."""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from conclave.semantics.results.verdict import Verdict


class Others(Enum):
    """Whether further counterexamples differ from all that are listed. The values are those of ``--json``."""

    NONE = "none"
    MORE = "more"
    UNKNOWN = "unknown"


@dataclass(frozen=True)
class Counterexample:
    """A violation, with the rules and faults of its run. ``difference`` compares these with the first one's."""

    verdict: Verdict
    uses: tuple[str, ...]
    difference: str


@dataclass(frozen=True)
class Counterexamples:
    """Violations of one property, none of which uses all the rules and faults of another.

    conclusion: a sentence on the ``others``, with the limits of the searches, or why it is unknown.
    limits: if there are no others, the limits within which that is proved.
    """

    found: tuple[Counterexample, ...]
    others: Others
    conclusion: str
    limits: tuple[str, ...] = ()
