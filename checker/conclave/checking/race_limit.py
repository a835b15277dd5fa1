"""What a bound on races means for a check. All searches of zones keep to it, and each proof names it."""

from conclave.base.errors import UsageError
from conclave.language.model import Model
from conclave.language.timeouts.parameters import SLOW_LINKS
from conclave.language.timeouts.timing import timing_of
from conclave.questions.time_method import method_on_one_machine
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import AUTO, EXPLORER
from conclave.semantics.results.limits import LimitKind, describe_bounds
from conclave.semantics.results.verdict import Run
from conclave.semantics.results.weaker import Trial, TrialKind
from conclave.verdicts.evidence import Carries, Relation, StandIn


def _omits_no_race(found: Run) -> bool:
    kinds = {limit.kind for verdict in found.verdicts for limit in verdict.limits}
    return found.is_complete and LimitKind.RACES not in kinds


FEW_RACES = StandIn(
    Relation.UNDER_APPROXIMATION, confirms=Carries.CTL | Carries.PROBABILITY | Carries.TIES, is_exact=_omits_no_race
)
"""Zones report a dead end or a trap only if no path leads from it to a race that they leave out."""


def trials_of(found: Run, races: int) -> dict[str, Trial]:
    """Return what a stage adds to an unknown. One order of deliveries, or a vacuous proof, is too little to mention."""
    proofs = (verdict for verdict in found.verdicts if races and verdict.is_proof and not verdict.vacuous)
    return {one.property: Trial(TrialKind.RACES, races, describe_bounds(one.stated_extent.limits)) for one in proofs}


def can_stall(model: Model) -> bool:
    """With a stall, even the runs without a race are often too many, so a bound on races gains little."""
    return bool(timing_of(model).links and model.parameters[SLOW_LINKS])


def with_zones_for_races(request: Request, engine: str) -> Request:
    """Return a request that prefers zones, for its bound on races. Raise ``UsageError`` if it cannot have them."""
    if request.question.is_follow_up:
        return request
    if engine not in (AUTO, EXPLORER):
        raise UsageError(f"--races does not work with --engine {engine}: use the default engine")
    if can_stall(request.model):
        raise UsageError(f"--races does not work with stalls: give {SLOW_LINKS}=0")
    if request.options.get("checkpoint"):
        raise UsageError("--races does not work with --checkpoint: leave out one of them")
    request = request.with_policy(prefers_zones=True)
    method = method_on_one_machine(request)
    if method.accepts_races:
        return request
    if method.obstacles:
        cause, way_round = method.obstacles[0]
        raise UsageError(f"--races needs zones, but {cause}: {way_round}")
    timing_of(request.model).require_ticks()
    raise UsageError("--races needs a model of rules with durations: give its timeouts after=, or leave --races out")


def without_needless_bound(request: Request, as_given: Run) -> Request:
    """Return the request for the further questions. After an exact search, a ✓ needs them to be exact, too."""
    return request.with_policy(races=None) if FEW_RACES.is_exact(as_given) else request
