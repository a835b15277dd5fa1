"""The public base class ``Program``."""

from collections.abc import Iterable
from importlib import import_module
from types import MappingProxyType
from typing import TYPE_CHECKING, Any, ClassVar

from conclave.actors.actor import Actor

if TYPE_CHECKING:
    from conclave.actors.subject import ActorSubject


class Program(Actor):
    """A node that is an unmodified program: with threads, sockets, ``asyncio``, files and clocks, all of them virtual.

    Name a ``script``, or write ``def main(self)`` or ``async def main(self)``. Each process has its own modules, fresh
    after a restart. A step runs from one event until all threads and tasks of the process wait.
    """

    script: ClassVar[str | None] = None
    """The file that each process runs as ``__main__``, relative to the file of the class."""

    __is_virtual__ = True

    @staticmethod
    def __subject__() -> "type[ActorSubject]":
        # The subject needs this class, and the whole virtual machine, which a model of rules should not wait for.
        kind: type[ActorSubject] = import_module("conclave.programs.subject").ProgramSubject
        return kind

    def arguments(self) -> Iterable[object]:
        """Return the command line of the script, without its name."""
        return ()

    def main(self) -> Any:
        """Start the process, in place of a ``script``. Its threads and tasks go on after the return."""

    @property
    def globals(self) -> dict[str, Any]:
        """The global variables of the script in this process."""
        process: Any = self._runtime
        variables: dict[str, Any] = process.globals
        return variables

    @property
    def disk(self) -> Any:
        """The content of each file by its path, for reading."""
        return MappingProxyType(self._runtime.disk)

    def __getattribute__(self, name: str) -> Any:
        return object.__getattribute__(self, "_runtime").look_at(self, name)
