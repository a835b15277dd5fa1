"""CaDiCaL (A. Biere et al.) by way of PySAT, as little as a process of its own needs."""

from __future__ import annotations

import weakref
from collections.abc import Iterable, Sequence


class Cadical:
    """One incremental solver."""

    def __init__(self) -> None:
        from pysat.solvers import Solver

        self._solver = Solver(name="cadical195")
        # PySAT's own ``__del__`` fails if it runs while Python shuts down; this runs before.
        self.close = weakref.finalize(self, self._solver.delete)

    def solve(
        self, clauses: Iterable[Sequence[int]], assumptions: Sequence[int], conflicts: int
    ) -> tuple[bool | None, list[int]]:
        """Add clauses; the answer (None after so many conflicts) and the model, if there is one.

        Nothing can stop it. In the main thread, PySAT would take Ctrl-C itself and leave the solver damaged.
        """
        for clause in clauses:
            self._solver.add_clause(clause)
        self._solver.conf_budget(conflicts)
        answer = self._solver.solve_limited(assumptions=assumptions)
        return answer, self._solver.get_model() if answer else []
