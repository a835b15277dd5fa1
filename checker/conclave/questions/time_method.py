"""How an engine searches the time of a request: by which method, why by no other, and what becomes of drift.

Code that chooses a search reads ``time_method(request)``, and ``_decide`` makes the whole choice, in this order:

1. ``_obstacles`` lists all that rules out zones and delays: the engine, an option, a property, or the model.
2. If there is none, ``_preferred`` chooses the primary method. ``_fallback`` says what takes the questions left open.
3. ``_drift`` says how drifting clocks are covered. It may need steps 1 and 2 for a copy without the steps of drift.

The predicates of ``language/`` only describe a model, and a ``Variant`` only records which copy it is.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from enum import Enum, auto
from typing import NamedTuple

from conclave.base.errors import UsageError, with_position
from conclave.engines.smt.effort import BOUNDED, INDUCTION, METHODS, REACHABILITY
from conclave.language.classes.referenced_names import is_mentioned, names_in_user_code
from conclave.language.data.variant import DRIFT_RULES, ClockSetting, variant_of, with_clocks
from conclave.language.diagnostics.source_positions import definition_of
from conclave.language.election import has_leaders
from conclave.language.faults.clocks import Clocks, has_drift_steps
from conclave.language.formulas.formula import steps_of
from conclave.language.model import Model
from conclave.language.rules import FairnessGroup, Pace
from conclave.language.timeouts.parameters import AUTOMATIC, RESOLUTION
from conclave.language.timeouts.rates import drift_rate_of
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import has_drifting_timers, has_fine_ticks, has_phases, has_waits, own_timers
from conclave.language.timers import bound_timers, has_instants
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import AUTO, EXPLORER
from conclave.semantics.transitions.system import count_initial

WIDENED_BY_DRIFT = ClockSetting(replaces_drift=True)
"""The clocks of the copy that zones search for ``Drift.BUDGET``."""

ROUND_DURATIONS = "round all times to multiples of a longer tick"

ENGINES_WITH_DELAYS = (BOUNDED, INDUCTION, REACHABILITY)
"""The solver engines that take the automaton of zones, for state properties."""

CHECKPOINT_OPTIONS = ("checkpoint", "checkpoint_every")
"""``checking/zone_checkpoint.py`` takes these from a request for zones.

They stay only if the checkpoint has single states.
"""

_MAX_LISTED_STARTS = 10_000
"""The formula with a delay step lists the initial states."""
_OPTIONS_OF_ZONES = ("exhaustive", "no_symmetry")
_MAX_PREDICATES = 62
"""A location keeps their values in one word."""

_OF_DRIFT = (*DRIFT_RULES, "spend_drift", "drifted", "drift_left")

_NODES_FOR_EAGER_STEPS = 5
"""With fewer nodes, coarse ticks usually end within seconds, and give an exact failover time."""


class TickFeature(NamedTuple):
    """An obstacle to zones. ``cause`` is a clause that follows "since", and ``way_round`` an imperative."""

    cause: str
    way_round: str = ROUND_DURATIONS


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
    """The model is searched as it is. Its clocks are exact, drift by steps, or have been set by ``checking/drift/``."""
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
    obstacles: tuple[TickFeature, ...] = ()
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
    """Return the method with which a check begins in spite of ``--cluster``, which takes only its attempts."""
    options = {name: value for name, value in request.options.items() if name != "cluster"}
    return time_method(request.with_options(options), engine)


def allows_zones(request: Request) -> bool:
    """Return whether the explorer would search zones if the request preferred them."""
    return time_method(request.with_policy(prefers_zones=True)).is_by_zones


def _decide(request: Request, engine: str) -> TimeMethod:
    model = request.model
    is_fine = has_fine_ticks(model)
    if not _has_time(model, is_fine):
        return TimeMethod()

    obstacles = tuple(_obstacles(request, engine))
    primary = Primary.TICKS if obstacles else _preferred(request, engine, is_fine)
    drift = _drift(request, engine, is_fine)
    return TimeMethod(primary, _fallback(request), obstacles, drift, is_fine, timing_of(model).has_durations)


def _has_time(model: Model, is_fine: bool) -> bool:
    return bool(is_fine or timing_of(model).has_durations or has_phases(model) or drift_rate_of(model))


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
    if not _has_automaton(request, engine):
        return Primary.TICKS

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
    from conclave.engines.zones.locality import obstacle_to_locality

    return not obstacle_to_locality(model)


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

    # The copy lacks these steps. It stands for the model only if they do what Conclave has defined ...
    if any(getattr(cls, name) is not getattr(Clocks, name) for name in (*DRIFT_RULES, "spend_drift")):
        return False
    # ... and if neither the author's code nor a formula can tell whether they were taken.
    if any(name in names_in_user_code(cls) or is_mentioned(cls, name) for name in _OF_DRIFT):
        return False
    if any(name in str(formula) for _, formula in request.selection.temporal for name in DRIFT_RULES):
        return False
    # The author's own ``Timer`` has no duration that could be widened.
    if any(timer.variable not in timing_of(model).variables for timer in bound_timers(model)):
        return False
    return not _may_flood(model) and _gets_zones(request.about(with_clocks(model, WIDENED_BY_DRIFT)))


def _gets_zones(request: Request) -> bool:
    """Return whether the explorer searches the zones of a copy whose clocks are set, so that no drift is left."""
    is_fine = has_fine_ticks(request.model)
    if not _has_time(request.model, is_fine) or any(_obstacles(request, EXPLORER)):
        return False
    return _preferred(request, EXPLORER, is_fine) is Primary.ZONES


def _may_flood(model: Clocks) -> bool:
    """Return whether a timeout would be widened to an instant, so that it might send without end."""
    timing = timing_of(model)
    durations = (timer.duration for timer in timing.timers.values() if timer.node is not None and timer.duration)
    return bool(timing.links) and any(0 < shortest * timing.resolution <= model.drift for shortest, _ in durations)


# The obstacles to zones and delays


def _obstacles(request: Request, engine: str) -> Iterator[TickFeature]:
    """Yield all that rules out zones, or the delay step of a solver."""
    if engine not in (AUTO, EXPLORER, *ENGINES_WITH_DELAYS):
        yield TickFeature(f"--engine {engine} has no zones", "use the default engine")
        return
    if request.model.parameters.get(RESOLUTION, AUTOMATIC) != AUTOMATIC and not request.policy.prefers_zones:
        yield TickFeature(f"{RESOLUTION}= asks for that", "leave it out")
    features = [*(_for_solver(request, engine) if engine in ENGINES_WITH_DELAYS else _for_explorer(request))]
    yield from features
    if not features and request.options.get("checkpoint"):
        yield TickFeature("the checkpoint has single states", "give --checkpoint a new directory to try zones")


def _for_solver(request: Request, engine: str) -> Iterator[TickFeature]:
    yield from _of_model(request.model)
    if count_initial(request.model) > _MAX_LISTED_STARTS:
        yield TickFeature("the model has too many initial states", "use the default engine")
    if engine == BOUNDED and request.options.get("certificate"):
        yield TickFeature(f"--engine {BOUNDED} has no --certificate with delays", "use --engine induction")
    if request.options.get("no_lemmas"):
        yield TickFeature("--no-lemmas rules out an invariant of zones", "leave it out")
    if engine != BOUNDED:
        yield from _of_state_properties(request)


def _for_explorer(request: Request) -> Iterator[TickFeature]:
    without_option = "leave it out" if has_instants(request.model) else f"leave it out, or {ROUND_DURATIONS}"
    for name, value in request.options.items():
        if value and name not in (*_OPTIONS_OF_ZONES, *CHECKPOINT_OPTIONS):
            yield TickFeature(f"--{name.replace('_', '-')} needs single states", without_option)
    yield from _of_model(request.model)
    for temporal, formula in request.selection.temporal:
        if any("=" in text and _names_message(request.model, text) for text in steps_of(formula)):
            cause = with_position(f"{temporal.name} names the message of a step", definition_of(temporal.function))
            yield TickFeature(cause, "note that message in a variable")
    yield from _of_state_properties(request)


def _of_state_properties(request: Request) -> Iterator[TickFeature]:
    states = request.selection.states
    for prop in states:
        if prop.is_about_steps:
            method = getattr(prop.function, "method", None)
            cause = with_position(f"{prop.name} is a step property", definition_of(method))
            yield TickFeature(cause, "assert it in the steps, or omit it with --property")
    if len(states) > _MAX_PREDICATES:
        yield TickFeature(f"there are more than {_MAX_PREDICATES} invariants", "choose some with --property")


def _names_message(model: Model, text: str) -> bool:
    """Return whether the name of a step selects a message of an unordered link. Zones label it by its place."""
    from conclave.engines.liveness.graph.step_names import parse_step_names

    choices = {rule.name: rule.message_names[2] for rule in model.rules if rule.network is not None}
    choices |= {links.unsent: "slot" for links in model.networks.values()}
    try:
        return any(choices.get(name.rule) in dict(name.required) for name in parse_step_names(model, text))
    except UsageError:  # the search reports it
        return False


def _of_model(model: Model) -> Iterator[TickFeature]:
    timing = timing_of(model)
    if has_drift_steps(model):
        yield TickFeature("drift= counts them", "give the drift as a rate, as in drift_rate=1%")
    for name in dict.fromkeys(timer.variable for timer in own_timers(model) if timer.stops_in_suspend):
        yield TickFeature(f"a suspend stops the Timer {name}", "use a larger unit, or an Instant of self.monotonic(i)")
    if timing.waits_for_halts:
        for rule in model.rules:
            if timing.is_random_tie(rule) or (timing.waits_for_others(rule) and rule.timing is Pace.PROMPT):
                cause = with_position(f"the random or prompt timeout {rule.method} has no duration", rule.position)
                yield TickFeature(cause, "give it one with after=")
    for name, timeout in timing.timeouts.items():
        if timeout.can_tie and not timeout.has_deadline:
            cause = with_position(f"the random timeout {name} has no duration", timeout.rule.position)
            yield TickFeature(cause, "give it a range with after=")
    grouped = (rule for rule in model.rules if timing.is_urgent(rule) and rule.per is not FairnessGroup.STEP)
    for name, position in {rule.method: rule.position for rule in grouped}.items():
        cause = with_position(f"{name} is in a group of fair steps", position)
        yield TickFeature(cause, "remove its fair=, since the step is due anyway")
