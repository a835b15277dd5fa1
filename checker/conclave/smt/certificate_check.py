"""Certificates checked: against the model that they name, and by a second solver.

The obligations are made anew from the model, with nothing but the invariant taken from the file, and proved by Z3. The
file itself is refused if it differs in anything but the invariant from the one that would be written for the model,
unless a definition says the same in other words; so that what cvc5 is asked, where it is installed, is the same.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from importlib.util import find_spec

import z3

from conclave.base.apart import Apart
from conclave.base.deadline import GaveUp, until, within
from conclave.smt.certificate import Origin, call, certificate, definition
from conclave.smt.cvc5_solver import Cvc5
from conclave.smt.goal import Goal
from conclave.smt.limits import Limits
from conclave.smt.numbers import Term, simplified
from conclave.smt.obligations import first_unmet, obligations
from conclave.smt.smtlib import NotSmtLib, commands, defined_name, sort_of, symbol, words
from conclave.smt.solvers import session
from conclave.smt.variables import StateVector

Script = Sequence[tuple[str, str]]
"""The commands of a certificate: the name and the whole text of each."""


@dataclass(frozen=True)
class CertificateCheck:
    """Whether a certificate is accepted, and in a sentence why or why not."""

    accepted: bool
    reason: str


def verify(text: str, goal: Goal, limits: Limits) -> CertificateCheck:
    """Check a certificate against the property of the model that it names; never raises for a bad one."""
    try:
        script = list(commands(text))
        with session(), until(limits):
            difference = _difference(script, goal, limits)
            if difference is not None:
                return CertificateCheck(False, difference)
            made = obligations(goal, _invariant(script, goal), goal.encoding.vector("'"))
            unmet = first_unmet(made, limits)
        if unmet is not None:
            return CertificateCheck(False, f"{unmet} fails: the invariant does not prove the property")
    except (NotSmtLib, z3.Z3Exception) as problem:
        return CertificateCheck(False, f"the certificate cannot be read: {problem}")
    except GaveUp as problem:
        return CertificateCheck(False, f"Z3 did not decide all obligations: {problem}")
    return second_word(script, len(made), limits)


def _difference(script: Script, goal: Goal, limits: Limits) -> str | None:
    """What a script says or asks that the model does not demand; None if there is nothing but the invariant."""
    demanded = list(commands(certificate(goal, [], Origin("", (), ""))))
    if len(script) != len(demanded):
        return f"the certificate has {len(script)} commands; the model demands {len(demanded)}"
    for (name, mine), (other, text) in zip(demanded, script, strict=True):
        if name != other:
            return f"the certificate has {other} where the model demands {name}"
        if words(mine) == words(text):
            continue
        if name != "define-fun" or defined_name(mine) != defined_name(text):
            return f"the certificate has {' '.join(text.split())[:80]} where the model demands something else"
        if defined_name(mine) != "invariant" and not _same(mine, text, goal, limits):
            return f"what the certificate takes for {defined_name(text)} is not what the model says"
    return None


def _same(mine: str, text: str, goal: Goal, limits: Limits) -> bool:
    """Whether two definitions of the same name mean the same."""
    vectors = [goal.encoding.now, goal.encoding.vector("'")]
    name = defined_name(mine)
    arguments = vectors[:1] if name in ("initial", "good") else vectors
    meant, said = (_parse([_declarations(vectors), one, f"(assert {call(name, *arguments)})"]) for one in (mine, text))
    solver = limits.plain_solver()
    solver.add(meant != said)
    return not limits.holds(solver)


def _declarations(vectors: Sequence[StateVector]) -> str:
    return "\n".join(
        f"(declare-const {symbol(str(term))} {sort_of(term)})" for vector in vectors for term in vector.terms
    )


def _invariant(script: Script, goal: Goal) -> Term:
    """The invariant that a certificate defines, as a term over ``now``; ``good`` in it is that of the model."""
    now = goal.encoding.now
    good = "\n".join(definition("good", [now], [simplified(z3.Not(goal.bad))]))
    text = next(text for name, text in script if name == "define-fun" and defined_name(text) == "invariant")
    return _parse([_declarations([now]), good, text, f"(assert {call('invariant', now)})"])


def _parse(parts: Sequence[str]) -> Term:
    return z3.And(list(z3.parse_smt2_string("\n".join(parts))))


# A second solver.


def questions(script: Script) -> Iterator[list[str]]:
    """What is asserted in each question of a script."""
    current: list[str] = []
    for name, text in script:
        if name == "push":
            current = []
        elif name == "assert":
            current.append(text)
        elif name == "check-sat":
            yield current


def preamble(script: Script) -> list[str]:
    """What a script says before its questions."""
    return [text for name, text in script if name.startswith(("set-logic", "declare-", "define-"))]


def second_word(
    script: Script, count: int, limits: Limits, options: Sequence[tuple[str, str]] = (("bitblast", "eager"),)
) -> CertificateCheck:
    """What cvc5 says of the questions, where it is installed."""
    proved = f"{count} obligations proved"
    if find_spec("cvc5") is None:
        return CertificateCheck(True, f"{proved} by Z3; cvc5 is not installed")
    before, cvc5 = preamble(script), Apart(Cvc5)
    try:
        with within(limits):
            for question in questions(script):
                answer = cvc5.call("answer", "\n".join([*before, *question, "(check-sat)"]), options)
                if answer != "unsat":
                    return CertificateCheck(False, f"cvc5 answers {answer}")
    except GaveUp as problem:
        return CertificateCheck(False, f"cvc5 did not decide all obligations: {problem}")
    finally:
        cvc5.close()
    return CertificateCheck(True, f"{proved} by Z3 and cvc5")
