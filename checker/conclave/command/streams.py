"""Makes standard output and error robust against closed descriptors, broken pipes and limited encodings.

Output problems do not stop a check: if the reader goes away, output is discarded and the exit status is still valid.
"""

import codecs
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

_ASCII = {
    **dict(zip("✓◐○✗×★·–─╌│┃┊├┤┼╭╰◀▶↺●┄╎⋮", "+~oxx*.---||:+++++<>@o-::", strict=True)),
    "→": "->",
    "←": "<-",
    "≠": "!=",
    "…": "...",
}
"""ASCII replacements for the symbols that Conclave prints. Those used in diagrams keep their width."""


def prepare_streams() -> None:
    """Replace ``sys.stdout`` and ``sys.stderr`` by streams that raise only for errors such as a full disk."""
    codecs.register_error("conclave", _replace_with_ascii)

    for descriptor in (_STDIN, _STDOUT, _STDERR):
        try:
            os.fstat(descriptor)
        except OSError:
            os.open(os.devnull, os.O_RDWR)  # occupy the descriptor, or the next opened file would get it

    sys.stdout = _stream(sys.stdout, _STDOUT)
    sys.stderr = _stream(sys.stderr, _STDERR)


def _stream(original: TextIO | None, descriptor: int) -> TextIO:
    raw = _TolerantOutput(descriptor, "w", closefd=False)
    encoding = "utf-8" if original is None else original.encoding
    by_line = descriptor == _STDERR or raw.isatty()
    return io.TextIOWrapper(io.BufferedWriter(raw), encoding, "conclave", line_buffering=by_line)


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


def _replace_with_ascii(problem: UnicodeError) -> tuple[str | bytes, int]:
    if not isinstance(problem, UnicodeEncodeError):
        raise problem
    chars = problem.object[problem.start : problem.end]
    return "".join(_ASCII.get(c) or c.encode("ascii", "backslashreplace").decode() for c in chars), problem.end
