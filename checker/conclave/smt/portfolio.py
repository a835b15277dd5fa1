"""The methods of ``induction`` and ``pdr`` in turn, each with more effort every time, until one decides.

No method is best: k-induction and Spacer prove what has a short reason, whatever the number of states; the list of all
reachable states proves what has none; rounds find what is far away. Effort is counted in conflicts and states, so the
answer does not depend on the machine.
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
"""k-induction at first: so far, and so many conflicts for a question."""
WORK = 1_000_000
"""Spacer at first, by Z3's own count: about a quarter of a second."""
FEW_STATES, FEW_LEVELS = 20_000, 200
"""The list at first."""
FIRST_ROUNDS = 5
GROWTH = 4
"""Each turn has so many times the effort of the one before."""
SOON = 5
"""So many attempts give each method a chance to find an invariant."""

Attempts = Iterator[SymbolicResult | None]


class Portfolio:
    """The proof or refutation of one property. lemmas: gives those of the model."""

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
        """k-induction first."""
        if not self._effort.use_lemmas:
            return self._first_of(self._without_lemmas())
        return self._first_of(self._in_turn(self._induct, self._reach))

    def by_pdr(self) -> SymbolicResult:
        """Spacer first."""
        return self._first_of(self._in_turn(self._reach, self._induct))

    def _first_of(self, attempts: Attempts) -> SymbolicResult:
        """The first answer; where an invariant is wanted, a proof without one counts only if no other comes soon."""
        proved: SymbolicResult | None = None
        try:
            for number, found in enumerate(attempts):
                if found is not None:
                    is_bare = found.outcome is Outcome.HOLDS and found.invariant is None
                    if not (is_bare and self._effort.wants_invariant):
                        return found
                    proved = proved or found
                if proved is not None and number >= SOON:
                    break
        except GaveUp as problem:
            so_far = "" if self._clean is None else f", no violation within {self._clean} steps"
            is_interrupted = isinstance(problem, Interrupted)
            return proved or SymbolicResult(
                Outcome.UNKNOWN, f"{problem}{so_far}", self._clean, interrupted=is_interrupted
            )
        return proved or SymbolicResult(Outcome.UNKNOWN, "no short proof found")

    def _without_lemmas(self) -> Attempts:
        yield self._induction.prove(min(FIRST_K, self._effort.depth), CONFLICTS)
        yield from self._searches(1)
        yield self._induction.prove(self._effort.depth, CONFLICTS * GROWTH)
        search = BoundedSearch(self._goal, self._rounds(self._limits), self._limits, self._effort)
        yield search.search(ANY_DEPTH).by("bounded model checking")

    def _in_turn(self, *provers: Callable[[int], SymbolicResult | None]) -> Attempts:
        own, other = provers
        yield own(1)
        if not self._effort.is_quick:
            yield self._list(FEW_STATES, FEW_LEVELS)
        yield other(1)
        if self._effort.is_quick:
            return
        for turn in count(1):
            scale = GROWTH**turn
            yield self._list(MOST_LISTED, FEW_LEVELS * scale)
            yield from self._searches(scale // GROWTH)
            yield own(scale)
            yield other(scale)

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
        levels = self._levels
        if levels is None:
            return None
        try:
            return prove_by_listing(self._goal, self._limits, levels, states, depth)
        finally:
            self._note(levels.clean)

    def _searches(self, scale: int) -> Attempts:
        effort, conflicts = replace(self._effort, rounds_only=True), min(sat.HARD * scale, NO_LIMIT)
        search = BoundedSearch(self._goal, self._rounds(self._limits), self._limits, effort, most_conflicts=conflicts)
        found = search.search(FIRST_ROUNDS * scale)
        self._note(found.depth)
        if found.outcome is not Outcome.UNKNOWN or found.interrupted or found.reason.startswith("out of memory"):
            yield found.by("bounded model checking")
        self._limits.check_time()

    def _note(self, clean: int | None) -> None:
        if clean is not None and clean >= 0:
            self._clean = max(clean, self._clean or 0)
