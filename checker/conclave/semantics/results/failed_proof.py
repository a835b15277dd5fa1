"""What the author is told about a failed proof: which steps fail, and a state from which one of them does."""

from dataclasses import dataclass

from conclave.base.errors import Position

Rows = tuple[tuple[str, str], ...]
"""Names, each with its value as text."""


@dataclass(frozen=True)
class InductionStep:
    """A counterexample to induction: from a state that satisfies the lemmas, a step violates ``claim``.

    before, after: the variables that matter.
    lines: the lines of the model that the step executes, with their text.
    effects: what the step sends and changes.
    is_confirmed: the model's own Python takes the step and, if it can evaluate the claim, finds it violated.
    """

    claim: str
    nodes: int
    before: Rows
    step: str
    lines: tuple[tuple[Position, str], ...]
    effects: tuple[str, ...]
    after: Rows
    is_confirmed: bool


@dataclass(frozen=True)
class FailedProof:
    """The obligations that fail, as a claim with the names of its steps, and an example for the first of them."""

    failures: tuple[tuple[str, tuple[str, ...]], ...]
    example: InductionStep
