"""Unrolls a system in rounds. In each round, every rule instance may step once, in a fixed order.

Every run can be split into rounds, and usually needs far fewer rounds than steps. Among runs that differ only in the
order of independent steps, we keep those that take each step in the earliest possible round: a step is forbidden if it
was enabled at its slot in the previous round and no dependent step was taken since. Such a step can be moved there,
which preserves the final state and the number of steps. Moving terminates, so every run has an equivalent that is kept
and has no more rounds.

In a kept run, only trailing rounds are empty, since the step after an empty round could be moved into it. Hence, once
no run has another round, all reachable states are covered and all runs are finite.

In deep unrollings, state bits that no run has changed so far become constants in the next round, which shrinks the
circuit considerably. The solver rechecks these bits in every round.

Two steps are independent if they commute whenever both are enabled.
Disjoint read and write sets suffice. For other pairs, such as a send and a receive on one link, Z3 tries to prove it.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property

import z3

from conclave.base.deadline import check_deadlines
from conclave.engines.smt.bit_blasting import CircuitStep, SystemCircuit
from conclave.engines.smt.circuit import FALSE, TRUE, Circuit, Cone, Literal
from conclave.engines.smt.encoding import EncodedInstance, Encoding
from conclave.engines.smt.limits import SEED, ConflictLimitReached
from conclave.engines.smt.sat import HARD_CONFLICTS, SatSolver, TseitinEncoder
from conclave.engines.smt.solvers import check
from conclave.semantics.transitions.system import CellState, count_initial

MIN_ROUNDS_FOR_CONSTANTS = 4
"""In earlier rounds, detecting constant bits costs more than it saves."""

MAX_BITS_FOR_CONSTANTS = 300
"""In larger states, detecting constant bits costs more than it saves."""

MAX_RLIMIT = 1_000_000
"""Z3's resource limit for one pair. An undecided pair counts as dependent."""

MAX_QUERIES = 120
"""With more conflicting pairs, calling Z3 costs more than it saves."""


@dataclass(frozen=True)
class _Round:
    """The literals of one round: whether each step is enabled at its slot and is taken, and the resulting state."""

    enabled: Sequence[Literal]
    taken: Sequence[Literal]
    state: Sequence[Literal]
    any_taken: Literal


class RoundUnrolling:
    """All runs of up to ``len(self)`` rounds, in one solver. ``is_complete`` means that no run has another round."""

    def __init__(self, system: SystemCircuit, solver: SatSolver) -> None:
        self.system = system
        self.circuit = Circuit()
        self.clauses = TseitinEncoder(self.circuit, solver)
        self.is_complete = False
        self._rounds: list[_Round] = []
        self._initial = self._initial_state()
        self._unchanged = {bit: value for bit, value in enumerate(self._initial) if value in (FALSE, TRUE)}

    def __len__(self) -> int:
        return len(self._rounds)

    def _initial_state(self) -> list[Literal]:
        encoding = self.system.encoding
        if count_initial(encoding.system.model) == 1:
            return self.system.bits_of(next(encoding.system.initial_states()))

        state = [self.circuit.input() for _ in range(self.system.bits)]
        cone = self.system.cone(encoding.initial, encoding.well_typed)
        for literal in self.system.at(cone, state, self.circuit):
            self.clauses.add_clause(literal)
        return state

    def at_end(self, cone: Cone) -> list[Literal]:
        """Instantiate ``cone`` in the state after the last round."""
        state = self._rounds[-1].state if self._rounds else self._initial
        return self.system.at(cone, state, self.circuit)

    @property
    def last_round_used(self) -> list[Literal]:
        """Assumptions that the last round takes a step, which excludes runs with fewer rounds."""
        return [self._rounds[-1].any_taken] if self._rounds else []

    def taken_since(self, first: int) -> list[Literal]:
        """Return the literals for taking each step, in each round from number ``first`` on."""
        return [taken for round_ in self._rounds[first:] for taken in round_.taken]

    @cached_property
    def _dependent(self) -> list[list[int]]:
        return dependent_steps(self.system)

    def extend(self) -> bool:
        """Add a round if any run has one, and return whether it did. May raise ``GaveUp``."""
        if self.is_complete:
            return False

        previous = self._rounds[-1] if self._rounds else None
        state = list(previous.state if previous else self._initial)
        steps = self.system.steps
        enabled = [FALSE] * len(steps)
        taken = [FALSE] * len(steps)
        circuit = self.circuit

        for j, step in enumerate(steps):
            check_deadlines()
            is_enabled, *after = self.system.at(step.cone, state, circuit)
            fires = FALSE if is_enabled == FALSE else circuit.and_(is_enabled, circuit.input())

            # Forbid the step if it could have been taken a round earlier. Since its slot there, the steps from j on
            # have had their turn in that round, and those before j in this one.
            if previous is not None and fires != FALSE and previous.enabled[j] != FALSE:
                since = [(previous.taken if k >= j else taken)[k] for k in self._dependent[j]]
                is_late = circuit.and_(previous.enabled[j], circuit.any_of(since) ^ 1)
                fires = circuit.and_(fires, is_late ^ 1)

            enabled[j] = is_enabled
            taken[j] = fires
            if fires != FALSE:
                for bit, value in zip(step.writes, after, strict=True):
                    state[bit] = circuit.ite(fires, value, state[bit])

        any_taken = circuit.any_of(taken)
        if not self.clauses.is_sat(any_taken):
            self.is_complete = True
            return False
        if previous is not None:
            # Only trailing rounds are empty.
            self.clauses.add_clause(any_taken ^ 1, previous.any_taken)

        if len(self) + 1 >= MIN_ROUNDS_FOR_CONSTANTS and self.system.bits <= MAX_BITS_FOR_CONSTANTS:
            state = self._with_constants(state)
        self._rounds.append(_Round(enabled, taken, state, any_taken))
        return True

    def _with_constants(self, state: Sequence[Literal]) -> list[Literal]:
        """Replace each bit of ``state`` that no run has changed so far by its initial value."""
        solver = self.clauses.solver
        circuit = self.circuit
        unchanged = self._unchanged

        saved_limit = solver.max_conflicts
        solver.max_conflicts = min(solver.max_conflicts, HARD_CONFLICTS)
        try:
            while True:
                changed = circuit.any_of(state[bit] ^ value for bit, value in unchanged.items())
                if not self.clauses.is_sat(changed):
                    self.clauses.add_clause(changed ^ 1)
                    break

                # One model usually shows many bits to change; drop them all before asking again.
                values = self._values()
                for reached in (state, *(past.state for past in self._rounds)):
                    for bit in [bit for bit, value in unchanged.items() if _is_true(values, reached[bit] ^ value)]:
                        del unchanged[bit]
        except ConflictLimitReached:
            unchanged.clear()
        finally:
            solver.max_conflicts = saved_limit

        return [unchanged.get(bit, literal) for bit, literal in enumerate(state)]

    def decode_run(self) -> tuple[CellState, list[int]]:
        """Return the initial state and the instances taken in the solver's last model."""
        values = self._values()
        taken = [
            self.system.steps[k].instance
            for round_ in self._rounds
            for k, literal in enumerate(round_.taken)
            if _is_true(values, literal)
        ]
        return self.system.cells([int(_is_true(values, bit)) for bit in self._initial]), taken

    def _values(self) -> list[int]:
        """Return the value of each gate in the solver's last model."""
        circuit = self.circuit
        return circuit.evaluate(self.clauses.values(2 * k for k in range(1, len(circuit)) if k not in circuit.gates))


def _is_true(values: Sequence[int], literal: Literal) -> bool:
    return bool(values[literal >> 1] ^ (literal & 1))


def dependent_steps(system: SystemCircuit) -> list[list[int]]:
    """Return, for each step, the indices of the steps that depend on it, including itself."""
    pairs = list(_conflicting_pairs(system.steps))
    if len(pairs) <= MAX_QUERIES:
        encoding = system.encoding
        solver = z3.SolverFor("QF_BV")
        solver.set(random_seed=SEED, rlimit=MAX_RLIMIT)
        solver.add(encoding.well_typed)
        instances = [encoding.instances[step.instance] for step in system.steps]
        pairs = [(j, k) for j, k in pairs if not _commute(solver, encoding, instances[j], instances[k])]

    dependent = [[k] for k in range(len(system.steps))]
    for j, k in pairs:
        dependent[j].append(k)
        dependent[k].append(j)
    return dependent


def _conflicting_pairs(steps: Sequence[CircuitStep]) -> Iterator[tuple[int, int]]:
    """Yield the pairs in which one step reads or writes a bit that the other writes."""
    for j, a in enumerate(steps):
        check_deadlines()
        for k, b in enumerate(steps[:j]):
            if a.write_mask & (b.read_mask | b.write_mask) or b.write_mask & a.read_mask:
                yield j, k


def _commute(solver: z3.Solver, encoding: Encoding, a: EncodedInstance, b: EncodedInstance) -> bool:
    """Return whether, in all well-typed states that enable both steps, both orders exist and end in one state."""
    now = encoding.now.terms
    diamond = [encoding.after(b.enabled, a), encoding.after(a.enabled, b)]
    for index in a.updates.keys() | b.updates.keys():
        a_then_b = encoding.after(b.updates.get(index, now[index]), a)
        b_then_a = encoding.after(a.updates.get(index, now[index]), b)
        diamond.append(a_then_b == b_then_a)

    solver.push()
    solver.add(a.enabled, b.enabled, z3.Not(z3.And(diamond)))
    result = check(solver)
    solver.pop()
    return bool(result == z3.unsat)
