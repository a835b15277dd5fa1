"""The main loop of the search: bulk-synchronous rounds on one or more threads.

In each round, every shard first expands some states and queues their successors. Then every shard looks up the
successors that it owns, in the order of the source shards. The order of discovery is thus independent of the number and
the speed of the threads. A barrier separates the phases, and the last thread to arrive does the sequential work.
"""

from __future__ import annotations

from conclave.engines.search.memory.kernels_phases import absorb, expand
from conclave.engines.search.memory.kernels_query import log_targets
from conclave.semantics.native.kernels.kernel_language import Word, address_of, export, kernel
from conclave.semantics.native.kernels.kernel_machine import (
    call_plain,
    fetch_add,
    load_acquire,
    spin_hint,
    store_release,
)
from conclave.semantics.native.kernels.structs import (
    ABORTED,
    ABSORB,
    ALL_VIOLATED,
    EXPAND,
    FAILED,
    FINISHED,
    NEEDS_CAPACITY,
    PAUSED,
    RUNNING,
    TO_ABSORB,
    TO_DECIDE,
    TO_EXCHANGE,
    TO_EXPAND,
    Control,
    Shard,
)

ROUND_SHIFT = 5  # per round, a shard generates about (states >> ROUND_SHIFT) successors

SPINS = 2000  # spins at the barrier before a thread yields the processor


@export
def run(control: Control) -> int:
    """Run rounds until Python must intervene. Every thread returns the same code."""
    threads = control.threads
    while True:
        stage = TO_EXPAND if control.phase == EXPAND else TO_ABSORB
        work_on_shards(control, stage)

        if enter_barrier(control, threads):
            if stage == TO_EXPAND:
                control.reason = after_expansion(control)
            else:
                control.reason = after_absorption(control)
            release_barrier(control, threads)

        if load_acquire(address_of(control.abort)) != 0:
            return ABORTED
        reason = control.reason
        if reason != RUNNING:
            return reason


@export
def absorb_all(control: Control) -> int:
    """Store the queued states on one thread, and end the round."""
    control.next_shard = 0
    work_on_shards(control, TO_ABSORB)
    return end_round(control)


@kernel
def work_on_shards(control: Control, stage: int) -> None:
    """Claim shards until none is left, and expand those at ``stage`` or drain their queues."""
    index = fetch_add(address_of(control.next_shard), 1)
    while index < control.shard_count:
        if control.shards[index].stage == stage:
            if stage == TO_EXPAND:
                expand(control, index)
            else:
                absorb(control, index)
        index = fetch_add(address_of(control.next_shard), 1)


@kernel
def enter_barrier(control: Control, threads: int) -> bool:
    """Return True at once in the last thread to arrive. The others wait until it releases them, and return False."""
    if threads == 1:
        return True

    # The generation is read before arriving, because the last thread may advance it at any time after that.
    generation = load_acquire(address_of(control.generation))
    if fetch_add(address_of(control.arrived), 1) == threads - 1:
        return True

    spins = 0
    while load_acquire(address_of(control.generation)) == generation and load_acquire(address_of(control.abort)) == 0:
        spins += 1
        if spins > SPINS:
            call_plain(control.sched_yield)
        else:
            spin_hint()
    return False


@kernel
def release_barrier(control: Control, threads: int) -> None:
    control.next_shard = 0
    if threads > 1:
        control.arrived = 0
        store_release(address_of(control.generation), control.generation + 1)


@kernel
def after_expansion(control: Control) -> int:
    """Switch to the second phase if expansion is complete and the queued states fit. Return the status code."""
    shards = control.shard_count
    for k in range(shards):
        if control.shards[k].needs_capacity != 0:
            return NEEDS_CAPACITY
    for k in range(shards):
        if control.shards[k].stage == TO_EXPAND:
            return PAUSED

    # Any of the queued states may be new, so there must be room for all of them.
    control.phase = ABSORB
    total = 0
    for k in range(shards):
        states = control.shards[k].states
        for source in range(shards):
            states += control.shards[source].lengths[k]
        if states > control.shards[k].capacity:
            return NEEDS_CAPACITY
        total += states
    if total > control.capacity or control.rounds >= control.max_rounds:
        return NEEDS_CAPACITY
    return RUNNING


@kernel
def end_round(control: Control) -> int:
    """Reset the queues for the next round, and return the number of unexpanded states in the level.

    Rounds grow with the search, so that threads rarely wait for one that the operating system has descheduled.
    """
    shards = control.shard_count
    control.rounds += 1
    control.phase = EXPAND

    unexpanded = 0
    states = 0
    for k in range(shards):
        shard = control.shards[k]
        states += shard.states
        shard.stage = TO_EXPAND
        shard.begin = shard.expanded
        if shard.log_capacity != 0:
            log_targets(shard)
        for target in range(shards):
            shard.lengths[target] = 0
        unexpanded += shard.level_end - shard.expanded

    queue = max(states >> ROUND_SHIFT, control.min_queue)
    control.queue = min(queue, control.max_queue)
    return unexpanded


@kernel
def after_absorption(control: Control) -> int:
    """End the round, start the next level if this one is done, and return the status code."""
    unexpanded = end_round(control)
    transitions = 0
    failed = False
    for k in range(control.shard_count):
        shard = control.shards[k]
        transitions += shard.transitions
        failed |= shard.error >= 0

    if failed:
        return FAILED

    # A partition cannot tell by itself that a level is complete: the others may still send it states.
    if control.partitions != 0:
        if unexpanded == 0 or transitions >= control.exchange_after or is_outgoing_full(control):
            return TO_EXCHANGE
    elif unexpanded == 0 and begin_level(control) == 0:
        return FINISHED

    if transitions >= control.decided_after and all_violated(control):
        return ALL_VIOLATED
    if transitions >= control.budget:
        return PAUSED
    return RUNNING


@kernel
def is_outgoing_full(control: Control) -> bool:
    """Return whether a shard has filled its buffer of rows for other partitions."""
    longest = 0
    for k in range(control.shard_count):
        longest = max(longest, control.shards[k].row_count)
    return longest >= control.max_rows


@kernel
def all_violated(control: Control) -> bool:
    """Return whether there are properties to decide and all of them are violated."""
    checks = control.checks
    parts = checks.partitions
    requested = Word(0)

    for part in range(parts):
        undecided = checks.masks[parts * TO_DECIDE + part]
        requested |= undecided
        for k in range(control.shard_count):
            undecided &= ~control.shards[k].violations[part].violated
        if undecided != 0:
            return False
    return requested != 0


@export
def begin_level(control: Control) -> int:
    """Make the newest states the current level, and return their number. Only a partition starts an empty level."""
    shards = control.shard_count
    count = 0
    for k in range(shards):
        count += control.shards[k].states - control.shards[k].level_end
    if count == 0 and control.partitions == 0:
        return 0

    depth = control.depth + 1
    control.depth = depth
    for k in range(shards):
        shard = control.shards[k]
        control.levels[depth * shards + k] = shard.level_end
        shard.level_end = shard.states
        snapshot_counts(shard, control.rules + 1)
    return count


@kernel
def snapshot_counts(shard: Shard, rules: int) -> None:
    snapshot = shard.snapshot
    snapshot[0] = shard.transitions
    snapshot[1] = shard.terminal
    snapshot[2] = shard.quiescent
    for k in range(rules):
        snapshot[3 + k] = shard.taken[k]
        snapshot[3 + rules + k] = shard.enabled[k]
        snapshot[3 + 2 * rules + k] = shard.fresh[k]
