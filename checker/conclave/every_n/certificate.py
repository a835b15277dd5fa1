"""Certificates: a proof for every number of nodes as an SMT-LIB 2 script that any solver can check.

Only the lemmas are taken from a certificate, as formulas. The script that they belong to is written anew from the
model; this is what solvers are asked, and a certificate of the same ``TRANSLATION`` has to be the same, word by word.
What is shown of a lemma is the very formula that is assumed elsewhere.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import chain, count, repeat
from typing import Any

import z3

from conclave.base.deadline import until
from conclave.every_n.invariants.answers import impossible
from conclave.every_n.invariants.lemmas import Lemma
from conclave.every_n.invariants.proof import Proof
from conclave.every_n.termination.endings import Question
from conclave.every_n.translation.signature import Term, opened, within
from conclave.every_n.translation.steps import Rules, Step
from conclave.every_n.validation.findings import NotValidated
from conclave.smt.certificate import Origin, header
from conclave.smt.limits import Limits
from conclave.smt.script import QUANTIFIERS, Obligation, ProofScript, Refused, certificate_check, echoed
from conclave.smt.smtlib import NotSmtLib, commands, defined_name, symbol, words

TITLE = "; Conclave certificate, form 3: lemmas for every number of nodes"
SECOND = "; Conclave certificate, form 2: lemmas for every number of nodes"
"""Of certificates whose variables have other names. Their lemmas are read, and what is asked is written anew."""
ENDING = "; Conclave certificate, form 4: why runs end, for every number of nodes"
"""Of certificates about runs: the measures are those of the model, and no formula is the property."""

TRANSLATION = "(set-info :source |Conclave, translation 2|)"
"""Changes whenever the formulas of a model do. Of a certificate without it, the lemmas alone are read."""

PROPERTY = "property"
"""What a certificate calls the property, if it is one of states."""


OPERATORS = frozenset({
    z3.Z3_OP_TRUE, z3.Z3_OP_FALSE, z3.Z3_OP_NOT, z3.Z3_OP_AND, z3.Z3_OP_OR, z3.Z3_OP_XOR, z3.Z3_OP_IMPLIES,
    z3.Z3_OP_EQ, z3.Z3_OP_DISTINCT, z3.Z3_OP_ITE,
    z3.Z3_OP_ANUM, z3.Z3_OP_LE, z3.Z3_OP_LT, z3.Z3_OP_GE, z3.Z3_OP_GT,
    z3.Z3_OP_ADD, z3.Z3_OP_SUB, z3.Z3_OP_UMINUS, z3.Z3_OP_MUL, z3.Z3_OP_IDIV, z3.Z3_OP_MOD,
    z3.Z3_OP_SELECT, z3.Z3_OP_STORE, z3.Z3_OP_CONST_ARRAY, z3.Z3_OP_DT_CONSTRUCTOR,
})  # fmt: skip
"""Besides ``forall``, ``exists``, ``let``, and the functions of the model."""


@dataclass(frozen=True)
class Statement:
    """The property or a lemma as one formula, whose variables have names that nothing else has."""

    formula: Term

    def broken_after(self, step: Step) -> list[Term]:
        """That it is false after a step, although it was true before. Its variables stand for values that show it."""
        body = opened(self.formula)[1] if _is_general(self.formula) else self.formula
        return [*(() if step.is_first else (body,)), z3.Not(step.after(body))]


def certificate(rules: Rules, proof: Proof, origin: Origin) -> str:
    """The text of a certificate that the first formula of a proof is true of all states."""
    return _text(TITLE, origin, rules, next(iter(proof)), proof, ())


def certificate_of_runs(
    rules: Rules, answers: Sequence[tuple[Question, Sequence[Lemma]]], proof: Proof, origin: Origin
) -> str:
    """The text of a certificate that runs end as they should: for each question the lemmas that answer it."""
    return _text(ENDING, origin, rules, None, proof, answers)


def _text(
    title: str,
    origin: Origin,
    rules: Rules,
    goal: Lemma | None,
    proof: Proof,
    answers: Sequence[tuple[Question, Sequence[Lemma]]],
) -> str:
    names = {one: f"lemma {k}" for k, one in enumerate((one for one in proof if one is not goal), 1)}
    try:
        said = {name: _read(rules, one.everywhere.sexpr(), k) for k, (one, name) in enumerate(names.items(), 1)}
    except z3.Z3Exception:
        raise NotSmtLib("a lemma speaks of a number that formulas do not know exactly") from None
    if goal is not None:
        names[goal], said = PROPERTY, {PROPERTY: statement(goal.everywhere, 0), **said}
    known = [*(lemmas for _, lemmas in answers), *(lemmas for steps in proof.values() for lemmas in steps.values())]
    used = [[names[one] for one in lemmas] for lemmas in known]
    return _script(rules, said, used, [one for one, _ in answers]).text(header(title, origin))


@certificate_check
def verify(
    text: str,
    rules: Rules,
    goal: Lemma | None,
    limits: Limits,
    asked: Sequence[Question] = (),
    validate: Callable[[Sequence[Lemma]], object] = lambda _: None,
) -> str:
    """Check a certificate against the model and the property that it names.

    goal: a property of states; None for one of runs, of which ``asked`` has to be shown. validate: compares the
    formulas with the model, given the lemmas.
    """
    stored, stored_words = ProofScript.read(text), _words(text)
    lemmas = [
        command.partition(" Bool\n")[2][:-1] for keyword, command in commands(text) if _is_lemma(keyword, command)
    ]
    said = {} if goal is None else {PROPERTY: statement(goal.everywhere, 0)}
    said |= {f"lemma {k + 1}": _read(rules, one, k + 1) for k, one in enumerate(lemmas)}
    names = {symbol(name): name for name in said}
    used = [[names[part] for part in obligation.parts if part in names] for obligation in stored.obligations]
    is_current = words(TRANSLATION) in stored_words
    if not is_current:  # the questions may be others, or in another order
        assumed = defaultdict[str, dict[str, None]](dict)
        for obligation, lemma_names in zip(stored.obligations, used, strict=True):
            assumed[obligation.name] |= dict.fromkeys(lemma_names)
        used = [[*(assumed[echoed(question.name)] or said)] for question in _questions(rules, said, asked)]
    demanded = _script(rules, said, used, asked)
    if is_current and _words(demanded.text()) != stored_words:
        raise Refused("it says or asks other things than the model demands")
    with until(limits):
        cores = [_unsat_core(demanded.preamble, obligation) for obligation in demanded.obligations]
        try:
            validate([Lemma((), one.formula) for one in said.values()])
        except NotValidated as problem:
            raise Refused(f"the formulas are not known to be what the model does: {problem}") from None
    anew = "" if is_current else "; an earlier version wrote the file, so only its lemmas were read"
    return ProofScript(demanded.preamble, cores).check_with_cvc5(limits, QUANTIFIERS) + anew


def _words(text: str) -> list[list[str]]:
    return [words(command) for _, command in commands(text)]


def _unsat_core(preamble: Sequence[str], obligation: Obligation) -> Obligation:
    """The formulas of an obligation that Z3 needs to prove it. Raises ``Refused`` if Z3 finds no proof.

    cvc5 gets no more than these, since irrelevant facts lead it astray sooner than Z3.
    """
    parts = {f"part {k}": part for k, part in enumerate(obligation.parts)}
    tracked = [f"(declare-const |{name}| Bool)\n(assert (=> |{name}| {part}))" for name, part in parts.items()]
    core = impossible("\n".join([*preamble, *tracked]), [*parts])
    if core is not None:
        return replace(obligation, parts=tuple(part for name, part in parts.items() if name in core))
    if impossible("\n".join([*preamble, *obligation.assertions])) is None:
        raise Refused("Z3 does not find that the lemmas prove the property")
    return obligation


def statement(formula: Term, number: int) -> Statement:
    """A formula with names of their own for all variables that it binds."""
    numbers = count(1)

    def renamed(one: Term) -> Term:
        if not z3.is_quantifier(one):
            parts = [renamed(part) for part in one.children()]
            return one.decl()(*parts) if parts else one
        names = [z3.Const(f"v{number}.{next(numbers)}", one.var_sort(k)) for k in range(one.num_vars())]
        terms = [z3.substitute_vars(part, *reversed(names)) for part in (one.body(), *_patterns(one))]
        patterns = [z3.MultiPattern(*part.children()) for part in terms[1:]]
        return (z3.ForAll if one.is_forall() else z3.Exists)(names, renamed(terms[0]), patterns=patterns)

    return Statement(renamed(formula))


def _patterns(quantifier: Term) -> list[Term]:
    return [quantifier.pattern(k) for k in range(quantifier.num_patterns())]


def _is_general(formula: Term) -> bool:
    return bool(z3.is_quantifier(formula) and formula.is_forall())


def _is_lemma(name: str, command: str) -> bool:
    return name == "define-fun" and defined_name(command).startswith("lemma ")


def _script(
    rules: Rules, said: Mapping[str, Statement], used: Sequence[Sequence[str]], asked: Sequence[Question]
) -> ProofScript:
    """What is to be shown of the property and its lemmas: each question must be answered by ``unsat``.

    used: for each question the names of those that are taken for true, before the step if there is one. asked: what
    has to be shown besides. There, bound variables have names by their place: Z3 may exchange those of equal formulas.
    """
    every = _questions(rules, said, asked)
    if asked:
        every = [replace(one, formulas=[statement(part, 0).formula for part in one.formulas]) for one in every]
    axioms = [statement(one, 0).formula for one in rules.axioms] if asked else rules.axioms
    everything = [formula for one in every for formula in one.formulas]
    declarations = _declarations([*rules.axioms, *(one.formula for one in said.values()), *everything])
    definitions = [f"(define-fun {symbol(name)} () Bool\n{lemma.formula.sexpr()})" for name, lemma in said.items()]
    at_first = {f"{rules.initially.name} keeps: {name}" for name in said}
    obligations = []
    for question, known in zip(every, chain(used, repeat(())), strict=False):
        assumed = () if question.name in at_first else map(symbol, known)
        formulas = (formula.sexpr() for formula in (*axioms, *question.formulas))
        obligations.append(Obligation(question.name, (*assumed, *formulas)))
    return ProofScript(["(set-logic ALL)", TRANSLATION, *declarations, *definitions], obligations)


def _questions(rules: Rules, said: Mapping[str, Statement], asked: Sequence[Question]) -> list[Question]:
    every = list(asked)
    for name, lemma in said.items():
        for step in (rules.initially, *rules.steps):
            every.append(Question(f"{step.name} keeps: {name}", "", [step.guard, *lemma.broken_after(step)]))
    return every


def _declarations(formulas: Sequence[Term]) -> list[str]:
    """The declarations of all that formulas speak of."""
    solver = z3.Solver()
    solver.add(*formulas)
    return [part for name, part in commands(solver.to_smt2()) if name.startswith("declare-")]


def _read(rules: Rules, text: str, number: int) -> Statement:
    """The lemma that a text says, about nothing but what the model knows."""
    symbols = [one.decl() for one in within(z3.And(rules.axioms)) if z3.is_app(one)]
    known = {one.name(): one for one in symbols if one.kind() == z3.Z3_OP_UNINTERPRETED}
    known |= {leaf.name: leaf.function for leaf in rules.leaves.values()}
    kinds = (kind.sort for leaf in rules.leaves.values() for kind in (*leaf.keys, leaf.value))
    kinds = (sort.domain() if sort.kind() == z3.Z3_ARRAY_SORT else sort for sort in kinds)
    sorts = {sort.name(): sort for sort in kinds if sort.kind() == z3.Z3_DATATYPE_SORT}
    return statement(admitted(text, known, sorts), number)


# The forms of SMT-LIB that a lemma of a certificate may have. A step is applied to a lemma by replacing each
# application of a variable. A form that refers to a variable in another way, such as ``(_ as-array f)``, would keep
# its value from before the step. So every form that is not listed is refused.


def admitted(text: str, functions: Mapping[str, Any], enums: Mapping[str, Any]) -> Term:
    """The formula that a text says of some functions and sorts. Raises ``NotSmtLib`` or ``Z3Exception``."""
    script = f"(assert {text}\n)"
    if len(list(commands(script))) != 1:
        raise NotSmtLib("a lemma is no single formula")
    found = list(z3.parse_smt2_string(script, sorts=enums, decls=functions))
    if len(found) != 1:
        raise NotSmtLib("a lemma is no single formula")
    _check(found[0], functions, enums.values())
    return found[0]


def _check(formula: Term, functions: Mapping[str, Any], enums: Collection[Any]) -> None:
    for one in within(formula):
        sorts = [one.sort()]
        if z3.is_quantifier(one):
            if one.is_lambda():
                raise _not_admitted("lambda")
            sorts += [one.var_sort(k) for k in range(one.num_vars())]
            for term in (part for k in range(one.num_patterns()) for part in one.pattern(k).children()):
                _check(term, functions, enums)
        elif z3.is_app(one):
            name, operator = one.decl().name(), one.decl().kind()
            if operator == z3.Z3_OP_UNINTERPRETED and not (name in functions and functions[name].eq(one.decl())):
                raise NotSmtLib(f"the model does not say what {name} is")
            if operator != z3.Z3_OP_UNINTERPRETED and operator not in OPERATORS:
                raise _not_admitted(name)
        for sort in sorts:
            is_set = sort.kind() == z3.Z3_ARRAY_SORT and sort.range() == z3.BoolSort()
            if (sort.domain() if is_set else sort) not in (z3.BoolSort(), z3.IntSort(), *enums):
                raise _not_admitted(f"the sort {sort.sexpr()}")


def _not_admitted(form: str) -> NotSmtLib:
    return NotSmtLib(f"a lemma uses {form}, which certificates do not admit")
