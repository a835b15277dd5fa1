"""Enlarges the open sizes that random runs exceed, such as an ``int`` that has to hold the number of a node.

It only saves searches: the engine still has to show that the sizes suffice.

``with_room_for_nodes`` and ``backlog_of_stalls`` give the sizes of a first search, from a few short runs of the
interpreter. After an overflow of ``int``, ``ends_with_round`` and ``keeps_growing`` guess whether it grows forever.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping
from contextlib import suppress
from functools import partial
from itertools import islice, takewhile
from random import Random

from conclave.base.deadline import check_deadlines
from conclave.base.errors import ModelFault, ModelMistake
from conclave.language.classes.bytecode import is_user_class
from conclave.language.data.sizes import (
    INITIAL_SIZE,
    INT_SIZE,
    INTERPRETER_CAPACITY,
    Overflow,
    Size,
    SizesTooLarge,
    open_sizes,
    resized,
    with_large_sizes,
)
from conclave.language.model import Model
from conclave.language.network import fifo_networks
from conclave.language.rules import Pace, RuleKind
from conclave.language.steps import Message
from conclave.language.timeouts.parameters import SLOW_LINKS
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import ticks_of
from conclave.semantics.compiler.checks import may_interpret_first
from conclave.semantics.compiler.size_limits import has_many_cells
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.random_states import random_initial_state
from conclave.semantics.interpreter.swarm import random_run, run_without_faults
from conclave.semantics.interpreter.waiting import prolonged
from conclave.semantics.traces.trace import Trace

_RUNS = 6
_RUN_LENGTH = 80
"""For ``bdd``. A size that these runs miss costs it another search, but changes no verdict."""
_BRIEF_RUNS = 2
_BRIEF_RUN_LENGTH = 20
"""The explorer samples briefly, since an overflow costs it only a compilation, and ``bdd`` its slowest encoding."""
_TIMED_RUN_LENGTH = 150
"""Enough for an election among five nodes and ten heartbeats with their replies."""
_MAX_TIMED_NODES = 16
"""With more, such a run is too short to tell anything, and so slow that it delays the refusal of a hopeless model."""
_MAX_BACKLOG = 32
"""Enough for an election timeout of twenty heartbeats."""
_GROWING_RUN_LENGTH = 400
_MANY_VALUES = 12
"""Nodes, votes and hops have fewer in a model that can be searched."""
_MAX_SIZE = 16
"""A size that needs more may well grow forever, which the search for sizes has to find out."""


def with_room_for_nodes(model: Model, sampled: Mapping[str, int] | None = None) -> Model:
    """Guess quickly which sizes grow with n: an ``int`` that holds a node, and a list in a message.

    ``sampled``: what the first runs of the check have used. They measure no list, so brief runs do that.
    """
    if sampled is not None:
        model = with_sampled_ints(model, sampled)
    nodes = model.parameters.get("n")
    if type(nodes) is not int or nodes <= INITIAL_SIZE or has_many_cells(model):
        return model

    in_messages = tuple(f"{name}[]" for name in fifo_networks(model))
    sizes = open_sizes(model).items()
    lists = {size.name: nodes for size, value in sizes if size.name.startswith(in_messages) and value < nodes}
    with suppress(SizesTooLarge):
        model = resized(model, lists) if lists else model
    has_lists = any(size.is_in_state and not size.is_int and size.name not in model.networks for size, _ in sizes)
    if sampled is None or has_lists:
        return with_sampled_sizes(model, _BRIEF_RUNS, _BRIEF_RUN_LENGTH, nodes + 1)
    return model


def with_sampled_ints(model: Model, sampled: Mapping[str, int]) -> Model:
    """Each end of ``int`` that has to move gets headroom, since a few runs rarely meet the extremes."""
    sizes = {}
    for size, value in open_sizes(model).items():
        if size.is_int and value < (needed := sampled.get(size.name, 0)) <= _MAX_SIZE:
            roomy = 1 << (needed + needed // 2 - 1).bit_length()
            sizes[size.name] = min(max(roomy, INITIAL_SIZE), _MAX_SIZE)
    with suppress(SizesTooLarge):
        return resized(model, sizes) if sizes else model
    return model


def backlog_of_stalls(model: Model) -> dict[str, int]:
    """Guess how many messages pile up on a link of each network while it is slow, or its receiver is paused.

    Random runs rarely stall a link for long, so this counts what a run without faults sends in that time.
    """
    clock = timing_of(model)
    has_backlog = any(map(model.parameters.get, (SLOW_LINKS, "pauses"))) or clock.suspend_lengths
    if not clock.links or not has_backlog or not may_interpret_first(model):
        return {}
    if any(network.node.size > _MAX_TIMED_NODES for network in model.networks.values()):
        return {}

    stall = max([clock.longest_stall, *clock.suspend_lengths]) + clock.latency
    times = defaultdict[object, list[int]](list)
    backlog: dict[str, int] = {}
    with suppress(ModelFault, ModelMistake):  # the engine reports these in its own way
        for now, message in _timed_messages(with_large_sizes(model), ticks=2 * stall):
            link = times[message.network, message.source, message.target]
            link.append(now)
            # A fault adds a request for votes at least. Without room for it, ``raft-timed`` is searched twice.
            waiting = 1 + sum(now - sent <= stall for sent in link)
            backlog[message.network] = max(backlog.get(message.network, 0), min(waiting, _MAX_BACKLOG))
    return backlog


def _timed_messages(model: Model, ticks: int) -> Iterator[tuple[int, Message]]:
    """Yield the messages of a run without faults, each with its tick. Deliveries come first, so that ties are rare."""
    from conclave.engines.search.remembering_interpreter import RememberingInterpreter

    interpreter = RememberingInterpreter(model)
    rules = sorted((rule for rule in model.rules if rule.kind is not RuleKind.FAULT), key=lambda rule: not rule.network)
    passing = {rule.name for rule in rules if rule.timing is Pace.TICK}
    state = random_initial_state(model, Random(0))
    now = 0
    for _ in range(_TIMED_RUN_LENGTH):
        check_deadlines()
        steps = map(partial(prolonged, interpreter, state, rules=rules), interpreter.steps(state, rules))
        outcomes = map(partial(interpreter.perform, state), steps)
        outcome = next(filter(None, outcomes), None)
        if outcome is None or outcome.state is None or now > ticks:
            return
        state = outcome.state
        now += ticks_of(outcome.step) if outcome.step.rule in passing else 0
        yield from ((now, message) for message in outcome.sent)


def with_sampled_sizes(model: Model, runs: int = _RUNS, length: int = _RUN_LENGTH, max_size: int = _MAX_SIZE) -> Model:
    """Return the model with sizes that some random runs get along with. Networks keep their capacities."""
    names = {size.name for size in open_sizes(model) if size.is_in_state}
    if names <= model.networks.keys() or (is_user_class(type(model)) and not may_interpret_first(model)):
        return model

    long_links = dict.fromkeys(names & model.networks.keys(), INTERPRETER_CAPACITY)
    sizes: dict[str, int] = {}
    try:
        while (overflow := _first_overflow(resized(model, {**long_links, **sizes}), runs, length)) is not None:
            name = overflow.size.name
            if name not in names or name in long_links or not sizes.get(name, 0) < overflow.needed <= max_size:
                return model
            sizes[name] = overflow.needed
        return resized(model, sizes) if sizes else model
    except ModelFault, ModelMistake:  # the engine reports these in its own way
        return model


def _first_overflow(model: Model, runs: int, length: int) -> Overflow | None:
    random = Random(0)
    interpreter = Interpreter(model)
    for _ in range(runs):
        run = random_run(interpreter, random_initial_state(model, random), random, interpreter.perform)
        for _, outcome in islice(run, length):
            check_deadlines()
            if outcome is not None and isinstance(outcome.fault, Overflow):
                return outcome.fault
    return None


def ends_with_round(overflowed: Trace, overflow: Overflow) -> bool:
    """Guess whether the ``int`` that overflows at the end of a run counts rounds, from the step that raises it by 1.

    That is a timeout, or it counts more than the nodes, without a stall and long after any other fault.
    """
    model = overflowed.model
    size = open_sizes(model)[Size(INT_SIZE)]
    if overflow.needed != size + 1:
        return False
    if overflowed.steps[-1].rule.expiry is not None:
        return True

    timing = timing_of(model)
    nodes = model.parameters.get("n")
    if type(nodes) is not int or size <= nodes or any(timing.stalled_by(entry.rule) for entry in overflowed):
        return False
    calm = takewhile(lambda entry: entry.rule.kind is not RuleKind.FAULT, reversed(overflowed.steps))
    ticks = sum(ticks_of(entry.step) for entry in calm if entry.rule.timing is Pace.TICK)
    return timing.has_durations and ticks > timing.longest_stall


def keeps_growing(overflowed: Trace) -> bool:
    """Guess whether the ``int`` that overflows at the end of a run goes on in small steps, as a term does."""
    from conclave.engines.search.remembering_interpreter import RememberingInterpreter
    from conclave.semantics.interpreter.number_slots import slot_values

    model = with_large_sizes(overflowed.model)
    seen = {value for state in overflowed.states for _, value in slot_values(model, state)}
    with suppress(ModelFault, ModelMistake):
        run = run_without_faults(RememberingInterpreter(model), overflowed.states[-1], Random(0))
        for state, _ in islice(run, _GROWING_RUN_LENGTH):
            check_deadlines()
            seen.update(value for _, value in slot_values(model, state))
            if len(seen) >= _MANY_VALUES:
                return True
    return False
