"""SAT queries about a state and the states one step later."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from conclave.smt import sat
from conclave.smt.bit_blasting import CircuitStep, SystemCircuit
from conclave.smt.circuit import Circuit, Literal, cone_of
from conclave.smt.limits import Limits
from conclave.transitions.system import CellState

MAX_CONFLICTS = 300_000
"""A query that needs more ends the proof."""


class StepSolver:
    """A solver with a circuit of its own, since a SAT solver pays for every variable, used or not.

    ``now`` and ``after`` take literals of the system's circuit. All other methods take their results.
    """

    def __init__(self, system: SystemCircuit, limits: Limits) -> None:
        self._system = system
        self.circuit = Circuit()
        self._state = [self.circuit.input() for _ in range(system.bits)]
        self.clauses = sat.TseitinEncoder(self.circuit, sat.sat_solver(limits))
        self.clauses.solver.max_conflicts = MAX_CONFLICTS

    def now(self, literals: Sequence[Literal]) -> list[Literal]:
        return self._system.at(cone_of(self._system.circuit, literals), self._state, self.circuit)

    def after(self, step: CircuitStep, literals: Sequence[Literal]) -> tuple[Literal, list[Literal]]:
        """Return the condition that the step is enabled, and the values of ``literals`` after it."""
        enabled, *written = self._system.at(step.cone, self._state, self.circuit)
        state = self._state.copy()
        for bit, value in zip(step.writes, written, strict=True):
            state[bit] = value
        return enabled, self._system.at(cone_of(self._system.circuit, literals), state, self.circuit)

    def assume(self, literals: Sequence[Literal]) -> None:
        """Restrict the state for all later queries, by literals of the system's circuit."""
        for literal in self.now(literals):
            self.clauses.add_clause(literal)

    def is_any_possible(self, alternatives: Sequence[Literal], *conditions: Literal) -> bool:
        """Return whether one of ``alternatives`` can be true together with all ``conditions``."""
        switch = self.circuit.input()
        self.clauses.add_clause(switch ^ 1, *alternatives)
        return self.clauses.is_sat(switch, *conditions)

    def values(self, literals: Sequence[Literal]) -> list[bool]:
        """Return the values in the last model. The literals must have been part of a clause."""
        gates = self.clauses.values(literals)
        return [gates[literal >> 1] != bool(literal & 1) for literal in literals]

    def state(self) -> CellState:
        """Return the state in the last model."""
        return self._system.cells(self.values(self._state))

    def close(self) -> None:
        self.clauses.solver.close()


@contextmanager
def step_solver(system: SystemCircuit, limits: Limits) -> Iterator[StepSolver]:
    solver = StepSolver(system, limits)
    try:
        yield solver
    finally:
        solver.close()


def conjuncts(circuit: Circuit, literal: Literal) -> list[Literal]:
    """Split a conjunction as far as possible. A step changes only few of the parts."""
    parts = []
    seen = set()
    stack = [literal]
    while stack:
        top = stack.pop()
        if top in seen:
            continue

        seen.add(top)
        if top & 1 or top >> 1 not in circuit.gates:
            parts.append(top)
        else:
            stack += circuit.gates[top >> 1]
    return parts
