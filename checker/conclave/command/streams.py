"""Makes standard output and error robust against closed descriptors and broken pipes.

Output problems do not stop a check: if the reader goes away, output is discarded and the exit status is still valid.
"""

import errno
import io
import os
import sys
from typing import Any, TextIO

from conclave.base.errors import UsageError
from conclave.base.outputs import defer

_STDIN = 0
_STDOUT = 1
_STDERR = 2


def prepare_streams() -> None:
    """Replace ``sys.stdout`` and ``sys.stderr`` by streams in UTF-8 that report only errors such as a full disk."""
    for descriptor in (_STDIN, _STDOUT, _STDERR):
        try:
            os.fstat(descriptor)
        except OSError:
            os.open(os.devnull, os.O_RDWR)  # occupy the descriptor, or the next opened file would get it

    sys.stdout = _stream(_STDOUT)
    sys.stderr = _stream(_STDERR)


def _stream(descriptor: int) -> TextIO:
    raw = _TolerantOutput(descriptor, "w", closefd=False)
    by_line = descriptor == _STDERR or raw.isatty()
    return io.TextIOWrapper(io.BufferedWriter(raw), "utf-8", "backslashreplace", line_buffering=by_line)


class _TolerantOutput(io.FileIO):
    """A raw stream that redirects itself to the null device once its reader is gone."""

    def write(self, data: Any) -> int:
        try:
            return super().write(data)
        except OSError as problem:
            null = os.open(os.devnull, os.O_WRONLY)
            os.dup2(null, self.fileno())
            os.close(null)

            # A result that cannot be written is an error, unless nobody reads it. Lost diagnostics never are.
            if self.fileno() == _STDOUT and problem.errno not in (errno.EPIPE, errno.EIO):
                defer(UsageError(f"the output cannot be written: {problem.strerror}; send it elsewhere"))
            return memoryview(data).nbytes
