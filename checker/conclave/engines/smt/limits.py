"""Time and memory limits for Z3 queries, and the exceptions raised when Z3 returns ``unknown``."""

from collections.abc import Callable
from dataclasses import dataclass

import z3

from conclave.base.deadline import Deadline, GaveUp, Interrupted, OutOfMemory, OutOfTime, under_deadline
from conclave.base.work import is_work_spent
from conclave.engines.smt.numbers import Term
from conclave.engines.smt.solvers import check

SEED = 0
"""The seed of all solvers, for reproducible results."""

CONFLICT_LIMIT_REASON = "sat.max.conflicts"
"""Z3's ``reason_unknown`` when a query reaches its conflict limit."""
NO_LIMIT = 2**32 - 1
"""The value that disables a limit in Z3."""
_BASIC_MEGABYTES = 64
"""So much of what Z3 holds counts against every check, which needs its contexts as well."""


def z3_megabytes(memory: int) -> int:
    """Return Z3's limit for a check that may use so many bytes.

    Z3 counts its memory for the whole process, and keeps part of what earlier checks have used.
    """
    held: int = z3.Z3_get_estimated_alloc_size() >> 20
    return (memory >> 20) + max(0, held - _BASIC_MEGABYTES)


class ConflictLimitReached(GaveUp):
    """A query reached its conflict limit. Another method may do better."""


@dataclass
class Limits(Deadline):
    """A deadline, plus a memory limit in megabytes (None for no limit)."""

    is_needless: Callable[[], bool] = is_work_spent
    """Engines take only the seconds from the deadline of a request, but an allowance has to end them, too."""
    memory: int | None = None
    needs_cvc5: bool | None = None
    """Whether cvc5 has to confirm a certificate after Z3. With None, it is asked if it is installed."""

    def check_memory(self) -> None:
        """Raise ``GaveUp`` if Z3 is already at the limit, since it may crash when memory runs out in a constructor."""
        if self.memory is not None and z3.Z3_get_estimated_alloc_size() >= self.memory << 20:
            raise self.exception_for("memory")

    def solver(self, logic: str = "QF_FD") -> z3.Solver:
        """Create a solver for Booleans and bit-vectors, by default an incremental one."""
        solver = z3.SolverFor(logic)
        solver.set("random_seed", SEED)
        return solver

    def is_satisfiable(self, *formulas: Term) -> bool:
        """Like ``is_sat``, with a fresh solver of another kind than the engines use."""
        solver = self.solver("QF_BV")
        solver.add(*formulas)
        return self.is_sat(solver)

    def is_sat(self, solver: z3.Solver, *assumptions: Term) -> bool:
        """Return whether the solver is satisfiable under ``assumptions``. Raise ``GaveUp`` if that is unknown."""
        # A solver outlives a query, and would keep the previous limit.
        solver.set("max_memory", NO_LIMIT if self.memory is None else self.memory)

        try:
            with under_deadline(self):
                result = check(solver, *assumptions)
        except z3.Z3Exception as error:
            raise self.exception_for(str(error)) from None

        if result == z3.unknown:
            raise self.exception_for(solver.reason_unknown())
        return bool(result == z3.sat)

    def exception_for(self, reason: str) -> GaveUp:
        """Translate Z3's reason for ``unknown`` to an exception."""
        if reason == CONFLICT_LIMIT_REASON:
            return ConflictLimitReached(f"Z3 gave up: {reason}")

        # Z3 says "canceled" for a timeout and for a spent rlimit. Ctrl-C raises in the thread that waits for Z3.
        is_late = self.seconds is not None and self.elapsed >= self.seconds
        if "timeout" in reason or ("canceled" in reason and is_late):
            return OutOfTime.after(self)
        if "interrupted" in reason:
            self.is_reported = True
            return Interrupted(f"interrupted after {self.elapsed:.0f} s")
        if "memory" in reason:
            return OutOfMemory(f"out of memory: Z3 needs more than {self.memory} MB")
        return GaveUp(f"Z3 gave up: {reason.splitlines()[0][:100] if reason else 'it does not say why'}")
