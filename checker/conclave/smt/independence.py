"""The dependency relation between steps. Two steps are independent if they commute whenever both are enabled.

Disjoint read and write sets suffice. For other pairs, such as a send and a receive on one link, Z3 tries to prove it.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

import z3

from conclave.base.deadline import keep_going
from conclave.smt.encoding import EncodedInstance, Encoding
from conclave.smt.limits import SEED
from conclave.smt.solvers import check
from conclave.smt.system_circuit import Move, SystemCircuit

MOST_WORK = 1_000_000
"""Z3's resource limit for one pair. An undecided pair counts as dependent."""
MOST_QUESTIONS = 120
"""With more conflicting pairs, calling Z3 costs more than it saves."""


def ordered_pairs(system: SystemCircuit) -> list[list[int]]:
    """Return, for each step, the indices of the steps that depend on it, including itself."""
    pairs = list(_touching(system.moves))
    if len(pairs) <= MOST_QUESTIONS:
        prover = _Exchange(system.encoding)
        pairs = [(j, k) for j, k in pairs if not prover.is_possible(system.moves[j], system.moves[k])]
    dependent = [[k] for k in range(len(system.moves))]
    for j, k in pairs:
        dependent[j].append(k)
        dependent[k].append(j)
    return dependent


def _touching(steps: Sequence[Move]) -> Iterator[tuple[int, int]]:
    """Yield the pairs in which one step reads or writes a bit that the other writes."""
    for j, a in enumerate(steps):
        keep_going()
        for k, b in enumerate(steps[:j]):
            if a.written & (b.read | b.written) or b.written & a.read:
                yield j, k


class _Exchange:
    def __init__(self, encoding: Encoding) -> None:
        self._encoding = encoding
        self._solver = z3.SolverFor("QF_BV")
        self._solver.set("random_seed", SEED)
        self._solver.set("rlimit", MOST_WORK)
        self._solver.add(encoding.well_typed)

    def is_possible(self, first: Move, second: Move) -> bool:
        """Return whether, in all well-typed states that enable both steps, both orders exist and end in one state."""
        a, b = (self._encoding.instances[step.instance] for step in (first, second))
        self._solver.push()
        self._solver.add(a.enabled, b.enabled, z3.Not(self._same(a, b)))
        result = check(self._solver)
        self._solver.pop()
        return bool(result == z3.unsat)

    def _same(self, a: EncodedInstance, b: EncodedInstance) -> z3.BoolRef:
        encoding = self._encoding
        now = encoding.now.terms
        conditions = [encoding.after(b.enabled, a), encoding.after(a.enabled, b)]
        for index in a.after.keys() | b.after.keys():
            a_then_b = encoding.after(b.after.get(index, now[index]), a)
            b_then_a = encoding.after(a.after.get(index, now[index]), b)
            conditions.append(a_then_b == b_then_a)
        return z3.And(conditions)
