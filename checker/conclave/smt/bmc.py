"""Bounded model checking of state properties, over 0, 1, 2, ... rounds of many steps each.

This is A. Biere, A. Cimatti, E. Clarke, Y. Zhu, *Symbolic Model Checking without BDDs* (TACAS 1999), on the unrolling
of ``rounds.py``. If no run has another round, the property is proved.

Refuting all runs can be hard for a SAT solver even if they reach few states. Once a query becomes hard, the nearest
states are therefore enumerated (``enumeration.py``), and the solver resumes only if that does not decide.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

from conclave.base.deadline import GaveUp, Interrupted
from conclave.base.numerals import grouped
from conclave.runs.verdict import Outcome
from conclave.smt import sat
from conclave.smt.effort import Effort
from conclave.smt.goal import Goal
from conclave.smt.levels import Levels, can_be_listed
from conclave.smt.limits import NO_LIMIT, Limits, TooHard
from conclave.smt.result import SymbolicResult, run_to
from conclave.smt.rounds import Rounds
from conclave.smt.shortening import shortened, with_fewest_steps

MOST_LISTED = 200_000
FEW = 20_000
"""Number of states enumerated at the depth limit, since rounds alone prove nothing about infinite runs."""


class BoundedSearch:
    """Bounded model checking of one property.

    listed: returns the goal for enumeration, if that uses another system than the unrolling.
    max_conflicts: the conflict limit per query. By default, it depends on whether enumeration is available.
    """

    def __init__(
        self,
        goal: Goal,
        rounds: Rounds,
        limits: Limits,
        effort: Effort,
        listed: Callable[[], Goal] | None = None,
        most_conflicts: int | None = None,
    ) -> None:
        self._goal = goal
        self._rounds = rounds
        self._limits = limits
        self._known_depth = effort.known_depth
        self._goal_of_list = listed or (lambda: goal)
        self._may_list = not effort.rounds_only and can_be_listed(goal)
        self._most_conflicts = most_conflicts or (sat.HARD if self._may_list or effort.rounds_only else NO_LIMIT)
        self._clean = -1
        self._listed = 0
        rounds.clauses.solver.limits = limits

    def search(self, depth: int) -> SymbolicResult:
        """Search all runs of up to ``depth`` rounds, and thus steps. Reaching a limit gives ``UNKNOWN``."""
        try:
            return self._search(depth)
        except GaveUp as error:
            progress = "" if self._clean < 0 else f", no violation within {self._clean} steps"
            return self._unknown(f"{error}{progress}", isinstance(error, Interrupted))

    def _search(self, depth: int) -> SymbolicResult:
        rounds = self._rounds
        rounds.clauses.solver.most = self._most_conflicts
        while True:
            try:
                result = self._look() or self._at_the_end(depth)
                if result is not None:
                    return result
                if not rounds.extend():
                    return self._proved(f"no run has more than {len(rounds)} rounds, and all have been searched")
            except TooHard:
                if not self._may_list:
                    raise
                rounds.clauses.solver.most = NO_LIMIT
                result = self._list(MOST_LISTED)
                if result is not None:
                    return result

    def _look(self) -> SymbolicResult | None:
        """Look for a violation or a model error in the state after the last round."""
        rounds, goal = self._rounds, self._goal
        failures = rounds.at_end(rounds.system.part(goal.violated, goal.undefined, goal.fault))
        bad = rounds.circuit.any_of(failures)
        fresh = rounds.last_is_used if self._clean == len(rounds) - 1 else []
        if not rounds.clauses.holds(bad, *fresh):
            rounds.clauses.demand(bad ^ 1, *[used ^ 1 for used in fresh])
            self._clean = max(self._clean, len(rounds))
            return None
        for literal in failures:  # in order of priority
            if rounds.clauses.holds(literal):
                start, run = rounds.run()
                failure = shortened(goal, start, run)
                assert failure is not None, "nothing is wrong at the end of a run that was to show it"
                failure, is_shortest = with_fewest_steps(goal, rounds, failure, self._clean)
                return run_to(goal.encoding, failure, self._clean, is_shortest)
        raise AssertionError("a disjunction is satisfiable, but none of its parts")

    def _at_the_end(self, depth: int) -> SymbolicResult | None:
        """Return the final result if the search is complete or has reached ``depth``."""
        if self._rounds.is_over and self._clean >= len(self._rounds):
            return self._proved(f"no run has more than {len(self._rounds)} rounds, and all have been searched")
        if self._known_depth is not None and self._clean >= self._known_depth:
            return self._proved(f"no state is more than {self._known_depth} steps away")
        if self._clean < depth:
            return None
        result = None if self._listed or not self._may_list else self._list(FEW)
        return result or self._unknown(f"no violation within {depth} steps")

    def _list(self, max_states: int) -> SymbolicResult | None:
        """Enumerate the nearest states, and return a result if they decide the property."""
        goal = self._goal_of_list()
        levels = Levels(goal, self._limits, max_states)
        while not levels.is_full:
            failure = levels.advance()
            self._listed = len(levels)
            if failure is not None:
                result = run_to(goal.encoding, failure, self._clean, is_shortest=True)
                return replace(result, listed=self._listed)
            if levels.is_complete:
                result = self._proved(f"all {grouped(len(levels))} reachable states are listed")
                return replace(result, listed=self._listed)
            self._clean = max(self._clean, levels.clean)
        return None

    @property
    def _depth(self) -> int | None:
        return self._clean if self._clean >= 0 else None

    def _proved(self, reason: str) -> SymbolicResult:
        return SymbolicResult(Outcome.HOLDS, reason, self._depth)

    def _unknown(self, reason: str, interrupted: bool = False) -> SymbolicResult:
        return SymbolicResult(
            Outcome.UNKNOWN,
            reason,
            self._depth,
            listed=self._listed,
            interrupted=interrupted,
        )
