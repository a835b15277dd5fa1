"""The module ``fcntl`` of a program, and ``os.lockf``."""

import errno
import fcntl
import math
import os
from typing import Any

from conclave.systems.programs.machine.descriptors import (
    OpenFile,
    claim,
    descriptor_of,
    integer,
    known,
    resource_of,
    system,
    usable,
)
from conclave.systems.programs.machine.files import is_inheritable, set_inheritable
from conclave.systems.programs.machine.locks import OF_PROCESS, WHOLE
from conclave.systems.programs.machine.scheduler import current, is_alive, refuse
from conclave.systems.programs.machine.volume import O_PATH, os_error

_CHANGEABLE = os.O_APPEND | os.O_NONBLOCK
_ONLY_AT_OPEN = os.O_CREAT | os.O_EXCL | os.O_TRUNC | os.O_NOCTTY | os.O_CLOEXEC
_LARGE_FILE = 0o100000
"""A flag that Linux sets on every file."""


def _apply(descriptor: int, file: OpenFile, owner: int, span: tuple[int, float], operation: int) -> None:
    request = (owner, *span, bool(operation & fcntl.LOCK_EX))
    if operation & fcntl.LOCK_UN:
        system().call(file.place, "unlock", request)
        return

    claim((file.place[0], file.path))
    file.has_locked = True
    if not operation & fcntl.LOCK_NB:
        _wait_for_lock(descriptor, file, request)
    elif not system().lock(file.place, request, blocks=False):
        raise os_error(errno.EAGAIN)


def _wait_for_lock(descriptor: int, file: OpenFile, request: tuple[Any, ...]) -> None:
    """Another thread may close the descriptor meanwhile. That does not end the wait, but the lock does not last."""
    file.waiters += 1
    try:
        system().lock(file.place, request, blocks=True)
        if request[0] == OF_PROCESS and current().descriptors.get(descriptor) is not file:
            system().call(file.place, "unlock", request)
            raise os_error(errno.EBADF)
    finally:
        file.waiters -= 1
        if is_alive() and not file.waiters and file not in current().descriptors.values():
            system().call(file.place, "close", True, True)  # the locks of the process have gone with the descriptor


def _flock(fd: Any, operation: int, /) -> None:
    descriptor = descriptor_of(fd)
    if integer(operation) & ~fcntl.LOCK_NB not in (fcntl.LOCK_SH, fcntl.LOCK_EX, fcntl.LOCK_UN):
        raise os_error(errno.EINVAL)
    file = usable(descriptor)
    _apply(descriptor, file, file.place[1], WHOLE, operation)


def _span(file: OpenFile, length: int, start: int, whence: int) -> tuple[int, float]:
    if whence == os.SEEK_CUR:
        start += known(file.offset)
    elif whence == os.SEEK_END:
        status = system().call(file.place, "stat")
        start += known(status.size)
    elif whence != os.SEEK_SET:
        raise os_error(errno.EINVAL)

    if min(start, start + length) < 0:
        raise os_error(errno.EINVAL)
    if length < 0:
        return start + length, start
    return start, start + length if length else math.inf


def _lockf(fd: Any, cmd: int, length: int = 0, start: int = 0, whence: int = 0, /) -> None:
    descriptor = descriptor_of(fd)
    if integer(cmd) != fcntl.LOCK_UN:
        if not cmd & (fcntl.LOCK_SH | fcntl.LOCK_EX):
            raise ValueError("unrecognized lockf argument")
        cmd = (fcntl.LOCK_SH if cmd & fcntl.LOCK_SH else fcntl.LOCK_EX) | cmd & fcntl.LOCK_NB

    file = usable(descriptor)
    span = _span(file, integer(length), integer(start), whence)
    if (cmd & fcntl.LOCK_SH and not file.is_readable) or (cmd & fcntl.LOCK_EX and not file.is_writable):
        raise os_error(errno.EBADF)
    _apply(descriptor, file, OF_PROCESS, span, cmd)


def lock_section(fd: int, command: int, length: int, /) -> None:
    """``os.lockf``."""
    operations = {os.F_LOCK: fcntl.LOCK_EX, os.F_TLOCK: fcntl.LOCK_EX | fcntl.LOCK_NB, os.F_ULOCK: fcntl.LOCK_UN}
    file = usable(fd)
    if command in operations:
        _lockf(fd, operations[command], length, 0, os.SEEK_CUR)
    elif command != os.F_TEST:
        raise os_error(errno.EINVAL)
    elif system().call(file.place, "blockers", (OF_PROCESS, *_span(file, length, 0, os.SEEK_CUR), False)):
        raise os_error(errno.EACCES)


def _control(fd: Any, cmd: int, arg: Any = 0, /) -> int:
    descriptor = descriptor_of(fd)
    resource = resource_of(descriptor)
    if cmd == fcntl.F_GETFD:
        return 0 if is_inheritable(descriptor) else fcntl.FD_CLOEXEC
    if cmd == fcntl.F_SETFD:
        set_inheritable(descriptor, not arg & fcntl.FD_CLOEXEC)
    elif cmd == fcntl.F_GETFL and isinstance(resource, OpenFile):
        return resource.flags if resource.flags & O_PATH else resource.flags & ~_ONLY_AT_OPEN | _LARGE_FILE
    elif cmd == fcntl.F_SETFL and isinstance(resource, OpenFile):
        resource.flags = usable(descriptor).flags & ~_CHANGEABLE | arg & _CHANGEABLE
    else:
        remedy = "lock with fcntl.flock or fcntl.lockf, and set up a socket with its own methods"
        refuse(f"the program calls fcntl.fcntl with the command {cmd}, which is not virtual", remedy)
    return 0


FCNTL: dict[str, Any] = {"fcntl": _control, "flock": _flock, "lockf": _lockf}
