"""The process of an executable node, and the exchange of lines with it."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Sequence
from typing import NamedTuple

from conclave.base.errors import ModelFault
from conclave.systems.executables.protocol import BadReply, Reply, parse_reply

REPLY_SECONDS = 5.0
"""The default of the real time that a node has for a reply."""


class Launch(NamedTuple):
    """How to start a node. ``environment`` is added to that of Conclave."""

    command: tuple[str, ...]
    directory: str
    environment: tuple[tuple[str, str], ...] = ()
    reply_seconds: float = REPLY_SECONDS


class NodeError(ModelFault):
    """A node has exited, hangs or violates the protocol. The text ends with the tail of its standard error."""


class NodeProcess:
    """A running process for one of ``n`` nodes. A command that cannot start raises ``UsageError``."""

    def __init__(self, launch: Launch, n: int, parties: int = 0) -> None:
        self._n = n
        self._parties = parties
        environment = os.environ | dict(launch.environment)
        pipe = subprocess.PIPE
        self._child = subprocess.Popen(launch.command, cwd=launch.directory, env=environment, stdin=pipe, stdout=pipe)
        self._owner = os.getpid()

    @property
    def is_open(self) -> bool:
        """Whether it can take events: not after ``close``, after an exception in ``exchange``, or in a fork."""
        return self._owner == os.getpid() and self._child.returncode is None

    def exchange(self, events: Sequence[bytes]) -> list[Reply]:
        """Send the events, and return a reply for each. Raise ``NodeError`` if the node fails."""
        assert self._child.stdin and self._child.stdout
        replies = []
        for event in events:
            self._child.stdin.write(event)
            self._child.stdin.flush()
            line = self._child.stdout.readline()
            try:
                replies.append(parse_reply(line, self._n, self._parties, event.startswith(b'{"event":"start"')))
            except BadReply as error:
                self.close()
                raise NodeError(str(error)) from None
        return replies

    def close(self) -> None:
        """End the process and its children."""
        if self.is_open:
            self._child.kill()
            self._child.communicate()
