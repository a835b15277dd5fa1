"""Certificates: accepted as they are, refused when anything in them that matters has been changed."""

from __future__ import annotations

import re
from functools import cache

import pytest

from conclave.base.errors import UsageError
from conclave.engines.smt.certificate import CertificateSubject, certificate, parse_subject
from conclave.engines.smt.certificate_check import verify
from conclave.engines.smt.encoding import Encoding
from conclave.engines.smt.goal import SafetyGoal
from conclave.engines.smt.limits import Limits
from conclave.engines.smt.script import CertificateCheck
from conclave.language.parameter_text import instantiate, parse_parameters
from conclave.loading.find_model import find_model
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.results.verdict import Outcome
from tests.editing import edited
from tests.engines.smt.listed_proofs import listed_proof
from tests.engines.smt.mutants import PROPERTIES

ORIGIN = CertificateSubject("chang-roberts", ("n=3",), "one leader")


@cache
def goal_of(origin: CertificateSubject) -> SafetyGoal:
    of = find_model(origin.model)
    model = instantiate(of, parse_parameters(of, origin.parameters))
    prop = PROPERTIES[origin.property]
    system = compile_model(model, [prop])
    return SafetyGoal(Encoding(system), system.predicates[0], prop.scope)


@pytest.fixture(scope="module")
def text() -> str:
    goal = goal_of(ORIGIN)
    found = listed_proof(goal)
    assert found is not None and found.outcome is Outcome.HOLDS and found.invariant is not None
    return certificate(goal, found.invariant, ORIGIN)


def check(text: str) -> CertificateCheck:
    return verify(text, goal_of(parse_subject(text)), Limits())


def test_accepted(text: str) -> None:
    found = check(text)
    assert found.accepted, found.reason
    assert "by Z3" in found.reason
    assert len(re.findall(r"\(check-sat\)", text)) == 8
    assert found.reason.startswith("8 obligations proved")


def test_cvc5_checks_too(text: str) -> None:
    pytest.importorskip("cvc5")
    assert check(text).reason.endswith("by Z3 and cvc5")


def test_names_are_those_of_the_model(text: str) -> None:
    assert "|identity[0]|" in text
    assert "|on_identity(i=1, sender=0)|" in text
    assert parse_subject(text) == ORIGIN


def without_lemmas(text: str) -> str:
    """The invariant without what follows the property in it: one lemma less may still do."""
    head, tail = text.split("  ))\n\n; what is to be shown", 1)
    lines = head.split("\n")
    last = max(k for k, line in enumerate(lines) if line.startswith("    (good "))
    return "\n".join(lines[: last + 1]) + "\n  ))\n\n; what is to be shown" + tail


TAMPERED = {
    "the lemmas left out": without_lemmas,
    "nothing but true": lambda text: edited(
        re.sub(r"(define-fun invariant \(.*\) Bool\n  \(and true)", r"\1 (or true", text),
        "; what is to be shown",
        ")\n; what is to be shown",
    ),
    "nothing is initial": lambda text: re.sub(r"(define-fun initial \(.*\) Bool\n  \(and) true", r"\1 false", text),
    "everything is good": lambda text: re.sub(r"(define-fun good \(.*\) Bool\n  \()and", r"\1or", text),
    "a step less": lambda text: re.sub(r"(define-fun \|stand\(i=1\)\| \(.*\) Bool\n  \(and) true", r"\1 false", text),
    "a question less": lambda text: text.rsplit("(push 1)", 1)[0],
    "a question twice": lambda text: text + "(push 1)" + text.rsplit("(push 1)", 1)[1],
    "a weaker question": lambda text: edited(text, '(echo "safety")', '(echo "safety")\n(assert false)'),
    "assumed for all questions": lambda text: edited(text, "(push 1)", "(assert false)\n(push 1)", 1),
    "two invariants": lambda text: edited(text, "(push 1)", "(define-fun invariant () Bool false)\n(push 1)", 1),
    "a command of another kind": lambda text: text + "(exit)\n",
    "cut off": lambda text: text[:-40],
    "no text at all": lambda text: text.split("(set-logic", 1)[0],
    "fewer nodes": lambda text: edited(text, "; parameters: n=3", "; parameters: n=2"),
    "another property": lambda text: edited(text, "; property: one leader", "; property: some leader"),
    "another environment": lambda text: edited(text, "; parameters: n=3", "; parameters: n=3 restarts=1 crashes=1"),
}


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize("how", TAMPERED)
def test_tampered(text: str, how: str) -> None:
    changed = TAMPERED[how](text)
    assert changed != text
    found = check(changed)
    assert not found.accepted
    assert found.reason


@pytest.mark.parametrize("text", ["", "(check-sat)", "; Conclave certificate, form 1: an inductive invariant\n"])
def test_malformed_certificates_are_refused(text: str) -> None:
    with pytest.raises(UsageError):
        check(text)


def test_no_time_left_is_no_acceptance(text: str) -> None:
    found = verify(text, goal_of(ORIGIN), Limits(seconds=0))
    assert not found.accepted
    assert "did not decide" in found.reason
