"""The interface of all searches for reachable states, wherever they store them.

A ``Search`` knows nothing of models: a state is an array of words, a step is a label, and rules and properties are
indices. Callers refer to a state by its number. Memory, disk, cluster and symmetry reduction each have a subclass.

A search cannot turn into another, so ``exploration.py`` advances a ``SearchDriver``, whose ``current`` search may
change between two time slices. A ``PersistentSearch`` is a driver that holds files or machines.
"""

from abc import ABC, abstractmethod
from dataclasses import dataclass
from enum import Enum
from typing import TYPE_CHECKING, Protocol

from conclave.base.errors import InternalError

if TYPE_CHECKING:
    from pathlib import Path

    import numpy as np
    from numpy.typing import NDArray


class NoConcreteRun(InternalError):
    """A path of representatives, or one without ignored messages, cannot be made a run of the model.

    With confluent steps that is no bug: where they end may depend on their order, and so on the names of the nodes, if
    they form a cycle or one is a model error. Nor is it if the ignored messages cannot be put back.
    """


class SearchStatus(Enum):
    """State of a search. Only RUNNING can be continued."""

    RUNNING = "running"
    DONE = "done"
    MODEL_ERROR = "model error"
    OUT_OF_MEMORY = "out of memory"
    OUT_OF_DISK = "out of disk"
    DECIDED = "decided"
    WAITING = "waiting for other parts"


@dataclass
class Counts:
    """Search statistics. The arrays have one entry per rule, and a last one for the initial states."""

    transitions: int
    terminal: int
    quiescent: int
    taken: NDArray[np.int64]
    enabled: NDArray[np.int64]
    fresh: NDArray[np.int64]


class Search(ABC):
    """Breadth-first search of all reachable states.

    Results are exact: no state is omitted or counted twice, and ``path`` returns a shortest path. The search is
    advanced in time slices until its status is final. State numbers may change until the newest level is complete.
    """

    # Defaults that only some searches override.

    @property
    def is_resizing(self) -> bool:
        """Whether tables must grow or be rebuilt before exploration continues."""
        return False

    @property
    def is_between_milestones(self) -> bool:
        """Whether the clock has ended the last slice. At a milestone, the search is the same on every machine."""
        return False

    @property
    def is_out_of_numbers(self) -> bool:
        """Whether OUT_OF_MEMORY means that state numbers have run out."""
        return False

    @property
    def is_remote(self) -> bool:
        """Whether the states are on other machines."""
        return False

    @property
    def on_disk(self) -> int:
        """Bytes of the files that hold states."""
        return 0

    @property
    def representatives(self) -> int | None:
        """Number of orbit representatives explored; None without symmetry reduction."""
        return None

    def remote_records(self) -> list[bytes]:
        """Return the coverage records of other processes: see ``semantics/native/probes.py``."""
        return []

    # Progress.

    @property
    def current(self) -> Search:
        """The search itself, so that it is also a ``SearchDriver``."""
        return self

    @abstractmethod
    def advance(self, seconds: float) -> SearchStatus:
        """Explore for about ``seconds`` and return the status."""

    @abstractmethod
    def replace_code(self, step: int, check: int) -> None:
        """Switch to equivalent step and check functions. This is allowed at any time."""

    @property
    @abstractmethod
    def status(self) -> SearchStatus:
        """The current status."""

    # Sizes.

    @property
    @abstractmethod
    def states(self) -> int:
        """Number of states found so far."""

    @property
    @abstractmethod
    def transitions(self) -> int:
        """Number of transitions out of the expanded states, including those to visited states."""

    @property
    @abstractmethod
    def depth(self) -> int:
        """The level being expanded; at the end, the distance to the farthest state."""

    @property
    @abstractmethod
    def level_sizes(self) -> list[int]:
        """The number of stored states in each complete level."""

    @property
    @abstractmethod
    def counts(self) -> Counts:
        """The statistics so far."""

    @property
    def terminal_states(self) -> int:
        """Number of expanded states without an enabled step."""
        return self.counts.terminal

    @property
    def quiescent_states(self) -> int:
        """Number of expanded states in which only faults are enabled, including terminal states."""
        return self.counts.quiescent

    @property
    @abstractmethod
    def frontier(self) -> int:
        """Number of states found but not yet expanded."""

    @property
    @abstractmethod
    def memory(self) -> int:
        """Bytes in use for states, tables and buffers."""

    @property
    def taken(self) -> NDArray[np.int64]:
        """By rule, the number of its transitions."""
        return self.counts.taken[:-1]

    @property
    def enabled(self) -> NDArray[np.int64]:
        """By rule, the number of expanded states in which it is enabled."""
        return self.counts.enabled[:-1]

    @property
    def fresh(self) -> NDArray[np.int64]:
        """By rule, the number of states that it reached first. This depends on the search order."""
        return self.counts.fresh[:-1]

    # Violations and paths.

    @property
    @abstractmethod
    def first_violation(self) -> list[int]:
        """By property, the number of a shallowest violating state, or -1. The list may have extra entries."""

    @property
    @abstractmethod
    def error_state(self) -> int:
        """The number of a state in which a step is a model error, or -1."""

    @abstractmethod
    def state(self, index: int) -> NDArray[np.uint64]:
        """Return the words of a state. Raises ``IndexError`` if there is no such state."""

    @abstractmethod
    def level(self, index: int) -> int:
        """Return the distance of a state from the initial states."""

    @abstractmethod
    def path(self, index: int) -> tuple[NDArray[np.uint64], NDArray[np.uint32]]:
        """Return the states and the labels of a shortest path from an initial state."""


class SearchDriver(Protocol):
    """Advances a search and may replace it: to move to disk, to recover from a lost worker, or to use symmetry."""

    @property
    def current(self) -> Search:
        """The search that is active now."""

    def advance(self, seconds: float) -> SearchStatus:
        """Explore for about ``seconds`` and return the status."""

    def replace_code(self, step: int, check: int) -> None:
        """Switch to equivalent step and check functions. This is allowed at any time."""


class PersistentSearch(SearchDriver, Protocol):
    """A driver that survives the exhaustion of memory, or the loss of a process or machine. It must be closed."""

    disk_error: str
    """The operating system's message, if a disk error ended the search."""
    save_error: str
    """The operating system's message, if a checkpoint could not be written. The search continues without it."""
    resumed: int | None
    """Number of states taken from the checkpoint, if the search was resumed."""
    notes: list[str]
    """Further messages for the user."""

    @property
    def directory(self) -> Path | None:
        """The directory that holds the files."""

    @property
    def has_checkpoint(self) -> bool:
        """Whether there is a checkpoint to resume from."""

    def save_at_stop(self) -> None:
        """Bring the checkpoint up to date after Ctrl-C or a time limit, if the search can resume from this point."""

    def close(self, is_done: bool) -> None:
        """Release all resources. If ``is_done``, the checkpoint is removed too."""
