"""SAT queries about a state and the states one step later."""

from collections.abc import Sequence

from conclave.engines.smt import sat
from conclave.engines.smt.bit_blasting import SystemCircuit
from conclave.engines.smt.circuit import FALSE, Circuit, Literal
from conclave.engines.smt.lemmas.clauses import CompactEncoder
from conclave.engines.smt.limits import Limits
from conclave.semantics.transitions.system import CellState

MAX_CONFLICTS = 300_000
"""A query that needs more ends the proof."""


class StepSolver:
    """A solver for literals of the system's circuit."""

    def __init__(self, system: SystemCircuit, limits: Limits, max_conflicts: int = MAX_CONFLICTS) -> None:
        self._system = system
        self._solver = sat.sat_solver(limits)
        self._solver.max_conflicts = max_conflicts
        self._clauses = CompactEncoder(system.circuit, self._solver)

    def assume(self, literals: Sequence[Literal]) -> None:
        """Let the literals be true in all later queries."""
        for encoded in self._clauses.encode(literals):
            self._solver.add([encoded])

    def assume_equal(self, a: Literal, b: Literal) -> None:
        x, y = self._clauses.encode([a, b])
        self._solver.add([-x, y])
        self._solver.add([x, -y])

    def include(self, literals: Sequence[Literal]) -> None:
        """Give the literals a value in later models. Including many at once also shares more of their clauses."""
        self._clauses.encode(literals)

    def is_possible(self, *conditions: Literal) -> bool:
        return FALSE not in conditions and self._solver.is_sat(self._clauses.encode(conditions))

    def is_any_possible(self, alternatives: Sequence[Literal]) -> bool:
        encoded = self._clauses.encode(alternatives)
        switch = self._clauses.fresh_variable()
        self._solver.add([-switch, *encoded])
        return self._solver.is_sat([switch])

    def value(self, literal: Literal) -> bool:
        """Return the value of an included literal in the last model."""
        return self._clauses.value(literal)

    def state(self) -> CellState:
        """Return the state in the last model."""
        return self._system.cells([self.value(bit) for bit in self._system.inputs])

    def close(self) -> None:
        self._solver.close()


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
