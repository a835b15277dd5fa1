"""Options and resource limits of the symbolic engines. This module does not import Z3."""

from dataclasses import dataclass
from typing import NamedTuple

BOUNDED = "bmc"
INDUCTION = "induction"
REACHABILITY = "pdr"
METHODS = (BOUNDED, INDUCTION, REACHABILITY)
"""The engine names. Only ``bmc`` also searches for violations of temporal properties."""


@dataclass(frozen=True)
class Effort:
    """The limits and options for checking one property.

    depth: the maximum number of rounds; all runs of this many steps are covered.
    seconds, memory: the time limit, and Z3's memory limit in megabytes; None for no limit.
    known_depth: the depth of the state space, if an exhaustive search has found it.
    use_lemmas: whether a proof may use a strengthened inductive invariant.
    rounds_only: whether bounded model checking skips its fallback, state enumeration.
    wants_invariant: whether to prefer a proof that yields an inductive invariant.
    is_quick: whether to look only for short proofs.
    """

    depth: int = 20
    seconds: float | None = None
    memory: int | None = None
    known_depth: int | None = None
    use_lemmas: bool = True
    rounds_only: bool = False
    wants_invariant: bool = False
    is_quick: bool = False


class Stage(NamedTuple):
    """One of ``METHODS``, and how hard it tries."""

    method: str
    effort: Effort
