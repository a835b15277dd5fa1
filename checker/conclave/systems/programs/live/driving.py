"""``Driving``: what differs between subjects in the choice and the length of their live runs."""

import math
import time
from typing import ClassVar

from conclave.semantics.interpreter.subject import SubjectInterface
from conclave.systems.programs.live.swarm import Swarm


class Driving(SubjectInterface):
    """This is the implementation for programs."""

    swarm_class: ClassVar[type[Swarm]] = Swarm
    brief_class: ClassVar[type[Swarm] | None] = None
    """Steers brief runs, which then get as many steps as all others. They pay if a new run costs little."""
    seconds_after_violation: ClassVar[float] = math.inf
    """How long the runs go on for the other properties, unless the user gives their number."""

    def shrinking_steps(self, length: int) -> int:
        """Return the steps for shorter runs that violate the same property; and as many again for leaving steps out."""
        return 500

    def details(self) -> tuple[str, ...]:
        """Return what a verdict has to say about the runs besides their length and their seed."""
        return ()

    def seconds(self) -> float:
        """Return a reading of the clock that limits the runs if the user does not."""
        return time.process_time()
