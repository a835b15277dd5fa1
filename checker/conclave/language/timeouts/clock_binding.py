"""Builds the ``Clock`` of a model whose parameters, variables and rules are known.

The durations come first, since they decide the length of a tick and of a stall. With these in hand, each timeout gets
its timers and each network the ages of its messages, in variables that are just wide enough.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from enum import EnumMeta
from functools import partial
from itertools import chain, product
from typing import Any

from conclave.base.errors import ModelMistake, Position
from conclave.base.exact import Time, exact
from conclave.language.classes.bound_rules import Rule
from conclave.language.classes.marks import mark_value
from conclave.language.classes.referenced_names import is_mentioned, names_in_user_code
from conclave.language.data.domains import Bool, Domain, Map, as_domain
from conclave.language.data.lifted_bounds import is_lifted, is_saturated
from conclave.language.data.sizes import INITIAL_SIZE
from conclave.language.data.types import INSTANT, FifoType, IntType, MapType, Type
from conclave.language.data.variant import Variant, copy_model, once_for_copies, variant_of
from conclave.language.diagnostics.source_positions import as_mistake
from conclave.language.faults.party_crashes import crash_rules
from conclave.language.network import FIFO, Network
from conclave.language.steps import Argument
from conclave.language.timeouts.clock import (
    AFTER_TIE,
    LEADERLESS_TICKS,
    NODE_CLOCK_RUNS,
    REAL_TIME_RUNS,
    SLOW_LINKS_LEFT,
    UNSTRETCHED,
    HiddenVariable,
    RuleTimer,
    Stretch,
    TimedLinks,
    Timeout,
    timer_keys,
)
from conclave.language.timeouts.drawn_durations import RANGE_REMEDY, find_drawn_duration
from conclave.language.timeouts.durations import (
    Duration,
    PossibleDurations,
    UnsteadyDuration,
    large_numbers,
    longest_named_time,
    parse_duration,
    possible_durations,
)
from conclave.language.timeouts.expansion import RESUMPTIONS, active_repairs
from conclave.language.timeouts.parameters import (
    LATENCY,
    LEADER_WITHIN,
    LONGEST_OUTAGE,
    LONGEST_STALL,
    RESOLUTION,
    SLOW_LINKS,
    START_WITHIN,
    leader_limit,
    outage_limit,
    start_window,
)
from conclave.language.timeouts.resolution import (
    NamedTime,
    choose_resolution,
    common_factor,
    finest_time,
    parameter_position,
    time_parameters,
)
from conclave.language.timeouts.stretching import (
    SHARED_CLOCK,
    clock_name,
    drifting_resolution,
    on_slowest_clock,
    slack_of_real_time,
    stretch_of,
)
from conclave.language.timeouts.timing import Clock, timing_of
from conclave.language.timers import START_OF_RUN, has_instants

_SAMPLED_NUMBERS = range(12)
"""The values of an ``int`` from which the common factor is guessed. A back-off has reached its cap by then."""

_FINEST_GUESS = 1000
"""In parts of the unit. The high powers of 1.5, which no run may reach, must not decide the tick."""

_GUESSED_TICKS = 1000
"""The least room for a duration whose values are too many to try."""
MAX_TICKS = 1 << 29
"""Both ends of a duration have to fit into one number, and the bounds of a zone into 32 bits."""
_MAX_LATENCY = 1000
"""In ticks. Each one adds a number for every link to the state, so that compiling more would take minutes."""
_MAX_DIVIDED_LATENCY = 20
"""The same if drift has added the ticks. Only zones can search such a model, and the numbers would slow the audit."""

_REPEATS = 4
"""How often a function must return the same duration."""

Durations = dict[tuple[Argument, ...], PossibleDurations]
"""For the keys of each timer of a rule."""


def build_clock(model: Any, rules: Sequence[Rule]) -> Clock:
    """Raise ``ModelMistake`` for a duration that is invalid."""
    timed = timed_rules(model, rules)
    durations = {rule.name: _first_durations(model, rule) for rule in timed}
    further = {rule.name: _further_ends(model, rule) for rule in timed if not _is_complete(durations[rule.name])}

    clock = _empty_clock(model, timed, durations, further)

    def add_timed(rule: Rule) -> None:
        _add_timeout(clock, model, rule, durations[rule.name], further.get(rule.name, set()))

    complete_clock(clock, model, rules, add_timed)
    return clock


def timed_rules(model: Any, rules: Sequence[Rule]) -> list[Rule]:
    """Return the timeouts that have ``after=``."""
    cls = type(model)
    return [rule for rule in rules if rule.name in cls.rule_names and mark_value(cls, rule.name).after is not None]


def complete_clock(clock: Clock, model: Any, rules: Sequence[Rule], add_timed: Callable[[Rule], None]) -> None:
    """Add the links, the timers and their variables. ``add_timed`` adds a timeout that has ``after=``."""
    cls = type(model)
    declared = [rule for rule in rules if rule.name in cls.rule_names]
    timeouts = [rule for rule in declared if mark_value(cls, rule.name).is_timeout]
    _fitting(clock, model, LATENCY, clock.latency)
    _add_links(clock, model, {rule.name for rule in rules})
    for rule in timeouts:
        if mark_value(cls, rule.name).after is not None:
            add_timed(rule)
        else:
            is_random = mark_value(cls, rule.name).is_random and not clock.is_open
            # Its length is unknown, and must not depend on the tick that other timeouts have chosen.
            timeout = Timeout(rule, 1, can_tie=is_random, can_be_instant=True, has_deadline=False)
            _add_alike(clock, model, timeout, Duration(0, 1))

    # Heartbeats would pile up without end before a node that is paused for any time.
    if clock.links:
        for rule in declared:
            if rule.name in RESUMPTIONS & active_repairs(model) and rule.actor is None:
                _add_alike(clock, model, Timeout(rule, clock.longest_stall), Duration(0, clock.longest_stall))

    if clock.links and (model.parameters[SLOW_LINKS] or clock.pauses):
        _fitting(clock, model, LONGEST_STALL, clock.longest_stall)

    for rule in rules:
        if rule.is_start:
            ticks = _fitting(clock, model, START_WITHIN, clock.limit_in_ticks(start_window(model)))
            _add_alike(clock, model, Timeout(rule, ticks), Duration(0, ticks))

    if (limit := outage_limit(model)) is not None:
        _limit_outages(clock, model, rules, _fitting(clock, model, LONGEST_OUTAGE, clock.limit_in_ticks(limit)))
    if (limit := leader_limit(model)) is not None:
        clock.leader_within = _fitting(clock, model, LEADER_WITHIN, limit // clock.resolution)
        least = AFTER_TIE if any(timeout.can_tie for timeout in clock.timeouts.values()) else 0
        clock.variables[LEADERLESS_TICKS] = HiddenVariable(IntType(least, clock.leader_within + 1), Bool, 0)

    one_tick = IntType(0, 1, is_timer=True)
    clock.variables[REAL_TIME_RUNS] = HiddenVariable(one_tick, Bool)
    if any(timer.node is not None for timer in clock.timers.values()):
        clock.variables[NODE_CLOCK_RUNS] = HiddenVariable(MapType(_nodes(model), one_tick), Map(cls.Node, Bool))


def _fitting(clock: Clock, model: Any, name: str, ticks: int, position: Position | None = None) -> int:
    """Return ``ticks``, and note the first number that has too many. Without a position, it is a parameter."""
    if ticks > MAX_TICKS and not clock.too_long:
        time = NamedTime(name, ticks * clock.resolution, position or parameter_position(model, name))
        clock.too_long = _too_many_ticks(clock, model, time, ticks)
    return ticks


def _too_many_ticks(clock: Clock, model: Any, time: NamedTime, ticks: int) -> str:
    """Blame the length of a time or the digits of the finest one, whichever multiplies the ticks more."""
    excess = f"{ticks} ticks of {clock.resolution}, and at most {MAX_TICKS} are possible"
    if model.parameters[RESOLUTION]:
        return f"{time}, or {excess}: shorten it, or leave out {RESOLUTION}="
    finest = clock.finest
    if finest is not None and 1 / (clock.resolution * clock.parts) > time.value:
        return f"{finest}, which makes the tick too short: round it, since {time.name} takes {excess}"
    return f"{time}, or {excess}: shorten it"


def _limit_outages(clock: Clock, model: Any, rules: Sequence[Rule], ticks: int) -> None:
    repairs = {"heal", "reconnect_party"} & active_repairs(model) | {rule.name for rule in crash_rules(model)}
    for rule in rules:
        if rule.name in repairs - clock.timeouts.keys() and rule.is_fair and rule.actor is None:
            clock.outages.append(rule.name)
            _add_alike(clock, model, Timeout(rule, ticks), Duration(0, ticks))


def add_wake_ups(clock: Clock, model: Any, rule: Rule, suspends: int) -> dict[str, HiddenVariable]:
    """Add the timeout that ends each of ``clock.suspend_lengths``. Return the variables that the clock gains."""
    known = set(clock.variables)
    timeout = Timeout(rule, max(clock.suspend_lengths))
    add_variables(clock, model, timeout)
    for node, length in _key_choices(rule):
        ticks = clock.suspend_lengths[length.value]
        add_timer(clock, model, timeout, (node, length), Duration(ticks, ticks))

    if variant_of(model).is_control:
        for timer in filter(clock.stops_in_suspend, clock.timers.values()):
            clock.variables[timer.timeout.postponed] = _for_each_timer(model, timer.timeout, suspends * timeout.most)
    return {name: variable for name, variable in clock.variables.items() if name not in known}


def _key_choices(rule: Rule) -> Iterator[tuple[Argument, ...]]:
    keys = [rule.parameters[k] for k in timer_keys(rule)]
    for key in keys:
        if not key.type.is_scalar:
            problem = f"{rule.name} has a timer for each value of {key.name}, but {key.type} is not a simple type"
            raise ModelMistake(problem, "use Bool, Range, an Enum or Optional of these", rule.position)
    if rule.actor is not None and rule.parameters[rule.actor].is_random:
        problem = f"{rule.name} draws the node whose timer it is"
        raise ModelMistake(problem, "declare that parameter without Uniform, or write by=None", rule.position)
    return product(*([Argument(key.name, key.type, value) for value in key.values()] for key in keys))


def _first_durations(model: Any, rule: Rule) -> Durations:
    """Return the durations for small numbers. Raise ``ModelMistake`` if Python draws them."""
    draw = find_drawn_duration(model, mark_value(type(model), rule.name).after_position)
    if draw is not None:
        problem = f"Python draws the duration of {rule.name}, so a check would cover only the value that it gets"
        raise ModelMistake(problem, f"{RANGE_REMEDY}, or write a number", draw)
    return durations_of(model, rule, _SAMPLED_NUMBERS, _REPEATS)


def durations_of(
    model: Any, rule: Rule, numbers: Sequence[int], repeats: int = 0, parse: Callable[[Any], Duration] = parse_duration
) -> Durations:
    """Return the durations of each timer of a rule; see ``possible_durations``."""
    after = mark_value(type(model), rule.name).after
    try:
        return {
            keys: possible_durations(
                model, after, [key.value for key in keys], _process(rule, keys), numbers, repeats, parse
            )
            for keys in _key_choices(rule)
        }
    except UnsteadyDuration:
        problem = f"the duration of {rule.name} changes from call to call"
        problem += ", but may depend only on the parameters and the state"
        raise ModelMistake(problem, RANGE_REMEDY, rule.position) from None
    except Exception as error:
        raise as_mistake(error, f"the duration of {rule.name}", rule.position) from None


def _process(rule: Rule, keys: tuple[Argument, ...]) -> Argument | None:
    return None if rule.actor is None else keys[timer_keys(rule).index(rule.actor)]


def _all(durations: Durations) -> set[Duration]:
    return {duration for possible in durations.values() for duration in possible.durations}


def _is_complete(durations: Durations) -> bool:
    return all(possible.is_complete for possible in durations.values())


def _further_ends(model: Any, rule: Rule) -> set[int]:
    numbers = large_numbers(model, mark_value(type(model), rule.name).after)
    return set(chain(*_all(durations_of(model, rule, numbers))))


def _empty_clock(
    model: Any, rules: Sequence[Rule], durations: dict[str, Durations], further: dict[str, set[int]]
) -> Clock:
    reads_state = any(possible.reads_state for by_keys in durations.values() for possible in by_keys.values())
    extra_stall = variant_of(model).extra_stall
    if reads_state and (is_lifted(model) or is_saturated(model)):
        # Such a copy has wider types, but its runs must be those of the original.
        own = variant_of(model)
        variant = Variant(
            extra_stall=extra_stall, absolute_limit=own.absolute_limit, clocks=own.clocks, tick_parts=own.tick_parts
        )
        original = timing_of(copy_model(model, variant=variant, keeps_sizes=False))
        return Clock(
            original.resolution,
            original.latency,
            original.longest_stall,
            waits=original.waits,
            common_duration=original.common_duration,
            parts=original.parts,
            slack=original.slack,
            finest=original.finest,
        )

    # A back-off over an ``int`` has no longest duration, so its first few stand for it.
    longest = {
        rule.name: max(most for _, most in _all(durations_of(model, rule, range(INITIAL_SIZE)))) for rule in rules
    }
    ends: list[NamedTime] = []
    guesses: list[NamedTime] = []
    for rule in rules:
        values = {end for end in further.get(rule.name, ()) if end < MAX_TICKS and end * _FINEST_GUESS % 1 == 0}
        values.update(*_all(durations[rule.name]))
        named = (NamedTime(f"the duration of {rule.name}", value, rule.position) for value in sorted(values))
        (guesses if rule.name in further else ends).extend(named)
    times = time_parameters(model) + (ends if model.parameters[RESOLUTION] else ends + guesses)
    exact_tick = choose_resolution(model, times)

    longest |= longest_own_times(model)
    all_waits = on_slowest_clock(model, sum(longest.values()), exact_tick)
    stall = exact(model.parameters[LONGEST_STALL]) or all_waits + exact(extra_stall) + exact_tick

    unit = common_factor({time.value for time in ends + guesses})
    resolution = drifting_resolution(model, exact_tick, unit, max(longest.values(), default=0))
    if extra_stall < 0:  # it may stem from a copy whose default stall is longer
        stall = max(stall, resolution)
    latency = exact(model.parameters[LATENCY]) // resolution
    slack = slack_of_real_time(model, resolution)
    waits = {name: time // resolution for name, time in longest.items()}
    return Clock(
        resolution,
        latency=latency + slack if latency else 0,  # no clock drifts while a message is due
        longest_stall=stall // resolution + slack,
        waits=waits,
        common_duration=max(exact(unit) // resolution, 1),
        parts=exact_tick // resolution,
        slack=slack,
        finest=finest_time(times),
    )


def longest_own_times(model: Any) -> dict[str, int]:
    """Return the longest duration of each ``Timer``, and one guess for all instants."""
    longest = {timer.variable: model.variables[timer.variable].leaves[timer.leaf].high for timer in model._timers}
    if has_instants(model):
        longest[START_OF_RUN] = longest_named_time(model, MAX_TICKS // 4)
    return longest


def _add_timeout(clock: Clock, model: Any, rule: Rule, durations: Durations, further: set[int]) -> None:
    def in_ticks(duration: Duration) -> Duration:
        return Duration(duration.shortest // clock.resolution, duration.longest // clock.resolution)

    mark = mark_value(type(model), rule.name)
    known = set(map(in_ticks, _all(durations)))
    reads_state = any(possible.reads_state for possible in durations.values())
    is_guess = not _is_complete(durations) or (reads_state and (is_lifted(model) or is_saturated(model)))
    most = max(longest for _, longest in known)
    if is_guess:
        largest = max(further, default=0) // clock.resolution
        most = max(most, _GUESSED_TICKS * clock.parts, *clock.waits.values(), largest)

    clocks = {keys: _clock_of(model, _process(rule, keys), clock.resolution) for keys in durations}
    stretches = {stretch for _, stretch in clocks.values()}
    stretched = [(stretch, stretch.of(duration)) for stretch in stretches for duration in known]
    most = max(most, *(stretch.of(Duration(most, most)).longest for stretch in stretches))
    if is_guess:
        most = min(most, MAX_TICKS)
    timeout = Timeout(
        rule=rule,
        most=_fitting(clock, model, f"the duration of {rule.name}", most, rule.position),
        function=mark.after if reads_state else None,
        can_tie=mark.is_random and (reads_state or any(by.is_wider(one, clock.latency) for by, one in stretched)),
        can_be_instant=reads_state or any(0 == least < most for _, (least, most) in stretched),
    )
    add_variables(clock, model, timeout)
    for keys, possible in durations.items():
        name, stretch = clocks[keys]
        duration = None if reads_state else stretch.of(in_ticks(*possible.durations))
        add_timer(clock, model, timeout, keys, duration, name, stretch)


def _clock_of(model: Any, process: Argument | None, resolution: Time) -> tuple[str, Stretch]:
    """Return the name and the stretch of a process's clock."""
    is_node = _node_index(model, process) is not None
    name = SHARED_CLOCK if process is None else clock_name(process.type.show(process.value), is_node)
    return name, stretch_of(model, name, is_node, resolution)


def _add_alike(clock: Clock, model: Any, timeout: Timeout, duration: Duration) -> None:
    """Add a timeout whose timers all have one duration."""
    add_variables(clock, model, timeout)
    for keys in _key_choices(timeout.rule):
        add_timer(clock, model, timeout, keys, duration)


def add_timer(
    clock: Clock,
    model: Any,
    timeout: Timeout,
    keys: tuple[Argument, ...],
    duration: Duration | None,
    name: str = "",
    stretch: Stretch = UNSTRETCHED,
) -> None:
    rule = timeout.rule
    process = _process(rule, keys)
    timer = RuleTimer(timeout, keys, duration, process, _node_index(model, process), name, stretch)
    clock.timers[rule.name, *(key.value for key in keys)] = timer


def _node_index(model: Any, process: Argument | None) -> int | None:
    nodes = _nodes(model)
    if process is None or nodes is None or process.value not in nodes:
        return None
    return int(nodes.index(process.value))


def _nodes(model: Any) -> Any:
    declared = getattr(type(model), "Node", None)
    return model._resolve(as_domain(declared)) if isinstance(declared, Domain | EnumMeta) else None


def _for_each_timer(model: Any, timeout: Timeout, most: int) -> HiddenVariable:
    rule = timeout.rule
    cls = type(model)
    built_in: dict[str, Any] = {"i": getattr(cls, "Node", None), "party": Bool, "length": Bool}
    domains = mark_value(cls, rule.name).parameters if rule.name in cls.rule_names else built_in

    typ: Type = IntType(0, most)
    declaration: Any = Bool  # any type that holds no node
    for k in reversed(timeout.keys):
        key: Any = rule.parameters[k]
        typ = MapType(key.type, typ)
        declaration = Map(domains[key.name], declaration)
    return HiddenVariable(typ, declaration)


def add_variables(clock: Clock, model: Any, timeout: Timeout) -> None:
    for_each_timer = partial(_for_each_timer, model, timeout)
    clock.timeouts[timeout.rule.name] = timeout
    clock.variables[timeout.waited] = for_each_timer(timeout.most)
    if timeout.function is not None:
        clock.variables[timeout.kept] = for_each_timer(timeout.encode(Duration(timeout.most, timeout.most)))
    if timeout.can_tie:
        clock.variables[timeout.recent] = for_each_timer(clock.latency + 1)
    if variant_of(model).is_control:
        clock.variables[timeout.waited] = for_each_timer(2)._replace(initial=1)


def _add_links(clock: Clock, model: Any, taken: set[str]) -> None:
    budget = model.parameters[SLOW_LINKS]
    clock.variables[SLOW_LINKS_LEFT] = HiddenVariable(IntType(0, max(budget, 0)), Bool, max(budget, 0))

    for name, links in model.networks.items():
        if links.is_monotonic:
            continue  # its messages need never arrive
        slow_link = "slow_link" if len(model.networks) == 1 and "slow_link" not in taken else f"slow_link_{name}"
        ages = range(2 if variant_of(model).is_control else clock.latency)
        if ages.stop <= (_MAX_LATENCY if clock.parts == 1 and not clock.slack else _MAX_DIVIDED_LATENCY):
            timed = TimedLinks(tuple(f"_{name}_older_{k}" for k in ages), f"_{name}_stall", slow_link)
        else:
            timed = TimedLinks((), f"_{name}_stall", slow_link, f"_{name}_ages")
            queue = FifoType(IntType(0, min(clock.latency, MAX_TICKS)), links.capacity)
            clock.variables[timed.ages] = _for_each_link(model, name, queue)
        if budget and (links.losses or _can_empty_working_link(model)):
            timed = replace(timed, stall_ends=f"{slow_link}_recovers")
        clock.links[name] = timed

        network = model.declared_variables[name]
        older = _for_each_link(model, name, IntType(0, links.capacity))
        if links.order is not FIFO:
            older = HiddenVariable(links.type, network)
        clock.variables |= dict.fromkeys(timed.older, older)
        if links.timestamps is not None:
            clock.variables |= dict.fromkeys(links.timestamps.variables, _for_each_link(model, name, INSTANT))
        longest = 2 if variant_of(model).is_control else clock.longest_stall
        clock.variables[timed.stall] = _for_each_link(model, name, IntType(0, longest if budget else 0))


def _can_empty_working_link(model: Any) -> bool:
    """A needless True only adds states."""
    cls = type(model)
    restarts = model.parameters.get("restarts") or any(rule.name.startswith("restart") for rule in crash_rules(model))
    if restarts or {"heal", "reconnect_party"} & active_repairs(model):
        return True
    return once_for_copies(model, _mentions_emptying, cls)


def _mentions_emptying(cls: type) -> bool:
    names = names_in_user_code(cls)
    return any(name in names or is_mentioned(cls, name) for name in ("drop", "disconnect", "break_link"))


def _for_each_link(model: Any, network: str, typ: Type) -> HiddenVariable:
    node = model.networks[network].node
    declaration: Any = Network(*model.declared_variables[network].ends, carries=None)
    return HiddenVariable(MapType(node, MapType(node, typ)), declaration)
