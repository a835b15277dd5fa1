"""The automaton at one setting: the locations and edges of ``engines/zones/``, with bounds in place of their codes.

Those locations and edges serve all settings. The records here last for one search, and are made on demand.
A violation, a model error and an outage that reaches its limit are transitions without a target, so a proof has only
one kind of obligation: that these are disabled.
"""

from __future__ import annotations

from conclave.engines.settings.kernels_bounds import (
    MAX_NUMBER,
    NO_BOUND,
    BoundTable,
    bound_multiple,
    tighter_bound,
    value_sum,
)
from conclave.engines.zones.kernels_locations import Edge, Space, description_of, edge_of, find_labels
from conclave.engines.zones.kernels_matrix import MAX_CLOCKS, UNBOUNDED, Location, assign_clocks
from conclave.semantics.native.kernels.fields import Struct
from conclave.semantics.native.kernels.kernel_language import Bytes, Ints, Longs, Word, inline, kernel
from conclave.semantics.native.kernels.kernel_machine import udiv

# Where a transition leads.
NOWHERE = 0
TO_TARGET = 1
TO_HORIZON = 2
TO_VIOLATION = 3
TO_ERROR = 4
TO_CLOCK_LIMIT = 5


class Transition(Struct):
    """An edge with its guard, which bounds at most one clock from below."""

    source: OpenLocation
    leads: int
    label: int
    successor: int  # its index among the edges of the location
    clock: int  # the clock that it waits for, or 0
    lower: int  # the bound on v[0] - v[clock]
    upper: Ints  # by clock i: the bound on v[i] - v[0]
    uppers: int  # the length of ``upper``, at least 1
    # Set by ``resolve_target``:
    edge: int
    target: OpenLocation
    origins: Bytes


class OpenLocation(Struct):
    """A location whose durations are bounds."""

    location: Location
    hidden: int  # 1 if the location has the clock of an outage, which this search leaves out
    clocks: int
    l_bound: Ints
    invariant: Ints
    is_urgent: int
    transitions: int  # their address; 0 until it is expanded
    fanout: int

    passed: int  # the head of the chain of its zones that are not covered
    newest: int  # the head of the chain of all its zones
    joins: int


class OpenAutomaton(Struct):
    """The tables that give the codes their meaning, and the memory of one search."""

    space: Space
    table: BoundTable
    is_symmetric: int
    predicates: Word  # the invariants
    leads: Bytes  # by label
    is_fault: Bytes  # by label
    is_phase: Bytes  # by slot: whether it has plain numbers, and no codes
    awaits_deadline: Bytes  # by slot: whether a guard waits for U, whatever L is
    coded: Ints  # by code: its bound
    unit: int  # the bound "<= 1"
    before: int  # turns "<= c" into "before c" if it is added: "<= -1" in discrete time, and else "< 0"
    outage_limit: int  # a bound; NO_BOUND if outages do not count

    opened: Longs  # by the number of a location: its ``OpenLocation``, or 0
    zeros: int  # the address of ``MAX_CLOCKS`` zero bytes
    from_zero: Ints  # scratch space for a row
    free: int
    limit: int  # a margin follows, so the transition in hand can be finished


@kernel
def new_record(automaton: OpenAutomaton, size: int) -> int:
    """Return the address of ``size`` zeroed bytes."""
    words = Longs(automaton.free)
    count = size + 7 >> 3
    for k in range(count):
        words[k] = 0
    automaton.free += 8 * count
    return int(words)


@inline
def transition_at(source: OpenLocation, index: int) -> Transition:
    return Transition(source.transitions + index * Transition.bytes)


@inline
def own_clock(opened: OpenLocation, clock: int) -> int:
    """Return the number that a clock of the location has in this search; 0 if it is hidden."""
    return max(clock - opened.hidden, 0)


@kernel
def decoded_bound(automaton: OpenAutomaton, slot: int, code: int) -> int:
    """Return the bound "<= duration" for what the compiled automaton has in place of that duration."""
    table = automaton.table
    if code >= UNBOUNDED:
        return NO_BOUND
    if automaton.is_phase[slot] == 0:
        return automaton.coded[code]
    if code > udiv(MAX_NUMBER, table.values[automaton.unit]):
        table.has_overflowed = 1
    return bound_multiple(table, code, automaton.unit)


@kernel
def open_location(automaton: OpenAutomaton, location: Location) -> OpenLocation:
    """Return the record of a location, and create it on first use."""
    if automaton.opened[location.number] != 0:
        return OpenLocation(automaton.opened[location.number])
    opened = OpenLocation(new_record(automaton, OpenLocation.bytes))
    automaton.opened[location.number] = int(opened)
    opened.location = location
    opened.is_urgent = location.is_urgent
    if automaton.outage_limit == NO_BOUND:
        opened.hidden = location.first_clock[1] - 1
    opened.clocks = location.clocks - opened.hidden
    opened.l_bound = Ints(new_record(automaton, 4 * opened.clocks))
    opened.invariant = Ints(new_record(automaton, 4 * opened.clocks))
    for slot in range(opened.hidden, automaton.space.slots):
        for clock in range(location.first_clock[slot], location.first_clock[slot + 1]):
            own = own_clock(opened, clock)
            opened.invariant[own] = decoded_bound(automaton, slot, location.invariant[clock])
            opened.l_bound[own] = opened.invariant[own]
            if slot != 0 and automaton.awaits_deadline[slot] == 0:  # other searches overwrite the L of an outage
                opened.l_bound[own] = decoded_bound(automaton, slot, location.l_bound[clock])
    return opened


@kernel
def add_transition(automaton: OpenAutomaton, source: OpenLocation, leads: int) -> Transition:
    """Append a transition without a guard."""
    transition = transition_at(source, source.fanout)
    source.fanout += 1
    transition.source = source
    transition.leads = leads
    transition.upper = Ints(automaton.zeros)
    transition.uppers = 1
    return transition


@kernel
def add_guard(automaton: OpenAutomaton, transition: Transition) -> None:
    """Give a transition the guard of its label. An upper bound of one tick less than c stands for "before c"."""
    space = automaton.space
    source = transition.source
    location = source.location
    for k in range(space.first_bound[transition.label], space.first_bound[transition.label + 1]):
        slot = space.bounds[3 * k]
        if location.first_clock[slot] == location.first_clock[slot + 1]:
            continue
        clock = own_clock(source, location.first_clock[slot])
        code = description_of(space, location)[space.bounds[3 * k + 1]]
        if space.bounds[3 * k + 2] != 0:
            add_upper_bound(automaton, transition, clock, decoded_bound(automaton, slot, code + 1))
        elif code != 0:
            transition.clock = clock
            transition.lower = bound_multiple(automaton.table, -1, decoded_bound(automaton, slot, code))


@kernel
def add_upper_bound(automaton: OpenAutomaton, transition: Transition, clock: int, bound: int) -> None:
    """Let a guard hold only before a clock reaches a bound. Only a phase can get two, and those are constants."""
    if bound == NO_BOUND:
        return
    if transition.uppers == 1:
        transition.uppers = transition.source.clocks
        transition.upper = Ints(new_record(automaton, 4 * transition.uppers))
        for other in range(1, transition.uppers):
            transition.upper[other] = NO_BOUND
    transition.upper[clock] = tighter_bound(automaton.table, transition.upper[clock], bound, automaton.before)


@kernel
def find_transitions(automaton: OpenAutomaton, source: OpenLocation) -> None:
    """List the transitions of a location, once. A violation or a model error is a transition, too."""
    if source.transitions != 0:
        return
    space = automaton.space
    location = source.location
    ending = NOWHERE
    if location.clocks == MAX_CLOCKS:
        ending = TO_CLOCK_LIMIT
    elif location.violated & automaton.predicates != 0:
        ending = TO_VIOLATION
    elif find_labels(space, location) == 0:
        ending = TO_ERROR
    source.transitions = new_record(automaton, (max(location.fanout, 0) + 1) * Transition.bytes)
    if ending != NOWHERE:
        add_transition(automaton, source, ending)
        return

    if location.first_clock[1] - source.hidden > 1:
        too_long = add_transition(automaton, source, TO_VIOLATION)
        too_long.clock = 1
        too_long.lower = bound_multiple(automaton.table, -1, automaton.outage_limit)
    for successor in range(location.fanout):
        label = location.labels[successor]
        if automaton.leads[label] != NOWHERE and (space.needs_time[label] == 0 or source.is_urgent == 0):
            transition = add_transition(automaton, source, automaton.leads[label])
            transition.label = label
            transition.successor = successor
            add_guard(automaton, transition)


@kernel
def resolve_target(automaton: OpenAutomaton, transition: Transition) -> None:
    """Find the target and the clock update of a transition. A fault begins a new outage."""
    source = transition.source
    edge = Edge(edge_of(automaton.space, source.location, transition.successor, automaton.is_symmetric))
    target = open_location(automaton, edge.target)
    transition.edge = int(edge)
    transition.target = target
    transition.origins = Bytes(new_record(automaton, target.clocks))
    for clock in range(1, target.clocks):
        if target.invariant[clock] != NO_BOUND or automaton.is_fault[edge.label] == 0:
            transition.origins[clock] = own_clock(source, edge.origins[clock + target.hidden])


@kernel
def meets_guard(values: Longs, dbm: Ints, transition: Transition) -> bool:
    """Return whether some valuation of a canonical DBM satisfies the guard."""
    row = transition.clock * transition.source.clocks
    for clock in range(transition.uppers):
        upper = values[transition.upper[clock]]
        oldest = value_sum(values[dbm[row + clock]], upper)
        if value_sum(oldest, values[transition.lower]) < 0 or value_sum(values[dbm[clock]], upper) < 0:
            return False
    return True


@kernel
def take_transition(automaton: OpenAutomaton, dbm: Ints, transition: Transition, after: Ints) -> None:
    """Write the successor of a canonical DBM that meets the guard: apply the guard, the update and the delay.

    All constraints of a guard involve clock 0, so a shortest path uses at most one upper bound and the lower one.
    """
    if int(transition.target) == 0:
        resolve_target(automaton, transition)
    table = automaton.table
    target = transition.target
    origins = transition.origins
    old_size = transition.source.clocks
    size = target.clocks
    assign_clocks(dbm, old_size, origins, after, size)

    if transition.clock != 0 or transition.uppers > 1:
        from_zero = automaton.from_zero
        for j in range(size):
            from_clock = dbm[transition.clock * old_size + origins[j]]
            from_zero[j] = tighter_bound(table, after[j], transition.lower, from_clock)
        for i in range(size):
            to_zero = NO_BOUND
            for clock in range(transition.uppers):
                to_zero = tighter_bound(table, to_zero, dbm[origins[i] * old_size + clock], transition.upper[clock])
            for j in range(size):
                after[i * size + j] = tighter_bound(table, after[i * size + j], to_zero, from_zero[j])

    if target.is_urgent == 0:
        for i in range(1, size):
            latest = target.invariant[i]
            for j in range(1, size):
                latest = tighter_bound(table, latest, after[i * size + j], target.invariant[j])
            after[i * size] = latest
