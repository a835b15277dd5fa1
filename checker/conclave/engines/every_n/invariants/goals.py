"""Translates the properties and lemmas of a model to universally quantified formulas."""

import inspect
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from itertools import chain, count
from typing import Any

import z3

from conclave.base.errors import ModelMistake
from conclave.engines.every_n.invariants.lemmas import Lemma
from conclave.engines.every_n.invariants.patterns import expand_small_quantifiers, split_equalities, with_patterns
from conclave.engines.every_n.translation.evidence import PredicateFormula
from conclave.engines.every_n.translation.formulas import has_quantifier, is_unsat, open_quantifier
from conclave.engines.every_n.translation.history import History, LinkHistory
from conclave.engines.every_n.translation.majorities import majority_body
from conclave.engines.every_n.translation.signature import ScalarKind, Term, as_term, is_term
from conclave.engines.every_n.translation.symbolic_values import REMEDY, SELF
from conclave.engines.every_n.translation.translator import RuleTranslator
from conclave.engines.every_n.translation.vocabulary import Vocabulary
from conclave.language.diagnostics.source_positions import position_of

TRIVIALITY_RLIMIT = 10_000
"""Z3's resource limit for showing that a lemma is trivial."""


def translate_goal(vocabulary: Vocabulary, function: Callable[[Any], bool]) -> Lemma:
    predicate = translate_predicate(vocabulary, function)
    return replace(_prenex_lemma(vocabulary, predicate.formula, _variable_names(function)), branches=predicate.branches)


def translate_lemmas(vocabulary: Vocabulary, function: Callable[[Any], bool]) -> list[Lemma]:
    """Translate a stated lemma to one lemma for each conjunct, so that a query can use only those that it needs."""
    names = _variable_names(function)
    description = description_of(function)

    formula = translate_predicate(vocabulary, function).formula
    formula = split_equalities(expand_small_quantifiers(formula, vocabulary.kinds))
    lemmas = [_prenex_lemma(vocabulary, part, names) for part in _split_conjuncts(formula)]
    return [replace(lemma, description=description) for lemma in lemmas if not _is_trivial(vocabulary, lemma)]


def description_of(function: Callable[[Any], bool]) -> str:
    return (inspect.getdoc(function) or function.__name__).partition("\n")[0]


def _is_trivial(vocabulary: Vocabulary, lemma: Lemma) -> bool:
    """Return whether a quantifier-free lemma follows from the declared types alone."""
    if has_quantifier(lemma.formula):
        return False
    ranges = (kind.contains(variable) for variable, kind in lemma.variables)
    return is_unsat(TRIVIALITY_RLIMIT, *vocabulary.typing(lemma.formula), *ranges, z3.Not(lemma.formula))


def history_lemma(vocabulary: Vocabulary, history: History) -> Lemma:
    """Return the lemma that the current value of a node or a link is recorded in its history variable."""
    if isinstance(history, LinkHistory):
        kinds = history.leaf.keys
        keys = [vocabulary.variable(f"part {k} of {history.leaf.name}", kind) for k, kind in enumerate(kinds)]
        formula = z3.Implies(history.is_in_transit(vocabulary, keys), history.leaf(*keys))
        return Lemma([*zip(keys, kinds, strict=True)], formula, description="What is in transit was sent.")

    node = vocabulary.node_kind
    variable = vocabulary.variable(f"holder of {history.leaf.name}", node)
    formula = history.holds_now(vocabulary, variable)
    return Lemma([(variable, node)], formula, description="What a node holds now, it has held.")


def translate_predicate(
    vocabulary: Vocabulary, function: Callable[..., Any], arguments: Sequence[Any] = ()
) -> PredicateFormula:
    translator = RuleTranslator(vocabulary)
    with translator.read_only():
        value = translator.call(function, [SELF, *arguments])

    if not isinstance(value, bool) and not (is_term(value) and z3.is_bool(value)):
        problem = f"{function.__name__}, which does not always return a truth value,"
        raise ModelMistake(f"{problem} cannot be translated for every n", REMEDY, position_of(function))
    return PredicateFormula(as_term(value), function, arguments, branches=translator.branches)


def _variable_names(function: Callable[[Any], bool]) -> Iterator[str]:
    return (f"{function.__name__} {number}" for number in count(1))


def _split_conjuncts(formula: Term) -> Iterator[Term]:
    """Split a formula into conjuncts, distributing implications and universal quantifiers over them."""
    if z3.is_and(formula):
        yield from chain.from_iterable(map(_split_conjuncts, formula.children()))
    elif z3.is_implies(formula):
        yield from (z3.Implies(formula.arg(0), part) for part in _split_conjuncts(formula.arg(1)))
    elif z3.is_quantifier(formula) and formula.is_forall():
        names, body = open_quantifier(formula)
        yield from (z3.ForAll(names, part) for part in _split_conjuncts(body))
    else:
        yield formula


def _prenex_lemma(vocabulary: Vocabulary, formula: Term, names: Iterator[str]) -> Lemma:
    """Turn the outermost universal quantifiers of ``formula`` into the variables of a lemma."""
    variables: list[tuple[Term, ScalarKind]] = []

    def strip(formula: Term, polarity: bool) -> Term:
        """Remove universal quantifiers of positive polarity and existential ones of negative polarity."""
        if not has_quantifier(formula) or majority_body(formula) is not None:
            return formula
        if z3.is_quantifier(formula) and formula.is_forall() == polarity:
            kinds = [vocabulary.kinds[formula.var_name(k)] for k in range(formula.num_vars())]
            constants = [vocabulary.variable(next(names), kind) for kind in kinds]
            variables.extend(zip(constants, kinds, strict=True))
            return strip(z3.substitute_vars(formula.body(), *reversed(constants)), polarity)
        if z3.is_and(formula) or z3.is_or(formula):
            return formula.decl()(*(strip(part, polarity) for part in formula.children()))
        if z3.is_not(formula):
            return z3.Not(strip(formula.arg(0), not polarity))
        if z3.is_implies(formula):
            return z3.Implies(strip(formula.arg(0), not polarity), strip(formula.arg(1), polarity))
        return formula

    matrix = strip(formula, True)
    return Lemma(variables, with_patterns(matrix), has_own_guards=True)
