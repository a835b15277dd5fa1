"""Numbers of elements. Formulas leave them open, and know whether there are any, several, or a majority."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

import z3

from conclave.every_n.translation.evidence import Exactly
from conclave.every_n.translation.machine import Machine
from conclave.every_n.translation.majorities import most
from conclave.every_n.translation.signature import N, Term, is_term, known, within
from conclave.smt.solvers import check

EFFORT = 100_000
"""What Z3 may do to see what a comparison asks of a number."""


@dataclass(frozen=True, eq=False)
class Count:
    """What is known of a number of elements: whether there are any, or several; of nodes, whether these are most.

    parameters: the variables of the loops that it depends on.
    """

    parameters: Sequence[Term]
    is_any: Term
    is_several: Term | None = None
    is_majority: Term | None = None


def number_of(run: Machine, elements: Sequence[Term], holds: Term, may_repeat: bool) -> Term:
    """For how many values of some variables a formula is true: an open number, and what is known of it."""
    vocabulary = run.vocabulary
    number, node = run.anything(z3.IntSort()), vocabulary.kind_of_nodes
    are_nodes = len(elements) == 1 and not may_repeat and vocabulary.kind_of(elements[0]) is node
    are_nodes = are_nodes and known(z3.And(node.low == 0, node.high == N)) is True
    others = [run.fresh("other", vocabulary.kinds[str(one)]) for one in elements]
    pairs = list(zip(elements, others, strict=True))
    are_two = z3.And(holds, z3.substitute(holds, *pairs), z3.Or([one != other for one, other in pairs]))
    vocabulary.counts[number.decl().name()] = Count(
        number.children(),
        z3.Exists(list(elements), holds),
        None if may_repeat else z3.Exists([*elements, *others], are_two),
        most(elements[0], holds) if are_nodes else None,
    )
    return number


def count_of(run: Machine, value: object) -> Count | None:
    """What is known of a value if it is a number of elements, in the round of the loops that it is about."""
    term: Term = value
    found = run.vocabulary.counts.get(term.decl().name()) if is_term(value) and z3.is_app(term) else None
    if found is None:
        return None
    pairs = list(zip(found.parameters, term.children(), strict=True))
    said = (found.is_any, found.is_several, found.is_majority)
    return Count(term.children(), *(None if one is None else z3.substitute(one, *pairs) for one in said))


def known_counts(run: Machine, value: Term) -> Iterator[Term]:
    """What is known of the numbers of elements that a value is made of."""
    for number, count in _counts_in(run, value):
        yield z3.And(number >= 0, (number > 0) == count.is_any)


def counted(run: Machine, comparison: Term) -> Term:
    """A comparison with a number of elements: exact for any, several and a majority; otherwise left open."""
    number, found = next(_counts_in(run, comparison), (None, None))
    if number is None or found is None:
        return comparison
    asked_of = ((number > 0, found.is_any), (number > 1, found.is_several), (2 * number > N, found.is_majority))
    for question, answer in asked_of:
        for asked, told in () if answer is None else ((question, answer), (z3.Not(question), z3.Not(answer))):
            if _are_same(comparison, asked, number):
                run.vocabulary.has_majorities |= answer is found.is_majority
                return told
    return run.witness(run.anything(z3.BoolSort()), Exactly(comparison))


def _counts_in(run: Machine, term: Term) -> Iterator[tuple[Term, Count]]:
    for one in within(term, is_deep=False) if run.vocabulary.counts else ():
        if (count := count_of(run, one)) is not None:
            yield one, count


def _are_same(one: Term, other: Term, number: Term) -> bool:
    """Whether two comparisons say the same of a number of elements."""
    solver = z3.SimpleSolver()
    solver.set("rlimit", EFFORT)
    solver.add(number >= 0, N > 0, one != other)
    return bool(check(solver) == z3.unsat)
