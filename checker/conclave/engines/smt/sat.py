"""Incremental SAT solvers (CaDiCaL if installed, otherwise Z3), and the Tseitin encoding of circuits.

Clauses are lists of non-zero integers, as in DIMACS: ``3`` is a variable, and ``-3`` its negation.
"""

from abc import ABC, abstractmethod
from collections.abc import Iterable, Sequence
from importlib.util import find_spec
from typing import Any, ClassVar

import z3
from z3 import z3core

from conclave.base.deadline import check_deadlines, under_deadline, uninterrupted
from conclave.base.work import SAT_CALL, SAT_CLAUSE, SAT_CONFLICT, spend
from conclave.base.worker import FreshWorker
from conclave.engines.smt.circuit import FALSE, TRUE, Circuit, Literal
from conclave.engines.smt.external_solvers import Cadical, serve_cadical
from conclave.engines.smt.limits import NO_LIMIT, ConflictLimitReached, Limits
from conclave.engines.smt.solvers import stoppable

HARD_CONFLICTS = 20_000
"""A query that needs this many conflicts counts as hard."""


class SatSolver(ABC):
    """An incremental SAT solver.

    limits: the limits of the current query; callers may replace them.
    max_conflicts: a query that needs more raises ``ConflictLimitReached``.
    """

    limits: Limits
    max_conflicts: int = NO_LIMIT

    @abstractmethod
    def add(self, clause: Sequence[int]) -> None:
        """Add a clause."""

    @abstractmethod
    def is_sat(self, assumptions: Sequence[int]) -> bool:
        """Return whether the clauses are satisfiable under ``assumptions``. Raise ``GaveUp`` if that is unknown."""

    @abstractmethod
    def value(self, variable: int) -> bool:
        """Return the value of ``variable`` in the last model."""

    def close(self) -> None:  # noqa: B027
        """Free native memory without waiting for the garbage collector."""


class Z3Solver(SatSolver):
    """Z3's SAT solver. Clauses go through the C API, which avoids a Python object for each."""

    def __init__(self, limits: Limits) -> None:
        self.limits = limits
        self._solver = limits.solver()
        self._context = self._solver.ctx.ref()
        self._terms: dict[int, Any] = {}
        self._literals: dict[int, Any] = {}
        self._arrays = [z3.Ast * count for count in range(4)]
        self._model: Any = None

    def _literal(self, literal: int) -> Any:
        ast = self._literals.get(literal)
        if ast is None:
            number = abs(literal)
            term = z3.Bool(f"v{number}")
            self._terms[number] = term
            self._terms[-number] = z3.Not(term)
            self._literals[number] = term.as_ast()
            self._literals[-number] = self._terms[-number].as_ast()
            ast = self._literals[literal]
        return ast

    def add(self, clause: Sequence[int]) -> None:
        count = len(clause)
        array = self._arrays[count] if count < len(self._arrays) else z3.Ast * count
        literals = array(*map(self._literal, clause))
        disjunction = literals[0] if count == 1 else z3core.Z3_mk_or(self._context, count, literals)
        z3core.Z3_solver_assert(self._context, self._solver.solver, disjunction)

    def is_sat(self, assumptions: Sequence[int]) -> bool:
        for literal in assumptions:
            self._literal(literal)
        self._solver.set("max_conflicts", self.max_conflicts)
        is_sat = self.limits.is_sat(self._solver, *(self._terms[literal] for literal in assumptions))
        self._model = self._solver.model() if is_sat else None
        return is_sat

    def value(self, variable: int) -> bool:
        return bool(z3.is_true(self._model.eval(self._terms[variable])))


CONFLICTS_PER_CALL = 10_000
"""CaDiCaL returns after this many conflicts, and is then resumed."""

QUICK_CONFLICTS = 3_000
QUICK_CLAUSES = 200_000
"""Within these limits, CaDiCaL returns in half a second."""


class CadicalSolver(SatSolver):
    """CaDiCaL. It cannot be interrupted, so it moves to a killable child process once a query may take long."""

    may_use_child: ClassVar[bool] = True
    """False in a process that is itself killed at the deadline."""

    def __init__(self, limits: Limits) -> None:
        self.limits = limits
        self._solver: Cadical | FreshWorker = Cadical()
        self._clauses: list[tuple[int, ...]] = []
        self._added = 0
        self._model: list[int] = []

    def add(self, clause: Sequence[int]) -> None:
        spend(SAT_CLAUSE)
        self._clauses.append(tuple(clause))

    def is_sat(self, assumptions: Sequence[int]) -> bool:
        spent = 0
        with under_deadline(self.limits):
            while True:
                check_deadlines()
                if spent >= self.max_conflicts:
                    raise ConflictLimitReached("a question has become hard")

                is_slow = spent > 0 or len(self._clauses) > QUICK_CLAUSES
                per_call = CONFLICTS_PER_CALL if is_slow else QUICK_CONFLICTS
                conflicts = min(per_call, self.max_conflicts - spent)
                result, self._model = self._solve(assumptions, conflicts, is_slow)
                spend(SAT_CALL)
                if result is not None:
                    return result
                spent += conflicts
                spend(SAT_CONFLICT, conflicts)

    def _solve(self, assumptions: Sequence[int], conflicts: int, is_slow: bool) -> tuple[bool | None, list[int]]:
        if isinstance(self._solver, Cadical):
            needs_worker = (is_slow and self.may_use_child) or not self._solver.close.alive
        else:
            needs_worker = self._solver.is_finished
        if needs_worker:
            self.close()
            memory = self.limits.memory
            self._solver = FreshWorker("the solver", serve_cadical, memory=None if memory is None else memory << 20)
            self._added = 0  # The new solver has to be given all clauses again.

        solver = self._solver
        new = self._clauses[self._added :]
        if isinstance(solver, FreshWorker):
            result: tuple[bool | None, list[int]] = solver.ask(new, assumptions, conflicts)
        else:
            result = stoppable(lambda: solver.solve(new, assumptions, conflicts), stop=lambda: None)
        self._added = len(self._clauses)
        return result

    def close(self) -> None:
        if isinstance(self._solver, Cadical):
            with uninterrupted():  # else PySAT would free the solver again in its finalizer
                self._solver.close()
        else:
            self._solver.stop()

    def value(self, variable: int) -> bool:
        return bool(self._model[variable - 1] > 0)


def sat_solver(limits: Limits) -> SatSolver:
    """Create CaDiCaL if it is installed (``pip install python-sat``), and otherwise Z3."""
    return CadicalSolver(limits) if find_spec("pysat") is not None else Z3Solver(limits)


class TseitinEncoder:
    """Encodes the gates of a circuit in a solver, lazily, as queries need them.

    Each gate is a variable defined by three clauses (G. Tseitin, *On the Complexity of Derivation in Propositional
    Calculus*, 1968).
    """

    def __init__(self, circuit: Circuit, solver: SatSolver) -> None:
        self.circuit = circuit
        self.solver = solver
        self._encoded = {0}
        solver.add([-1])  # gate 0 is false; variables begin at 1

    def add_clause(self, *literals: Literal) -> None:
        if TRUE not in literals:
            self.solver.add([self.encode(literal) for literal in literals if literal != FALSE])

    def is_sat(self, *literals: Literal) -> bool:
        """Return whether all ``literals`` can be true together. Raise ``GaveUp`` if that is unknown."""
        if FALSE in literals:
            return False
        return self.solver.is_sat([self.encode(literal) for literal in literals if literal != TRUE])

    def values(self, inputs: Iterable[Literal]) -> dict[int, bool]:
        """Return the value of each input in the last model, by gate number."""
        # An input that no query has needed is unknown to the solver. It is unconstrained, so False will do.
        encoded = self._encoded
        return {lit >> 1: lit >> 1 in encoded and self.solver.value((lit >> 1) + 1) for lit in inputs}

    def encode(self, literal: Literal) -> int:
        """Encode the cone of ``literal``, and return its DIMACS literal."""
        stack = [literal >> 1]
        encoded = self._encoded
        gates = self.circuit.gates
        add = self.solver.add

        while stack:
            number = stack.pop()
            if number in encoded:
                continue
            encoded.add(number)

            if number in gates:
                a, b = gates[number]
                out = number + 1
                x = _dimacs(a)
                y = _dimacs(b)
                add([-out, x])
                add([-out, y])
                add([out, -x, -y])
                stack += (a >> 1, b >> 1)
        return _dimacs(literal)


def _dimacs(literal: Literal) -> int:
    variable = (literal >> 1) + 1
    return -variable if literal & 1 else variable
