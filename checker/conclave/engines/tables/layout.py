"""Divides a model into processes, each with its own variables and events. Start with ``layout_of``.

An entry of a map from nodes belongs to its node, and any other variable to the only party, if there is one. That is a
guess from the declarations. ``confinement.py`` notices if a step does not keep to it.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import product
from typing import NamedTuple

from conclave.language.classes.bound_rules import Expiry
from conclave.language.classes.bytecode import is_environment_class
from conclave.language.data.types import IntType, MapType, Type
from conclave.language.faults.partial_sends import last_sent_variables
from conclave.language.model import Model, Rule, RuleAction
from conclave.language.party import node_numbers
from conclave.language.rules import Pace, RuleKind
from conclave.language.steps import Argument
from conclave.language.timeouts.clock import RuleTimer, timer_keys
from conclave.language.timeouts.parameters import LEADER_WITHIN
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import has_phases
from conclave.semantics.results.scope_text import belongs_to_environment, is_switched_off

CRASH = "crash"
RESTART = "restart"

_MAX_EVENTS = 400
"""A step of a run looks at the deadline of every timer and link."""
_MAX_CHOICES = 1_000
"""An entry executes its method for each of them."""

type Choices = Sequence[tuple[Argument, ...]]


class Unfit(Exception):
    """The model has no tables. The argument is a clause that says why."""


class Cell(NamedTuple):
    """A variable of one process: an entry of a map, or a whole variable if ``place`` is None."""

    variable: str
    place: int | None


@dataclass(frozen=True, eq=False)
class Action:
    """A timeout, a plain rule or a fault of one process.

    choices: the arguments of the rule, among which the step chooses.
    timer: that of a timeout. A plain rule is like a timeout without a deadline, or with one of 0 if it is prompt.
    """

    rule: Rule
    process: int
    choices: Choices
    timer: RuleTimer | None = None


class Link(NamedTuple):
    network: str
    source: int
    target: int


@dataclass(frozen=True)
class Layout:
    """The nodes are the first processes, and the parties follow.

    cells: by process.
    environment: the variables that all processes may read.
    timers, faults, links: each is known by its place in its list.
    receivers: by network and process, the rules that receive, with the choices that follow the message.
    """

    cells: Sequence[Sequence[Cell]]
    environment: Sequence[str]
    timers: Sequence[Action]
    faults: Sequence[Action]
    links: Sequence[Link]
    receivers: dict[tuple[str, int], list[tuple[Rule, Choices]]]


def layout_of(model: Model) -> Layout:
    """Raise ``Unfit`` unless the model has only what is listed here."""
    _require_plain_time(model)
    nodes = node_numbers(model.parameters, model)
    parties = [] if model.party_type is None else [*model.party_type]
    processes = range(len(nodes) + len(parties))
    if not nodes or [*nodes, *parties] != [*processes]:
        raise Unfit("the nodes are no numbers from 0")
    # What no process declares as its own can only be that of a single party, such as a store.
    store = parties[0] if len(parties) == 1 else None

    rules = [*_own_rules(model)]
    timers = [action for rule in rules if rule.kind is RuleKind.RULE for action in _timers(model, rule, store)]
    faults = [action for rule in rules if rule.kind is RuleKind.FAULT for action in _faults(rule, store)]
    links = [*_links(model, processes)]
    if len(timers) + len(links) > _MAX_EVENTS:
        raise Unfit(f"there are more than {_MAX_EVENTS} timers and links")
    if any(action.process not in processes for action in (*timers, *faults)):
        raise Unfit("a step belongs to neither a node nor a party")

    receivers: dict[tuple[str, int], list[tuple[Rule, Choices]]] = {}
    for rule in rules:
        for process in processes:
            if rule.network is not None and (rule.receivers is None or process in rule.receivers):
                receivers.setdefault((rule.network, process), []).append((rule, _choices(rule)))

    environment, own = _divide_variables(model)
    groups = [nodes, *(party.resolve(model.parameters, model) for party in model.declared_parties.values())]
    cells: list[list[Cell]] = [[] for _ in processes]
    for name in own:
        keys = _keys_of(model.variables[name])
        if any(keys == [*group] for group in groups):
            for index, process in enumerate(keys):
                cells[process].append(Cell(name, index))
        elif store is not None:
            cells[store].append(Cell(name, None))
    return Layout(cells, environment, timers, faults, links, receivers)


def _require_plain_time(model: Model) -> None:
    timing = timing_of(model)
    if not timing.has_durations or timing.too_long:
        raise Unfit("the timeouts have no durations in ticks")
    if has_phases(model):
        raise Unfit("the model has a Timer or an Instant")
    if timing.leader_within is not None:
        raise Unfit(f"{LEADER_WITHIN}= needs a clock of all nodes")
    if last_sent_variables(model):
        raise Unfit("a crash may cut a step short")


def _own_rules(model: Model) -> Iterator[Rule]:
    """Yield the rules that have entries. Ticks, stalls and ties are matters of time, which a run keeps itself."""
    timing = timing_of(model)
    for rule in model.rules:
        is_tick = rule.timing is Pace.TICK and rule.kind is RuleKind.RULE
        is_other_expiry = rule.expiry is not None and (rule.expiry.is_tie or rule.expiry.is_instant)
        is_stall = timing.stalled_by(rule) or timing.released_by(rule)
        if is_tick or is_other_expiry or is_stall or is_switched_off(model, rule):
            continue
        is_declared = rule.name in model.rule_names and not belongs_to_environment(rule)
        is_known = is_declared or rule.name in (CRASH, RESTART)
        if not is_known or rule.action is not RuleAction.METHOD or rule.expiry is Expiry.EARLY:
            raise Unfit(f"the model has the step {rule.name}")
        if rule.kind is RuleKind.RECEIVE and not timing.must_be_received(rule):
            raise Unfit(f"{rule.name} is prompt, or need not receive")
        yield rule


def _timers(model: Model, rule: Rule, store: int | None) -> Iterator[Action]:
    timing = timing_of(model)
    by_keys: dict[tuple[Argument, ...], list[tuple[Argument, ...]]] = {}
    keys = timer_keys(rule)
    for choice in _choices(rule):
        by_keys.setdefault(tuple(choice[k] for k in keys), []).append(choice)
    if rule.actor is not None and rule.actor not in keys:
        raise Unfit(f"{rule.name} draws the node whose step it is")
    for choices in by_keys.values():
        yield Action(rule, _process_of(rule, choices[0], store), choices, timing.timer_of(rule, choices[0]))


def _faults(rule: Rule, store: int | None) -> Iterator[Action]:
    by_process: dict[int, list[tuple[Argument, ...]]] = {}
    for choice in _choices(rule):
        by_process.setdefault(_process_of(rule, choice, store), []).append(choice)
    return (Action(rule, process, choices) for process, choices in by_process.items())


def _choices(rule: Rule) -> Choices:
    count = 1
    for parameter in rule.parameters:
        count *= len(parameter.probabilities) or parameter.type.size
    if count > _MAX_CHOICES:
        raise Unfit(f"{rule.name} has more than {_MAX_CHOICES} choices")
    return [*product(*([Argument(one.name, one.type, value) for value in one.values()] for one in rule.parameters))]


def _process_of(rule: Rule, arguments: Sequence[Argument], store: int | None) -> int:
    process = store if rule.actor is None else arguments[rule.actor].value
    if type(process) is not int:
        raise Unfit(f"{rule.name} is no step of one process")
    return process


def _links(model: Model, processes: range) -> Iterator[Link]:
    for name, links in model.networks.items():
        if not links.keeps_order:
            raise Unfit(f"{name} may reorder its messages")
        if not isinstance(links.node, IntType) or any(end not in processes for end in links.node):
            raise Unfit(f"{name} has ends that are neither nodes nor parties")
        yield from (Link(name, *ends) for ends in product(links.node, repeat=2) if links.has_link(*ends))


def _divide_variables(model: Model) -> tuple[list[str], list[str]]:
    """Return those of the environment and those of the algorithm. Networks and the clock are in neither."""
    built_in = {name for base in filter(is_environment_class, type(model).__mro__) for name in vars(base)}
    budgets = {rule.counter for rule in model.rules}
    names = [name for name in model.variables if name not in model.networks and name not in timing_of(model).variables]
    own = [name for name in names if name in model.declared_variables and name not in built_in | budgets]
    return [name for name in names if name not in own], own


def _keys_of(typ: Type) -> list[int]:
    return [*typ.domain] if isinstance(typ, MapType) and isinstance(typ.domain, IntType) else []
