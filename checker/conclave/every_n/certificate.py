"""Certificates: a proof for every number of nodes as an SMT-LIB 2 script that any solver can check.

Only the lemmas are taken from a certificate, as formulas. The script that they belong to is written anew from the
model; this is what solvers are asked, and a certificate of the same ``TRANSLATION`` has to be the same, word by word.
What is shown of a lemma is the very formula that is assumed elsewhere.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import chain, count, repeat

import z3

from conclave.base.deadline import GaveUp, until
from conclave.every_n.admitted_forms import admitted
from conclave.every_n.invariants.answers import impossible
from conclave.every_n.invariants.lemmas import Lemma
from conclave.every_n.invariants.proof import Proof
from conclave.every_n.termination.endings import Question
from conclave.every_n.translation.signature import Term, opened, within
from conclave.every_n.translation.steps import Rules, Step
from conclave.every_n.validation.findings import NotValidated
from conclave.smt.certificate import Origin, header
from conclave.smt.certificate_check import CertificateCheck, preamble, questions, second_word
from conclave.smt.limits import Limits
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
    return "\n".join([*header(title, origin), *_script(rules, said, used, [one for one, _ in answers])]) + "\n"


def verify(
    text: str,
    rules: Rules,
    goal: Lemma | None,
    limits: Limits,
    asked: Sequence[Question] = (),
    validate: Callable[[Sequence[Lemma]], object] = lambda _: None,
) -> CertificateCheck:
    """Check a certificate against the model and the property that it names; never raises for a bad one.

    goal: a property of states; None for one of runs, of which ``asked`` has to be shown. validate: compares the
    formulas with the model, given the lemmas.
    """
    try:
        script = list(commands(text))
        lemmas = [part.partition(" Bool\n")[2][:-1] for name, part in script if _is_lemma(name, part)]
        said = {} if goal is None else {PROPERTY: statement(goal.everywhere, 0)}
        said |= {f"lemma {k + 1}": _read(rules, one, k + 1) for k, one in enumerate(lemmas)}
        asserted = {f"(assert {symbol(name)})": name for name in said}
        used = [[asserted[one] for one in question if one in asserted] for question in questions(script)]
        is_current = any(words(part) == words(TRANSLATION) for _, part in script)
        if not is_current:  # the questions may be others, or in another order
            names = [_echo(one) for one in _questions(rules, said, asked)]
            told = [part for name, part in script if name == "echo"]
            used = [_used_for(name, told, used) or [*said] for name in names]
        demanded = list(commands("\n".join(_script(rules, said, used, asked))))
        if is_current and [words(part) for _, part in demanded] != [words(part) for _, part in script]:
            return CertificateCheck(False, "it says or asks other things than the model demands")
        with until(limits):
            proved = [_needed(preamble(demanded), question) for question in questions(demanded)]
            if None in proved:
                return CertificateCheck(False, "Z3 does not find that the lemmas prove the property")
            validate([Lemma((), one.formula) for one in said.values()])
    except NotValidated as problem:
        return CertificateCheck(False, f"the formulas are not known to be what the model does: {problem}")
    except (NotSmtLib, z3.Z3Exception) as problem:
        return CertificateCheck(False, f"the certificate cannot be read: {problem}")
    except GaveUp as problem:
        return CertificateCheck(False, f"Z3 did not decide all obligations: {problem}")
    short = [(name, part) for name, part in demanded if name not in ("push", "assert", "check-sat")]
    for question in proved:
        short += [("push", "(push 1)"), *(("assert", one) for one in question or ()), ("check-sat", "(check-sat)")]
    found = second_word(short, len(proved), limits, (("full-saturate-quant", "true"), ("arrays-exp", "true")))
    anew = "" if is_current else "; an earlier version wrote the file, so only its lemmas were read"
    return replace(found, reason=found.reason + anew)


def _used_for(echo: str, told: Sequence[str], used: Sequence[Sequence[str]]) -> list[str]:
    """The lemmas that a certificate assumes in the questions with some name."""
    return list(dict.fromkeys(name for one, names in zip(told, used, strict=False) if one == echo for name in names))


def _needed(before: Sequence[str], question: Sequence[str]) -> Sequence[str] | None:
    """What of a question suffices for the answer "unsat"; None if Z3 does not find it.

    The second solver gets no more than that: it goes astray sooner than Z3 among facts that lead nowhere.
    """
    names = [f"part {k}" for k in range(len(question))]
    parts = [
        f"(declare-const {symbol(name)} Bool)\n(assert (=> {symbol(name)} {one.removeprefix('(assert')[:-1]}))"
        for name, one in zip(names, question, strict=True)
    ]
    needed = impossible("\n".join([*before, *parts]), names)
    if needed is not None:
        return [one for name, one in zip(names, question, strict=True) if name in needed]
    return question if impossible("\n".join([*before, *question])) is not None else None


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
) -> Iterator[str]:
    """What is to be shown of the property and its lemmas: each question must be answered by ``unsat``.

    used: for each question the names of those that are taken for true, before the step if there is one. asked: what
    has to be shown besides. There, bound variables have names by their place: Z3 may exchange those of equal formulas.
    """
    yield "(set-logic ALL)"
    yield TRANSLATION
    every = _questions(rules, said, asked)
    if asked:
        every = [replace(one, formulas=[statement(part, 0).formula for part in one.formulas]) for one in every]
    axioms = [statement(one, 0).formula for one in rules.axioms] if asked else rules.axioms
    everything = [formula for one in every for formula in one.formulas]
    yield from _declarations([*rules.axioms, *(one.formula for one in said.values()), *everything])
    for name, lemma in said.items():
        yield f"(define-fun {symbol(name)} () Bool\n{lemma.formula.sexpr()})"
    at_first = {f"{rules.initially.name} keeps: {name}" for name in said}
    for one, known in zip(every, chain(used, repeat(())), strict=False):
        yield f"(push 1)\n{_echo(one)}"
        yield from (f"(assert {symbol(name)})" for name in known if one.name not in at_first)
        for formula in (*axioms, *one.formulas):
            yield f"(assert {formula.sexpr()})"
        yield "(check-sat)\n(pop 1)"


def _questions(rules: Rules, said: Mapping[str, Statement], asked: Sequence[Question]) -> list[Question]:
    every = list(asked)
    for name, lemma in said.items():
        for step in (rules.initially, *rules.steps):
            every.append(Question(f"{step.name} keeps: {name}", "", [step.guard, *lemma.broken_after(step)]))
    return every


def _echo(question: Question) -> str:
    return f'(echo "{question.name.replace(chr(34), chr(39))}")'


def _declarations(formulas: Sequence[Term]) -> Iterator[str]:
    """The declarations of all that formulas speak of."""
    solver = z3.Solver()
    solver.add(*formulas)
    yield from (part for name, part in commands(solver.to_smt2()) if name.startswith("declare-"))


def _read(rules: Rules, text: str, number: int) -> Statement:
    """The lemma that a text says, about nothing but what the model knows."""
    symbols = [one.decl() for one in within(z3.And(rules.axioms)) if z3.is_app(one)]
    known = {one.name(): one for one in symbols if one.kind() == z3.Z3_OP_UNINTERPRETED}
    known |= {leaf.name: leaf.function for leaf in rules.leaves.values()}
    kinds = (kind.sort for leaf in rules.leaves.values() for kind in (*leaf.keys, leaf.value))
    kinds = (sort.domain() if sort.kind() == z3.Z3_ARRAY_SORT else sort for sort in kinds)
    sorts = {sort.name(): sort for sort in kinds if sort.kind() == z3.Z3_DATATYPE_SORT}
    return statement(admitted(text, known, sorts), number)
