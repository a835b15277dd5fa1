"""What a symbolic engine may take, and what it is to deliver; known without Z3."""

from __future__ import annotations

from dataclasses import dataclass

BOUNDED, INDUCTION, REACHABILITY = "bmc", "induction", "pdr"
METHODS = (BOUNDED, INDUCTION, REACHABILITY)
"""The ways to answer by Z3; the first also looks for violations of temporal properties."""


@dataclass(frozen=True)
class Effort:
    """How far a symbolic engine may go for one property.

    depth: the most rounds, and so the steps that every run is searched for. seconds, memory (megabytes that Z3 holds):
    what it may take; None for no limit. known_depth: the depth of the state space, where an exhaustive search has found
    it. use_lemmas: whether a proof may be an inductive invariant. rounds_only: whether
    bounded search leaves out what it does where rounds do not decide. wants_invariant: whether a proof is to be an
    inductive invariant if possible. is_quick: whether only short proofs are looked for.
    """

    depth: int = 20
    seconds: float | None = None
    memory: int | None = None
    known_depth: int | None = None
    use_lemmas: bool = True
    rounds_only: bool = False
    wants_invariant: bool = False
    is_quick: bool = False
