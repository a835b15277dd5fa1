"""Checks a certificate of the BDD engine against the model, with Z3 alone."""

from dataclasses import replace

from conclave.base.deadline import interruptible
from conclave.base.errors import ModelMistake
from conclave.checking.adapters.bdd.verdicts import compile_subject
from conclave.engines.bdd.confirm import read_proof, verify
from conclave.engines.bdd.queues import COUNTING_UNSUPPORTED
from conclave.engines.bdd.variables import Unsupported
from conclave.engines.smt.certificate import CertificateSubject
from conclave.engines.smt.limits import Limits
from conclave.engines.smt.script import CertificateCheck
from conclave.engines.smt.smtlib import NotSmtLib
from conclave.language.data.variant import AS_WRITTEN, copy_model
from conclave.language.model import Model
from conclave.language.properties import SUPERSEDED
from conclave.semantics.requests.property_selection import select_properties


def check_bdd_certificate(text: str, model: Model, origin: CertificateSubject, limits: Limits) -> CertificateCheck:
    """Check that a certificate of the BDD engine proves its property of ``model``."""
    try:
        proof, capacity, sizes, variant, lifts_link_bounds = read_proof(text)
        if sizes or variant != AS_WRITTEN:
            model = copy_model(model, sizes=sizes, variant=variant)
        chosen = select_properties(model, [origin.property])
        as_in_file = ((replace(p, name=p.name.removesuffix(SUPERSEDED)), formula) for p, formula in chosen.temporal)
        chosen = replace(chosen, temporal=tuple(as_in_file))
        if chosen.left_out or not all(prop.is_plain for prop in chosen.states):
            return CertificateCheck(False, f"{origin.property} is not proved so of this configuration")

        try:
            subject = compile_subject(model, chosen, bool(proof.alphabets), capacity, lifts_link_bounds)
        except ModelMistake:  # the model is invalid (then this raises again), or an unbounded count does not fit
            compile_subject(model, chosen, has_sets=False, counter_limit=capacity)
            raise Unsupported(COUNTING_UNSUPPORTED) from None
    except (NotSmtLib, Unsupported) as problem:
        return CertificateCheck(False, f"the certificate cannot be read: {problem}")

    if subject.refused or (chosen.errors and subject.may_overflow):
        return CertificateCheck(False, f"such a proof does not show {origin.property}")
    with interruptible(limits):
        check = verify(text, subject, proof, limits)

    # For absolute counters and for temporal properties, the obligations exclude the horizon.
    may_meet_horizon = subject.counter_limit is None and not any(prop.runs for prop in subject.properties.values())
    return replace(check, limits=subject.system.horizon if may_meet_horizon else ())
