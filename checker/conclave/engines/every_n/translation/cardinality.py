"""Cardinalities. They are havoc values, of which only the tests for any, several and a majority are exact.

Numbers of messages in transit are exact if the translation counts copies (``COPIES``).
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from itertools import permutations, product
from math import prod
from typing import Any

import z3

from conclave.engines.every_n.translation.evidence import TermWitness
from conclave.engines.every_n.translation.formulas import conjuncts, is_unsat, subterms
from conclave.engines.every_n.translation.majorities import VOTER, for_majority
from conclave.engines.every_n.translation.quorums import (
    consequences,
    electorate_of,
    is_fixed,
    majority_within,
    voter_tests,
)
from conclave.engines.every_n.translation.records import AnyKind
from conclave.engines.every_n.translation.signature import COPIES, Leaf, N, Term, as_bool, is_term, member_terms
from conclave.engines.every_n.translation.symbolic_state import TranslatorState
from conclave.engines.every_n.translation.writes import Write, mentions, value_after

RLIMIT = 100_000
"""Z3's resource limit for classifying a comparison with a cardinality."""

MAX_ENUMERATED_MESSAGES = 16
"""For a type with up to this many messages, a count is the sum over all of them."""


@dataclass(frozen=True, eq=False)
class Cardinality:
    """The exact tests on a cardinality, as a function of the loop variables ``parameters``.

    ``has_voter``: whether ``VOTER`` is counted, if the translation is detailed and only nodes are counted.
    """

    parameters: Sequence[Term]
    is_any: Term
    is_several: Term | None = None
    is_majority: Term | None = None
    has_voter: Term | None = None

    def members(self, node: Term) -> Term:
        return z3.substitute(self.has_voter, (VOTER, node))


def fresh_cardinality(ctx: TranslatorState, elements: Sequence[Term], condition: Term, may_repeat: bool) -> Term:
    """Return a havoc value for the number of ``elements`` that satisfy ``condition``, and record its tests."""
    vocabulary = ctx.vocabulary
    number = ctx.havoc(z3.IntSort())
    node = vocabulary.node_kind
    are_nodes = len(elements) == 1 and not may_repeat and vocabulary.kind_of(elements[0]) is node
    are_nodes = are_nodes and as_bool(z3.And(node.low == 0, node.high == N)) is True

    second_elements = [ctx.fresh("other", vocabulary.kinds[str(a)]) for a in elements]
    pairs = list(zip(elements, second_elements, strict=True))
    are_two = z3.And(condition, z3.substitute(condition, *pairs), z3.Or([a != b for a, b in pairs]))

    is_any = z3.Exists(list(elements), condition)
    is_several = None if may_repeat else z3.Exists([*elements, *second_elements], are_two)
    is_majority = for_majority(elements[0], condition) if are_nodes else None
    has_voter = None
    if vocabulary.detail is not None and len(elements) == 1 and not may_repeat and z3.is_int(elements[0]):
        is_from_zero = as_bool(z3.And(node.low == 0, node.high == N)) is True
        if is_from_zero and is_unsat(RLIMIT, condition, z3.Not(node.contains(elements[0]))):
            has_voter = z3.substitute(condition, (elements[0], VOTER))
    vocabulary.counts[number.decl().name()] = Cardinality(number.children(), is_any, is_several, is_majority, has_voter)
    return number


def cardinality_of(ctx: TranslatorState, value: object) -> Cardinality | None:
    """Return the tests of ``value``, instantiated for its loop iteration, or None if it is not a cardinality."""
    term: Term = value
    if not is_term(value) or not z3.is_app(term):
        return None
    recorded = ctx.vocabulary.counts.get(term.decl().name())
    if recorded is None:
        return None

    pairs = list(zip(recorded.parameters, term.children(), strict=True))
    tests = (recorded.is_any, recorded.is_several, recorded.is_majority, recorded.has_voter)
    return Cardinality(term.children(), *(None if test is None else z3.substitute(test, *pairs) for test in tests))


def cardinality_facts(ctx: TranslatorState, value: Term) -> Iterator[Term]:
    for number, count in _cardinalities_in(ctx, value):
        yield z3.And(number >= 0, (number > 0) == count.is_any)


def translate_comparison(ctx: TranslatorState, comparison: Term) -> Term:
    """Translate a comparison with a cardinality: exactly for any, one, several and a majority, otherwise as havoc."""
    number, tests = next(_cardinalities_in(ctx, comparison), (None, None))
    if number is None or tests is None:
        return comparison

    known_tests = [(number > 0, tests.is_any), (number > 1, tests.is_several), (2 * number > N, tests.is_majority)]
    if tests.is_several is not None:
        known_tests.append((number == 1, z3.And(tests.is_any, z3.Not(tests.is_several))))
    for test, meaning in known_tests:
        if meaning is None:
            continue
        # Z3 decides whether the comparison is this test, or its negation, however the model spells it.
        for form, exact in ((test, meaning), (z3.Not(test), z3.Not(meaning))):
            if is_unsat(RLIMIT, number >= 0, N > 0, comparison != form):
                ctx.vocabulary.has_majorities |= meaning is tests.is_majority
                return _with_quorums(ctx, comparison, exact) if meaning is tests.is_several else exact
    truth = ctx.witness(ctx.havoc(z3.BoolSort()), TermWitness(comparison))
    if tests.has_voter is not None and z3.is_const(truth) and len([*_cardinalities_in(ctx, comparison)]) == 1:
        ctx.vocabulary.voter_tests += voter_tests(ctx.vocabulary, truth, comparison, number, tests.members)
    return _with_quorums(ctx, comparison, truth)


def _with_quorums(ctx: TranslatorState, comparison: Term, truth: Term) -> Term:
    """Add to the ``truth`` of a comparison what either outcome implies for the nodes that are counted."""
    vocabulary = ctx.vocabulary
    counts = [pair for pair in _cardinalities_in(ctx, comparison) if pair[1].has_voter is not None]
    for outcome in (True, False):
        condition = comparison if outcome else z3.Not(comparison)
        facts = [fact for size, count in counts for fact in consequences(vocabulary, condition, size, count.members)]
        for (size, votes), (total, voters) in permutations(counts, 2):
            if not is_fixed(vocabulary, voters.members) or not is_unsat(RLIMIT, condition, 2 * size <= total):
                continue
            are_voters = is_unsat(RLIMIT, votes.has_voter, z3.Not(voters.has_voter))
            if are_voters and is_unsat(RLIMIT, z3.Not(condition), 2 * size > total):
                node = ctx.fresh("voter", vocabulary.node_kind)
                exact = for_majority(node, votes.members(node), electorate_of(vocabulary, voters.members))
                return exact if outcome else z3.Not(exact)
            facts.append(majority_within(vocabulary, votes.members, voters.members))
        if facts:
            truth = z3.And(truth, *facts) if outcome else z3.Or(truth, z3.Not(z3.And(facts)))
    return truth


def _cardinalities_in(ctx: TranslatorState, term: Term) -> Iterator[tuple[Term, Cardinality]]:
    if not ctx.vocabulary.counts:
        return
    for part in subterms(term, is_deep=False):
        if (count := cardinality_of(ctx, part)) is not None:
            yield part, count


@dataclass(frozen=True, eq=False)
class MessageTotal:
    """A number of messages that is known only as a sum: ``copies`` for each value of ``message``."""

    message: Sequence[Term]
    copies: Term


def exact_copies(leaf: Leaf, writes: Sequence[Write], keys: tuple[Term, ...]) -> Term:
    """Return the number of copies of a message after ``writes``, even if the translation does not count them."""
    if leaf.value is COPIES:
        return value_after(leaf, writes, keys)
    copies = leaf.copies(*keys)
    for write in writes:  # a message is sent, the link is emptied, or a message arrives
        if z3.is_true(write.value):
            new = copies + 1
        elif z3.is_false(write.value):
            new = z3.IntVal(0)
        else:
            new = copies - 1
        copies = z3.If(write.at(keys)[0], new, copies)
    return copies


def number_of_copies(kind: AnyKind, copies: Callable[[Any], Term], parts: Sequence[Term], chosen: Term) -> Term | None:
    """Return the number of messages on a link whose ``parts`` satisfy ``chosen``, or None if it is inexpressible.

    Small message types are enumerated. For other types, the condition must fix every part by an equation.
    """
    members = [member_terms(part.sort) for part in kind.parts]
    if 0 < prod(map(len, members)) <= MAX_ENUMERATED_MESSAGES:
        cases = [(z3.substitute(chosen, *zip(parts, m, strict=True)), kind.value(m)) for m in product(*members)]
        return z3.simplify(z3.Sum([z3.If(condition, copies(message), 0) for condition, message in cases]))

    fixed: dict[int, Term] = {}
    rest = []
    for condition in conjuncts(chosen):
        sides = (condition.children(), condition.children()[::-1]) if z3.is_eq(condition) else ()
        values = [(k, b) for a, b in sides for k, part in enumerate(parts) if a.eq(part) and k not in fixed]
        if values and not any(mentions(values[0][1], part) for part in parts):
            fixed[values[0][0]] = values[0][1]
        else:
            rest.append(condition)

    if len(fixed) < len(parts):
        return None
    count = copies(kind.value([fixed[k] for k in range(len(parts))]))
    side_condition = z3.substitute(z3.And(rest), *((parts[k], value) for k, value in fixed.items()))
    if as_bool(side_condition) is True:
        return count
    return z3.If(side_condition, count, 0)
