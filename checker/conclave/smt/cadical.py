"""A minimal wrapper of CaDiCaL (A. Biere et al.) via PySAT, light enough to run in a child process."""

from __future__ import annotations

import weakref
from collections.abc import Iterable, Sequence


class Cadical:
    def __init__(self) -> None:
        from pysat.solvers import Solver

        self._solver = Solver(name="cadical195")
        # PySAT's ``__del__`` fails during interpreter shutdown; this finalizer runs earlier.
        self.close = weakref.finalize(self, self._solver.delete)

    def solve(
        self, clauses: Iterable[Sequence[int]], assumptions: Sequence[int], conflicts: int
    ) -> tuple[bool | None, list[int]]:
        """Add clauses and solve. Return the result (None if ``conflicts`` is exceeded) and the model, if any.

        The call cannot be interrupted. In the main thread, PySAT would catch Ctrl-C and corrupt the solver.
        """
        for clause in clauses:
            self._solver.add_clause(clause)
        self._solver.conf_budget(conflicts)
        is_sat = self._solver.solve_limited(assumptions=assumptions)
        return is_sat, self._solver.get_model() if is_sat else []
