"""Solvers for propositional logic, Z3 or CaDiCaL where it is installed, and circuits put to them.

Clauses are lists of whole numbers other than 0, as in the DIMACS format: variable 3 is ``3``, or ``-3`` negated.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Iterable, Sequence
from importlib.util import find_spec
from typing import Any, ClassVar

import z3
from z3 import z3core

from conclave.base.apart import Apart
from conclave.base.deadline import keep_going, within
from conclave.smt.cadical import Cadical
from conclave.smt.circuit import FALSE, TRUE, Circuit, Literal
from conclave.smt.limits import NO_LIMIT, Limits, TooHard
from conclave.smt.solvers import stoppable

HARD = 20_000
"""A question that leads to so many conflicts is hard."""


class SatSolver(ABC):
    """An incremental solver. limits: those of the present question, which may be replaced by others.

    most: a question that leads to more conflicts is given up: ``TooHard`` is raised.
    """

    limits: Limits
    most: int = NO_LIMIT

    @abstractmethod
    def add(self, clause: Sequence[int]) -> None:
        """Demand a clause."""

    @abstractmethod
    def holds(self, assumptions: Sequence[int]) -> bool:
        """Whether all clauses and assumptions may be true together. Raises ``GaveUp`` if the solver does not tell."""

    @abstractmethod
    def value(self, variable: int) -> bool:
        """What a variable is where the last question has been answered with yes."""

    def close(self) -> None:  # noqa: B027
        """Free what Python's garbage collector would free too late."""


class Z3Solver(SatSolver):
    """Z3's own solver. Clauses are handed over through its C interface, without a Python object for each."""

    def __init__(self, limits: Limits) -> None:
        self.limits = limits
        self._solver = limits.solver()
        self._context = self._solver.ctx.ref()
        self._terms: dict[int, Any] = {}
        self._literals: dict[int, Any] = {}
        self._arrays = [z3.Ast * count for count in range(4)]
        self._model: Any = None

    def _literal(self, literal: int) -> Any:
        found = self._literals.get(literal)
        if found is None:
            number = abs(literal)
            term = z3.Bool(f"v{number}")
            self._terms[number], self._terms[-number] = term, z3.Not(term)
            self._literals[number], self._literals[-number] = term.as_ast(), self._terms[-number].as_ast()
            found = self._literals[literal]
        return found

    def add(self, clause: Sequence[int]) -> None:
        count = len(clause)
        array = self._arrays[count] if count < len(self._arrays) else z3.Ast * count
        parts = array(*map(self._literal, clause))
        whole = parts[0] if count == 1 else z3core.Z3_mk_or(self._context, count, parts)
        z3core.Z3_solver_assert(self._context, self._solver.solver, whole)

    def holds(self, assumptions: Sequence[int]) -> bool:
        for literal in assumptions:
            self._literal(literal)
        self._solver.set("max_conflicts", self.most)
        found = self.limits.holds(self._solver, *(self._terms[literal] for literal in assumptions))
        self._model = self._solver.model() if found else None
        return found

    def value(self, variable: int) -> bool:
        return bool(z3.is_true(self._model.eval(self._terms[variable])))


CONFLICTS = 10_000
"""After so many conflicts CaDiCaL returns, and is asked again."""
QUICK_CONFLICTS, QUICK_CLAUSES = 3_000, 200_000
"""With no more than these, CaDiCaL returns within half a second."""


class CadicalSolver(SatSolver):
    """CaDiCaL, which cannot be interrupted: once a question may take long, it moves to a process that can be killed."""

    may_move: ClassVar[bool] = True
    """False in a process that is itself killed when it is late."""

    def __init__(self, limits: Limits) -> None:
        self.limits = limits
        self._solver: Cadical | Apart = Cadical()
        self._clauses: list[tuple[int, ...]] = []
        self._added = 0
        self._model: list[int] = []

    def add(self, clause: Sequence[int]) -> None:
        self._clauses.append(tuple(clause))

    def holds(self, assumptions: Sequence[int]) -> bool:
        spent = 0
        with within(self.limits):
            while True:
                keep_going()
                if spent >= self.most:
                    raise TooHard("a question has become hard")
                is_slow = spent > 0 or len(self._clauses) > QUICK_CLAUSES
                conflicts = min(CONFLICTS if is_slow else QUICK_CONFLICTS, self.most - spent)
                answer, self._model = self._solve(assumptions, conflicts, is_slow)
                if answer is not None:
                    return answer
                spent += conflicts

    def _solve(self, assumptions: Sequence[int], conflicts: int, is_slow: bool) -> tuple[bool | None, list[int]]:
        is_here = isinstance(self._solver, Cadical)
        if (is_here and is_slow and self.may_move) or not self._solver.close.alive:
            self.close()
            memory = self.limits.memory
            self._solver, self._added = Apart(Cadical, None if memory is None else memory << 20), 0
        solver, new = self._solver, self._clauses[self._added :]
        if isinstance(solver, Apart):
            found: tuple[bool | None, list[int]] = solver.call("solve", new, assumptions, conflicts)
        else:
            found = stoppable(lambda: solver.solve(new, assumptions, conflicts), stop=lambda: None)
        self._added = len(self._clauses)
        return found

    def close(self) -> None:
        self._solver.close()

    def value(self, variable: int) -> bool:
        return bool(self._model[variable - 1] > 0)


def sat_solver(limits: Limits) -> SatSolver:
    """CaDiCaL where it is installed (``pip install python-sat``), otherwise Z3."""
    return CadicalSolver(limits) if find_spec("pysat") is not None else Z3Solver(limits)


class Clauses:
    """The gates of a circuit in a solver, as far as questions have needed them.

    Each gate is a variable, defined by three clauses (G. Tseitin, *On the Complexity of Derivation in Propositional
    Calculus*, 1968).
    """

    def __init__(self, circuit: Circuit, solver: SatSolver) -> None:
        self.circuit = circuit
        self.solver = solver
        self._known = {0}
        solver.add([-1])  # gate 0 is false; variables begin at 1

    def demand(self, *literals: Literal) -> None:
        """Demand that one of some literals is true."""
        if TRUE not in literals:
            self.solver.add([self._variable(literal) for literal in literals if literal != FALSE])

    def holds(self, *literals: Literal) -> bool:
        """Whether all of some literals may be true together. Raises ``GaveUp`` where the solver does not tell."""
        if FALSE in literals:
            return False
        return self.solver.holds([self._variable(literal) for literal in literals if literal != TRUE])

    def values(self, inputs: Iterable[Literal]) -> dict[int, bool]:
        """By number, what inputs are where the last question has been answered with yes."""
        known = self._known
        return {one >> 1: one >> 1 in known and self.solver.value((one >> 1) + 1) for one in inputs}

    def _variable(self, literal: Literal) -> int:
        """The literal of the solver, all that it depends on being defined there."""
        waiting, known, gates, add = [literal >> 1], self._known, self.circuit.gates, self.solver.add
        while waiting:
            number = waiting.pop()
            if number in known:
                continue
            known.add(number)
            if number in gates:
                a, b = gates[number]
                me, x, y = number + 1, _signed(a), _signed(b)
                add([-me, x])
                add([-me, y])
                add([me, -x, -y])
                waiting += (a >> 1, b >> 1)
        return _signed(literal)


def _signed(literal: Literal) -> int:
    return -((literal >> 1) + 1) if literal & 1 else (literal >> 1) + 1
