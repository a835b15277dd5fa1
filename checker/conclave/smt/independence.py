"""Which steps may be exchanged: neither touches what the other writes, or else Z3 says that it makes no difference.

For example, one may put a message into a link, and the other may take one out, in any order, if both are possible.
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
"""What Z3 may spend on a question, by its own count; where that does not suffice, steps keep their order."""
MOST_QUESTIONS = 120
"""Where there were more questions, Z3 is not asked: that would take longer than it saves."""


def ordered_pairs(system: SystemCircuit) -> list[list[int]]:
    """For each move the numbers of those that may not be exchanged with it, itself included."""
    pairs = list(_touching(system.moves))
    if len(pairs) <= MOST_QUESTIONS:
        exchange = _Exchange(system.encoding)
        pairs = [(j, k) for j, k in pairs if not exchange.is_possible(system.moves[j], system.moves[k])]
    found = [[k] for k in range(len(system.moves))]
    for j, k in pairs:
        found[j].append(k)
        found[k].append(j)
    return found


def _touching(moves: Sequence[Move]) -> Iterator[tuple[int, int]]:
    """The pairs of which one reads or writes what the other writes."""
    for j, one in enumerate(moves):
        keep_going()
        for k, other in enumerate(moves[:j]):
            if one.written & (other.read | other.written) or other.written & one.read:
                yield j, k


class _Exchange:
    """Two steps out of any type-correct state in which both are possible, in both orders."""

    def __init__(self, encoding: Encoding) -> None:
        self._encoding = encoding
        self._solver = z3.SolverFor("QF_BV")
        self._solver.set("random_seed", SEED)
        self._solver.set("rlimit", MOST_WORK)
        self._solver.add(encoding.well_typed)

    def is_possible(self, one: Move, other: Move) -> bool:
        """Whether both orders are possible, and lead to the same state."""
        a, b = (self._encoding.instances[move.instance] for move in (one, other))
        self._solver.push()
        self._solver.add(a.enabled, b.enabled, z3.Not(self._same(a, b)))
        answer = check(self._solver)
        self._solver.pop()
        return bool(answer == z3.unsat)

    def _same(self, a: EncodedInstance, b: EncodedInstance) -> z3.BoolRef:
        encoding = self._encoding
        now = encoding.now.terms
        same = [encoding.after(b.enabled, a), encoding.after(a.enabled, b)]
        for index in a.after.keys() | b.after.keys():
            a_then_b = encoding.after(b.after.get(index, now[index]), a)
            b_then_a = encoding.after(a.after.get(index, now[index]), b)
            same.append(a_then_b == b_then_a)
        return z3.And(same)
