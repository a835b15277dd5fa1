"""A proof confirmed by Z3, on an encoding that is made anew; and the same as a certificate that any solver reads."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from typing import Any

import z3

from conclave.base.cores import usable_cores
from conclave.bdd.encoding import Encoding
from conclave.bdd.obligations import Obligation, Obligations
from conclave.bdd.proof import TITLE, Argument, Diagram, Kind, Proof, Rank
from conclave.bdd.questions import Confirmation, ask
from conclave.bdd.simulation import Simulation, leaves_invariant
from conclave.bdd.subject import Subject
from conclave.bdd.variables import Unsupported
from conclave.language.sizes import enlarged
from conclave.smt.certificate import Origin, header
from conclave.smt.certificate_check import CertificateCheck
from conclave.smt.limits import Limits
from conclave.smt.smtlib import NotSmtLib, commands
from conclave.smt.solvers import session

_PROOF = "; proof: "


class Script:
    """All obligations of a proof. Raises ``LookupError`` if the proof names what the subject lacks."""

    def __init__(self, subject: Subject, proof: Proof) -> None:
        self._subject, self._proof = subject, proof
        self.encoding = encoding = Encoding(subject.system, subject.has_sets)
        cells = {subject.system.cells[link].name: link for link in encoding.alphabets}
        encoding.admit([(cells[name], m) for name, messages in proof.alphabets.items() for m in messages])
        claims = [subject.claims[name] for name in proof.arguments]
        with session():
            own = Obligations(encoding, proof, claims, subject.room is not None)
            simulation = Simulation(encoding)
            self.preamble = [*own.preamble(), *simulation.preamble()]
        subject.demand_any_capacity(encoding)
        self.questions = [*simulation.questions, *own.questions]

    def confirmed(self, limits: Limits, threads: int | None = None) -> Confirmation:
        """What random runs and Z3 say. threads: by default, one for each core."""
        step = leaves_invariant(self.encoding, self._proof.invariant)
        if step:
            return Confirmation(0, len(self.questions), f"a random run, at {step}")
        return ask(self.preamble, self.questions, limits, threads or usable_cores())

    def certificate(self, origin: Origin) -> str:
        """The script as text. The proof stands in it a second time, as data from which it can be made anew."""
        about = {"room": self._subject.room, "sizes": dict(enlarged(self._subject.system.model))}
        data = json.dumps({**about, **_plain(self._proof)}, separators=(",", ":"))
        lines = [*header(TITLE, origin), _PROOF + data, "(set-logic QF_BV)", *self.preamble]
        return "\n".join([*lines, "; what is to be shown: unsat throughout", *_asked(self.questions), ""])


def _asked(questions: Sequence[Obligation]) -> Iterator[str]:
    for one in questions:
        yield from ("(push 1)", f'(echo "{one.name.replace(chr(34), chr(39))}")')
        yield from (f"(assert {part})" for part in one.parts)
        yield from ("(check-sat)", "(pop 1)")


# Certificates that are read.


def proof_in(text: str) -> tuple[Proof, int | None, dict[str, int]]:
    """The proof in a certificate, the room of its counters, and the sizes that were found. Raises ``NotSmtLib``."""
    try:
        data = json.loads(next(line for line in text.splitlines() if line.startswith(_PROOF)).removeprefix(_PROOF))
        arguments = {name: [_argument(one) for one in given] for name, given in data["arguments"].items()}
        alphabets = {name: [int(m) for m in messages] for name, messages in data["alphabets"].items()}
        sizes = {name: int(size) for name, size in data["sizes"].items()}
        return Proof(alphabets, _diagram(data["invariant"]), arguments), data["room"] and int(data["room"]), sizes
    except (StopIteration, ValueError, LookupError, TypeError, AttributeError):
        raise NotSmtLib(f"its line '{_PROOF.strip()}' is missing or damaged") from None


def verify(text: str, subject: Subject, proof: Proof, limits: Limits) -> CertificateCheck:
    """Whether the proof in a certificate proves the claims of a subject, and the script itself asks nothing false."""
    try:
        if proof.arguments.keys() != subject.claims.keys():
            raise LookupError(", ".join(subject.claims))
        script, given = Script(subject, proof), list(commands(text))
        found = script.confirmed(limits)
        # Another version may compile a step to other terms, so the file need not say the same in the same words.
        if found.proved == found.count and given != list(commands(script.certificate(Origin("", (), "")))):
            preamble = [line for name, line in given if name.startswith(("declare-", "define-"))]
            own = ask(preamble, _read(given), limits, usable_cores())
            found = found if own.proved == own.count > 0 else own
    except (NotSmtLib, z3.Z3Exception) as problem:
        return CertificateCheck(False, f"the certificate cannot be read: {problem}")
    except (LookupError, Unsupported) as problem:
        return CertificateCheck(False, f"the proof does not fit the model: {problem}")
    if found.stopped is not None:
        return CertificateCheck(False, f"Z3 did not decide all obligations: {found.stopped}")
    if found.refuted or not found.count:
        return CertificateCheck(False, f"an obligation fails: {found.refuted or 'the script has none'}")
    sets = ", for links without a capacity" if proof.alphabets else ""
    return CertificateCheck(True, f"{found.count} obligations proved by Z3{sets}")


def _read(script: Sequence[tuple[str, str]]) -> list[Obligation]:
    found, parts, title = list[Obligation](), list[str](), ""
    for name, text in script:
        if name == "echo":
            title = text.partition('"')[2].rpartition('"')[0]
        elif name == "assert":
            parts.append(text.removeprefix("(").lstrip().removeprefix("assert").removesuffix(")"))
        elif name == "check-sat":
            found.append(Obligation(f"{title} (question {len(found) + 1} of the script)".lstrip(), tuple(parts)))
            parts, title = [], ""
    return found


def _plain(value: Any) -> Any:
    if isinstance(value, Diagram):
        return [value.root, value.nodes]
    if isinstance(value, Proof | Argument | Rank):
        return {name: _plain(part) for name, part in vars(value).items()}
    if isinstance(value, dict):
        return {name: _plain(part) for name, part in value.items()}
    return (
        value.value if isinstance(value, Kind) else [*map(_plain, value)] if isinstance(value, list | tuple) else value
    )


def _diagram(data: Any) -> Diagram:
    root, nodes = int(data[0]), tuple((str(name), int(k), int(a), int(b)) for name, k, a, b in data[1])
    is_ordered = all(0 <= child < at for at, node in enumerate(nodes, start=2) for child in node[2:])
    if not is_ordered or not 0 <= root < len(nodes) + 2:
        raise ValueError(root)
    return Diagram(nodes, root)


def _argument(data: Any) -> Argument:
    ranks = (
        Rank(Kind(one["kind"]), _diagram(one["where"]), one["states"] and _diagram(one["states"]), str(one["name"]))
        for one in data["ranks"]
    )
    return Argument(data["region"] and _diagram(data["region"]), tuple(ranks), bool(data["is_general"]))
