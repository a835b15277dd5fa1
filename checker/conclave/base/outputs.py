"""The two rules for every file that a user asks Conclave to write.

An output replaces only a file of its own kind. Call ``check_output`` before the work begins; ``write_output`` checks
again, since a file may have appeared meanwhile.

An output that fails does not cost the others. Within ``deferring_failures``, ``try_output`` and ``defer`` keep the
error until the end of the block.
"""

import os
import re
from collections.abc import Iterator
from contextlib import contextmanager
from enum import Enum
from pathlib import Path

from conclave.base.errors import UsageError

_HEAD_BYTES = 1 << 16


class FileKind(Enum):
    """What an output is called, and a pattern for how it begins, in this release and in all earlier ones."""

    PAGE = "a page", r'<!DOCTYPE html>\s<html lang="en"><head>.{0,200}default-src &#\w+;none&#\w+;; style-src &#'
    PICTURE = "a picture", r'\udc89PNG|<svg .*?</style><rect class="paper"'
    GRAPH = (
        "a state graph",
        r'digraph "[^\n]*\s+node \[shape=box, style=rounded\];|<graphml .*?attr\.name="terminal"|des \(\d+, \d+, \d+\)',
    )
    SAVED_RUN = "a saved run", r'\{\s*"format": "conclave run '
    TRACE = "a trace in ITF", r'\{\s*"#meta": \{\s*"format": "ITF",[^{]*"conclave-version"'
    JUNIT = "a report in JUnit XML", r'<\?xml [^>]*>\s*<testsuites name="conclave"'
    SUMMARY = (
        "a summary",
        r"## [✅❌] \d[^\n]* configuration|\*\*((\d[\d\s]* of \d|No )[^\n]*configuration|Nothing has changed)",
    )
    CERTIFICATE = "a certificate", r"; Conclave certificate"
    UMB = "an archive in UMB", r'index\.json\x00.{501}\{"format-version"'
    LEMMAS = "a lemma file", r'"""Lemmas that Conclave has found'
    TLA = "an export to TLA+", r"\\\* Written by conclave export"
    NEW_SUITE = "a new suite", r"(?!)"  # users edit their suites, so none is replaced

    def __init__(self, noun: str, pattern: str) -> None:
        self.noun = noun
        self._pattern = pattern

    def may_replace(self, path: Path) -> bool:
        """Return whether the file is of this kind, or empty, like one that ``mktemp`` has made."""
        with path.open("rb") as file:
            head = file.read(_HEAD_BYTES).replace(b"\r\n", b"\n")  # git may have changed the ends of lines
        return not head or re.match(self._pattern, head.decode(errors="surrogateescape"), re.DOTALL) is not None


def check_output(path: Path, kind: FileKind, option: str = "") -> None:
    """Raise ``UsageError`` if ``path`` cannot be written, or holds a file that is not of this ``kind``."""
    from conclave.base.replace_file import is_shared

    name = f"{option} {path}".lstrip()
    try:
        folder = Path(os.path.realpath(path)).parent
        is_writable = not path.is_dir() and os.access(path if path.exists() else folder, os.W_OK)
        if not is_writable or not (is_shared(path) or (folder.is_dir() and os.access(folder, os.W_OK))):
            remedy = "name a file in a directory that exists, and that you can write to"
            raise UsageError(f"{name} cannot be written: {remedy}")
        if path.exists() and not is_shared(path) and not kind.may_replace(path):
            remedy = "name another file, or remove this one"
            raise UsageError(f"{name} would replace a file that is not {kind.noun} from Conclave: {remedy}")
    except OSError as problem:
        raise UsageError(f"{name} cannot be written: {problem.strerror}") from None


def write_output(path: Path, content: str | bytes, kind: FileKind) -> None:
    """Write a file whole. Raise ``UsageError``, and change nothing, if that is refused or fails."""
    from conclave.base.replace_file import replace_file

    check_output(path, kind)
    try:
        replace_file(path, content)
    except OSError as problem:
        raise UsageError(f"{path} cannot be written: {problem.strerror}") from None


_failures: dict[int, dict[Path | None, UsageError]] = {}
"""The deferred errors by their files, under the process that will raise them. A fork has to raise its own."""


@contextmanager
def deferring_failures() -> Iterator[None]:
    """Raise the errors of all outputs as one, at the end of the outermost such block."""
    process = os.getpid()
    if process in _failures:
        yield
        return

    failures = _failures[process] = {}
    try:
        yield
    except UsageError as last:
        if not failures:
            raise
        raise UsageError("\n".join(map(str, [*failures.values(), last]))) from None
    finally:
        del _failures[process]
    if failures:
        raise UsageError("\n".join(map(str, failures.values())))


def defer(failure: UsageError, path: Path | None = None) -> None:
    """Keep the error of the file ``path``, or of standard output. Outside ``deferring_failures``, raise it."""
    if os.getpid() not in _failures:
        raise failure
    _failures[os.getpid()].setdefault(path, failure)


def try_output(path: Path, content: str | bytes, kind: FileKind) -> bool:
    """Like ``write_output``, but defer the error. Return whether the file is written."""
    try:
        write_output(path, content, kind)
    except UsageError as failure:
        defer(failure, path)
        return False
    return True


def has_failed(path: Path) -> bool:
    return path in _failures.get(os.getpid(), ())
