"""The portfolio behind the engines ``induction`` and ``pdr``: runs each method in turn, with growing budgets.

No method dominates. k-induction and Spacer find short proofs regardless of the number of states, enumeration handles
properties that have no short proof, and bounded model checking finds deep bugs. Budgets count conflicts and states
rather than time, so results do not depend on the machine.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from functools import cached_property
from itertools import count

from conclave.base.deadline import Cause, GaveUp
from conclave.base.numerals import plural
from conclave.base.text import Text
from conclave.engines.smt import sat
from conclave.engines.smt.bmc import BoundedSearch
from conclave.engines.smt.effort import INDUCTION, Effort
from conclave.engines.smt.enumeration import StateEnumerator, can_enumerate
from conclave.engines.smt.goal import SafetyGoal, SymbolicResult
from conclave.engines.smt.invariant_proof import prove_by_enumeration
from conclave.engines.smt.k_induction import KInduction
from conclave.engines.smt.limits import NO_LIMIT, Limits
from conclave.engines.smt.rounds import RoundUnrolling
from conclave.engines.smt.spacer import Spacer
from conclave.semantics.results.verdict import NO_VIOLATION, Outcome
from conclave.semantics.transitions.system import Predicate

ANY_DEPTH = 10**9
FIRST_K = 3
CONFLICTS = 5_000
"""The initial depth of k-induction, and its initial conflict limit per query."""

FIRST_RLIMIT = 1_000_000
"""Spacer's initial resource limit, about a quarter of a second."""

FIRST_STATES = 20_000
FIRST_LEVELS = 200
"""The initial limits of enumeration."""
MAX_INVARIANT_STATES = 300_000

FIRST_ROUNDS = 5
GROWTH = 4
"""The factor by which budgets grow in each iteration."""

INVARIANT_ATTEMPTS = 5
"""Enough attempts for every method to try once to find an invariant."""

Method = Callable[[int], SymbolicResult | None]
Attempts = Iterator[SymbolicResult | None]


class SolverPortfolio:
    """Proves or refutes one property. ``lemmas`` returns the model's candidate lemmas."""

    def __init__(
        self,
        goal: SafetyGoal,
        effort: Effort,
        limits: Limits,
        rounds: Callable[[Limits], RoundUnrolling],
        lemmas: Callable[[], Sequence[Predicate]],
    ) -> None:
        self._goal = goal
        self._effort = effort
        self._limits = limits
        self._rounds = rounds
        self._lemmas = lemmas
        self._spacer = Spacer(goal, limits)
        self._safe_depth: int | None = None

    def decide(self, method: str) -> SymbolicResult:
        """Run the portfolio, starting with ``method``: k-induction or Spacer."""
        if method != INDUCTION:
            return self._first_result(self._alternate(self._try_pdr, self._try_induction))
        if not self._effort.use_lemmas:
            return self._first_result(self._without_lemmas())
        return self._first_result(self._alternate(self._try_induction, self._try_pdr))

    def _first_result(self, attempts: Attempts) -> SymbolicResult:
        """Return the first result. If an invariant is wanted, accept a proof without one only after more attempts."""
        proved: SymbolicResult | None = None
        try:
            for number, result in enumerate(attempts):
                if result is not None:
                    lacks_invariant = result.outcome is Outcome.HOLDS and result.invariant is None
                    if not (lacks_invariant and self._effort.wants_invariant):
                        return result
                    proved = proved or result
                if proved is not None and number >= INVARIANT_ATTEMPTS:
                    break

        except GaveUp as error:
            reason = str(error)
            if self._safe_depth is not None:
                reason = Text(reason, ", ", NO_VIOLATION, f" within {plural(self._safe_depth, 'step')}")
            return proved or SymbolicResult(Outcome.UNKNOWN, reason, self._safe_depth, cause=error.cause)
        return proved or SymbolicResult(Outcome.UNKNOWN, "no short proof found")

    def _without_lemmas(self) -> Attempts:
        yield self._induction.prove(min(FIRST_K, self._effort.depth), CONFLICTS)
        yield from self._try_bmc(1)
        yield self._induction.prove(self._effort.depth, CONFLICTS * GROWTH)
        search = BoundedSearch(self._goal, self._rounds(self._limits), self._limits, self._effort)
        yield search.search(ANY_DEPTH).with_method("bounded model checking")

    def _alternate(self, first: Method, second: Method) -> Attempts:
        yield first(1)
        if not self._effort.is_quick:
            yield self._try_enumeration(FIRST_STATES, FIRST_LEVELS)
        yield second(1)
        if self._effort.is_quick:
            return

        for iteration in count(1):
            scale = GROWTH**iteration
            yield self._try_enumeration(MAX_INVARIANT_STATES, FIRST_LEVELS * scale)
            yield from self._try_bmc(scale // GROWTH)
            yield first(scale)
            yield second(scale)

    # The methods.

    @cached_property
    def _induction(self) -> KInduction:
        return KInduction(self._goal, self._limits, self._lemmas() if self._effort.use_lemmas else ())

    def _try_induction(self, scale: int) -> SymbolicResult | None:
        # Once Spacer has found a bad state, no proof exists. The other methods find the counterexample.
        if self._spacer.is_refuted and scale > 1:
            return None
        max_k = min(FIRST_K * scale, max(1, self._effort.depth))
        return self._induction.prove(max_k, min(CONFLICTS * scale, NO_LIMIT))

    def _try_pdr(self, scale: int) -> SymbolicResult | None:
        return None if self._spacer.is_refuted else self._spacer.prove(FIRST_RLIMIT * scale)

    @cached_property
    def _enumerator(self) -> StateEnumerator | None:
        if not can_enumerate(self._goal):
            return None
        return StateEnumerator(self._goal, self._limits, MAX_INVARIANT_STATES)

    def _try_enumeration(self, states: int, depth: int) -> SymbolicResult | None:
        enumerator = self._enumerator
        if enumerator is None:
            return None
        try:
            return prove_by_enumeration(self._goal, self._limits, enumerator, states, depth)
        finally:
            self._record_depth(enumerator.safe_depth)

    def _try_bmc(self, scale: int) -> Attempts:
        effort = replace(self._effort, rounds_only=True)
        conflicts = min(sat.HARD_CONFLICTS * scale, NO_LIMIT)
        search = BoundedSearch(self._goal, self._rounds(self._limits), self._limits, effort, max_conflicts=conflicts)
        result = search.search(FIRST_ROUNDS * scale)
        self._record_depth(result.depth)
        if result.outcome is not Outcome.UNKNOWN or result.cause in (Cause.INTERRUPT, Cause.MEMORY):
            yield result.with_method("bounded model checking")
        self._limits.check_time()

    def _record_depth(self, depth: int | None) -> None:
        if depth is not None and depth >= 0:
            self._safe_depth = max(depth, self._safe_depth or 0)
