"""Numbers the events of a ``Locality``, in the order on which the kernels of eager steps rely.

An *event* stands for all moves of one timer, of one link, or of one other step. The events of a node are consecutive,
and its links come last::

    first_event[node]          first_link[node]        first_event[node + 1]
    | timers and other steps   | links to the node     |

So a comparison tells whether an event is a delivery, and one word can hold any set of a node's events.
"""

from collections.abc import Hashable
from itertools import accumulate

import numpy as np

from conclave.engines.zones.clocks import LinkCells, Slot
from conclave.engines.zones.locality import Locality

NO_EVENT = -1


class LocalEvents:
    """The events of all nodes. Each belongs to exactly one node, and each label to at most one event.

    first_event: by node, with one more entry for the end.
    first_link: by node. It equals the next node's ``first_event`` if no link leads to this one.
    node_of: by event. That of a link is its receiver.
    event_of: by label. A foreign move has ``NO_EVENT``, and so has the crash of a node that does nothing while down.
    timers, links: by event, for those of that kind.
    """

    def __init__(self, locality: Locality) -> None:
        nodes = range(len(locality.nodes))
        steps = [_steps_of(locality, node) for node in nodes]
        links = [_links_to(locality, node) for node in nodes]
        sizes = [len(steps[node]) + len(links[node]) for node in nodes]
        events = [event for node in nodes for event in (*steps[node], *links[node])]

        self.count = len(events)
        self.first_event = np.array([0, *accumulate(sizes)])
        self.first_link = self.first_event[:-1] + np.array([*map(len, steps)])
        self.node_of = np.repeat(nodes, sizes)
        self.timers = {number: event for number, event in enumerate(events) if isinstance(event, Slot)}
        self.links = {number: event for number, event in enumerate(events) if isinstance(event, LinkCells)}

        numbers = {event: number for number, event in enumerate(events)}
        self.event_of = np.full(len(locality.automaton.moves), NO_EVENT)
        for node in nodes:
            for label in _labels_of(locality, node):
                self.event_of[label] = numbers[locality.event_of(label)]

    def bit_of(self, event: int) -> int:
        """Return the mask of an event among those of its node."""
        return 1 << int(event - self.first_event[self.node_of[event]])


def _labels_of(locality: Locality, node: int) -> list[int]:
    """Return the labels of a node's events. Its crash matters to the others only if it may send afterwards."""
    crashes = [locality.crashes[node]] if locality.acts_when_down(node) else []
    return [*locality.moves[node], *crashes]


def _steps_of(locality: Locality, node: int) -> list[Hashable]:
    """Return the events of a node that are no deliveries."""
    events = dict.fromkeys(map(locality.event_of, _labels_of(locality, node)))
    return [event for event in events if not isinstance(event, LinkCells)]


def _links_to(locality: Locality, node: int) -> list[LinkCells]:
    """A link counts even if no local move takes from it, since other nodes may send on it."""
    return [link for link, (_, receiver) in locality.links.items() if receiver == node]
