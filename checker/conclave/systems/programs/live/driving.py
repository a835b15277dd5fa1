"""``Driving``: what differs between subjects in the choice and the length of their live runs."""

import math
from typing import TYPE_CHECKING, ClassVar

from conclave.semantics.interpreter.subject import SubjectInterface

if TYPE_CHECKING:
    from conclave.language.properties import TemporalProperty
    from conclave.semantics.requests.property_selection import PropertySelection
    from conclave.systems.programs.live.binding import LiveSystem
    from conclave.systems.programs.live.simulation import Simulation


class Driving(SubjectInterface):
    """This is the implementation for programs."""

    work_after_violation: ClassVar[float] = math.inf
    """The nominal seconds for which the runs go on for the other properties, unless the user gives their number."""

    model: LiveSystem

    def simulation(self, selection: PropertySelection, seed: int, max_length: int) -> Simulation:
        from conclave.systems.programs.live.simulation import LiveSimulation

        return LiveSimulation(self.model, selection.states, seed, max_length)

    def temporal_properties(self, selection: PropertySelection) -> list[TemporalProperty]:
        """Return those that the runs can refute; see ``Replayer.why_end_violates``."""
        return []

    def details(self) -> tuple[str, ...]:
        """Return what a verdict has to say about the runs besides their length and their seed."""
        return ()
