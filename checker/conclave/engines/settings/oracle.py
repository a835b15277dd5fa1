"""What a cover asks of a search: to decide one setting, and with it a polytope of others."""

from collections.abc import Sequence
from dataclasses import dataclass
from enum import Enum
from typing import Any, Protocol

from conclave.engines.settings.lattice import Lattice
from conclave.engines.settings.polytope import Face, Point, Polytope


class Kind(Enum):
    SAFE = "safe"
    UNSAFE = "unsafe"
    MODEL_ERROR = "model error"
    """A run reaches a model error. That neither proves the property nor refutes it."""
    UNKNOWN = "unknown"
    """No search can decide these settings, for example because a run overfills a link."""


@dataclass(frozen=True, eq=False)
class Part:
    """Settings that one search has decided: a tile, or those that allow a run."""

    kind: Kind
    region: Polytope
    """It is cut from the domain, and contains ``point``."""
    point: Point
    """The setting that was searched."""
    evidence: Any = None
    """Whatever the oracle's owner needs later, such as the path of the run."""
    is_bounded: bool = False
    """Whether a bound of the model has cut off a step of the proof."""

    def faces_within(self, domain: Polytope) -> tuple[Face, ...]:
        return self.region.needed_faces(domain)


class Oracle(Protocol):
    @property
    def directions(self) -> Sequence[int]:
        """For each parameter, 1 if a higher value keeps all runs, -1 if a lower one does, and otherwise 0."""

    @property
    def lattice(self) -> Lattice:
        """The settings that exist. A part says nothing about its other points."""

    def decide(self, point: Point, domain: Polytope) -> Part | None:
        """Search at a point of the domain. Return None if this search is too large, though others may not be.

        A long search calls ``check_deadlines``, and the oracle remains usable after that has raised.
        """
