"""The process of a program as its parts see it, and the context in which the program's code runs."""

import gc
import sys
from contextlib import AbstractContextManager
from typing import Any, Protocol

from conclave.systems.actors.actor import Actor
from conclave.systems.actors.real_effects import Guarded
from conclave.systems.actors.sandbox import StepAborted
from conclave.systems.programs.config import ProgramConfig
from conclave.systems.programs.loading import kernel
from conclave.systems.programs.loading.modules import Modules
from conclave.systems.programs.machine.file_system import FileSystem
from conclave.systems.programs.machine.network import Network
from conclave.systems.programs.machine.scheduler import (
    Machine,
)
from conclave.systems.programs.world import World

_REMEDY = "this call has bypassed the virtual machine: make it through a module that the program imports itself"


class GuestProcess(Protocol):
    """What the parts of a ``ProgramProcess`` share.

    A crash replaces ``machine``, ``network``, ``actor`` and ``globals``, and each step replaces ``sent``. So a part
    reads them from the process each time, and keeps no reference of its own.
    """

    config: ProgramConfig
    me: int
    world: World
    modules: Modules
    files: FileSystem
    machine: Machine
    network: Network
    actor: Actor | None
    globals: dict[str, Any]
    sent: list[tuple[int, Any]]
    has_started: bool

    @property
    def file(self) -> str:
        """The file that defines the program's class."""

    def entered(self, is_looking: bool = True) -> AbstractContextManager[None]:
        """Make this process's machine and modules the current ones."""

    def setting(self, name: str) -> int:
        """Return a parameter of the check."""


class as_guest:
    """Runs code of a program without the sandbox's monitor, and without a collection that finalizes other processes."""

    def __init__(self, machine: Machine) -> None:
        self._machine = machine
        self._guard = Guarded("the program", _REMEDY, is_covered=kernel.is_on)

    def __enter__(self) -> None:
        if callable(sys.getprofile()):
            sys.setprofile(None)
        self._had_collector = gc.isenabled()
        self._before = Machine.current
        gc.disable()
        Machine.current = self._machine
        self._guard.__enter__()

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        Machine.current = self._before
        if self._had_collector:
            gc.enable()
        self._guard.__exit__()
        if isinstance(error, StepAborted) and error.args:
            raise error.args[0] from None
