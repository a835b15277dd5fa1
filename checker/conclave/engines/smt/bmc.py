"""Bounded model checking of state properties, over 0, 1, 2, ... rounds of many steps each.

This is A. Biere, A. Cimatti, E. Clarke, Y. Zhu, *Symbolic Model Checking without BDDs* (TACAS 1999), on the unrolling
of ``rounds.py``. If no run has another round, the property is proved.

Refuting all runs can be hard for a SAT solver even if they reach few states. Once a query becomes hard, the nearest
states are therefore enumerated (``enumeration.py``), and the solver resumes only if that does not decide.
"""

from collections.abc import Callable
from dataclasses import replace

from conclave.base.deadline import Cause, GaveUp
from conclave.base.numerals import agreeing, plural
from conclave.base.text import Text
from conclave.engines.smt import sat
from conclave.engines.smt.effort import Effort
from conclave.engines.smt.enumeration import StateEnumerator, can_enumerate
from conclave.engines.smt.goal import SafetyGoal, SymbolicResult, failure_result
from conclave.engines.smt.limits import NO_LIMIT, ConflictLimitReached, Limits
from conclave.engines.smt.rounds import RoundUnrolling
from conclave.engines.smt.shortening import minimize_run, shrink_run
from conclave.semantics.results.verdict import NO_VIOLATION, Outcome

MAX_ENUMERATED = 200_000

MAX_FINAL_ENUMERATED = 20_000
"""Number of states enumerated at the depth limit, since rounds alone prove nothing about infinite runs."""


class BoundedSearch:
    """Bounded model checking of one property.

    listed: returns the goal for enumeration, if that uses another system than the unrolling.
    max_conflicts: the conflict limit per query. By default, it depends on whether enumeration is available.
    """

    def __init__(
        self,
        goal: SafetyGoal,
        rounds: RoundUnrolling,
        limits: Limits,
        effort: Effort,
        listed: Callable[[], SafetyGoal] | None = None,
        max_conflicts: int | None = None,
    ) -> None:
        self._goal = goal
        self._rounds = rounds
        self._limits = limits
        self._known_depth = effort.known_depth

        self._enumeration_goal = listed or (lambda: goal)
        self._can_enumerate = not effort.rounds_only and can_enumerate(goal)
        has_fallback = self._can_enumerate or effort.rounds_only
        self._max_conflicts = max_conflicts or (sat.HARD_CONFLICTS if has_fallback else NO_LIMIT)

        self._safe_depth = -1
        self._safe_rounds = -1
        """Enumeration raises only ``_safe_depth``, which counts steps: k rounds can take far more than k steps."""
        self._enumerated = 0
        rounds.clauses.solver.limits = limits

    def search(self, depth: int) -> SymbolicResult:
        """Search all runs of up to ``depth`` rounds, and thus steps. Reaching a limit gives ``UNKNOWN``."""
        try:
            return self._search(depth)
        except GaveUp as error:
            reason = str(error)
            if self._safe_depth >= 0:
                reason = Text(reason, ", ", NO_VIOLATION, f" within {plural(self._safe_depth, 'step')}")
            return self._unknown(reason, error.cause)

    def _search(self, depth: int) -> SymbolicResult:
        rounds = self._rounds
        rounds.clauses.solver.max_conflicts = self._max_conflicts
        while True:
            try:
                if result := self._check_last_round() or self._conclude(depth):
                    return result
                if not rounds.extend():
                    return self._proved_by_exhaustion()
            except ConflictLimitReached:
                if not self._can_enumerate:
                    raise
                # If enumeration does not decide either, the solver is all that is left, however long it takes.
                rounds.clauses.solver.max_conflicts = NO_LIMIT
                if result := self._enumerate(MAX_ENUMERATED):
                    return result

    def _check_last_round(self) -> SymbolicResult | None:
        """Look for a violation or a model error in the state after the last round."""
        rounds = self._rounds
        goal = self._goal
        failures = rounds.at_end(rounds.system.cone(goal.violated, goal.undefined, goal.error))
        bad = rounds.circuit.any_of(failures)

        # If all runs with fewer rounds are known to be safe, only those that use the last round are of interest.
        fresh = rounds.last_round_used if self._safe_rounds == len(rounds) - 1 else []
        if not rounds.clauses.is_sat(bad, *fresh):
            rounds.clauses.add_clause(bad ^ 1, *[used ^ 1 for used in fresh])
            self._safe_rounds = len(rounds)
            self._safe_depth = max(self._safe_depth, len(rounds))
            return None

        for literal in failures:  # in order of priority
            if rounds.clauses.is_sat(literal):
                failure = shrink_run(goal, *rounds.decode_run())
                failure, is_shortest = minimize_run(goal, rounds, failure, self._safe_depth)
                return failure_result(goal.encoding, failure, self._safe_depth, is_shortest)
        raise AssertionError("a disjunction is satisfiable, but none of its parts")

    def _conclude(self, depth: int) -> SymbolicResult | None:
        """Return the final result if the search is complete or has reached ``depth``."""
        if self._rounds.is_complete and self._safe_rounds >= len(self._rounds):
            return self._proved_by_exhaustion()

        if self._known_depth is not None and self._safe_depth >= self._known_depth:
            return self._proved(f"no state is more than {plural(self._known_depth, 'step')} away")

        if self._safe_depth < depth:
            return None

        if self._can_enumerate and not self._enumerated:
            result = self._enumerate(MAX_FINAL_ENUMERATED)
            if result:
                return result
        return self._unknown(Text(NO_VIOLATION, f" within {plural(depth, 'step')}"))

    def _enumerate(self, max_states: int) -> SymbolicResult | None:
        """Enumerate the nearest states, and return a result if they decide the property."""
        goal = self._enumeration_goal()
        levels = StateEnumerator(goal, self._limits, max_states)
        while not levels.is_full:
            failure = levels.advance()
            self._enumerated = len(levels)
            if failure is not None:
                result = failure_result(goal.encoding, failure, self._safe_depth, is_shortest=True)
                return replace(result, listed=self._enumerated)

            if levels.is_complete:
                listed = f"all {plural(len(levels), 'reachable state')} are listed"
                result = self._proved(agreeing(len(levels), "the only reachable state is listed", listed))
                return replace(result, listed=self._enumerated)
            self._safe_depth = max(self._safe_depth, levels.safe_depth)
        return None

    @property
    def _depth(self) -> int | None:
        return self._safe_depth if self._safe_depth >= 0 else None

    def _proved(self, reason: str) -> SymbolicResult:
        return SymbolicResult(Outcome.HOLDS, reason, self._depth)

    def _proved_by_exhaustion(self) -> SymbolicResult:
        return self._proved(f"no run has more than {plural(len(self._rounds), 'round')}, and all have been searched")

    def _unknown(self, reason: str, cause: Cause = Cause.INCONCLUSIVE) -> SymbolicResult:
        return SymbolicResult(Outcome.UNKNOWN, reason, self._depth, listed=self._enumerated, cause=cause)
