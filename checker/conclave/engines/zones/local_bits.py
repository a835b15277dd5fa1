"""The masks with which the kernels of eager steps cut a local state out of a packed one, and put a message into it.

A *local state* of a node has the node's own cells and those of the environment. All other cells are as in the *blank*
state, in which the nodes are as they start, and the links are empty. So states that a node cannot tell apart have the
same local state, and the kernels compute the effect of an event only once for all of them.
"""

from collections.abc import Iterable
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from conclave.engines.zones.local_events import LocalEvents
from conclave.engines.zones.locality import Locality
from conclave.semantics.native.layout import StateLayout
from conclave.semantics.transitions.expr import cells_in
from conclave.semantics.transitions.system import CellState


class NodeBits(NamedTuple):
    """Each table has a packed state for each node.

    The local state in ``state`` is ``state & kept[node] | other[node]``, and these two masks have no bit in common.
    A step that changes no bit of ``term[node]`` leaves the node's term as it is.
    """

    kept: NDArray[np.uint64]
    other: NDArray[np.uint64]
    term: NDArray[np.uint64]


class MessageBits(NamedTuple):
    """Each table has an entry for each event, which is 0 unless that is a link.

    If its link is empty, ``state ^ one_message[event]`` has the message 0 there. Any other message is then written to
    the word ``head_word[event]``, from the bit ``head_shift[event]`` on.
    """

    one_message: NDArray[np.uint64]
    head_word: NDArray[np.int64]
    head_shift: NDArray[np.int64]


def node_bits(locality: Locality, layout: StateLayout) -> NodeBits:
    def mask(cells: Iterable[int]) -> NDArray[np.uint64]:
        return np.array(layout.masks(layout.places.keys() & cells), np.uint64)  # a constant cell has no place

    owned = set().union(*locality.own)
    if not _may_restart(locality):  # a node that is down stays so, and the effects leave out the messages to it
        owned -= cells_in(locality.alive)

    kept = np.array([~mask((owned - own).union(locality.link_cells)) for own in locality.own])
    other = layout.pack(_blank_state(locality)) & ~kept
    term = np.array([mask(view.term) for view in locality.views])
    return NodeBits(kept, other, term)


def message_bits(locality: Locality, layout: StateLayout, events: LocalEvents) -> MessageBits:
    blank = _blank_state(locality)
    packed_blank = layout.pack(blank)

    one_message = np.zeros((events.count, layout.words), np.uint64)
    head_word = np.zeros(events.count, np.int64)
    head_shift = np.zeros(events.count, np.int64)
    for event, link in events.links.items():
        with_message = (*blank[: link.queue], (0,), *blank[link.queue + 1 :])
        one_message[event] = packed_blank ^ layout.pack(with_message)

        fields = layout.places[link.queue].fields
        head = fields[0] if len(fields) == 1 else fields[1]  # a long queue begins with its length
        head_word[event] = head.word
        head_shift[event] = head.shift
    return MessageBits(one_message, head_word, head_shift)


def _blank_state(locality: Locality) -> CellState:
    cells = [*locality.start]
    for link in locality.automaton.clocks.links:
        cells[link.queue] = ()
        cells[link.old] = cells[link.ripe] = cells[link.stall] = 0

    if _may_restart(locality):  # a node that is down now may yet hear a message
        for cell in cells_in(locality.alive):
            cells[cell] = True
    return tuple(cells)


def _may_restart(locality: Locality) -> bool:
    return bool(locality.restarts_left.high)
