"""The faults that a model has, and the parameters that switch one of each on.

Start with ``faults_of``. The faults of the environment are listed in ``GENERAL``, and a model has those whose
parameters it inherits. Its own faults come from the declarations of its parties and networks, and from its ``@fault``
rules. The switch of such a rule is the parameter that is named after it, or else is guessed from the parameters that
it reads. The source does not tell a budget from a protection, so each plausible choice becomes a variant of the
fault. ``switched_off`` gives the configuration without faults, from which each row starts.
"""

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, replace
from fractions import Fraction
from itertools import combinations
from typing import Any

from conclave.base.errors import NoEffect, TooManyNodes, UsageError
from conclave.language.classes.bytecode import declaration_dependencies
from conclave.language.classes.marks import mark_value
from conclave.language.classes.referenced_names import names_in, reachable_names
from conclave.language.coordination import Coordination
from conclave.language.faults.fault_bounds import budget_parameter
from conclave.language.faults.partial_sends import (
    NOTHING_TO_CUT,
    PARTIAL_SENDS,
    asks_for_partial_sends,
    cuttable_networks,
)
from conclave.language.faults.party_cuts import PARTY_CUTS
from conclave.language.faults.skew import CLOCK_STEPS, SKEW, has_skew_parameter
from conclave.language.faults.store_faults import SERVICE_CUTS, store_budget
from conclave.language.model import Model, RuleAction
from conclave.language.network import ANY, FIFO, Network
from conclave.language.parameter_text import instantiate
from conclave.language.params import Parameter
from conclave.language.partitions import Topology
from conclave.language.party import party_argument
from conclave.language.rules import RuleKind, RuleMark
from conclave.language.timeouts.budget import EARLY_TIMEOUTS
from conclave.language.timeouts.parameters import SLOW_LINKS, START_WITHIN, has_start_parameter
from conclave.language.timeouts.rates import DRIFT_RATE, has_rate_parameter
from conclave.language.timeouts.suspend_parameters import SUSPENDS, has_suspend_parameter
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import longest_waits, own_timers
from conclave.language.timers import has_instants
from conclave.questions.time_method import time_method
from conclave.semantics.requests.questions import default_timing
from conclave.semantics.requests.request import Request
from conclave.semantics.results.scope_text import belongs_to_environment


@dataclass(frozen=True)
class Fault:
    """One fault, or two at once. ``values`` has the parameters that switch it on.

    rule: the model's own ``@fault``, if it is one.
    is_variant: whether this is a further choice among parameters that may switch it on. It gets a row if they do.
    """

    name: str
    values: Mapping[str, Any]
    rule: str = ""
    is_variant: bool = False

    def combined_with(self, other: Fault) -> Fault:
        """Return both faults at once. Budgets add up; flags and other settings do not."""
        values = dict(self.values)
        for name, value in other.values.items():
            if name in values and type(value) is int:
                values[name] += value
            else:
                values[name] = value
        title = f"{self.name}, twice" if other == self else f"{self.name} + {other.name}"
        return Fault(title, values, is_variant=self.is_variant or other.is_variant)


NO_FAULT = Fault("no fault", {})
NO_FURTHER_FAULT = Fault("no further fault", {})
_LOST_CONNECTION = Fault("lost connection", {SERVICE_CUTS: 1})

GENERAL = (
    Fault("crash", {"crashes": 1}),
    Fault("crash and restart", {"crashes": 1, "restarts": 1}),
    Fault("SIGTERM", {"sigterms": 1}),
    Fault("SIGTERM and restart", {"sigterms": 1, "restarts": 1}),
    Fault("pause", {"pauses": 1}),
    Fault("lost message", {"losses": 1}),
    Fault("partition", {"partitions": 1}),
    Fault("cut from a party", {PARTY_CUTS: 1}),
    Fault("wrong suspicion", {"wrong_suspicions": 1}),
    Fault("crash while sending", {"crashes": 1, PARTIAL_SENDS: True}),
    _LOST_CONNECTION,
    Fault("slow message", {"delays": 1}),
    Fault("duplicated message", {"duplicates": 1}),
    Fault("reordering", {"order": ANY}),
    Fault("broken link", {"broken_links": 1}),
    Fault("cut link", {"cut_links": 1}),
    Fault("hung thread", {"hangs": 1}),
    Fault("preempted thread", {"preemptions": 1}),
    Fault("late start", {"late_starts": 1}),
    Fault("clock drift", {"drift": 1}),
    Fault("clock skew", {"skew": 1}),
)
"""The faults of the environment. The common ones come first, since rows get their time in this order."""

STAGGERED_START = Fault("staggered start", {START_WITHIN: 1})
CLOCK_RATE = Fault("clock rate", {DRIFT_RATE: Fraction(1, 100)})
CLOCK_SKEW = Fault("clock skew", {SKEW: 1})
_SKEW_SHARE = 10
"""A row's skew is the longest wait divided by this."""

_TIMING = {SLOW_LINKS: "slow link", EARLY_TIMEOUTS: "early timeout"}
"""The faults of the models with ``@timeout``. In others, a parameter of such a name is the model's own."""

_OFF = {
    **{name: 0 for fault in GENERAL for name in fault.values},
    "order": FIFO,
    "links": Topology.ALL,
    PARTIAL_SENDS: False,
}
_MAX_CHOSEN = 3
"""Of the possible switches of one fault, up to this many are combined in every way, and then all together.

The rows grow exponentially with it. With less, a fault that needs three switches on and a fourth off gets no row.
No test has a fault with so many.
"""
_ACTION_BUDGETS = {RuleAction.LOSE: "losses", RuleAction.DUPLICATE: "duplicates"}
_REFUSALS = {
    "pauses": "no step with prompt=True races with a timer",
    "hangs": "no step has may_hang=True",
}
"""Why a model refuses the parameter, more briefly than its error message says it."""


def faults_of(cls: type[Model]) -> list[Fault]:
    """Return one of each fault that a model has a parameter for: those of the environment, then its own."""
    general = _general_parameters(cls)
    faults = [fault for fault in GENERAL if general >= fault.values.keys()]
    if cls.__has_own_cuts__:
        faults = [replace(one, name=_LOST_CONNECTION.name) if PARTY_CUTS in one.values else one for one in faults]
    faults += [Fault(_TIMING[name], {name: 1}) for name in default_timing(cls)]
    if has_start_parameter(cls):
        faults.append(STAGGERED_START)
    if has_rate_parameter(cls):
        faults.append(CLOCK_RATE)
    if has_skew_parameter(cls):
        faults.append(CLOCK_SKEW)
    if has_skew_parameter(cls, CLOCK_STEPS):
        faults.append(Fault("clock step", {SKEW: 1, CLOCK_STEPS: 1}))
    if has_suspend_parameter(cls):
        faults.append(Fault("suspend", {SUSPENDS: 1}))
    own = (*_of_parties(cls), *_of_networks(cls), *_of_rules(cls))
    for fault in sorted(own, key=lambda fault: fault.is_variant):
        if not general & fault.values.keys() and all(fault.values != known.values for known in faults):
            faults.append(fault)

    # A model without the mix-in may have a crash and a restart of its own.
    by_parameters = {tuple(fault.values): fault for fault in faults}
    crash, restart = (by_parameters.get((name,)) for name in ("crashes", "restarts"))
    if crash and restart:
        faults[faults.index(restart)] = Fault("crash and restart", {**crash.values, **restart.values})
    return faults


def switched_off(cls: type[Model]) -> dict[str, Any]:
    """Return each parameter that allows a fault, with the value that allows none."""
    values = {name: off for name, off in _OFF.items() if name in _general_parameters(cls)}
    values |= dict.fromkeys(default_timing(cls), 0)
    for fault in faults_of(cls):
        # A parameter that the algorithm reads, too, may choose a variant of it, and so keeps its value.
        for name in set(_switches(cls, fault.rule) if fault.rule else fault.values) - values.keys():
            default = cls.declared_parameters[name].default
            values[name] = FIFO if isinstance(default, type(FIFO)) else type(default)(0)
    return {name: off for name, off in values.items() if accepts(cls.declared_parameters[name], off)}


def with_default_timing(cls: type[Model], fault: Fault, given: Collection[str]) -> Fault:
    """Add the faults of timing that ``conclave run`` has, unless their parameters are ``given``."""
    defaults = default_timing(cls)
    timing = {name: value for name, value in defaults.items() if value and name not in (*given, *fault.values)}
    names = [fault.name] if fault.values else []
    names += [f"{_TIMING[name]}s" for name in timing]
    return Fault(" + ".join(names), {**fault.values, **timing}, is_variant=fault.is_variant)


def fits(model: Model, fault: Fault) -> bool:
    """Return whether a fault applies with these durations. A rate cannot divide the few ticks of a short ``Timer``."""
    if fault != CLOCK_RATE or not own_timers(model):
        return True
    return time_method(Request(model)).is_by_zones


def in_units_of(model: Model, fault: Fault) -> Fault:
    """A drift of 1 among durations in milliseconds would be harmless, and would make each millisecond a tick."""
    if fault == STAGGERED_START:
        return Fault(fault.name, {START_WITHIN: _longest_wait(model)})
    if SKEW in fault.values and has_skew_parameter(model):
        return replace(fault, values={**fault.values, SKEW: _skew_to_try(model)})
    clock = timing_of(model)
    if not clock.has_durations or fault not in GENERAL or "drift" not in fault.values:
        return fault
    return Fault(fault.name, {"drift": clock.resolution})


def _skew_to_try(model: Model) -> int:
    """Return the model's default skew, or else one that is in proportion to its times."""
    skew = model.declared_parameters[SKEW]
    numbers = (value for value in model.parameters.values() if type(value) is int)
    longest = _longest_wait(model) if timing_of(model).waits else max(numbers)
    return int(skew.default or min(max(longest // _SKEW_SHARE, 1), skew.most or 1))


def _longest_wait(model: Model) -> float:
    """Return the longest duration of any timer. Starts within that time put the timers into every phase."""
    longest: float = max([1, *longest_waits(model)]) * timing_of(model).resolution
    return longest


def accepts(parameter: Parameter, value: Any) -> bool:
    try:
        parameter.accept(value)
    except UsageError:
        return False
    return True


def why_refused(cls: type[Model], given: Mapping[str, Any], fault: Fault) -> str:
    """Return why a model of rules with the parameters ``given`` refuses a fault; empty if it can be checked."""
    try:
        model = instantiate(cls, {**given, **fault.values})
    except NoEffect as refusal:
        return refusal.reason
    except TooManyNodes:
        raise
    except UsageError as refusal:
        return next((_REFUSALS[name] for name in fault.values if name in _REFUSALS), str(refusal))
    if PARTIAL_SENDS in fault.values and asks_for_partial_sends(model) and not cuttable_networks(model):
        return NOTHING_TO_CUT
    if fault.name == _TIMING[SLOW_LINKS] and not fault.rule and not has_timed_links(model):
        return "no message has to arrive in time"
    return ""


def has_timed_links(model: Model) -> bool:
    return bool(timing_of(model).links)


def rules_of(model: Model, fault: Fault) -> list[str]:
    """Return the rules by which a fault is known to happen. Some faults, such as reordering, have none."""
    return [
        rule.name
        for rule in model.rules
        if rule.name == fault.rule or _ACTION_BUDGETS.get(rule.action, rule.bound or "") in fault.values
    ]


def permanent_faults(model: Model) -> list[str]:
    """Return the rules of a model that are faults although its parameters ask for none."""
    cls = type(model)
    names = []
    for rule in model.rules:
        if rule.kind is not RuleKind.FAULT or rule.expiry is not None:  # verdicts name early timeouts and ties
            continue
        if rule.function is None or rule.function.__module__.endswith("party_crashes"):
            names.append(rule.name)  # such a rule exists only if it has a budget
        elif not belongs_to_environment(rule) and not _switches(cls, rule.name):
            names.append(rule.name)
    return names


def immortal_parties(model: Model) -> dict[str, str]:
    """Return the titles of the parties that no parameter can make crash, by name."""
    cls = type(model)
    return {
        name: party.title
        for name, party in cls.declared_parties.items()
        if not _budgets(cls, party.crashes) and not party_argument(party, "crashes", model)
    }


def pairs_of(faults: list[Fault]) -> Iterator[tuple[Fault, Fault, Fault]]:
    """Yield each way to have two of the faults in one run, and these two. They may be the same one."""
    known = [fault.values for fault in faults]
    for k, first in enumerate(faults):
        for second in faults[k:]:
            pair = first.combined_with(second)
            if pair.values not in known:
                known.append(pair.values)
                yield pair, first, second


def _is_built_in(definition: Any) -> bool:
    """Return whether a class or method belongs to the environment of a model, an actor or a program."""
    module: str = definition.__module__
    return module.startswith("conclave.") and not module.startswith(("conclave.models.", "conclave.specs."))


def _general_parameters(cls: type[Model]) -> set[str]:
    """Return the parameters of the environment's faults that have their usual meaning in a model."""
    inherited = {name for base in cls.__mro__ if _is_built_in(base) for name in vars(base)}
    names = {name for name in inherited & _OFF.keys() if name in cls.declared_parameters}
    if not cls.declared_parties:
        names.discard(PARTY_CUTS)
    if issubclass(cls, Coordination):
        names.add(store_budget(cls))
    if has_instants(cls):
        names.discard("drift")
    return names


def _budgets(cls: type[Model], argument: Any) -> list[str]:
    """Return the parameters that stand for the budget of a party or a network. In ``n - 1``, n is none."""
    if isinstance(argument, Parameter):
        return [argument.name] if argument.name != "n" else []
    declared = cls.declared_parameters
    names = declaration_dependencies(argument)
    budgets = [name for name in declared if name in names and _is_off_by_default(declared[name])]
    return sorted(budgets, key=lambda name: _is_flag(declared[name]))


def _is_flag(parameter: Parameter) -> bool:
    return isinstance(parameter.default, bool)


def _is_off_by_default(parameter: Parameter) -> bool:
    return isinstance(parameter.default, int) and not parameter.default


def _switched_on(cls: type[Model], names: list[str]) -> dict[str, Any]:
    """Return 1 for each budget, and True for each flag."""
    return {name: type(cls.declared_parameters[name].default)(1) for name in names}


def _choices(cls: type[Model], title: str, likely: list[str], possible: list[str], rule: str = "") -> Iterator[Fault]:
    """Yield a fault with its ``likely`` switches, then with each other choice among the ``possible`` ones.

    The source does not tell a budget from a protection such as ``fsync``, which would hide what the fault does.
    """
    yield Fault(title, _switched_on(cls, likely), rule)
    possible = list(dict.fromkeys(possible))
    for size in (*range(1, _MAX_CHOSEN + 1), len(possible)):
        for chosen in combinations(possible, size):
            if set(chosen) > set(likely):
                name = f"{title} with {' and '.join(name for name in chosen if name not in likely)}"
            else:
                name = f"{title} with only {' and '.join(chosen)}"
            yield Fault(name, _switched_on(cls, list(chosen)), rule, is_variant=True)


def _of_parties(cls: type[Model]) -> Iterator[Fault]:
    for party in cls.declared_parties.values():
        crash = _budgets(cls, party.crashes)
        restart = _budgets(cls, party.restarts)
        if crash and restart[:1] != crash[:1]:
            yield from _choices(cls, f"crash of {party.title}", crash[:1], crash)
        if crash and restart:
            both = _choices(cls, f"crash and restart of {party.title}", [crash[0], restart[0]], crash + restart)
            yield from (fault for fault in both if fault.values.keys() & crash)


def _of_networks(cls: type[Model]) -> Iterator[Fault]:
    networks = {name: net for name, net in cls.declared_variables.items() if isinstance(net, Network)}
    for name, network in networks.items():
        place = f" on {name}" if len(networks) > 1 else ""
        for title, budget in (("lost message", network.losses), ("duplicated message", network.duplicates)):
            if names := _budgets(cls, budget):
                yield from _choices(cls, title + place, names[:1], names)
        order: Any = network.order
        if isinstance(order, Parameter):
            yield Fault(f"reordering{place}", {order.name: ANY})


def _of_rules(cls: type[Model]) -> Iterator[Fault]:
    for name in filter(lambda name: _is_fault(cls, name), cls.rule_names):
        is_own = not _is_built_in(getattr(cls, name))
        if is_own and (names := _possible_switches(cls, name)):
            yield from _choices(cls, name.replace("_", " "), names[:1], names, name)


def _is_fault(cls: type[Model], rule: str) -> bool:
    mark = mark_value(cls, rule)
    return isinstance(mark, RuleMark) and mark.kind is RuleKind.FAULT


def _switches(cls: type[Model], fault: str) -> list[str]:
    """Return the parameter that is named after a fault; or else the possible budgets that only faults read."""
    if budget := budget_parameter(fault, cls.declared_parameters):
        return [budget]

    of_algorithm = _parameters_read(cls, [name for name in cls.rule_names if not _is_fault(cls, name)])
    return [name for name in _possible_switches(cls, fault) if name not in of_algorithm]


def _possible_switches(cls: type[Model], fault: str) -> list[str]:
    """Return the parameters that may allow a fault: numbers before flags, and those of its guard first."""
    declared = cls.declared_parameters
    if budget := budget_parameter(fault, declared):
        return [budget]

    mentioned = [*names_in(getattr(cls, fault).__code__), fault]
    read = dict.fromkeys(name for part in mentioned for name in sorted(_parameters_read(cls, [part])))
    general = _general_parameters(cls)
    own = [name for name in read if name not in general]
    possible = [name for name in own if _is_off_by_default(declared[name]) or declared[name].unlimited]
    return sorted(possible, key=lambda name: _is_flag(declared[name]))


def _parameters_read(cls: type[Model], rules: list[str]) -> set[str]:
    """Return the parameters that rules read, directly or as the size or initial value of a variable."""
    names = reachable_names(cls, rules)
    variables = [variable for name, variable in cls.declared_variables.items() if name in names]
    return {name for name in names | declaration_dependencies(variables) if name in cls.declared_parameters}
