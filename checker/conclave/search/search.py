"""What every search of reachable states offers, wherever it keeps them."""

from __future__ import annotations

from abc import ABC, abstractmethod
from enum import Enum
from typing import TYPE_CHECKING, Protocol

if TYPE_CHECKING:
    from pathlib import Path

    import numpy as np
    from numpy.typing import NDArray

    from conclave.search.memory.memory_search import MemorySearch


class Status(Enum):
    """What a search came to: RUNNING may be continued, all others are final."""

    RUNNING = "running"
    DONE = "done"
    MODEL_ERROR = "model error"
    OUT_OF_MEMORY = "out of memory"
    OUT_OF_DISK = "out of disk"
    DECIDED = "decided"
    WAITING = "waiting for other parts"


class Search(ABC):
    """All states that are reachable from the initial ones, found breadth first.

    A search owes exact answers: no state is left out or counted twice, and ``path`` is a shortest one. It is advanced
    in slices until its status is final; counts grow meanwhile. States have numbers, which may change until the level
    that is being found is complete.
    """

    # What only some searches have to say.

    @property
    def is_making_room(self) -> bool:
        """Whether it has to make room before it can go on."""
        return False

    @property
    def is_out_of_numbers(self) -> bool:
        """Whether OUT_OF_MEMORY means that there are more states than can be numbered."""
        return False

    @property
    def is_remote(self) -> bool:
        """Whether the states are on other machines."""
        return False

    @property
    def on_disk(self) -> int:
        """Bytes of the files that the states are in."""
        return 0

    @property
    def representatives(self) -> int | None:
        """States that were looked at, where one stands for all that differ in the names of nodes alone."""
        return None

    def remote_records(self) -> list[bytes]:
        """What the probes in other processes have recorded: see ``native/probes.py``."""
        return []

    # Progress.

    @property
    def current(self) -> Search:
        """What finds the states: itself."""
        return self

    @abstractmethod
    def advance(self, seconds: float) -> Status:
        """Explore for about so many seconds, and say what it came to so far."""

    @abstractmethod
    def go_over_to(self, step: int, check: int) -> None:
        """Other code for the same step and check, at any time."""

    @property
    @abstractmethod
    def status(self) -> Status:
        """What the search came to so far."""

    @property
    def all_in_memory(self) -> MemorySearch:
        """The search in memory that has every state, or every representative; raises ``MemoryError`` without one."""
        raise MemoryError("the states are on disk, and what runs do is decided in memory only")

    @property
    def nearest(self) -> MemorySearch | None:
        """A search in memory that has looked at the first states one by one, if there is any."""
        return None

    # Sizes.

    @property
    @abstractmethod
    def states(self) -> int:
        """States found so far."""

    @property
    @abstractmethod
    def transitions(self) -> int:
        """Steps of all states expanded so far, those to known states included."""

    @property
    @abstractmethod
    def depth(self) -> int:
        """Steps from the initial states to the level being expanded: at the end, to the farthest state."""

    @property
    @abstractmethod
    def terminal_states(self) -> int:
        """States expanded so far that have no step."""

    @property
    @abstractmethod
    def quiescent_states(self) -> int:
        """States expanded so far that have no step but faults, terminal ones included."""

    @property
    @abstractmethod
    def frontier(self) -> int:
        """States found but not expanded yet."""

    @property
    @abstractmethod
    def memory(self) -> int:
        """Bytes in use for states, tables and buffers."""

    @property
    @abstractmethod
    def taken(self) -> NDArray[np.int64]:
        """For each rule, how many transitions it made."""

    @property
    @abstractmethod
    def enabled(self) -> NDArray[np.int64]:
        """For each rule, in how many of the states expanded it was enabled."""

    @property
    @abstractmethod
    def fresh(self) -> NDArray[np.int64]:
        """For each rule, how many states it was the first to lead to; that depends on the order of the search."""

    # Findings, and how to get there.

    @property
    @abstractmethod
    def first_violation(self) -> list[int]:
        """For each property, and each that there might be: the number of a nearest state that violates it, or -1."""

    @property
    @abstractmethod
    def error_state(self) -> int:
        """The state of which a step is a model error, or -1."""

    @abstractmethod
    def state(self, index: int) -> NDArray[np.uint64]:
        """The words of a state. Raises ``IndexError`` for a number that no state has."""

    @abstractmethod
    def level(self, index: int) -> int:
        """Steps on a shortest path from the initial states to a state."""

    @abstractmethod
    def path(self, index: int) -> tuple[NDArray[np.uint64], NDArray[np.uint32]]:
        """A shortest path to a state: (length + 1, words) states from an initial one on, (length) labels."""


class Searching(Protocol):
    """Work on a search. What finds the states may change: from disk, after a lost machine, up to symmetry."""

    @property
    def current(self) -> Search:
        """What finds the states at the moment."""

    def advance(self, seconds: float) -> Status:
        """Explore for about so many seconds, and say what it came to so far."""

    def go_over_to(self, step: int, check: int) -> None:
        """Other code for the same step and check, at any time."""


class LongSearch(Searching, Protocol):
    """Work that outlives memory, the process or a machine. It is to be closed."""

    problem: str
    """What the system says of the disk, if that has ended the search."""
    unsaved: str
    """What the system said when a checkpoint could not be written; the search went on without it."""
    resumed: int | None
    """The states that were known from the checkpoint, if the search went on from one."""
    notes: list[str]
    """What else has happened, for people."""

    @property
    def directory(self) -> Path | None:
        """Where the files are."""

    @property
    def is_kept(self) -> bool:
        """Whether there is a checkpoint to go on from."""

    def close(self, is_done: bool) -> None:
        """End it, whatever it came to; is_done: all has been found out, so that nothing is to be kept."""
