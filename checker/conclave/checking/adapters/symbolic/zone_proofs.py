"""``induction`` and ``pdr`` for a model with real durations: zones propose an invariant, and Z3 proves it.

The explorer's search comes first. Its counterexamples are replayed, and stand. What it finds to hold counts only once
Z3 has proved the zones of ``closed_zones.py`` inductive. One invariant serves all these properties.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path

import z3

from conclave.base.deadline import Cause, GaveUp, interruptible, under_deadline
from conclave.checking.adapters.explorer.zones.check import check_with_zones, require_exact_stalls
from conclave.checking.adapters.symbolic.closed_zones import ClosedZones
from conclave.checking.adapters.symbolic.query import state_properties
from conclave.checking.adapters.symbolic.stages import require_one_property
from conclave.checking.answers.certificates import save_certificate, subject_with_sizes
from conclave.checking.engine import timed_run
from conclave.engines.search.exploration import compile_for_search
from conclave.engines.smt.limits import Limits
from conclave.engines.smt.numbers import Term
from conclave.engines.smt.script import CertificateCheck, Refused
from conclave.engines.smt.solvers import session
from conclave.engines.timed_smt.certificate import certificate_text, verify
from conclave.engines.timed_smt.encoding import TimedEncoding
from conclave.engines.timed_smt.obligations import ZoneProof
from conclave.engines.zones.automaton import Automaton
from conclave.engines.zones.undecided import Undecided
from conclave.language.data.variant import variant_of
from conclave.language.faults.skew import tried_offsets
from conclave.language.properties import NO_MODEL_ERROR, Property
from conclave.language.timeouts.waits import control_copy
from conclave.language.timers import has_instants
from conclave.questions.time_method import allows_zones
from conclave.questions.unknown import stop_with_remedy
from conclave.semantics.requests.request import Request
from conclave.semantics.results.notes import certificate_note
from conclave.semantics.results.scope_text import Extent, Method, describe_scope
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict
from conclave.specs.operation import leader_within
from conclave.verdicts.cutoffs import stall_cutoffs
from conclave.verdicts.offsets import describe_offsets
from conclave.verdicts.suspend_lengths import length_cutoffs

_EASIER = "use the default engine, or --engine induction --no-lemmas"
_ENDINGS = {Cause.TIME: "out of time", Cause.MEMORY: "out of memory", Cause.INTERRUPT: "interrupted"}


def prove_with_zones(
    request: Request, engine: str, certificate: Path | None, check_with_ticks: Callable[[Request], Run]
) -> Run:
    """Decide the state properties, and write the certificate if one is wanted.

    ``check_with_ticks`` answers if the compiled model turns out to have a feature that zones lack.
    """
    if certificate is not None:
        require_one_property(request)
    names = [prop.name for prop in state_properties(request)]
    if not names:
        return timed_run(request, request.model, (), (), left_out=request.selection.left_out)
    try:
        found = _search_zones(request, names)
    except _NeedsTicks:
        return check_with_ticks(request)

    verdicts = {verdict.property: verdict for verdict in _requested(found, state_properties(request))}
    notes: list[str] = []
    if claims := [one for one in verdicts.values() if one.is_proof or one.lacks_witness]:
        with session():
            verdicts |= {one.property: one for one in _Confirmation(request, claims).verdicts(certificate)}
    if certificate is not None and any(verdict.certificate for verdict in verdicts.values()):
        notes.append(certificate_note(certificate))
    elif certificate is not None:
        notes.append(f"no certificate is written: {names[0]} is not proved")

    credited = [replace(verdict, engine=engine) for verdict in verdicts.values()]
    for verdict in credited:
        if request.listener.on_verdict is not None and verdict.outcome is not Outcome.UNKNOWN:
            request.listener.on_verdict(verdict)
    return timed_run(
        request,
        found.model,
        credited,
        notes,
        interrupted=any(verdict.cause is Cause.INTERRUPT for verdict in credited),
        left_out={**request.selection.left_out, **found.left_out},
        starvation=found.starvation,
    )


def _requested(found: Run, properties: Sequence[Property]) -> Iterator[Verdict]:
    """Yield the verdicts on the properties. A solver engine reports a model error for each that it leaves undecided."""
    error = found.verdict(NO_MODEL_ERROR.name)
    if error.outcome is Outcome.MODEL_ERROR and variant_of(found.model).clocks is not None:
        yield from found.verdicts  # the explorer has to confirm the error with real clocks, under its own name
        return
    for prop in properties:
        if prop.name in found.left_out:
            continue
        verdict = found.verdict(prop.name)
        is_stopped = error.outcome is Outcome.MODEL_ERROR and verdict.outcome is Outcome.UNKNOWN
        yield replace(error, property=prop.name, doc=prop.doc) if is_stopped else verdict


class _NeedsTicks(Exception):
    """Zones leave a property to a search of ticks."""


def _search_zones(request: Request, names: list[str]) -> Run:
    """Return the explorer's answer. Nobody is told of its proofs, since Z3 has not seen them."""

    def refuse_ticks(_: Request) -> Run:
        raise _NeedsTicks

    quiet = request.for_properties(names).with_options({}).withholding_verdicts()
    # A dropped message might have filled a link.
    return check_with_zones(quiet.with_policy(may_use_hulls=True, zones_may_drop_messages=False), refuse_ticks)


class _Confirmation:
    """Z3's proof of the ``claims``, which are verdicts of the explorer about all reachable states."""

    def __init__(self, request: Request, claims: Sequence[Verdict]) -> None:
        self._request = request
        self._claims = claims
        self._activity = ""

    def verdicts(self, certificate: Path | None) -> list[Verdict]:
        """Return each claim as a proof by Z3, or else as unknown."""
        request = self._request
        try:
            proof, source = self._prove()
        except (GaveUp, KeyboardInterrupt, MemoryError, Undecided, Refused) as problem:
            return [claim.as_unknown(self._stop(problem)) for claim in self._claims]

        if certificate is not None:
            subject = subject_with_sizes(request.name, request.model, self._claims[0].property)
            save_certificate(certificate, certificate_text(proof, subject))
        verdicts = []
        for claim in self._claims:
            credit = f"by Z3 and an invariant of {source} from the explorer"
            extent = Extent(Method.SYMBOLIC, details=(credit,), limits=claim.limits, setting=claim.extent.setting)
            scope = describe_scope(request.model, extent)
            verdicts.append(replace(claim, extent=extent, scope=scope, certificate=certificate))
        return verdicts

    def _prove(self) -> tuple[ZoneProof, str]:
        """Return the finished proof, and how many zones it has."""
        request = self._request
        states = request.selection.states
        names = {claim.property for claim in self._claims}
        properties = {k: prop for k, prop in enumerate(states) if prop.name in names}
        has_horizon = any(claim.limits for claim in self._claims)
        report_search = partial(self._report, "the search for an invariant of zones")
        report_search()
        with interruptible(request.deadline):
            encoding = _encoding(request)
            zones = ClosedZones(encoding.automaton, properties, has_horizon, request.memory // 2, report_search)
            invariant = zones.invariant(encoding)

        with under_deadline(request.deadline):
            proof = ZoneProof(encoding, _violation(encoding, properties), invariant)
            total = len(invariant.locations)
            proof.prove(
                Limits(), lambda: self._report(f"Z3's check of {zones.summary}, at {proof.visited / total:.0%}")
            )
        return proof, zones.summary

    def _report(self, activity: str) -> None:
        self._activity = activity
        self._request.report_activity(activity, is_promising=True)

    def _stop(self, problem: GaveUp | KeyboardInterrupt | MemoryError | Undecided | Refused) -> Stop:
        if isinstance(problem, Undecided | Refused):
            return Stop(Cause.INCONCLUSIVE, f"the zones have no violation, but give no inductive invariant: {problem}")
        cause = Cause.MEMORY if isinstance(problem, MemoryError) else self._request.deadline.cause_of(problem)
        ending = _ENDINGS.get(cause, str(problem))
        return stop_with_remedy(cause, f"{ending} during {self._activity}", _EASIER)


def check_zone_certificate(text: str, request: Request, limits: Limits) -> CertificateCheck:
    """Verify a certificate of zones for the one property of a request."""
    if not allows_zones(request):
        return CertificateCheck(False, "it is about zones, which do not apply to this model and property")
    states = request.selection.states
    with session():
        try:
            encoding = _encoding(request)
        except Undecided as obstacle:
            return CertificateCheck(False, f"it is about zones, but {obstacle}")
        check = verify(text, encoding, _violation(encoding, dict(enumerate(states))), limits)
    if not check.accepted:
        return check

    parts = [check.reason, *(cutoff.text for cutoff in stall_cutoffs(request.model))]
    has_ties = any(move.rule.is_clocked_tie for move in encoding.automaton.moves)
    if has_ties and any(prop.function is leader_within for prop in states):
        parts.append("about leaderless periods without a tie")
    if has_instants(request.model) and request.model.parameters.get("skew"):
        parts.append(describe_offsets(tried_offsets(request.model)))
    parts += (cutoff.text for cutoff in length_cutoffs(request.model))
    return replace(check, reason="; ".join(parts))


def _encoding(request: Request) -> TimedEncoding:
    control = compile_for_search(request.about(control_copy(request.model)), request.selection.states)
    automaton = Automaton(control)
    require_exact_stalls(automaton)
    return TimedEncoding(automaton)


def _violation(encoding: TimedEncoding, properties: dict[int, Property]) -> Term:
    """Return the condition that one of the properties is false or fails. The keys are the places of the predicates."""
    return z3.Or([encoding.violation(prop, k) for k, prop in properties.items()])
