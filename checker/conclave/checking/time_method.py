"""How an engine searches the time of a request: by which method, why by no other, and what becomes of drift.

Code that chooses a search reads ``time_method(request)``. The predicates of ``language/`` only describe a model.
"""

from dataclasses import dataclass
from enum import Enum, auto
from typing import TYPE_CHECKING

from conclave.engines.smt.effort import BOUNDED, METHODS
from conclave.language.classes.referenced_names import is_mentioned, names_in_user_code
from conclave.language.data.variant import DRIFT_RULES, ClockSetting, variant_of, with_clocks
from conclave.language.election import has_leaders
from conclave.language.faults.clocks import Clocks, has_drift_steps
from conclave.language.timeouts.rates import drift_rate_of
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import has_drifting_timers, has_fine_ticks, has_phases, has_waits
from conclave.language.timers import bound_timers, has_instants
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import AUTO, EXPLORER

if TYPE_CHECKING:
    from conclave.checking.tick_features import TickFeature


WIDENED_BY_DRIFT = ClockSetting(replaces_drift=True)
"""The clocks of the copy that zones search for ``Drift.BUDGET``."""

_OF_DRIFT = (*DRIFT_RULES, "spend_drift", "drifted", "drift_left")

_NODES_FOR_EAGER_STEPS = 5
"""With fewer nodes, coarse ticks usually end within seconds, and give an exact failover time."""


class Primary(Enum):
    """The method that gets a request."""

    TICKS = auto()
    """Single states, in which a tick is a step like any other. A model without time is searched so, too."""
    ZONES = auto()
    """Zones. A solver engine takes its inductive invariant from them."""
    DELAYS = auto()
    """Bounded model checking with a step that lets any time pass."""


class Fallback(Enum):
    """What takes the questions that zones or delays leave open, or why nothing does."""

    TICKS = auto()
    NONE_FOR_INSTANTS = auto()
    """A model with an ``Instant`` has infinitely many single states."""
    NONE_FOR_DRIFTING_TIMERS = auto()
    """Whole ticks cannot give a ``Timer`` a ``drift_rate``."""
    NONE_IF_SETTLED = auto()
    """Ticks begin in the initial states."""


class Drift(Enum):
    """How a check covers clocks that drift."""

    AS_MODELED = auto()
    """The model is searched as it is. Its clocks are exact, drift by steps, or have been set by ``drift/``."""
    RATE = auto()
    """Copies with widened durations and with fixed rates stand for ``drift_rate=``."""
    BUDGET = auto()
    """Widened durations stand for the steps of ``drift=``."""
    STEPS = auto()
    """Zones are wanted, but widened durations cannot stand for these steps, so ticks search them."""


@dataclass(frozen=True)
class TimeMethod:
    """How one engine searches the time of one request. The defaults are those of a model without time.

    obstacles: all that rules out zones and delays, whether or not they are wanted.
    are_ticks_fine: whether a duration has so many ticks that a search of ticks is slow.
    has_durations: whether timeouts have durations, and so the model has a clock.
    """

    primary: Primary = Primary.TICKS
    fallback: Fallback = Fallback.TICKS
    obstacles: "tuple[TickFeature, ...]" = ()
    drift: Drift = Drift.AS_MODELED
    are_ticks_fine: bool = False
    has_durations: bool = False

    @property
    def is_by_zones(self) -> bool:
        return self.primary is Primary.ZONES

    @property
    def is_by_delays(self) -> bool:
        return self.primary is Primary.DELAYS

    @property
    def has_fallback(self) -> bool:
        return self.fallback is Fallback.TICKS

    @property
    def involves_zones(self) -> bool:
        """Whether zones get the model, or else the copies that stand for its drift."""
        has_copies = self.drift is Drift.BUDGET or (self.drift is Drift.RATE and not self.obstacles)
        return self.is_by_zones or has_copies

    @property
    def accepts_races(self) -> bool:
        """Whether a check may have a bound on races. Ticks that stand in for zones search all races."""
        return self.is_by_zones or self.drift in (Drift.BUDGET, Drift.STEPS)


def time_method(request: Request, engine: str = EXPLORER) -> TimeMethod:
    """Return how ``engine`` searches time. This is decided once for a request, and anew for a changed copy."""
    # Stored like a cached property, which ``Request`` cannot declare, since it belongs to a lower layer.
    decided: dict[str, TimeMethod] = vars(request).setdefault("_time_methods", {})
    if engine not in decided:
        decided[engine] = _decide(request, engine)
    return decided[engine]


def method_of_timed_runs(request: Request) -> TimeMethod:
    """Return the method behind the timed runs of ``simulate``. They use the explorer's zones, with any options."""
    return time_method(request.with_options({}))


def method_on_one_machine(request: Request, engine: str = EXPLORER) -> TimeMethod:
    """Return the method with which a check begins in spite of ``--cluster``, which takes only its side searches."""
    options = {name: value for name, value in request.options.items() if name != "cluster"}
    return time_method(request.with_options(options), engine)


def allows_zones(request: Request) -> bool:
    """Return whether the explorer would search zones if the request preferred them."""
    return time_method(request.with_policy(prefers_zones=True)).is_by_zones


def _decide(request: Request, engine: str) -> TimeMethod:
    model = request.model
    is_fine = has_fine_ticks(model)
    has_durations = timing_of(model).has_durations
    if not (is_fine or has_durations or has_phases(model) or drift_rate_of(model)):
        return TimeMethod()
    from conclave.checking.tick_features import tick_features

    obstacles = tuple(tick_features(request, engine))
    can_skip_ticks = not obstacles and _has_automaton(request, engine)
    primary = _preferred(request, engine, is_fine) if can_skip_ticks else Primary.TICKS
    return TimeMethod(primary, _fallback(request), obstacles, _drift(request, engine, is_fine), is_fine, has_durations)


def _has_automaton(request: Request, engine: str) -> bool:
    """Return whether the engine gets the timed automaton, which both zones and delays search."""
    model = request.model
    if engine in METHODS and (request.question.is_beside_explorer or not Traits.of(model).has_editable_rules):
        return False
    # Short timers are left to single ticks, but only zones can count races, or begin at a settled cluster.
    needs_zones = (request.policy.races is not None or request.policy.is_settled) and has_phases(model)
    return (has_waits(model) or needs_zones) and not timing_of(model).too_long


def _preferred(request: Request, engine: str, is_fine: bool) -> Primary:
    """Return the method that the model needs, else the one that the request prefers, else the faster one."""
    without_ticks = Primary.DELAYS if engine == BOUNDED else Primary.ZONES
    if has_instants(request.model):
        return without_ticks
    if request.policy.prefers_zones is not None:
        return without_ticks if request.policy.prefers_zones else Primary.TICKS
    # Even coarse ticks use up the depth of a bounded search.
    return without_ticks if is_fine or engine == BOUNDED or needs_eager_steps(request) else Primary.TICKS


def needs_eager_steps(request: Request) -> bool:
    """Return whether so many nodes send that ticks are hopeless, and nothing is known to rule out eager steps."""
    model = request.model
    if not request.policy.may_use_hulls or not has_leaders(model) or len(model.Node) < _NODES_FOR_EAGER_STEPS:
        return False
    from conclave.engines.zones.locality import may_be_local

    return may_be_local(model)


def _fallback(request: Request) -> Fallback:
    model = request.model
    if has_instants(model):
        return Fallback.NONE_FOR_INSTANTS
    if request.policy.is_settled:
        return Fallback.NONE_IF_SETTLED
    return Fallback.NONE_FOR_DRIFTING_TIMERS if has_drifting_timers(model) else Fallback.TICKS


def _drift(request: Request, engine: str, is_fine: bool) -> Drift:
    model = request.model
    if variant_of(model).clocks is not None:
        return Drift.AS_MODELED
    if drift_rate_of(model):
        return Drift.RATE
    wants_zones = timing_of(model).has_durations and (request.policy.prefers_zones or is_fine)
    if not wants_zones or not has_drift_steps(model):
        return Drift.AS_MODELED
    return Drift.BUDGET if _can_widen(request, engine) else Drift.STEPS


def _can_widen(request: Request, engine: str) -> bool:
    """Return whether zones with widened durations can stand for the steps that gain and miss ticks."""
    model = request.model
    cls = type(model)
    if engine not in (AUTO, EXPLORER) or not isinstance(model, Clocks) or model.drift <= 0:
        return False
    is_changed = any(getattr(cls, name) is not getattr(Clocks, name) for name in (*DRIFT_RULES, "spend_drift"))
    is_observed = any(name in names_in_user_code(cls) or is_mentioned(cls, name) for name in _OF_DRIFT)
    is_named = any(name in str(formula) for _, formula in request.selection.temporal for name in DRIFT_RULES)
    has_timer = any(timer.variable not in timing_of(model).variables for timer in bound_timers(model))
    if is_changed or is_observed or is_named or has_timer or _may_flood(model):
        return False
    return time_method(request.about(with_clocks(model, WIDENED_BY_DRIFT))).is_by_zones


def _may_flood(model: Clocks) -> bool:
    """Return whether a timeout would be widened to an instant, so that it might send without end."""
    timing = timing_of(model)
    durations = (timer.duration for timer in timing.timers.values() if timer.node is not None and timer.duration)
    return bool(timing.links) and any(0 < shortest * timing.resolution <= model.drift for shortest, _ in durations)
