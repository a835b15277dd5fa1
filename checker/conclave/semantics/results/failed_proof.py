"""What the author is told about a failed proof: where, from which state, and what is impossible about that state."""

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
    feature: facts of the state before that no sampled state has together; empty if there are no few such facts.
    samples: the number of reachable states that were compared, with up to ``sampled_nodes`` nodes.
    """

    claim: str
    nodes: int
    before: Rows
    step: str
    lines: tuple[tuple[Position, str], ...]
    effects: tuple[str, ...]
    after: Rows
    is_confirmed: bool
    feature: tuple[str, ...]
    samples: int
    sampled_nodes: int


@dataclass(frozen=True)
class FailedProof:
    """The obligations that fail, as a claim with the names of its steps, and an example for the first of them."""

    failures: tuple[tuple[str, tuple[str, ...]], ...]
    example: InductionStep
