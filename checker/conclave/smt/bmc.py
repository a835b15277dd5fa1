"""Bounded model checking in rounds, in each of which many steps are taken: 0, 1, 2, ... rounds are searched.

A. Biere, A. Cimatti, E. Clarke, Y. Zhu, *Symbolic Model Checking without BDDs* (TACAS 1999), over the runs of
``rounds.py``. Where no run has one round more, the property is proved.

That no run goes wrong may take a solver very long, because the runs are many, where the states that they lead to are
few, or come again for ever. So once a question has become hard, the nearest states are listed (``levels.py``); the
solver goes on only if they do not decide it.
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
"""So many states may be listed."""
FEW = 20_000
"""So many are listed also where no question was hard: runs that go on for ever are not proved by rounds."""


class BoundedSearch:
    """The search for a violation of one property.

    listed: the same property of the system whose states are listed, where that is not the one that is unrolled.
    most_conflicts: what a question may take; it depends on what else there is to do if None.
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
        """Search all runs of up to ``depth`` rounds, and so of as many steps; never raises for limits reached."""
        try:
            return self._search(depth)
        except GaveUp as problem:
            so_far = "" if self._clean < 0 else f", no violation within {self._clean} steps"
            return self._unknown(f"{problem}{so_far}", isinstance(problem, Interrupted))

    def _search(self, depth: int) -> SymbolicResult:
        rounds = self._rounds
        rounds.clauses.solver.most = self._most_conflicts
        while True:
            try:
                found = self._look() or self._at_the_end(depth)
                if found is not None:
                    return found
                if not rounds.extend():
                    return self._proved(f"no run has more than {len(rounds)} rounds, and all have been searched")
            except TooHard:
                if not self._may_list:
                    raise
                rounds.clauses.solver.most = NO_LIMIT
                found = self._list(MOST_LISTED)
                if found is not None:
                    return found

    def _look(self) -> SymbolicResult | None:
        """A violation or a fault of the model after the last round."""
        rounds, goal = self._rounds, self._goal
        wrong = rounds.at_end(rounds.system.part(goal.violated, goal.undefined, goal.fault))
        bad = rounds.circuit.any_of(wrong)
        fresh = rounds.last_is_used if self._clean == len(rounds) - 1 else []
        if not rounds.clauses.holds(bad, *fresh):
            rounds.clauses.demand(bad ^ 1, *[used ^ 1 for used in fresh])
            self._clean = max(self._clean, len(rounds))
            return None
        for literal in wrong:  # the most telling first
            if rounds.clauses.holds(literal):
                start, run = rounds.run()
                found = shortened(goal, start, run)
                assert found is not None, "nothing is wrong at the end of a run that was to show it"
                found, is_shortest = with_fewest_steps(goal, rounds, found, self._clean)
                return run_to(goal.encoding, found, self._clean, is_shortest)
        raise AssertionError("a disjunction is satisfiable, but none of its parts")

    def _at_the_end(self, depth: int) -> SymbolicResult | None:
        """What to conclude if no longer runs need to be searched, or are to be."""
        if self._rounds.is_over and self._clean >= len(self._rounds):
            return self._proved(f"no run has more than {len(self._rounds)} rounds, and all have been searched")
        if self._known_depth is not None and self._clean >= self._known_depth:
            return self._proved(f"no state is more than {self._known_depth} steps away")
        if self._clean < depth:
            return None
        found = None if self._listed or not self._may_list else self._list(FEW)
        return found or self._unknown(f"no violation within {depth} steps")

    def _list(self, most: int) -> SymbolicResult | None:
        """What the nearest states show; None where they do not decide it."""
        goal = self._goal_of_list()
        levels = Levels(goal, self._limits, most)
        while not levels.is_full:
            mistake = levels.advance()
            self._listed = len(levels)
            if mistake is not None:
                found = run_to(goal.encoding, mistake, self._clean, is_shortest=True)
                return replace(found, listed=self._listed)
            if levels.is_complete:
                found = self._proved(f"all {grouped(len(levels))} reachable states are listed")
                return replace(found, listed=self._listed)
            self._clean = max(self._clean, levels.clean)
        return None

    # Answers.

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
