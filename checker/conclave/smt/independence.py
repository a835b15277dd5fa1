"""The dependency relation between steps. Two steps are independent if they commute whenever both are enabled.

Disjoint read and write sets suffice. For other pairs, such as a send and a receive on one link, Z3 tries to prove it.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

import z3

from conclave.base.deadline import check_deadlines
from conclave.smt.encoding import EncodedInstance, Encoding
from conclave.smt.limits import SEED
from conclave.smt.solvers import check
from conclave.smt.system_circuit import CircuitStep, SystemCircuit

MAX_RLIMIT = 1_000_000
"""Z3's resource limit for one pair. An undecided pair counts as dependent."""
MAX_QUERIES = 120
"""With more conflicting pairs, calling Z3 costs more than it saves."""


def dependent_steps(system: SystemCircuit) -> list[list[int]]:
    """Return, for each step, the indices of the steps that depend on it, including itself."""
    pairs = list(_conflicting_pairs(system.steps))
    if len(pairs) <= MAX_QUERIES:
        prover = _CommutationProver(system.encoding)
        pairs = [(j, k) for j, k in pairs if not prover.commute(system.steps[j], system.steps[k])]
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


class _CommutationProver:
    def __init__(self, encoding: Encoding) -> None:
        self._encoding = encoding
        self._solver = z3.SolverFor("QF_BV")
        self._solver.set("random_seed", SEED)
        self._solver.set("rlimit", MAX_RLIMIT)
        self._solver.add(encoding.well_typed)

    def commute(self, first: CircuitStep, second: CircuitStep) -> bool:
        """Return whether, in all well-typed states that enable both steps, both orders exist and end in one state."""
        a, b = (self._encoding.instances[step.instance] for step in (first, second))
        self._solver.push()
        self._solver.add(a.enabled, b.enabled, z3.Not(self._diamond(a, b)))
        result = check(self._solver)
        self._solver.pop()
        return bool(result == z3.unsat)

    def _diamond(self, a: EncodedInstance, b: EncodedInstance) -> z3.BoolRef:
        encoding = self._encoding
        now = encoding.now.terms
        conditions = [encoding.after(b.enabled, a), encoding.after(a.enabled, b)]
        for index in a.updates.keys() | b.updates.keys():
            a_then_b = encoding.after(b.updates.get(index, now[index]), a)
            b_then_a = encoding.after(a.updates.get(index, now[index]), b)
            conditions.append(a_then_b == b_then_a)
        return z3.And(conditions)
