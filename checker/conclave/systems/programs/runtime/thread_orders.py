"""Prunes the orders of threads within a step: those that meet in the same state are continued only once."""

from collections.abc import Callable, Hashable

from conclave.systems.actors.frames import UnreadableState
from conclave.systems.actors.process import ActorMove


class ThreadOrders:
    """Finds the choice of a step from which on all alternatives are explored already. It changes no step.

    explored: the states between threads whose orders the search has taken care of. All processes that take the same
        step share this set. It is None outside of a search, and nothing is pruned then.
    first_explored: the number of choices that this step had made when it met such a state, if it has.
    """

    def __init__(self) -> None:
        self.explored: set[Hashable] | None = None
        self.first_explored: int | None = None
        self._switches = 0

    def begin_step(self) -> None:
        self.first_explored = None
        self._switches = 0

    def note_switch(self, move: ActorMove, choices: int, state: Callable[[], Hashable]) -> None:
        """Note that several threads are ready after so many choices. ``state`` is costly, so it is called if needed."""
        self._switches += 1
        # Before the first switch, there is only one order of threads, so no two can have met.
        if self.explored is None or self._switches == 1 or self.first_explored is not None:
            return
        # The choices that a move prescribes repeat an earlier move, and would find that move's own states.
        if choices < len(move.choices) or move.cut:
            return

        try:
            reached = state()
        except UnreadableState:  # only the states between steps have to be readable
            return
        if reached in self.explored:
            self.first_explored = choices
        self.explored.add(reached)
