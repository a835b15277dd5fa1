"""Writes and verifies the certificate of an invariant of zones.

The file is an SMT-LIB script with a definition for each formula, and with the obligations about clocks. Its comments
list the locations. The verifier reads only the invariant, and derives the obligations from the model again.
"""

import re
from importlib.util import find_spec

from conclave.base.deadline import GaveUp, under_deadline
from conclave.base.numerals import plural
from conclave.base.worker import FreshWorker
from conclave.engines.smt.certificate import CertificateSubject, header
from conclave.engines.smt.external_solvers import serve_cvc5
from conclave.engines.smt.limits import Limits
from conclave.engines.smt.numbers import Term
from conclave.engines.smt.script import CertificateCheck, ProofScript, Refused, Undecided, certificate_check
from conclave.engines.smt.smtlib import NotSmtLib
from conclave.engines.timed_smt.encoding import TimedEncoding
from conclave.engines.timed_smt.invariant import TIED, ClockFormula, ZoneInvariant
from conclave.engines.timed_smt.locations import cell_widths
from conclave.engines.timed_smt.obligations import FORMULA_NAME, LOGIC, ZoneProof

TITLE = "; Conclave certificate, form 1: an invariant of zones"

_AT_HORIZON = "; a bound of the model may cut off a step"
_VARIABLE = re.compile(rf"{TIED}|x\d+_\d+")
_LOCATION = re.compile(rf"; location ([0-9a-f]+): ({FORMULA_NAME.pattern})")
_DEFINITION = re.compile(rf"\(define-fun ({FORMULA_NAME.pattern}) \(((?: ?\(\w+ \w+\))*)\) Bool ([-+<=>() \w]+)\)")


def certificate_text(proof: ZoneProof, subject: CertificateSubject) -> str:
    """Return the certificate of a proof that Z3 has confirmed."""
    invariant = proof.invariant
    comments = [*header(TITLE, subject), _layout(proof.encoding)]
    if invariant.reaches_horizon:
        comments.append(_AT_HORIZON)
    comments += (f"; location {code:x}: {name}" for code, name in invariant.locations.items())
    comments.append("; Each x is the age of a timer, message, stall or outage in ticks. To be shown: unsat throughout.")
    return ProofScript([LOGIC, *proof.preamble(invariant.formulas)], proof.obligations).text(comments)


@certificate_check
def verify(text: str, encoding: TimedEncoding, violation: Term, limits: Limits) -> CertificateCheck:
    """Check that the invariant of a certificate rules out a violation in the encoding."""
    lines = text.splitlines()
    if _layout(encoding) not in lines:
        raise Refused("its locations do not have the variables of this model")
    proof = ZoneProof(encoding, violation, _parse_invariant(lines))
    with under_deadline(limits):
        proof.prove(limits)
        solvers = _confirm_with_cvc5(proof, limits)
    horizon = encoding.now.system.horizon if proof.invariant.reaches_horizon else ()
    return CertificateCheck(True, f"{plural(len(proof.obligations), 'obligation')} proved by {solvers}", horizon)


def _layout(encoding: TimedEncoding) -> str:
    """Return the comment that says how to read the code of a location."""
    widths = zip(encoding.now.terms, cell_widths(encoding), strict=True)
    fields = [f"{term.decl().name()}:{width}" for term, width in widths]
    return " ".join(["; the bits of a location, from the highest:", *fields])


def _parse_invariant(lines: list[str]) -> ZoneInvariant:
    locations = {}
    formulas = {}
    for number, line in enumerate(lines, start=1):
        if match := _LOCATION.fullmatch(line):
            locations[int(match[1], 16)] = match[2]
        elif (match := _DEFINITION.fullmatch(line)) and _is_balanced(match[3]):
            formulas[match[1]] = ClockFormula(tuple(_VARIABLE.findall(match[2])), match[3])
        elif line.startswith(("; location ", "(define-fun ")):
            raise NotSmtLib(f"line {number} is neither a location nor a formula about clocks")
    if missing := set(locations.values()) - formulas.keys():
        raise NotSmtLib(f"{min(missing)} is not defined")
    return ZoneInvariant(locations, formulas, _AT_HORIZON in lines)


def _is_balanced(body: str) -> bool:
    """Return whether the parentheses match. Otherwise a body could end its definition, and add an assertion."""
    depth = 0
    for parenthesis in re.findall(r"[()]", body):
        depth += 1 if parenthesis == "(" else -1
        if depth < 0:
            return False
    return depth == 0


def _confirm_with_cvc5(proof: ZoneProof, limits: Limits) -> str:
    """Ask cvc5 if it is wanted and installed. Return which solvers have proved the obligations."""
    if limits.needs_cvc5 is False:
        return "Z3"
    if find_spec("cvc5") is None:
        return "Z3; cvc5 is not installed"
    try:
        with FreshWorker("cvc5", serve_cvc5) as cvc5:
            proof.confirm("cvc5", lambda script: cvc5.ask(script, [("incremental", "true")]))
    except GaveUp as error:
        raise Undecided(f"cvc5 did not decide all obligations: {error}") from None
    return "Z3 and cvc5"
