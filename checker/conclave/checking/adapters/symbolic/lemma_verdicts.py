"""Verdicts from the model's lemmas, and from proofs that all runs end.

``engines/smt/lemmas/claims.py`` has the argument. ``LemmaCheck`` turns each property into a claim for that prover,
and each result into a verdict that names the model errors which the proof leaves open. A proof that fails makes the
property *unknown*, never *violated*.
"""

import time
from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from pathlib import Path

from conclave.base.deadline import Cause, GaveUp, Interrupted, interruptible
from conclave.base.numerals import plural
from conclave.checking.answers.certificates import subject_with_sizes
from conclave.engines.audit.random_runs import RandomRunAudit
from conclave.engines.liveness.graph.step_names import matches_step_name, parse_step_names
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.engines.smt.certificate import CertificateSubject
from conclave.engines.smt.effort import INDUCTION
from conclave.engines.smt.lemmas.certificate import certificate_text, verify
from conclave.engines.smt.lemmas.claims import Claim, ProofSystem
from conclave.engines.smt.lemmas.prover import LemmaProof, LemmaProver, OpenErrors, proof_limits
from conclave.engines.smt.limits import Limits, z3_megabytes
from conclave.engines.smt.script import CertificateCheck
from conclave.engines.smt.solvers import session
from conclave.language.formulas.final_conditions import reachability_parts
from conclave.language.formulas.formula import Formula, StepAtom, is_ctl
from conclave.language.model import Model
from conclave.language.properties import Property, TemporalProperty
from conclave.questions.unknown import compilation_stop, stopped_by
from conclave.semantics.requests.property_selection import PropertySelection
from conclave.semantics.requests.request import Request
from conclave.semantics.results.covering import find_gap
from conclave.semantics.results.scope_text import Extent, Method
from conclave.semantics.results.verdict import Outcome, Stop, Verdict, VerdictBuilder
from conclave.semantics.transitions.system import inapplicable_properties
from conclave.verdicts.violations import formula_errors


class LemmaCheck:
    """Tries to prove the plain state properties and the temporal properties of a request.

    certificate_text: the last proof, if a certificate is wanted. The caller saves it once the verdict stands.
    """

    def __init__(self, request: Request, certificate: Path | None = None) -> None:
        self._request = request
        self._certificate = certificate
        self._states = [prop for prop in request.selection.states if prop.is_plain]
        self._formulas = provable_formulas(request.selection)
        self._properties: dict[str, Property | TemporalProperty] = {prop.name: prop for prop in self._states}
        self._properties |= {prop.name: prop for prop in self._formulas}
        self.certificate_text = ""

    def verdicts(self, seconds: float | None, tolerated: OpenErrors) -> Iterator[Verdict]:
        """Yield a verdict for each property that applies, as soon as it is known."""
        request = self._request
        limits = Limits(seconds, memory=z3_megabytes(request.memory))
        pending = dict(self._properties)
        started = time.perf_counter()
        subject = None
        try:
            with session(), interruptible(limits):
                subject = ProofSystem(request.model, self._states, list(pending))
                for name in inapplicable_properties(self._states, subject.system):
                    del pending[name]

                audit = RandomRunAudit(subject.system, self._states)
                claims = [_claim(subject, prop, self._formulas) for prop in pending.values()]
                for claim, result in LemmaProver(subject, limits).prove(claims, tolerated):
                    if isinstance(result, str):
                        verdict = self._unknown(claim.name, Stop(Cause.INCONCLUSIVE, f"no proof found: {result}"))
                    else:
                        # Random runs pass the open sizes, of which a conditional proof says nothing.
                        is_testable = find_gap(proof_limits(subject, result.open_errors)) is None
                        audit.confirm([claim.name] if is_testable else [])
                        verdict = self._holds(subject, claim, result)
                    del pending[claim.name]
                    yield replace(verdict, seconds=time.perf_counter() - started)
        except (GaveUp, KeyboardInterrupt) as problem:
            cause = problem if isinstance(problem, GaveUp) else Interrupted("interrupted")
            stop = compilation_stop(request, cause) if subject is None else stopped_by(cause, limits)
            yield from (self._unknown(name, stop) for name in pending)

    def _unknown(self, name: str, stop: Stop) -> Verdict:
        builder = VerdictBuilder(INDUCTION, self._request.model, Extent(Method.SYMBOLIC))
        return builder.unknown(self._properties[name], stop)

    def _holds(self, subject: ProofSystem, claim: Claim, proof: LemmaProof) -> Verdict:
        request = self._request
        prop = self._properties[claim.name]

        limits = proof_limits(subject, proof.open_errors)
        extent = Extent(Method.SYMBOLIC, details=("by induction",), limits=limits)
        builder = VerdictBuilder(INDUCTION, request.model, extent)

        invariant = plural(len(proof.lemmas), "lemma") if proof.lemmas else "the types"
        reason = f"by an invariant from {invariant}"
        vacuous = None
        if isinstance(prop, TemporalProperty):
            reason = f"no run puts it off forever, by stabilizing signals; none ends too early, {reason}"
        elif prop.lacking is not None and subject.predicates[prop.name].is_always_true:
            vacuous = prop.lacking.missing

        if self._certificate is not None:
            origin = subject_with_sizes(request.name, request.model, prop.name)
            self.certificate_text = certificate_text(subject, claim, proof, origin)
        return builder.build(prop, Outcome.HOLDS, reason, vacuous=vacuous, certificate=self._certificate)


def provable_formulas(selection: PropertySelection) -> dict[TemporalProperty, Formula]:
    """Return the LTL formulas, and those of the form ``AG(p -> EF q)``."""
    return {prop: formula for prop, formula in selection.temporal if not is_ctl(formula) or reachability_parts(formula)}


def check_lemma_certificate(
    text: str, model: Model, selection: PropertySelection, origin: CertificateSubject, limits: Limits
) -> CertificateCheck:
    """Check a certificate about the one property in ``selection``."""
    formulas = provable_formulas(selection)
    if not formulas:
        return CertificateCheck(False, f"no proof by stabilizing signals is about {origin.property}")

    (prop,) = formulas
    with session():
        subject = ProofSystem(model, (), [prop.name])
        check = verify(text, subject, _claim(subject, prop, formulas), limits)
        if check.accepted or not model.counting or limits.is_over or limits.is_interrupted:
            return check

        narrow = ProofSystem(model, (), [prop.name], is_narrow=True)
        return verify(text, narrow, _claim(narrow, prop, formulas), limits)


def _claim(subject: ProofSystem, prop: Property | TemporalProperty, formulas: dict[TemporalProperty, Formula]) -> Claim:
    if isinstance(prop, Property):
        return subject.state_claim(prop)

    model = subject.model
    with formula_errors(prop):
        formula = resolve_atoms(model, formulas[prop])
        if parts := reachability_parts(formula):
            return subject.reachability_claim(prop.name, *parts)

        for part in formula.walk():
            if isinstance(part, StepAtom):
                parse_step_names(model, part.name)  # raises for an unknown name
        return subject.temporal_claim(prop.name, formula, partial(matches_step_name, model))
