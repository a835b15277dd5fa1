"""What a verdict claims, so that ``decision.py`` can tell how much of it carries over from a stand-in."""

from conclave.language.formulas.formula import Formula, is_ctl
from conclave.language.model import Model
from conclave.language.properties import Property, TemporalProperty
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.requests.request import Request
from conclave.semantics.results.election_properties import may_be_trivial
from conclave.semantics.results.engine_names import BDD, EVERY_N, EXPLORER, POR
from conclave.semantics.results.verdict import Outcome, Verdict
from conclave.semantics.traces.random_loops import repeats_ties
from conclave.semantics.traces.starved_timeouts import NO_STARVED_TIMEOUT
from conclave.specs.election import uniqueness
from conclave.verdicts.decision import has_run
from conclave.verdicts.evidence import Carries, OfStandIn, StandIn


def evidence_of(stand_in: StandIn, request: Request, verdict: Verdict, searched: Model | None = None) -> OfStandIn:
    """Return a verdict of a stand-in with its claims. An open one has those that *holds* would have.

    searched: the model of the stand-in, if it is a copy. Its timeouts may tie although those of the request cannot.
    """
    model = request.model if searched is None else searched
    claims = _of_outcome(verdict)
    for prop in request.selection.states:
        if prop.name == verdict.property:
            claims |= _of_state_property(model, prop, verdict)
    for temporal, formula in request.selection.temporal:
        if temporal.name == verdict.property and temporal is not NO_STARVED_TIMEOUT:
            claims |= _of_formula(model, temporal, formula, verdict)
    if not verdict.is_proof or verdict.vacuous:
        claims &= ~Carries.NON_VACUITY
    return OfStandIn(stand_in, verdict, claims)


def _of_outcome(verdict: Verdict) -> Carries:
    if verdict.outcome is Outcome.UNKNOWN and verdict.is_final:
        return Carries.DOUBTS
    return Carries.RUNS if has_run(verdict) else Carries.PROOFS


def _of_state_property(model: Model, prop: Property, verdict: Verdict) -> Carries:
    if prop.is_witness and not verdict.is_final:
        return Carries.RUNS
    needs_occasion = prop.needs_end_state or (prop.function is uniqueness and may_be_trivial(model))
    knows_all_states = verdict.engine in (EXPLORER, POR, BDD)
    return Carries.NON_VACUITY if needs_occasion and knows_all_states else Carries.NOTHING


def _of_formula(model: Model, prop: TemporalProperty, formula: Formula, verdict: Verdict) -> Carries:
    claims = Carries.NOTHING if verdict.engine == EVERY_N else Carries.NON_VACUITY
    if verdict.is_proof and verdict.extent.unit == "zone":
        # Zones assume only that each run follows a path of their graph. See
        # ``checking/adapters/explorer/zones/hulls.py``.
        return claims
    if is_ctl(formula):
        claims |= Carries.CTL
    if prop.is_almost_sure:
        claims |= Carries.PROBABILITY
    if _depends_on_ties(model, verdict):
        claims |= Carries.TIES
    return claims


def _depends_on_ties(model: Model, verdict: Verdict) -> bool:
    if verdict.trace is not None and verdict.is_final:
        return repeats_ties(verdict.trace)
    return bool(timing_of(model).random_timeouts(model.rules))
