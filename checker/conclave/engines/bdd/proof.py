"""Proofs as plain data: an invariant and ranking functions. The BDD search builds them, and Z3 confirms them."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from enum import Enum

TITLE = "; Conclave certificate, form 4: an invariant and ranking functions as decision diagrams"
"""The first line of a certificate."""


@dataclass(frozen=True)
class Diagram:
    """A set of states as a BDD.

    Each of the ``nodes`` is (variable, bit, high child, low child). Children 0 and 1 are false and true, so the first
    node has number 2. Every node comes after its children.
    """

    nodes: tuple[tuple[str, int, int, int], ...]
    root: int


class RankKind(Enum):
    """The reason why some steps are taken only finitely often."""

    ENTERS = "enters"  # they enter a set that no step leaves
    DRAINS = "drains"  # they take a message that no step sends
    FAIR = "fair"  # they start outside a set that no step leaves and that a fairness constraint leads into
    STRONG = "strong"  # the same for strong fairness: they enter the set, or start where the constraint is enabled


@dataclass(frozen=True)
class Rank:
    """One component of a lexicographic ranking function. It covers the steps that earlier components leave.

    ``where``: the states in which it applies. No step enters or leaves them.
    ``states``: the set that ``kind`` refers to, or None for ``DRAINS``.
    ``name``: the variable of the message, or the fairness constraint.
    """

    kind: RankKind
    where: Diagram
    states: Diagram | None = None
    name: str = ""


@dataclass(frozen=True)
class Argument:
    """The proof that no bad run of one shape exists.

    ``region``: the states of such runs from their trigger on, or None if the invariant suffices.
    ``ranks``: the ranking function that excludes infinite runs.
    ``is_general``: the ranks decrease throughout the invariant, regardless of the shape's state conditions.
    """

    region: Diagram | None
    ranks: tuple[Rank, ...]
    is_general: bool


@dataclass(frozen=True)
class Proof:
    """Everything needed to check the properties of a model.

    ``alphabets``: the packed messages of each abstracted link, by name.
    ``arguments``: for each property, one argument per shape of bad run.
    ``conjuncts``: further parts of the invariant.
    """

    alphabets: Mapping[str, Sequence[int]]
    invariant: Diagram
    arguments: Mapping[str, Sequence[Argument]]
    conjuncts: Sequence[Diagram] = ()

    @property
    def invariant_parts(self) -> tuple[Diagram, ...]:
        return self.invariant, *self.conjuncts
