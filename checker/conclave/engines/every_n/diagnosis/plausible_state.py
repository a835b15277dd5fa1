"""Chooses, among the counterexamples to induction of an instance, a small one that looks like a reachable state.

The smallest one is usually impossible in ways that have no bearing on the proof, such as a vote in term 0. So every
feature that the violation can do without is ruled out, and those that remain point to the missing lemma.
"""

from collections.abc import Iterator, Sequence

from conclave.engines.every_n.diagnosis.facts import Fact, Part
from conclave.engines.every_n.diagnosis.features import Feature, ReachableFacts
from conclave.engines.every_n.diagnosis.narrowing import Narrowing
from conclave.engines.every_n.translation.signature import Term
from conclave.engines.smt.connectives import and_, not_

MAX_ROUNDS = 25
"""Number of states whose features are ruled out."""


def plausible_state(
    query: Narrowing, parts: Sequence[Part], reachable: ReachableFacts, roles: Sequence[Term]
) -> list[Fact] | None:
    """Narrow the query to one state and return its facts, or None if the types of the instance have no such state.

    ``roles``: the nodes that take the step and violate the claim.
    """
    if not query.require_state(parts):
        return None
    unseen = [fact for part in parts for fact in reversed(part.facts) if not reachable.states_with(fact)]
    query.prefer([not_(fact.formula) for fact in unseen])

    # Otherwise a feature that is ruled out would come back at other nodes.
    for node in roles:
        query.prefer([node == k for k in range(query.solution.eval(node, True).as_long() + 1)])

    with query.tentatively():
        _, best = min(_states_in_turn(query, parts, reachable), key=lambda pair: pair[0])
    return best if query.require(and_(*(fact.formula for fact in best))) else None


def _states_in_turn(
    query: Narrowing, parts: Sequence[Part], reachable: ReachableFacts
) -> Iterator[tuple[int, list[Fact]]]:
    """Yield the smallest state after its number of impossible pairs, rule these out if possible, and repeat."""
    tried: set[Feature] = set()
    for _ in range(MAX_ROUNDS):
        with query.tentatively():
            facts = query.choose_facts(parts)
        pairs = list(reachable.features([fact for fact in facts if reachable.states_with(fact)], 2))
        yield len(pairs), facts
        if tried.issuperset(pairs):
            return
        query.prefer([not_(and_(*(fact.formula for fact in pair))) for pair in pairs if pair not in tried])
        tried.update(pairs)
