"""What ``--settled`` means for a check. All its searches are of zones, and begin at one settled cluster.

Each search finds that cluster for itself (``engines/zones/settled.py``), and each proof names it as a limit.
"""

from conclave.base.errors import UsageError
from conclave.base.exact import exact
from conclave.language.data.variant import variant_of
from conclave.language.election import has_leaders
from conclave.language.faults.skew import skew_of
from conclave.language.timeouts.parameters import AUTOMATIC, RESOLUTION
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import has_fine_ticks, has_phases
from conclave.questions.time_method import Drift, time_method
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.questions import with_finer_tick
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import AUTO, EXPLORER

_PARTS_OF_TICK = 10
_OPTIONS = {"exhaustive", "no_symmetry"}


def from_settled(request: Request) -> Request:
    """Return the same question, about the runs from a settled cluster."""
    return request.with_policy(is_settled=True, prefers_zones=True)


def with_room_for_ties(request: Request) -> Request:
    """Return the request with a finer tick, if its random timers may have fewer ticks to choose from than rivals.

    Zones cannot tell then that chance ends the ties, and from a settled cluster no search of ticks takes over.
    """
    model = request.model
    timing = timing_of(model)
    can_tie = any(timer.timeout.can_tie for timer in timing.timers.values())
    if not can_tie or has_fine_ticks(model) or has_phases(model) or model.parameters[RESOLUTION] != AUTOMATIC:
        return request
    return request.about(with_finer_tick(model, exact(timing.resolution) / _PARTS_OF_TICK))


def refusal_to_settle(request: Request, engine: str) -> str:
    """Return why a check cannot begin at a settled cluster, with the remedy; or "" if it can."""
    model = request.model
    if engine not in (AUTO, EXPLORER):
        return f"--settled does not work with --engine {engine}: use the default engine"
    if options := [name for name, value in request.options.items() if value and name not in _OPTIONS]:
        return f"--settled does not work with --{options[0].replace('_', '-')}: leave out one of them"
    if not Traits.of(model).has_editable_rules:
        return "--settled needs a model of rules, and does not work with real code: leave it out"
    if not has_leaders(model):
        return "--settled waits for a leader: derive the model from Election, or leave --settled out"
    # The initial state fixes these faults, and a settled cluster has only one.
    if model.__any_topology__:
        return "--settled would check only one topology: give cut_links= in place of links=any, or leave --settled out"
    if skew_of(model):
        return "--settled would check only one offset of each clock: leave out skew=, or --settled"

    method = time_method(from_settled(request))
    if method.drift is not Drift.AS_MODELED or variant_of(model).clocks is not None:
        return "--settled does not work with clocks that drift: leave out drift= and drift_rate=, or --settled"
    if method.is_by_zones:
        return ""
    if method.obstacles:
        return "--settled needs zones, but {}: {}".format(*method.obstacles[0])
    if timing_of(model).too_long:
        return "--settled needs zones, but the durations have too many ticks: count them in a larger unit"
    return "--settled needs a model with durations: give its timeouts after=, or leave --settled out"


def with_zones_for_settled(request: Request, engine: str) -> Request:
    """Return a request that prefers zones, for its settled start. Raise ``UsageError`` if it cannot have them."""
    if not request.question.is_follow_up and (refusal := refusal_to_settle(request, engine)):
        raise UsageError(refusal)
    return from_settled(with_room_for_ties(request))
