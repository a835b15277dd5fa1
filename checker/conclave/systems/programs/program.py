"""The public base class ``Program``."""

import os
from collections.abc import Iterable, Mapping
from types import MappingProxyType
from typing import Any, ClassVar, cast

from conclave.language.party import Party
from conclave.systems.actors.actor import Actor

SHARED_PARTY = "shared_directory"
"""The name under which a class with ``shared`` declares the party that holds the directory."""


class SharedDirectory(Actor):
    """The party that holds the shared directory. ``locked_by`` has the processes that lock each file."""

    __is_virtual__ = True


class _LocalVariables:
    """Unlike a property, this gives way to an attribute of the same name."""

    def __get__(self, program: Any, owner: type) -> Mapping[str, Any]:
        return cast(Mapping[str, Any], self if program is None else program._runtime.locals)


def shared_directory(cls: type) -> str | None:
    """Return the ``shared`` of a class if it is a path. Anything else is an attribute of the user's own."""
    path = getattr(cls, "shared", None)
    if not issubclass(cls, Program) or not (isinstance(path, str) or hasattr(type(path), "__fspath__")):
        return None
    return os.fsdecode(path) or None  # type: ignore[arg-type]


class Program(Actor):
    """A node that is an unmodified program: with threads, sockets, ``asyncio``, files and clocks, all of them virtual.

    Name a ``script``, or write ``def main(self)`` or ``async def main(self)``. Each process has its own modules, fresh
    after a restart. A step runs from one event until all threads and tasks of the process wait.

    Example::

        import os

        class Node(Program):
            shared = "/shared"
            claims = ("uniqueness",)

            def main(self):
                try:
                    os.mkdir("/shared/leader")
                    self.leader = self.me
                except FileExistsError:
                    pass
    """

    script: ClassVar[Any] = None
    """The file that a process runs as ``__main__``, relative to the file of the class. It may be a property."""

    shared: ClassVar[Any] = None
    """The path of a directory that all nodes see, absolute or relative to the file of the class."""

    locals = _LocalVariables()
    """The variables of the program's own functions that have not returned, by ``"name"`` or ``"function.name"``."""

    __is_virtual__ = True
    __has_own_modules__ = True

    def __init_subclass__(cls, **keywords: Any) -> None:
        if shared_directory(cls) is not None:
            setattr(cls, SHARED_PARTY, Party("shared directory", actor=SharedDirectory))
        elif "shared" in vars(cls) and hasattr(cls, SHARED_PARTY):
            setattr(cls, SHARED_PARTY, None)
        super().__init_subclass__(**keywords)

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
