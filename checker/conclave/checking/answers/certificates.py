"""Writes certificates to files, together with the name and parameters that identify the model."""

from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from conclave.base.deadline import Cause
from conclave.base.outputs import FileKind, has_failed, try_output
from conclave.base.replace_file import is_shared
from conclave.language.data.stored_sizes import stored_sizes
from conclave.language.model import Model
from conclave.language.parameter_text import shown_parameters
from conclave.semantics.requests.request import Request
from conclave.semantics.results.notes import CertificateNote, certificate_note
from conclave.semantics.results.verdict import Run, Verdict

if TYPE_CHECKING:
    from conclave.engines.smt.certificate import CertificateSubject

CertificateWriter = Callable[["CertificateSubject"], str]

SIZE_PREFIX = "size:"
"""Marks an open size among the parameters of a certificate."""


def subject_with_sizes(name: str, model: Model, property_name: str) -> CertificateSubject:
    """Return the subject of a certificate about one configuration."""
    from conclave.engines.smt.certificate import CertificateSubject

    settings = tuple(f"{parameter}={value}" for parameter, value in shown_parameters(model).items())
    settings += tuple(f"{SIZE_PREFIX}{size}={value}" for size, value in stored_sizes(model).items())
    return CertificateSubject(name, settings, property_name)


def parameters_except_n(model: Model) -> dict[str, str]:
    """Return the parameters that stay fixed in a proof for every number of nodes."""
    return {name: value for name, value in shown_parameters(model).items() if name != "n"}


def write_every_n_certificate(
    path: Path, request: Request, verdict: Verdict, render: CertificateWriter
) -> tuple[Verdict, str]:
    """Write the certificate of an every-n proof. Return the updated verdict and a note for the user."""
    from conclave.engines.smt.certificate import CertificateSubject
    from conclave.engines.smt.smtlib import NotSmtLib

    settings = (f"{name}={value}" for name, value in parameters_except_n(request.model).items())
    try:
        save_certificate(path, render(CertificateSubject(request.name, tuple(settings), verdict.property)))
    except NotSmtLib as problem:
        return verdict, f"no certificate is written: {problem}"
    return replace(verdict, certificate=path), certificate_note(path)


def save_certificate(path: Path, text: str) -> None:
    try_output(path, text, FileKind.CERTIFICATE)


def without_unwritten_certificate(result: Run, path: Path) -> Run:
    """Remove all mention of a certificate that could not be written."""
    if not has_failed(path):
        return result
    notes = tuple(note for note in result.notes if not isinstance(note, CertificateNote))
    return replace(result, notes=notes, verdicts=tuple(replace(one, certificate=None) for one in result.verdicts))


def without_overturned_certificates(earlier: Run, revised: Run) -> Run:
    """Delete the certificate that the engine has just written, if a further question overturns the proof."""
    for proof in earlier.verdicts:
        path = proof.certificate
        if path is None or not _is_overturned(revised.verdict(proof.property)):
            continue
        if path.is_file() and not (path.is_symlink() or is_shared(path) or has_failed(path)):
            path.unlink()
        notes = [note for note in revised.notes if not (isinstance(note, CertificateNote) and note.path == path)]
        notes.append(f"no certificate is kept: {proof.property} is proved only within limits that hide this result")
        revised = replace(revised, notes=tuple(dict.fromkeys(notes)))
    return revised


def _is_overturned(verdict: Verdict) -> bool:
    """A question that has merely run out of time says nothing against a proof."""
    return not verdict.is_proof and verdict.cause in (None, Cause.HORIZON, Cause.INCONCLUSIVE)
