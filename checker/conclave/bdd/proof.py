"""A proof as plain data: sets of states, and ranks that fall. The search makes one, and Z3 confirms it."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from enum import Enum

TITLE = "; Conclave certificate, form 4: an invariant and ranking functions as decision diagrams"
"""The first line of a proof that is written to a file."""


@dataclass(frozen=True)
class Diagram:
    """A set of states.

    nodes: a variable, which of its bits, and the numbers of the nodes for 1 and for 0. Numbers 0 and 1 are false and
    true, so that the first node has the number 2; each node comes after those that it names.
    """

    nodes: tuple[tuple[str, int, int, int], ...]
    root: int


class Kind(Enum):
    """Why some steps are taken only finitely often."""

    ENTERS = "enters"  # they enter a set that no step leaves
    DRAINS = "drains"  # they take a message that no step sends
    FAIR = "fair"  # they begin outside of a set that no step leaves, and that a duty leads into


@dataclass(frozen=True)
class Rank:
    """One component of a lexicographic ranking function. It speaks of the steps that those before it have left.

    where: the states in which it counts; no step enters or leaves them. states: the set, unless it ``DRAINS``. name:
    the variable of the message, or the duty.
    """

    kind: Kind
    where: Diagram
    states: Diagram | None = None
    name: str = ""


@dataclass(frozen=True)
class Argument:
    """Why there is no bad run of one shape.

    region: the states of such runs, from their trigger on; None if the invariant serves. ranks: why none is infinite.
    is_general: the ranks fall in the whole invariant, whatever the shape demands of states.
    """

    region: Diagram | None
    ranks: tuple[Rank, ...]
    is_general: bool


@dataclass(frozen=True)
class Proof:
    """All that is needed to check properties of a model.

    alphabets: by name, the links that are sets and their packed messages. arguments: by property, one for each shape
    of a bad run.
    """

    alphabets: Mapping[str, Sequence[int]]
    invariant: Diagram
    arguments: Mapping[str, Sequence[Argument]]
