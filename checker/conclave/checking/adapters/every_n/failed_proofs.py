"""Adds a diagnosis to the verdict on a failed proof: a false lemma, or a counterexample to induction."""

from contextlib import suppress
from dataclasses import replace
from typing import TYPE_CHECKING

from conclave.base.deadline import Deadline, GaveUp, interruptible
from conclave.base.numerals import plural
from conclave.checking.adapters.every_n.small_instances import SmallInstances
from conclave.engines.every_n.validation.errors import NotCovered, NotValidated
from conclave.language.diagnostics.source_positions import position_of
from conclave.language.lemmas import lemmas_for, needs_history
from conclave.semantics.requests.request import Request
from conclave.semantics.results.election_properties import normalize_property_name
from conclave.semantics.results.verdict import Outcome, Verdict

if TYPE_CHECKING:
    from conclave.engines.every_n.invariants.proof import ProofGap

DIAGNOSIS_SHARE = 0.15
MAX_DIAGNOSIS_SECONDS = 5.0
"""The end of the time is kept for the diagnosis. With less, a search that runs out of time shows no state. With more,
the slowest proofs of ``python -m benchmarks.elections`` need a higher ``--seconds``."""

LATER_SHARE = 0.85
"""A search gets this share of the time for each invariant that waits for it. At 1, a search that fails leaves the
others undecided. Equal shares would cut off the first, which is uniqueness and mostly the hardest."""


def failed_test(problem: object) -> str:
    return f"the proof failed its test: {problem}. This is a bug in Conclave: please report it"


def failed_validation(problem: NotValidated) -> str:
    return f"the proof is not validated: {problem}" if isinstance(problem, NotCovered) else failed_test(problem)


def search_deadline(request: Request, waiting: int = 0) -> Deadline:
    """Return the limit of a search for lemmas. It leaves time for a diagnosis, and for ``waiting`` invariants."""
    remaining = request.deadline.remaining
    if remaining is None or request.question.is_beside_explorer:
        return Deadline()
    return Deadline(LATER_SHARE**waiting * (remaining - min(DIAGNOSIS_SHARE * remaining, MAX_DIAGNOSIS_SECONDS)))


def with_diagnosis(request: Request, verdict: Verdict, gap: ProofGap | None) -> Verdict:
    """Return the verdict as it is if there is no gap, or if time runs out."""
    from conclave.engines.every_n.diagnosis.explanation import explain
    from conclave.engines.smt.solvers import session

    if gap is None or verdict.outcome is not Outcome.UNKNOWN:
        return verdict
    if (blamed := _with_false_lemma(request, verdict)) is not None:
        return blamed

    prop = next(prop for prop in request.selection.properties if prop.name == verdict.property)
    with suppress(GaveUp), interruptible(request.deadline), session():
        return verdict.revise_undecided(failed_proof=explain(request.model, prop, gap))
    return verdict


def _with_false_lemma(request: Request, verdict: Verdict) -> Verdict | None:
    """No further lemma helps if a small instance violates one of those that are stated."""
    model = request.model
    names = [name for name in lemmas_for(model, verdict.property) if not needs_history(model, name)]
    refuted = SmallInstances(request).counterexamples([normalize_property_name(name) for name in names])
    for name in names:
        refutation = refuted.get(normalize_property_name(name))
        if refutation is not None and (trace := refutation.trace) is not None:
            nodes = f"n={trace.model.parameters['n']}"
            problem = f"the lemma {name} is violated for {nodes} in {plural(len(trace), 'step')}"
            reason = f"no proof found: {problem}. To see the run, use {nodes} --engine explorer --property {name}"
            return replace(verdict, reason=reason, position=position_of(getattr(type(model), name)))
    return None
