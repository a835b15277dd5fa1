"""Whether a pid is in use. Nodes see those of others if they share a machine, and a directory that keeps the table."""

import errno
import posixpath
import re

from conclave.systems.programs import departures
from conclave.systems.programs.machine.hosts import can_meet_locally
from conclave.systems.programs.machine.scheduler import of_process, refuse
from conclave.systems.programs.machine.signals import raise_signal
from conclave.systems.programs.machine.traits import FIRST_PID, getpid
from conclave.systems.programs.machine.volume import os_error

REGISTER = "register_pid"
FIND = "find_pid"
"""Calls on the shared directory, whose party learns of each exit and crash, and so keeps the table of processes."""
_TABLE = "table of processes"
"""A feature of the world."""
_PARENT = 1
_IN_PROC = re.compile(r"/proc/(\d+)(/.*)?")
_REMEDY = "test for a process with os.kill(pid, 0), or lock the PID file with fcntl.flock"


class ProcessTable:
    """The pids of one host. ``latest`` has the last pid of each process, and whether it is in use."""

    def __init__(self, size: int) -> None:
        self.latest = [(FIRST_PID + process - size, False) for process in range(size)]
        self.known: frozenset[int] = frozenset()

    def begin(self, process: int, pid: int) -> None:
        self.latest[process] = pid, True
        self.known |= {pid}

    def end(self, process: int) -> None:
        self.latest[process] = self.latest[process][0], False

    def running(self) -> set[int]:
        return {process for process, (_, is_used) in enumerate(self.latest) if is_used}

    def __contains__(self, pid: int) -> bool:
        # A new process may have told its pid through a socket while its registration is in transit.
        is_next = pid not in self.known and any(pid == last + len(self.latest) for last, _ in self.latest)
        return is_next or (pid, True) in self.latest


def register() -> None:
    """Called at the start of a process."""
    if _TABLE in of_process().world.features and of_process().process.files.mount is not None:
        of_process().process.files.call((True, str(getpid())), REGISTER, waits=False)


def pid_exists(pid: int) -> bool:
    of_process().world.assumptions.add(departures.NO_REUSE)
    if pid in (_PARENT, getpid()):
        return True
    if of_process().process.files.mount is None:
        if of_process().world.has_one_machine and pid >= FIRST_PID:
            of_process().world.assumptions.add(departures.HIDDEN_PIDS)
        return False
    if pid < FIRST_PID or not can_meet_locally(of_process()):
        return False
    of_process().world.use(_TABLE)
    return bool(of_process().process.files.call((True, str(pid)), FIND))


def kill(pid: int, number: int, /) -> None:
    if not isinstance(pid, int):
        raise TypeError(f"'{type(pid).__name__}' object cannot be interpreted as an integer")
    if pid < -1 or (pid > 0 and not pid_exists(pid)):
        raise os_error(errno.ESRCH)
    if number and pid == getpid():
        raise_signal(number)
    elif number:
        refuse("the program sends a signal with os.kill, which is not virtual", "replace the call in main")


def outside_of_proc(path: str, call: str) -> str:
    """Return the path on which a call has the same result. Of a node's entry in /proc, only the existence is known."""
    normal = posixpath.normpath(path)
    if normal == "/proc" and call != "stat":
        refuse("the program lists /proc, which is not virtual", _REMEDY)
    if normal == "/proc":
        return "/"

    pid, rest = match.groups() if (match := _IN_PROC.fullmatch(normal)) else (0, None)
    del match  # this frame is part of the state
    if int(pid) < FIRST_PID or not pid_exists(int(pid)):
        return path
    if rest or call != "stat":
        refuse(f"the program reads /proc/<pid>{rest or ''}, which is not virtual", _REMEDY)
    return "/"
