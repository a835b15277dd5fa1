"""What the size of a set of nodes says about its members: it has all nodes, or a majority of all or of some of them."""

from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

import z3

from conclave.engines.every_n.translation.formulas import is_unsat, subterms
from conclave.engines.every_n.translation.majorities import VOTER, Electorate, for_majority
from conclave.engines.every_n.translation.signature import INT_LIMIT, NIL, N, Term, as_bool
from conclave.engines.every_n.translation.term_views import subviews
from conclave.engines.every_n.translation.vocabulary import Vocabulary

RLIMIT = 100_000
"""Z3's resource limit for comparing two conditions."""

Members = Callable[[Term], Term]
"""States that a node is in a set."""

_CUT_OFFSETS = {
    z3.Z3_OP_LT: (0,),
    z3.Z3_OP_GE: (0,),
    z3.Z3_OP_LE: (1,),
    z3.Z3_OP_GT: (1,),
    z3.Z3_OP_EQ: (0, 1),
    z3.Z3_OP_DISTINCT: (0, 1),
}
"""``node < k`` divides the nodes at k, and ``node <= k`` at k + 1."""


class Interval(NamedTuple):
    """The nodes from ``low`` up to, but excluding, ``high``. There are at most ``size`` of them, if any."""

    low: Term
    high: Term

    @property
    def size(self) -> Term:
        return self.high - self.low

    def contains(self, node: Term) -> Term:
        return z3.And(self.low <= node, node < self.high)


def intervals_in(vocabulary: Vocabulary, formulas: Sequence[Term]) -> list[Interval]:
    """Return the first and the last nodes, for each place at which the formulas divide them, as ``i < voters`` does."""
    cuts: dict[str, Term] = {}
    for view in subviews(z3.And(*formulas)):
        if view.operator in _CUT_OFFSETS:
            for side, (node, limit) in enumerate((view.parts, view.parts[::-1])):
                kind = vocabulary.kinds.get(node.name)
                is_bounded = kind is not None and kind.low is not None and kind.bare not in vocabulary.unbounded
                if is_bounded and symbols_of(limit.term) <= {str(N)}:
                    for offset in _CUT_OFFSETS[view.operator]:
                        cut = z3.simplify(limit.term + (1 - offset if side else offset))
                        cuts[cut.sexpr()] = cut

    inner = [cut for _, cut in sorted(cuts.items()) if as_bool(z3.Or(cut <= 0, cut >= N)) is not True]
    halves = [half for cut in inner for half in (Interval(z3.IntVal(0), cut), Interval(cut, N))]
    return [half for half in halves if as_bool(half.size < 2) is not True]


def symbols_of(term: Term) -> set[str]:
    """Return the names of the uninterpreted symbols. A quantifier or a bound variable counts as the empty name."""
    return {view.name for view in subviews(term) if view.operator in (None, z3.Z3_OP_UNINTERPRETED)}


def is_fixed(vocabulary: Vocabulary, members: Members) -> bool:
    """Return whether a set is the same in all states of a run."""
    assert vocabulary.detail is not None
    return symbols_of(members(VOTER)) <= {*vocabulary.detail.fixed, *map(str, (VOTER, N, NIL, INT_LIMIT))}


def electorate_of(vocabulary: Vocabulary, members: Members) -> Electorate:
    """Return the one electorate that has the nodes of a fixed set."""
    vocabulary.has_majorities = True
    for known in vocabulary.electorates:
        if is_unsat(RLIMIT, VOTER >= 0, VOTER < N, known.condition != members(VOTER)):
            return known
    vocabulary.electorates.append(Electorate(len(vocabulary.electorates) + 1, members(VOTER)))
    return vocabulary.electorates[-1]


def majority_within(vocabulary: Vocabulary, members: Members, voters: Members) -> Term:
    """State what holds of a set that is more than half as large as the fixed set ``voters``."""
    node = _fresh_node(vocabulary)
    has_other = z3.Exists([node], z3.And(node >= 0, node < N, members(node), z3.Not(voters(node))))
    return z3.Or(has_other, for_majority(node, members(node), electorate_of(vocabulary, voters)))


class VoterTest(NamedTuple):
    """If ``outcome`` holds, so does ``condition``, for each ``total`` up to the size of the fixed set ``voters``."""

    outcome: Term
    condition: Term
    total: Term
    voters: Members

    def shows_majority(self, size: Term) -> Term:
        """Return a condition under which ``size``, if it is not negative, exceeds half the number of voters."""
        return z3.And(self.outcome, z3.Not(z3.substitute(self.condition, (self.total, 2 * size))))


def voter_tests(
    vocabulary: Vocabulary, truth: Term, comparison: Term, total: Term, voters: Members
) -> Iterator[VoterTest]:
    """Yield the outcomes of a comparison that bound the ``total`` of a fixed set from above."""
    if not is_fixed(vocabulary, voters):
        return
    for outcome, condition in ((truth, comparison), (z3.Not(truth), z3.Not(comparison))):
        if is_unsat(RLIMIT, total > 0, condition, z3.Not(z3.substitute(condition, (total, total - 1)))):
            yield VoterTest(outcome, condition, total, voters)


def thresholds(
    vocabulary: Vocabulary, size: Term, members: Members, owners: Sequence[Term]
) -> Iterator[tuple[Term, Term]]:
    """Yield conditions on the ``size`` of a set of nodes, strongest first, each with what follows from it.

    ``owners``: nodes that may count themselves in addition, as in ``len(votes[i]) + 1``.
    """
    node = _fresh_node(vocabulary)

    def for_all(node: Term, body: Term) -> Term:
        return z3.ForAll([node], z3.Implies(z3.And(node >= 0, node < N), body))

    for least, quantifier in ((N, for_all), (N / 2 + 1, for_majority)):
        yield size >= least, quantifier(node, members(node))
        for owner in owners:
            is_further = z3.And(owner >= 0, owner < N, z3.Not(members(owner)))
            yield size + 1 >= least, z3.Implies(is_further, quantifier(node, z3.Or(node == owner, members(node))))


def consequences(vocabulary: Vocabulary, condition: Term, size: Term, members: Members) -> Iterator[Term]:
    """Yield what follows for a set of nodes from a ``condition`` on its ``size``."""
    assert vocabulary.detail is not None
    constants = filter(z3.is_const, subterms(members(VOTER)))
    owners = [term for term in constants if vocabulary.kind_of(term) is vocabulary.node_kind][:1]
    for threshold, meaning in thresholds(vocabulary, size, members, owners):
        if is_unsat(RLIMIT, size >= 0, size <= N, N > 0, condition, z3.Not(threshold)):
            vocabulary.has_majorities = True
            yield meaning
            break

    for interval in vocabulary.detail.intervals:
        # A higher threshold implies the majority as well, but is hardly meant as one.
        least = interval.size / 2 + 1
        if is_unsat(RLIMIT, size > 0, size <= least, condition != (size == least)):
            node = _fresh_node(vocabulary)
            is_any = z3.Exists([node], z3.And(node >= 0, node < N, members(node)))
            yield z3.Implies(is_any, majority_within(vocabulary, members, interval.contains))


def _fresh_node(vocabulary: Vocabulary) -> Term:
    return vocabulary.variable(f"voter!{next(vocabulary.fresh_ids)}", vocabulary.node_kind)
