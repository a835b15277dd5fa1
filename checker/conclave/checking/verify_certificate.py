"""Verifies a certificate file against the model that it names.

The first line of the file tells the kind of proof, and its header names the model, the parameters and the property.
The model is loaded and translated afresh, and the checker for that kind holds the proof against it. A valid proof may
still leave out runs, such as those that overflow an open size. It is accepted only if another engine rules these out
or checks them, and the answer names every limit that remains.
"""

import re
from collections.abc import Callable
from dataclasses import replace
from importlib.util import find_spec
from pathlib import Path
from typing import NamedTuple

from conclave.base.deadline import Deadline
from conclave.base.errors import UsageError
from conclave.base.is_file import is_file
from conclave.checking.adapters.bdd.engine import require_bdd_library
from conclave.checking.adapters.every_n.model_errors import find_failed_assertion
from conclave.checking.adapters.symbolic.lemma_verdicts import check_lemma_certificate
from conclave.checking.adapters.symbolic.zone_proofs import check_zone_certificate
from conclave.checking.answers.certificates import SIZE_PREFIX
from conclave.checking.dispatch import dispatch
from conclave.checking.further.assumed_timing import timing_assumptions
from conclave.checking.further.starvation import (
    NONE_STARVES,
    is_unfinished,
    search_starvation,
    shows_starvation,
)
from conclave.engines.bdd.proof import TITLE as DIAGRAMS
from conclave.engines.every_n.certificate import FORM_2_TITLE, TERMINATION_TITLE, TITLE
from conclave.engines.every_n.prover import InvariantProver
from conclave.engines.every_n.termination.prover import TerminationProver
from conclave.engines.smt.certificate import TITLE as INVARIANT
from conclave.engines.smt.certificate import CertificateSubject, parse_subject
from conclave.engines.smt.certificate_check import verify
from conclave.engines.smt.effort import INDUCTION
from conclave.engines.smt.encoding import Encoding
from conclave.engines.smt.goal import SafetyGoal
from conclave.engines.smt.lemmas.certificate import TITLE as SIGNALS
from conclave.engines.smt.limits import Limits
from conclave.engines.smt.script import CertificateCheck
from conclave.engines.smt.solvers import session
from conclave.engines.timed_smt.certificate import TITLE as ZONES
from conclave.language.data.sizes import open_sizes, resized
from conclave.language.data.variant import ClockSetting, with_clocks
from conclave.language.formulas.formula import is_ctl
from conclave.language.model import Model
from conclave.language.parameter_text import instantiate, parse_parameters
from conclave.language.params import UNLIMITED
from conclave.language.properties import NO_MODEL_ERROR, Property, Scope, TemporalProperty
from conclave.language.stored_parameters import stored_assignments
from conclave.language.timeouts.budget import budget_of
from conclave.language.timeouts.rates import drift_rate_of
from conclave.language.timeouts.timing import timing_of
from conclave.loading.find_model import find_model
from conclave.questions.unknown import starved
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.requests.request import Request
from conclave.semantics.results.assumptions import timing_limits
from conclave.semantics.results.covering import find_gap
from conclave.semantics.results.election_properties import superseded_properties
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.limits import Limit, LimitKind, describe_bounds
from conclave.semantics.results.verdict import Outcome
from conclave.verdicts.timing.urgency import assumed_urgency

_FEW_STATES = 200_000
"""Limit of the search for a violation that a weaker property allows."""
_MAX_STATES = 5_000_000
"""Limit of the search that makes up for the runs which a proof leaves out."""


class CertificateKind(NamedTuple):
    """A kind of proof. ``_KINDS`` lists them all.

    title: the first line of its files.
    check: holds the text of such a file against its model.
    covers_starvation: whether it is about runs, or about any timing. If not, it may hold only because a timeout never
        gets its turn, and a search must rule that out.
    widens_drift: whether it is about durations that are widened by ``drift_rate``.
    """

    title: str
    check: Callable[[str, CertificateSubject, Model, Limits], CertificateCheck]
    covers_starvation: bool
    widens_drift: bool = False


def check_certificate(
    path: Path, name: str | None = None, seconds: float | None = None, solver: str | None = None
) -> tuple[CertificateSubject, CertificateCheck]:
    """Return the origin of a certificate and whether it is accepted.

    name: where to find the model; by default, the name in the certificate, from its folder or from here.
    seconds: the time limit of the solvers.
    solver: "z3" for Z3 alone, or "cvc5" for Z3 and then cvc5; by default, cvc5 is asked if it is installed.

    Raise ``UsageError`` if the file or its model cannot be found, and ``ModelMistake`` if the model is invalid.
    """
    needs_cvc5 = None if solver is None else solver == "cvc5"
    if needs_cvc5 and find_spec("cvc5") is None:
        raise UsageError("cvc5 is not installed: run pip install cvc5, or give --solver z3")

    try:
        text = path.read_text(encoding="utf-8")
    except (OSError, UnicodeDecodeError) as problem:
        raise UsageError(f"cannot read {path}: {problem}") from None

    kind = _kind_of(text)
    origin = parse_subject(text, kind.title)
    origin = replace(origin, model=name or _locate_model(origin.model, path))
    model = _rebuild_model(origin)
    if kind.widens_drift and drift_rate_of(model):
        model = with_clocks(model, ClockSetting())

    budget = Limits(seconds, needs_cvc5=needs_cvc5)
    check = kind.check(text, origin, model, budget)
    if check.accepted and not kind.covers_starvation:
        request = Request(model, properties=[origin.property], deadline=Deadline(budget.remaining))
        check = _unless_starved(check, request)
    if check.accepted:
        return origin, _require_coverage(check, model, origin.property, budget)
    return origin, _check_as_superseded(text, kind, origin, model, budget) or check


def _unless_starved(check: CertificateCheck, request: Request) -> CertificateCheck:
    if not timing_of(request.model).has_timeouts or budget_of(request.model) == UNLIMITED or request.selection.temporal:
        return check
    found = search_starvation(request, dispatch)
    if found is None or is_unfinished(found):
        return replace(check, reason=f"{check.reason}; assumed: {NONE_STARVES.text}")
    return CertificateCheck(False, starved(found).reason) if shows_starvation(found) else check


def _check_as_superseded(
    text: str, kind: CertificateKind, origin: CertificateSubject, model: Model, budget: Limits
) -> CertificateCheck | None:
    """Judge a proof of the weaker form that its property has in version 0.8. Return None if it is no such proof."""
    name = origin.property
    weaker = superseded_properties(type(model)).get(name)
    if weaker is None or budget.is_over or budget.is_interrupted:
        return None
    check = kind.check(text, replace(origin, property=weaker.name), model, budget)
    if not check.accepted:
        return None

    request = Request(model, properties=[name], deadline=Deadline(budget.remaining), max_states=_FEW_STATES)
    remark = f"it proves the weaker {name} of version 0.8"
    if name in dispatch(request, EXPLORER).refuted:
        return CertificateCheck(False, f"{remark}, and {name} is violated; conclave run shows how")
    return _require_coverage(replace(check, reason=f"{check.reason}; {remark}"), model, weaker.name, budget)


def _check_invariant(text: str, origin: CertificateSubject, model: Model, budget: Limits) -> CertificateCheck:
    return verify(text, _goal(origin, model), budget)


def _check_zones(text: str, origin: CertificateSubject, model: Model, budget: Limits) -> CertificateCheck:
    request = Request(model, properties=[_state_property(origin, model).name])
    return check_zone_certificate(text, request, budget)


def _check_signals(text: str, origin: CertificateSubject, model: Model, budget: Limits) -> CertificateCheck:
    selection = select_properties(model, [origin.property])
    return check_lemma_certificate(text, model, selection, origin, budget)


def _check_diagrams(text: str, origin: CertificateSubject, model: Model, budget: Limits) -> CertificateCheck:
    require_bdd_library()  # the import would fail without saying what to install
    from conclave.checking.adapters.bdd.certificates import check_bdd_certificate

    return check_bdd_certificate(text, model, origin, budget)


def _check_every_n(text: str, origin: CertificateSubject, model: Model, budget: Limits) -> CertificateCheck:
    refusal = _refusal_for_model_error(model, budget)
    if refusal is not None:
        return refusal
    with session():
        invariant = _state_property(origin, model)
        if invariant is NO_MODEL_ERROR or invariant.scope is not Scope.ALWAYS or not invariant.is_plain:
            raise UsageError(f"no certificate for every number of nodes is about {invariant.name}")
        return InvariantProver(model).check(text, invariant.function, budget)


def _check_termination(text: str, origin: CertificateSubject, model: Model, budget: Limits) -> CertificateCheck:
    refusal = _refusal_for_model_error(model, budget)
    if refusal is not None:
        return refusal
    with session():
        prop = _termination_property(origin, model)
        return TerminationProver(model).check(text, prop, budget)


def _refusal_for_model_error(model: Model, budget: Limits) -> CertificateCheck | None:
    """A proof for every number of nodes takes the model's assertions for granted, so look for one that fails."""
    error = find_failed_assertion(Request(model, deadline=Deadline(budget.remaining)))
    if error is None:
        return None
    return CertificateCheck(False, f"the proof covers only runs without a model error, but: {error.reason}")


_OF_INVARIANT = CertificateKind(INVARIANT, _check_invariant, covers_starvation=False)
_KINDS = (
    _OF_INVARIANT,
    CertificateKind(DIAGRAMS, _check_diagrams, covers_starvation=False),
    CertificateKind(ZONES, _check_zones, covers_starvation=False, widens_drift=True),
    CertificateKind(SIGNALS, _check_signals, covers_starvation=True),
    CertificateKind(TITLE, _check_every_n, covers_starvation=True),
    CertificateKind(FORM_2_TITLE, _check_every_n, covers_starvation=True),
    CertificateKind(TERMINATION_TITLE, _check_termination, covers_starvation=True),
)


def _kind_of(text: str) -> CertificateKind:
    """Any kind serves for a file that is no certificate: ``parse_subject`` refuses it by its first line."""
    return next((kind for kind in _KINDS if text.startswith(kind.title)), _OF_INVARIANT)


def _require_coverage(check: CertificateCheck, model: Model, name: str, budget: Limits) -> CertificateCheck:
    """Refuse a valid proof that leaves out runs which no engine accounts for. Else add its limits to the reason."""
    request = Request(model, properties=[name], deadline=Deadline(budget.remaining), is_bounded=True)
    gap = find_gap(check.limits)
    if gap is not None and not gap.is_of_engine:  # the file does not show that the open sizes suffice
        by_ticks = request.with_policy(prefers_zones=False)
        question = by_ticks.for_properties([NO_MODEL_ERROR.name]).with_tactics(finds_sizes=False)
        errors = dispatch(question, INDUCTION)
        gap = find_gap(check.limits, errors.verdicts)
    elif gap is not None and gap.kind is LimitKind.SPREAD:
        verdict = dispatch(request.with_tactics(max_states=_MAX_STATES), EXPLORER).verdict(name)
        if verdict.outcome is Outcome.HOLDS:
            reason = f"{check.reason} for runs in which {gap.text}; the explorer has checked the others"
            check = CertificateCheck(True, reason, verdict.limits)
            gap = find_gap(check.limits)

    if gap is not None:
        runs = f"runs in which {gap.text}" if gap.is_horizon else gap.text
        return CertificateCheck(False, f"the proof covers only {runs}, and the model may have others")

    limits = [*check.limits, *_timing_limits(request)]
    parts = [check.reason, *(f"about {limit.text}" for limit in limits if not limit.is_horizon)]
    if bounds := describe_bounds(check.limits):
        parts.append(f"up to the horizon: {bounds}")
    parts += dict.fromkeys(f"assumed: {one.brief}" for one in assumed_urgency(request.model))
    return replace(check, reason="; ".join(parts))


def _timing_limits(request: Request) -> tuple[Limit, ...]:
    budget = budget_of(request.model)
    if budget is None or not timing_of(request.model).has_timeouts:
        return ()
    is_linear = any(not is_ctl(formula) for _, formula in request.selection.temporal)
    return timing_limits(timing_assumptions(request.model, budget, is_linear))


def _locate_model(name: str, certificate: Path) -> str:
    """A certificate names its model's file from the folder in which it was written, which is often its own."""
    match = re.fullmatch(r"(.*\.py)(:[^/]*)?", name)
    if match is None:
        return name

    file = Path(match[1])
    folder = certificate.parent
    above = [parent / file for parent in folder.resolve().parents]
    for candidate in (folder / file, file, *above, folder / file.name):
        if is_file(candidate):
            return name if candidate == file else f"{candidate}{match[2] or ''}"
    raise UsageError(f"there is no file {file}, neither here nor beside {certificate}; name the model with --model")


def _rebuild_model(origin: CertificateSubject) -> Model:
    cls = find_model(origin.model)
    parameters = [arg for arg in origin.parameters if not arg.startswith(SIZE_PREFIX)]
    model = instantiate(cls, parse_parameters(cls, stored_assignments(cls, parameters)))

    # The proof is about the sizes that the check had found, so the model gets the same.
    settings = dict(arg.partition("=")[::2] for arg in origin.parameters)
    sizes = {size.name: settings.get(f"{SIZE_PREFIX}{size.name}", "") for size in open_sizes(model)}
    recorded = {size: int(value) for size, value in sizes.items() if value.isdecimal()}
    return resized(model, recorded) if recorded else model


def _state_property(origin: CertificateSubject, model: Model) -> Property:
    chosen = select_properties(model, [origin.property])
    if not chosen.errors and not chosen.states:
        raise UsageError(f"the certificate is about {origin.property}, which is no property of states")
    return NO_MODEL_ERROR if chosen.errors else chosen.states[0]


def _termination_property(origin: CertificateSubject, model: Model) -> Property | TemporalProperty:
    chosen = select_properties(model, [origin.property])
    plain = [state_property for state_property in chosen.states if state_property.is_plain]
    if not plain and not chosen.temporal:
        raise UsageError(f"the certificate is about {origin.property}, which is no property of runs")
    return plain[0] if plain else chosen.temporal[0][0]


def _goal(origin: CertificateSubject, model: Model) -> SafetyGoal:
    state_property = _state_property(origin, model)
    system = compile_model(model, [state_property])
    return SafetyGoal(Encoding(system), system.predicates[0], state_property.scope)
