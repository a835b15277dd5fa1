"""The edges of a search with eager steps (``kernels_lookahead.py``), and what they do to clocks.

With a latency, an eager delivery is taken now, but happens at its *stamp*: any time from now, or from its sending, up
to its deadline. The clocks that it starts are negative until then. If a timer is restarted twice, the later time
counts, whichever step was taken first. The zones keep no order among stamps, and take the convex hull of two restarts.
So they have each run of the model in some order, and perhaps more.

A location of such a search ends with a bit for each slot, which says whether its event is barred.
"""

from __future__ import annotations

from conclave.engines.zones.kernels_effects import (
    CRASHES_LEFT,
    EDGE_KEY,
    IS_CALM,
    RESTARTS_LEFT,
    is_delivery,
    is_up,
    memo,
)
from conclave.engines.zones.kernels_locations import Edge, allocate, fill_edge
from conclave.engines.zones.kernels_lookahead import Lookahead
from conclave.engines.zones.kernels_matrix import UNBOUNDED, Location, constrain
from conclave.semantics.native.kernels.kernel_language import Bytes, Ints, Word, Words, kernel
from conclave.semantics.native.kernels.kernel_machine import call_check


class EagerEdge(Edge):
    """An edge of a search with eager steps. Its ``origins`` are those of the same step without a stamp."""

    is_eager: int
    stamp: int  # the clock of the source that ``open_stamp`` turns into the stamp, or 0
    starts: Bytes  # like ``origins``, with the stamp in place of 0
    formers: Bytes  # like ``starts``, but a restarted timer has its old clock


@kernel
def read_bars(ahead: Lookahead, location: Location) -> None:
    """Copy the bars of a location to ``ahead``, with the crashes that are left."""
    system = ahead.system
    space = system.space
    call_check(system.survey, location.state, int(system.surveyed))
    ahead.crashes_left = system.surveyed[CRASHES_LEFT]
    ahead.is_calm = system.surveyed[IS_CALM]
    ahead.returning = Word(0)
    for node in range(system.nodes):
        if system.surveyed[RESTARTS_LEFT] != 0 and (ahead.crashes_left != 0 or not is_up(system.surveyed, node)):
            ahead.returning |= Word(1) << Word(node)
    bits = Words(location.state + 8 * space.step_words)
    for slot in range(space.slots):
        ahead.bars[slot] = int(bits[slot >> 6] >> Word(slot & 63) & Word(1))


@kernel
def eager_edge_of(ahead: Lookahead, source: Location, successor: int, is_symmetric: int, is_eager: int) -> int:
    """Return the edge of a successor whose target has ``ahead.bars``, but for those that a crash ends."""
    system = ahead.system
    space = system.space
    label = source.labels[successor]
    for event in range(system.events):
        slot = system.slot_of[event]
        if ahead.bars[slot] != 0 and system.node_of[event] != ahead.crash_of[label]:
            space.bars[slot >> 6] |= Word(1) << Word(slot & 63)

    system.key[0] = Word(EDGE_KEY + 8 * (is_eager + 2 * is_symmetric + 4 * successor))
    system.key[1] = Word(int(source))
    for k in range(space.bar_words):
        system.key[2 + k] = space.bars[k]
    edge = EagerEdge(memo(system, 2 + space.bar_words, EagerEdge.bytes))
    if int(edge.source) == 0:
        fill_edge(space, Edge(int(edge)), source, successor, is_symmetric)
        edge.is_eager = is_eager
        event = system.event_of[label]
        if is_eager != 0 and ahead.latency != 0 and is_delivery(system, event):
            edge.stamp = source.first_clock[system.slot_of[event]]
        add_starts(ahead, edge)
    for k in range(space.bar_words):
        space.bars[k] = Word(0)
    return int(edge)


@kernel
def add_starts(ahead: Lookahead, edge: EagerEdge) -> None:
    """Compute ``starts`` and ``formers`` of a new edge."""
    system = ahead.system
    space = system.space
    source = edge.source
    target = edge.target
    edge.starts = Bytes(allocate(space, target.clocks))
    edge.formers = Bytes(allocate(space, target.clocks))
    for clock in range(1, target.clocks):
        edge.starts[clock] = edge.origins[clock]
        if edge.origins[clock] == 0 and target.invariant[clock] != UNBOUNDED:
            edge.starts[clock] = edge.stamp
        edge.formers[clock] = edge.starts[clock]

    for event in range(system.events):
        slot = system.slot_of[event]
        if slot == 0 or is_delivery(system, event):
            continue
        clock = target.first_clock[slot]
        old_slot = space.old_slots[edge.renaming * space.slots + slot]
        runs = clock < target.first_clock[slot + 1]
        if runs and edge.origins[clock] == 0 and source.first_clock[old_slot] < source.first_clock[old_slot + 1]:
            edge.formers[clock] = source.first_clock[old_slot]


@kernel
def require_sent(ahead: Lookahead, location: Location, label: int, dbm: Ints) -> bool:
    """Keep the valuations in which the messages that a step follows have been sent. Return whether any remain.

    These are the one that it delivers, or all from the node that it crashes.
    """
    system = ahead.system
    for event in range(system.events):
        if not is_delivery(system, event):
            continue
        first = location.first_clock[system.slot_of[event]]
        end = location.first_clock[system.slot_of[event] + 1]
        if system.sender_of[event] != ahead.crash_of[label]:
            end = min(end, first + int(event == system.event_of[label]))
        for clock in range(first, end):
            if not constrain(dbm, location.clocks, 0, clock, 0):
                return False
    return True


@kernel
def open_stamp(dbm: Ints, size: int, age: int, latency: int) -> None:
    """Replace the clock of a message's age x by the time s since its delivery, which may lie in the future.

    Formula: x - latency <= s <= min(x, 0).
    Requires: D is canonical, and x <= latency.
    Ensures: D' is canonical.
    """
    for j in range(size):
        dbm[age * size + j] = min(dbm[age * size + j], dbm[j])
    for j in range(size):
        if dbm[j * size + age] != UNBOUNDED:
            dbm[j * size + age] += latency
    dbm[age * size + age] = 0


@kernel
def assign_latest(source: Ints, edge: EagerEdge, target: Ints) -> None:
    """Give each clock the lower value of its start and its former clock, as far as a DBM can say that.

    Formula: target[i,j] = max over b of j, of the min over a of i, of source[a,b].
    Requires: ``source`` is canonical.
    Ensures: ``target`` is canonical.
    """
    width = edge.source.clocks
    size = edge.target.clocks
    for i in range(size):
        start = edge.starts[i] * width
        former = edge.formers[i] * width
        for j in range(size):
            to_start = min(source[start + edge.starts[j]], source[former + edge.starts[j]])
            to_former = min(source[start + edge.formers[j]], source[former + edge.formers[j]])
            target[i * size + j] = max(to_start, to_former)
