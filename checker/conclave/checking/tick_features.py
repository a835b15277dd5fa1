"""The features that zones cannot take, so that the explorer searches tick by tick. An *unknown* names them."""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from conclave.base.deadline import Cause
from conclave.base.errors import UsageError, with_position
from conclave.base.text import Text
from conclave.checking.decision import decide
from conclave.checking.evidence import Weaker
from conclave.engines.smt.effort import BOUNDED, INDUCTION, REACHABILITY
from conclave.language.diagnostics.source_positions import definition_of
from conclave.language.faults.clocks import has_drift_steps
from conclave.language.formulas.formula import steps_of
from conclave.language.model import Model
from conclave.language.rules import FairnessGroup, Pace
from conclave.language.timeouts.parameters import AUTOMATIC, RESOLUTION
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import own_timers
from conclave.language.timers import has_instants
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import AUTO, EXPLORER
from conclave.semantics.results.reasons import detail
from conclave.semantics.results.verdict import Run
from conclave.semantics.transitions.system import count_initial

ROUND_DURATIONS = "round all times to multiples of a longer tick"

ENGINES_WITH_DELAYS = (BOUNDED, INDUCTION, REACHABILITY)
"""The solver engines that take the automaton of zones, for state properties."""

CHECKPOINT_OPTIONS = ("checkpoint", "checkpoint_every")
"""``zone_checkpoint.py`` takes these from a request for zones. They stay only if the checkpoint has single states."""

_MAX_LISTED_STARTS = 10_000
"""The formula with a delay step lists the initial states."""
_OPTIONS_OF_ZONES = ("exhaustive", "no_symmetry")
_MAX_PREDICATES = 62
"""A location keeps their values in one word."""


class TickFeature(NamedTuple):
    """``cause`` is a clause that follows "since", and ``way_round`` an imperative."""

    cause: str
    way_round: str = ROUND_DURATIONS


def tick_features(request: Request, engine: str) -> Iterator[TickFeature]:
    """Yield all that rules out zones, or the delay step of a solver. These are the obstacles of a ``TimeMethod``."""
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
    for rule in model.rules if timing.waits_for_halts else ():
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


def with_tick_features(result: Run, features: Iterable[TickFeature]) -> Run:
    """Name the features in each verdict for which the search of ticks has been too long."""
    clauses = [f"since {cause}: {way_round}" for cause, way_round in features]
    if not clauses:
        return result
    sentence = f". Time passes in single ticks of {timing_of(result.model).resolution}, {'; and '.join(clauses)}"
    stopped = (one for one in result.verdicts if one.lacked_resources or one.cause is Cause.INTERRUPT)
    return decide(result, (Weaker(one.property, one.weaker, Text(one.reason, detail(sentence))) for one in stopped))
