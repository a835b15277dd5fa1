"""The time and the memory that a question to Z3 may take, and what is said when Z3 does not answer."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

import z3

from conclave.base.deadline import Deadline, GaveUp, Interrupted, within
from conclave.smt.numbers import Term
from conclave.smt.solvers import check

SEED = 0
"""The seed of all solvers: the same question gets the same answer."""


NO_MORE = "sat.max.conflicts"
"""What Z3 says when a question has led to as many conflicts as it may."""
NO_LIMIT = 2**32 - 1
"""Any time, any memory, any number of conflicts, for Z3."""


class TooHard(GaveUp):
    """A question has led to as many conflicts as it may: something else may be better."""


@dataclass
class Limits(Deadline):
    """The limits of one run: a deadline, and ``memory`` of the process in megabytes (None: any)."""

    memory: int | None = None

    def demand_room(self) -> None:
        """Raise ``GaveUp`` if Z3 holds too much already: it may crash if memory ends while it makes a solver."""
        if self.memory is not None and z3.Z3_get_estimated_alloc_size() >= self.memory << 20:
            raise GaveUp(self.in_words("memory"))

    def solver(self) -> Any:
        """A solver for bit-vectors and Booleans that remembers what it learns and obeys the memory limit."""
        return self._obeying(z3.SolverFor("QF_FD"))

    def plain_solver(self) -> Any:
        """A solver for a single question, apart from the one that the engines rest on."""
        return self._obeying(z3.SolverFor("QF_BV"))

    def _obeying(self, solver: Any) -> Any:
        solver.set("random_seed", SEED)
        return solver

    def holds(self, solver: Any, *assumptions: Term) -> bool:
        """Whether what is asserted is satisfiable under assumptions. Raises ``GaveUp`` if the solver does not tell."""
        # Solvers outlive a question, and would keep the limit of the one before.
        solver.set("max_memory", NO_LIMIT if self.memory is None else self.memory)
        try:
            with within(self):
                answer = check(solver, *assumptions)
        except z3.Z3Exception as problem:
            raise self.problem(str(problem)) from None
        if answer == z3.unknown:
            raise self.problem(solver.reason_unknown())
        return bool(answer == z3.sat)

    def problem(self, words: str) -> GaveUp:
        """What to raise when a solver does not answer, from the reason that it gives."""
        if words == NO_MORE:
            return TooHard(self.in_words(words))
        late = self.seconds is not None and self.elapsed >= self.seconds
        if "timeout" in words or ("canceled" in words and late):
            return GaveUp(f"out of time after {self.elapsed:.0f} s")
        if "interrupted" in words or "canceled" in words:
            self.is_told = True
            return Interrupted(f"interrupted after {self.elapsed:.0f} s")
        return GaveUp(self.in_words(words))

    def in_words(self, problem: object) -> str:
        """Why Z3 stopped, from what it says itself."""
        words = str(problem)
        if "memory" in words:
            return f"out of memory: Z3 needs more than {self.memory} MB"
        return f"Z3 gave up: {words.splitlines()[0][:100] if words else 'it does not say why'}"
