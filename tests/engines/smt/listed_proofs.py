"""Proofs whose invariant is the set of all reachable states."""

from conclave.engines.smt.enumeration import StateEnumerator
from conclave.engines.smt.goal import SafetyGoal, SymbolicResult
from conclave.engines.smt.invariant_proof import prove_by_enumeration
from conclave.engines.smt.limits import Limits
from conclave.engines.smt.portfolio import MAX_INVARIANT_STATES


def listed_proof(goal: SafetyGoal, states: int = MAX_INVARIANT_STATES) -> SymbolicResult | None:
    limits = Limits()
    return prove_by_enumeration(goal, limits, StateEnumerator(goal, limits, states), states, depth=states)
