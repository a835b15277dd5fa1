"""Bounded model checking of state properties with a delay step, on the rounds of ``unrolling.py``.

The *depth* counts steps of the model. A path may also have silent moves, so k rounds need not cover k steps. The solver
therefore proves the depth: it is d if every path that is longer than the searched ones has more than d steps.
Delays count for nothing here, so the depth also holds for a trace, which shows each wait as a step.
"""

from collections.abc import Collection, Mapping
from typing import NamedTuple

import z3

from conclave.base.deadline import Cause, GaveUp
from conclave.engines.smt.connectives import and_, not_, or_
from conclave.engines.smt.limits import Limits
from conclave.engines.smt.numbers import Term
from conclave.engines.timed_smt.encoding import TimedEncoding
from conclave.engines.timed_smt.unrolling import Path, TimedUnrolling
from conclave.engines.zones.automaton import Kind

ANY_WORK = 0
"""The value that disables Z3's resource limit. Z3 spends about three million units in a second."""
_OPTIONAL_WORK = 1_000_000
"""For a query that the search can do without, or ask again after the next round."""


class Failure(NamedTuple):
    """A path to a state that violates the property ``name``, or else in which the move ``failing`` is a model error."""

    path: Path
    name: str | None = None
    failing: int = -1


class TimedSearch:
    """Searches for all properties at once. It can be resumed after a failure, and after ``GaveUp``.

    violations: for each property, the condition that a state violates it.
    depth: no run of up to so many steps has a model error, or violates a property that is still asked; at first -1.
    is_complete: no run at all does.
    """

    def __init__(self, encoding: TimedEncoding, violations: Mapping[str, Term]) -> None:
        self._encoding = encoding
        self._unrolling = TimedUnrolling(encoding)
        self._solver = self._unrolling.solver
        self._limits = Limits(None)
        self._violations = violations
        self.depth = -1
        self.is_complete = False

    def find(self, names: Collection[str], depth: int, limits: Limits, work: int = ANY_WORK) -> Failure | None:
        """Return a failure, or None once ``depth`` is covered. Raise ``GaveUp`` once ``work`` is spent.

        names: the properties that are still asked. A later call can only leave out more.
        """
        self._violations = {name: violation for name, violation in self._violations.items() if name in names}
        self._limits = limits
        unrolling = self._unrolling
        end = self._spent + work

        def work_left() -> int:
            return ANY_WORK if work == ANY_WORK else max(1, end - self._spent)

        while self._violations and self.depth < depth and not self.is_complete:
            fails = unrolling.at_end(or_(self._encoding.error, *self._violations.values()))
            if self._is_sat(work_left(), fails):
                return self._failure(self._shortened(fails))
            self._solver.add(not_(fails))
            unrolling.extend()
            self.is_complete = self._is_refuted(_OPTIONAL_WORK)
            self._raise_depth(depth, work_left() if len(unrolling.rounds) > depth else _OPTIONAL_WORK)
        return None

    @property
    def _spent(self) -> int:
        return int(getattr(self._solver.statistics(), "rlimit_count", 0))

    def _raise_depth(self, goal: int, work: int) -> None:
        """Raise ``depth`` as far as all rounds but the last cover it."""
        moves = self._encoding.automaton.moves
        rounds = self._unrolling.rounds
        most = min(goal, len(rounds) - 1)
        silent = [label for label in rounds[0] if moves[label].kind is not Kind.STEP]
        if not silent:
            self.depth = most
            return
        are_single = and_(*(z3.AtMost(*taken.values(), 1) for taken in rounds))
        are_steps = [not_(or_(*(taken[label] for label in silent))) for taken in rounds]
        while self.depth < most and self._is_refuted(work, are_single, z3.AtMost(*are_steps, self.depth + 1)):
            self.depth += 1

    def _shortened(self, fails: Term) -> z3.ModelRef:
        """Return a model whose path fails too, and has no needless move. So it has no model error before its end."""
        selectors = [selector for taken in self._unrolling.rounds for selector in taken.values()]
        while True:
            model = self._solver.model()
            taken = [selector for selector in selectors if z3.is_true(model[selector])]
            left_out = [not_(selector) for selector in selectors if not z3.is_true(model[selector])]
            if not self._is_sat(ANY_WORK, fails, *left_out, not_(and_(*taken))):
                return model

    def _failure(self, model: z3.ModelRef) -> Failure:
        def holds(condition: Term) -> bool:
            return bool(z3.is_true(model.eval(self._unrolling.at_end(condition), model_completion=True)))

        path = self._unrolling.path(model)
        for name, violation in self._violations.items():
            if holds(violation):
                return Failure(path, name)
        return Failure(path, failing=next(k for k, move in enumerate(self._encoding.moves) if holds(move.error)))

    def _is_refuted(self, work: int, *conditions: Term) -> bool:
        """Return whether the solver shows, within the work, that no path satisfies the conditions."""
        try:
            return not self._is_sat(work, *conditions)
        except GaveUp as problem:
            if problem.cause is not Cause.INCONCLUSIVE:
                raise
            return False

    def _is_sat(self, work: int, *conditions: Term) -> bool:
        is_asked = z3.FreshBool()
        self._solver.add(z3.Implies(is_asked, and_(*conditions)))
        self._solver.set("rlimit", work)
        return self._limits.is_sat(self._solver, is_asked)
