"""Proves by a backward search that each valuation of some zones can leave a set of locations.

That covers all reachable valuations only if subsumption is inclusion. It is for the clocks of phases, where L = U.
"""

import numpy as np

from conclave.engines.liveness.graph.csr import BoolArray
from conclave.engines.search.memory.allocation import reserve
from conclave.engines.zones.graph import ZoneGraph
from conclave.engines.zones.kernels_backward import MAX_WORK_BACKWARD
from conclave.engines.zones.kernels_matrix import Location
from conclave.engines.zones.search import BATCH, ZoneSearch


def can_always_leave(zones: ZoneGraph, starts: BoolArray, inside: BoolArray, labels: BoolArray) -> bool:
    """Return True only if the moves with these labels can take each state of ``starts`` out of ``inside``."""
    space = zones.space
    if space.automaton.timing.has_durations:
        return False
    if any(slot.l_bound is not slot.invariant for slot in space.automaton.clocks.with_deadlines):
        return False
    if space.system.gaps and space.system.gaps.has_choice:  # the real numbers may lack an edge
        return False

    edges = np.unique(zones.edges[inside[zones.sources] & zones.graph.labeled(labels) & (zones.edges != 0)])
    edges = edges[::-1].copy()  # the newest first, so that one round goes back many steps
    done = np.zeros_like(edges)
    no_slots = np.zeros(labels.size, np.int64)
    stack = reserve(space.max_locations * Location.bytes, np.uint8)
    search = ZoneSearch(space, region=zones.region(inside))

    def can_leave(vertex: int) -> bool:
        location = space.record(Location, zones.locations[vertex])
        dbm = space.dbm_of(zones.zones[vertex])
        return bool(space.kernels.is_in_union(search.fields, location, dbm, stack))

    doubtful = np.flatnonzero(starts).tolist()
    found = -1
    while doubtful and found < search.fields.stored:
        found = search.fields.stored
        for k in range(0, edges.size, BATCH):
            space.kernels.add_ways_out(search.fields, edges[k:], min(BATCH, edges.size - k), no_slots, done[k:], stack)
            search.finished()  # it raises if the time or the memory has run out
        while doubtful and can_leave(doubtful[-1]):
            doubtful.pop()
    return not doubtful and search.fields.work <= MAX_WORK_BACKWARD
