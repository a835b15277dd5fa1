"""The SMT-LIB 2 script of a certificate from any engine: writing it, parsing it, and checking it with cvc5."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import wraps
from importlib.util import find_spec

import z3

from conclave.base.deadline import GaveUp, under_deadline
from conclave.base.numerals import plural
from conclave.base.worker import FreshWorker
from conclave.engines.smt.external_solvers import serve_cvc5
from conclave.engines.smt.limits import Limits
from conclave.engines.smt.smtlib import NotSmtLib, commands
from conclave.semantics.results.limits import Limit

BIT_BLASTING = (("bitblast", "eager"),)
QUANTIFIERS = (("full-saturate-quant", "true"), ("arrays-exp", "true"))
"""Options of cvc5 for scripts about bit-vectors, and for scripts with quantifiers and sets."""

INTERLEAVED = (*QUANTIFIERS, ("enum-inst-interleave", "true"), ("rlimit-per", "30000"))
"""A short attempt that also tries terms which match no pattern. Otherwise, endless matching may keep cvc5 from them."""


@dataclass(frozen=True)
class Obligation:
    """A proof obligation: formulas in SMT-LIB whose conjunction must be unsatisfiable."""

    name: str
    parts: tuple[str, ...]

    @property
    def assertions(self) -> list[str]:
        return [f"(assert {part})" for part in self.parts]


def echoed(name: str) -> str:
    """Return ``name`` as it appears in an ``echo`` command, whose string cannot contain a double quote."""
    return name.replace('"', "'")


@dataclass(frozen=True)
class ProofScript:
    """The logic, declarations and definitions (``preamble``), and the obligations that use them.

    ``consistency``: a last question, which must be ``sat``. ``read`` takes it for an obligation.
    """

    preamble: Sequence[str]
    obligations: Sequence[Obligation]
    consistency: Obligation | None = None

    @property
    def questions(self) -> list[Obligation]:
        return [*self.obligations, *filter(None, [self.consistency])]

    def text(self, header: Sequence[str] = ()) -> str:
        """Format the script after the comments in ``header``. A solver must answer ``unsat`` to each obligation."""
        lines = [*header, *self.preamble]
        for obligation in self.questions:
            lines += ["(push 1)", f'(echo "{echoed(obligation.name)}")', *obligation.assertions]
            lines += ["(check-sat)", "(pop 1)"]
        return "\n".join([*lines, ""])

    @staticmethod
    def read(text: str) -> ProofScript:
        """Parse a script. Raise ``NotSmtLib`` if an assertion has no ``check-sat``."""
        preamble = list[str]()
        obligations = list[Obligation]()
        parts = list[str]()
        name = ""

        for keyword, command in commands(text):
            if keyword.startswith(("set-logic", "declare-", "define-")):
                preamble.append(command)
            elif keyword == "echo":
                name = command.partition('"')[2].rpartition('"')[0]
            elif keyword == "assert":
                parts.append(command.partition(keyword)[2][:-1].removeprefix(" "))
            elif keyword == "check-sat":
                obligations.append(Obligation(name, tuple(parts)))
                parts = []
                name = ""
            elif parts:
                raise NotSmtLib(f"{keyword} stands between an assertion and its check-sat")

        if parts:
            raise NotSmtLib("its last assertion has no check-sat")
        return ProofScript(preamble, obligations)

    def check_with_cvc5(self, limits: Limits, attempts: Sequence[Sequence[tuple[str, str]]] = (BIT_BLASTING,)) -> str:
        """Recheck with cvc5, if installed and wanted, the obligations that Z3 has proved. Return a summary.

        ``attempts`` has the options to try, each if the one before it ends with ``unknown``.
        Raise ``Refused`` if cvc5 answers anything but ``unsat``, and ``Undecided`` if it does not finish.
        """
        proved = f"{plural(len(self.obligations), 'obligation')} proved by Z3"
        if limits.needs_cvc5 is False:
            return proved
        if find_spec("cvc5") is None:
            return f"{proved}; cvc5 is not installed"

        try:
            with under_deadline(limits), FreshWorker("cvc5", serve_cvc5) as cvc5:
                for obligation in self.obligations:
                    query = "\n".join([*self.preamble, *obligation.assertions, "(check-sat)"])
                    for options in attempts:
                        output = cvc5.ask(query, options)
                        if not output.startswith("unknown"):
                            break
                    if output != "unsat":
                        raise Refused(f"cvc5 answers {output}")
        except GaveUp as error:
            raise Undecided(f"cvc5 did not decide all obligations: {error}") from None
        return f"{proved} and cvc5"


@dataclass(frozen=True)
class CertificateCheck:
    """Whether a certificate is accepted, why, and what its proof leaves out."""

    accepted: bool
    reason: str
    limits: tuple[Limit, ...] = ()


class Refused(Exception):
    """A certificate is not accepted. The message gives the reason."""


class Undecided(Refused):
    """cvc5 has neither proved nor refuted an obligation."""


def certificate_check[**P](verify: Callable[P, str | CertificateCheck]) -> Callable[P, CertificateCheck]:
    """Wrap a verifier that may return a mere summary or raise, so that it returns a ``CertificateCheck``."""

    @wraps(verify)
    def check(*arguments: P.args, **keywords: P.kwargs) -> CertificateCheck:
        try:
            result = verify(*arguments, **keywords)
        except Undecided as refusal:
            return CertificateCheck(False, f"{refusal}. Z3 has proved them; --solver z3 accepts that")
        except Refused as refusal:
            return CertificateCheck(False, str(refusal))
        except (NotSmtLib, z3.Z3Exception) as error:
            return CertificateCheck(False, f"the certificate cannot be read: {error}")
        except GaveUp as error:
            return CertificateCheck(False, f"Z3 did not decide all obligations: {error}")
        return CertificateCheck(True, result) if isinstance(result, str) else result

    return check
