"""Verifies a certificate file against the model that it names."""

from __future__ import annotations

from pathlib import Path

from conclave.base.errors import UsageError
from conclave.bdd.proof import TITLE as DIAGRAMS
from conclave.checking.certificates import SIZE
from conclave.checking.engines.bdd import demand_diagrams
from conclave.checking.find_model import find_model
from conclave.compiler.compile import compile_model
from conclave.every_n.certificate import ENDING, SECOND, TITLE
from conclave.every_n.prover import Prover
from conclave.every_n.termination.prover import Termination
from conclave.language.model import Model
from conclave.language.parameter_words import bind, parse_parameters
from conclave.language.properties import NO_MODEL_ERROR, Property, Scope, TemporalProperty
from conclave.language.sizes import open_sizes, resized
from conclave.runs.choose import choose
from conclave.smt.certificate import TITLE as INVARIANT
from conclave.smt.certificate import Origin, origin_in
from conclave.smt.certificate_check import verify
from conclave.smt.encoding import Encoding
from conclave.smt.goal import Goal
from conclave.smt.limits import Limits
from conclave.smt.script import CertificateCheck
from conclave.smt.solvers import session


def check_certificate(
    path: Path, name: str | None = None, seconds: float | None = None
) -> tuple[Origin, CertificateCheck]:
    """Return the origin of a certificate and whether it is accepted.

    name: where to find the model; by default, the name in the certificate.
    seconds: the time limit of the solvers.

    Raise ``UsageError`` if the file or its model cannot be found, and ``ModelMistake`` if the model is invalid.
    """
    try:
        text = path.read_text(encoding="utf-8")
    except (OSError, UnicodeDecodeError) as problem:
        raise UsageError(f"cannot read {path}: {problem}") from None
    title = next((title for title in (TITLE, SECOND, ENDING, DIAGRAMS) if text.startswith(title)), INVARIANT)
    origin = origin_in(text, title)
    model = _model(origin, name or origin.model)
    if title == INVARIANT:
        return origin, verify(text, _goal(origin, model), Limits(seconds))
    if title == DIAGRAMS:
        demand_diagrams()
        from conclave.checking.diagram_verdicts import checked_certificate

        return origin, checked_certificate(text, model, origin, Limits(seconds))
    with session():
        if title == ENDING:
            prop = _property_of_runs(origin, model)
            return origin, Termination(model).check(text, prop, Limits(seconds))
        invariant = _state_property(origin, model)
        if invariant is NO_MODEL_ERROR or invariant.scope is not Scope.ALWAYS or not invariant.is_plain:
            raise UsageError(f"no certificate for every number of nodes is about {invariant.name}")
        return origin, Prover(model).check(text, invariant.function, Limits(seconds))


def _model(origin: Origin, name: str) -> Model:
    cls = find_model(name)
    model = bind(cls, parse_parameters(cls, [arg for arg in origin.parameters if not arg.startswith(SIZE)]))
    settings = dict(arg.partition("=")[::2] for arg in origin.parameters)
    sizes = {size.name: settings.get(f"{SIZE}{size.name}", "") for size in open_sizes(model)}
    recorded = {size: int(value) for size, value in sizes.items() if value.isdecimal()}
    return resized(model, recorded) if recorded else model


def _state_property(origin: Origin, model: Model) -> Property:
    chosen = choose(model, [origin.property])
    if not chosen.errors and not chosen.states:
        raise UsageError(f"the certificate is about {origin.property}, which is no property of states")
    return NO_MODEL_ERROR if chosen.errors else chosen.states[0]


def _property_of_runs(origin: Origin, model: Model) -> Property | TemporalProperty:
    chosen = choose(model, [origin.property])
    plain = [state_property for state_property in chosen.states if state_property.is_plain]
    if not plain and not chosen.temporal:
        raise UsageError(f"the certificate is about {origin.property}, which is no property of runs")
    return plain[0] if plain else chosen.temporal[0][0]


def _goal(origin: Origin, model: Model) -> Goal:
    state_property = _state_property(origin, model)
    system = compile_model(model, [state_property])
    return Goal(Encoding(system), system.predicates[0], state_property.scope)
