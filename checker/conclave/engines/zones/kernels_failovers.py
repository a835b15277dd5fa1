"""Timed runs (``kernels_runs.py``) that measure a failover. They draw each duration uniformly from its range.

A run waits for a settled leader, lets the chosen faults *strike*, and goes on until a leader has settled again.
A *calm* is a stretch of the run in which all follow the same working leader, or one on each side of a cut.
It is settled once it has lasted, and each fault that has a deadline has healed.

Times count *parts* of the automaton's tick, so that a model whose tick is fixed can take its steps between two.
"""

from __future__ import annotations

from conclave.engines.zones.kernels_locations import allocate, description_of
from conclave.engines.zones.kernels_matrix import UNBOUNDED, Location
from conclave.engines.zones.kernels_runs import (
    NEVER,
    RECEIPT,
    STALL,
    TO_HORIZON,
    TimedRun,
    allowed_delay_in_parts,
    begin_run,
    draw_below,
    longest_delay_in_parts,
    take_move,
)
from conclave.semantics.native.kernels.fields import Struct
from conclave.semantics.native.kernels.kernel_language import Longs, export, inline, kernel
from conclave.semantics.native.kernels.kernel_machine import call_check

# When a move is taken.
AT_ONCE = 0
IN_RANGE = 1
IN_TRANSIT = 2
AT_DEADLINE = 3
IF_FORCED = 4
AS_STRIKE = 5
NOT_AT_ALL = 6

# How a run ends.
RECOVERED = 0
UNRECOVERED = 1
UNSETTLED = 2
STOPPED = 3
WITHOUT_FAULT = 4

# What ``observe`` writes. The messages that each move sends follow.
LEADERS = 0
HAS_WORKING_LEADER = 1
CAN_ELECT = 2
IS_UNIQUE = 3
BROKEN_INVARIANT = 4
OBSERVATIONS = 5

_ENDLESS = NEVER >> 2
_WIDEST_DRAW = 1 << 32
_FINE_BITS = 20
_LATENESS_BITS = 30
_PLACE_BITS = 12
_USUAL_PLACE = (1 << _PLACE_BITS) - 2


class Measurement(Struct):
    """What one run has shown. Times count from the first strike, or from a cold start."""

    ending: int
    events: int
    election: int  # from the start to the first calm
    messages_at_rest: int  # in the last ``scale`` ticks before the strike
    outage: int  # the longest time without a working leader
    is_outage_open: int  # whether the run ends within that time, and it is longer than the ``rest``
    recovery: int  # until the last calm begins
    messages: int  # until then
    broken_calm: int  # the longest that has ended
    ties: int
    can_elect: int  # at the end
    missed_strikes: int  # the bits of the faults that have some budget left
    strike: int  # its time in the run
    rules_at_strikes: int  # the bits of the rules that are taken with a strike, or after it in the same instant
    has_two_leaders: int  # at any moment, also before the strike
    events_until_two_leaders: int
    broken_invariant: int  # the number of the first that is false at any moment, from 1 on
    events_until_broken_invariant: int
    is_late: int  # the ``Sampler`` compares the outage with the deadline


class FailoverRun(TimedRun):
    """A run under way. ``FailoverWalker`` fills in the tables and the limits."""

    pace: Longs  # by label
    rule_bit: Longs  # by label
    place: Longs  # by label: of its message in the link
    weight: Longs  # by label: its chance among the moves of one instant
    is_tie: Longs  # by label
    fault: Longs  # by label: its place in ``budgets``
    victims: Longs  # by label: the bits of the nodes that it hits
    budgets: Longs
    left: Longs
    kinds: int  # of faults
    stall_kind: int  # -1 if no link is to stall
    least_latency: int
    has_suspends: int
    parts: int  # of a tick
    fault_slots: Longs  # those whose deadline ends a fault
    fault_slot_count: int

    observe: int  # the address of a function
    observed: Longs
    observations: Longs  # by the number of a location: the address of its own, and of what each successor sends

    is_cold: int
    scale: int  # the longest time for which a node waits
    period: int  # a multiple of the period of a settled cluster, and at least ``scale``
    rest: int  # after the strike, a calm has settled once it has lasted so long
    patience: int  # a calm that begins later is not awaited
    is_early: int  # whether the strike comes before the other steps of its instant

    result: Measurement
    wishes: Longs  # by successor
    is_cut_off: int
    waited: int  # since the last event
    sent: int
    leaders: int  # the bits of those whom all in their reach follow
    old_leaders: int
    calm_start: int
    sent_before_calm: int
    last_strike: int  # its time, or -1
    healed: int  # the time of the last strike, or the latest deadline of a fault
    grace: int  # what the faults that heal add to the patience
    outage_start: int  # -1 while a leader works


@kernel
def observations_of(run: FailoverRun) -> Longs:
    """Return the observations of the present location, followed by what each of its successors sends."""
    location = run.location
    if run.observations[location.number] == 0:
        call_check(run.observe, location.state, int(run.observed))
        kept = Longs(allocate(run.space, 8 * (OBSERVATIONS + location.fanout)))
        for k in range(OBSERVATIONS):
            kept[k] = run.observed[k]
        for successor in range(location.fanout):
            kept[OBSERVATIONS + successor] = run.observed[OBSERVATIONS + location.labels[successor]]
        run.observations[location.number] = int(kept)
    return Longs(run.observations[location.number])


@kernel
def note_leader(run: FailoverRun) -> None:
    """Begin and end calms and outages, as the present location demands."""
    seen = observations_of(run)
    result = run.result
    if seen[IS_UNIQUE] == 0 and result.has_two_leaders == 0:
        result.has_two_leaders = 1
        result.events_until_two_leaders = run.length
    if seen[BROKEN_INVARIANT] != 0 and result.broken_invariant == 0:
        result.broken_invariant = seen[BROKEN_INVARIANT]
        result.events_until_broken_invariant = run.length

    if seen[LEADERS] != run.leaders:
        if run.leaders != 0:
            result.broken_calm = max(result.broken_calm, run.now - run.calm_start)
        elif result.election < 0:
            result.election = run.now
        run.leaders = seen[LEADERS]
        run.calm_start = run.now
        run.sent_before_calm = run.sent

    if run.outage_start >= 0:
        result.outage = max(result.outage, run.now - run.outage_start)
    if seen[HAS_WORKING_LEADER] != 0:
        run.outage_start = -1
    elif run.outage_start < 0:
        run.outage_start = run.now


@kernel
def note_strike(run: FailoverRun) -> None:
    """Find the time by which the faults have healed, as far as they ever do."""
    location = run.location
    run.healed = max(run.healed, run.now)
    for k in range(run.fault_slot_count):
        slot = run.fault_slots[k]
        clock = location.first_clock[slot]
        if clock < location.first_clock[slot + 1] and location.invariant[clock] != UNBOUNDED:
            later = max(run.now + time_to_deadline(run, clock) - run.healed, 0)
            run.healed += later
            run.grace += later


@inline
def time_to_deadline(run: FailoverRun, clock: int) -> int:
    return run.parts * run.location.invariant[clock] - run.valuation[clock]


@inline
def time_to_next_deadline(run: FailoverRun) -> int:
    return longest_delay_in_parts(run, run.parts, _ENDLESS)


@kernel
def draw_duration(run: FailoverRun, limit: int) -> int:
    """Return a uniform time below a limit, which may be too large for a single draw."""
    if limit <= _WIDEST_DRAW:
        return draw_below(run, limit)
    coarse = draw_below(run, limit >> _FINE_BITS)
    return (coarse << _FINE_BITS) + draw_below(run, 1 << _FINE_BITS)


@inline
def drawn_delay(run: FailoverRun, clock: int, shortest: int) -> int:
    """Return the delay until a clock has the age that it has drawn, from ``shortest`` to its deadline."""
    if run.lateness[clock] < 0:
        run.lateness[clock] = draw_below(run, 1 << _LATENESS_BITS)
    ages = run.parts * run.location.invariant[clock] - shortest + 1
    return max(shortest + (ages * run.lateness[clock] >> _LATENESS_BITS) - run.valuation[clock], 0)


@inline
def usual_delay(run: FailoverRun, label: int) -> int:
    """Return the delay after which a move is to be taken."""
    pace = run.pace[label]
    is_held = run.planned[run.plan[label]] >= 0
    if pace == AS_STRIKE:
        is_left = run.left[run.fault[label]] > 0
        is_due = is_held if run.role[label] == STALL else is_left
        return 0 if is_due else NEVER
    if pace >= IF_FORCED or is_held:
        return NEVER

    location = run.location
    slot = run.slot[label]
    if pace == AT_ONCE or slot < 0:
        return 0
    clock = location.first_clock[slot] + run.place[label]
    if clock >= location.first_clock[slot + 1]:
        return 0
    if pace == AT_DEADLINE:
        return time_to_deadline(run, clock)
    if pace == IN_TRANSIT:
        return drawn_delay(run, clock, run.least_latency)
    if run.has_suspends == 0:
        return drawn_delay(run, clock, run.parts * location.l_bound[clock])
    space = run.space  # the L bound of a timer that may yet be postponed is its deadline
    shortest = description_of(space, location)[space.bounds[3 * space.first_bound[label] + 1]]
    return drawn_delay(run, clock, run.parts * shortest)


@inline
def hits_leader(run: FailoverRun, label: int) -> bool:
    return run.old_leaders == 0 or run.victims[label] & run.old_leaders != 0


@inline
def place_in_instant(run: FailoverRun, label: int) -> int:
    """Strikes come first, in the order of their kinds. A timer expires as a tie only if it cannot do so alone."""
    if run.pace[label] == AS_STRIKE:
        return 2 * run.fault[label] + int(not hits_leader(run, label))
    return _USUAL_PLACE + run.is_tie[label]


@kernel
def usual_move(run: FailoverRun) -> int:
    """Return the index of the next successor, or -1. Write its delay behind the ``delays`` so far."""
    location = run.location
    longest = time_to_next_deadline(run)
    soonest = longest
    for successor in range(location.fanout):
        run.wishes[successor] = usual_delay(run, location.labels[successor])
        soonest = min(soonest, run.wishes[successor])
    chosen = move_within(run, soonest, longest)  # this spares the guards of most timers
    if chosen < 0:
        chosen = move_within(run, longest + 1, longest)
    return chosen


@kernel
def move_within(run: FailoverRun, limit: int, longest: int) -> int:
    """Like ``usual_move``, among the moves whose turn comes within a limit. That of a forced one is ``longest`` + 1."""
    location = run.location
    chosen = -1
    best = limit + 1 << _PLACE_BITS
    weights = 0
    for successor in range(location.fanout):
        label = location.labels[successor]
        wish = run.wishes[successor]
        is_forcible = run.pace[label] < AS_STRIKE and longest != _ENDLESS
        if (wish > longest and not is_forcible) or min(wish, longest + 1) > min(best >> _PLACE_BITS, limit):
            continue
        delay = allowed_delay_in_parts(run, label, wish, longest, run.parts)
        rank = (delay if delay >= wish else longest + 1) << _PLACE_BITS | place_in_instant(run, label)
        if delay < 0 or rank > best or rank >> _PLACE_BITS > limit:
            continue
        weights = run.weight[label] + (weights if rank == best else 0)
        if rank < best or draw_below(run, weights) < run.weight[label]:
            best = rank
            chosen = successor
            run.delays[run.length] = delay
    return chosen


@inline
def holds_link(run: FailoverRun, label: int) -> bool:
    """Decide whether a link of the leader is to stall, in place of this receipt."""
    if run.stall_kind < 0 or run.role[label] != RECEIPT or run.planned[run.plan[label]] >= 0:
        return False
    if run.left[run.stall_kind] == 0 or not hits_leader(run, label):
        return False
    run.left[run.stall_kind] -= 1
    run.planned[run.plan[label]] = NEVER
    return True


@kernel
def take_measured_move(run: FailoverRun, successor: int) -> None:
    label = run.location.labels[successor]
    event = run.length
    run.sent += observations_of(run)[OBSERVATIONS + successor]
    take_move(run, successor, run.delays[event])
    run.delays[event] += run.waited
    run.waited = 0
    run.is_cut_off = int(run.leads[label] == TO_HORIZON)
    run.result.ties += run.is_tie[label]
    if run.role[label] != STALL:
        run.planned[run.plan[label]] = -1
    if run.pace[label] == AS_STRIKE:
        run.left[run.fault[label]] -= int(run.role[label] != STALL)
        run.last_strike = run.now
        note_strike(run)
    if run.now == run.last_strike:
        run.result.rules_at_strikes |= run.rule_bit[label]
    if run.goes_on != 0:
        note_leader(run)


@inline
def wait_until(run: FailoverRun, time: int) -> None:
    for clock in range(1, run.location.clocks):
        run.valuation[clock] += time - run.now
    run.waited += time - run.now
    run.now = time


@kernel
def await_calm(run: FailoverRun, length: int, deadline: int) -> bool:
    """Go on until a calm has lasted so long since the faults healed. Return whether one that begins in time does."""
    while run.goes_on != 0:
        is_calm = run.leaders != 0 and run.calm_start <= deadline + run.grace
        end = max(deadline + run.grace, run.now)
        if is_calm:
            end = max(run.calm_start, run.healed) + length
        successor = usual_move(run)
        if successor < 0 and time_to_next_deadline(run) != _ENDLESS:
            run.goes_on = 0
        elif successor < 0 or run.now + run.delays[run.length] + run.is_early > end:
            wait_until(run, end)
            return is_calm
        elif not holds_link(run, run.location.labels[successor]):
            take_measured_move(run, successor)
    return False


@inline
def await_strike(run: FailoverRun) -> bool:
    """Go on to a random moment of a settled calm, and count the messages before it. Return whether there is one.

    The last draw is uniform modulo the ``period``. The sum of three is nearly so for cycles of a random length, too.
    """
    run.is_early = draw_below(run, 2)
    scale = run.scale
    length = 2 * scale + draw_duration(run, scale) + draw_duration(run, scale) + draw_duration(run, run.period)
    while await_calm(run, length - scale, run.patience):
        calm_start = run.calm_start
        sent = run.sent
        if await_calm(run, length, calm_start) and run.calm_start == calm_start:
            run.result.messages_at_rest = run.sent - sent
            return True
    return False


@inline
def await_fault(run: FailoverRun) -> int:
    """Go on to the first moment at which a fault strikes, and return that successor; -1 if the patience ends first."""
    end = run.now + run.patience
    while run.goes_on != 0:
        run.old_leaders = run.leaders
        successor = usual_move(run)
        if successor < 0 or run.now + run.delays[run.length] > end:
            return -1
        label = run.location.labels[successor]
        if run.pace[label] == AS_STRIKE:
            wait_until(run, run.now + run.delays[run.length])
            run.delays[run.length] = 0
            return successor
        if not holds_link(run, label):
            take_measured_move(run, successor)
    return -1


@export
def take_failover_run(run: FailoverRun, start: Location, valuation: Longs, result: Measurement) -> int:
    """Take a run, and fill in a ``result`` that has only zeros. Return how it ends."""
    begin_run(run, start, valuation)
    for clock in range(start.clocks):
        run.valuation[clock] *= run.parts
    for plan in range(run.plans):
        run.planned[plan] = -1
    for kind in range(run.kinds):
        run.left[kind] = 0
    run.result = result
    run.is_early = 0
    run.is_cut_off = 0
    run.waited = 0
    run.sent = 0
    run.leaders = 0
    run.last_strike = -1
    run.healed = 0
    run.grace = 0
    run.outage_start = -1
    result.election = -1
    if run.goes_on != 0:
        note_leader(run)

    result.ending = UNSETTLED
    if run.is_cold != 0 or await_strike(run):
        measure_recovery(run)
    if run.goes_on == 0:
        result.ending = STOPPED
    result.events = run.length
    return result.ending


@inline
def measure_recovery(run: FailoverRun) -> None:
    """Let the faults strike as soon as they can, and go on until a calm has settled, or the patience ends."""
    result = run.result
    for kind in range(run.kinds):
        run.left[kind] = run.budgets[kind]
    run.old_leaders = run.leaders
    run.is_early = 0
    result.strike = run.now
    first = -1
    if run.is_cold == 0:
        first = await_fault(run)
        if first < 0:
            result.ending = WITHOUT_FAULT
            return

    strike = run.now
    sent = run.sent
    run.calm_start = strike
    run.sent_before_calm = sent
    result.strike = strike
    result.outage = 0
    result.broken_calm = 0
    result.ties = 0
    if first >= 0:
        take_measured_move(run, first)

    has_recovered = await_calm(run, run.rest, strike + run.patience)
    if run.goes_on == 0:
        return
    note_leader(run)
    result.ending = RECOVERED if has_recovered else UNRECOVERED
    result.is_outage_open = int(run.outage_start >= 0 and run.now - run.outage_start >= max(result.outage, run.rest))
    result.recovery = run.calm_start - strike
    result.messages = run.sent_before_calm - sent
    result.can_elect = observations_of(run)[CAN_ELECT]
    for kind in range(run.kinds):
        result.missed_strikes |= int(run.left[kind] > 0) << kind
