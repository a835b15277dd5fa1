"""Properties and lemmas of a model as formulas about all values of some variables."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from itertools import chain, count
from typing import Any

import z3

from conclave.base.errors import ModelMistake
from conclave.every_n.invariants.lemmas import Lemma
from conclave.every_n.invariants.patterns import patterned
from conclave.every_n.invariants.phrasing import with_variables, written_out
from conclave.every_n.translation.evidence import Claim
from conclave.every_n.translation.execution import Execution
from conclave.every_n.translation.history import History
from conclave.every_n.translation.majorities import told_of_most
from conclave.every_n.translation.places import REMEDY, SELF
from conclave.every_n.translation.signature import Kind, Term, as_term, has_quantifier, is_term, opened
from conclave.every_n.translation.vocabulary import Vocabulary
from conclave.language.source_places import position_of
from conclave.smt.solvers import check


def goal_of(vocabulary: Vocabulary, function: Callable[[Any], bool]) -> Lemma:
    """What a property says of a state."""
    claim = claim_of(vocabulary, function)
    return replace(_lemma(vocabulary, claim.formula, _names(function)), branches=claim.branches)


def lemmas_of(vocabulary: Vocabulary, function: Callable[[Any], bool]) -> list[Lemma]:
    """What a lemma says of a state: each part is proved on its own. The first line of its docstring tells it."""
    names, said = _names(function), (inspect.getdoc(function) or function.__name__).partition("\n")[0]
    formula = with_variables(written_out(claim_of(vocabulary, function).formula, vocabulary.kinds))
    found = [_lemma(vocabulary, one, names) for one in _parts(formula)]
    return [replace(one, said=said) for one in found if not _says_nothing(vocabulary, one)]


def _says_nothing(vocabulary: Vocabulary, lemma: Lemma) -> bool:
    """Whether a formula is true whatever the variables hold, since all is of its declared type."""
    if has_quantifier(lemma.formula):
        return False
    solver = z3.SimpleSolver()
    solver.set("rlimit", 10_000)
    solver.add(*vocabulary.typing(lemma.formula), *(kind.holds(one) for one, kind in lemma.variables))
    solver.add(z3.Not(lemma.formula))
    return bool(check(solver) == z3.unsat)


def held_now(vocabulary: Vocabulary, history: History) -> Lemma:
    """What a node holds now is part of what it ever held."""
    node = vocabulary.kind_of_nodes
    variable = vocabulary.variable(f"holder of {history.leaf.name}", node)
    return Lemma(
        [(variable, node)], history.holds_now(vocabulary, variable), said="What a node holds now, it has held."
    )


def claim_of(vocabulary: Vocabulary, function: Callable[..., Any], arguments: Sequence[Any] = ()) -> Claim:
    """That a predicate is true."""
    execution = Execution(vocabulary)
    with execution.looking():
        found = execution.call(function, [SELF, *arguments])
    if not isinstance(found, bool) and not (is_term(found) and z3.is_bool(found)):
        problem = f"{function.__name__}, which does not always return a truth value,"
        raise ModelMistake(f"{problem} cannot be translated for every n", REMEDY, position_of(function))
    return Claim(as_term(found), function, arguments, branches=execution.branches)


def _names(function: Callable[[Any], bool]) -> Iterator[str]:
    """Names for variables that no other function uses."""
    return (f"{function.__name__} {number}" for number in count(1))


def _parts(formula: Term) -> Iterator[Term]:
    """Formulas that say together what a formula says."""
    if z3.is_and(formula):
        yield from chain.from_iterable(map(_parts, formula.children()))
    elif z3.is_implies(formula):
        yield from (z3.Implies(formula.arg(0), one) for one in _parts(formula.arg(1)))
    elif z3.is_quantifier(formula) and formula.is_forall():
        names, body = opened(formula)
        yield from (z3.ForAll(names, one) for one in _parts(body))
    else:
        yield formula


def _lemma(vocabulary: Vocabulary, formula: Term, names: Iterator[str]) -> Lemma:
    """A formula about all values of the variables of its outermost quantifiers."""
    variables: list[tuple[Term, Kind]] = []

    def inside(formula: Term, is_true: bool) -> Term:
        """The formula without quantifiers for all values; where it is denied, those for some values are such."""
        if not has_quantifier(formula) or told_of_most(formula) is not None:
            return formula
        if z3.is_quantifier(formula) and formula.is_forall() == is_true:
            kinds = [vocabulary.kinds[formula.var_name(k)] for k in range(formula.num_vars())]
            found = [vocabulary.variable(next(names), kind) for kind in kinds]
            variables.extend(zip(found, kinds, strict=True))
            return inside(z3.substitute_vars(formula.body(), *reversed(found)), is_true)
        if z3.is_and(formula) or z3.is_or(formula):
            return formula.decl()(*(inside(part, is_true) for part in formula.children()))
        if z3.is_not(formula):
            return z3.Not(inside(formula.arg(0), not is_true))
        if z3.is_implies(formula):
            return z3.Implies(inside(formula.arg(0), not is_true), inside(formula.arg(1), is_true))
        return formula

    found = inside(formula, True)
    return Lemma(variables, patterned(found), says_where=True)
