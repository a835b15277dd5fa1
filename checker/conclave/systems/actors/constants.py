"""What the rules of ``model.py`` know about one configuration of actors."""

from collections.abc import Mapping
from typing import Any

from conclave.language.tables import Constants
from conclave.systems.actors.actor import has_local_is_rightful, overrides
from conclave.systems.actors.numbered_types import numbered_types
from conclave.systems.actors.tables import Tables


class ActorConstants(Constants):
    """The constants of a bound model. This is no dataclass, which the compiler would take apart at every access.

    parameters: the value of each parameter of the model.
    """

    def __init__(self, tables: Tables, parameters: Mapping[str, Any]) -> None:
        config = tables.behavior.config
        shape = tables.shape
        node_class = config.classes[0]

        self.parameters = parameters
        self.types = numbered_types(tables)
        self.initial = [tables.numbering.numbers[local] for local in tables.numbering.initial]
        self.size = config.size
        """The number of nodes and parties."""
        self.states = shape.states
        self.radices = tuple(tables.radices)

        self.ticking = tuple(timer in shape.timed for timer in range(shape.timers))
        """For each timer, whether it may be set with ticks."""
        self.waiting = tuple(timer in shape.untimed for timer in range(shape.timers))
        """For each timer, whether it may be set without ticks."""

        self.has_bound = any(map(config.has_bound, range(config.size)))
        self.is_rightful_alone = has_local_is_rightful(node_class)
        self.has_rightful = overrides(node_class, "is_rightful")
        self.announces = bool(node_class.announces)
        self.needs_majority = bool(node_class.needs_majority)

        crash_limits = config.party_crash_limits()
        self.party_kinds = tuple(declaration for declaration, _ in crash_limits)
        """For each party, which declaration it belongs to."""
        self.party_crashes = tuple(limit for _, limit in crash_limits)
