"""Certificates of one configuration: written with what finds the model again, and checked against that model."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING, NoReturn

from conclave.base.errors import UsageError
from conclave.base.replace_file import replace_file
from conclave.bdd.proof import TITLE as DIAGRAM_TITLE
from conclave.checking.engines.bdd import demand_diagrams
from conclave.checking.find_model import find_model
from conclave.compiler.compile import compile_model
from conclave.language.model import Model
from conclave.language.parameter_words import bind, parse_parameters, shown_parameters
from conclave.language.properties import NO_MODEL_ERROR, Property, Scope, TemporalProperty
from conclave.language.sizes import enlarged, open_sizes, resized
from conclave.runs.choose import choose
from conclave.runs.request import Request

if TYPE_CHECKING:
    from conclave.smt.certificate import Origin
    from conclave.smt.certificate_check import CertificateCheck
    from conclave.smt.goal import Goal
    from conclave.smt.result import SymbolicResult

_SIZE = "size:"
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
    words += tuple(f"{_SIZE}{size}={value}" for size, value in enlarged(model).items())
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


def check_certificate(
    path: Path, name: str | None = None, seconds: float | None = None
) -> tuple[Origin, CertificateCheck]:
    """What the certificate in a file is about, and whether it is accepted.

    name: where to find the model, by default what the certificate says. seconds: the time limit for Z3. Raises
    ``UsageError`` where the file or its model cannot be found, ``ModelMistake`` where the model is no model any more.
    """
    from conclave.every_n.certificate import ENDING, SECOND, TITLE
    from conclave.smt.certificate import origin_in
    from conclave.smt.certificate_check import verify
    from conclave.smt.limits import Limits
    from conclave.smt.solvers import session

    try:
        text = path.read_text(encoding="utf-8")
    except (OSError, UnicodeDecodeError) as problem:
        raise UsageError(f"cannot read {path}: {problem}") from None
    title = next((title for title in (TITLE, SECOND) if text.startswith(title)), None)
    if title is not None:
        from conclave.every_n.prover import Prover

        origin = origin_in(text, title)
        model, one = _subject(origin, name or origin.model)
        if one is NO_MODEL_ERROR or one.scope is not Scope.ALWAYS or not one.is_plain:
            raise UsageError(f"no certificate for every number of nodes is about {one.name}")
        with session():
            return origin, Prover(model).check(text, one.function, Limits(seconds))
    if text.startswith(ENDING):
        from conclave.every_n.termination.prover import Termination

        origin = origin_in(text, ENDING)
        model = _model(origin, name or origin.model)
        chosen = choose(model, [origin.property])
        about: list[Property | TemporalProperty] = [
            *(one for one in chosen.states if one.is_plain),
            *(claimed for claimed, _ in chosen.temporal),
        ] or _no_property_of("runs", origin)
        with session():
            return origin, Termination(model).check(text, about[0], Limits(seconds))
    if text.startswith(DIAGRAM_TITLE):
        demand_diagrams()
        from conclave.checking.diagram_verdicts import checked_certificate

        origin = origin_in(text, DIAGRAM_TITLE)
        return origin, checked_certificate(text, _model(origin, name or origin.model), origin, Limits(seconds))
    origin = origin_in(text)
    return origin, verify(text, _goal(origin, name or origin.model), Limits(seconds))


def _subject(origin: Origin, name: str) -> tuple[Model, Property]:
    """The model and the property that a certificate is about."""
    model = _model(origin, name)
    chosen = choose(model, [origin.property])
    if not chosen.errors and not chosen.states:
        _no_property_of("states", origin)
    return model, NO_MODEL_ERROR if chosen.errors else chosen.states[0]


def _model(origin: Origin, name: str) -> Model:
    of = find_model(name)
    model = bind(of, parse_parameters(of, [word for word in origin.parameters if not word.startswith(_SIZE)]))
    said = dict(word.partition("=")[::2] for word in origin.parameters)
    sizes = {size.name: said.get(f"{_SIZE}{size.name}", "") for size in open_sizes(model)}
    found = {size: int(value) for size, value in sizes.items() if value.isdecimal()}
    return resized(model, found) if found else model


def _no_property_of(what: str, origin: Origin) -> NoReturn:
    raise UsageError(f"the certificate is about {origin.property}, which is no property of {what}")


def _goal(origin: Origin, name: str) -> Goal:
    from conclave.smt.encoding import Encoding
    from conclave.smt.goal import Goal

    model, one = _subject(origin, name)
    system = compile_model(model, [one])
    return Goal(Encoding(system), system.predicates[0], one.scope)
