"""What live runs need of the processes of a subject. Programs and executable nodes implement it."""

from abc import ABC, abstractmethod
from contextlib import AbstractContextManager
from typing import Any

from conclave.base.errors import ModelMistake
from conclave.systems.programs.world import World


class RareDeviation(ModelMistake):
    """A process has not repeated its steps, but usually does. The run may begin again with a ``restarted`` behavior."""


class RunBehavior(ABC):
    """A ``Behavior`` whose states are known only by their histories."""

    @property
    @abstractmethod
    def size(self) -> int:
        """About the number of steps that it keeps in memory."""

    @abstractmethod
    def restarted(self) -> Any:
        """Return a behavior without any steps, in the same world."""

    @abstractmethod
    def in_world(self, world: World, has_new_libraries: bool) -> Any:
        """Return a behavior without any steps or processes."""

    @abstractmethod
    def stepping(self) -> AbstractContextManager[None]:
        """Prepare once for all the steps in the block. Nothing can be printed in it."""

    @property
    def has_hung(self) -> bool:
        """Whether a process has run into a limit of real time, for which further runs would wait again."""
        return False

    def unrepeated(self, name: str) -> ModelMistake | None:
        """Return the error for a run that has decided the property ``name`` and does not repeat, if that is one."""
        return None

    def expect_steps(self, steps: int) -> None:  # noqa: B027
        """Prepare for so many steps."""

    def end_run(self) -> None:  # noqa: B027
        """Release what the next run cannot use."""

    def end_replay(self) -> None:  # noqa: B027
        """Release what a replay has needed, except for what it takes to show its run."""
