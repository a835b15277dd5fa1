"""A command with all its children, which never outlive this process.

A *guard*, a shell that reads from a pipe, leads their process group. Only this process holds the other end of the pipe.
However this process ends, the guard then reads the end of its input, and kills the group. It starts before the command,
so the command is never unguarded. A child that leaves the group, as a daemon does, is out of reach.
"""

import os
import signal
import weakref
from collections.abc import Mapping, Sequence
from contextlib import suppress
from subprocess import DEVNULL, PIPE, STDOUT, Popen

from conclave.base.deadline import uninterrupted
from conclave.base.worker import close_after_call

_GUARD = ("/bin/sh", "-c", "trap '' HUP INT TERM; read line; kill -s KILL 0")


class ProcessGroup:
    """Starts a command with unbuffered pipes, or raises ``OSError``. A fork of this process finds it closed.

    is_batch: the command has no input, and its standard error is part of its output.
    """

    def __init__(
        self, command: Sequence[str], directory: str, environment: Mapping[str, str], is_batch: bool = False
    ) -> None:
        self._members: list[Popen[bytes]] = []
        with uninterrupted():
            self._end = weakref.finalize(self, _kill, self._members)
            _groups.add(self)
            close_after_call(self)
            try:
                guard = Popen(_GUARD, bufsize=0, stdin=PIPE, stdout=DEVNULL, stderr=DEVNULL, env={}, process_group=0)
                self._members.append(guard)
                self.child = Popen(
                    command,
                    bufsize=0,
                    stdin=DEVNULL if is_batch else PIPE,
                    stdout=PIPE,
                    stderr=STDOUT if is_batch else PIPE,
                    cwd=directory,
                    env=os.environ | environment if environment else None,
                    process_group=guard.pid,
                )
                self._members.append(self.child)
            except BaseException:
                self._end()
                raise

    @property
    def is_open(self) -> bool:
        return self._end.alive

    def close(self) -> None:
        """Kill the command and its children."""
        with uninterrupted():
            self._end()

    def _disown(self) -> None:
        self._end.detach()
        for member in self._members:
            member.returncode = 0  # it is no child of this process, so nothing may wait for it
            _close_pipes(member)


def ending(status: int) -> str:
    """Say how a process has ended, given its ``returncode``."""
    if status >= 0:
        return f"exited with status {status}"
    return f"was killed by signal {-status} ({signal.strsignal(-status)})"


def _kill(members: Sequence[Popen[bytes]]) -> None:
    if members:
        with suppress(ProcessLookupError, PermissionError):  # all have ended
            os.killpg(members[0].pid, signal.SIGKILL)
    for member in members:
        member.kill()  # it may have left the group
        member.wait()
        _close_pipes(member)


def _close_pipes(member: Popen[bytes]) -> None:
    for pipe in (member.stdin, member.stdout, member.stderr):
        if pipe is not None:
            pipe.close()


_groups: weakref.WeakSet[ProcessGroup] = weakref.WeakSet()


def _disown_groups() -> None:
    """A copy of this process must neither talk to its commands nor keep their guards waiting."""
    for group in _groups:
        group._disown()


os.register_at_fork(after_in_child=_disown_groups)
