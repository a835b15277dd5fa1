"""``suspends``: a host stands still, with its monotonic clock and its timers, while real time and its wall clock go on.

A suspended node counts as paused, so it takes no steps. In a model without durations, it wakes up at any time.

With durations, a suspend has one of a few fixed *lengths*, since zones cannot stop a clock for an unknown time. Waking
then shifts the node's clocks by a constant. ``verdicts/suspend_lengths.py`` names the lengths, and adds more.

* A monotonic clock shows its hidden clock, which never stops, less the total of the node's suspends. During a suspend,
  it shows the reading with which that began.
* A timeout does not count the ticks of a suspend. Zones postpone it instead: see ``compiler/control_steps.py``.
* A ``Timer`` does not count down. Only a search of ticks follows that.
"""

from collections.abc import Iterable
from dataclasses import replace
from typing import Any

from conclave.base.errors import UsageError
from conclave.base.exact import Time, exact
from conclave.language.classes.bound_rules import Rule, RuleParameter
from conclave.language.data.domains import Bool, Map
from conclave.language.data.types import INSTANT, IntType, MapType, Type
from conclave.language.data.variant import copy_model, variant_of
from conclave.language.faults.skew import OffsetType
from conclave.language.rules import Fairness, RuleKind, when
from conclave.language.timeouts.clock import HiddenVariable
from conclave.language.timeouts.clock_binding import MAX_TICKS, add_wake_ups
from conclave.language.timeouts.parameters import has_durations
from conclave.language.timeouts.rates import drift_rate_of
from conclave.language.timeouts.suspend_parameters import SUSPEND_LENGTH, SUSPENDS, given_length, suspends_of
from conclave.language.timeouts.timing import Clock, timing_of
from conclave.language.timeouts.waits import own_timers
from conclave.language.timers import IS_SUSPENDED, SUSPENDS_LEFT, has_instants

LENGTH = "length"
"""The parameter of a suspend, and of the step that ends it."""

_LENGTH_UNDER_WAY = "_host_suspend_length"
_TOTAL = "_host_suspend_total"
_STOPPED_AT = "_host_stopped_at"
_OF_NODES = (IS_SUSPENDED, _LENGTH_UNDER_WAY, _TOTAL, _STOPPED_AT)
SUSPEND_VARIABLES = (*_OF_NODES, SUSPENDS_LEFT)


def default_length(model: Any) -> Time:
    """Return the sum of all timeouts, in which the other nodes can notice the silence and take over."""
    timing = timing_of(model)
    return exact(max(sum(timing.waits.values()), 1) * timing.resolution)


def tried_lengths(model: Any) -> tuple[Time, ...]:
    """Return the lengths that a suspend may have in a model with durations, in ascending order."""
    if length := given_length(model):
        return (length,)
    return tuple(sorted({default_length(model), *variant_of(model).suspend_lengths}))


def has_chosen_lengths(model: Any) -> bool:
    """Return whether the lengths of suspends are a limit of the search, and no part of the user's question."""
    return bool(suspends_of(model)) and timing_of(model).has_durations and not given_length(model)


def with_lengths[M](model: M, lengths: Iterable[Time]) -> M:
    """Return a copy that also tries these lengths, unless the user has given one."""
    if not has_chosen_lengths(model):
        return model
    tried = tried_lengths(model)
    new = {length for length in lengths if length > 0}.difference(tried)
    if not new:
        return model
    return copy_model(model, variant=replace(variant_of(model), suspend_lengths=tuple(sorted(new.union(tried)))))


def suspend_declaration(model: Any, name: str) -> Any:
    """Return one of ``SUSPEND_VARIABLES`` as a symmetry needs it: with its keys that are nodes."""
    return Map(type(model).Node, Bool) if name in _OF_NODES else Bool


def has_node_clocks(model: Any) -> bool:
    """Return whether a suspend would differ from a pause."""
    of_timeouts = (timer.node for timer in timing_of(model).timers.values() if timer.timeout.has_deadline)
    nodes = (*of_timeouts, *(timer.clock for timer in own_timers(model)))
    return has_instants(model) or any(node is not None for node in nodes)


def is_suspend(rule: Rule) -> bool:
    return rule.function in (_suspend, _suspend_for)


def add_suspends(model: Any) -> tuple[list[Rule], dict[str, HiddenVariable]]:
    """Let the clocks of a model's nodes stop, and return the new rules and variables. Its clock must be complete."""
    _require_stoppable_clocks(model)
    stoppable = {timer for timer in own_timers(model) if timer.clock is not None}
    attributes = vars(model)
    attributes["_timers"] = [replace(timer, stops_in_suspend=timer in stoppable) for timer in model._timers]
    attributes["__has_suspends__"] = True

    budget = suspends_of(model)
    variables = {
        IS_SUSPENDED: _for_each_node(model, model.variables["alive"].element_type),
        SUSPENDS_LEFT: HiddenVariable(IntType(0, budget), Bool, budget),
    }
    rules = _rules(model)
    clock = timing_of(model)
    if not isinstance(clock, Clock):
        return rules, variables

    lengths = tried_lengths(model)
    clock.suspend_lengths = _in_ticks(model, lengths)
    length = RuleParameter(LENGTH, OffsetType(0, len(lengths) - 1, lengths), is_random=False)
    suspend, wake_up = (
        replace(rule, parameters=(*rule.parameters, length), function=function)
        for rule, function in zip(rules, (_suspend_for, _wake_up_after), strict=True)
    )
    variables[_LENGTH_UNDER_WAY] = _for_each_node(model, length.type)
    variables |= add_wake_ups(clock, model, wake_up, budget)
    if has_instants(model):
        totals, successors = _totals(clock.suspend_lengths, budget)
        attributes.update(__suspend_totals__=totals, __next_suspend_totals__=successors)
        variables[_TOTAL] = _for_each_node(model, OffsetType(0, len(totals) - 1, totals))
        variables[_STOPPED_AT] = _for_each_node(model, INSTANT)
    return [suspend, wake_up], variables


def reject_ignored_suspends(model: Any) -> None:
    """Raise ``UsageError`` if a suspended node would take steps. The model is left in its present state."""
    state = model.dump()
    model._state[IS_SUSPENDED] = (True,) * model.Node.size
    are_paused = all(model.is_paused(i) for i in model.Node)
    model.load(state)
    if not are_paused:
        remedy = "let its is_paused return True if super().is_paused(i) holds"
        raise UsageError(f"{SUSPENDS} does not work with {type(model).__name__}: {remedy}")


def _require_stoppable_clocks(model: Any) -> None:
    name = type(model).__name__
    for variable in SUSPEND_VARIABLES:
        if hasattr(type(model), variable):
            raise UsageError(f"{SUSPENDS} needs the name {variable}, and {name} has its own; rename that")
    if drift_rate_of(model) or model.parameters.get("drift"):
        drift = "drift_rate" if drift_rate_of(model) else "drift"
        raise UsageError(f"{SUSPENDS} does not work with {drift}: give {drift}=0, and check each fault by itself")

    timers = [timer.variable for timer in own_timers(model) if timer.clock is not None]
    if timers and has_instants(model):
        remedy = "replace it by an Instant of self.monotonic(i), or by a @timeout with after="
        raise UsageError(f"{SUSPENDS} cannot stop the Timer {timers[0]} in a model with an Instant: {remedy}")
    is_any_timing = has_durations(type(model)) and not timing_of(model).has_durations
    if is_any_timing and (given_length(model) or not timers):
        needy = SUSPEND_LENGTH if timers else SUSPENDS
        raise UsageError(f"{needy} needs durations: leave out early_timeouts=any, or give pauses=1 in its place")
    if not has_node_clocks(model):
        raise UsageError(f"{SUSPENDS} has no effect, since no timer runs on the clock of a node: give pauses=1")


def _in_ticks(model: Any, lengths: tuple[Time, ...]) -> tuple[int, ...]:
    resolution = timing_of(model).resolution
    ticks = tuple(int(length // resolution) for length in lengths)
    if (most := MAX_TICKS // (2 * suspends_of(model))) < max(ticks):  # the other half is for a duration
        raise UsageError(f"a suspend of {max(lengths)} is too long: give {SUSPEND_LENGTH}={most * resolution} or less")
    return ticks


def _totals(lengths: tuple[int, ...], budget: int) -> tuple[tuple[int, ...], tuple[tuple[int, ...], ...]]:
    """Return the sums of up to ``budget`` lengths, and for each sum and length the index of the next sum."""
    sums = {0}
    for _ in range(budget):
        sums |= {total + length for total in sums for length in lengths}
    totals = sorted(sums)
    indices = {total: k for k, total in enumerate(totals)}
    # A sum that has no index would exceed the budget.
    return tuple(totals), tuple(tuple(indices.get(total + length, 0) for length in lengths) for total in totals)


def _for_each_node(model: Any, typ: Type) -> HiddenVariable:
    return HiddenVariable(MapType(model.Node, typ), Map(type(model).Node, Bool))


def _rules(model: Any) -> list[Rule]:
    node = (RuleParameter("i", model.Node, is_random=False),)
    suspend = Rule(
        name=_free_name(model, "suspend"),
        kind=RuleKind.FAULT,
        fairness=Fairness.NONE,
        parameters=node,
        function=_suspend,
        doc="A host stands still with its monotonic clock and its timers, while its wall clock goes on.",
        actor=0,
        first_node=0,
        bound=SUSPENDS,
        is_bounded=True,
        counter=SUSPENDS_LEFT,
    )
    wake_up = Rule(
        name=_free_name(model, "wake_up"),
        kind=RuleKind.RULE,
        fairness=Fairness.WEAK,
        parameters=node,
        function=_wake_up,
        doc="The host continues where it stopped. Only its wall clock shows that time has passed.",
        first_node=0,
        ends_suspend=True,
    )
    return [suspend, wake_up]


def _free_name(model: Any, name: str) -> str:
    while hasattr(type(model), name):
        name += "_"
    return name


def _suspend(self: Any, i: int) -> None:
    """A host stands still with its timers."""
    when(self.is_alive(i) and not self._host_is_suspended[i])
    self._host_is_suspended[i] = True


def _suspend_for(self: Any, i: int, length: int) -> None:
    """A host stands still with its monotonic clock and its timers."""
    when(self.is_alive(i) and not self._host_is_suspended[i])
    self._host_is_suspended[i] = True
    self._host_suspend_length[i] = length
    if self.__has_instants__:
        self._host_stopped_at[i] = self.__time_awake__(i)


def _wake_up(self: Any, i: int) -> None:
    when(self._host_is_suspended[i])
    self._host_is_suspended[i] = False


def _wake_up_after(self: Any, i: int, length: int) -> None:
    when(self._host_is_suspended[i] and self._host_suspend_length[i] == length)
    self._host_is_suspended[i] = False
    self._host_suspend_length[i] = 0
    if self.__has_instants__:
        self._host_suspend_total[i] = self.__next_suspend_totals__[self._host_suspend_total[i]][length]
        self._host_stopped_at[i] = 0
