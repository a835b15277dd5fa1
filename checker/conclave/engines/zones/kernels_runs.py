"""Random runs of an automaton with a single valuation, as a simulation of discrete events.

Each move *wishes* for a delay, and the earliest wish that its guard allows comes true:

* A clock draws its *lateness* when it is reset: where in its range the timer expires, or the message arrives.
* A fault draws its time when it is first enabled.
* Now and then a link is *held*. It then stalls if it can, and delivers only if time cannot pass otherwise.

A *faultless* run has no holds either. Its draws depend only on the move and the time, so that automata with other
faults, sizes or reductions take the same run.
"""

from __future__ import annotations

from conclave.engines.zones.kernels_locations import (
    Edge,
    Space,
    apply_guard,
    description_of,
    edge_of,
    find_labels,
    scratch_dbm,
)
from conclave.engines.zones.kernels_matrix import UNBOUNDED, Location, apply_delay, assign_clocks, copy_dbm
from conclave.semantics.native.kernels.fields import Struct
from conclave.semantics.native.kernels.kernel_language import Ints, Longs, Word, Words, export, inline, kernel
from conclave.semantics.native.kernels.kernel_machine import folded_multiply

# The roles of moves.
PLAIN = 0
EXPIRY = 1
RECEIPT = 2
FAULT = 3
STALL = 4
RIPENING = 5
IDLING = 6

# Where a move leads.
TO_TARGET = 0
TO_HORIZON = 1
TO_ERROR = 2

MODEL_ERROR = 1 << 62
"""Among the bits of the predicates, it stands for a step that fails."""

NEVER = 1 << 50
_LATENESS_BITS = 10
LATEST = 1 << _LATENESS_BITS


class TimedRun(Struct):
    """A run under way, with its plan. ``TimedWalker`` fills in the tables and the limits."""

    space: Space
    role: Longs  # by label
    leads: Longs  # by label
    slot: Longs  # by label: that of the clock which it waits for, or -1
    plan: Longs  # by label: its place in ``planned``
    plans: int
    durations: Longs  # of the timeouts, in ascending order
    duration_count: int
    longest_stall: int

    wanted: Word  # the predicates whose violation ends the run
    max_steps: int
    max_faults: int

    random: Word
    seeds: Words  # by label, in a faultless run; otherwise 0
    planned: Longs  # for the rule of a fault its time, and for a link the end of its hold; -1 if there is none
    next_hold: int
    end: int  # the time after which little is to be expected
    slowness: int  # how many of four messages take the whole latency
    hesitation: int  # a fault whose time has come is taken once in so many steps

    location: Location
    valuation: Longs
    lateness: Longs  # by clock; -1 until it is drawn
    spare: Longs
    now: int
    steps: int  # as a trace counts them, with the waits
    faults: int
    stalls: int  # which count as faults, too
    found: Word
    goes_on: int

    length: int  # of the following, which have an entry for each event
    delays: Longs
    labels: Longs
    edges: Longs  # 0 for a move without a target


@inline
def draw_below(run: TimedRun, limit: int) -> int:
    """Return a random number from 0 to ``limit`` - 1. Requires a limit of at most 2**32."""
    run.random += Word(0x9E3779B97F4A7C15)
    mixed = folded_multiply(run.random, run.random ^ Word(0xD1B54A32D192ED03))
    return int((mixed >> 32) * Word(limit) >> 32)


@kernel
def draw_time(run: TimedRun) -> int:
    """Return a time from now on, on the scale of one of the timeouts."""
    if draw_below(run, 4) == 0:
        return run.now
    return run.now + draw_below(run, 2 * run.durations[draw_below(run, run.duration_count)] + 1)


@kernel
def draw_lateness(run: TimedRun, role: int) -> int:
    """Return a lateness, which is mostly at an end of its range."""
    slowness = 2
    if role == RECEIPT:
        slowness = run.slowness
    elif int(run.seeds) != 0:  # timers at the ends of their ranges would often tie
        return draw_below(run, LATEST)
    if slowness == 2 and draw_below(run, 3) == 0:
        return draw_below(run, LATEST)
    return LATEST if draw_below(run, 4) < slowness else 0


@inline
def longest_delay(run: TimedRun) -> int:
    """Return the time until the next deadline, or ``UNBOUNDED``."""
    return longest_delay_in_parts(run, 1, UNBOUNDED)


@inline
def longest_delay_in_parts(run: TimedRun, parts: int, endless: int) -> int:
    """Like ``longest_delay``, for a valuation that counts so many parts of a tick. Without a deadline, ``endless``."""
    location = run.location
    longest = 0 if location.is_urgent != 0 else endless
    for clock in range(1, location.clocks):
        if location.invariant[clock] != UNBOUNDED:
            longest = min(longest, parts * location.invariant[clock] - run.valuation[clock])
    return longest


@inline
def allowed_delay(run: TimedRun, label: int, wish: int, longest: int) -> int:
    """Return the delay up to ``longest`` that is nearest to a wish and satisfies the guard of a move, or -1."""
    return allowed_delay_in_parts(run, label, wish, longest, 1)


@inline
def allowed_delay_in_parts(run: TimedRun, label: int, wish: int, longest: int, parts: int) -> int:
    """Like ``allowed_delay``, in parts of a tick. An upper bound ends one part before the next tick."""
    space = run.space
    location = run.location
    if space.needs_time[label] != 0 and location.is_urgent != 0:
        return -1
    earliest = 0
    latest = longest
    for k in range(space.first_bound[label], space.first_bound[label + 1]):
        slot = space.bounds[3 * k]
        clock = location.first_clock[slot]
        if clock < location.first_clock[slot + 1]:
            left = parts * description_of(space, location)[space.bounds[3 * k + 1]] - run.valuation[clock]
            if space.bounds[3 * k + 2] != 0:
                latest = min(latest, left + parts - 1)
            else:
                earliest = max(earliest, left)
            if earliest > latest:
                return -1
    return min(max(wish, earliest), latest)


@inline
def delay_for_lateness(run: TimedRun, role: int, clock: int, lateness: int) -> int:
    shortest = run.location.l_bound[clock] * int(role == EXPIRY)
    age = shortest + ((run.location.invariant[clock] - shortest) * lateness >> _LATENESS_BITS)
    return max(age - run.valuation[clock], 0)


@inline
def wish_of_fault(run: TimedRun, plan: int) -> int:
    """Return the delay until a fault. Since it hesitates, it also strikes in the middle of an exchange."""
    if run.planned[plan] < 0:
        time = draw_time(run)
        run.planned[plan] = NEVER if draw_below(run, 4) == 0 else time
    if run.faults >= run.max_faults or draw_below(run, run.hesitation) != 0:
        return NEVER
    return max(run.planned[plan] - run.now, 0)


@inline
def wish_of(run: TimedRun, label: int) -> int:
    """Return the delay after which the plan of the run takes a move."""
    role = run.role[label]
    if role == IDLING or run.leads[label] == TO_HORIZON:
        return NEVER
    if role == FAULT:
        return wish_of_fault(run, run.plan[label])
    held = run.planned[run.plan[label]] - run.now
    if role == STALL:
        return 0 if held > 0 and run.faults < run.max_faults else NEVER
    if held > 0:
        return held

    location = run.location
    slot = run.slot[label]
    if slot < 0 or location.first_clock[slot] == location.first_clock[slot + 1]:
        if role == PLAIN:
            return draw_time(run) - run.now
        return 0
    clock = location.first_clock[slot]
    if role == RIPENING:
        return location.invariant[clock] - run.valuation[clock]
    if run.lateness[clock] < 0:
        run.lateness[clock] = draw_lateness(run, role)
    return delay_for_lateness(run, role, clock, run.lateness[clock])


@kernel
def choose_move(run: TimedRun) -> int:
    """Return the index of the next successor, or -1. Write its delay behind the ``delays`` so far."""
    location = run.location
    longest = longest_delay(run)
    chosen = -1
    best = NEVER
    for successor in range(location.fanout):
        label = location.labels[successor]
        if successor > 0 and label == location.labels[successor - 1]:
            continue  # another width of a saturated gap, which a script could not name
        if int(run.seeds) != 0:
            run.random = folded_multiply(run.seeds[label] + Word(run.now), Word(0x9E3779B97F4A7C15))
        wish = wish_of(run, label)
        # A step comes before its wish only if a deadline forces it, and a fault never does.
        if wish > longest and (run.role[label] >= FAULT or longest == UNBOUNDED):
            continue
        delay = allowed_delay(run, label, wish, longest)
        if delay >= 0:
            last_resort = longest + 1 + run.leads[label]
            turn = delay if delay >= wish else last_resort
            rank = turn << 16 | draw_below(run, 1 << 16)
            if rank < best:
                best = rank
                chosen = successor
                run.delays[run.length] = delay
    return chosen


@inline
def carry_clocks(run: TimedRun, edge: Edge, values: Longs, added: int, fresh: int) -> None:
    """Give each clock of an edge's target the value of its origin plus ``added``, or ``fresh`` if it is reset."""
    for clock in range(edge.target.clocks):
        carried = values[edge.origins[clock]] + added
        run.spare[clock] = fresh if edge.origins[clock] == 0 else carried
    for clock in range(edge.target.clocks):
        values[clock] = run.spare[clock]


@kernel
def enter_location(run: TimedRun, location: Location) -> bool:
    """Note what a location violates, and return whether the run can go on from it."""
    run.location = location
    if run.space.obstacle != 0:
        return False
    run.found = location.violated & run.wanted & ~Word(MODEL_ERROR)
    if run.found == 0 and find_labels(run.space, location) == 0:
        if run.steps < run.max_steps:
            run.found = Word(MODEL_ERROR)
        return False
    return run.found == 0 and run.length < run.max_steps


@kernel
def take_move(run: TimedRun, successor: int, delay: int) -> None:
    """Wait, and take a move."""
    run.goes_on = 0
    label = run.location.labels[successor]
    role = run.role[label]
    run.steps += int(delay > 0) + int(role != RIPENING)
    if run.steps > run.max_steps or run.leads[label] == TO_HORIZON:
        return

    event = run.length
    run.length += 1
    run.now += delay
    run.faults += int(role == FAULT) + int(role == STALL)
    run.stalls += int(role == STALL)
    run.delays[event] = delay
    run.labels[event] = label
    run.edges[event] = 0
    if run.leads[label] == TO_ERROR:
        run.found = Word(MODEL_ERROR)
        return

    edge = Edge(edge_of(run.space, run.location, successor, 0))
    run.edges[event] = int(edge)
    carry_clocks(run, edge, run.valuation, delay, 0)
    carry_clocks(run, edge, run.lateness, 0, -1)
    run.goes_on = int(enter_location(run, edge.target))


@kernel
def begin_run(run: TimedRun, start: Location, valuation: Longs) -> None:
    """Put a run at its start."""
    run.now = 0
    run.steps = 0
    run.faults = 0
    run.stalls = 0
    run.length = 0
    run.found = Word(0)
    for clock in range(start.clocks):
        run.valuation[clock] = valuation[clock]
        run.lateness[clock] = -1
    run.goes_on = int(enter_location(run, start))


@kernel
def begins_hold(run: TimedRun, label: int) -> bool:
    """Decide whether to hold a link in place of this receipt. Most holds last as long as a stall can."""
    may_hold = run.role[label] == RECEIPT and run.now >= run.next_hold and run.planned[run.plan[label]] < 0
    if not may_hold or draw_below(run, 2 + (run.hesitation >> 2)) != 0:
        return False
    early_end = run.now + draw_below(run, run.longest_stall + 1)
    run.planned[run.plan[label]] = early_end if draw_below(run, 4) == 0 else NEVER
    run.next_hold = draw_time(run)
    return True


@export
def take_timed_run(run: TimedRun, start: Location, valuation: Longs) -> int:
    """Plan a random run and take it. Return the number of its events."""
    begin_run(run, start, valuation)
    for plan in range(run.plans):
        run.planned[plan] = -1
    aftermath = 3 * run.durations[run.duration_count - 1]
    run.end = NEVER if draw_below(run, 32) == 0 else aftermath
    run.next_hold = draw_time(run)
    run.slowness = draw_below(run, 5)
    run.hesitation = 1 << draw_below(run, 8)

    while run.goes_on != 0 and run.now <= run.end:
        successor = choose_move(run)
        if successor < 0 and run.hesitation > 1:  # only faults may be left
            run.hesitation = 1
            continue
        if successor < 0:
            break
        label = run.location.labels[successor]
        if begins_hold(run, label):
            continue
        take_move(run, successor, run.delays[run.length])
        if run.role[label] == STALL:
            run.end = max(run.end, run.now + run.longest_stall + (aftermath >> 1))
        else:
            run.planned[run.plan[label]] = -1
        if run.role[label] == FAULT:
            run.end = max(run.end, run.now + max(aftermath, 2 * run.longest_stall))
    return run.length


@export
def take_faultless_run(run: TimedRun, start: Location, valuation: Longs) -> int:
    """Take a run without faults, up to ``run.end``. Return whether it ends sooner, since nothing more happens."""
    begin_run(run, start, valuation)
    for plan in range(run.plans):
        run.planned[plan] = -1
    run.max_faults = 0
    while run.goes_on != 0 and run.now <= run.end:
        successor = choose_move(run)
        if successor < 0:
            return 1
        location = run.location
        if successor + 1 < location.fanout and location.labels[successor + 1] == location.labels[successor]:
            break  # only the real numbers tell which width a saturated gap gets
        take_move(run, successor, run.delays[run.length])
    return 0


@export
def follow_edges(space: Space, edges: Longs, count: int, dbm: Ints) -> int:
    """Replace a DBM by the valuations that it has right after the edges, with any delays before them."""
    after = scratch_dbm(space, 0)
    for k in range(count):
        edge = Edge(edges[k])
        apply_delay(dbm, edge.source)
        apply_guard(space, edge.source, edge.label, dbm)
        assign_clocks(dbm, edge.source.clocks, edge.origins, after, edge.target.clocks)
        copy_dbm(after, dbm, edge.target.clocks)
    return count


@export
def follow_script(run: TimedRun, start: Location, valuation: Longs, script: Longs, events: int) -> int:
    """Take pairs of a delay and a label, as nearly as the guards allow, and skip the moves that are disabled.

    Return the number of the events taken.
    """
    begin_run(run, start, valuation)
    for event in range(events):
        if run.goes_on == 0:
            break
        label = script[2 * event + 1]
        for successor in range(run.location.fanout):
            if run.location.labels[successor] == label:
                delay = allowed_delay(run, label, script[2 * event], longest_delay(run))
                if delay >= 0:
                    take_move(run, successor, delay)
                break
    return run.length
