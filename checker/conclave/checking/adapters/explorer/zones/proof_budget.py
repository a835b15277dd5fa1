"""Shares the work that a search of zones has earned (``ProofAccount``) between the proofs of its reductions.

So a search that ends soon does not wait for a hard proof, and a long one still gets its reductions. The proof of
obsolete messages goes on in turns. That of symmetry cannot pause, so it is tried again once it can have twice as much.
"""

from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import suppress
from math import inf

from conclave.base.deadline import OutOfTime, interruptible, under_deadline
from conclave.base.work import Allowance, Tally, Unit, spending, tallying
from conclave.checking.zone_checkpoint import active_checkpoint
from conclave.semantics.requests.request import Request

SYMMETRY = "the proof of symmetry"
_FIRST_SYMMETRY_WORK = 1.0
"""The first attempt may run into debt up to this, since no reduction saves more. Only its queries of Z3 count."""
_RETRY_FACTOR = 2
_SEARCH_SHARE = 0.5
"""The price of a zone includes its audit and its graph, which come only after the search."""


class ProofBudget:
    """The share of one search. The ``SearchHistory`` of the request carries its account over to the next."""

    def __init__(self, request: Request) -> None:
        self._account = request.tactics.history.proofs
        self._account.begin_search()
        self.postponed: set[str] = set()
        # A checkpoint is found again by its reductions.
        self._is_limited = request.policy.may_postpone_proofs and active_checkpoint() is None

    @property
    def is_retry_due(self) -> bool:
        return any(self.limit(proof) > 0 for proof in self.postponed)

    def note_search(self, seconds: float) -> None:
        self._account.note_search(_SEARCH_SHARE * seconds)

    def lift(self) -> None:
        """Let each proof have all the work that it needs."""
        self._is_limited = False

    def limit(self, proof: str) -> float:
        """Return the work that a proof may do now."""
        account = self._account
        if not self._is_limited:
            return inf
        if proof == SYMMETRY:
            limit = max(account.credit, _FIRST_SYMMETRY_WORK)
            return limit if limit >= _RETRY_FACTOR * account.failed_limit else 0
        if SYMMETRY in self.postponed:  # it saves up the other half
            return min(account.credit, account.allowed / 2 - account.spent.get(proof, 0))
        return account.credit

    def charge_symmetry(self, limit: float, spent: float, has_ended: bool) -> None:
        """Record an attempt."""
        self._account.charge(SYMMETRY, spent)
        if not has_ended:
            self._account.failed_limit = limit

    def note(self, proof: str, is_postponed: bool) -> None:
        self.postponed = self.postponed | {proof} if is_postponed else self.postponed - {proof}


def tallied[T](work: Callable[[], T]) -> tuple[T, Counter[Unit]]:
    """Return a result with its work, which the caller passes to ``tally`` whichever process has done it."""
    counter = Tally()
    with tallying(counter):
        return work(), counter.counts


def attempt[T](limit: float, prove: Callable[[], T]) -> tuple[T | None, float]:
    """Return the result of ``prove``, or None if it needs more than ``limit``, and its work.

    Raises like ``check_deadlines``.
    """
    if limit == inf:
        return prove(), 0.0
    allowance = Allowance(limit, SYMMETRY)
    try:
        with spending(allowance) as deadline, interruptible(deadline):
            return prove(), allowance.spent
    except OutOfTime:
        if not allowance.is_spent():
            raise
    return None, allowance.spent


def prove_with_diagrams[T](name: str, limit: float, prove: Callable[[], T]) -> T | None:
    """Return the result of a short proof that needs OxiDD, or None if it fails or needs more work than ``limit``."""
    from conclave.engines.bdd.forking import iterate_apart
    from conclave.engines.bdd.variables import Unsupported

    def result() -> Iterator[T | None]:
        found = None
        allowance = Allowance(limit, name)
        with spending(allowance) as deadline, suppress(OutOfTime, Unsupported, MemoryError), under_deadline(deadline):
            found = prove()
        yield found

    (found,) = iterate_apart(name, result())
    return found
