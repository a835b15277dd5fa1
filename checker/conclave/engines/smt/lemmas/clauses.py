"""Encodes a circuit in few variables: a multiplexer or a tree of AND gates has only one.

Steps that change queues consist mostly of multiplexers. Their three AND gates hide from a solver that equal inputs
give an equal output. See N. Eén, A. Mishchenko and N. Sörensson, *Applying Logic Synthesis for Speeding Up SAT* (2007).
"""

from collections import Counter
from collections.abc import Sequence

from conclave.engines.smt.circuit import Circuit, Literal
from conclave.engines.smt.sat import SatSolver


class CompactEncoder:
    """Gives a solver the gates that its queries need, and no others, since it pays for every variable."""

    def __init__(self, circuit: Circuit, solver: SatSolver) -> None:
        self.solver = solver
        self._gates = circuit.gates
        self._variables = {0: 1}
        self._count = 1
        solver.add([-1])  # gate 0 is false

    def fresh_variable(self) -> int:
        self._count += 1
        return self._count

    def value(self, literal: Literal) -> bool:
        """Return the value of an input, or of an encoded literal, in the last model. An unused input is false."""
        variable = self._variables.get(literal >> 1)
        return (variable is not None and self.solver.value(variable)) != bool(literal & 1)

    def encode(self, literals: Sequence[Literal]) -> list[int]:
        """Define the literals by clauses, and return them as the solver knows them."""
        uses = self._count_uses(literals)
        pending: list[int] = []
        variables = self._variables

        def name(literal: Literal) -> int:
            variable = variables.get(literal >> 1)
            if variable is None:
                variable = variables[literal >> 1] = self.fresh_variable()
                pending.append(literal >> 1)
            return -variable if literal & 1 else variable

        encoded = [name(literal) for literal in literals]
        while pending:
            gate = pending.pop()
            if gate not in self._gates:
                self.solver.add((variables[gate], -1))  # true, but it gives an input a value in every model
            elif choice := self._as_multiplexer(gate):
                self._define_multiplexer(-variables[gate], *map(name, choice))
            else:
                self._define_conjunction(variables[gate], [*map(name, self._factors(gate, uses))])
        return encoded

    def _define_multiplexer(self, out: int, condition: int, a: int, b: int) -> None:
        add = self.solver.add
        add((-condition, -a, out))
        add((-condition, a, -out))
        add((condition, -b, out))
        add((condition, b, -out))
        if a != -b:  # redundant, but they decide the output without the condition
            add((-a, -b, out))
            add((a, b, -out))

    def _define_conjunction(self, out: int, factors: Sequence[int]) -> None:
        add = self.solver.add
        for factor in factors:
            add((-out, factor))
        add((out, *(-factor for factor in factors)))

    def _count_uses(self, literals: Sequence[Literal]) -> Counter[int]:
        """Count how often each gate that lacks a variable is used by the literals and by other such gates."""
        used = []
        seen = set()
        stack = list(literals)
        while stack:
            gate = stack.pop() >> 1
            used.append(gate)
            if gate not in seen and gate not in self._variables:
                seen.add(gate)
                stack += self._gates.get(gate, ())
        return Counter(used)

    def _as_multiplexer(self, gate: int) -> tuple[Literal, Literal, Literal] | None:
        """Return (c, a, b) if the negation of the gate is "a if c else b"."""
        left, right = self._gates[gate]
        if not left & right & 1 or left >> 1 not in self._gates or right >> 1 not in self._gates:
            return None

        first = self._gates[left >> 1]
        second = self._gates[right >> 1]
        for condition, a in (first, first[::-1]):
            if condition ^ 1 == second[0]:
                return condition, a, second[1]
            if condition ^ 1 == second[1]:
                return condition, a, second[0]
        return None

    def _factors(self, gate: int, uses: Counter[int]) -> list[Literal]:
        """Return the inputs of the gate, or their own inputs if they are AND gates that nothing else uses."""
        factors = []
        stack = list(self._gates[gate])
        while stack:
            literal = stack.pop()
            inner = literal >> 1
            is_private = not literal & 1 and uses[inner] == 1 and inner in self._gates and inner not in self._variables
            if is_private and not self._as_multiplexer(inner):
                stack += self._gates[inner]
            else:
                factors.append(literal)
        return factors
