"""Gives the proof of a reduction no more work than the searches of zones have had so far.

A proof that needs more is postponed, and tried again once it can have twice as much. So a search that ends soon does
not wait for a hard proof, and a long one still gets its reductions. All work is in nominal seconds (``base/work.py``).
"""

from collections.abc import Callable
from math import inf
from typing import NamedTuple, TypeVar

from conclave.base.deadline import OutOfTime, interruptible
from conclave.base.work import Allowance, spending
from conclave.checking.zone_checkpoint import active_checkpoint
from conclave.semantics.requests.request import Request

T = TypeVar("T")

_RETRY_FACTOR = 2


class Proof(NamedTuple):
    """first_seconds: what an attempt may always have, in return for the compilations that come before a search."""

    name: str
    first_seconds: float


SYMMETRY = Proof("the proof of symmetry", 1.0)
"""Only its queries of Z3 count. The rest takes about as long as a compilation."""
OBSOLETE_MESSAGES = Proof("the proof of obsolete messages", 3.0)


class ProofBudget:
    """The account of one search. The ``Budget`` of the request carries it over to the next."""

    def __init__(self, request: Request) -> None:
        self._budget = request.tactics.budget
        self._postponed: set[Proof] = set()
        # A checkpoint is found again by its reductions.
        self._is_limited = request.policy.may_postpone_proofs and active_checkpoint() is None

    @property
    def has_postponed(self) -> bool:
        return bool(self._postponed)

    @property
    def is_retry_due(self) -> bool:
        return any(self._limit(proof) for proof in self._postponed)

    def earn(self, seconds: float) -> None:
        self._budget.zone_seconds += seconds

    def lift(self) -> None:
        """Let each proof have all the work that it needs."""
        self._is_limited = False

    def grant(self, proof: Proof) -> float:
        """Return the work that an attempt may have. If that is 0, the proof stays postponed."""
        limit = self._limit(proof)
        if limit:
            self._postponed.discard(proof)
        else:
            self._postponed.add(proof)
        return limit

    def postpone(self, proof: Proof, limit: float) -> None:
        """Record that an attempt has spent its ``limit`` in vain."""
        self._postponed.add(proof)
        self._budget.failed_proofs.setdefault(proof.name, []).append(limit)

    def _limit(self, proof: Proof) -> float:
        if not self._is_limited:
            return inf
        failed = self._budget.failed_proofs.get(proof.name, [])
        limit = max(self._budget.zone_seconds - sum(failed), proof.first_seconds)
        return limit if limit >= _RETRY_FACTOR * max(failed, default=0) else 0


def attempt(proof: Proof, limit: float, prove: Callable[[], T]) -> T | None:
    """Return the result of ``prove``, or None if it needs more than ``limit``. Raises like ``check_deadlines``."""
    if limit == inf:
        return prove()
    allowance = Allowance(limit, proof.name)
    try:
        with spending(allowance) as deadline, interruptible(deadline):
            return prove()
    except OutOfTime:
        if not allowance.is_spent():
            raise
    return None
