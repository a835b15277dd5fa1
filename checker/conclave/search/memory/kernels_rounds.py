"""Rounds of a search, by one thread or by several that keep step.

In a round every shard expands some of its states and queues the successors; then every shard looks up those that it
owns, in the order of the shards that they come from. So the order in which states are found does not depend on
how many threads there are, nor on which is faster. Between the halves all threads wait for each other; the last to
arrive does what has to be done once.
"""

from __future__ import annotations

from conclave.native.kernels.kernel_language import Word, address_of, export, kernel
from conclave.native.kernels.kernel_machine import add_shared, call_plain, load_shared, relax, store_shared
from conclave.native.kernels.structs import (
    ABORTED,
    ABSORB,
    ALL_FOUND,
    CROWDED,
    EXPAND,
    FAILED,
    FINISHED,
    PAUSED,
    RUNNING,
    TO_ABSORB,
    TO_DECIDE,
    TO_EXCHANGE,
    TO_EXPAND,
    Control,
    Shard,
)
from conclave.search.memory.kernels_absorb import absorb
from conclave.search.memory.kernels_expand import expand
from conclave.search.memory.kernels_log import log_targets

ROUND_SHIFT = 5  # in a round, a shard makes successors for this power of two of the states found so far

SPINS = 2000  # looks at the barrier before other threads of the machine get a chance


@export
def run(control: Control) -> int:
    """Explore until there is a reason to come back, which is returned to every thread alike."""
    threads = control.threads
    while True:
        if control.phase == EXPAND:
            expand_some(control)
            if arrive(control, threads):
                control.reason = after_expansion(control)
                release(control, threads)
        else:
            absorb_some(control)
            if arrive(control, threads):
                control.reason = after_absorption(control)
                release(control, threads)
        if load_shared(address_of(control.abort)) != 0:
            return ABORTED
        reason = control.reason
        if reason != RUNNING:
            return reason


@export
def absorb_all(control: Control) -> int:
    """Store what is queued, by one thread, and end the round, and the level, which is the first one."""
    control.next_shard = 0
    absorb_some(control)
    return end_round(control)


@kernel
def expand_some(control: Control) -> None:
    """A thread's part in the first half of a round: shards that no other has taken, one after the other."""
    index = add_shared(address_of(control.next_shard), 1)
    while index < control.shard_count:
        if control.shards[index].done == TO_EXPAND:
            expand(control, index)
        index = add_shared(address_of(control.next_shard), 1)


@kernel
def absorb_some(control: Control) -> None:
    """A thread's part in the second half of a round."""
    index = add_shared(address_of(control.next_shard), 1)
    while index < control.shard_count:
        if control.shards[index].done == TO_ABSORB:
            absorb(control, index)
        index = add_shared(address_of(control.next_shard), 1)


@kernel
def arrive(control: Control, threads: int) -> bool:
    """Wait until all threads are here and the last one has released them; only the last one is told so at once."""
    if threads == 1:
        return True
    generation = load_shared(address_of(control.generation))
    if add_shared(address_of(control.arrived), 1) == threads - 1:
        return True
    spins = 0
    while load_shared(address_of(control.generation)) == generation and load_shared(address_of(control.abort)) == 0:
        spins += 1
        if spins > SPINS:
            call_plain(control.give_way)
        else:
            relax()
    return False


@kernel
def release(control: Control, threads: int) -> None:
    """Let the other threads go on."""
    control.next_shard = 0
    if threads > 1:
        control.arrived = 0
        store_shared(address_of(control.generation), control.generation + 1)


@kernel
def after_expansion(control: Control) -> int:
    """Between the halves of a round: whether there is room for what is queued."""
    shards = control.shard_count
    for k in range(shards):
        if control.shards[k].is_crowded != 0:
            return CROWDED
    for k in range(shards):
        if control.shards[k].done == TO_EXPAND:
            return PAUSED
    control.phase = ABSORB
    total = 0
    for k in range(shards):
        states = control.shards[k].states
        for other in range(shards):
            states += control.shards[other].lengths[k]
        if states > control.shards[k].capacity:
            return CROWDED
        total += states
    if total > control.room or control.rounds >= control.most_rounds:
        return CROWDED
    return RUNNING


@kernel
def end_round(control: Control) -> int:
    """Empty the queues and begin the next round; how many states of the level are left.

    Rounds grow with the search: a thread that has to wait for another, which the system may have put off for
    milliseconds, then waits seldom.
    """
    shards = control.shard_count
    control.rounds += 1
    control.phase = EXPAND
    left = 0
    states = 0
    for k in range(shards):
        shard = control.shards[k]
        states += shard.states
        shard.done = TO_EXPAND
        shard.begin = shard.expanded
        if shard.log_room != 0:
            log_targets(shard)
        for other in range(shards):
            shard.lengths[other] = 0
        left += shard.level_end - shard.expanded
    queue = max(states >> ROUND_SHIFT, control.least_queue)
    control.queue = min(queue, control.most_queue)
    return left


@kernel
def after_absorption(control: Control) -> int:
    """At the end of a round: the next one, the next level, or the end."""
    left = end_round(control)
    transitions = 0
    failed = False
    for k in range(control.shard_count):
        shard = control.shards[k]
        transitions += shard.transitions
        failed |= shard.error >= 0
    if failed:
        return FAILED
    if control.parts != 0:
        if left == 0 or transitions >= control.exchange_after or is_full(control):
            return TO_EXCHANGE
    elif left == 0 and begin_level(control) == 0:
        return FINISHED
    if transitions >= control.decided_after and all_is_decided(control):
        return ALL_FOUND
    if transitions >= control.budget:
        return PAUSED
    return RUNNING


@kernel
def is_full(control: Control) -> bool:
    """Whether a shard has as many rows for other parts as it is to have."""
    most = 0
    for k in range(control.shard_count):
        most = max(most, control.shards[k].row_count)
    return most >= control.most_rows


@kernel
def all_is_decided(control: Control) -> bool:
    """Whether all properties are violated that the search was to decide, if there are any."""
    questions = control.questions
    parts = questions.parts
    any_asked = Word(0)
    for part in range(parts):
        left = questions.masks[parts * TO_DECIDE + part]
        any_asked |= left
        for k in range(control.shard_count):
            left &= ~control.shards[k].violations[part].found
        if left != 0:
            return False
    return any_asked != 0


@export
def begin_level(control: Control) -> int:
    """Go on to the states found last; how many there are. Only a part begins a level without any."""
    shards = control.shard_count
    count = 0
    for k in range(shards):
        count += control.shards[k].states - control.shards[k].level_end
    if count == 0 and control.parts == 0:
        return 0
    depth = control.depth + 1
    control.depth = depth
    for k in range(shards):
        shard = control.shards[k]
        control.levels[depth * shards + k] = shard.level_end
        shard.level_end = shard.states
        keep_counts(shard, control.rules + 1)
    return count


@kernel
def keep_counts(shard: Shard, rules: int) -> None:
    """Keep a copy of what a shard has counted so far."""
    mark = shard.mark
    mark[0] = shard.transitions
    mark[1] = shard.terminal
    mark[2] = shard.quiescent
    for k in range(rules):
        mark[3 + k] = shard.taken[k]
        mark[3 + rules + k] = shard.enabled[k]
        mark[3 + 2 * rules + k] = shard.fresh[k]
