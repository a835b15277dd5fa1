"""Certificates, written to files, with what is needed to find the model again."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING

from conclave.base.errors import UsageError
from conclave.base.replace_file import replace_file
from conclave.language.model import Model
from conclave.language.parameter_words import shown_parameters
from conclave.language.properties import Property
from conclave.language.sizes import enlarged
from conclave.runs.request import Request

if TYPE_CHECKING:
    from conclave.smt.certificate import Origin
    from conclave.smt.goal import Goal
    from conclave.smt.result import SymbolicResult

SIZE = "size:"
"""Stands before the name of a size that was found, among the parameters in a certificate."""


def write_certificate(
    path: Path, name: str, model: Model, one: Property, goal: Callable[[], Goal], found: SymbolicResult
) -> str:
    """Write the certificate of a proof; where there is none to write, nothing is, and the answer says why.

    name: by which the model can be found. goal: asked only where there is something to write, since to make it may take
    long. Raises ``UsageError`` where the file cannot be written.
    """
    from conclave.runs.verdict import Outcome
    from conclave.smt.certificate import Origin, certificate

    if found.outcome is not Outcome.HOLDS:
        return f"no certificate is written: {one.name} is not proved"
    if found.invariant is None:
        return f"no certificate is written: the proof of {one.name} is not an inductive invariant"
    words = tuple(f"{parameter}={value}" for parameter, value in shown_parameters(model).items())
    words += tuple(f"{SIZE}{size}={value}" for size, value in enlarged(model).items())
    put_certificate(path, certificate(goal(), found.invariant, Origin(name, words, one.name)))
    return ""


def parameters_of(model: Model) -> dict[str, str]:
    """The parameters that a proof for every number of nodes is about: all others."""
    return {name: value for name, value in shown_parameters(model).items() if name != "n"}


def write_proof(path: Path | None, request: Request, about: str, text: Callable[[Origin], str]) -> list[str]:
    """Write the certificate of a proof for every number of nodes, if that is asked for; a note that says so."""
    from conclave.smt.certificate import Origin
    from conclave.smt.smtlib import NotSmtLib

    if path is None:
        return []
    words = (f"{name}={value}" for name, value in parameters_of(request.model).items())
    try:
        put_certificate(path, text(Origin(request.name, tuple(words), about)))
    except NotSmtLib as problem:
        return [f"no certificate is written: {problem}"]
    return [f"the certificate is in {path}"]


def put_certificate(path: Path, text: str) -> None:
    """Write a certificate; ``UsageError`` where the file cannot be written."""
    try:
        replace_file(path, text)
    except OSError as problem:
        raise UsageError(f"{path} cannot be written: {problem.strerror}") from None
