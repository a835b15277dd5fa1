"""The portfolio behind the engines ``induction`` and ``pdr``: runs each method in turn, with growing budgets.

No method dominates. k-induction and Spacer find short proofs regardless of the number of states, enumeration handles
properties that have no short proof, and bounded model checking finds deep bugs. Budgets count conflicts and states
rather than time, so results do not depend on the machine.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from functools import cached_property
from itertools import count

from conclave.base.deadline import GaveUp, Interrupted
from conclave.compiler.system import Predicate
from conclave.runs.verdict import Outcome
from conclave.smt import sat
from conclave.smt.bmc import BoundedSearch
from conclave.smt.effort import Effort
from conclave.smt.goal import Goal
from conclave.smt.induction import Induction
from conclave.smt.invariant_proof import MOST_LISTED, prove_by_listing
from conclave.smt.levels import Levels, can_be_listed
from conclave.smt.limits import NO_LIMIT, Limits
from conclave.smt.result import SymbolicResult
from conclave.smt.rounds import Rounds
from conclave.smt.spacer import Spacer

ANY_DEPTH = 10**9
FIRST_K, CONFLICTS = 3, 5_000
"""The initial depth of k-induction, and its initial conflict limit per query."""
WORK = 1_000_000
"""Spacer's initial resource limit, about a quarter of a second."""
FEW_STATES, FEW_LEVELS = 20_000, 200
"""The initial limits of enumeration."""
FIRST_ROUNDS = 5
GROWTH = 4
"""The factor by which budgets grow in each iteration."""
SOON = 5
"""Enough attempts for every method to try once to find an invariant."""

Attempts = Iterator[SymbolicResult | None]


class Portfolio:
    """Proves or refutes one property. ``lemmas`` returns the model's candidate lemmas."""

    def __init__(
        self,
        goal: Goal,
        effort: Effort,
        limits: Limits,
        rounds: Callable[[Limits], Rounds],
        lemmas: Callable[[], Sequence[Predicate]],
    ) -> None:
        self._goal, self._effort, self._limits = goal, effort, limits
        self._rounds, self._lemmas = rounds, lemmas
        self._spacer = Spacer(goal, limits)
        self._clean: int | None = None

    def by_induction(self) -> SymbolicResult:
        """Run the portfolio, starting with k-induction."""
        if not self._effort.use_lemmas:
            return self._first_of(self._without_lemmas())
        return self._first_of(self._in_turn(self._induct, self._reach))

    def by_pdr(self) -> SymbolicResult:
        """Run the portfolio, starting with Spacer."""
        return self._first_of(self._in_turn(self._reach, self._induct))

    def _first_of(self, attempts: Attempts) -> SymbolicResult:
        """Return the first result. If an invariant is wanted, accept a proof without one only after more attempts."""
        proved: SymbolicResult | None = None
        try:
            for number, result in enumerate(attempts):
                if result is not None:
                    lacks_invariant = result.outcome is Outcome.HOLDS and result.invariant is None
                    if not (lacks_invariant and self._effort.wants_invariant):
                        return result
                    proved = proved or result
                if proved is not None and number >= SOON:
                    break
        except GaveUp as error:
            progress = "" if self._clean is None else f", no violation within {self._clean} steps"
            is_interrupted = isinstance(error, Interrupted)
            return proved or SymbolicResult(
                Outcome.UNKNOWN, f"{error}{progress}", self._clean, interrupted=is_interrupted
            )
        return proved or SymbolicResult(Outcome.UNKNOWN, "no short proof found")

    def _without_lemmas(self) -> Attempts:
        yield self._induction.prove(min(FIRST_K, self._effort.depth), CONFLICTS)
        yield from self._searches(1)
        yield self._induction.prove(self._effort.depth, CONFLICTS * GROWTH)
        search = BoundedSearch(self._goal, self._rounds(self._limits), self._limits, self._effort)
        yield search.search(ANY_DEPTH).by("bounded model checking")

    def _in_turn(self, *provers: Callable[[int], SymbolicResult | None]) -> Attempts:
        first, second = provers
        yield first(1)
        if not self._effort.is_quick:
            yield self._list(FEW_STATES, FEW_LEVELS)
        yield second(1)
        if self._effort.is_quick:
            return
        for iteration in count(1):
            scale = GROWTH**iteration
            yield self._list(MOST_LISTED, FEW_LEVELS * scale)
            yield from self._searches(scale // GROWTH)
            yield first(scale)
            yield second(scale)

    # The methods.

    @cached_property
    def _induction(self) -> Induction:
        return Induction(self._goal, self._limits, self._lemmas() if self._effort.use_lemmas else ())

    def _induct(self, scale: int) -> SymbolicResult | None:
        if self._spacer.is_refuted and scale > 1:
            return None
        return self._induction.prove(min(FIRST_K * scale, max(1, self._effort.depth)), min(CONFLICTS * scale, NO_LIMIT))

    def _reach(self, scale: int) -> SymbolicResult | None:
        return None if self._spacer.is_refuted else self._spacer.prove(WORK * scale)

    @cached_property
    def _levels(self) -> Levels | None:
        return Levels(self._goal, self._limits, MOST_LISTED) if can_be_listed(self._goal) else None

    def _list(self, states: int, depth: int) -> SymbolicResult | None:
        enumerator = self._levels
        if enumerator is None:
            return None
        try:
            return prove_by_listing(self._goal, self._limits, enumerator, states, depth)
        finally:
            self._note(enumerator.clean)

    def _searches(self, scale: int) -> Attempts:
        effort, conflicts = replace(self._effort, rounds_only=True), min(sat.HARD * scale, NO_LIMIT)
        search = BoundedSearch(self._goal, self._rounds(self._limits), self._limits, effort, most_conflicts=conflicts)
        result = search.search(FIRST_ROUNDS * scale)
        self._note(result.depth)
        if result.outcome is not Outcome.UNKNOWN or result.interrupted or result.reason.startswith("out of memory"):
            yield result.by("bounded model checking")
        self._limits.check_time()

    def _note(self, depth: int | None) -> None:
        if depth is not None and depth >= 0:
            self._clean = max(depth, self._clean or 0)
