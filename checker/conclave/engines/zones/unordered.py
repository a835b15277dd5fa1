"""Finds the step of the model for a move on an unordered link.

The model keeps such a link as a bag, which is sorted by content. Clocks are sorted by age, so the control copy keeps a
queue, and has a move for each place in it. Only the location tells which message is at that place.
"""

from typing import Any

import numpy as np

from conclave.engines.liveness.graph.csr import Int64Array
from conclave.engines.search.symmetry.renaming import Renaming, declaration_of
from conclave.engines.search.symmetry.symmetry_reduction import node_domain
from conclave.engines.zones.automaton import Move
from conclave.engines.zones.kernels_matrix import Location
from conclave.engines.zones.space import ZoneSpace
from conclave.engines.zones.timestamps import SentTimestamps
from conclave.language.faults.partial_sends import network_cut_by
from conclave.language.model import Model, State
from conclave.language.steps import Argument, Step
from conclave.language.timeouts.clock import indices_of
from conclave.language.timeouts.durations import entry
from conclave.semantics.transitions.expr import Terms


def unordered_step(
    space: ZoneSpace,
    move: Move,
    location: int,
    nodes: Int64Array,
    model: Model,
    state: State,
    timestamps: SentTimestamps,
) -> Step | None:
    """Return the step that a move stands for in a state of the model, or None if the state lacks its message.

    ``location`` represents the state, and ``nodes`` has for each of its nodes the one that it is in the state.
    """
    arguments = move.block.arguments
    network = move.rule.network or network_cut_by(model, move.rule)
    assert network is not None
    links = model.networks[network]
    if move.rule.network is None:
        variable = links.last_sent
        ends = arguments[:2]
        place = -1 - arguments[2].value
    else:
        variable = network
        ends = arguments[1::-1]
        place = move.block.place
    stored = entry(_queues(space, location, nodes, variable), indices_of(ends))[place]

    gaps = space.system.gaps
    path = list(model.variables).index(variable), *indices_of(ends)
    bag = entry(gaps.saturated(state) if gaps else state, path)
    if space.system.model.networks[network].timestamps is not None:
        slot = timestamps.slot_of(network, indices_of(ends), place, stored, bag)
    else:
        slot = bag.index(stored) if stored in bag else None
    if slot is None:
        return None

    if move.rule.network is None:
        return Step(move.rule.name, (*ends, Argument(arguments[2].name, arguments[2].type, slot)))
    message = Argument(move.rule.message_names[2], links.carries, entry(state, path)[slot])
    return Step(move.rule.name, (*arguments[:2], message, *arguments[2:]))


def _queues(space: ZoneSpace, location: int, nodes: Int64Array, variable: str) -> Any:
    """Return the value of a variable in a location, with each node k renamed to ``nodes[k]``."""
    system = space.system
    words = space.array(space.record(Location, location).state, space.native.words, np.uint64)
    cells = space.native.layout.unpack(words)
    typ, numbers = system.places[variable]
    value = typ.join([cells[number] for number in numbers])
    node = node_domain(system.model)
    if node is None or len(space.renamings) == 1:
        return value
    return Renaming(Terms(), node, nodes.tolist()).value(declaration_of(system.model, variable), typ, value)
