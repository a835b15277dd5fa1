"""Timed runs (``kernels_runs.py``) that end in a loop. Each has two parts:

* In the *disturbance*, durations are random, and each fault, stall, or end of a stall waits for a *cue*. That is a
  time, or a number of *novelties*: values of the model's variables that are new in this run. Heartbeats have none, so
  such a cue falls into an election, however short that is.
* In the *calm*, no fault strikes, and a *policy* fixes all durations and priorities, so that the state soon repeats.
"""

from __future__ import annotations

from conclave.engines.zones.kernels_locations import Edge
from conclave.engines.zones.kernels_matrix import UNBOUNDED, Location
from conclave.engines.zones.kernels_runs import (
    EXPIRY,
    FAULT,
    IDLING,
    LATEST,
    NEVER,
    PLAIN,
    RECEIPT,
    RIPENING,
    STALL,
    TO_HORIZON,
    TimedRun,
    allowed_delay,
    begin_run,
    choose_move,
    delay_for_lateness,
    draw_below,
    draw_time,
    longest_delay,
    take_move,
)
from conclave.semantics.native.kernels.fields import Struct
from conclave.semantics.native.kernels.kernel_language import Bytes, Longs, Word, Words, export, inline, kernel
from conclave.semantics.native.kernels.kernel_machine import folded_multiply

NO_LOOP = -1
NOVELTY_BUCKETS = 1 << 10
"""A run has far fewer novelties, and a collision only moves a cue."""
MAX_WAITS = 600
"""Of a calm. The interpreter would take seconds for a longer loop, and nobody would read it."""
_PATIENCE = 24
"""A fault waits for so many events until it is enabled. That is a round of messages among five nodes."""

# A policy is a seed, whose lowest bits also say:
_SPEED = 3  # messages are fast with 0 or 1, slow with 2, and mixed with 3
_HAS_INNER_DURATIONS = 4  # some timers expire between the ends of their ranges
_OMITS_SINGLY = 8  # each move draws by itself whether it is left out
_STEADY = 48  # without these, mixed speeds depend on the clocks, so that a link has jitter


class LassoRun(Struct):
    """What a run needs in order to become a lasso. ``LassoWalker`` fills in the tables."""

    run: TimedRun
    latency: int
    variables: Words  # by word of a state: the bits of the model's own variables
    is_tie: Bytes  # by label
    omissions: Longs  # by label: how many of eight policies leave out this move, if it has no clock
    fault_plans: Longs  # one for each rule of a fault
    fault_rules: int
    repair_plan: int

    seen: Words  # hashes of the variables
    novelties: int
    held: int  # the plan of the link that is held, or -1
    slack: int  # the time from the last event to the cue

    policy: Word
    taken_at: Longs  # by label: the last time
    waits: Longs  # the events of the calm that have a delay
    keys: Words  # for each of these, a hash of the state before it


@inline
def mix_into(key: Word, value: Word) -> Word:
    return folded_multiply(key ^ value ^ Word(0xD1B54A32D192ED03), Word(0x9E3779B97F4A7C15))


# The disturbance.


@kernel
def take_noted_move(lasso: LassoRun, successor: int, delay: int) -> None:
    """Take a move, count a novelty, and note the end of a hold."""
    run = lasso.run
    label = run.location.labels[successor]
    take_move(run, successor, delay)
    lasso.slack = 0
    if run.plan[label] == lasso.held and run.role[label] != STALL:
        run.planned[lasso.held] = -1
        lasso.held = -1

    state = Words(run.location.state)
    key = Word(0)
    for k in range(run.space.words):
        if lasso.variables[k] != 0:
            key = mix_into(key, state[k] & lasso.variables[k])
    bucket = int(key) & NOVELTY_BUCKETS - 1
    lasso.novelties += int(lasso.seen[bucket] != key)
    lasso.seen[bucket] = key


@kernel
def move_before(lasso: LassoRun, time: int) -> bool:
    """Take a random move that is no fault, if one comes before a time."""
    run = lasso.run
    if run.goes_on == 0:
        return False
    successor = choose_move(run)
    if successor < 0 or run.now + run.delays[run.length] >= time:
        return False
    take_noted_move(lasso, successor, run.delays[run.length])
    return True


@kernel
def await_cue(lasso: LassoRun) -> None:
    """Draw a cue, and take moves until it comes."""
    run = lasso.run
    time = draw_time(run)
    novelties = NEVER
    if draw_below(run, 3) != 0:
        time = run.now + 3 * run.durations[run.duration_count - 1]
        novelties = lasso.novelties + 1 + draw_below(run, 2 << draw_below(run, 4))
    while lasso.novelties < novelties:
        if not move_before(lasso, time):
            lasso.slack = max(time - run.now, 0)
            return


@kernel
def strike_fault(lasso: LassoRun) -> None:
    """Take a fault of a random rule once it is enabled, or else any fault."""
    run = lasso.run
    plan = lasso.fault_plans[draw_below(run, lasso.fault_rules)]
    for waited in range(2 * _PATIENCE):
        if run.goes_on == 0:
            return
        longest = longest_delay(run)
        chosen = -1
        candidates = 0
        for successor in range(run.location.fanout):
            label = run.location.labels[successor]
            is_wanted = run.role[label] == FAULT and (run.plan[label] == plan or waited >= _PATIENCE)
            if is_wanted and run.leads[label] != TO_HORIZON and allowed_delay(run, label, 0, longest) >= 0:
                candidates += 1
                if draw_below(run, candidates) == 0:
                    chosen = successor
        if chosen >= 0:
            take_noted_move(lasso, chosen, allowed_delay(run, run.location.labels[chosen], lasso.slack, longest))
            run.planned[lasso.repair_plan] = run.now + 2 * (draw_time(run) - run.now)
            return
        move_before(lasso, NEVER)


@kernel
def strike_stall(lasso: LassoRun) -> None:
    """Hold back one of the next messages until its link stalls."""
    run = lasso.run
    stalls = run.stalls
    end = run.length + 8 * _PATIENCE  # the other messages of the latency come first
    lasso.held = -1
    while run.goes_on != 0 and run.stalls == stalls and run.length < end:
        successor = choose_move(run)
        if successor < 0:
            return
        label = run.location.labels[successor]
        if lasso.held < 0 and run.role[label] == RECEIPT and draw_below(run, 3) == 0:
            lasso.held = run.plan[label]
            run.planned[lasso.held] = run.now + lasso.latency + run.longest_stall + 1
        else:
            take_noted_move(lasso, successor, run.delays[run.length])


@kernel
def end_stall(lasso: LassoRun) -> None:
    """Let the held link deliver at a cue, or as late as it may."""
    run = lasso.run
    if draw_below(run, 3) != 0:
        await_cue(lasso)
        if lasso.held >= 0:
            run.planned[lasso.held] = run.now + lasso.slack
    while lasso.held >= 0:
        if not move_before(lasso, run.planned[lasso.held] + 1):
            lasso.held = -1


@export
def disturb_run(lasso: LassoRun, start: Location, valuation: Longs, stalls: int, faults: int) -> int:
    """Begin a run with up to so many stalls and other faults, in a random order. Return the number of its events."""
    run = lasso.run
    begin_run(run, start, valuation)
    for plan in range(run.plans):
        run.planned[plan] = -1
    for rule in range(lasso.fault_rules):
        run.planned[lasso.fault_plans[rule]] = NEVER
    for bucket in range(NOVELTY_BUCKETS):
        lasso.seen[bucket] = Word(0)
    run.slowness = draw_below(run, 5)
    run.hesitation = 1
    lasso.held = -1
    lasso.slack = 0

    while stalls + faults > 0 or lasso.held >= 0:
        action = draw_below(run, stalls + faults + int(lasso.held >= 0))
        if action < stalls:
            await_cue(lasso)
            strike_stall(lasso)
            stalls -= 1
        elif action < stalls + faults:
            await_cue(lasso)
            strike_fault(lasso)
            faults -= 1
        else:
            end_stall(lasso)
    if run.faults == 0 or draw_below(run, 2) == 0:
        await_cue(lasso)
    return run.length


# The calm.


@inline
def fixed_choice(lasso: LassoRun, subject: int) -> int:
    """Return the 16 random bits that the policy has for a label, or for the complement of a slot."""
    return int(mix_into(mix_into(lasso.policy, Word(subject)), lasso.policy) >> 48)


@inline
def fixed_lateness(lasso: LassoRun, role: int, slot: int) -> int:
    """Return the lateness of a slot. Few distinct durations make a short loop, so most policies have few."""
    if role == RIPENING:
        return LATEST
    choice = fixed_choice(lasso, ~slot)
    if role == EXPIRY:
        is_between = lasso.policy & _HAS_INNER_DURATIONS != 0 and choice & 4 != 0
        return (LATEST >> 2) * (choice & 3) if is_between else LATEST * (choice & 1)
    speed = int(lasso.policy & _SPEED)
    if speed == 3 and lasso.policy & _STEADY == 0:
        choice = int(key_of_valuation(lasso.run, lasso.policy) >> 48)
    return LATEST * (choice & 1 if speed == 3 else speed >> 1)


@inline
def fixed_wish(lasso: LassoRun, label: int) -> int:
    """Return the delay after which the policy takes a move. A step without a clock comes once in each instant."""
    run = lasso.run
    role = run.role[label]
    if role == IDLING:
        return lasso.latency + 1
    if role >= FAULT and role != RIPENING:
        return NEVER
    if role == PLAIN:
        is_skipped = fixed_choice(lasso, label * int(lasso.policy & _OMITS_SINGLY != 0)) & 7 < lasso.omissions[label]
        return NEVER if is_skipped or lasso.taken_at[label] == run.now else 0

    location = run.location
    slot = run.slot[label]
    if slot < 0 or location.first_clock[slot] == location.first_clock[slot + 1]:
        return 0
    return delay_for_lateness(run, role, location.first_clock[slot], fixed_lateness(lasso, role, slot))


@kernel
def choose_by_policy(lasso: LassoRun) -> int:
    """Like ``choose_move``, without chance. A tie, or a step across the horizon, comes only if a deadline forces it."""
    run = lasso.run
    longest = longest_delay(run)
    chosen = -1
    best = NEVER
    for successor in range(run.location.fanout):
        label = run.location.labels[successor]
        wish = fixed_wish(lasso, label)
        if wish > longest and (run.role[label] >= FAULT or longest == UNBOUNDED):
            continue
        delay = allowed_delay(run, label, wish, longest)
        if delay >= 0:
            reluctance = lasso.is_tie[label] + 2 * int(run.leads[label] == TO_HORIZON)
            turn = delay if delay >= wish and reluctance == 0 else longest + 1 + reluctance
            rank = turn << 16 | fixed_choice(lasso, label)
            if rank < best:
                best = rank
                chosen = successor
                run.delays[run.length] = delay
    return chosen


@kernel
def key_of_valuation(run: TimedRun, seed: Word) -> Word:
    """Return a hash of the valuation. No guard tells the values of a free clock above L apart."""
    location = run.location
    key = mix_into(Word(0), seed)
    for clock in range(1, location.clocks):
        value = run.valuation[clock]
        if location.invariant[clock] == UNBOUNDED:
            value = min(value, location.l_bound[clock])
        key = mix_into(key, Word(value))
    return key


@kernel
def is_weakly_fair_from(run: TimedRun, first: int) -> bool:
    neglected = ~Word(0)
    for event in range(first, run.length):
        edge = Edge(run.edges[event])
        neglected &= edge.source.enabled & ~run.space.group[edge.label]
    return neglected == 0


@export
def calm_run(lasso: LassoRun) -> int:
    """Continue a run until it closes a fair loop in which time passes. Return the first event of it, or ``NO_LOOP``."""
    run = lasso.run
    waits = 0
    while run.goes_on != 0 and waits < MAX_WAITS:
        successor = choose_by_policy(lasso)
        if successor < 0:
            break
        delay = run.delays[run.length]
        if delay > 0:
            key = key_of_valuation(run, Word(run.location.number))
            for earlier in range(waits):
                if lasso.keys[earlier] == key:
                    first = lasso.waits[earlier]
                    return first if is_weakly_fair_from(run, first) else NO_LOOP
            lasso.keys[waits] = key
            lasso.waits[waits] = run.length
            waits += 1
        lasso.taken_at[run.location.labels[successor]] = run.now + delay
        take_move(run, successor, delay)
    return NO_LOOP
