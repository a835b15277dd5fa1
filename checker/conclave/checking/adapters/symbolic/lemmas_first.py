"""The choice between the two provers of ``--engine induction``, if a temporal property is requested.

The proof from lemmas (``lemma_verdicts.py``) comes first, since it alone handles temporal properties. It never refutes,
and it may leave model errors open. The *fallback*, k-induction and its relatives, handles only state properties. But it
finds counterexamples, and its proofs exclude all model errors. ``choose`` picks the verdict on one property.

A proof from lemmas is *conditional* if it assumes that the model has no error at all. An error can end a loop or hide a
bad state, so such a proof is withdrawn unless the fallback proves *no model error* as well.
"""

from collections.abc import Callable, Mapping
from dataclasses import replace
from pathlib import Path

from conclave.base.deadline import Cause
from conclave.base.errors import UsageError
from conclave.checking.adapters.symbolic.lemma_verdicts import LemmaCheck
from conclave.checking.adapters.symbolic.query import state_properties
from conclave.checking.answers.certificates import save_certificate
from conclave.checking.engine import timed_run
from conclave.engines.smt.lemmas.prover import OpenErrors
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.semantics.requests.request import Request
from conclave.semantics.results.limits import LimitKind
from conclave.semantics.results.notes import certificate_note
from conclave.semantics.results.scope_text import describe_scope
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict

_LEMMA_SHARE = 0.9
"""The part of the time for the proof from lemmas. One that fails mostly does so early, and leaves its time unused.

With all of it, a slow proof would leave no time for an easy counterexample. No test or benchmark depends on the value.
"""


def _is_conditional(verdict: Verdict) -> bool:
    return any(limit.kind in (LimitKind.MODEL_ERRORS, LimitKind.OPEN_SIZE) for limit in verdict.limits)


def _is_sufficient(verdict: Verdict) -> bool:
    return verdict.outcome is Outcome.HOLDS and not _is_conditional(verdict)


def check_lemmas_first(request: Request, certificate: Path | None, fallback: Callable[[list[str]], Run]) -> Run:
    """Check a request with both provers. ``fallback`` checks the state properties that it is given by name."""
    selection = request.selection
    if certificate is not None and (state_properties(request) or len(selection.temporal) != 1):
        raise UsageError("--certificate is about one property: name it with --property, such as termination")

    check = LemmaCheck(request, certificate)
    by_lemmas = _prove(request, check)
    interrupted = any(verdict.cause is Cause.INTERRUPT for verdict in by_lemmas.values())

    left_out = dict(selection.left_out)
    by_fallback: dict[str, Verdict] = {}
    if not interrupted and (names := _left_to_fallback(request, by_lemmas)):
        run = fallback(names)
        by_fallback = {verdict.property: verdict for verdict in run.verdicts}
        left_out.update(run.left_out)
        interrupted = run.interrupted

    errors = by_fallback.get(NO_MODEL_ERROR.name)
    verdicts = []
    for name in dict.fromkeys([*by_fallback, *by_lemmas]):  # the state properties come first
        verdict = choose(request.model, by_lemmas.get(name), by_fallback.get(name), errors)
        if _is_reported(request, verdict):
            verdicts.append(verdict)

    notes = []
    if certificate is not None and any(verdict.certificate for verdict in verdicts):
        save_certificate(certificate, check.certificate_text)
        notes.append(certificate_note(certificate))
    elif certificate is not None:
        ((prop, _),) = selection.temporal
        notes.append(f"no certificate is written: {prop.name} is not proved")
    return timed_run(request, request.model, verdicts, notes, interrupted=interrupted, left_out=left_out)


def _prove(request: Request, check: LemmaCheck) -> dict[str, Verdict]:
    seconds = request.deadline.remaining
    if seconds is not None and state_properties(request):
        seconds *= _LEMMA_SHARE

    # With counters, a conditional proof is useless: the fallback excludes errors only up to a lower limit of them.
    tolerated = OpenErrors.FULL_LINK if request.model.counting else OpenErrors.ANY
    return {verdict.property: verdict for verdict in check.verdicts(seconds, tolerated)}


def _left_to_fallback(request: Request, by_lemmas: Mapping[str, Verdict]) -> list[str]:
    """Return the names of the state properties for the fallback."""
    states = [prop.name for prop in request.selection.states]
    temporal = [verdict for name, verdict in by_lemmas.items() if name not in states]
    if request.selection.errors or any(map(_is_conditional, temporal)):
        # Those that are proved are asked again, too, for a proof that leaves no model error open.
        return [NO_MODEL_ERROR.name, *states]
    return [name for name in states if name not in by_lemmas or not _is_sufficient(by_lemmas[name])]


def choose(model: Model, by_lemmas: Verdict | None, by_fallback: Verdict | None, errors: Verdict | None) -> Verdict:
    """Return the verdict on one property, which at least one prover has tried.

    The fallback's verdict says more, so it wins, unless it would replace a sufficient proof with *unknown*.

    errors: the fallback's verdict on *no model error*, if it was asked.
    """
    if by_lemmas is None:
        assert by_fallback is not None
        return by_fallback
    if by_fallback is None or (by_fallback.outcome is Outcome.UNKNOWN and _is_sufficient(by_lemmas)):
        return _given_errors(model, by_lemmas, errors)
    return by_fallback


def _given_errors(model: Model, proof: Verdict, errors: Verdict | None) -> Verdict:
    """Withdraw or strengthen a proof that leaves model errors open, according to the verdict on them."""
    if not proof.extent.excludes_errors:
        return proof
    if errors is None or errors.outcome is Outcome.UNKNOWN:
        return _withdrawn(proof, "may have") if _is_conditional(proof) else proof
    if errors.outcome is not Outcome.HOLDS:
        return _withdrawn(proof, "has")

    # The proof may cover runs in which an error is still possible. That takes counters, so it is not conditional.
    if not set(errors.limits) <= set(proof.limits):
        return proof
    extent = replace(proof.extent, limits=tuple(limit for limit in proof.limits if limit.is_horizon))
    return replace(proof, extent=extent, scope=describe_scope(model, extent))


def _withdrawn(proof: Verdict, verb: str) -> Verdict:
    reason = f"the proof is about runs without a model error, and the model {verb} one"
    return proof.as_unknown(Stop(Cause.INCONCLUSIVE, reason))


def _is_reported(request: Request, verdict: Verdict) -> bool:
    """If only a conditional proof has asked for *no model error*, that verdict is shown only for an error."""
    is_requested = verdict.property != NO_MODEL_ERROR.name or request.selection.errors
    return is_requested or verdict.outcome is Outcome.MODEL_ERROR
