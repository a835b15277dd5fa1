"""The process of an executable node, and the exchange of lines with it.

No call blocks: one loop writes events, reads replies and drains standard error, whichever the node is ready for. So a
node cannot stall Conclave by logging or by not reading, and the loop polls the deadlines while it waits.
"""

import errno
import os
import select
import shlex
import time
from collections.abc import Sequence
from contextlib import suppress
from functools import lru_cache
from pathlib import Path
from subprocess import TimeoutExpired
from typing import NamedTuple

from conclave.base.deadline import POLL_SECONDS, check_deadlines
from conclave.base.errors import ModelFault, Position, UsageError
from conclave.systems.executables.log_tail import LogTail
from conclave.systems.executables.pinning import move_to
from conclave.systems.executables.process_group import ProcessGroup, ending
from conclave.systems.executables.protocol import REPLY_SECONDS, BadReply, Reply, is_start_event, parse_reply, quoted

MAX_LINE_BYTES = 1 << 20

_NEXT_LINE = "\n    "
_CHUNK_BYTES = 1 << 16
_EXIT_SECONDS = 0.5
"""How long to wait for a process that is about to exit."""
_SURPLUS_SECONDS = 0.1
"""How long to wait for a surplus reply from a node that does not exit at the end of its input."""
_parsed = lru_cache(1024)(parse_reply)
"""Most replies are those to heartbeats and to ``advance``, which repeat."""


class Launch(NamedTuple):
    """How to start a node. ``environment`` is added to that of Conclave."""

    command: tuple[str, ...]
    directory: str
    environment: tuple[tuple[str, str], ...] = ()
    reply_seconds: float = REPLY_SECONDS


class NodeError(ModelFault):
    """A node has exited, hangs or violates the protocol. The text ends with the tail of its standard error.

    answered: the replies that the exchange had received before.
    """

    answered: Sequence[Reply] = ()

    def for_step(self, position: Position | None) -> tuple[ModelFault, list[str]]:
        """Return the first line as a model error, and the others as the output of the step that fails."""
        problem, *details = self.problem.split(_NEXT_LINE)
        return ModelFault(problem, position), details


class NodeHangs(NodeError):
    """A node has not replied in time. Each repetition of this error takes that time again."""


class SurplusReply(NodeError):
    """A node has written more lines than it has received events."""


class NodeProcess:
    """A running process for one of ``n`` nodes. A command that cannot start raises ``UsageError``."""

    def __init__(self, launch: Launch, n: int, parties: int = 0) -> None:
        self._reply_seconds = launch.reply_seconds
        self._n = n
        self._parties = parties
        try:
            self._group = ProcessGroup(launch.command, launch.directory, dict(launch.environment))
        except OSError as error:
            raise UsageError(f"cannot start {quoted(shlex.join(launch.command))}: {_obstacle(launch, error)}") from None

        child = self._group.child
        assert child.stdin and child.stdout and child.stderr
        self._input = child.stdin.fileno()
        self._output = child.stdout.fileno()
        self._errors = child.stderr.fileno()
        for descriptor in (self._input, self._output, self._errors):
            os.set_blocking(descriptor, False)
        self._poller = select.poll()
        self._poller.register(self._output, select.POLLIN)
        self._poller.register(self._errors, select.POLLIN)

        self._unsent = b""
        self._unread = b""
        self._is_at_end = False
        self._log = LogTail()
        self._event = b""
        """The event whose reply is awaited, or was read last."""

    @property
    def is_open(self) -> bool:
        """Whether it can take events: not after ``close``, after an exception in ``exchange``, or in a fork."""
        return self._group.is_open

    def pin(self, core: int) -> None:
        if self.is_open:
            move_to(core, self._group.child.pid)

    def exchange(self, events: Sequence[bytes]) -> list[Reply]:
        """Send the events, and return a reply for each. Raises ``NodeError``, or like ``check_deadlines``."""
        assert self.is_open, "its descriptors may belong to other files"
        replies: list[Reply] = []
        try:
            self._pump(0)
            self._refuse_surplus()
            self._write(b"".join(events))
            for self._event in events:
                replies.append(self._reply())
            self._refuse_surplus()
        except BaseException as error:
            if isinstance(error, NodeError):
                error.answered = replies[: len(events) - 1]
            self.close()
            raise
        return replies

    def finish(self) -> None:
        """End the node's input, and close. Raises ``SurplusReply`` if the node has written more.

        A surplus reply that comes late passes for the reply to the next event, so it may show only at the end.
        """
        if not self.is_open:
            return
        try:
            assert self._group.child.stdin
            self._group.child.stdin.close()
            waited = 0.0
            while not self._is_at_end and not self._unread and waited < _SURPLUS_SECONDS:
                waited = self._wait(waited)
            self._refuse_surplus()
        finally:
            self.close()

    def take_log(self) -> list[str]:
        """Return the lines that the node has written to standard error since the last call."""
        self._read_log()
        lines = self._log.all_lines()
        self._log = LogTail()
        return lines

    def _read_log(self) -> None:
        with suppress(BlockingIOError):
            self._log.add(os.read(self._errors, MAX_LINE_BYTES))

    def close(self) -> None:
        """End the process and its children."""
        self._group.close()

    def _reply(self) -> Reply:
        line = self._line()
        try:
            return _parsed(line, self._n, self._parties, is_start_event(self._event))
        except BadReply as error:
            raise NodeError(self._report_stray(error.problem, error.remedy, line)) from None

    def _line(self) -> bytes:
        waited = 0.0
        while (end := self._unread.find(b"\n", 0, MAX_LINE_BYTES + 1)) < 0:
            if len(self._unread) > MAX_LINE_BYTES:
                remedy = 'End each reply with a newline, and shorten large data; "state" may be a hash.'
                raise NodeError(
                    self._report(f"the reply is longer than {MAX_LINE_BYTES >> 20} MiB", remedy, self._unread)
                )
            if self._is_at_end:
                raise self._exit_error()
            if waited > self._reply_seconds:
                raise self._hang_error()
            waited = self._wait(waited)

        line = self._unread[:end]
        self._unread = self._unread[end + 1 :]
        return line

    def _wait(self, waited: float) -> float:
        """Wait briefly for the node, and return ``waited`` plus the seconds that count against its limit."""
        began = time.monotonic()
        has_output = self._pump(POLL_SECONDS)
        # This process may be paused meanwhile, by Ctrl-Z or by a scheduler, which is not the node's fault.
        waited += min(time.monotonic() - began, 2 * POLL_SECONDS)
        if waited >= POLL_SECONDS:
            if not has_output and self._group.child.poll() is not None:  # its children may keep the pipe open
                self._is_at_end = not self._pump(0)
            check_deadlines()
        return waited

    def _pump(self, seconds: float) -> bool:
        """Serve the pipes that become ready in this time, and return whether standard output was among them."""
        has_output = False
        for descriptor, _ in self._poller.poll(1000 * seconds):
            if descriptor == self._input:
                self._poller.unregister(descriptor)
                self._write(self._unsent)
                continue

            data = os.read(descriptor, _CHUNK_BYTES)
            if not data:
                self._poller.unregister(descriptor)
            if descriptor == self._errors:
                self._log.add(data)
            else:
                self._unread += data
                self._is_at_end = not data
                has_output = True
        return has_output

    def _write(self, data: bytes) -> None:
        try:
            self._unsent = data[os.write(self._input, data) :]
        except BlockingIOError:
            self._unsent = data
        except BrokenPipeError:  # the reader of its replies finds out why
            self._unsent = b""
        if self._unsent:
            self._poller.register(self._input, select.POLLOUT)

    def _refuse_surplus(self) -> None:
        if self._event and (self._unread or self._unsent):
            remedy = "Write exactly one line for each event, after reading it. Write logs to standard error."
            problem = "the node has written more lines than it has received events"
            line, _, self._unread = self._unread.partition(b"\n")
            raise SurplusReply(self._report_stray(problem, remedy, line))

    def _exit_error(self) -> NodeError:
        child = self._group.child
        with suppress(TimeoutExpired):
            child.wait(_EXIT_SECONDS)
        if child.returncode is None:
            return NodeError(self._report("the node closed its standard output", "Keep it open for the replies."))
        remedy = "" if child.returncode else "A node must reply to every event, until its standard input ends."
        return NodeError(self._report(f"the node {ending(child.returncode)}", remedy, self._unread))

    def _hang_error(self) -> NodeHangs:
        problem = f"the node hangs: no reply within {self._reply_seconds:g} s of real time"
        remedy = "End each reply with a newline, and flush standard output. If the node is slow, raise reply_seconds."
        return NodeHangs(self._report(problem, remedy, self._unread))

    def _report_stray(self, problem: str, remedy: str, line: bytes) -> str:
        """Report a line that is not the expected reply. Plain text may announce a crash, so wait for its cause."""
        child = self._group.child
        if line.startswith(b"{"):
            return self._report(problem, remedy, line)

        waited = 0.0
        while waited < _EXIT_SECONDS and len(self._unread) < MAX_LINE_BYTES and child.poll() is None:
            if b"\n{" in b"\n" + self._unread:  # a reply follows, so the line was only a log
                break
            waited = self._wait(waited)
        self._pump(0)
        further = LogTail()
        further.add(self._unread)
        details = [f"  {text}" for text in further.lines()]
        details.append(f"Then the node {ending(child.returncode)}." if child.returncode else remedy)
        return self._report(problem, _NEXT_LINE.join(details), line)

    def _report(self, problem: str, remedy: str, output: bytes = b"") -> str:
        self._read_log()
        lines = [problem, f"event: {quoted(self._event)}"]
        if output.strip():
            lines.append(f"output: {quoted(output)}")
        if remedy:
            lines.append(remedy)
        if log := self._log.lines():
            lines += ["standard error:", *(f"  {line}" for line in log)]
        return _NEXT_LINE.join(lines)


def _obstacle(launch: Launch, error: OSError) -> str:
    """Say why a command does not start, and what to do."""
    program = launch.command[0]
    file = Path(launch.directory, program)
    is_path = os.sep in program
    if error.errno == errno.ENOENT and not is_path:
        return f"it is not on PATH; {f'write ./{program}' if file.is_file() else 'install it, or correct command'}"
    if error.errno == errno.ENOENT and file.exists():
        return f"the interpreter that {file} needs is missing; check its first line, which begins with #!"
    if error.errno == errno.ENOENT:
        return f"there is no file {file}; correct command, or set build to the command that makes the file"
    if error.errno == errno.EACCES and file.is_dir():
        return f"{file} is a directory; name an executable file in command"
    if error.errno == errno.EACCES and is_path:
        return f"{file} is not executable; run chmod +x on it, or begin command with its interpreter"
    if error.errno == errno.ENOEXEC:
        return "it is no program for this machine; rebuild it, or begin command with its interpreter"
    return str(error.strerror)
